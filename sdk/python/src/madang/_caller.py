"""The base of the generated calls, and the encoding of their params."""

import json
import re
from abc import ABC, abstractmethod
from collections.abc import Mapping
from typing import Any


class Caller(ABC):
    @abstractmethod
    async def _call(self, name: str, params: dict[str, Any]) -> Any: ...


class SyncCaller(ABC):
    @abstractmethod
    def _call(self, name: str, params: dict[str, Any]) -> Any: ...


def given(params: Mapping[str, Any]) -> dict[str, Any]:
    """Leave out None, and turn a name such as except_ into that of the API."""
    return {name.removesuffix("_"): value for name, value in params.items() if value is not None}


def whole(text: str) -> str:
    """Join the halves of surrogate pairs, and replace single ones, which UTF-8 cannot encode."""
    if not re.search("[\ud800-\udfff]", text):
        return text
    return text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")


def encode(value: object) -> str:
    return whole(json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":")))
