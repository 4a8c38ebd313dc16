"""Shows of hands, roll calls, guests, and the vote that a meeting has before it."""

import json
from dataclasses import replace

import pytest

from quorate_common.data_format import DataFormat
from quorate_counting import Headcount
from quorate_counting.rules import Majority
from quorate_node.application import meetings as served
from quorate_node.application import queries
from quorate_node.auth.tokens import Bearer
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.roll import Change, Remove
from quorate_record.action_types import parse_action
from quorate_record.meetings import VoteDraft, guest_name
from quorate_record.offline_votes import Hands, Papers
from quorate_replication.state.audit_log import SHARED
from quorate_replication.state.commands import hands
from quorate_replication.state.commands.meetings import entitled_set
from quorate_replication.state.commands.officers import needs_newer_format
from quorate_replication.state.outcome import Outcome
from support.state import actions
from support.state.actions import act, delete, record_result, result_in
from support.state.electorate_state import Club, entry, rekey, with_login
from support.state.meeting_state import (
    MOTION,
    NO,
    TERMS,
    Hall,
    ballot,
    check_in,
    motion,
    put_meeting,
)
from support.state.paper_state import PaperHall, done, mark, stack
from support.state.state_commands import HOUR, NOON, SECOND

BOTH = {"weighted": True, "heads_majority": Majority()}
ROLL_CALL = replace(motion(), roll_call=True)
VISITOR, LOGIN = 77, guest_name(77)


def showing(hall, totals, name="fee", *, held_us=NOON, revision=None, **changed):
    """Return the show of hands that the chair would sign."""
    draft = VoteDraft.read(hall.meeting.vote(name).draft)
    entitled = entitled_set(hall.state, hall.meeting, draft.excluded, revision)
    fields = {
        "definition": actions.hash_of(draft.definition_by_hands(hall.meeting.terms, held_us)),
        "draft": to_base64(draft.digest),
        "entitled": to_base64(entitled.digest),
        "hands": totals.as_json(),
        "held": held_us,
        "revision": entitled.revision if revision is None else revision,
    }
    return hall.act("meeting-hands", vote=name, **fields | changed)


def prepared(draft=None):
    """Return a hall with a prepared vote, where members 1 to 3 are present. Member 1 weighs 5."""
    hall = Hall(weights={1: 5})
    hall.arrive(1, 2, 3)
    hall.given(hall.put_vote("fee", draft or motion()))
    return hall


def result(hall, name="fee"):
    hall.restart()
    return json.loads(result_in(hall.state, name))


def test_a_show_of_hands_is_a_closed_vote_like_any_other():
    hall = prepared(motion(casting_vote=True))
    command = showing(hall, Hands((1, 1, 1, 0)))
    hall.given(command, command)
    counted = result(hall)
    assert (counted["voted"], counted["questions"][0]["counts"]) == (3, [1, 1, 1])
    assert list(hall.state.uncounted) == ["fee"]
    assert hall.do(ballot(1, "fee")) is Outcome.ELECTION_CLOSED
    assert hall.do(showing(hall, Hands((3, 0, 0, 0)))) is Outcome.VOTE_OPENED
    hall.given(record_result(hall.state, "fee"))
    hall.given(act("casting-vote", name="fee", question="q", vote="yes"), hall.act("meeting-end"))
    hall.given(delete(hall.state, "fee"))
    assert result(hall) == counted


def test_weighted_show_of_hands_needs_totals_by_heads_only_if_a_rule_uses_them():
    hall = prepared(motion(weighted=True))
    hall.given(showing(hall, Hands(weights=(5, 2, 0, 0))), hall.put_vote("both", motion(**BOTH)))
    hall.given(showing(hall, Hands((1, 2, 0, 0), (5, 2, 0, 0)), "both"))
    found = [result(hall, name) for name in ("fee", "both")]
    assert [each["questions"][0]["decision"] for each in found] == [
        "adopted",
        "rejected",
    ]
    assert [(each["voted"], each["voted_weight"]) for each in found] == [(0, 7), (3, 7)]


