"""The stories in which seeds have found faults, and tests of the harness."""

import ast
import sys
from contextlib import closing
from pathlib import Path

import pytest

from lifecycle import bylaws, model
from lifecycle.machine import explore
from lifecycle.mutations import MUTATIONS, mutated
from lifecycle.script import BYLAWS, ELECTORATES, OFFLINE_VOTES, Step, found
from lifecycle.story import Story, play
from quorate_office.jobs.runner import Runner

pytestmark = pytest.mark.long

APOLOGIES = [
    found(seed=1, setting=ELECTORATES, mishap="none"),
    Step("call_for_proxies", seed=1, mishap="none"),
    Step("send_apologies", seed=1, mishap="none"),
]
FOUND = {
    "equal-votes-sorted-by-weight": (
        [
            found(seed=13347),
            Step("import_list", seed=25086),
            Step("announce", seed=61098),
            Step("count", seed=67516),
        ],
        "counts {'Yes': 1, 'No': 1",
    ),
    "withheld-ballots-decide": (
        [
            found(seed=82745),
            Step("announce", seed=34810),
            Step("count", seed=15941),
        ],
        "`undecided` wrong",
    ),
    "new-motion-counts-heads": (
        [
            found(seed=82745),
            Step("call_meeting", seed=93046),
            Step("put_to_vote", seed=79363),
            Step("pass_time", seed=67071),
        ],
        "counts {'Yes': 0, 'No': 3",
    ),
    "restore-annuls-result": (
        [
            found(seed=72263),
            Step("announce", seed=58684),
            Step("count", seed=52518),
            Step("restore", seed=42411),
        ],
        "is ANNULLED, and not PUBLISHED",
    ),
    "number-passes-code-on": (
        [
            found(seed=72263),
            Step("call_meeting", seed=46350),
            Step("import_list", seed=69472),
        ],
        "is sent somebody else's code",
    ),
    "refusal-overwrites-code": (
        [
            found(seed=70145),
            Step("call_meeting", seed=92869),
            Step("put_to_vote", seed=46221),
            Step("new_code", seed=92521),
        ],
        "a refusal changed the code list",
    ),
    "new-code-does-not-log-in": (
        [
            found(seed=70145),
            Step("new_code", seed=63658),
            Step("call_meeting", seed=92869),
        ],
        "does not log in",
    ),
    "latecomer-is-invited": (
        [
            found(seed=72263),
            Step("announce", seed=58684),
            Step("import_list", seed=80200),
        ],
        "may not vote",
    ),
    "proxy-outlives-member": (
        [
            found(seed=1),
            Step("call_meeting", seed=2),
            Step("remove_member", seed=4),
        ],
        "the proxies",
    ),
    "minutes-follow-the-roll": (
        [
            found(seed=7),
            Step("call_meeting", seed=3),
            Step("end_meeting", seed=5),
            Step("import_list", seed=4),
        ],
        "minutes have changed",
    ),
    "new-group-hides-ballot": (
        [
            found(seed=54772),
            Step("erase", seed=87393),
            Step("erase", seed=56352),
            Step("call_meeting", seed=29664),
            Step("proxy", seed=36092),
            Step("come_and_go", seed=90171),
            Step("put_to_vote", seed=77599),
            Step("import_list", seed=14720),
        ],
        "is offered 0 ballots",
    ),
    "new-surname-votes-twice": (
        [
            found(seed=11, setting=OFFLINE_VOTES, mishap="none"),
            Step("announce", seed=3, mishap="none"),
            Step("import_list", seed=193, mishap="none"),
        ],
        "did what the rules forbid",
    ),
    "new-code-leaves-link-working": (
        [
            found(seed=11, setting=OFFLINE_VOTES, mishap="none"),
            Step("announce", seed=3, mishap="none"),
            Step("new_code", seed=21, mishap="none"),
        ],
        "is sent a code that was replaced",
    ),
    "second-cross-is-dropped": (
        [
            found(seed=11, setting=OFFLINE_VOTES, mishap="none"),
            Step("announce", seed=3, mishap="none"),
            Step("mark", seed=3, mishap="none"),
            Step("count", seed=7, mishap="none"),
        ],
        "counts {'Yes': 6, 'No': 3",
    ),
    "percent-has-its-own-scale": (
        [
            found(seed=11, setting=OFFLINE_VOTES, mishap="none"),
            Step("add_member", seed=9, mishap="none"),
        ],
        "'members', 700)",
    ),
    "uncounted-papers-decide-nothing": (
        [
            found(seed=11, setting=OFFLINE_VOTES, mishap="none"),
            Step("announce", seed=3, mishap="none"),
            Step("mark", seed=3, mishap="none"),
            Step("pass_time", seed=4, mishap="none"),
        ],
        "`undecided` wrong",
    ),
    "request-outlives-code": (APOLOGIES, "the proxies"),
    "instruction-outlives-wording": (
        [*APOLOGIES, Step("follow_instructions", seed=1, mishap="none")],
        " reads ",
    ),
    "proxy-outlives-killed-removal": (
        [
            found(seed=1),
            Step("call_meeting", seed=2),
            Step("remove_member", seed=39, mishap="killed"),
        ],
        "the proxies",
    ),
    "intents-stay-open": (
        [
            found(seed=7),
            Step("new_code", seed=1, mishap="killed"),
            Step("new_code", seed=2, mishap="killed"),
            Step("new_code", seed=3, mishap="killed"),
            Step("new_code", seed=4, mishap="killed"),
        ],
        "does not accept the listed code",
    ),
    "writers-do-not-take-turns": (
        [
            found(seed=7),
            Step("two_officers", seed=7),
            Step("two_officers", seed=20),
            Step("two_officers", seed=26),
            Step("two_officers", seed=80),
        ],
        "refused because of the other",
    ),
}
"""By mutation: a short story that finds it, and its violation."""


