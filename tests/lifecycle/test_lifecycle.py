"""The stories in which seeds have found faults, and tests of the harness."""

import ast
import sys
from pathlib import Path

import pytest

from lifecycle import model
from lifecycle.machine import explore
from lifecycle.mutations import MUTATIONS, mutated
from lifecycle.story import parse_steps, play

pytestmark = pytest.mark.long

APOLOGIES = "found:100001:none call_for_proxies:1:none send_apologies:1:none"
FOUND = {
    "equal-votes-sorted-by-weight": (
        "found:13347 import_list:25086 announce:61098 count:67516",
        "counts {'Yes': 1, 'No': 1",
    ),
    "withheld-ballots-decide": ("found:82745 announce:34810 count:15941", "`undecided` wrong"),
    "new-motion-counts-heads": (
        "found:82745 call_meeting:93046 put_to_vote:79363 pass_time:67071",
        "counts {'Yes': 0, 'No': 3",
    ),
    "restore-annuls-result": (
        "found:72263 announce:58684 count:52518 restore:42411",
        "is ANNULLED, and not PUBLISHED",
    ),
    "number-passes-code-on": (
        "found:72263 call_meeting:46350 import_list:69472",
        "is sent somebody else's code",
    ),
    "refusal-overwrites-code": (
        "found:70145 call_meeting:92869 put_to_vote:46221 new_code:92521",
        "a refusal changed the code list",
    ),
    "new-code-does-not-log-in": (
        "found:70145 new_code:63658 call_meeting:92869",
        "does not log in",
    ),
    "latecomer-is-invited": ("found:72263 announce:58684 import_list:80200", "may not vote"),
    "proxy-outlives-member": ("found:1 call_meeting:2 remove_member:4", "the proxies"),
    "minutes-follow-the-roll": (
        "found:7 call_meeting:3 end_meeting:5 import_list:4",
        "minutes have changed",
    ),
    "new-group-hides-ballot": (
        (
            "found:54772 erase:87393 erase:56352 call_meeting:29664 proxy:36092 "
            "come_and_go:90171 put_to_vote:77599 import_list:14720"
        ),
        "is offered 0 ballots",
    ),
    "new-surname-votes-twice": (
        "found:200011:none announce:3:none import_list:193:none",
        "did what the rules forbid",
    ),
    "new-code-leaves-link-working": (
        "found:200011:none announce:3:none new_code:21:none",
        "is sent a code that was replaced",
    ),
    "second-cross-is-dropped": (
        "found:200011:none announce:3:none mark:3:none count:7:none",
        "counts {'Yes': 6, 'No': 3",
    ),
    "percent-has-its-own-scale": ("found:200011:none add_member:9:none", "'members', 700)"),
    "uncounted-papers-decide-nothing": (
        "found:200011:none announce:3:none mark:3:none pass_time:4:none",
        "`undecided` wrong",
    ),
    "request-outlives-code": (APOLOGIES, "the proxies"),
    "instruction-outlives-wording": (f"{APOLOGIES} follow_instructions:1:none", "0 instructions"),
    "proxy-outlives-killed-removal": (
        "found:1 call_meeting:2 remove_member:39:killed",
        "the proxies",
    ),
    "intents-stay-open": (
        "found:7 " + " ".join(f"new_code:{each}:killed" for each in range(1, 5)),
        "does not accept the listed code",
    ),
    "writers-do-not-take-turns": (
        "found:7 two_officers:7 two_officers:20 two_officers:26 two_officers:80",
        "refused because of the other",
    ),
}
"""By mutation: a short story that finds it, and its violation."""


@pytest.mark.parametrize(
    "mutation",
    [
        pytest.param(it, marks=[pytest.mark.extended] * FOUND[it][0].startswith(APOLOGIES))
        for it in MUTATIONS
    ],
)
def test_a_fixed_fault_has_not_returned(mutation):
    steps, _ = FOUND[mutation]
    failure = play(parse_steps(steps)).failure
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
        failure = play(parse_steps(steps)).failure
    assert failure
    assert violation in failure.message, failure.report(mutation)
    failure = play(parse_steps(steps)).failure
    assert not failure, failure.report()


@pytest.mark.extended
@pytest.mark.parametrize(
    "steps",
    [
        "found:135944 call_meeting:83277 remove_member:22140",
        "found:134621 import_list:18123 edit_member:72117 add_member:8085",
        "found:228625 announce:61362 two_officers:20663 add_member:8225",
        (
            "found:227081 announce:7935 count:30086 new_code:90005 two_officers:54707 "
            "call_meeting:2926:none new_code:96404"
        ),
    ],
    ids=[
        "a-repeated-removal-finishes-a-killed-one",
        "a-returning-member-keeps-their-language",
        "a-member-is-removed-just-after-a-new-code",
        "a-second-click-mails-a-new-code-once",
    ],
)
def test_a_kept_story_passes(steps):
    story = play(parse_steps(steps))
    assert not story.failure, story.failure.report()
    assert story.taken == parse_steps(steps)


@pytest.mark.extended
@pytest.mark.mutation
def test_a_failing_seed_shrinks_to_the_steps_that_matter():
    seed, steps = 574, "found:9603 announce:56518 new_code:65345"
    with mutated("new-code-does-not-log-in"):
        search = explore(seed)
    assert list(search.failure.steps) == parse_steps(steps)
    assert len(search.story.taken) > len(search.failure.steps)


def test_kills_and_turns_follow_from_the_numbers():
    steps = parse_steps("found:7:killed new_code:2:killed two_officers:2 add_member:5:raced")
    first, second = (play(steps) for _ in range(2))
    assert not first.failure, first.failure.report()
    assert any("is killed" in line for line in first.lines)
    assert first.lines == second.lines


def test_only_what_has_happened_counts_as_a_kind():
    """The vote is skipped, the erasure refused, and a backup has no point to be killed at."""
    steps = "found:200010:none vote:1:none announce:36:none erase:1:none back_up:1:killed"
    story = play(parse_steps(steps))
    assert not story.failure, story.failure.report()
    happened = {"found", "own-words", "announce", "back_up"}
    assert story.kinds - {"shared-office"} == happened | {"languages"}, story.lines


def test_the_model_imports_only_the_standard_library():
    nodes = list(ast.walk(ast.parse(Path(model.__file__).read_text())))
    imported = {each.module for each in nodes if isinstance(each, ast.ImportFrom)}
    imported |= {it.name for each in nodes if isinstance(each, ast.Import) for it in each.names}
    assert imported <= sys.stdlib_module_names
