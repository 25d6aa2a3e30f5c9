"""Sends one file. A large one goes in parts, and continues at the node's offset after a broken connection."""

import asyncio
import base64
import io
import os
import random
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, BinaryIO, cast

from ._errors import BadRequestError, MadangError, offline
from ._http import Api, Request, segment
from .types import FileProgress, UploadedFile

File = bytes | str | os.PathLike[str]

_LARGEST_PART = 8 * 1024 * 1024
_LARGEST_ENCODED_PART = 128 * 1024  # the limit of files.put
_SMALLEST_PART = 16 * 1024  # The slowest link carries it in 11 s.
_LARGEST_WHOLE = 256 * 1024
_TOO_LARGE = 413
_REFUSED_METHOD = (403, 405, 501)
_TRIES_WITHOUT_QUORUM = 8  # After these, the node that has the upload counts as dead.
_RESTARTS = 2
_LOST_UPLOAD = ("not_found", "no_quorum")
_REPEATABLE = ("offline", "rate_limited", "no_quorum", "outcome_unknown")
# Only these texts tell a body that the network has cut from a damaged file.
_CUT_BODY = ("The body is incomplete", "The body did not arrive", "The body has stalled")

# All times are in seconds.
_PART_TIME = 10  # The size of a part aims at this time, which is well below its deadline.
_PART_INTERVAL = 0.04  # Small parts are paced, because they count as messages. Half of the default rate stays free.
_FIRST_RETRY = 0.5
_LONGEST_RETRY = 8
_LONGEST_OUTAGE = 600
_CANCEL_TIME = 2


