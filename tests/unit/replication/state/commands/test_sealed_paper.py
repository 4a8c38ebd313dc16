"""Paper ballots in sealed elections: the state machine, a node's board and the audit agree."""

from dataclasses import replace

import pytest

from quorate_counting import Headcount
from quorate_counting.answers import SPOILT
from quorate_node.auth.audience import is_hidden_from_key
from quorate_node.sealed.record import documents
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.roll import Reissue
from quorate_record.audit.audit import audit
from quorate_record.formats import archive, audit_log
from quorate_record.formats.ballots import BoardRow
from quorate_record.meetings import PAPER_S, card_name
from quorate_replication.state.ballot_box.sealed import is_signed_by_voter
from quorate_replication.state.commands.sealed import explain_refusal
from quorate_replication.state.commands.sealed_ballots import precheck_ballot, stored_ballot
from quorate_replication.state.outcome import Outcome
from support.forgery.forging import record
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS
from support.sealed.people import public, signing_key
from support.sealed.scenarios import differs
from support.sealed.secret_vote import CARD
from support.state.electorate_state import OwnElection, OwnVote
from support.state.paper_state import WAIT_S, done, mark, stack
from support.state.state_commands import SECOND

DEADLINE = ENDS + WAIT_S * SECOND


class _Tellers:
    """Once a name is `marked`, its ballots are signed with the key of its mark."""

    marked = frozenset()

    @property
    def own(self):
        return self.state.sealed(self.definition.e)

    def ballot_key(self, name):
        return signing_key("paper", name) if name in self.marked else super().ballot_key(name)

    def marking(self, name, key=b""):
        key = key or public(signing_key("paper", name))
        return self.about("paper", key=to_base64(key), number=self.numbers[name])

    def mark(self, name):
        outcome = self.do(self.marking(name), at_us=self.now_us)
        self.marked |= {name} if outcome.is_acceptance else set()
        return outcome

    def rows(self):
        e = self.definition.e
        written = documents.board_rows(self.definition, documents.freeze_ballots(self.state, e))
        rows = (BoardRow.read(row.rstrip()) for row in written)
        return [it for it in rows if is_signed_by_voter(e, it.key, it.signature + it.ballot)]

    def audited(self):
        """Open and count the ballots. Return the kinds of the record's rows, if it is good."""
        for layer in (1, 2, 3):
            self.open(layer)
        self.count()
        files = self.files()
        report, _ = audit(archive.read(record(files, self)), e=self.definition.e)
        assert report.findings == []
        return [audit_log.read(row).what for row in files[archive.ACTIONS].splitlines()]


class Postal(_Tellers, OwnElection):
    def __init__(self, **changes):
        super().__init__(**{"paper_s": WAIT_S, "close_by_hand": True} | changes)
        self.begin()


class PaperVote(_Tellers, OwnVote):
    settings = (*OwnVote.settings, ("paper", True))

    def define(self, **changes):
        super().define(**{"paper_s": PAPER_S} | changes)


def test_only_the_key_of_a_mark_casts_for_its_number_and_that_is_on_the_board():
    town = Postal()
    online = town.casting("bob", town.seal("bob", [0]).cast)
    town.give(town.casting("flo", town.seal("flo", [0]).cast, signature=bytes(64)))
    assert town.cast("ada", [0]) is town.mark("bob") is town.mark("flo") is Outcome.ACCEPTED
    assert (town.mark("ada"), town.mark("bob")) == (Outcome.HAS_CAST, Outcome.ALREADY_MARKED)
    assert town.own.voted == Headcount(1, 1)
    assert precheck_ballot(town.state, online.cast_sealed) is Outcome.ON_PAPER
    assert town.do(online, at_us=town.now_us) is Outcome.ON_PAPER
    forged = town.casting("bob", town.seal("bob", [1]).cast, signature=bytes(64))
    assert town.do(forged, at_us=town.now_us) is Outcome.SIGNATURE_INVALID
    assert town.cast("bob", [1]) is town.cast("bob", [1]) is Outcome.ACCEPTED
    assert town.cast("bob", [2]) is Outcome.ALREADY_CAST
    new_keys = public(signing_key("new", 1)), public(signing_key("new", 2))
    assert town.change(Reissue(2, 2, *new_keys)) is Outcome.ACCEPTED
    assert town.tries("paper-done", marks=2, papers=1) is Outcome.ELECTION_OPEN
    town.wait(ENDS)
    town.restart()
    assert (town.held.closed, town.cast("cyd", [0])) == (False, Outcome.ELECTION_CLOSED)
    assert town.tries("extend", ends=DEADLINE) is Outcome.ACT_REFUSED
    assert town.mark("cyd") is town.mark("dan") is Outcome.ACCEPTED
    late = town.casting("cyd", town.seal("cyd", SPOILT).cast)
    assert precheck_ballot(town.state, late.cast_sealed) is None
    town.give(late, town.about("disputed", number=2))
    assert town.tries("paper-done", marks=4, papers=3) is Outcome.PAPERS_DIFFER
    town.give(town.about("paper-done", marks=4, papers=2))
    assert town.cast("dan", [0]) is town.mark("eve") is Outcome.ELECTION_CLOSED
    town.restart()
    mark_key = public(town.ballot_key("bob"))
    assert stored_ballot(town.state, town.definition.e, 2).key == mark_key
    assert not is_hidden_from_key(town.state, town.own, mark_key)
    town.close()
    assert town.audited()[-3:] == ["paper-done", "close", "outcome"]
    assert (town.own.paper.totals, town.counted.voted) == ((2, 2, 4), Headcount(3, 3))
    town.confirm()
    town.give(town.act("delete", name=town.definition.title))
    town.restart()
    assert (town.own.marks, town.own.paper.totals) == ({}, (2, 2, 4))


