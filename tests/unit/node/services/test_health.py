"""The health service knows only the services that have a status."""

import grpc
import pytest
from grpc_health.v1.health_pb2 import HealthCheckRequest

from quorate_node.errors import Refusal
from quorate_node.services.health import Health, HealthService
from support.fakes.lone_node import Caller


async def test_check_of_an_unknown_service_is_not_found():
    with pytest.raises(Refusal, match="this node has no such service") as caught:
        await HealthService(Health()).Check(HealthCheckRequest(service="unknown"), Caller())
    assert caught.value.code is grpc.StatusCode.NOT_FOUND
