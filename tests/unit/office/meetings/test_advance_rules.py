"""Which of a meeting's votes can open with the notice, and what their election is."""

from dataclasses import replace

import pytest

from quorate_client import (
    ActionOutcome,
    ActionResult,
    LocalError,
    Meeting,
    MeetingState,
    MeetingVote,
    NotFound,
    Unsupported,
    VoteState,
)
from quorate_common.data_format import NEEDS_FORMAT_10
from quorate_counting.publishing.publication import Corrections
from quorate_counting.rules import MORE_THAN_HALF, Majority, Quorum
from quorate_office.meetings import advance
from quorate_office.meetings.advance_rules import require_room_for_tellers, require_suitable
from quorate_office.meetings.changes import change_meeting
from quorate_office.meetings.hands import objection_to_hands
from quorate_office.meetings.votes import candidates, draft_of, motion, upcoming_vote
from quorate_office.votes.advance import advance_definition, as_item
from quorate_record.meetings import MeetingTerms, VoteDraft
from support.fakes.fake_meeting import client_for
from support.samples.results import EXAMPLES, published

DAY_US = 86_400_000_000
QUORUM = Quorum(MORE_THAN_HALF, counts="represented")
TERMS = MeetingTerms(bytes(16), "AGM", ("owners",), QUORUM, starts_us=9 * DAY_US, codes="lasting")
NAMES = ["Gus Gale", "Hal Hart"]


def marked(question):
    return replace(draft_of(question), in_advance=True)


BOARD = marked(candidates("Who shall chair?", NAMES))


def meeting_with(draft, state):
    vote = MeetingVote("agm-1", draft, state)
    return Meeting("agm", TERMS, MeetingState.PLANNED, 0, presence=None, votes=(vote,))


def code_of(refusal):
    return refusal.value.args[0].code


def test_election_has_own_codes_a_quorum_of_ballots_and_ends_a_day_after_the_start():
    definition = advance_definition(BOARD, TERMS)
    assert definition.codes == "election"
    assert definition.questions[0].quorum == Quorum(MORE_THAN_HALF, counts="ballots")
    assert definition.ends_us == 10 * DAY_US
    require_suitable(TERMS, [BOARD])


@pytest.mark.parametrize(
    ("draft", "code"),
    [
        (marked(motion("Sell the boat?")), "advance-motion"),
        (replace(BOARD, excluded=(3,)), "advance-named"),
        (replace(BOARD, roll_call=True), "advance-named"),
        (
            marked(candidates("Who?", NAMES, majority=Majority(MORE_THAN_HALF, of="present"))),
            "advance-of-present",
        ),
    ],
)
def test_vote_that_depends_on_the_hall_cannot_open_with_the_notice(draft, code):
    with pytest.raises(LocalError) as refusal:
        require_suitable(TERMS, [draft])
    assert code_of(refusal) == code


def test_meeting_that_has_begun_takes_no_election_in_advance():
    with pytest.raises(LocalError, match="has begun"):
        require_suitable(TERMS, [BOARD], MeetingState.OPEN)


def test_tellers_are_refused_until_the_secret_election_is_annulled():
    secret = replace(BOARD, secret=True)
    with pytest.raises(LocalError, match="bypass the tellers"):
        require_room_for_tellers(meeting_with(secret, VoteState.OPEN))
    require_room_for_tellers(meeting_with(secret, VoteState.ANNULLED))
    require_room_for_tellers(meeting_with(BOARD, VoteState.OPEN))


def test_marked_election_is_never_put_in_the_hall():
    meeting = meeting_with(BOARD, VoteState.PREPARED)
    assert upcoming_vote(meeting) is None
    assert objection_to_hands(meeting, meeting.votes[0]).code == "advance-not-in-hall"


def test_meeting_begins_after_the_notice_and_ends_after_the_close():
    with pytest.raises(LocalError, match="item 1 opens with the notice"):
        advance.require_opened(meeting_with(BOARD, VoteState.PREPARED))
    with pytest.raises(LocalError, match="still vote on item 1"):
        advance.require_closed(meeting_with(BOARD, VoteState.OPEN))
    advance.require_opened(meeting_with(BOARD, VoteState.OPEN))
    advance.require_closed(meeting_with(BOARD, VoteState.CLOSED))


def test_only_a_marked_draft_names_an_election():
    named = replace(BOARD, election="agm-1-election")
    assert VoteDraft.read(named.written) == named
    with pytest.raises(ValueError, match="needs in_advance"):
        VoteDraft.read(replace(named, in_advance=False).written)


def test_new_meeting_is_taken_back_while_the_upgrade_is_held():
    client = client_for(None)
    client.get_election.side_effect = NotFound("no such election")
    client.put_meeting.return_value = ActionResult(ActionOutcome.DONE)
    client.put_vote.side_effect = Unsupported(NEEDS_FORMAT_10)
    with pytest.raises(Unsupported):
        change_meeting(client, "agm", None, TERMS, {"agm-1": BOARD})
    client.delete_meeting.assert_called_once_with("agm")


@pytest.mark.parametrize(
    ("began_us", "is_early"), [(0, True), (10 * DAY_US, True), (8 * DAY_US, False)]
)
def test_close_is_early_only_before_the_meeting_has_begun(began_us, is_early):
    meeting = replace(meeting_with(BOARD, VoteState.PUBLISHED), began_us=began_us)
    closed = replace(
        published(EXAMPLES["adopted"]),
        closed_us=9 * DAY_US,
        corrections=Corrections(closed_early=True),
    )
    assert as_item(closed, meeting).corrections.closed_early == is_early
