"""Freezes and announcements of sealed elections that are rejected, and the reasons given."""

from dataclasses import replace

import pytest

from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.roll import Reissue
from quorate_record.formats.ballots import head_json
from quorate_record.formats.charter import sign_as_chair
from quorate_record.formats.signed_messages import Head
from quorate_replication.state import limits
from quorate_replication.state.commands.sealed import explain_refusal
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll import freezes
from support.clubs.registrar import keys
from support.sealed import SealedElection
from support.sealed.memory_cluster import ELECTION_ID, ENDS
from support.sealed.secret_vote import CARD, SecretVote
from support.state import actions
from support.state.electorate_state import OwnElection, OwnVote
from support.state.state_commands import NOON, create, register
from unit.replication.state.rejections import rejection_of, why_refused

OTHER_ID = b"o" * 16
TOO_MANY_FREEZES = "the roll is already frozen for the maximum number of elections"


def freeze(town, election_id=ELECTION_ID, head=None):
    head = head or town.state.signed.log.head
    return town.act("freeze", id=to_base64(election_id), roll=head_json(head))


def thaw(town, election_id=ELECTION_ID):
    return town.act("thaw", id=to_base64(election_id))


def announcement(town, election_hash=None):
    signed_hash = to_base64(election_hash or town.definition.e)
    return town.act("announce", town.announcement(), election=signed_hash)


def prepared(kind=SealedElection, **changes):
    """Return an election that is ready for its announcement."""
    town = kind(trustees=2, **changes)
    town.enroll()
    town.freeze()
    town.define()
    town.accept()
    return town


@pytest.fixture(scope="module")
def town():
    return prepared()


# ---------------------------------------------------------------------- freezing and thawing


def test_freeze_needs_the_current_head_of_a_roll_that_is_not_empty(town):
    outdated = freeze(town, OTHER_ID, Head(1, bytes(32)))
    assert rejection_of(town, outdated) is Outcome.ROLL_DIFFERS
    empty = SealedElection(trustees=2)
    assert rejection_of(empty, freeze(empty)) is Outcome.ROLL_DIFFERS


def test_freezes_are_limited(town, monkeypatch):
    monkeypatch.setattr(freezes, "MAX_FREEZES", 1)
    assert why_refused(town, freeze(town, OTHER_ID)) == TOO_MANY_FREEZES


def test_thaw_ends_a_freeze_and_its_id_is_never_used_again():
    town = prepared()
    assert why_refused(town, thaw(town, OTHER_ID)) == "the roll is not frozen for it"
    town.give(thaw(town))
    assert not town.state.freezes
    assert "the roll was frozen for it before" in why_refused(town, freeze(town))
    assert rejection_of(town, announcement(town)) is Outcome.ROLL_DIFFERS


def test_announced_election_is_neither_thawed_nor_announced_again():
    town = prepared()
    town.announce()
    assert why_refused(town, thaw(town)) == "it is announced"
    assert rejection_of(town, announcement(town)) is Outcome.ROLL_DIFFERS


# ---------------------------------------------------------------------- announcing


def test_announcement_must_sign_the_hash_of_its_definition(town):
    assert rejection_of(town, announcement(town, bytes(32))) is Outcome.MALFORMED


def test_announcement_needs_a_title_that_is_a_valid_name(town, monkeypatch):
    monkeypatch.setattr(limits, "MAX_NAME_BYTES", len(town.definition.title) - 1)
    assert rejection_of(town, announcement(town)) is Outcome.MALFORMED


def test_announcement_beyond_the_size_limit_is_malformed(town, monkeypatch):
    monkeypatch.setattr(limits, "MAX_ANNOUNCEMENT_BYTES", len(town.announcement()) - 1)
    assert rejection_of(town, announcement(town)) is Outcome.MALFORMED


def test_announcement_counts_against_the_limit_on_elections(town, monkeypatch):
    monkeypatch.setattr(limits, "MAX_ELECTIONS", 0)
    assert rejection_of(town, announcement(town)) is Outcome.TOO_MANY_ELECTIONS


def test_announcement_needs_a_free_name_and_an_end_in_the_future():
    town = prepared()
    town.now_us = ENDS
    assert rejection_of(town, announcement(town)) is Outcome.END_TIME_PASSED
    town.give(register("ann"), create("ann", town.definition.title))
    assert rejection_of(town, announcement(town)) is Outcome.NAME_TAKEN


def test_announcement_needs_the_head_at_which_the_roll_was_frozen():
    town = prepared(roll=Head(1, bytes(32)))
    assert rejection_of(town, announcement(town)) is Outcome.ROLL_DIFFERS


