"""Short stories in which the count of taken codes meets erasure, deletion and a restore."""

import pytest

from lifecycle.script import OFFLINE_VOTES, Step, found
from lifecycle.story import play

pytestmark = pytest.mark.long

BEGINNING = [
    found(seed=20, setting=OFFLINE_VOTES, mishap="none"),
    Step("host_desk", seed=1, mishap="none"),
    Step("announce", seed=36, mishap="none"),
    Step("take_code", seed=1, mishap="none"),
]
FINISHED_BEFORE_BACKUP = [
    Step("count", seed=24, mishap="none"),
    Step("erase", seed=1, mishap="none"),
    Step("back_up", seed=1, mishap="none"),
    Step("restore", seed=1, mishap="none"),
    Step("delete", seed=1, mishap="none"),
]
TAKEN_AFTER_BACKUP = [
    Step("back_up", seed=1, mishap="none"),
    Step("take_code", seed=2, mishap="none"),
    Step("restore", seed=1, mishap="none"),
    Step("count", seed=24, mishap="none"),
]


@pytest.mark.parametrize(
    ("ending", "last_event"),
    [
        (FINISHED_BEFORE_BACKUP, "the certificate counts 1"),
        pytest.param(
            TAKEN_AFTER_BACKUP, "the certificate has no count", marks=pytest.mark.extended
        ),
    ],
    ids=["finished before the backup", "taken after the backup"],
)
def test_certificate_has_the_true_count_of_codes_or_none(ending, last_event):
    story = play([*BEGINNING, *ending])
    assert not story.failure, story.failure.report()
    assert story.taken == [*BEGINNING, *ending]
    events = [line for line in story.lines if "the certificate" in line]
    assert last_event in events[-1], story.lines
