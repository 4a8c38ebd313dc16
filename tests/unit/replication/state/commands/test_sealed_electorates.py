"""Sealed elections with electorates: the state machine, the audit and the second reader agree."""

from dataclasses import replace

import pytest

from quorate_counting import Headcount
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.electorate import MEMBER
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.roll import Change, Remove
from quorate_record.audit.report import Corrections
from quorate_record.formats import archive, audit_log
from quorate_record.formats.ballots import head_json
from quorate_record.formats.definition import WeightClass
from quorate_replication.state.commands.corrections import corrections_of
from quorate_replication.state.commands.erasure import Reason, find_person, obstacles
from quorate_replication.state.commands.sealed import explain_refusal
from quorate_replication.state.outcome import Outcome
from support.clubs.registrar import Registrar, enter_signer
from support.forgery.forging import judged
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS
from support.sealed.people import public
from support.sealed.scenarios import differs
from support.sealed.secret_vote import VOTES
from support.state import actions
from support.state.electorate_state import ID, READ_TOKEN, OwnElection, OwnVote, announcing, entry
from support.state.state_commands import HOUR, NOON, register


def whats(files):
    return [audit_log.read(row).what for row in files[archive.ACTIONS].splitlines()]


def finish(town):
    for layer in (1, 2, 3):
        town.open(layer)
    town.count()


def made(town):
    return corrections_of(town.state, town.election(town.definition.title))


def test_latecomers_and_new_keys_keep_the_rules_and_old_receipts_stay_evidence():
    town, plain = OwnElection(), actions.define(ends_us=ENDS)
    town.begin()
    assert not town.state.freezes
    town.give(actions.draft(plain), actions.announce(plain), register("somebody"))
    assert town.admit("ivy", 20, weight=2) is Outcome.WEIGHT_INVALID
    assert town.admit("ivy", 20, weight=3) is town.admit("joe", 9) is Outcome.ACCEPTED
    assert town.admit("kim", 21) is Outcome.TOO_MANY_LATECOMERS
    stale = town.casting("ada", town.seal("ada", [0]).cast)
    lost = differs(town, "ada")
    assert town.rekey("ada") is Outcome.ACCEPTED
    assert town.do(stale, at_us=town.now_us) is Outcome.KEY_REPLACED
    for name in ("ada", "bob", "flo", "ivy"):
        assert town.cast(name, [0]) is Outcome.ACCEPTED
    town.give(town.casting("cyd", town.seal("cyd", [0]).cast, signature=bytes(64)))
    assert town.tries("disputed", number=3) is Outcome.HAS_NOT_CAST
    assert (town.rekey("bob"), town.rekey("cyd")) == (Outcome.HAS_CAST, Outcome.ACCEPTED)
    town.give(town.about("notice", text="Hi"), town.about("extend", ends=ENDS + HOUR))
    town.restart()
    town.wait(ENDS + HOUR)
    ada = find_person(town.state, "ada")
    assert list(obstacles(town.state, ada, NOON)) == [(Reason.ROLL_FROZEN, "Board 2027")]
    assert town.rekey("dan") is Outcome.ELECTION_OVER
    assert town.tries("notice", text="Late") is Outcome.ELECTION_CLOSED
    town.close()
    town.give(lost)
    files = town.files()
    assert (judged(files, town).is_good, whats(files)[-1]) == (True, "differs")


def test_a_record_has_only_its_own_rows_and_survives_erasure_and_deletion():
    town, plain = OwnElection(), actions.define(ends_us=ENDS)
    town.begin()
    town.give(actions.draft(plain), actions.announce(plain), town.about("notice", text="Hi"))
    assert town.admit("ivy", 20, weight=3) is town.rekey("ada") is Outcome.ACCEPTED
    for name in ("ada", "bob", "flo", "ivy"):
        town.cast(name, [0])
    town.close()
    finish(town)
    town.give(town.about("disputed", number=20), town.act("disclose", name="Board 2027"))
    assert town.tries("disputed", number=20) is Outcome.ALREADY_DISPUTED
    town.give(actions.erase("bob", public(town.login_key("bob"))))
    town.restart()
    town.confirm()
    assert town.tries("disputed", number=1) is Outcome.ACT_REFUSED
    files = town.files()
    report = judged(files, town)
    assert (report.is_good, report.corrections) == (True, Corrections(1, 1, 1, 3, ("Hi",)))
    assert whats(files) == ["announce", "notice", "close", "outcome", "disputed", "confirm"]
    assert town.counted.electorate == Headcount(9, 17)
    town.give(town.act("delete", name="Board 2027"))
    town.restart()
    assert (made(town)[:5], list(town.state.electorates)) == ((1, 2, 1, 1, 3), [])
    assert town.state.access("Board 2027") == (READ_TOKEN, True)


