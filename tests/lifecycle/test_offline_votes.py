"""Short stories with paper ballots, shows of hands, roll calls and guests."""

import re
from contextlib import closing, suppress

import pytest

from lifecycle.choices import Choices
from lifecycle.installation import RefusedError
from lifecycle.interruptions import KillAtNewPoint, resume_logging
from lifecycle.model import Paper
from lifecycle.officers.command_line import CommandLine
from lifecycle.steps.elections import bring_to_result
from lifecycle.steps.paper import try_mark
from lifecycle.story import Story, parse_steps, play

pytestmark = pytest.mark.long

STORIES = {
    "a secret postal vote outlives its desks": (
        "found:200020:none announce:7:none lose_desk:1:none count:21:killed",
        ["online ballot is refused", "machine is lost", "papers of the weight", "papers in"],
    ),
    "a restore loses all marks, and two officers count": (
        "found:200010:none announce:20:none back_up:1 mark:1:refused restore:1:none count:23:raced",
        ["restore:", "asks for paper", "count:", "not compared", "papers in"],
    ),
    "the deadline passes without the papers": (
        "found:200010:none announce:36:none pass_time:1 mark:1:none pass_time:4",
        ["10 days", "asks for paper", "90 days"],
    ),
    "a guest votes in a roll call, and hands replace a vote": (
        (
            "found:200010:none call_meeting:4:none put_to_vote:52:repeated put_to_vote:153:raced "
            "end_meeting:1:none erase:1:none"
        ),
        ["a roll call", "by a guest", "spoilt", "hand too many", "are annulled", "erase:"],
    ),
}
"""The steps, and patterns for the events that they are kept for, in order."""
REPETITIONS = {"a guest votes in a roll call, and hands replace a vote"}
"""The gate has these events in its seeds and in the scenarios of `test_interfaces.py`."""


@pytest.mark.parametrize(
    "name", [pytest.param(it, marks=[pytest.mark.extended] * (it in REPETITIONS)) for it in STORIES]
)
def test_a_story_keeps_every_promise(name):
    steps, events = STORIES[name]
    story = play(parse_steps(steps))
    assert not story.failure, story.failure.report()
    lines = "\n".join(story.lines)
    assert re.search("(?s:.*)".join(events), lines), lines


@pytest.mark.parametrize(
    "announcement",
    [pytest.param("announce:36:none", marks=pytest.mark.extended), "announce:7:none"],
)
def test_every_paper_counts_once_wherever_its_sender_is_killed(announcement):
    with closing(Story()) as story:
        assert not story.play(parse_steps(f"found:200010:none {announcement}"))
        world, used = story.world, []
        [election] = world.club.elections
        world.officer = officer = CommandLine(world)
        for each in [*filter(election.allows_mark, election.fixed)][:2]:
            try_mark(world, election, each)
        officer.close(election)
        election.end_voting(world.now)
        papers = [Paper(it, election.choices[0], weight) for it, weight in election.marks.items()]
        while True:
            with KillAtNewPoint(used) as kill, suppress(RefusedError):
                officer.count_papers(election, papers, as_totals=False)
            resume_logging()
            if not kill.victim:
                break
        sending = "CastSealedBallot" if election.is_sealed else "Act"
        assert any(point.startswith(f"after the call {sending}") for point, _ in used), used
        election.finish_paper(papers)
        world.settle()
        bring_to_result(world, Choices("count"), election)
        world.invariants.check()
