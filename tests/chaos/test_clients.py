"""The workload's clients. A checker that compares nodes is blind if a reader changes its node."""

from chaos.load.clients import one_node_client
from quorate_client import Profile
from quorate_client.profile import Node


async def test_a_client_of_one_node_ignores_advertised_members():
    nodes = (Node("n1", "127.0.0.1:7401"), Node("n2", "127.0.0.1:7402"))
    async with one_node_client(lambda: Profile(nodes, lab=True), "n1", timeout_s=1) as client:
        route = client._routes.clients()  # noqa: SLF001
        route.discovery.update("7 n1=n1:7400 n2=n2:7400")
        assert route.health.endpoints == ("127.0.0.1:7401",)
