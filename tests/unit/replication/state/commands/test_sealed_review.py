"""The review of a sealed election's write-ins, and the time for complaints after it."""

import pytest

from quorate_counting import Question
from quorate_proto.signing.encoding import to_base64
from quorate_replication.state.outcome import Outcome
from support.sealed import SealedElection
from support.sealed.memory_cluster import OPENS
from support.sealed.written_in import review_of
from support.state.state_commands import HOUR, SECOND

CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality", write_ins=True)
COMPLAINTS_US = 60 * SECOND


@pytest.fixture
def election():
    """Its outcome was published a day ago."""
    election = SealedElection(
        {"ada": 1, "bob": 1}, trustees=1, questions=(CHAIR,), padded=192, strict_review=True
    )
    election.begin()
    election.cast("ada", ["ann"])
    election.cast("bob", [1])
    election.close()
    election.open(1)
    election.count()
    election.wait(election.now_us + 24 * HOUR)
    return election


def review(election, name):
    questions = review_of(election, {"chair": {"ann": name}})
    return election.do(election.about("write-ins", questions=questions), at_us=election.now_us)


def confirm(election):
    command = election.about("confirm", hash=to_base64(election.counted.hash))
    return election.do(command, at_us=election.now_us)


def test_review_cannot_count_a_candidates_name_for_somebody_else(election):
    assert review(election, "Ben") is Outcome.ACT_REFUSED
    assert review(election, "Ann") is Outcome.ACCEPTED


def test_review_restarts_the_time_for_complaints(election):
    assert review(election, "Ann") is Outcome.ACCEPTED
    election.wait(election.now_us + COMPLAINTS_US - 1)
    assert confirm(election) is Outcome.ACT_REFUSED
    election.wait(election.now_us + 1)
    assert confirm(election) is Outcome.ACCEPTED


def test_action_after_the_clock_is_set_back_is_not_dated_before_the_review(election):
    assert review(election, "Ann") is Outcome.ACCEPTED
    reviewed_us = election.now_us
    election.now_us = OPENS
    election.give(election.act("clock-back"))
    assert election.state.sealed(election.definition.e).reached_us == reviewed_us
