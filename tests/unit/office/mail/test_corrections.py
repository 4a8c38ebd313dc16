"""A correction's mail is due by what it says, also after a restore has lost a notice."""

from unittest.mock import Mock

import pytest

from quorate_office.jobs.mail_status import MailState
from quorate_office.mail import Kind
from quorate_office.mail.audience import Audience, digest_ballot_changes
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election

CHANGED_ELECTIONS = [
    *(Election(corrections={"notices": [{"text": each}]}) for each in ("Monday", "Tuesday")),
    *(Election(withdrawn={"q1": {"choices": [each]}}) for each in (0, 1)),
]
ONE_CHANGE = [Vote.of_election(election) for election in CHANGED_ELECTIONS]


@pytest.mark.parametrize("mailed", ONE_CHANGE)
def test_correction_counts_as_sent_only_for_the_change_that_was_mailed(mailed):
    audience = Audience(Mock(), "board", (), {}, changes=digest_ballot_changes(mailed))
    batch = Mock(kind=Kind.CORRECTION, identity=audience.occasion(Kind.CORRECTION), pending=0)
    state = MailState("board", [batch])
    assert [each for each in ONE_CHANGE if not state.lacks_correction(each)] == [mailed]