@pytest.mark.parametrize(
    ("draft", "totals", "outcome", "words"),
    [
        (motion(), Hands((2, 2, 0, 0)), Outcome.TOO_MANY_HANDS, ""),
        (motion([3]), Hands((3, 0, 0, 0)), Outcome.TOO_MANY_HANDS, ""),
        (motion(weighted=True), Hands(weights=(8, 0, 0, 0)), Outcome.TOO_MANY_HANDS, ""),
        (motion(weighted=True), Hands((1, 0, 0, 0)), Outcome.VOTE_INVALID, "by weights"),
        (motion(), Hands((1, 0, 0)), Outcome.VOTE_INVALID, "for each choice"),
        (motion(blank=False), Hands((1, 0, 0, 1)), Outcome.VOTE_INVALID, "blank"),
        (motion(**BOTH), Hands((2, 0, 0, 0), (1, 0, 0, 0)), Outcome.VOTE_INVALID, "at least 1"),
        (motion(**BOTH), Hands((1, 0, 0, 0), (1, 1, 0, 0)), Outcome.VOTE_INVALID, "at least 1"),
        (motion(secret=True), Hands((1, 0, 0, 0)), Outcome.NOT_BY_HAND, ""),
        (ROLL_CALL, Hands((1, 0, 0, 0)), Outcome.NOT_BY_HAND, ""),
        (VoteDraft("Two", (MOTION, actions.CHAIR)), Hands((1, 0, 0, 0)), Outcome.NOT_BY_HAND, ""),
        (motion([1, 2, 3]), Hands((0, 0, 0, 0)), Outcome.NOBODY_ENTITLED, ""),
    ],
)
def test_totals_of_hands_must_fit_the_vote_and_the_entitled_voters(draft, totals, outcome, words):
    hall = prepared(draft)
    command = showing(hall, totals)
    assert (hall.do(command), hall.meeting.current) == (outcome, None)
    if words:
        action = parse_action(command.act.what, command.act.object)
        assert words in hands.why_invalid(hall.state, action)


def test_a_show_of_hands_names_its_draft_its_attendance_and_a_time_of_the_meeting():
    hall, totals, other = prepared(), Hands((1, 0, 0, 0)), to_base64(bytes(32))
    for changed, outcome in [
        ({"held_us": NOON - 1}, Outcome.END_TIME_INVALID),
        ({"held_us": NOON + HOUR}, Outcome.END_TIME_INVALID),
        ({"revision": 4}, Outcome.ATTENDANCE_DIFFERS),
        ({"entitled": other}, Outcome.ATTENDANCE_DIFFERS),
        ({"draft": other}, Outcome.DRAFT_CHANGED),
        ({"definition": other}, Outcome.DRAFT_CHANGED),
    ]:
        assert hall.do(showing(hall, totals, **changed)) is outcome
    hall.open("other")
    assert hall.do(showing(hall, totals)) is Outcome.ANOTHER_VOTE_OPEN
    planned = Hall(begun=False)
    planned.given(planned.put_vote("fee", motion()))
    assert planned.do(showing(planned, totals)) is Outcome.MEETING_NOT_OPEN


def test_a_show_of_hands_can_follow_the_meetings_end_while_the_attendance_is_kept():
    hall, later = prepared(), NOON + HOUR
    hall.given(hall.put_vote("late", motion()))
    hall.batch(check_in(3, present=False), hall.act("meeting-end"), at_us=later)
    revision = hall.meeting.attendance.revision_at(NOON + SECOND)
    command = showing(hall, Hands((3, 0, 0, 0)), held_us=NOON + SECOND, revision=revision)
    assert hall.do(command, at_us=later) is Outcome.ACCEPTED
    hall.restart()
    shown = served.vote_message(hall.state, hall.meeting.vote("fee"))
    times = (shown.open_time, shown.close_time, shown.hands_time)
    assert [each.ToMicroseconds() for each in times] == [NOON + SECOND, NOON + SECOND, later]
    hall.given(record_result(hall.state, "fee"))
    hall.given(delete(hall.state, "fee"))
    assert hall.do(showing(hall, Hands((0, 0, 0, 0)), "late")) is Outcome.ELECTION_DELETED


