"""Sends one file. In parts of files.put, a broken connection loses only one part."""

import base64
import io
import os
import random
from collections.abc import Awaitable, Callable
from typing import Any, BinaryIO, cast

from ._errors import BadRequestError, MadangError, offline
from ._http import Api, Request, segment
from .types import FileProgress, UploadedFile

File = bytes | str | os.PathLike[str]

_LARGEST_PART = 128 * 1024
_SMALLEST_PART = 16 * 1024  # The slowest link carries it in 11 s.
_LARGEST_WHOLE = 2 * _LARGEST_PART
_TRIES_WITHOUT_QUORUM = 8  # After these, the node that has the upload counts as dead.
_RESTARTS = 2
_LOST_UPLOAD = ("not_found", "no_quorum")
_REPEATABLE = ("offline", "rate_limited", "no_quorum", "outcome_unknown")
# Only these texts tell a body that the network has cut from a damaged file.
_CUT_BODY = ("The body is incomplete", "The body did not arrive", "The body has stalled")

# All times are in seconds.
_PART_TIME = 10  # The size of a part aims at this time, which is well below its deadline.
_PART_INTERVAL = 0.04  # Parts count as messages, and leave half of the default rate to the user.
_FIRST_RETRY = 0.5
_LONGEST_RETRY = 8
_LONGEST_OUTAGE = 600


class Upload:
    def __init__(
        self, api: Api, authorized: Callable[[Request], Awaitable[Any]], room: str, file: File, name: str | None
    ) -> None:
        self._api, self._authorized, self._file = api, authorized, file
        self._path = f"/rooms/{segment(room)}"
        self._name = name or ("file" if isinstance(file, bytes) else os.path.basename(file))
        self._size, self._part_size = 0, _SMALLEST_PART

    async def run(self, tries_whole: bool = False) -> UploadedFile:
        """With tries_whole, a large file goes in parts only after one request has broken. That is faster on a good link."""
        self._api.uploads += 1
        try:
            return await self._send_file(tries_whole)
        finally:
            self._api.uploads -= 1

    async def _send_file(self, tries_whole: bool) -> UploadedFile:
        with await self._open() as content:
            is_small = self._size <= _LARGEST_WHOLE
            if is_small or tries_whole:
                try:
                    return await self._send_whole(content)
                except MadangError as error:
                    if is_small or error.code != "offline" or error.retry_after:
                        raise
            for _ in range(_RESTARTS):
                begun = await self._begin()
                try:
                    return await self._send_parts(content, begun)
                except MadangError as error:
                    if error.code not in _LOST_UPLOAD:
                        raise
            return await self._send_parts(content, await self._begin())

    async def _open(self) -> BinaryIO:
        if isinstance(self._file, bytes):
            self._size = len(self._file)
            return io.BytesIO(self._file)
        content = await self._api.open(self._file)
        self._size = os.fstat(content.fileno()).st_size
        return content

    def _read(self, content: BinaryIO, offset: int) -> bytes:
        content.seek(offset)
        if data := content.read(min(self._part_size, self._size - offset)):
            return data
        raise BadRequestError("bad_payload", f"{self._name} has become shorter during its upload; upload it again.")

    async def _send_whole(self, content: BinaryIO) -> UploadedFile:
        body: dict[str, Any] = {"content": self._file} if isinstance(self._file, bytes) else {"files": {"file": content}}
        return cast(UploadedFile, await self._post("files", size=self._size, params={"name": self._name}, **body))

    async def _begin(self) -> FileProgress:
        return await self._put(name=self._name, size=self._size)

    async def _send_parts(self, content: BinaryIO, progress: FileProgress) -> UploadedFile:
        while "file" not in progress:
            progress = await self._repeat_part(content, progress)
        return progress["file"]

    async def _repeat_part(self, content: BinaryIO, progress: FileProgress) -> FileProgress:
        end, pause, without_quorum = self._api.uptime() + _LONGEST_OUTAGE, _FIRST_RETRY, 0
        while True:
            try:
                return await self._send_part(content, progress)
            except MadangError as error:
                without_quorum += error.code == "no_quorum"
                if error.code not in _REPEATABLE or without_quorum == _TRIES_WITHOUT_QUORUM or self._api.uptime() > end:
                    raise
                if error.code == "offline":
                    self._part_size = _SMALLEST_PART
                await self._api.sleep((error.retry_after or 0) + random.uniform(0, pause))
                pause = min(2 * pause, _LONGEST_RETRY)

    async def _send_part(self, content: BinaryIO, progress: FileProgress) -> FileProgress:
        began, offset = self._api.uptime(), progress["offset"]
        data = self._read(content, offset)
        progress = await self._put(upload=progress["upload"], offset=offset, data=base64.b64encode(data).decode())
        took = max(self._api.uptime() - began, 0.001)
        self._part_size = min(max(int(self._part_size * _PART_TIME / took), _SMALLEST_PART), _LARGEST_PART)
        await self._api.sleep(max(0, _PART_INTERVAL * self._api.uploads - took))
        return progress

    async def _put(self, **part: object) -> FileProgress:
        return cast(FileProgress, await self._post("uploads", is_part=True, json=part))

    async def _post(self, route: str, **parts: Any) -> Any:
        try:
            return await self._authorized(lambda headers: self._api.request("POST", f"{self._path}/{route}", headers, **parts))
        except BadRequestError as error:
            if error.message.startswith(_CUT_BODY):
                raise offline("the request was cut") from error
            raise
