"""Meetings in the state machine: attendance, proxies, openings, and who may cast."""

from dataclasses import replace

import pytest

from quorate_common.data_format import DataFormat
from quorate_counting.rules import Headcount, Majority, Quorum, Threshold
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.roll import Change, Remove
from quorate_record.meetings import MAX_VOTE_US, card_group, card_name
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.commands.meetings import check_announcement, check_proxy
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest
from support.clubs.registrar import add
from support.state.actions import act, announce, define, draft
from support.state.meeting_state import (
    ABSTAIN,
    MOTION,
    NO,
    TERMS,
    YES,
    Hall,
    ballot,
    check_in,
    motion,
    put_meeting,
)
from support.state.state_commands import NOON, SECOND, Machine, create
from unit.replication.state.rejections import rejection_of

ACCEPTED, NOT_ENTITLED = Outcome.ACCEPTED, Outcome.NOT_ENTITLED
HALF, TWO_THIRDS = Threshold(1, 2), Threshold(2, 3)


def vote_all(hall, name, voters, choice=YES):
    hall.given(*(ballot(voter, name, choice) for voter in voters))


# ---------------------------------------------------------------------- quorums and majorities


def test_a_quorum_of_those_present_or_represented_follows_the_proxies():
    hall = Hall(40, quorum=Quorum(Threshold(20), counts="represented"))
    a, c, absent_b = 1, 2, 18
    hall.arrive(*range(1, 18))
    assert [hall.proxy(n, a) for n in (21, 22, 23)] == [ACCEPTED, ACCEPTED, Outcome.PROXY_LIMIT]
    assert hall.proxy(24, c) is hall.proxy(25, absent_b) is ACCEPTED

    hall.open("first")
    hall.leave(c)  # too late to change this vote
    hall.given(ballot(a, "first"), ballot(c, "first", card=hall.card_of(24)))
    assert hall.do(ballot(absent_b, "first", card=hall.card_of(25))) is NOT_ENTITLED
    result = hall.close("first")
    assert result["quorum"] == {"met": True, "heads": {"voted": 20, "needed": 20, "entitled": 40}}
    assert (result["decision"], result["counts"]) == ("adopted", [2, 0, 0])

    hall.open("second")
    vote_all(hall, "second", range(3, 18))
    result = hall.close("second")
    assert (result["decision"], result["quorum"]["heads"]["voted"]) == ("no-quorum", 18)

    hall.arrive(21)
    assert hall.now.presence.attending.voters == 18
    assert (hall.now.presence.present.voters, hall.now.presence.represented.voters) == (17, 1)
    assert hall.proxy(23, a) is ACCEPTED  # the arrival has freed a place
    hall.arrive(absent_b)
    assert hall.now.presence.attending.voters == 21


@pytest.mark.parametrize(
    ("quorum", "met"),
    [
        (Quorum(HALF, counts="represented"), True),  # 3 of 6
        (Quorum(Threshold(1, 2, more_than=True), counts="represented"), False),
        (Quorum(HALF, counts="present"), False),  # 2 of 6
        (Quorum(HALF, "weight", "present"), False),  # 2 of 10
        (Quorum(TWO_THIRDS, "weight", "represented"), True),  # 7 of 10
        (Quorum(TWO_THIRDS, "both", "represented"), False),
        (Quorum(Threshold(1, 3)), False),  # one ballot, and a third of all members is two
        (Quorum(Threshold(1, 6)), True),
    ],
)
def test_quorum_is_measured_against_all_members(quorum, met):
    hall = Hall(weights={3: 5}, quorum=quorum)
    hall.arrive(1, 2)
    hall.proxy(3, 1)
    hall.open("fee")
    hall.given(ballot(1, "fee"))
    assert hall.close("fee")["quorum"]["met"] is met