def test_an_annulled_show_of_hands_stays_on_the_agenda_even_without_hands():
    hall = prepared()
    hall.given(showing(hall, Hands((0, 0, 0, 0))))
    assert hall.do(act("annul", name="fee", reason="Mistyped")) is Outcome.ANNULLED
    assert not hall.state.uncounted


def test_shown_vote_is_cleared_when_any_vote_opens_or_it_is_deleted():
    hall = prepared()

    def show(name):
        return hall.do(hall.act("meeting-show", vote=name))

    assert show("nothing") is Outcome.DRAFT_NOT_FOUND
    for clear in (
        lambda: show(""),
        lambda: hall.open("other"),
        lambda: hall.given(hall.put_vote("fee", None, motion()), hall.put_vote("fee", motion())),
        lambda: hall.given(act("close", name="other"), hall.act("meeting-end")),
    ):
        version = hall.state.version
        assert (show("fee"), hall.state.version is version) == (Outcome.ACCEPTED, False)
        hall.restart()
        hall.given(hall.put_vote("fee", motion(), motion()))
        assert hall.meeting.shown == "fee"
        assert show("other") in (Outcome.DRAFT_NOT_FOUND, Outcome.VOTE_OPENED)
        clear()
        assert hall.meeting.shown == ""


def test_actions_of_the_meeting_floor_need_format_6_and_enter_no_record():
    hall = prepared()
    rows = list(hall.state.audit_log.freeze().chain(SHARED).rows())
    assert hall.do(hall.act("meeting-code", member=999)) is Outcome.NOT_A_MEMBER
    commands = (
        hall.act("meeting-show", vote="fee"),
        hall.act("meeting-code", member=1),
        showing(hall, Hands((1, 0, 0, 0))),
    )
    documents = (
        hall.put_vote("named", ROLL_CALL),
        hall.put_vote("both", motion(**BOTH)),
        put_meeting(replace(TERMS, weight_unit="0.01"), TERMS),
        actions.draft(actions.define(weight_unit="0.01")),
    )
    old = hall.batch(*commands, *documents, version=DataFormat.V5)
    assert set(old) == {Outcome.MALFORMED}
    hall.given(*commands)
    assert list(hall.state.audit_log.freeze().chain(SHARED).rows()) == rows
    hall.given(*documents)


def test_roll_call_for_a_whole_meeting_needs_format_9_and_survives_a_restart():
    hall = prepared()
    by_name = put_meeting(replace(TERMS, roll_call=True), TERMS)
    assert set(hall.batch(by_name, version=DataFormat.V8)) == {Outcome.MALFORMED}
    hall.batch(by_name, version=DataFormat.V9)
    hall.restart()
    assert hall.meeting.terms.roll_call


@pytest.mark.parametrize("flag", ["roll_call", "by_hands"])
def test_only_a_meeting_has_roll_calls_and_hands(flag):
    assert Club().refuses(actions.draft(actions.define(**{flag: True}))) is Outcome.MALFORMED


def called(hall, name="fee"):
    hall.restart()
    found = served.find_roll_call(hall.state, name)
    votes = map(found.vote_of, map(int, found.answers))
    return [(each.member, each.vote, each.on_paper) for each in votes]


