"""Short stories with named voters, roll calls, and elections that close when all have voted."""

import pytest

from lifecycle.script import COMMITTEES, ELECTORATES, OFFLINE_VOTES, Step, found
from lifecycle.story import play

BOARD = Step("announce", seed=15, mishap="none")
"""Five named voters, a roll call, and a close when all have voted."""
SECRET_BALLOT = Step("announce_among_directors", seed=2, mishap="none")
EVERYBODY_VOTES = Step("count", seed=13, mishap="none")
STORIES = {
    "a board decides, a director is erased, and the ballots are deleted": (
        [
            found(seed=10, setting=ELECTORATES + COMMITTEES, mishap="none"),
            BOARD,
            EVERYBODY_VOTES,
            Step("erase", seed=1, mishap="none"),
            Step("delete", seed=1, mishap="none"),
        ],
        {"named-voters", "all-voted", "listed-names", "erased-name", "deleted-names"},
    ),
    "a restore opens a closed decision again": (
        [
            found(seed=10, setting=ELECTORATES + COMMITTEES, mishap="none"),
            Step("announce", seed=15, mishap="killed"),
            Step("back_up", seed=1, mishap="none"),
            EVERYBODY_VOTES,
            Step("restore", seed=1, mishap="none"),
            Step("make_up", seed=1, mishap="none"),
        ],
        {"all-voted", "restore", "make_up", "listed-names"},
    ),
    "a decision that ended after its backup is held again for the same voters": (
        [
            found(seed=10, setting=ELECTORATES + COMMITTEES, mishap="none"),
            BOARD,
            Step("back_up", seed=1, mishap="none"),
            Step("pass_time", seed=1, mishap="none"),
            Step("restore", seed=1, mishap="none"),
            Step("make_up", seed=1, mishap="none"),
            EVERYBODY_VOTES,
        ],
        {"restore", "make_up", "all-voted"},
    ),
    "directors vote in secret, by weight": (
        [
            found(seed=10, setting=ELECTORATES, mishap="none"),
            SECRET_BALLOT,
            EVERYBODY_VOTES,
        ],
        {"announce_among_directors", "count"},
    ),
    "trustees count the directors' ballots, and a director is erased": (
        [
            found(seed=10, setting=OFFLINE_VOTES, mishap="none"),
            Step("announce_among_directors", seed=1, mishap="none"),
            EVERYBODY_VOTES,
            Step("confirm", seed=1, mishap="none"),
            Step("erase", seed=1, mishap="none"),
            Step("delete", seed=1, mishap="none"),
        ],
        {"announce_among_directors", "confirm", "erase", "delete"},
    ),
    "the directors' secret ballot is held again after a restore": (
        [
            found(seed=10, setting=ELECTORATES, mishap="none"),
            Step("announce_among_directors", seed=3, mishap="killed"),
            Step("back_up", seed=1, mishap="none"),
            Step("pass_time", seed=1, mishap="none"),
            Step("restore", seed=1, mishap="none"),
            Step("make_up", seed=1, mishap="none"),
            EVERYBODY_VOTES,
        ],
        {"announce_among_directors", "killed", "restore", "make_up"},
    ),
    "a roll call has paper ballots": (
        [
            found(seed=10, setting=OFFLINE_VOTES + COMMITTEES, mishap="none"),
            Step("announce", seed=12, mishap="none"),
            Step("announce", seed=7, mishap="none"),
            Step("count", seed=9, mishap="none"),
            Step("count", seed=2, mishap="none"),
        ],
        {"paper", "listed-names"},
    ),
}
"""The steps, and the kinds of event that they are kept for."""
GATE = {
    "a board decides, a director is erased, and the ballots are deleted",
    "directors vote in secret, by weight",
}


def story_case(name):
    return pytest.param(name, marks=[] if name in GATE else [pytest.mark.extended])


@pytest.mark.long
@pytest.mark.parametrize("name", [story_case(name) for name in STORIES])
def test_story_of_a_committee_keeps_the_invariants(name):
    steps, kinds = STORIES[name]
    story = play(steps)
    assert not story.failure, story.failure.report()
    assert kinds <= story.kinds, "\n".join(story.lines)