def test_a_majority_has_the_base_that_its_rule_names():
    hall = Hall(100)
    hall.arrive(*range(1, 61))
    for number, (majority, needed, decision) in enumerate(
        [
            (Majority(TWO_THIRDS), 30, "adopted"),
            (Majority(TWO_THIRDS, "present"), 40, "rejected"),
            (Majority(TWO_THIRDS, "entitled"), 67, "rejected"),
            (Majority(of="present"), 31, "rejected"),
        ]
    ):
        hall.open(name := f"fee-{number}", motion(majority=majority))
        vote_all(hall, name, range(1, 31))
        vote_all(hall, name, range(31, 46), NO)
        vote_all(hall, name, range(46, 55), ABSTAIN)  # six more are present and do not vote
        result = hall.close(name)
        assert (result["needed"], result["decision"]) == (needed, decision)


def test_a_card_casts_with_the_weight_of_its_member_at_the_opening():
    hall = Hall(weights={2: 3})
    hall.arrive(1)
    hall.proxy(2, 1)
    hall.sign(Change(2, "staff", 4))
    hall.open("fee", motion(weighted=True, majority=Majority(of="present")))
    hall.sign(Change(1, "staff", 9))
    hall.given(ballot(1, "fee", NO), ballot(1, "fee", card=hall.card_of(2)))
    result = hall.close("fee")
    assert (result["counts"], result["base"]) == ([4, 1, 0], 5)


def test_an_excluded_member_counts_for_the_quorum_and_has_no_part_in_any_ballot():
    hall = Hall(8, quorum=Quorum(Threshold(6), counts="represented"))
    hall.arrive(1, 2, 3)
    for member, holder in ((4, 1), (5, 2), (6, 2)):
        hall.proxy(member, holder)
    hall.open("fee", motion(excluded=(1, 5, 8), majority=Majority(of="entitled")))
    for voter, card in ((1, 0), (1, hall.card_of(4)), (2, hall.card_of(5))):
        assert hall.do(ballot(voter, "fee", card=card)) is NOT_ENTITLED
    hall.given(ballot(2, "fee"), ballot(3, "fee"), ballot(2, "fee", card=hall.card_of(6)))
    assert hall.state.eligible.size(hall.election("fee")) == Headcount(3, 3)
    result = hall.close("fee")
    assert (result["decision"], result["base"], result["quorum"]["met"]) == ("adopted", 5, True)


def test_excluded_members_do_not_count_against_a_quorum_of_ballots():
    hall = Hall(10, quorum=Quorum(Threshold(1, 2, more_than=True)))
    hall.arrive(*range(1, 8))
    hall.open("discharge", motion(excluded=(1, 2)))
    vote_all(hall, "discharge", range(3, 8))
    assert hall.close("discharge")["quorum"]["heads"] == {"voted": 5, "needed": 5, "entitled": 8}


def test_only_a_meetings_vote_may_count_those_present():
    hall, question = Hall(), replace(MOTION, majority=Majority(of="present"))
    assert hall.do(draft(define(question))) is Outcome.MALFORMED
    assert check_announcement(hall.state, "board", None, [question]) is Outcome.MALFORMED


# ---------------------------------------------------------------------- proxies


@pytest.mark.parametrize("arrives", ["before the read", "before the opening", "after it"])
def test_a_member_who_races_their_holder_is_counted_once(arrives):
    hall = Hall()
    hall.arrive(1)
    hall.proxy(2, 1)
    card = hall.card_of(2)
    hall.given(hall.put_vote("fee", motion()))
    if arrives == "before the read":
        hall.arrive(2)
    opening = hall.opening("fee")
    hall.given(*((check_in(2), opening) if arrives != "after it" else (opening, check_in(2))))
    outcomes = hall.batch(ballot(2, "fee", YES), ballot(1, "fee", NO, card=card))
    in_person = arrives == "before the read"
    assert outcomes == ([ACCEPTED, NOT_ENTITLED] if in_person else [NOT_ENTITLED, ACCEPTED])
    assert hall.close("fee")["counts"] == ([1, 0, 0] if in_person else [0, 1, 0])

    hall.open("next")
    assert hall.batch(ballot(1, "next", card=card), ballot(2, "next")) == [NOT_ENTITLED, ACCEPTED]