def mutation_case(mutation):
    """The gate already plays the story of the apologies, in `test_absence.py`."""
    steps, _ = FOUND[mutation]
    is_repetition = steps[: len(APOLOGIES)] == APOLOGIES
    return pytest.param(mutation, marks=[pytest.mark.extended] if is_repetition else [])


@pytest.mark.parametrize("mutation", [mutation_case(mutation) for mutation in MUTATIONS])
def test_a_fixed_fault_has_not_returned(mutation):
    steps, _ = FOUND[mutation]
    failure = play(steps).failure
    assert not failure, failure.report()


def test_every_mutation_still_finds_the_text_that_it_edits():
    """The gate plants no fault, so a rewritten line would otherwise go unnoticed."""
    for mutation in MUTATIONS:
        with mutated(mutation):  # fails unless exactly one function has the text
            pass


@pytest.mark.extended
@pytest.mark.mutation
@pytest.mark.parametrize("mutation", MUTATIONS)
def test_a_kept_story_fails_without_its_fix_and_passes_with_it(mutation):
    steps, violation = FOUND[mutation]
    with mutated(mutation):
        failure = play(steps).failure
    assert failure
    assert violation in failure.message, failure.report(mutation)
    failure = play(steps).failure
    assert not failure, failure.report()


@pytest.mark.extended
@pytest.mark.parametrize(
    "steps",
    [
        [
            found(seed=35944, setting=ELECTORATES),
            Step("call_meeting", seed=83277),
            Step("remove_member", seed=22140),
        ],
        [
            found(seed=34621, setting=ELECTORATES),
            Step("import_list", seed=18123),
            Step("edit_member", seed=72117),
            Step("add_member", seed=8085),
        ],
        [
            found(seed=28625, setting=OFFLINE_VOTES),
            Step("announce", seed=61362),
            Step("two_officers", seed=20663),
            Step("add_member", seed=8225),
        ],
        [
            found(seed=27081, setting=OFFLINE_VOTES),
            Step("announce", seed=7935),
            Step("count", seed=30086),
            Step("new_code", seed=90005),
            Step("two_officers", seed=54707),
            Step("call_meeting", seed=2926, mishap="none"),
            Step("new_code", seed=96404),
        ],
        [
            found(seed=43637, setting=BYLAWS + ELECTORATES),
            Step("announce", seed=25019),
            Step("two_officers", seed=92425),
            Step("count", seed=36302),
        ],
        [Step("found", seed=210888)],
    ],
    ids=[
        "a-repeated-removal-finishes-a-killed-one",
        "a-returning-member-keeps-their-language",
        "a-member-is-removed-just-after-a-new-code",
        "a-second-click-mails-a-new-code-once",
        "two-officers-at-once-replace-a-code-once",
        "two-officers-at-once-import-a-workbook",
    ],
)
def test_a_kept_story_passes(steps):
    story = play(steps)
    assert not story.failure, story.failure.report()
    assert story.taken == steps


@pytest.mark.extended
@pytest.mark.mutation
def test_a_failing_seed_shrinks_to_the_steps_that_matter():
    seed = 574
    steps = [
        found(seed=9603),
        Step("announce", seed=56518),
        Step("new_code", seed=65345),
    ]
    with mutated("new-code-does-not-log-in"):
        search = explore(seed)
    assert list(search.failure.steps) == steps
    assert len(search.story.taken) > len(search.failure.steps)


def test_same_steps_give_the_same_kills_and_turns():
    steps = [
        found(seed=7, mishap="killed"),
        Step("new_code", seed=2, mishap="killed"),
        Step("two_officers", seed=2),
        Step("add_member", seed=5, mishap="raced"),
    ]
    first, second = (play(steps) for _ in range(2))
    assert not first.failure, first.failure.report()
    assert any("is killed" in line for line in first.lines)
    assert first.lines == second.lines


def test_kinds_leave_out_skipped_steps_refused_steps_and_missed_mishaps():
    """The vote is skipped, the erasure refused, and a backup has no point to be killed at."""
    steps = [
        found(seed=10, setting=OFFLINE_VOTES, mishap="none"),
        Step("vote", seed=1, mishap="none"),
        Step("announce", seed=36, mishap="none"),
        Step("erase", seed=1, mishap="none"),
        Step("back_up", seed=1, mishap="killed"),
    ]
    story = play(steps)
    assert not story.failure, story.failure.report()
    happened = {"found", "own-words", "announce", "back_up"}
    assert story.kinds - {"shared-office"} == happened | {"languages"}, story.lines


def test_a_background_job_that_crashes_fails_the_story():
    with closing(Story()) as story:
        assert not story.play([found(seed=7, mishap="none")])
        assert Runner().start("keys", lambda _: 1 / 0).ended.wait(10)
        failure = story.play([Step("add_member", seed=5, mishap="none")])
    assert "keys failed" in failure.message
    assert "ZeroDivisionError" in failure.message


@pytest.mark.parametrize("oracle", [model, bylaws])
def test_the_model_imports_only_the_standard_library(oracle):
    imported = set()
    for node in ast.walk(ast.parse(Path(oracle.__file__).read_text())):
        if isinstance(node, ast.ImportFrom):
            imported.add(node.module)
        elif isinstance(node, ast.Import):
            imported.update(alias.name for alias in node.names)
    assert imported <= sys.stdlib_module_names
