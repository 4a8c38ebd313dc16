"""Paper ballots in elections that are not sealed: marks, the wait for paper, and the count."""

import json
from dataclasses import replace

import pytest

from quorate_common.data_format import DataFormat
from quorate_counting import Headcount
from quorate_counting.rules import Majority, Quorum, Threshold
from quorate_node.application import queries
from quorate_node.auth.audience import INSIDER
from quorate_node.auth.tokens import Bearer
from quorate_node.services.elections import election_message
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.signing.roll import Remove
from quorate_proto.v1 import election_pb2
from quorate_record.action_types import parse_action
from quorate_record.meetings import card_name
from quorate_record.offline_votes import Papers
from quorate_replication.state import snapshot
from quorate_replication.state.audit_log import SHARED
from quorate_replication.state.commands import paper
from quorate_replication.state.commands.deletion import finish_us
from quorate_replication.state.commands.erasure import Reason, find_person, obstacles
from quorate_replication.state.outcome import Outcome
from support.state import actions
from support.state.actions import act, delete, record_result, result_in
from support.state.electorate_state import ID, Club, announcing, entry, rekey, with_login
from support.state.meeting_state import NO, ballot, check_in, motion, put_meeting
from support.state.paper_state import WAIT_S, PaperHall, done, mark, stack
from support.state.state_commands import END, HOUR, NOON, SECOND

ANN, BEN, SPOILT = b"[[0]]", b"[[1]]", b"[0]"
DEADLINE = END + WAIT_S * SECOND


def postal(weight_of_bob=1, **settings) -> Club:
    club = Club(weight_of_bob)
    club.announce(paper_s=WAIT_S, close_by_hand=True, **settings)
    return club


def result(machine, name="board"):
    machine.restart()
    return json.loads(result_in(machine.state, name))


def whats(machine):
    return [json.loads(each.row)["what"] for each in machine.state.audit_log.freeze()]


def test_a_number_has_a_mark_or_an_online_ballot_even_if_voters_may_vote_again():
    club, first = postal(revote=True), mark(2)
    assert club.vote("ada") is club.do(first) is club.do(first) is Outcome.ACCEPTED
    assert club.refuses(mark(1)) is Outcome.HAS_CAST
    assert club.refuses(mark(2)) is Outcome.ALREADY_MARKED
    assert club.change(rekey("bob", 2)) is Outcome.ACCEPTED
    club.restart()
    assert club.vote("bob", version=2) is Outcome.ON_PAPER
    assert club.election("board").paper.totals == (0, 0, 1)
    assert club.election("board").voted == Headcount(1, 1)


def test_a_mark_needs_an_open_election_with_paper_and_an_entry_whose_keys_officers_hold(
    monkeypatch,
):
    without = Club()
    without.announce()
    for command in (mark(1), stack(Papers(ANN)), done(0, 0)):
        assert without.refuses(command) is Outcome.NO_PAPER
    assert postal(opens_us=NOON + SECOND).refuses(mark(1)) is Outcome.ELECTION_NOT_OPEN
    club = postal()
    assert club.change(entry("dan", 4, OWN_KEYS), names=["dan"]) is Outcome.ACCEPTED
    assert club.refuses(mark(4)) is Outcome.HAS_OWN_KEYS
    assert club.refuses(mark(5)) is Outcome.NOT_ENTITLED
    assert club.refuses(mark(1, "other")) is Outcome.ELECTION_NOT_FOUND
    assert club.batch(mark(1), version=DataFormat.V5) == [Outcome.MALFORMED]
    monkeypatch.setattr(paper, "MAX_MARKS", 1)
    assert (club.do(mark(1)), club.refuses(mark(2))) == (Outcome.ACCEPTED, Outcome.TOO_MANY_MARKS)