def test_a_card_has_one_ballot_whoever_logs_in_and_only_its_holder_can_use_it():
    hall = Hall()
    hall.arrive(1, 3)
    hall.proxy(2, 1)
    card = hall.card_of(2)
    hall.open("fee")
    assert hall.do(ballot(3, "fee", card=card)) is NOT_ENTITLED
    assert hall.do(ballot(3, "fee", card=3)) is NOT_ENTITLED  # a member's number is no card
    first = ballot(1, "fee", card=card)
    assert hall.batch(first, first) == [ACCEPTED, ACCEPTED]
    for again in (ballot(card_name(card), "fee"), ballot(card_name(card), "fee", card=card)):
        assert hall.do(again) is Outcome.ALREADY_CAST
    assert hall.close("fee")["counts"] == [1, 0, 0]


def test_proxies_form_no_chains_and_stay_among_members():
    hall = Hall(begun=False)
    assert hall.proxy(1, 2) is ACCEPTED
    assert hall.proxy(1, 3) is Outcome.PROXY_EXISTS
    for member, holder in ((2, 3), (3, 1), (4, 4)):
        assert hall.proxy(member, holder) is Outcome.PROXY_CHAIN
    for member, holder in ((999, 2), (3, 999), (3, hall.card_of(1)), (77, 2)):
        assert hall.proxy(member, holder) is Outcome.NOT_A_MEMBER


def test_card_must_be_unused_belong_to_the_meeting_and_have_the_members_weight():
    hall = Hall()
    hall.proxy(1, 2)
    used = hall.card_of(1)
    assert hall.do(hall.act("meeting-revoke", member=1, card=used + 1)) is Outcome.PROXY_NOT_FOUND
    hall.given(hall.act("meeting-revoke", member=1, card=used))
    hall.restart()
    foreign = hall.new_card(group=card_group(bytes(16)))
    for card in (used, foreign, hall.new_card(weight=2), 5, 5555):
        assert hall.proxy(1, 2, card) is Outcome.CARD_INVALID


def test_a_proxy_given_in_the_hall_counts_once_the_member_leaves_and_ends_at_their_return():
    hall = Hall()
    hall.arrive(1, 2)
    hall.proxy(2, 1)
    hall.arrive(2)  # no arrival: they are present
    assert not hall.now.proxies
    hall.leave(2)
    assert [proxy.member for proxy in hall.now.proxies] == [2]
    hall.arrive(2)
    hall.leave(2)
    assert not hall.now.proxies


def test_cards_are_not_counted_as_voters_outside_their_meeting():
    hall = Hall()
    hall.proxy(2, 1)
    card, group = card_name(hall.card_of(2)), card_group(TERMS.meeting_id)
    definition = define(MOTION, groups=(group, "staff"))
    hall.given(draft(definition), announce(definition))
    hall.restart()
    assert hall.state.eligible.size(hall.election("board")) == Headcount(6, 6)
    assert hall.do(ballot(card, "board")) is Outcome.GROUP_NOT_ALLOWED
    assert hall.do(ballot(1, "board", card=hall.card_of(2))) is NOT_ENTITLED
    assert hall.do(create(card)) is Outcome.NOT_A_CREATOR
    assert card not in [voter.name for voter in hall.state.roll.page("", 100).records]


# ---------------------------------------------------------------------- attendance


def test_a_repeated_check_in_does_not_undo_a_later_departure():
    hall = Hall()
    first, needless = check_in(1), check_in(1, at_door=True)
    rows, version = len(hall.state.audit_log), hall.state.version
    hall.given(first, needless, check_in(1, present=False))
    assert (len(hall.state.audit_log), hall.state.version) == (rows, version)
    hall.restart()
    assert hall.batch(first, needless) == [ACCEPTED, ACCEPTED]
    assert (hall.now.present, hall.now.revision) == ((), 2)


