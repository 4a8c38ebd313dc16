"""Plain elections and meetings with electorates: batches, logins, corrections, and forgetting."""

from dataclasses import replace

import pytest

from quorate_common.data_format import DataFormat
from quorate_counting import Headcount
from quorate_node.application import queries
from quorate_node.auth.tokens import Bearer
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.electorate import MEMBER, OWN_KEYS
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.roll import Change, Remove
from quorate_record.formats import audit_log
from quorate_record.formats.signed_messages import Head
from quorate_record.meetings import card_group, card_name
from quorate_replication.state import limits
from quorate_replication.state.audit_log import SHARED
from quorate_replication.state.commands.corrections import corrections_of
from quorate_replication.state.commands.electorates import check_batch, find_code
from quorate_replication.state.commands.erasure import Reason, find_person, obstacles
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest, dump
from support.clubs.registrar import SALT, Registrar, add, keys
from support.state.actions import (
    CHAIR,
    act,
    announce,
    define,
    delete,
    draft,
    erase,
    record_result,
    vote,
)
from support.state.electorate_state import (
    ID,
    READ_TOKEN,
    Club,
    announcing,
    entry,
    lookup_of,
    rekey,
    with_login,
)
from support.state.meeting_state import TERMS, Hall, ballot, check_in, put_meeting
from support.state.state_commands import END, HOUR, NOON, cast, create, register, withdraw

BY = b"b" * 16


@pytest.fixture
def club():
    club = Club()
    club.announce(audience="members", latecomers=2, close_by_hand=True)
    return club


def made(club, name="board"):
    return corrections_of(club.state, club.election(name))


def finish(club):
    club.given(act("close", name="board"))
    club.given(record_result(club.state))


def shared_rows(machine):
    rows = machine.state.audit_log.freeze().chain(SHARED).rows()
    return [audit_log.read(row).what for row in rows]


def reasons(machine, name):
    return list(obstacles(machine.state, find_person(machine.state, name), NOON))


def test_an_announcement_needs_the_exact_head_and_a_token():
    club, terms = Club(), define(CHAIR, codes="election", audience="members")
    club.given(draft(terms))
    old = club.state.roll_of(ID).log.head
    assert find_code(club.state, lookup_of("ada")) is None
    assert club.change(entry("dan", 4), names=["dan"]) is Outcome.ACCEPTED
    head = club.state.roll_of(ID).log.head
    bare, without_token = announce(terms), announcing(terms, head)
    bare.act.read_token, without_token.act.read_token = READ_TOKEN, b""
    for wrong in (bare, announcing(terms, old), announcing(terms, Head.of(()), electorate=BY)):
        assert club.refuses(wrong) is Outcome.ROLL_DIFFERS
    assert club.refuses(without_token) is Outcome.MALFORMED
    club.given(announcing(terms, head), draft(terms, "again"))
    assert club.refuses(announcing(terms, head, "again")) is Outcome.ROLL_DIFFERS
    assert club.refuses(act("drop-electorate", id=to_base64(ID))) is Outcome.ACT_REFUSED
    club.restart()
    electorate, ada = find_code(club.state, lookup_of("ada"))
    assert (electorate.name, ada.number, ada.display_name, ada.salt) == ("board", 1, "ADA", SALT)
    assert made(club).may_add == 10


def test_login_votes_in_an_electorate_only_if_its_key_is_the_entrys(club):
    assert club.refuses(vote("ada", [0])) is Outcome.GROUP_NOT_ALLOWED
    assert club.do(vote("cyd", [0])) is Outcome.ACCEPTED
    assert club.vote("cyd") is Outcome.ALREADY_CAST
    assert club.vote("ada") is Outcome.ACCEPTED
    club.given(create("ada"))
    assert club.refuses(with_login(cast("ada"))) is Outcome.GROUP_NOT_ALLOWED
    assert club.refuses(with_login(create("ada", "mine"))) is Outcome.NOT_A_CREATOR
    other = Registrar(electorate=BY)
    club.given(other.batch(entry("bob", 2), names=["bob"]))  # even with the same keys
    assert club.refuses(with_login(vote("bob", [0]), BY)) is Outcome.GROUP_NOT_ALLOWED


def test_a_member_who_leaves_the_roll_keeps_the_entry(club):
    club.given(club.roll.batch(Remove(101), Change(102, "staff", 9)), register("new"))
    assert club.vote("ada") is Outcome.ACCEPTED
    assert club.state.eligible.size(club.election("board")) == Headcount(3, 3)