def test_election_takes_only_marks_and_papers_from_its_end_until_paper_done():
    club = postal(revote=True)
    club.vote("ada", 1)
    club.given(mark(2))
    assert club.refuses(stack(Papers(ANN))) is club.refuses(done(1, 0)) is Outcome.ELECTION_OPEN
    club.read(END)
    club.restart()
    assert not club.election("board").box.answers
    assert (club.state.next_end_us(), list(club.state.uncounted)) == (DEADLINE, [])
    assert club.vote("cyd") is Outcome.ELECTION_CLOSED
    for late in (act("extend", name="board", ends=END + HOUR), act("close", name="board")):
        assert club.do(late) is Outcome.ELECTION_CLOSED
    assert club.change(entry("dan", 4), names=["dan"]) is Outcome.ELECTION_OVER
    assert club.do(act("delete", name="board")) is Outcome.ELECTION_OPEN
    cyd = find_person(club.state, "cyd")
    assert list(obstacles(club.state, cyd, END)) == [(Reason.CAN_VOTE, "board")]
    first = stack(Papers(ANN))
    club.given(mark(3), first, first)
    assert club.do(stack(Papers(ANN))) is Outcome.PAPERS_DIFFER
    assert club.do(done(2, 2)) is club.do(done(1, 1)) is Outcome.PAPERS_DIFFER
    club.given(done(2, 1))
    counted = result(club)
    assert (counted["voted"], counted["questions"][0]["counts"]) == (2, [1, 1, 0])
    assert counted["paper"] == {"ballots": 1, "late_marks": 1, "marks": 2}
    for late in (mark(1), stack(Papers(ANN), before=1), done(2, 1)):
        assert club.do(late) is Outcome.ELECTION_CLOSED
    assert (club.state.next_end_us(), "close" in whats(club)) == (None, False)
    assert not list(club.state.audit_log.freeze().chain(SHARED).rows())


@pytest.mark.parametrize("stops", [[], [END]], ids=["in one step", "after the end"])
def test_election_that_awaits_paper_closes_at_the_deadline_by_the_cluster_clock(stops):
    club = postal()
    club.given(mark(1))
    for stop in stops:
        club.read(stop)
        assert club.do(mark(2), at_us=DEADLINE) is Outcome.ELECTION_CLOSED
        assert club.election("board").awaits_paper
    club.read(DEADLINE + HOUR)
    assert (result(club)["voted"], whats(club)[-1]) == (0, "close")
    club.given(record_result(club.state))
    assert finish_us(club.state, club.election("board")) == DEADLINE


def test_the_deadline_moves_with_an_extension_and_an_early_close():
    club = postal()
    club.given(act("extend", name="board", ends=END + HOUR))
    assert club.election("board").deadline_us == DEADLINE + HOUR
    club.given(act("close", name="board"), mark(1))
    club.restart()
    assert club.vote("bob") is Outcome.ELECTION_CLOSED
    assert club.election("board").marks[1].late
    assert club.state.next_end_us() == NOON + WAIT_S * SECOND
    club.read(NOON + WAIT_S * SECOND)
    assert list(club.state.uncounted) == ["board"]


@pytest.mark.parametrize(
    ("papers", "outcome", "words"),
    [
        ([Papers(ANN, 3)], Outcome.TOO_MANY_PAPERS, ""),
        ([Papers(ANN, weight=5), Papers(BEN, weight=5)], Outcome.TOO_MANY_PAPERS, ""),
        ([Papers(ANN, weight=2)], Outcome.TOO_MANY_PAPERS, ""),
        ([Papers(ANN), Papers(b"[[3]]")], Outcome.VOTE_INVALID, "paper 2: question 1"),
        ([Papers(b"[1]")], Outcome.VOTE_INVALID, "paper 1: a vote is a list"),
        ([Papers(b"[0,0]")], Outcome.VOTE_INVALID, "and 2 answers"),
        ([Papers(ANN, member=1)], Outcome.VOTE_INVALID, "only in a roll call"),
        ([], Outcome.MALFORMED, ""),
    ],
)
def test_a_stack_counts_whole_or_not_at_all(papers, outcome, words):
    club = postal(5, weighted=True)
    club.given(mark(1), mark(2), mark(3), act("close", name="board"))
    command, residue = stack(*papers), club.state.forgetting.residue
    assert club.refuses(command) is outcome
    assert club.state.forgetting.residue > residue
    action = parse_action(command.act.what, command.act.object)
    assert words in paper.why_invalid(club.state, action, command.act.attachment)


def test_a_stack_must_be_the_one_that_was_signed():
    club, command = postal(), stack(Papers(ANN))
    club.given(mark(1), act("close", name="board"))
    command.act.attachment = stack(Papers(BEN)).act.attachment
    assert club.refuses(command) is Outcome.MALFORMED


