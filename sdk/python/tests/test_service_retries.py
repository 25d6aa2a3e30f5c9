"""The retries of a service, in simulated time."""

import asyncio

import httpx
import pytest
from simulation import TLS, simulated

from madang import MadangError, RateLimitError, Service, UnavailableError


def problem(status, code, **more):
    return httpx.Response(status, json={"status": status, "code": code, **more})


NOT_RUN = [
    httpx.ConnectError("refused"),
    httpx.ConnectTimeout("the handshake has timed out"),
    problem(503, "no_quorum"),
    problem(429, "rate_limited"),
    httpx.Response(429, text="Too Many Requests"),
]
UNKNOWN = [httpx.ReadError("reset"), problem(503, "outcome_unknown"), httpx.Response(502, text="Bad Gateway")]
FINAL = [
    httpx.ConnectError("[SSL: CERTIFICATE_VERIFY_FAILED]"),
    problem(403, "forbidden"),
    problem(429, "slow_mode", retry_after=1),
    problem(500, "internal"),
    problem(503, "storage_full"),
    problem(503, "suspended", retry_after=1),
    httpx.Response(301),
]


def service_that_meets(network, *failures):
    """Return a service, and the seconds at which it has made its requests. Those after the failures succeed."""
    times = []

    def respond(_request):
        times.append(network.now())
        outcome = failures[len(times) - 1] if len(times) <= len(failures) else httpx.Response(200, json={})
        if isinstance(outcome, Exception):
            raise outcome
        return outcome

    service = Service("http://a", "key", tls=TLS)
    service._api._client._options["transport"] = httpx.MockTransport(respond)
    return service, times


@pytest.mark.parametrize(
    ("name", "params", "is_idempotent"),
    [
        ("room.put", {"room": "r"}, True),
        ("mod.ban", {"room": "r", "user": "bob"}, True),
        ("history", {"room": "r"}, True),
        ("sync", {"rooms": {}}, True),
        ("user.set", {"user": "bob", "name": "Bob"}, True),
        ("message.post", {"room": "r", "cid": "a"}, True),
        ("message.post", {"room": "r"}, False),
        ("room.create", {}, False),
        ("room.delete", {"room": "r"}, False),
        ("state.set", {"room": "r", "key": "k", "data": 1, "if_ver": 0}, False),
        ("user.set", {"user": "bob", "password": "b", "old_password": "a"}, False),
    ],
)
@simulated
async def test_call_is_retried_only_where_that_is_safe(network, name, params, is_idempotent):
    for failures, is_retried in ((NOT_RUN, True), (UNKNOWN, is_idempotent), (FINAL, False)):
        for failure in failures:
            service, times = service_that_meets(network, failure)
            [result] = await asyncio.gather(service.call(name, **params), return_exceptions=True)
            assert len(times) == 1 + is_retried, failure
            assert result == {} if is_retried else isinstance(result, MadangError)


@simulated
async def test_retries_back_off_and_end(network):
    service, times = service_that_meets(network, *[httpx.ConnectError("refused")] * 9)
    with pytest.raises(UnavailableError, match="offline"):
        await service.call("whoami")
    assert times == pytest.approx([0, 0.25, 0.75, 1.75, 3.75, 7.75])


@simulated
async def test_retries_respect_retry_after_within_30_seconds(network):
    service, times = service_that_meets(network, *[problem(429, "rate_limited", retry_after=20)] * 2)
    with pytest.raises(RateLimitError):
        await service.call("whoami")
    assert [*times, network.now()] == pytest.approx([0, 20.25, 20.25])


@simulated
async def test_unknown_outcome_outlasts_a_later_refusal(network):
    service, _ = service_that_meets(network, problem(503, "outcome_unknown"), problem(429, "rate_limited", retry_after=60))
    with pytest.raises(UnavailableError, match="outcome_unknown"):
        await service.call("room.put", room="r")


@simulated
async def test_timeout_of_the_caller_ends_the_retries(network):
    service, times = service_that_meets(network, problem(503, "no_quorum", retry_after=5))
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(service.call("whoami"), 1)
    await asyncio.sleep(60)
    assert times == [0]