def test_latecomers_count_up_to_the_limit(club):
    three = [entry(name, number) for number, name in enumerate("xyz", 7)]
    refused = club.batch_of(*three, names="xyz")
    assert check_batch(club.state, refused.put_roll_batch, NOON)[:2] == (
        Outcome.TOO_MANY_LATECOMERS,
        3,
    )
    assert club.change(entry("ada", 9, code="2"), names=["ada"]) is Outcome.NAME_TAKEN
    assert club.change(entry("x", 7, card_group(ID)), names="x") is Outcome.GROUP_INVALID
    assert club.change(Remove(1)) is club.change(Change(1, MEMBER, 2)) is Outcome.ROLL_FROZEN
    accepted, frozen = club.batch_of(*three[:2], names="xy"), club.state.freeze()
    before = digest(frozen)
    club.given(accepted, accepted)
    club.registrar.taken()
    assert digest(frozen) == before
    club.restart()
    assert club.change(three[2], names="z") is Outcome.TOO_MANY_LATECOMERS
    assert club.vote("x") is Outcome.ACCEPTED
    assert club.change(rekey("bob", 2), at_us=END) is Outcome.ELECTION_OVER
    club.read(END)
    assert club.do(accepted) is Outcome.ACCEPTED
    assert club.state.eligible.size(club.election("board")) == Headcount(5, 5)
    assert made(club)[:3] == (2, 2, 0)


def test_new_keys_end_tokens_and_codes_unless_there_is_a_ballot(club):
    assert club.change(entry("own", 4, OWN_KEYS), names=["own"]) is Outcome.ACCEPTED
    assert club.vote("bob") is Outcome.ACCEPTED
    club.restart()
    assert club.change(rekey("own", 4)) is Outcome.KEYS_ARE_HERS
    assert club.change(rekey("bob", 2)) is Outcome.HAS_CAST
    assert club.change(rekey("ada", 1), rekey("cyd", 3)) is Outcome.ACCEPTED
    assert find_code(club.state, lookup_of("ada")) is None
    assert club.vote("ada") is Outcome.INVALID_TOKEN
    assert club.do(vote("cyd", [0])) is Outcome.GROUP_NOT_ALLOWED
    assert club.vote("ada", version=2) is Outcome.ACCEPTED
    assert (made(club).rekeyed, club.state.roll_of(ID).roll.get("ada").salt) == (2, SALT)


@pytest.mark.parametrize(("weighted", "weight"), [(True, 5), (False, 1)])
def test_a_dispute_needs_a_ballot_and_outlives_the_deletion(weighted, weight):
    club = Club(weight_of_bob=5)
    club.announce(audience="members", weighted=weighted, close_by_hand=True)
    club.vote("bob")
    club.given(act("extend", name="board", ends=END + HOUR), act("notice", name="board", text="Hi"))
    finish(club)
    assert club.refuses(act("notice", name="board", text="Late")) is Outcome.ELECTION_CLOSED
    outcomes = club.batch(*(act("disputed", name="board", number=n) for n in (9, 1, 2, 2)))
    names = ["VOTER_NOT_FOUND", "HAS_NOT_CAST", "ACCEPTED", "ALREADY_DISPUTED"]
    assert [each.name for each in outcomes] == names
    club.given(delete(club.state))
    club.restart()
    found = made(club)
    assert (found.disputed, found.disputed_weight, found.closed_early) == (1, weight, True)
    assert (found.extensions_us, found.notices[0].payload["text"]) == ((END + HOUR,), "Hi")
    assert club.state.access("board") == (READ_TOKEN, False)
    assert b"BOB" not in b"".join(dump(club.state))
    assert club.vote("ada") is Outcome.ELECTION_DELETED
    club.given(act("disclose", name="board"))
    assert not club.state.access("board").members_only
    assert shared_rows(club) == []


def test_notices_are_limited(club):
    outcomes = club.batch(*(act("notice", name="board", text="ä" * 250) for _ in range(21)))
    assert outcomes == [Outcome.ACCEPTED] * 20 + [Outcome.TOO_MANY_NOTICES]
    assert club.refuses(act("notice", name="board", text="ä" * 251)) is Outcome.MALFORMED


def test_a_withdrawn_elections_id_and_tokens_never_return(club):
    withdrawal, forgotten = withdraw("board"), club.state.forgetting.counter
    withdrawal.by = BY
    club.given(withdrawal)
    club.restart()
    assert club.state.forgetting.counter > forgotten
    assert club.state.login(pb.Bearer(voter_name="ada", key_version=1, electorate=ID)) is None
    again = Registrar(electorate=ID).batch(entry("ada", 1), names=["ada"])
    assert club.refuses(again) is Outcome.ELECTION_OVER
    assert (len(club.state.audit_log), shared_rows(club)) == (3, [])