def test_receipts_under_a_marks_key_and_under_the_entrys_own_stay_evidence():
    town = Postal()
    lost_online = differs(town, "ada")
    town.mark("ada")
    lost_paper = differs(town, "ada")
    town.wait(DEADLINE)
    town.close()
    town.give(lost_online, lost_paper)
    assert len(town.state.audits[town.definition.e][0].history.differs) == 2


def test_marks_key_must_be_unused_and_is_never_given_to_an_entry():
    town = Postal()
    town.mark("ada")
    taken = public(town.ballot_key("ada"))
    for key in (taken, public(town.ballot_key("cyd")), public(town.login_key("bob")), bytes(32)):
        command = town.marking("bob", key)
        assert town.do(command, at_us=town.now_us) is Outcome.ACT_REFUSED
        assert "the mark's key" in explain_refusal(town.state, command.act, town.now_us)
    assert town.change(Reissue(2, 2, public(signing_key("new", 1)), taken)) is Outcome.KEY_TAKEN
    assert town.tries("paper", number=2) is Outcome.MALFORMED
    for by_name in (mark, lambda _, name: stack(name=name), lambda _, name: done(1, 0, name)):
        assert town.do(by_name(2, town.definition.title)) is Outcome.ACT_REFUSED


def test_a_mark_needs_paper_in_the_definition_and_an_open_election():
    assert Postal(paper_s=0).mark("ada") is Outcome.NO_PAPER
    early = PaperVote()
    early.define()
    early.announce()
    assert early.mark("ada") is Outcome.ELECTION_NOT_OPEN
    early.attest(pb.Attest.KIND_ANNOUNCED)
    early.mark("ada")
    early.give(early.about("close-early"), early.about("annul", reason="Lost"))
    assert (early.mark("bob"), early.own.marks) == (Outcome.ELECTION_ANNULLED, {})
    assert early.state.next_end_us() is None


def test_election_closed_early_awaits_paper_until_the_deadline():
    town = Postal()
    town.give(town.about("close-early"))
    assert town.tries("close-early") is town.cast("ada", [0]) is Outcome.ELECTION_CLOSED
    for name in ("ada", "bob"):
        assert town.mark(name) is town.cast(name, [0]) is Outcome.ACCEPTED
    town.restart()
    town.wait(town.now_us + WAIT_S * SECOND)
    assert town.held.closed
    town.close()
    assert town.audited() == ["announce", "close-early", "paper", "paper", "close", "outcome"]


def test_a_slow_proposer_does_not_close_before_the_end_that_a_fast_one_has_set():
    town = Postal()
    assert town.do(town.about("close-early"), at_us=town.now_us + SECOND) is Outcome.ACCEPTED
    town.give(town.about("paper-done", marks=0, papers=0))
    town.close()
    assert town.audited()[-2] == "close"


@pytest.mark.parametrize("marked", [(), (card_name(CARD),)])
def test_a_meetings_vote_waits_only_if_it_has_marks(marked):
    vote = PaperVote()
    vote.begin()
    assert vote.mark("hal") is vote.mark("cyd") is Outcome.NOT_ENTITLED
    for name in marked:
        vote.mark(name)
    for name in ("ada", "bob", "flo", "gil"):
        vote.cast(name, [0])
    vote.give(vote.about("close-early"))
    vote.restart()
    assert vote.own.awaits_paper is bool(marked)
    for name in marked:
        assert vote.cast(name, [1]) is vote.rekey("dan") is Outcome.ACCEPTED
        vote.give(vote.about("paper-done", marks=1, papers=1))
    SealedElection.close(vote)
    assert vote.audited()[-2] == "close"
    assert vote.own.corrections.rekeyed == len(marked)


@pytest.mark.parametrize("wrong", [{"paper_s": 0}, {"paper_s": 60}, {"weight_unit": "0.1"}])
def test_a_meetings_vote_has_the_paper_and_the_unit_of_its_terms(wrong):
    vote = PaperVote()
    vote.define(**wrong)
    assert vote.try_to_announce() is Outcome.DRAFT_CHANGED


def test_the_terms_may_not_change_between_a_votes_definition_and_its_announcement():
    vote = PaperVote()
    vote.define()
    later = replace(vote.terms, paper=False)
    hashes = {"terms": to_base64(later.digest), "replaces": to_base64(vote.terms.digest)}
    vote.give(vote.act("meeting", later.written, name="agm", **hashes))
    assert vote.try_to_announce() is Outcome.DRAFT_CHANGED


def test_entry_gets_no_login_key_that_a_mark_has():
    town = Postal()
    town.mark("ada")
    mark_key, fresh_key = public(town.ballot_key("ada")), public(signing_key("fresh"))
    assert town.change(Reissue(town.numbers["bob"], 2, mark_key, fresh_key)) is Outcome.KEY_TAKEN


def test_mark_with_a_false_signature_marks_nobody():
    town = Postal()
    command = town.marking("ada")
    command.act.signature = town.marking("bob").act.signature
    assert town.do(command, at_us=town.now_us) is Outcome.ACT_REFUSED
    assert not town.own.marks


def test_entry_whose_paper_is_counted_can_get_new_keys_before_the_board():
    vote = PaperVote()
    vote.begin()
    vote.mark("ada")
    vote.give(vote.about("close-early"))
    assert vote.cast("ada", [0]) is Outcome.ACCEPTED
    vote.give(vote.about("paper-done", marks=1, papers=1))
    new_keys = public(signing_key("new login")), public(signing_key("new ballot"))
    assert vote.change(Reissue(vote.numbers["ada"], 2, *new_keys)) is Outcome.ACCEPTED
