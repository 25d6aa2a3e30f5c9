"""Retries the calls of a service where that cannot apply a change twice."""

import itertools
import random
from collections.abc import Mapping
from typing import Any, Literal

import httpx

from ._calls import IDEMPOTENT_CALLS
from ._errors import MadangError
from ._http import Api

_MOST_RETRIES = 5
_FIRST_JITTER = 0.25  # seconds; it doubles with each retry
_RETRY_TIME = 30  # seconds; no attempt begins later
_CONDITIONS = ("if_ver", "old_password")  # The first success changes what they compare, so a retry would fail.
_GATEWAY_FAILURES = (408, 502, 503, 504)


async def call_with_retries(api: Api, name: str, params: dict[str, Any], headers: Mapping[str, str]) -> Any:
    may_run_twice = params.get("cid") or (name in IDEMPOTENT_CALLS and params.keys().isdisjoint(_CONDITIONS))
    deadline = api.uptime() + _RETRY_TIME
    uncertain: MadangError | None = None  # The caller must learn that an earlier attempt may have had its effect.
    for retries in itertools.count():
        try:
            return await api.call(name, dict(params), headers)
        except MadangError as error:
            outcome = _outcome_of(error)
            if outcome == "final" or (outcome == "unknown" and not may_run_twice):
                raise
            if outcome == "unknown":
                uncertain = error
            wait = (error.retry_after or 0) + random.uniform(0, _FIRST_JITTER * 2**retries)
            if retries == _MOST_RETRIES or api.uptime() + wait >= deadline:
                failure = uncertain or error
                break
        await api.sleep(wait)
    raise failure


def _outcome_of(error: MadangError) -> Literal["not run", "unknown", "final"]:
    if error.code in ("no_quorum", "rate_limited"):  # not slow_mode: a rule of the room is for the caller to see
        return "not run"
    if error.code != "offline":
        return "unknown" if error.code == "outcome_unknown" else "final"
    cause, status = error.__cause__, error._http_status
    if "CERTIFICATE_VERIFY_FAILED" in str(cause):
        return "final"
    if status == 429 or isinstance(cause, httpx.ConnectError | httpx.ConnectTimeout | httpx.PoolTimeout):
        return "not run"
    return "unknown" if cause or status in _GATEWAY_FAILURES else "final"