def test_check_ins_need_a_member_and_an_open_meeting():
    hall = Hall(begun=False, self_check_in=False)
    assert hall.do(check_in(1, at_door=True)) is Outcome.MEETING_NOT_OPEN
    hall.given(hall.act("meeting-begin"))
    assert hall.do(check_in(1)) is Outcome.AT_DOOR_ONLY
    assert hall.do(check_in(1, version=2)) is Outcome.INVALID_TOKEN
    assert hall.do(check_in(999, at_door=True)) is hall.do(check_in(999)) is Outcome.NOT_A_MEMBER
    hall.given(check_in(1, at_door=True), check_in(1, present=False), hall.act("meeting-end"))
    assert hall.do(check_in(1, at_door=True)) is Outcome.MEETING_ENDED
    assert hall.do(hall.act("meeting-begin")) is Outcome.MEETING_ENDED


def test_own_check_ins_are_limited_and_members_can_leave_a_full_meeting(monkeypatch):
    monkeypatch.setattr(limits, "MAX_OWN_CHECK_INS", 2)
    monkeypatch.setattr(limits, "MAX_PRESENT", 2)
    hall = Hall()
    hall.given(check_in(1), check_in(1, present=False))
    hall.restart()
    assert hall.do(check_in(1)) is Outcome.AT_DOOR_ONLY
    hall.given(check_in(1, at_door=True), check_in(2))
    assert hall.do(check_in(3)) is Outcome.MEETING_FULL
    hall.given(check_in(2, present=False), check_in(3))


def test_member_removed_from_the_roll_stops_counting_with_their_proxies():
    hall = Hall()
    hall.arrive(1, 2, 3)
    hall.proxy(4, 1)
    hall.sign(Remove(1), Change(2, "guests", 1))
    assert (hall.now.voters, hall.now.presence.members.voters) == ({3: 3}, 4)


# ---------------------------------------------------------------------- the agenda


def test_check_ins_during_an_opening_do_not_fail_it_and_count_from_the_next_vote():
    hall = Hall()
    hall.arrive(1, 2)
    hall.given(hall.put_vote("fee", motion()))
    opening = hall.opening("fee")
    hall.given(check_in(3), check_in(2, present=False), opening)
    assert hall.election("fee").entitlement.present == (1, 2)
    assert hall.do(opening) is ACCEPTED
    assert hall.do(hall.opening("fee")) is Outcome.VOTE_OPENED


def test_an_opening_must_sign_a_recent_and_true_attendance():
    hall = Hall()
    hall.given(hall.put_vote("fee", motion()), hall.put_vote("roof", motion()))
    assert hall.do(hall.opening("fee")) is Outcome.NOBODY_ENTITLED
    hall.arrive(1)
    early, other = hall.opening("fee"), hall.opening("roof")
    hall.arrive(2)
    for wrong in ({"revision": 1}, {"revision": 3}, {"entitled": to_base64(bytes(32))}):
        assert hall.do(hall.opening("fee", **wrong)) is Outcome.ATTENDANCE_DIFFERS
    assert hall.do(early, at_us=NOON + 61 * SECOND) is Outcome.ATTENDANCE_DIFFERS
    hall.given(hall.opening("fee"))
    assert hall.do(hall.opening("roof")) is Outcome.ANOTHER_VOTE_OPEN
    assert hall.do(hall.act("meeting-end")) is Outcome.ANOTHER_VOTE_OPEN
    hall.close("fee")
    assert hall.do(other) is Outcome.ATTENDANCE_DIFFERS  # older than the last vote's


def test_a_vote_can_be_reworded_and_moved_until_it_opens():
    hall, first, second = Hall(), motion(), motion(text="Double the fee?")
    hall.arrive(1)
    hall.given(*(hall.put_vote(name, first) for name in "abc"))
    seen = hall.opening("b")
    hall.given(hall.put_vote("b", second, first), hall.put_vote("d", first, position=2))
    hall.given(hall.put_vote("c", first, first, position=1), hall.put_vote("a", None, first))
    assert [vote.name for vote in hall.meeting.votes] == ["c", "d", "b"]
    assert hall.do(seen) is hall.do(hall.put_vote("b", first, first)) is Outcome.DRAFT_CHANGED
    hall.given(hall.opening("b"))
    assert hall.election("b").questions[0].text == "Double the fee?"
    for changed in (first, None):
        assert hall.do(hall.put_vote("b", changed, second)) is Outcome.VOTE_OPENED