def test_unannounced_electorates_and_all_entries_are_limited(monkeypatch):
    club = Club()
    batches = [
        Registrar(electorate=n.to_bytes(16)).batch(entry("x", 1), names="x") for n in range(20)
    ]
    assert club.batch(*batches) == [Outcome.ACCEPTED] * 19 + [Outcome.ROLL_FULL]
    club.given(act("drop-electorate", id=to_base64(bytes(16))))
    monkeypatch.setattr(limits, "MAX_ENTRIES", 21)
    verdict = check_batch(club.state, batches[0].put_roll_batch, NOON)
    assert (verdict.outcome, "delete the ballots" in verdict.reason) == (Outcome.ROLL_FULL, True)
    monkeypatch.undo()
    club.given(batches[0])


def test_a_batch_is_signed_for_one_electorate_and_cluster(club):
    moved = Registrar(electorate=ID).batch(entry("x", 1), names="x")
    moved.put_roll_batch.electorate = BY
    assert club.refuses(moved) is Outcome.SIGNATURE_INVALID
    foreign = Registrar(bytes(16), BY).batch(entry("x", 1), names="x")
    assert club.refuses(foreign) is Outcome.CLUSTER_DIFFERS
    bad = club.batch_of(entry("x", 7), names="x")
    bad.put_roll_batch.details[0].salt = b"short"
    assert club.refuses(bad) is Outcome.MALFORMED


def test_older_batches_keep_their_rules():
    club, terms = Club(), define(CHAIR, codes="election")
    plain, old = define(CHAIR), DataFormat.V5
    assert club.batch(draft(plain, "old"), announce(plain, "old"), version=old) == [1, 1]
    club.given(draft(terms), draft(plain, "new"))
    new = (
        club.batch_of(entry("x", 7), names="x"),
        draft(terms, "other"),
        announcing(terms, club.state.roll_of(ID).log.head),
        put_meeting(replace(TERMS, officers_see_voters=True)),
        act("notice", name="old", text="Hi"),
        act("disclose", name="old"),
        act("drop-electorate", id=to_base64(ID)),
    )
    assert set(club.batch(*new, version=old)) == {Outcome.MALFORMED}
    assert shared_rows(club) == ["draft", "announce"]


def test_erasure_waits_for_the_close_and_reaches_every_electorate():
    club = Club()
    assert reasons(club, "ada") == [(Reason.ROLL_FROZEN, "")]
    club.announce(close_by_hand=True, opens_us=NOON)
    club.read(NOON)
    assert club.change(entry("zoë", 4), names=["zoë"]) is Outcome.ACCEPTED  # never on the roll
    club.given(club.roll.batch(Remove(101)))
    assert club.vote("zoë") is Outcome.ACCEPTED
    assert reasons(club, "ada") + reasons(club, "zoë") == [(1, "board"), (2, "board")]
    erasures = erase("ada", keys("ada")[0]), erase("zoë", find_person(club.state, "zoë").public_key)
    assert club.batch(*erasures) == [Outcome.VOTER_IN_ELECTION] * 2
    finish(club)
    club.given(*erasures)
    club.restart()
    written = b"".join(dump(club.state))
    gone = (b"\x03ada", b"ADA", "zoë".encode(), "ZOË".encode(), lookup_of("ada"), lookup_of("zoë"))
    assert [each for each in gone if each in written] == []
    assert written.count(SALT) == 2
    club.given(record_result(club.state))  # the same hash


class OwnHall(Hall):
    """The meeting's entries have the roll's keys. Member 6 is only on the roll."""

    def __init__(self):
        super().__init__(begun=False, codes="lasting")
        self.roll, self.registrar = self.registrar, Registrar(electorate=TERMS.meeting_id)
        names = [f"m{n}" for n in range(1, 6)]
        self.sign(*(add(name, n, MEMBER) for n, name in enumerate(names, 1)), names=names)

    def tries(self, *changes):
        return self.do(self.registrar.batch(*changes))


def test_a_meetings_members_and_cards_are_its_entries():
    hall = OwnHall()
    hall.given(hall.act("meeting-begin"), hall.roll.batch(Remove(2)))
    hall.sign(Change(1, MEMBER, 4), Remove(5))
    assert hall.tries(Change(1, OWN_KEYS, 4)) is Outcome.GROUP_INVALID
    assert hall.do(check_in(6)) is hall.do(check_in(5)) is Outcome.NOT_A_MEMBER
    hall.given(check_in(1), with_login(check_in(2), TERMS.meeting_id))
    assert hall.proxy(3, 1) is Outcome.ACCEPTED
    assert hall.now.presence.members == Headcount(4, 7)
    hall.open("fee")
    card = hall.card_of(3)
    hall.given(ballot(1, "fee", card=card))
    assert hall.tries(rekey("m1", 1), rekey(card_name(card), card)) is Outcome.HAS_CAST
    hall.sign(rekey("m1", 1), entry("m5", 50), names=["m5"])
    assert hall.do(ballot(1, "fee")) is Outcome.NOT_ENTITLED
    assert hall.close("fee")["counts"] == [1, 0, 0]
    hall.sign(rekey(card_name(card), card))
    hall.given(hall.act("meeting-end"), act("disputed", name="fee", number=card))
    assert made(hall, "fee")[:5] == (0, 0, 1, 1, 1)
    assert hall.tries(Remove(1)) is Outcome.ELECTION_OVER
    hall.given(record_result(hall.state, "fee"))
    hall.given(delete(hall.state, "fee"))
    hall.restart()
    assert (list(hall.state.electorates), shared_rows(hall)) == ([], [])


