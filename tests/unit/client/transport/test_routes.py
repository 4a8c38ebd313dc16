"""A client discovers the members' endpoints, and outlives those of its profile."""

from dataclasses import replace

import pytest

from quorate_client import LocalError, Node
from quorate_client.transport.retry_policy import EndpointHealth
from quorate_client.transport.routes import Discovery, Routes

GIVEN = {"n1": "a:1", "n2": "b:1"}


def known(given: dict[str, str] = GIVEN) -> tuple[EndpointHealth, Discovery]:
    health = EndpointHealth(list(given.values()))
    return health, Discovery(given, health)


def test_new_nodes_are_added_and_former_nodes_are_dropped() -> None:
    health, discovery = known()
    discovery.update("5 n2=b:1 n3=c:1")
    assert health.endpoints == ("b:1", "c:1")
    discovery.update("6 n3=c:1 n4=d:1")
    assert health.endpoints == ("c:1", "d:1")


def test_the_profiles_address_of_a_node_is_kept_beside_the_advertised_one() -> None:
    health, discovery = known()
    discovery.update("5 n1=inside-1:1 n2=inside-2:1")
    assert health.endpoints == ("a:1", "b:1", "inside-1:1", "inside-2:1")


def test_known_endpoints_keep_their_shuffled_order() -> None:
    health = EndpointHealth(["b:1", "a:1"])
    Discovery(GIVEN, health).update("5 n1=a:1 n2=b:1 n3=c:1")
    assert health.endpoints == ("b:1", "a:1", "c:1")


def test_endpoints_that_were_typed_have_no_names_and_stay() -> None:
    health, discovery = known({"a:1": "a:1"})
    discovery.update("5 n3=c:1")
    assert health.endpoints == ("a:1", "c:1")


def test_an_older_list_of_nodes_is_ignored() -> None:
    health, discovery = known()
    discovery.update("5 n3=c:1")
    for older in ("5 n1=a:1", "4 n1=a:1"):
        discovery.update(older)
    assert health.endpoints == ("c:1",)


@pytest.mark.parametrize(
    "told", ["", "5", "x n1=a:1", "5 n1", "5 n1=a", "5 n1=http://a:1", "5 n1=a:99999", "5  n1=a:1"]
)
def test_a_malformed_member_list_is_ignored(told: str) -> None:
    health, discovery = known()
    discovery.update(told)
    assert health.endpoints == tuple(GIVEN.values())


def test_a_leader_is_preferred_at_the_address_that_works() -> None:
    health, discovery = known()
    discovery.update("5 n1=moved:1 n2=b:1 n3=c:1")
    discovery.hint("n3")
    assert health.best(health.endpoints) == "c:1"
    health.failed("a:1", now=0.0)
    discovery.hint("n1")
    assert health.best(health.endpoints) == "moved:1"


def test_officers_route_needs_officers_endpoints(registrar_profile):
    profile = replace(registrar_profile, nodes=(Node("n1", "n1.invalid:1"),))
    with pytest.raises(LocalError, match="names no officers' endpoints"):
        Routes(profile).officers("registrar")