def test_papers_count_by_weight_and_by_heads_and_a_spoilt_answer_voids_one_question():
    half = Majority()
    fee = replace(actions.FEE, heads_majority=half, quorum=Quorum(Threshold(1, 1)))
    terms = actions.define(actions.CHAIR, fee, weighted=True, paper_s=WAIT_S)
    club = Club(5)
    club.given(actions.draft(terms), announcing(terms, club.state.roll_of(ID).log.head))
    assert club.do(with_login(actions.vote("ada", packed=b"[0,[1]]"))) is Outcome.VOTE_INVALID
    club.given(with_login(actions.vote("ada", [0], [1])), mark(2), mark(3))
    club.read(END)
    club.given(stack(Papers(b"[0,[0]]", weight=5)))
    assert [each.counted for each in club.election("board").marks.values()] == [True, False]
    club.given(stack(Papers(b"[[1],[1]]"), before=1), done(2, 2))
    counted = result(club)
    chair, motion_ = counted["questions"]
    assert (counted["voted"], counted["voted_weight"]) == (3, 7)
    assert (chair["counts"], chair["void"]) == ([1, 1, 0], 5)
    assert (motion_["counts"], motion_["decision"]) == ([5, 2, 0], "rejected")


def test_election_with_a_mark_is_annulled_instead_of_removed_and_loses_its_marks():
    club = postal()
    club.given(mark(1), act("close", name="board"), stack(Papers(ANN)))
    before = club.state.forgetting.counter
    assert club.do(act("annul", name="board", reason="Lost")) is Outcome.ANNULLED
    club.restart()
    election = club.election("board")
    assert (election.marks, election.voted.voters, election.awaits_paper) == ({}, 0, False)
    assert (club.state.next_end_us(), club.state.forgetting.counter > before) == (None, True)
    assert club.do(mark(2)) is Outcome.ELECTION_ANNULLED
    assert finish_us(club.state, election) == NOON


def test_online_ballots_and_papers_each_cause_a_purge_and_the_totals_outlive_a_deletion():
    club, counters = postal(), []
    club.vote("ada")
    for step in (mark(2), act("close", name="board"), stack(Papers(BEN)), done(1, 1)):
        club.given(step)
        counters.append(club.state.forgetting.counter)
        club.restart()
        assert club.state.forgetting.counter == counters[-1]
    assert counters == [0, 1, 1, 2]
    club.given(record_result(club.state), act("disputed", name="board", number=2))
    counted = result(club)
    club.given(delete(club.state))
    assert result(club) == counted
    election = club.election("board")
    assert (election.marks, election.paper.totals, election.voted.voters) == ({}, (1, 0, 1), 2)
    assert (election.corrections.disputed, club.state.forgetting.counter > 2) == ({2: 1}, True)


def test_a_frozen_state_keeps_its_marks():
    club = postal()
    club.given(mark(1), act("close", name="board"))
    frozen, before = club.state.freeze(), snapshot.digest(club.state)
    club.given(mark(2), stack(Papers(ANN)), done(2, 1))
    assert snapshot.digest(frozen) == before


def test_queries_show_marks_to_their_voters_and_numbers_only_with_the_turnout():
    club = postal(turnout="officers")
    club.vote("ada")
    club.given(mark(2), act("close", name="board"))
    (mine,) = queries.list_mine(club.state, Bearer("bob", 1, ID), "", 9).records
    assert (mine.voted, mine.on_paper) == (False, True)
    for which in ({}, {"numbers": [1, 2, 3]}):
        selection = queries.VoterSelection("", 9, electorate=ID, **which)
        voted = queries.list_participants(club.state, "board", selection).records
        assert [each.name for each in voted] == ["ada", "bob"]
    view = queries.find(club.state, "board", INSIDER)
    public, inside = election_message(view), election_message(view, officer=True)
    assert (public.state, public.paper.awaited) == (election_pb2.ELECTION_STATE_CLOSED, True)
    assert (public.HasField("turnout"), public.paper.marks, inside.paper.marks) == (False, 0, 1)
    club.given(done(1, 0))
    public = election_message(queries.find(club.state, "board", INSIDER))
    assert (public.turnout.voted, public.paper.marks, public.paper.awaited) == (1, 1, False)


def test_exported_answers_include_papers_and_leave_out_spoilt_ones(monkeypatch):
    monkeypatch.setattr(queries, "MIN_BALLOTS", 2)
    club = postal()
    club.given(mark(1), mark(2), act("close", name="board"))
    club.given(stack(Papers(ANN), Papers(SPOILT)), done(2, 2))
    club.given(record_result(club.state))
    assert dict(queries.find_answers(club.election("board"), "chair").profile) == {"\0": 1}
    assert result(club)["questions"][0]["void"] == 1


# ---------------------------------------------------------------------- meetings


def test_a_meetings_vote_without_marks_closes_at_once():
    hall = PaperHall()
    hall.arrive(1)
    hall.open("fee")
    ends_us = hall.election("fee").end_us
    assert hall.do(mark(1, "fee"), at_us=ends_us) is Outcome.ELECTION_CLOSED
    assert hall.close("fee")["counts"] == [0, 0, 0]
    assert hall.do(mark(1, "fee")) is hall.do(done(0, 0, "fee")) is Outcome.ELECTION_CLOSED
    hall.open("next")
    hall.read(ends_us)
    assert hall.election("next").box.closed


