"""The simulator finds nothing in the code as it is, and something in each that lacks a guard."""

import os
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator
from functools import cache
from pathlib import Path

import pytest

from simulation import nemesis
from simulation.crashes import Crashes
from simulation.injector import Injector
from simulation.members import Operator
from simulation.mutation import always
from simulation.network_faults import NetworkFaults
from simulation.old_copies import OldCopies
from simulation.restarts import Restarts
from simulation.run import JOBS_PER_PROCESS, in_processes, judge, verdicts
from simulation.scenario import Verdict, run_seed

SEEDS = int(os.environ.get("QUORATE_SIM_SEEDS", "5"))
"""With the extended tests. `make simulate` runs more."""
A_FEW = 2
WITH_OLD_PROGRAMS = (1, 14, 16)
"""Seeds whose three nodes begin with the older program."""
WORKERS = min(4, os.cpu_count() or 1)
MAX_SEEDS_IN_PROCESS = 3
EXTENDED = (pytest.mark.long, pytest.mark.extended)


@pytest.mark.timeout(1800)
@pytest.mark.parametrize(
    ("nodes", "seeds"),
    [
        pytest.param(3, range(1, 2), marks=pytest.mark.long),
        pytest.param(3, range(2, 4), marks=pytest.mark.long),  # electorates, and a meeting
        pytest.param(3, range(109, 110), marks=EXTENDED),  # a board's decisions
        pytest.param(3, range(1003, 1004), marks=EXTENDED),  # sets of elections
        pytest.param(3, range(3005, 3006), marks=EXTENDED),  # documents
        pytest.param(5, range(1, A_FEW // 2 + 1), marks=pytest.mark.long),
        pytest.param(3, range(1, A_FEW + 1), marks=EXTENDED),
        pytest.param(3, range(A_FEW + 1, SEEDS + 1), marks=EXTENDED),
        pytest.param(5, range(A_FEW // 2 + 1, SEEDS // 2 + 1), marks=EXTENDED),
    ],
    ids=str,
)
def test_nothing_acknowledged_is_lost_doubled_or_reordered_whatever_fails(
    nodes: int, seeds: range
) -> None:
    jobs = [(seed, nodes) for seed in seeds]
    is_short = len(jobs) <= MAX_SEEDS_IN_PROCESS
    runs = map(_a_run, jobs) if is_short else verdicts(jobs, WORKERS, None, keep=False)
    found = [verdict for verdict in runs if not verdict.ok]
    assert not found, "\n".join(
        f"make simulate SEED={verdict.seed} NODES={nodes}: {verdict.violations[:3]}"
        for verdict in found
    )


def test_more_seeds_than_its_first_processes_take_all_come_to_an_end() -> None:
    seeds = range(2 * JOBS_PER_PROCESS + 1)
    assert list(in_processes(str, seeds, workers=2)) == list(map(str, seeds))


@pytest.mark.long
def test_members_find_each_other_though_the_first_leader_knew_none_of_their_addresses() -> None:
    """Unless each adds its own to the list, two never meet again in this seed."""
    assert run_seed(260942, 3).violations == []


@pytest.mark.long
def test_a_run_does_what_it_is_there_for() -> None:
    counts = _a_run((4, 3)).counts
    assert counts["acknowledged"] > 100
    assert counts["reads"] > 30
    assert counts["snapshots written"] > 5
    assert counts["elections"] > 2
    assert counts["erased"] > 0


@pytest.mark.long
def test_a_seed_is_the_same_run_under_another_hash_seed() -> None:
    script = "from simulation.scenario import run_seed; print(run_seed(3, 3).trace_digest)"
    other = subprocess.run(
        [sys.executable, "-c", script],
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path), "PYTHONHASHSEED": "1"},
        cwd=Path(__file__).parent,
        capture_output=True,
        text=True,
        check=True,
    )
    assert other.stdout.strip() == str(_a_run((3, 3)).trace_digest)


@cache
def _a_run(job: tuple[int, int]) -> Verdict:
    return judge(job)


@pytest.fixture
def old_copies(monkeypatch: pytest.MonkeyPatch) -> None:
    """With all kinds of trouble it takes many seeds: here old copies are put back, and no more."""

    def kinds(injector: Injector, restarts: Restarts) -> list[Callable[[], None]]:
        return [OldCopies(injector, NetworkFaults(injector), restarts).roll_back] * 12

    monkeypatch.setattr(nemesis, "kinds", kinds)


@pytest.fixture
def updates(monkeypatch: pytest.MonkeyPatch) -> None:
    """Nodes are updated, and nothing else happens: any later start would mend what went wrong."""

    def kinds(injector: Injector, _: Restarts) -> list[Callable[[], None]]:
        def in_turn() -> None:
            if injector.cluster.healthy and not injector.cluster.wires.is_cut:
                Operator(injector).update()

        return [in_turn] * 12

    monkeypatch.setattr(nemesis, "kinds", kinds)
    monkeypatch.setattr(nemesis, "member_changes", always([]))


def _violations(
    seeds: Iterable[int], mutation: str | None = None, until: str = ""
) -> Iterator[str]:
    """Run three nodes in this process, where the fixtures have chosen the trouble."""
    for seed in seeds:
        yield from judge((seed, 3), mutation, until=until).violations


@pytest.mark.long
@pytest.mark.usefixtures("old_copies")
@pytest.mark.parametrize("seed", [pytest.param(4, marks=EXTENDED), 5])
def test_an_older_copy_of_a_disk_does_no_harm(seed: int) -> None:
    assert list(_violations([seed])) == []


@pytest.mark.extended
@pytest.mark.mutation
@pytest.mark.usefixtures("old_copies")
def test_an_older_copy_of_a_disk_does_harm_without_its_guard() -> None:
    assert any(_violations([5], "older-copy-accepted"))  # the gate's seed


@pytest.mark.long
@pytest.mark.usefixtures("updates")
@pytest.mark.parametrize(
    "seed",
    [WITH_OLD_PROGRAMS[0], *(pytest.param(seed, marks=EXTENDED) for seed in WITH_OLD_PROGRAMS[1:])],
)
def test_an_update_node_by_node_ends_in_the_new_format(seed: int) -> None:
    assert list(_violations([seed])) == []


def _bad_network(injector: Injector, _: Restarts) -> list[Callable[[], None]]:
    network = NetworkFaults(injector)
    return [network.change_weather, network.break_connections, network.flap] * 4


def _all_crash(injector: Injector, _: Restarts) -> list[Callable[[], None]]:
    return [Crashes(injector).crash_all] * 12


@pytest.mark.long
@pytest.mark.mutation
@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    ("mutation", "kinds", "first", "symptom"),
    [
        ("unknown-called-definite", nemesis.kinds, 4, "definitely not done"),
        ("append-truncates", _bad_network, 1, "was to be dropped"),
        ("wal-reset-at-start", _all_crash, 1, "applied another entry"),
        ("active-segment-kept", nemesis.kinds, 1, "keeps ballots of"),
    ],
)
def test_a_missing_guard_is_found(monkeypatch, mutation, kinds, first, symptom) -> None:
    """Four, each under faults that expose it soon; `test_mutations.py` has the others."""
    monkeypatch.setattr(nemesis, "kinds", kinds)
    monkeypatch.setattr(nemesis, "member_changes", always([]))
    found = _violations(range(first, 21), mutation, until=symptom)
    assert any(symptom in violation for violation in found)