def test_a_roll_call_keeps_each_members_answer_from_the_close_to_the_deletion():
    hall = PaperHall()
    hall.arrive(1, 2, 4)
    hall.proxy(3, 1)
    hall.proxy(5, 1)
    hall.open("fee", ROLL_CALL)
    hall.given(ballot(1, "fee"), ballot(1, "fee", NO, card=hall.card_of(3)))
    hall.given(mark(2, "fee"), mark(4, "fee"), mark(hall.card_of(5), "fee"))
    hall.given(act("close", name="fee"))
    for papers, outcome in [
        ([Papers(b"[[0]]")], Outcome.VOTE_INVALID),
        ([Papers(b"[[0]]", member=1)], Outcome.TOO_MANY_PAPERS),
        ([Papers(b"[[0]]", 2, member=2)], Outcome.TOO_MANY_PAPERS),
    ]:
        assert hall.do(stack(*papers, name="fee")) is outcome
    hall.given(stack(Papers(b"[0]", member=5), Papers(b"[[2]]", member=4), name="fee"))
    again = stack(Papers(b"[[0]]", member=4), before=2, name="fee")
    assert (hall.do(again), called(hall)) == (Outcome.TOO_MANY_PAPERS, [])
    hall.given(done(3, 2, "fee"))
    online, on_paper = [(1, b"[[0]]"), (3, b"[[1]]")], [(4, b"[[2]]"), (5, b"[0]")]
    assert called(hall) == [(*it, False) for it in online] + [(*it, True) for it in on_paper]
    hall.given(record_result(hall.state, "fee"), hall.act("meeting-end"))
    hall.given(delete(hall.state, "fee"))
    assert called(hall) == []


@pytest.mark.parametrize(("draft", "last"), [(motion(), "close"), (ROLL_CALL, "annul")])
def test_only_a_roll_call_that_is_not_annulled_keeps_answers_by_member(draft, last):
    hall = prepared(draft)
    hall.given(hall.opening("fee"), ballot(1, "fee"))
    hall.given(act(last, name="fee", **({"reason": "Noise"} if last == "annul" else {})))
    assert (called(hall), len(hall.election("fee").box.roll_call)) == ([], 0)


def with_guest():
    hall = PaperHall({2: 3}, paper=False)
    hall.sign(entry(LOGIN, VISITOR, GUEST), names=[LOGIN])
    return hall


def test_a_guest_casts_only_cards_and_is_in_no_total():
    hall, of = with_guest(), TERMS.meeting_id
    assert hall.proxy(VISITOR, 1) is Outcome.NOT_A_MEMBER
    assert hall.proxy(2, VISITOR) is hall.proxy(3, VISITOR) is Outcome.ACCEPTED
    assert hall.proxy(4, VISITOR) is Outcome.PROXY_LIMIT
    assert hall.now.presence.voting == Headcount()
    arrival = with_login(check_in(0), of)
    arrival.check_in.bearer.voter_name = LOGIN
    hall.given(arrival, hall.act("meeting-code", member=VISITOR))
    hall.open("fee", motion([VISITOR], weighted=True))
    hall.restart()
    entitled = hall.election("fee").entitlement
    assert (entitled.guests, entitled.present, entitled.excluded) == ((VISITOR,), (), ())
    assert entitled.presence[:3] == (Headcount(5, 7), Headcount(), Headcount(2, 4))
    assert hall.do(with_login(ballot(LOGIN, "fee"), of)) is Outcome.NOT_ENTITLED
    hall.given(with_login(ballot(LOGIN, "fee", card=hall.card_of(2)), of))
    mine, _ = served.part_of(hall.state, hall.meeting, Bearer(LOGIN, 1, of))
    assert (mine.is_guest, mine.is_member, mine.present) == (True, True, True)
    assert [(each.member, each.voted) for each in mine.ballots] == [(2, True), (3, False)]
    cards = queries.VoterSelection("", 9, [hall.card_of(2), hall.card_of(3)], electorate=of)
    (cast,) = queries.list_participants(hall.state, "fee", cards).records
    assert (cast.number, hall.close("fee")["counts"]) == (hall.card_of(2), [3, 0, 0])
    hall.sign(Remove(VISITOR))
    assert hall.now.presence.voting == Headcount()


