"""Fetches the title and description of a web page, from public addresses only."""

import asyncio
import socket
from html.parser import HTMLParser
from ipaddress import ip_address, ip_network

import httpx

MAX_SECONDS = 5.0  # for all requests of one preview
MAX_BYTES = 256 * 1024  # the rest of a page is not read
MAX_REDIRECTS = 3
TLS = httpx.create_ssl_context()


class PreviewError(Exception):
    """The link gets no preview."""


def is_public(address: str) -> bool:
    ip = ip_address(address)
    # Outside 2000::/3, an IPv6 address can stand for a private IPv4 address, as with NAT64.
    return ip.is_global and not ip.is_multicast and (ip.version == 4 or ip in ip_network("2000::/3"))


async def resolve(host: str) -> str:
    """Return an address of the host. Raise PreviewError unless all of its addresses are public."""
    found = await asyncio.get_running_loop().getaddrinfo(host, None, type=socket.SOCK_STREAM)
    addresses = [str(sockaddr[0]) for *_, sockaddr in found]
    for address in addresses:
        if not is_public(address):
            raise PreviewError(f"{address} is not a public address")
    return addresses[0]


async def fetch(url: httpx.URL) -> str:
    """Return the beginning of an HTML page, decoded as UTF-8. Each redirect is checked like the first URL."""
    for _ in range(1 + MAX_REDIRECTS):
        if url.scheme not in ("http", "https") or not url.host or (url.port or 0) > 65535:
            raise PreviewError("the URL is not a valid http or https URL")
        host = url.raw_host.decode()
        # Connect to the checked address, without a proxy, because a second DNS lookup could return a private one.
        pinned = url.copy_with(host=await resolve(host))
        headers = {"Host": url.netloc.decode(), "Accept": "text/html", "Accept-Encoding": "identity"}
        async with (
            httpx.AsyncClient(verify=TLS, trust_env=False) as client,
            client.stream("GET", pinned, headers=headers, extensions={"sni_hostname": host}) as response,
        ):
            if response.has_redirect_location:
                url = url.join(response.headers["Location"])
                continue
            content_type = response.headers.get("Content-Type", "").partition(";")[0].strip().lower()
            if response.status_code != 200 or content_type != "text/html":
                raise PreviewError(f"the response has status {response.status_code} and type {content_type!r}")
            body = b""
            async for chunk in response.aiter_raw():  # never decompressed, so MAX_BYTES also limits memory
                body += chunk
                if len(body) >= MAX_BYTES:
                    break
            return body[:MAX_BYTES].decode(errors="replace")
    raise PreviewError(f"more than {MAX_REDIRECTS} redirects")


class Tags(HTMLParser):
    """Collects the first title and the meta tags of a page."""

    def __init__(self, html: str) -> None:
        super().__init__()
        self.values: dict[str | None, str] = {}
        self.in_title = False
        self.feed(html)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.in_title = tag == "title"
        if tag == "meta":
            meta = dict(attrs)
            self.values.setdefault(meta.get("property") or meta.get("name"), meta.get("content") or "")

    def handle_data(self, data: str) -> None:
        if self.in_title:
            self.values.setdefault("title", data)

    def text(self, name: str, limit: int) -> str:
        return " ".join((self.values.get(f"og:{name}") or self.values.get(name, "")).split())[:limit]


async def preview(url: str) -> dict[str, str]:
    """Return the value for annotations.link, or raise PreviewError."""
    try:
        async with asyncio.timeout(MAX_SECONDS):
            tags = Tags(await fetch(httpx.URL(url)))
    except (OSError, ValueError, httpx.HTTPError, httpx.InvalidURL) as error:
        raise PreviewError(repr(error)) from error
    if not (title := tags.text("title", 150)):
        raise PreviewError("the page has no title")
    return {"url": url, "title": title, "description": tags.text("description", 300)}