def test_a_vote_that_is_annulled_without_ballots_can_open_again():
    hall = Hall()
    hall.arrive(1)
    hall.open("fee")
    hall.given(act("annul", name="fee", reason="too early"), check_in(2))
    assert hall.meeting.current is None
    hall.given(hall.opening("fee"), ballot(2, "fee"), act("annul", name="fee", reason="noise"))
    hall.restart()
    assert hall.do(hall.opening("fee")) is Outcome.VOTE_OPENED


def test_a_secret_vote_is_announced_only_with_its_set_and_its_wording():
    hall = Hall()
    hall.arrive(1)
    hall.open("board", motion(secret=True))
    hall.restart()
    fixed = hall.now.digest

    def check(entitled, question=MOTION):
        return check_announcement(hall.state, "board", entitled, [question])

    assert "board" not in hall.state.elections
    assert check(fixed) is ACCEPTED
    assert check(None) is Outcome.NAME_TAKEN
    assert check(bytes(32)) is Outcome.ATTENDANCE_DIFFERS
    assert check(fixed, replace(MOTION, text="Another?")) is Outcome.DRAFT_CHANGED
    hall.open("fee")  # the chair has moved on
    assert check(fixed) is Outcome.ATTENDANCE_DIFFERS


def test_meetings_votes_and_elections_never_share_a_name():
    hall, other = Hall(), replace(TERMS, meeting_id=bytes(16))
    hall.given(hall.put_vote("fee", motion()), create("m1", "budget"), draft(define(), "board"))
    for name in ("agm", "fee"):
        assert hall.batch(create("m1", name), draft(define(), name)) == [Outcome.NAME_TAKEN] * 2
    for name in ("agm", "fee", "budget", "board"):
        taken = hall.batch(hall.put_vote(name, motion()), put_meeting(other, name=name))
        assert taken == [Outcome.NAME_TAKEN] * 2
    hall.given(put_meeting(None, TERMS), create("m1", "fee"))


def test_terms_that_attendance_and_links_depend_on_cannot_change():
    hall = Hall()
    hall.arrive(1)
    hall.proxy(2, 1)
    terms = replace(TERMS, title="AGM", charter=b'{"a":1}', max_proxies=1)
    hall.given(put_meeting(terms, TERMS))
    assert hall.do(put_meeting(TERMS, TERMS)) is Outcome.DRAFT_CHANGED
    changes = {"charter": b"", "groups": ("guests",), "max_proxies": 0, "meeting_id": bytes(16)}
    for field, value in changes.items():
        changed = replace(terms, **{field: value})
        assert hall.do(put_meeting(changed, terms)) is Outcome.MEETING_IN_USE
    assert hall.do(put_meeting(terms, name="twin")) is Outcome.MEETING_IN_USE
    hall.open("fee")
    assert hall.do(put_meeting(None, terms)) is Outcome.MEETING_IN_USE


@pytest.mark.parametrize("limit", ["MAX_MEETING_VOTES", "MAX_AGENDA_BYTES", "MAX_MEETINGS_BYTES"])
def test_the_agenda_has_limits(limit, monkeypatch):
    hall = Hall()
    hall.given(hall.put_vote("a", motion()))
    monkeypatch.setattr(limits, limit, 1)
    assert hall.do(hall.put_vote("b", motion())) is Outcome.MEETING_FULL
    assert [vote.name for vote in hall.meeting.votes] == ["a"]


# ---------------------------------------------------------------------- formats and snapshots


def test_an_older_format_has_no_meetings():
    hall = Hall()
    commands = check_in(1), hall.act("meeting-end"), hall.put_vote("fee", motion())
    assert hall.batch(*commands, version=DataFormat.V4) == [Outcome.MALFORMED] * 3


@pytest.mark.parametrize("weighted", [True, False])
def test_a_rule_of_weighting_needs_format_6(weighted):
    hall = Hall()
    change = put_meeting(replace(hall.terms, weighted=weighted), hall.terms)
    assert hall.batch(change, version=DataFormat.V5) == [Outcome.MALFORMED]
    hall.given(change)
    assert hall.meeting.terms.weighted is weighted


