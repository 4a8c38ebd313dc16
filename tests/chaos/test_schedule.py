"""The nemesis's plans, and what it says of the majority: both pure."""

import pytest

from chaos.faults import kinds_for, kinds_named
from quorate_operations.chaos.run.active_fault import Planned
from quorate_operations.chaos.run.availability import Harm, majority_can_work, to_links, to_nodes
from quorate_operations.chaos.run.cluster.network import links_between
from quorate_operations.chaos.run.faults.catalog import compose_kinds, process_kinds
from quorate_operations.chaos.run.schedule import draw_schedule

ALL = tuple(kinds_for(3))
ONCE = {kind.name for kind in kinds_for(3).values() if kind.is_irreversible}
LONG_S = 3600.0


def schedule(seed: int, seconds: float, names, nodes: int = 3) -> tuple[Planned, ...]:
    return draw_schedule(seed, seconds, kinds_named(names, nodes))


def everything(plan: tuple[Planned, ...]) -> list[Planned]:
    return [each for one in plan for each in (one, one.beside) if each is not None]


def test_every_kind_has_a_fault_and_every_fault_a_kind() -> None:
    assert set(kinds_for(3)) == set(kinds_for(5))
    for kind in (*kinds_for(3).values(), *compose_kinds(3)):
        assert callable(kind.inject)
        assert "n9" in kind.action.format(target="n9")


@pytest.mark.parametrize("catalog", [process_kinds, compose_kinds])
@pytest.mark.parametrize("nodes", [3, 5])
def test_every_minute_kills_the_leader_a_majority_and_all_and_pauses_a_node(catalog, nodes) -> None:
    for seed in range(100):
        essential = {planned.kind for planned in draw_schedule(seed, 60, catalog(nodes))[1:5]}
        assert essential == {"kill-leader", "kill-majority", "kill-all", "pause-leader"}


@pytest.mark.parametrize(
    ("catalog", "kind"), [(process_kinds, "partition-leader"), (compose_kinds, "disconnect-leader")]
)
@pytest.mark.parametrize("seconds", [1, 60])
def test_every_run_begins_with_a_network_fault(catalog, kind, seconds) -> None:
    for seed in range(20):
        assert draw_schedule(seed, seconds, catalog(3))[0].kind == kind


def test_a_seed_gives_the_same_schedule_whatever_the_order_of_the_kinds() -> None:
    plan = schedule(7, 600, ALL)
    assert plan == schedule(7, 600, frozenset(ALL)) == schedule(7, 600, ALL[::-1])
    assert plan != schedule(8, 600, ALL)


@pytest.mark.parametrize("seed", range(20))
def test_every_kind_comes_up_before_any_comes_up_again(seed: int) -> None:
    plan = schedule(seed, LONG_S, ALL)
    kinds = [planned.kind for planned in plan]
    first, again = kinds[: len(ALL)], sorted(set(ALL) - ONCE)
    later = range(len(ALL), len(kinds), len(again))
    rounds = [first, *(kinds[at : at + len(again)] for at in later)]
    assert len(rounds) > 3
    assert sorted(first) == sorted(ALL)
    assert all(sorted(each) == again for each in rounds[1:-1])
    assert len(set(rounds[-1])) == len(rounds[-1])
    assert rounds[0] != rounds[1]


@pytest.mark.parametrize("seed", range(20))
def test_an_upgrade_is_the_first_of_all_if_it_comes_up(seed: int) -> None:
    assert schedule(seed, LONG_S, ALL)[0].kind == "upgrade"
    short = [planned.kind for planned in schedule(seed, 60, ALL)]
    assert "upgrade" not in short[1:]


@pytest.mark.parametrize("seed", range(20))
def test_a_minute_sees_a_dozen_faults_of_different_kinds(seed: int) -> None:
    assert len({planned.kind for planned in everything(schedule(seed, 60, ALL))}) >= 10


@pytest.mark.parametrize("seed", range(20))
def test_there_is_calm_before_each_and_each_is_short(seed: int) -> None:
    kinds = kinds_for(5)
    for planned in schedule(seed, LONG_S, ALL, 5):
        assert planned.pause_s >= 1
        assert planned.seconds <= 4
        assert planned.target in kinds[planned.kind].targets


@pytest.mark.parametrize("seed", range(20))
def test_two_at_once_only_later_on_and_only_where_the_promise_stands(seed: int) -> None:
    plan = schedule(seed, LONG_S, ALL)
    pairs = [(planned, planned.beside) for planned in plan if planned.beside is not None]
    assert len(pairs) > 10
    assert not any(planned.beside for planned in plan[: len(plan) // 3])
    for held, sudden in pairs:
        assert not ("clock" in held.kind and "clock" in sudden.kind)
        assert {"truncated-tail", "rolling-restart"}.isdisjoint({held.kind, sudden.kind})
        if held.kind.endswith("disk"):
            assert "power" not in sudden.kind
            assert sudden.target != "all"


def test_only_the_kinds_that_were_asked_for_come_up() -> None:
    plan = schedule(1, LONG_S, ["kill-leader", "latency"])
    assert {planned.kind for planned in everything(plan)} == {"kill-leader", "latency"}
    assert schedule(1, LONG_S, []) == ()
    with pytest.raises(ValueError, match="no such fault: kill-time; there are kill-follower"):
        schedule(1, 60, ["kill-time"])


THREE, FIVE = ("n1", "n2", "n3"), ("n1", "n2", "n3", "n4", "n5")


@pytest.mark.parametrize(
    ("nodes", "faults", "can"),
    [
        (THREE, [[to_nodes()]], True),
        (THREE, [[to_nodes("n1")]], True),
        (THREE, [[to_nodes("n1", "n2")]], False),
        (THREE, [[to_nodes("n1"), to_nodes("n2"), to_nodes("n3")]], True),  # one after another
        (THREE, [[to_nodes("n1")], [to_nodes("n2")]], False),  # at once
        (THREE, [[to_nodes("n1")], [to_nodes("n1")]], True),
        (FIVE, [[to_nodes("n1")], [to_nodes("n2")]], True),
        (THREE, [[to_links(links_between(["n1"], ["n2", "n3"]))]], True),
        (THREE, [[to_links(links_between(["n1"], ["n3"]))]], True),  # n2 is the bridge
        (THREE, [[to_links(links_between(["n1"], ["n3"]))], [to_nodes("n2")]], False),
        (THREE, [[to_links([("n1", "n2"), ("n2", "n3"), ("n3", "n1")])]], False),
        (FIVE, [[to_links(links_between(["n1", "n2"], ["n4", "n5"]))]], True),
        (
            FIVE,
            [[to_links(links_between(["n1", "n2"], ["n3", "n4", "n5"]))], [to_nodes("n5")]],
            False,
        ),
        (THREE, [[Harm(all_links=True)]], False),
        (THREE, [[to_links(links_between(["n1"], ["n2", "n3"]), unsteady=True)]], False),
    ],
)
def test_a_majority_is_those_who_run_and_reach_one_another(
    nodes: tuple[str, ...], faults: list[list[Harm]], can: bool
) -> None:
    assert majority_can_work(nodes, *faults) is can