def test_a_guest_is_listed_apart_weighs_1_and_is_erased_after_the_meeting():
    hall, of = with_guest(), TERMS.meeting_id

    def listed(**which):
        page = queries.list_voters(
            hall.state, queries.VoterSelection("", 9, electorate=of, **which)
        )
        return [each.number for each in page.records]

    assert (listed(), listed(guests=True)) == ([1, 2, 3, 4, 5], [VISITOR])
    assert listed(numbers=[1, VISITOR]) == [1, VISITOR]
    assert hall.do(hall.registrar.batch(Change(VISITOR, GUEST, 2))) is Outcome.WEIGHT_INVALID
    assert Club().change(entry("dan", 4, GUEST), names=["dan"]) is Outcome.GROUP_INVALID
    hall.sign(keys := rekey(LOGIN, VISITOR))
    assert hall.do(actions.erase(LOGIN, keys.login_key)) is Outcome.VOTER_IN_ELECTION
    hall.given(hall.act("meeting-end"), actions.erase(LOGIN, keys.login_key))
    assert listed(guests=True) == []


def test_from_format_7_an_annulled_show_of_hands_gets_one_copy_after_the_end():
    hall = prepared()
    hall.given(showing(hall, Hands((1, 2, 0, 0))), hall.act("meeting-end"))

    def copy(name="fee-hands", draft=None, **options):
        draft = draft or VoteDraft.read(hall.meeting.vote("fee").draft)
        return hall.batch(hall.put_vote(name, draft), **options)[0]

    assert copy() is Outcome.MEETING_ENDED, "it is not annulled"
    assert hall.do(act("annul", name="fee", reason="Mistyped")) is Outcome.ANNULLED
    assert copy(version=DataFormat.V6) is Outcome.MEETING_ENDED
    assert copy("another") is copy(draft=replace(motion(), title="Other")) is Outcome.MEETING_ENDED
    assert (copy(), copy()) == (Outcome.ACCEPTED, Outcome.NAME_TAKEN)
    hall.restart()
    assert hall.do(showing(hall, Hands((2, 1, 0, 0)), "fee-hands")) is Outcome.ACCEPTED


def test_an_item_without_a_vote_never_opens():
    hall, report = Hall(), VoteDraft('Report on "questions":', ())
    hall.arrive(1, 2)
    hall.given(hall.put_vote("fee", motion()), hall.act("meeting-show", vote="fee"))
    own = {"draft": to_base64(report.digest)}
    attempts = hall.opening("fee", **own), hall.act("meeting-show", vote="fee")
    hall.given(put := hall.put_vote("fee", report, replaces=motion()))
    hall.restart()
    assert (hall.meeting.item("fee").draft, hall.meeting.shown) == (report.written, "")
    assert {hall.do(each) for each in attempts} == {Outcome.DRAFT_NOT_FOUND}
    assert needs_newer_format(hall.state, put.act, DataFormat.V6)


def test_show_of_hands_for_an_unknown_vote_is_not_found():
    hall = prepared()
    command = showing(hall, Hands((1, 2, 0, 0)))
    hall.given(hall.put_vote("fee", None, replaces=motion()))
    assert hall.do(command) is Outcome.DRAFT_NOT_FOUND
    assert hands.why_invalid(hall.state, parse_action("meeting-hands", command.act.object)) == ""


def test_after_the_end_only_a_show_of_hands_gets_a_copy_and_that_is_never_reworded():
    hall = prepared()
    hall.open("online")
    hall.given(ballot(1, "online"), act("annul", name="online", reason="Mistyped"))
    hall.given(showing(hall, Hands((1, 2, 0, 0))), act("annul", name="fee", reason="Mistyped"))
    hall.given(hall.act("meeting-end"))
    assert hall.do(hall.act("meeting-begin")) is Outcome.MEETING_ENDED
    assert hall.do(hall.put_vote("online-hands", motion())) is Outcome.MEETING_ENDED
    assert hall.do(hall.put_vote("fee-hands", motion(), replaces=motion())) is Outcome.MEETING_ENDED

    hall.given(act("delete", name="online"), act("delete", name="fee"))
    assert hall.do(hall.put_vote("fee-hands", motion())) is Outcome.MEETING_ENDED