def test_marks_are_for_one_vote_and_on_the_card_of_a_represented_member():
    hall = PaperHall({3: 4})
    hall.arrive(1, 2)
    hall.proxy(3, 1)
    hall.proxy(4, 1)
    hall.open("fee", motion(weighted=True))
    card, cast = hall.card_of(3), hall.card_of(4)
    hall.given(ballot(1, "fee", card=cast), mark(card, "fee"), mark(2, "fee"))
    hall.sign(Remove(cast))
    assert hall.do(mark(cast, "fee")) is Outcome.HAS_CAST
    assert hall.do(mark(3, "fee")) is hall.do(mark(5, "fee")) is Outcome.NOT_ENTITLED
    own_login = with_login(ballot(card_name(card), "fee"), hall.terms.meeting_id)
    for online in (ballot(1, "fee", card=card), own_login, ballot(2, "fee")):
        assert hall.do(online) is Outcome.ON_PAPER
    assert hall.election("fee").marks[card][:2] == (3, 4)
    hall.given(act("close", name="fee"), hall.put_vote("next", motion()))
    hall.restart()
    for blocked in (hall.opening("next"), hall.act("meeting-end")):
        assert hall.do(blocked) is Outcome.ANOTHER_VOTE_OPEN
    hall.given(stack(Papers(BEN, weight=4), name="fee"), done(2, 1, "fee"))
    assert result(hall, "fee")["questions"][0]["counts"] == [1, 4, 0]
    hall.given(put_meeting(replace(hall.terms, paper=False), hall.terms))
    hall.given(hall.opening("next"), ballot(2, "next", NO))
    assert hall.do(mark(1, "next")) is Outcome.NO_PAPER


@pytest.mark.parametrize("is_done", [False, True])
def test_a_meetings_marks_without_a_paper_are_reported_with_the_members_weight(is_done):
    def paper_of():
        hall.restart()
        return election_message(queries.find(hall.state, "fee", INSIDER)).paper

    hall = PaperHall({3: 4})
    hall.arrive(1, 2)
    hall.proxy(3, 1)
    hall.open("fee", motion(weighted=True))
    hall.given(mark(hall.card_of(3), "fee"), mark(2, "fee"), act("close", name="fee"))
    hall.given(stack(Papers(BEN), name="fee"))
    assert not paper_of().HasField("missing")
    hall.given(*[done(2, 1, "fee")] * is_done)
    hall.read(hall.election("fee").deadline_us)
    assert paper_of().missing == election_pb2.Paper.Missing(confirmed=is_done, weight=4)


@pytest.mark.parametrize(("version", "kept"), [(6, (0, None)), (7, (3, 1))])
def test_from_format_7_a_deletion_keeps_the_totals_of_the_marks(version, kept):
    club = postal(3, weighted=True)
    club.given(mark(2), act("disputed", name="board", number=2))
    club.read(DEADLINE)
    club.given(record_result(club.state))
    assert club.batch(delete(club.state), version=version) == [Outcome.ACCEPTED]
    club.restart()
    election = club.election("board")
    assert election.has_uncounted_paper
    assert (election.missing_weight, election.disputed_marks) == kept


def test_member_who_has_voted_and_was_removed_gets_no_paper():
    hall = PaperHall()
    hall.arrive(1)
    hall.open("fee")
    hall.given(ballot(1, "fee"))
    hall.sign(Remove(1))
    assert hall.do(mark(1, "fee")) is Outcome.NOT_ENTITLED


def test_no_paper_is_uncounted_if_every_mark_has_one_at_the_deadline():
    club = postal()
    club.given(mark(1))
    club.read(END)
    assert club.do(stack(Papers(ANN)), at_us=END) is Outcome.ACCEPTED
    club.read(DEADLINE)
    assert not club.election("board").has_uncounted_paper


def test_withdrawing_one_vote_leaves_the_meetings_electorate():
    hall = PaperHall()
    hall.arrive(1)
    hall.open("fee")
    hall.given(act("annul", name="fee", reason="Mistyped"))
    assert hall.state.electorates.get(hall.terms.meeting_id) is not None


def test_login_of_the_roll_checks_in_only_while_its_key_is_the_entrys():
    hall = PaperHall()
    hall.sign(rekey("m1", 1))
    assert hall.do(check_in(1)) is Outcome.NOT_A_MEMBER
