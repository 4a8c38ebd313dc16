"""Named voters, roll calls and closing when all have voted, in an ordinary election."""

import pytest

from quorate_common.data_format import DataFormat
from quorate_node.application import queries
from quorate_node.application.meetings import find_roll_call
from quorate_node.auth.audience import INSIDER
from quorate_node.errors import Refusal
from quorate_proto.signing.encoding import from_json
from quorate_proto.signing.roll import Remove
from quorate_replication.state.outcome import Outcome
from support.clubs.registrar import keys
from support.state import actions
from support.state.electorate_state import PEOPLE, Club, entry, rekey, with_login
from support.state.state_commands import NOON, Machine

NAMED = {"named_voters": True, "groups": ()}


def board(**settings) -> Club:
    club = Club()
    club.announce(**NAMED | {"close_when_all_voted": True, "roll_call": True} | settings)
    return club


def ballot(name: str, choice: int = 0):
    return with_login(actions.vote(name, [choice]))


def view(club: Club) -> queries.ElectionView:
    return queries.find(club.state, "board", INSIDER)


def answers(club: Club) -> dict[int, object]:
    roll_call = find_roll_call(club.state, "board")
    numbers = [int(key) for key, _ in roll_call.answers.in_order()]
    return {number: from_json(roll_call.vote_of(number).vote) for number in numbers}


def test_last_ballot_closes_the_election_in_the_same_step():
    club = board()
    club.given(ballot("ada"), ballot("bob"))
    assert not view(club).closed
    assert not view(club).all_voted
    version_before = club.state.version

    assert club.do(ballot("cyd"), at_us=NOON + 5) is Outcome.ACCEPTED

    closed = view(club)
    assert closed.closed
    assert closed.all_voted
    assert closed.end_us == NOON + 5
    assert not closed.corrections.closed_early
    assert club.state.version is not version_before
    assert list(club.state.uncounted) == ["board"]
    assert club.election("board").eligible.final.voters == 3
    club.restart()
    assert view(club).all_voted


def test_election_without_the_setting_stays_open_after_all_have_voted():
    club = board(close_when_all_voted=False)
    club.given(*map(ballot, PEOPLE))
    assert not view(club).closed
    assert not view(club).all_voted


def test_repeat_of_the_last_ballot_is_accepted_and_closes_nothing_again():
    club = board()
    last = ballot("cyd")
    club.given(ballot("ada"), ballot("bob"), last)
    assert club.refuses(last) is Outcome.ACCEPTED


def test_commands_after_the_last_ballot_of_a_batch_find_the_election_closed():
    club = board(revote=True)
    latecomer = club.batch_of(entry("dan", 4), names=["dan"])
    extension = actions.act("extend", name="board", ends=actions.END + 1)
    outcomes = club.batch(*map(ballot, PEOPLE), ballot("ada", 1), latecomer, extension)
    assert outcomes[:3] == [Outcome.ACCEPTED] * 3
    assert outcomes[3:] == [Outcome.ELECTION_CLOSED, Outcome.ELECTION_OVER, Outcome.ELECTION_CLOSED]
    assert answers(club) == {1: [[0]], 2: [[0]], 3: [[0]]}


def test_second_ballots_and_invalid_ballots_do_not_count_as_voters():
    club = board(revote=True)
    club.given(ballot("ada"), ballot("ada", 1), ballot("bob"))
    assert club.do(ballot("cyd", 99)) is Outcome.VOTE_INVALID
    assert not view(club).closed
    club.given(ballot("cyd"))
    assert answers(club) == {1: [[1]], 2: [[0]], 3: [[0]]}


def test_latecomer_is_waited_for():
    club = board()
    club.given(ballot("ada"), ballot("bob"))
    assert club.change(entry("dan", 4), names=["dan"]) is Outcome.ACCEPTED
    club.given(ballot("cyd"))
    assert not view(club).closed
    club.given(ballot("dan"))
    assert view(club).all_voted


def test_member_who_left_the_roll_is_waited_for():
    club = board()
    club.given(club.roll.batch(Remove(101)), ballot("bob"), ballot("cyd"))
    assert not view(club).closed
    club.given(ballot("ada"))
    assert view(club).all_voted


def test_entry_with_a_replaced_code_counts_once():
    club = board()
    assert club.change(rekey("ada", 1)) is Outcome.ACCEPTED
    club.given(ballot("bob"), ballot("cyd"))
    assert club.vote("ada") is Outcome.INVALID_TOKEN
    assert not view(club).closed
    assert club.vote("ada", version=2) is Outcome.ACCEPTED
    assert view(club).all_voted


def test_officer_who_closes_before_all_have_voted_ends_it_early():
    club = board(close_by_hand=True)
    club.given(ballot("ada"), actions.act("close", name="board"))
    assert view(club).corrections.closed_early
    assert not view(club).all_voted


def test_roll_call_is_empty_until_the_close():
    club = board()
    club.given(ballot("ada", 1))
    assert answers(club) == {}
    club.read(actions.END)
    assert answers(club) == {1: [[1]]}


def test_election_that_is_no_roll_call_keeps_no_answers_by_voter():
    club = board(roll_call=False)
    club.given(*map(ballot, PEOPLE))
    assert len(club.election("board").box.roll_call) == 0
    with pytest.raises(Refusal):
        answers(club)


def test_reason_for_the_close_outlasts_erasure_and_deletion():
    club = board()
    club.given(*map(ballot, PEOPLE))
    club.given(actions.record_result(club.state))
    club.given(club.roll.batch(Remove(101)), actions.erase("ada", keys("ada")[0]))
    assert view(club).all_voted
    assert len(answers(club)) == 3

    club.given(actions.delete(club.state))
    club.restart()
    assert view(club).all_voted
    assert not view(club).corrections.closed_early
    assert answers(club) == {}


@pytest.mark.parametrize("settings", [NAMED, {"roll_call": True}, {"close_when_all_voted": True}])
def test_each_setting_needs_format_9(settings):
    machine = Machine()
    draft = actions.draft(actions.define(codes="election", **settings))
    assert machine.batch(draft, version=DataFormat.V8) == [Outcome.MALFORMED]
    assert machine.batch(draft, version=DataFormat.V9) == [Outcome.ACCEPTED]


@pytest.mark.parametrize(
    "settings",
    [
        NAMED,
        {"roll_call": True},
        {"close_when_all_voted": True},
        {"close_when_all_voted": True, "codes": "election", "paper_s": 60},
        {"named_voters": True, "codes": "election"},  # with a group
    ],
)
def test_draft_with_contradicting_settings_is_malformed(settings):
    assert Machine().do(actions.draft(actions.define(**settings))) is Outcome.MALFORMED
