"""What one route has learned of a frozen node, a new one knows too."""

from pathlib import Path

import pytest

from quorate_client.profile import Node, Officer, Profile
from quorate_client.transport import routes


@pytest.mark.parametrize("name", ["n1", "n2", "n3"])
def test_a_new_route_begins_with_the_node_that_has_answered(monkeypatch, name):
    monkeypatch.setattr(routes, "load_tls", lambda *_: None)
    nodes = tuple(Node(each, f"{each}:1", f"{each}:2") for each in ("n1", "n2", "n3"))
    officers = {"registrar": Officer(Path("certificate"), Path("key"))}
    for _ in range(5):  # the endpoints are shuffled
        made = routes.Routes(Profile(nodes=nodes, ca=b"ca", officers=officers))
        made.clients().health.answered(f"{name}:1")
        health = made.officers("registrar").health
        assert health.best(health.endpoints) == f"{name}:2"

        made = routes.Routes(Profile(nodes=nodes, ca=b"ca", officers=officers))
        made.officers("registrar").health.answered(f"{name}:2")
        health = made.clients().health
        assert health.best(health.endpoints) == f"{name}:1"
