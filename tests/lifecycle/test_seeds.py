"""Each seed is a test. The gate's seeds together take every kind of step and mishap."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from lifecycle import (
    test_absence,
    test_board,
    test_bylaws,
    test_committees,
    test_disclosures,
    test_districts,
    test_documents,
    test_follow_ups,
    test_nominations,
    test_remarks,
    test_restores,
    test_sign_in,
    test_spares,
    test_wrong_clock,
)
from lifecycle.machine import ABSENCE, DISTRICTS, NOMINATIONS, explore, has_bylaws, kind_of_story
from lifecycle.script import ELECTORATES, OFFLINE_VOTES, OLD_ROLL, Step, found, parse_steps
from lifecycle.steps import SCRIPTED
from lifecycle.story import KINDS, OUTAGES, Failure

GATE = {
    11: "missed-deadline",
    179: "announce vote mark paper annul close_mailbox resend latecomer trustees-count",
    293: "found add_member edit_member remove_member erase delete plain-count shares wind_up",
    339: "call_meeting proxy put_to_vote hands roll-call extend notice killed refused",
    391: "guest come_and_go two_officers secret-count pass_time repeated own-words",
    456: "shared-office lose_desk back_up restore import_list half-match another-name remind "
    "close count languages",
    506: "old-roll new_code fresh_codes fresh-codes confirm end_meeting killed raced",
}
"""The gate's seeds, and the kinds that each must really take."""
FURTHER = [seed for seed in range(1, 16) if seed not in GATE]
FURTHER_KINDS = {2: "cumulative write-ins", 7: "yes-limit write-ins"}
GATE_ON_THREE_NODES = {391: f"secret-count {' '.join(OUTAGES)}"}
FURTHER_ON_THREE_NODES = [339, 456]


@pytest.mark.long
@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    "seed", [*GATE, *(pytest.param(seed, marks=pytest.mark.extended) for seed in FURTHER)]
)
def test_story_of_a_seed_keeps_the_invariants(seed):
    _play(seed, 1, GATE | FURTHER_KINDS)


@pytest.mark.long
@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    "seed",
    [
        *GATE_ON_THREE_NODES,
        *(pytest.param(seed, marks=pytest.mark.extended) for seed in FURTHER_ON_THREE_NODES),
    ],
)
def test_story_on_three_nodes_with_outages_keeps_the_invariants(seed):
    _play(seed, 3, GATE_ON_THREE_NODES)


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.timeout(900)
def test_a_high_seed_begins_with_absent_members(monkeypatch):
    monkeypatch.setattr("lifecycle.machine.DRAWS", 2)
    _play(1000, 1, {1000: " ".join(ABSENCE)})


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.timeout(900)
@pytest.mark.parametrize(("seed", "step"), [(1001, NOMINATIONS), (1003, DISTRICTS)])
def test_a_high_seed_begins_with_nominations_or_districts(monkeypatch, seed, step):
    monkeypatch.setattr("lifecycle.machine.DRAWS", 2)
    _play(seed, 1, {seed: step})


def _play(seed, nodes, kinds):
    """Play a seed's story. `kinds` has, by seed, the kinds that it must take."""
    story = explore(seed, shrink=False, nodes=nodes).story
    replay = f"to replay and shrink: make lifecycle SEED={seed}"
    if nodes == 3:
        replay += " NODES=3"
    if story.failure:
        pytest.fail(f"{story.failure.report()}\n{replay}", pytrace=False)
    missing = set(kinds.get(seed, "").split()) - story.kinds
    assert not missing, "\n".join([*story.lines, f"seed {seed} no longer takes {missing}"])


def test_script_is_read_back_from_the_command_that_repeats_it():
    steps = [
        found(seed=7, setting=ELECTORATES, nodes=3),
        Step("announce", seed=12, mishap="killed"),
    ]
    report = Failure(tuple(steps), [], "wrong", "model.py:1").report()
    assert report.endswith("make lifecycle STEPS='found:1100007 announce:12:killed'")
    assert parse_steps("found:1100007 announce:12:killed") == steps


def test_the_gate_takes_every_kind_of_step_and_mishap():
    scripted = {step.__name__ for step in SCRIPTED}
    assert set(" ".join(GATE.values()).split()) == KINDS - scripted
    written_steps = [*test_sign_in.STEPS, *test_absence.STEPS, *test_disclosures.BEGINNING]
    written_steps += test_board.STEPS + test_nominations.STEPS + test_spares.STEPS
    written_steps += test_documents.STEPS
    stories_with_kinds = test_restores.STORIES | test_bylaws.STORIES | test_committees.STORIES
    for steps, _ in stories_with_kinds.values():
        written_steps += steps
    stories = test_wrong_clock.STORIES | test_remarks.STORIES | test_follow_ups.STORIES
    for steps in (stories | test_districts.STORIES).values():
        written_steps += steps
    assert scripted <= {step.name for step in written_steps}


@pytest.mark.parametrize(
    "seeds", [GATE, FURTHER, range(2**30, 2**30 + 20)], ids=["gate", "further", "soak"]
)
def test_most_seeds_use_the_desks_defaults(seeds):
    kinds = [kind_of_story(seed) for seed in seeds]
    assert 0 < kinds.count(OLD_ROLL) < len(kinds) / 3
    assert {ELECTORATES, OFFLINE_VOTES} <= set(kinds)


@pytest.mark.parametrize("seeds", [FURTHER, range(2**30, 2**30 + 20)], ids=["further", "soak"])
def test_seeds_have_bylaws_in_every_setting(seeds):
    settings = {kind_of_story(seed) for seed in seeds if has_bylaws(seed)}
    assert settings == {OLD_ROLL, ELECTORATES, OFFLINE_VOTES}


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.timeout(900)
def test_the_command_plays_a_seed_and_lists_its_kinds():
    command = [sys.executable, "-m", "lifecycle.run", "--seeds=1", "--first=20", "--trace"]
    env = os.environ | {"PYTHONPATH": str(Path(__file__).parents[1])}
    process = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
    assert process.returncode == 0, process.stdout + process.stderr
    *_, kinds, _, summary = process.stdout.splitlines()
    assert {"kinds:", "found", "announce"} <= set(kinds.split())
    assert summary.startswith("1 seeds")
