"""A client discovers the members' endpoints, and outlives those of its profile."""

from dataclasses import replace

import pytest

from quorate_client import LocalError, Node
from quorate_client.transport.retry_policy import EndpointHealth
from quorate_client.transport.routes import Discovery, Routes

GIVEN = {"n1": "a:1", "n2": "b:1"}


def known(given: dict[str, str] = GIVEN) -> tuple[EndpointHealth, Discovery]:
    memory = EndpointHealth(list(given.values()))
    return memory, Discovery(given, memory)


def test_new_members_are_asked_as_well_and_those_who_left_no_more() -> None:
    memory, whereabouts = known()
    whereabouts.update("5 n2=b:1 n3=c:1")
    assert memory.endpoints == ("b:1", "c:1")
    whereabouts.update("6 n3=c:1 n4=d:1")
    assert memory.endpoints == ("c:1", "d:1")


def test_where_the_profile_finds_a_member_it_is_looked_for_still() -> None:
    memory, whereabouts = known()
    whereabouts.update("5 n1=inside-1:1 n2=inside-2:1")
    assert memory.endpoints == ("a:1", "b:1", "inside-1:1", "inside-2:1")


def test_what_is_known_keeps_its_order_which_differs_from_client_to_client() -> None:
    memory = EndpointHealth(["b:1", "a:1"])
    Discovery(GIVEN, memory).update("5 n1=a:1 n2=b:1 n3=c:1")
    assert memory.endpoints == ("b:1", "a:1", "c:1")


def test_endpoints_that_were_typed_have_no_names_and_stay() -> None:
    memory, whereabouts = known({"a:1": "a:1"})
    whereabouts.update("5 n3=c:1")
    assert memory.endpoints == ("a:1", "c:1")


def test_a_node_that_lags_behind_reports_nothing_new() -> None:
    memory, whereabouts = known()
    whereabouts.update("5 n3=c:1")
    for older in ("5 n1=a:1", "4 n1=a:1"):
        whereabouts.update(older)
    assert memory.endpoints == ("c:1",)


@pytest.mark.parametrize(
    "told", ["", "5", "x n1=a:1", "5 n1", "5 n1=a", "5 n1=http://a:1", "5 n1=a:99999", "5  n1=a:1"]
)
def test_a_malformed_member_list_is_ignored(told: str) -> None:
    memory, whereabouts = known()
    whereabouts.update(told)
    assert memory.endpoints == tuple(GIVEN.values())


def test_a_leader_is_preferred_where_it_answers() -> None:
    memory, whereabouts = known()
    whereabouts.update("5 n1=moved:1 n2=b:1 n3=c:1")
    whereabouts.hint("n3")
    assert memory.best(memory.endpoints, now=0.0) == "c:1"
    memory.failed("a:1", now=0.0)
    whereabouts.hint("n1")
    assert memory.best(memory.endpoints, now=9.0) == "moved:1"


def test_officers_route_needs_officers_endpoints(registrar_profile):
    profile = replace(registrar_profile, nodes=(Node("n1", "n1.invalid:1"),))
    with pytest.raises(LocalError, match="names no officers' endpoints"):
        Routes(profile).officers("registrar")