def test_a_frozen_view_does_not_follow_the_meeting():
    hall = Hall()
    hall.arrive(1)
    hall.proxy(2, 1)
    frozen = hall.state.freeze()
    before = digest(frozen)
    hall.arrive(2, 3)
    hall.open("fee")
    assert digest(frozen) == before != digest(hall.state)


# ---------------------------------------------------------------------- rejected actions


@pytest.fixture(scope="module")
def prepared_hall():
    """Return an open meeting with the unopened vote "fee", where members 1 and 2 are present."""
    hall = Hall(3)
    hall.arrive(1, 2)
    hall.given(hall.put_vote("fee", motion()))
    return hall


@pytest.mark.parametrize("wrong", [{"name": "other"}, {"meeting": to_base64(bytes(16))}])
def test_action_needs_the_name_and_the_id_of_one_meeting(prepared_hall, wrong):
    command = prepared_hall.act("meeting-end", **wrong)
    assert rejection_of(prepared_hall, command) is Outcome.MEETING_NOT_FOUND


@pytest.mark.parametrize(("terms", "replaces"), [(TERMS, TERMS), (None, None)])
def test_unknown_meeting_is_neither_changed_nor_deleted(terms, replaces):
    assert rejection_of(Machine(), put_meeting(terms, replaces)) is Outcome.MEETING_NOT_FOUND


@pytest.mark.parametrize("attachment", [b"{}", replace(TERMS, title="Other").written])
def test_attachment_must_be_the_terms_that_were_signed(attachment):
    command = put_meeting(TERMS)
    command.act.attachment = attachment
    assert rejection_of(Machine(), command) is Outcome.MALFORMED


def test_meeting_for_members_only_needs_a_read_token():
    machine, command = Machine(), put_meeting(replace(TERMS, audience="members"))
    assert rejection_of(machine, command) is Outcome.MALFORMED
    command.act.read_token = bytes(32)
    machine.given(command)


@pytest.mark.parametrize("limit", ["MAX_MEETINGS", "MAX_MEETINGS_BYTES"])
def test_meetings_are_limited_in_number_and_size(monkeypatch, limit):
    monkeypatch.setattr(limits, limit, 0)
    assert rejection_of(Machine(), put_meeting(TERMS)) is Outcome.MEETING_FULL


@pytest.mark.parametrize("change", [{"codes": "lasting"}, {"officers_see_voters": True}])
def test_terms_keep_their_codes_and_who_sees_the_voters(prepared_hall, change):
    command = put_meeting(replace(TERMS, **change), TERMS)
    assert rejection_of(prepared_hall, command) is Outcome.MEETING_IN_USE


def test_planned_meeting_neither_ends_nor_opens_a_vote():
    hall = Hall(2, begun=False)
    hall.given(hall.put_vote("fee", motion()))
    assert rejection_of(hall, hall.act("meeting-end")) is Outcome.MEETING_NOT_OPEN
    assert rejection_of(hall, hall.opening("fee")) is Outcome.MEETING_NOT_OPEN


def test_ended_meeting_takes_no_new_terms_and_no_proxy():
    hall = Hall(2)
    assert hall.do(hall.act("meeting-begin"), at_us=NOON + SECOND) is ACCEPTED
    assert hall.meeting.began_us == NOON, "a second beginning changes nothing"
    hall.given(hall.act("meeting-end"))
    command = put_meeting(replace(TERMS, title="Other"), TERMS)
    assert rejection_of(hall, command) is Outcome.MEETING_ENDED
    assert check_proxy(hall.state, hall.meeting, 1, 2) is Outcome.MEETING_ENDED


@pytest.mark.parametrize("attachment", [b"{}", replace(motion(), title="Other").written])
def test_attachment_must_be_the_draft_that_was_signed(prepared_hall, attachment):
    command = prepared_hall.put_vote("next", motion())
    command.act.attachment = attachment
    assert rejection_of(prepared_hall, command) is Outcome.MALFORMED