class Upload:
    def __init__(
        self, api: Api, authorized: Callable[[Request], Awaitable[Any]], room: str, file: File, name: str | None, original: bool
    ) -> None:
        self._api, self._authorized, self._file = api, authorized, file
        self._path = f"/rooms/{segment(room)}"
        self._name = name or ("file" if isinstance(file, bytes) else os.path.basename(file))
        self._description: dict[str, str | int] = {"name": self._name, **({"original": True} if original else {})}
        self._size, self._part_size, self._largest_part = 0, _SMALLEST_PART, _LARGEST_PART
        self._has_broken = False  # After a broken request, the parts grow slowly.
        self._is_binary = True  # False means files.put instead of files.append.

    async def run(self, tries_whole: bool = False) -> UploadedFile:
        """With tries_whole, a large file goes in parts only after one request has failed. That saves round trips."""
        with await self._open() as content:
            is_small = self._size <= _LARGEST_WHOLE
            try:
                if is_small:
                    return await self._wait_for_slot(lambda: self._send_whole(content))
                if tries_whole:
                    return await self._send_whole(content)
            except MadangError as error:
                # If the 413 is the node's limit for a file, the first request of the parts gets it again.
                is_broken = error.code == "offline" and not error.retry_after
                if error._http_status != _TOO_LARGE and (is_small or not (is_broken or error.code == "rate_limited")):
                    raise
            for _ in range(_RESTARTS):
                begun = await self._wait_for_slot(self._begin)
                try:
                    return await self._send_parts(content, begun)
                except MadangError as error:
                    if error.code not in _LOST_UPLOAD:
                        raise
            return await self._send_parts(content, await self._wait_for_slot(self._begin))

    async def _wait_for_slot[Result](self, begin: Callable[[], Awaitable[Result]]) -> Result:
        """Retry a request that the node refuses with rate_limited, until no upload has made progress for a long time."""
        began, pause = self._api.uptime(), _FIRST_RETRY
        while True:
            try:
                return await begin()
            except MadangError as error:
                wait = (error.retry_after or 0) + random.uniform(0, pause)
                if (
                    error.code != "rate_limited"
                    or self._api.uptime() + wait > max(began, self._api.uploaded_at) + _LONGEST_OUTAGE
                ):
                    raise
            await self._api.sleep(wait)
            pause = min(2 * pause, _LONGEST_RETRY)

    @contextmanager
    def _running(self) -> Iterator[None]:
        self._api.uploads += 1
        try:
            yield
        finally:
            self._api.uploads -= 1

    async def _open(self) -> BinaryIO:
        if isinstance(self._file, bytes):
            self._size = len(self._file)
            return io.BytesIO(self._file)
        content = await self._api.open(self._file)
        self._size = os.fstat(content.fileno()).st_size
        return content

    def _read(self, content: BinaryIO, offset: int) -> bytes:
        content.seek(offset)
        if data := content.read(min(self._part_size, self._largest_part, self._size - offset)):
            return data
        raise BadRequestError("bad_payload", f"{self._name} has become shorter during its upload; upload it again.")

    async def _send_whole(self, content: BinaryIO) -> UploadedFile:
        body: dict[str, Any] = {"content": self._file} if isinstance(self._file, bytes) else {"files": {"file": content}}
        with self._running():
            file: UploadedFile = await self._request("POST", "files", size=self._size, params=self._description, **body)
        self._api.uploaded_at = self._api.uptime()
        return file

    async def _begin(self) -> FileProgress:
        return await self._put(b"", size=self._size, **self._description)

    async def _send_parts(self, content: BinaryIO, progress: FileProgress) -> UploadedFile:
        try:
            with self._running():
                while "file" not in progress:
                    progress = await self._advance(content, progress)
                    self._api.uploaded_at = self._api.uptime()
            return progress["file"]
        except asyncio.CancelledError:
            with suppress(TimeoutError):
                async with asyncio.timeout(_CANCEL_TIME):
                    await self._cancel(progress)
            raise
        except BadRequestError:
            await self._cancel(progress)
            raise

    async def _cancel(self, progress: FileProgress) -> None:
        """Free the upload's slot. If that fails, the node frees it after a minute."""
        with suppress(MadangError):
            await self._request("PUT", "uploads", is_part=True, params={"upload": progress["upload"], "cancel": True})

    async def _advance(self, content: BinaryIO, progress: FileProgress) -> FileProgress:
        """Retry until the node has more bytes than in progress."""
        end, pause, without_quorum = self._api.uptime() + _LONGEST_OUTAGE, _FIRST_RETRY, 0
        has_failed = False
        while True:
            try:
                if has_failed:  # The node keeps the bytes of a broken request.
                    latest = await self._put(upload=progress["upload"])
                    if "file" in latest or latest["offset"] > progress["offset"]:
                        return latest
                return await self._send_part(content, progress)
            except MadangError as error:
                has_failed = True
                without_quorum += error.code == "no_quorum"
                if error.code not in _REPEATABLE or without_quorum == _TRIES_WITHOUT_QUORUM or self._api.uptime() > end:
                    raise
                if error.code == "offline":
                    self._part_size, self._has_broken = max(self._part_size // 4, _SMALLEST_PART), True
                await self._api.sleep((error.retry_after or 0) + random.uniform(0, pause))
                pause = min(2 * pause, _LONGEST_RETRY)

    async def _send_part(self, content: BinaryIO, progress: FileProgress) -> FileProgress:
        while True:
            began, data = self._api.uptime(), self._read(content, progress["offset"])
            try:
                progress = await self._put(data, upload=progress["upload"], offset=progress["offset"])
                break
            except MadangError as error:
                if error._http_status != _TOO_LARGE:
                    raise
                if len(data) <= _SMALLEST_PART:
                    remedy = "raise the proxy's limit for request bodies, such as client_max_body_size in nginx"
                    raise BadRequestError("too_large", f"A part of {len(data)} bytes got status 413; {remedy}.") from error
                self._largest_part = min(self._largest_part, max(len(data) // 2, _SMALLEST_PART))
        took = max(self._api.uptime() - began, 0.001)
        growth = min(_PART_TIME / took, 2) if self._has_broken else _PART_TIME / took
        self._part_size = min(max(int(len(data) * growth), _SMALLEST_PART), self._largest_part)
        if self._largest_part < _LARGEST_PART:
            await self._api.sleep(max(0, _PART_INTERVAL * self._api.uploads - took))
        return progress

    async def _put(self, data: bytes = b"", **params: str | int) -> FileProgress:
        """Send a part, or its beginning. Use files.put if a proxy forbids PUT."""
        if self._is_binary:
            try:
                return cast(FileProgress, await self._request("PUT", "uploads", is_part=True, params=params, content=data))
            except MadangError as error:
                if error.code != "offline" or error._http_status not in _REFUSED_METHOD:
                    raise
                self._is_binary, self._largest_part = False, min(self._largest_part, _LARGEST_ENCODED_PART)
        part = {**params, "data": base64.b64encode(data[:_LARGEST_ENCODED_PART]).decode()}
        return cast(FileProgress, await self._request("POST", "uploads", is_part=True, json=part))

    async def _request(self, method: str, route: str, **parts: Any) -> Any:
        try:
            return await self._authorized(lambda headers: self._api.request(method, f"{self._path}/{route}", headers, **parts))
        except BadRequestError as error:
            if error.message.startswith(_CUT_BODY):
                raise offline("the request was cut") from error
            raise