def test_record_with_the_shared_chain_has_no_rows_for_members_only():
    town, secret = (
        SealedElection(),
        actions.define(codes="election", audience="members", ends_us=ENDS),
    )
    town.begin()
    batch = Registrar(electorate=ID).batch(entry("ada", 1), names=["ada"])
    batch.by = batch.put_roll_batch.by
    town.give(enter_signer(), batch, actions.draft(secret, "Expel X"))
    town.give(announcing(secret, town.state.roll_of(ID).log.head, "Expel X"))
    assert town.do(town.about("notice", text="Hi"), at_us=town.now_us) is Outcome.ACT_REFUSED
    for name in town.voters:
        town.cast(name, [0])
    town.close()
    town.give(actions.record_result(town.state, "Expel X"))
    town.restart()
    finish(town)
    files = town.files()
    assert judged(files, town).is_good
    assert whats(files) == ["freeze", "announce", "close", "outcome"]
    assert len(town.state.audit_log) == 9


@pytest.mark.parametrize(
    ("mistake", "outcome", "words"),
    [
        ("order", Outcome.ACT_REFUSED, "ascending order"),
        ("classes", Outcome.ACT_REFUSED, "weight classes"),
        ("head", Outcome.ROLL_DIFFERS, ""),
        ("token", Outcome.MALFORMED, ""),
    ],
)
def test_electorate_that_would_fail_the_audit_is_not_announced(mistake, outcome, words):
    wrong = {"classes": {"classes": (WeightClass(1, 8),)}, "token": {"audience": bytes(32)}}
    town = OwnElection(**wrong.get(mistake, {}))
    town.numbers["ada"] = 99 if mistake == "order" else 1
    town.enroll()
    town.restart()
    town.freeze()
    town.define()
    town.accept()
    if mistake == "head":
        town.admit("ivy", 20)
    command = town.act("announce", town.announcement(), election=to_base64(town.definition.e))
    assert town.do(command) is outcome
    assert words in explain_refusal(town.state, command.act, NOON)


def test_a_restored_election_adopts_rows_into_its_own_chain():
    old, new = OwnElection(), OwnElection()
    for town in (old, new):
        town.begin()
        town.cast("ada", [0])
        town.cast("bob", [0])
        town.close()
    old.give(old.about("disputed", number=1))
    registrar = old.about("page").act.by
    hold = pb.HoldElection(election=new.definition.e, can_sign=True, registrar=registrar)
    new.give(pb.Command(hold_election=hold))
    resume = actions.act("resume", name="Board 2027", record=to_base64(bytes(32)))
    resume.act.adopted.rows.append(old.files()[archive.ACTIONS].splitlines()[-1])
    new.give(resume)
    new.about("page")  # which uses up the id of the adopted row
    new.restart()
    finish(new)
    new.confirm()
    files = new.files()
    assert judged(files, new).is_good
    assert whats(files) == ["announce", "close", "disputed", "outcome", "confirm"]
    assert made(new).disputed == 1


def test_a_meetings_vote_has_its_terms_and_names_no_other_vote():
    vote = OwnVote()
    draft = to_base64(vote.draft.digest)
    place = {"draft": draft, "replaces": "", "position": 0}
    vote.on_meeting("meeting-vote", vote.draft.written, vote="expulsion", **place)
    vote.open_vote("expulsion")
    vote.begin()
    assert not vote.state.freezes
    assert vote.state.access("boat").members_only
    assert vote.change(Remove(5)) is vote.change(Change(5, MEMBER, 2)) is Outcome.ROLL_FROZEN
    assert vote.admit("ivy", 20, weight=7) is vote.rekey("bob") is Outcome.ACCEPTED
    later = replace(vote.terms, title="Renamed")
    hashes = {"terms": to_base64(later.digest), "replaces": to_base64(vote.terms.digest)}
    vote.give(vote.act("meeting", later.written, name="agm", **hashes))
    for name, choice in VOTES.items():
        vote.cast(name, [choice])
    vote.give(vote.about("close-early"))
    assert vote.rekey("ada") is Outcome.HAS_CAST
    SealedElection.close(vote)
    assert vote.rekey("ada") is vote.change(Remove(5)) is Outcome.ACCEPTED
    vote.give(vote.about("disputed", number=1))
    vote.restart()
    finish(vote)
    files = vote.files()
    report = judged(files, vote)
    assert (report.is_good, report.corrections) == (True, Corrections(0, 1, 1, 1, ()))
    assert made(vote)[:5] == (0, 0, 1, 1, 1)
    assert whats(files)[:4] == ["meeting", "meeting-proxy", "meeting-open", "announce"]
    assert files[archive.TERMS] == vote.terms.written
    assert b"expulsion" not in b"".join(files.values())


@pytest.mark.parametrize(
    "wrong", [{"codes": "lasting"}, {"audience": b""}, {"officers_see_voters": True}]
)
def test_a_meetings_vote_has_the_meetings_settings(wrong):
    vote = OwnVote()
    vote.define(**wrong)
    assert vote.try_to_announce() is Outcome.DRAFT_CHANGED


def test_the_roll_is_not_frozen_for_an_election_with_an_electorate():
    town = OwnElection()
    town.begin()
    town.give(enter_signer(), Registrar().batch(entry("zoe", 77), names=["zoe"]))
    named = {"id": to_base64(town.electorate_id), "roll": head_json(town.state.signed.log.head)}
    freeze = town.act("freeze", **named)
    assert town.do(freeze, at_us=town.now_us) is Outcome.ACT_REFUSED
    assert "own electorate" in explain_refusal(town.state, freeze.act, 0)