def test_announcement_is_refused_after_more_reissues_than_its_definition_allows():
    town = prepared(reissues=0)
    town.give(town.roll_batch(Reissue(1, 2, *keys("ada", 2))))
    reason = "1 letters were replaced since the freeze, and the definition allows 0"
    assert why_refused(town, announcement(town)) == reason


def test_announcement_for_members_only_needs_the_read_token():
    town = OwnElection()
    town.enroll()
    town.freeze()
    town.define()
    town.accept()
    for token in (b"", b"x" * 32):
        command = announcement(town)
        command.act.read_token = token
        assert rejection_of(town, command) is Outcome.MALFORMED


# ---------------------------------------------------------------------- a meeting's secret vote


def change_definition(vote, **changes):
    vote.definition = sign_as_chair(replace(vote.definition, **changes), vote.chair)


def test_secret_vote_needs_a_free_freeze_and_an_id_that_was_never_frozen(monkeypatch):
    vote = SecretVote()
    vote.define()
    election_id = vote.definition.election_id
    with monkeypatch.context() as patch:
        patch.setattr(freezes, "MAX_FREEZES", 0)
        assert why_refused(vote, announcement(vote)) == TOO_MANY_FREEZES
    vote.give(freeze(vote, election_id), thaw(vote, election_id))
    assert rejection_of(vote, announcement(vote)) is Outcome.ACT_REFUSED


def test_secret_vote_needs_the_rolls_current_head_even_if_the_same_members_are_entitled():
    vote = SecretVote()
    vote.define()
    vote.give(vote.roll_batch(Reissue(1, 2, *keys("ada", 2))))
    assert rejection_of(vote, announcement(vote)) is Outcome.ROLL_DIFFERS


def test_secret_vote_must_have_the_drafted_rule_for_few_ballots_and_the_charters_keys():
    vote = SecretVote(weighted=True, count_every_ballot=True)
    vote.define()
    honest = vote.definition
    change_definition(vote, small="withhold")
    assert rejection_of(vote, announcement(vote)) is Outcome.DRAFT_CHANGED
    change_definition(vote, small=honest.small, nodes=honest.nodes[:1])
    assert "its keys are not those of the meeting's charter" in why_refused(
        vote, announcement(vote)
    )


class ChairsVote(SecretVote):
    """The chair's key is the only trustee's."""

    def wait(self, at_us):
        if self.charter.has_tellers:  # the terms are made, and not yet stored
            chair = replace(self.charter.trustees[0], signing_key=self.charter.chair)
            self.charter = replace(self.charter, trustees=(chair,))
            self.terms = replace(self.terms, charter=self.charter.written)
        return super().wait(at_us)


def counting_every_ballot(vote):
    """Open a vote, and return an announcement that counts every ballot, whatever its draft says."""
    vote.define(count_every_ballot=True)
    return announcement(vote)


def test_chair_may_count_every_ballot_of_a_silent_draft_only_from_format_10():
    vote = ChairsVote(weighted=True)
    command = counting_every_ballot(vote)
    assert rejection_of(vote, command, version=9) is Outcome.MALFORMED
    vote.announce()


@pytest.mark.parametrize(
    ("kind", "options"), [(SecretVote, {}), (ChairsVote, {"withhold_rare_weights": True})]
)
def test_tellers_and_a_draft_that_withholds_do_not_count_every_ballot(kind, options):
    vote = kind(weighted=True, **options)
    assert rejection_of(vote, counting_every_ballot(vote)) is Outcome.DRAFT_CHANGED


def test_secret_vote_is_rejected_if_the_limit_on_proxies_fell_since_its_opening():
    vote = OwnVote()
    vote.define()
    vote.on_meeting("meeting-revoke", member=vote.numbers["hal"], card=CARD)
    terms = replace(vote.terms, max_proxies=0)
    hashes = {"replaces": to_base64(vote.terms.digest), "terms": to_base64(terms.digest)}
    vote.give(vote.act("meeting", terms.written, name="agm", **hashes))
    assert rejection_of(vote, announcement(vote)) is Outcome.ATTENDANCE_DIFFERS


# ---------------------------------------------------------------------- other explanations


def test_action_that_names_a_sealed_election_by_its_name_is_explained():
    town = prepared()
    town.announce()
    for command in (
        actions.act("close", name=town.definition.title),
        actions.act("disputed", name=town.definition.title, number=1),
    ):
        assert "must name it by its hash" in why_refused(town, command)


def test_action_with_only_one_reason_for_refusal_gets_that_reason(town):
    assert "is not ahead" in why_refused(town, actions.act("clock-back"))


def test_malformed_action_is_explained_by_its_parse_error(town):
    command = town.act("announce", b"{}", election=to_base64(town.definition.e))
    assert "attachment" in explain_refusal(town.state, command.act, NOON)
