"""A call that needs several nodes remembers which one hangs."""

import asyncio

from quorate_client.sealed import quorum
from quorate_client.transport.call import Call
from quorate_client.transport.retry_policy import EndpointHealth
from quorate_client.transport.routes import Route
from quorate_proto.v1.auth_pb2 import GetMyEntryResponse


async def test_a_frozen_node_delays_only_the_first_call(monkeypatch):
    asked, route = [], Route(EndpointHealth(["n1:1", "n2:1", "n3:1"]), None, None)

    async def run(_call, alone, *_, **__):
        asked.extend(alone.health.endpoints)
        if alone.health.endpoints == ("n1:1",):
            await asyncio.Event().wait()

    monkeypatch.setattr(Call, "run", run)
    monkeypatch.setattr(quorum, "HEDGE_DELAY_S", 0.05)
    monkeypatch.setattr("quorate_client.transport.retry_policy.FAILURE_PENALTY_S", 0)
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