@pytest.mark.parametrize(("new_draft", "replaces"), [(motion(), motion()), (None, None)])
def test_unknown_vote_is_neither_reworded_nor_deleted(prepared_hall, new_draft, replaces):
    command = prepared_hall.put_vote("unknown", new_draft, replaces)
    assert rejection_of(prepared_hall, command) is Outcome.DRAFT_NOT_FOUND


@pytest.mark.parametrize("ends_us", [NOON, NOON + 2 * MAX_VOTE_US + 1])
def test_vote_must_end_in_the_near_future(prepared_hall, ends_us):
    command = prepared_hall.opening("fee", ends=ends_us)
    assert rejection_of(prepared_hall, command) is Outcome.END_TIME_INVALID


@pytest.mark.parametrize(
    ("limit", "outcome"),
    [("MAX_MEETINGS_BYTES", Outcome.MEETING_FULL), ("MAX_ELECTIONS", Outcome.TOO_MANY_ELECTIONS)],
)
def test_opening_counts_against_the_limits(prepared_hall, monkeypatch, limit, outcome):
    monkeypatch.setattr(limits, limit, 0)
    assert rejection_of(prepared_hall, prepared_hall.opening("fee")) is outcome


def test_opening_whose_definition_does_not_parse_is_malformed(prepared_hall, monkeypatch):
    def refuse(_):
        raise ValueError

    monkeypatch.setattr(ContestBox, "create", refuse)
    assert rejection_of(prepared_hall, prepared_hall.opening("fee")) is Outcome.MALFORMED


def test_from_format_6_an_opening_from_before_a_revocation_is_rejected():
    hall = Hall(3)
    hall.arrive(1)
    hall.proxy(2, 1)
    hall.given(hall.put_vote("fee", motion()))
    opening = hall.opening("fee")
    hall.given(hall.act("meeting-revoke", member=2, card=hall.card_of(2)))
    assert rejection_of(hall, opening) is Outcome.ATTENDANCE_DIFFERS
    assert hall.batch(opening, version=DataFormat.V5) == [ACCEPTED]


@pytest.mark.parametrize("limit", ["MAX_EVENTS", "MAX_PRESENT"])
def test_full_meeting_takes_no_proxy_and_no_arrival(prepared_hall, monkeypatch, limit):
    monkeypatch.setattr(limits, limit, 0)
    assert check_proxy(prepared_hall.state, prepared_hall.meeting, 3, 1) is Outcome.MEETING_FULL
    assert rejection_of(prepared_hall, check_in(3)) is Outcome.MEETING_FULL


def test_member_without_a_proxy_has_none_to_revoke(prepared_hall):
    command = prepared_hall.act("meeting-revoke", member=3, card=1001)
    assert rejection_of(prepared_hall, command) is Outcome.PROXY_NOT_FOUND


@pytest.mark.parametrize(
    ("field", "value", "outcome"),
    [("meeting", "other", Outcome.MEETING_NOT_FOUND), ("request_id", b"", Outcome.MALFORMED)],
)
def test_check_in_needs_a_known_meeting_and_a_request_id(prepared_hall, field, value, outcome):
    command = check_in(3)
    setattr(command.check_in, field, value)
    assert rejection_of(prepared_hall, command) is outcome


def test_opening_must_sign_the_current_draft(prepared_hall):
    command = prepared_hall.opening("fee", draft=to_base64(bytes(32)))
    assert rejection_of(prepared_hall, command) is Outcome.DRAFT_CHANGED


def test_card_needs_the_name_of_its_number():
    hall = Hall(2)
    hall.sign(add("somebody", 1001, card_group(TERMS.meeting_id)), names=["somebody"])
    assert hall.proxy(2, 1, card=1001) is Outcome.CARD_INVALID


def test_meeting_without_an_electorate_has_no_guests():
    hall = Hall(2)
    hall.sign(add("m77", 77, GUEST), names=["m77"])
    assert rejection_of(hall, check_in(77)) is Outcome.NOT_A_MEMBER
