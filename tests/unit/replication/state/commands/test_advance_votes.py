"""A meeting's vote that is held in advance, in an election of its own."""

from dataclasses import replace

from quorate_record.offline_votes import Hands
from quorate_replication.state.outcome import Outcome
from support.state.actions import act, announce, define, draft
from support.state.meeting_state import Hall, motion
from unit.replication.state.commands.test_meeting_floor import prepared, showing
from unit.replication.state.rejections import rejection_of

MARKED = replace(motion(), in_advance=True)
NAMED = replace(MARKED, election="board")


def test_mark_needs_data_format_10():
    hall = Hall()
    assert rejection_of(hall, hall.put_vote("fee", MARKED), version=9) is Outcome.MALFORMED
    hall.given(hall.put_vote("fee", MARKED))


def test_marked_vote_is_neither_opened_nor_taken_by_hands():
    hall = prepared(MARKED)
    assert rejection_of(hall, hall.opening("fee")) is Outcome.MALFORMED
    assert rejection_of(hall, showing(hall, Hands((1, 2, 0, 0)))) is Outcome.NOT_BY_HAND


def test_item_can_only_move_while_its_election_exists():
    hall = prepared(NAMED)
    hall.given(hall.put_vote("other", motion()), draft(define()), announce(define()))
    hall.restart()
    for changed in (MARKED, None):
        command = hall.put_vote("fee", changed, replaces=NAMED)
        assert rejection_of(hall, command) is Outcome.VOTE_OPENED
    hall.given(hall.put_vote("fee", NAMED, replaces=NAMED, position=2))
    assert [item.name for item in hall.meeting.votes] == ["other", "fee"]

    hall.given(act("annul", name="board", reason="Mistyped"))  # without ballots, it is gone
    hall.given(hall.put_vote("fee", MARKED, replaces=NAMED))