def test_removed_member_returns_to_a_meeting_with_the_same_code():
    hall = OwnHall()
    hall.given(hall.act("meeting-begin"))
    card, first = hall.new_card(), hall.registrar.batch(entry("x", 9), names="x")
    first.put_roll_batch.details.add(number=9, key_pairs=1, code_lookup=lookup_of("x"), salt=SALT)
    hall.given(first)
    hall.registrar.taken()
    hall.sign(Remove(9), Remove(2), Remove(card))
    hall.sign(entry("m2", 20), names=["m2"])
    hall.restart()
    assert find_code(hall.state, lookup_of("x")) is None
    for other in (Change(2, MEMBER, 1), Change(card, card_group(TERMS.meeting_id), 1), Remove(9)):
        assert hall.tries(other) is Outcome.NUMBER_UNKNOWN
    assert hall.tries(Change(9, OWN_KEYS, 1)) is Outcome.GROUP_INVALID
    twice = hall.registrar.batch(Change(9, MEMBER, 1), entry("x", 10, code="2"), names="x")
    assert hall.do(twice) is Outcome.NAME_TAKEN
    hall.sign(Change(9, MEMBER, 2))
    _, back = find_code(hall.state, lookup_of("x"))
    assert (back.number, back.weight, back.pairs, back.salt) == (9, 2, 1, SALT)
    hall.given(check_in(9, at_door=True))
    assert hall.now.presence.members == Headcount(6, 7)


def test_planned_meeting_keeps_its_settings_and_needs_a_removal_before_an_erasure():
    hall = OwnHall()
    changed = put_meeting(replace(hall.terms, audience="members"), hall.terms)
    assert hall.do(changed) is Outcome.MEETING_IN_USE
    hall.given(hall.roll.batch(Remove(2)))
    erasure = erase("m2", keys("m2")[0])
    assert (reasons(hall, "m2"), hall.do(erasure)) == ([], Outcome.ON_SIGNED_ROLL)
    hall.sign(Remove(2))
    hall.given(erasure, put_meeting(None, hall.terms))
    assert hall.do(put_meeting(hall.terms)) is Outcome.MEETING_IN_USE
    assert shared_rows(hall) == ["erase"]


def test_batch_with_a_bad_electorate_id_or_surplus_details_is_malformed(club):
    short_id = Registrar(electorate=ID[:-1]).batch(entry("dan", 4), names=["dan"])
    assert club.refuses(short_id) is Outcome.MALFORMED
    surplus = club.batch_of(entry("dan", 4), names=["dan"])
    surplus.put_roll_batch.details.add(number=5)
    assert club.refuses(surplus) is Outcome.MALFORMED


def test_logs_of_all_electorates_together_are_limited(club, monkeypatch):
    monkeypatch.setattr(limits, "MAX_ROLL_LOG_BYTES", club.state.roll_of(ID).log.size_bytes)
    other = Registrar(electorate=b"o" * 16).batch(entry("dan", 4), names=["dan"])
    assert club.refuses(other) is Outcome.ROLL_FULL


def test_entry_keeps_its_first_salt(club):
    command = club.batch_of(rekey("ada", 1))
    command.put_roll_batch.details.add(number=1, key_pairs=2, salt=b"x" * len(SALT))
    club.given(command)
    assert club.state.roll_of(ID).roll.get("ada").salt == SALT


def test_removed_entry_does_not_return_if_its_batch_adds_the_login_id_or_after_its_erasure():
    hall = OwnHall()
    hall.sign(entry("x", 9), names="x")
    hall.sign(Remove(9))
    both = hall.registrar.batch(entry("x", 10, code="2"), Change(9, MEMBER, 1), names="x")
    assert hall.do(both) is Outcome.NAME_TAKEN
    hall.given(erase("x", keys("x entry")[0]))
    assert hall.tries(Change(9, MEMBER, 1)) is Outcome.NUMBER_UNKNOWN


@pytest.mark.parametrize(("weight_of_bob", "is_common"), [(1, True), (5, False)])
def test_a_voters_list_says_whether_their_weight_is_common(weight_of_bob, is_common):
    club = Club(weight_of_bob)
    club.announce(weighted=True)
    (mine,) = queries.list_mine(club.state, Bearer("bob", 1, ID), "", 9).records
    assert mine.has_common_weight == is_common
