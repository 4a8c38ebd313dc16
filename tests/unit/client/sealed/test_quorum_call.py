"""A call that needs several nodes remembers which one hangs."""

import asyncio

import pytest

from quorate_client import NotDone, Unknown
from quorate_client.sealed import quorum
from quorate_client.transport.call import Call
from quorate_client.transport.retry_policy import EndpointHealth
from quorate_client.transport.routes import Route
from quorate_proto.v1.auth_pb2 import GetMyEntryResponse
from quorate_proto.v1.record_pb2 import FetchRecordRequest


async def test_a_frozen_node_delays_only_the_first_call(monkeypatch):
    asked, route = [], Route(EndpointHealth(["n1:1", "n2:1", "n3:1"]), None, None)

    async def run(_call, alone, *_, **__):
        asked.extend(alone.health.endpoints)
        if alone.health.endpoints == ("n1:1",):
            await asyncio.Event().wait()

    monkeypatch.setattr(Call, "run", run)
    monkeypatch.setattr(quorum, "HEDGE_DELAY_S", 0.05)
    for _ in range(2):
        assert await quorum.QuorumCall(route, None, None, lambda at, _: at == "n3:1").run((), 5)
    assert asked == ["n1:1", "n2:1", "n3:1", "n2:1", "n3:1"]


async def test_a_frozen_node_does_not_delay_the_agreed_weight(monkeypatch):
    route = Route(EndpointHealth(["n1:1", "n2:1", "n3:1"]), None, None)

    async def run(_call, alone, *_, **__):
        if alone.health.endpoints == ("n1:1",):
            await asyncio.Event().wait()
        return GetMyEntryResponse(weight=3)

    monkeypatch.setattr(Call, "run", run)
    monkeypatch.setattr(quorum, "HEDGE_DELAY_S", 60)
    nodes = route.health.endpoints
    assert await quorum.agreed_weight(route, b"", nodes=nodes, majority=2, timeout_s=2) == 3


def reply_by_endpoint(monkeypatch, replies):
    """Return a route to these endpoints. Each returns or raises its reply."""

    async def run(_call, node_route, *_, **__):
        [endpoint] = node_route.health.endpoints
        if isinstance(replies[endpoint], Exception):
            raise replies[endpoint]
        return replies[endpoint]

    monkeypatch.setattr(Call, "run", run)
    return Route(EndpointHealth(list(replies)), None, None)


@pytest.mark.parametrize(
    "weights",
    [{"n1:1": 3, "n2:1": 4}, {"n1:1": 3, "n2:1": 4, "advertised:1": 3}],
    ids=["the nodes differ", "an endpoint outside the profile agrees"],
)
async def test_weight_without_a_majority_of_the_profiles_nodes_is_refused(monkeypatch, weights):
    entries = {endpoint: GetMyEntryResponse(weight=weight) for endpoint, weight in weights.items()}
    route = reply_by_endpoint(monkeypatch, entries)
    with pytest.raises(NotDone, match="no majority of the nodes agrees on the weight"):
        await quorum.agreed_weight(route, b"", nodes=["n1:1", "n2:1"], majority=2, timeout_s=0.02)


@pytest.mark.parametrize(
    ("error", "is_definite"), [(NotDone("no leader"), True), (Unknown("no answer", b""), False)]
)
async def test_call_is_definite_only_if_every_attempt_failed_definitely(
    monkeypatch, error, is_definite
):
    route = reply_by_endpoint(monkeypatch, {"n1:1": error, "n2:1": "a response"})
    call = quorum.QuorumCall(route, None, None, lambda *_: True)
    assert await call.run((), 60)
    assert (call.is_definite, call.last_error) == (is_definite, str(error))


async def test_node_that_fails_or_has_another_record_is_not_counted(monkeypatch):
    hashes = {"n1:1": b"this record", "n2:1": b"another record"}

    async def fetch_record_digest(node_route, *_):
        [endpoint] = node_route.health.endpoints
        if endpoint not in hashes:
            raise NotDone("no node runs there")
        return hashes[endpoint]

    monkeypatch.setattr(quorum, "fetch_record_digest", fetch_record_digest)
    route = Route(EndpointHealth(["n1:1", "n2:1", "n3:1"]), None, None)
    request = FetchRecordRequest(sha256=b"this record")
    assert await quorum.count_matching_nodes(route, request, 60) == 1
