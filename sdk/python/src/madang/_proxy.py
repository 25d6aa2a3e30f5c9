"""Chooses the proxy of a WebSocket, and connects directly if that proxy forbids tunnels and the app allows it."""

import urllib.request
from collections.abc import Awaitable, Callable
from urllib.parse import urlsplit

from websockets.exceptions import InvalidProxyStatus

from ._errors import log

_TUNNEL_REFUSALS = (403, 405)  # 407 asks for credentials, and other statuses are failures that can pass.


class ProxyPolicy:
    """Asks the proxy first for every connection, so that a change of its rules applies at the next reconnect."""

    def __init__(self, allows_fallback: bool) -> None:
        self._allows_fallback = allows_fallback
        self._reported: set[str] = set()  # nodes whose current refusal is in the log

    async def open[Opened](self, url: str, connect: Callable[[str | None], Awaitable[Opened]]) -> Opened:
        """Call connect with the proxy for url, or with None for a direct connection."""
        node = urlsplit(url).netloc.rpartition("@")[2]
        try:
            opened = await connect(proxy_of(url))
        except InvalidProxyStatus as error:
            status = error.response.status_code
            if not self._allows_fallback or status not in _TUNNEL_REFUSALS:
                raise
        else:
            self._reported.discard(node)
            return opened
        refusal = f"the proxy has refused CONNECT to {node} with status {status}"
        if node not in self._reported:
            self._reported.add(node)
            log.warning("%s, so the chat connects directly, as proxy_fallback allows", refusal)
        try:
            return await connect(None)
        except OSError as error:
            raise OSError(f"{refusal}, and the direct connection has failed: {error}") from error


def proxy_of(url: str) -> str | None:
    """Choose the proxy as httpx does. websockets would ignore ALL_PROXY, and use HTTPS_PROXY without TLS too."""
    address, proxies = urlsplit(url), urllib.request.getproxies()
    proxy, hosts = proxies.get(address.scheme) or proxies.get("all"), (address.netloc, address.hostname or "")
    exempt_urls = {entry.strip().rstrip("/") for entry in proxies.get("no", "").split(",")}  # urllib matches only hosts
    if not proxy or any(urllib.request.proxy_bypass(host) or f"{address.scheme}://{host}" in exempt_urls for host in hosts):
        return None
    return proxy if "://" in proxy else f"http://{proxy}"
