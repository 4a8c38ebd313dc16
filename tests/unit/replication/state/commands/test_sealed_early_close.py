"""Closing a sealed election early: the state machine, the audit and the second reader agree."""

import pytest

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import from_json, to_json
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_replication.state.outcome import Outcome
from support.forgery.forging import about, judged, lines, own
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS, OPENS


def begun(**terms):
    election = SealedElection(**terms)
    election.begin()
    return election


def close_early(election, at_us=None):
    return election.do(election.about("close-early"), at_us=at_us or election.now_us)


def test_early_close_counts_earlier_ballots_and_rejects_later_ones():
    election = begun(close_by_hand=True)
    first, second, *_ = election.voters
    assert election.cast(first, [0]) is Outcome.ACCEPTED
    election.now_us += 1  # the proposer's clock is ahead of the cluster's
    assert close_early(election) is Outcome.ACCEPTED
    election.restart()
    slow_clock = election.casting(second, election.seal(second, [1]).cast)
    assert election.do(slow_clock, at_us=OPENS, by="n2") is Outcome.ELECTION_CLOSED
    assert election.cast(first, [0]) is Outcome.ACCEPTED, "it still gets its receipt"
    assert close_early(election) is Outcome.ELECTION_CLOSED
    assert election.do(election.about("extend", ends=ENDS + 1), at_us=OPENS) is Outcome.ACT_REFUSED

    election.close()  # the former end passes, and closes nothing again
    assert [row.ballot for row in election.board_rows] == [election.ballots[first].cast]
    for layer in (1, 2, 3):
        election.open(layer)
    election.count()
    election.confirm()
    report = judged(election.files(), election)
    assert (report.findings, report.reached) == ([], "final")
    assert any("ended the voting early" in note for note in report.notes)


def test_early_close_needs_a_definition_that_allows_it():
    election = begun()
    assert close_early(election) is Outcome.NOT_BY_HAND
    assert election.cast(next(iter(election.voters)), [0]) is Outcome.ACCEPTED


def test_early_close_is_refused_before_voting_begins_and_after_the_end():
    election = SealedElection(close_by_hand=True)
    for step in (election.enroll, election.freeze, election.define, election.accept):
        step()
    election.announce()
    election.attest(pb.Attest.KIND_ANNOUNCED)
    assert close_early(election) is Outcome.ACT_REFUSED
    assert close_early(election, ENDS) is Outcome.ELECTION_CLOSED


FORGERIES = {
    "unsigned": lambda e: [own(e, "close-early")],
    "twice": lambda e: [about(e, "close-early", OPENS + 2), about(e, "close-early", OPENS + 1)],
    "before the start": lambda e: [about(e, "close-early", OPENS - 1)],
    "at the end": lambda e: [about(e, "close-early", ENDS)],
    "a close before it": lambda e: [about(e, "close-early", OPENS + 1), own(e, "close", OPENS)],
    "reopened": lambda e: [about(e, "close-early", OPENS + 1), about(e, "extend", ends=ENDS + 1)],
}


def with_rows(election, rows):
    files = election.files()
    return judged(files | {archive.ACTIONS: files[archive.ACTIONS] + lines(rows)}, election)


@pytest.mark.parametrize("forgery", FORGERIES)
def test_both_auditors_refuse_an_early_close_that_breaks_the_rules(forgery):
    election = begun(close_by_hand=True)
    assert not with_rows(election, FORGERIES[forgery](election)).is_good


@pytest.mark.parametrize("allowed", [False, True])
def test_both_auditors_refuse_an_early_close_that_the_definition_does_not_allow(allowed):
    election = begun(close_by_hand=allowed)
    rows = [about(election, "close-early"), own(election, "close")]
    assert with_rows(election, rows).is_good is allowed


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"close_by_hand": False, "version": 3}, "must be true"),
        ({"close_by_hand": True}, "must be 3"),
        ({"key_holder": "auditor", "version": 3}, 'must be "officer"'),
        ({"key_holder": "officer", "version": 3}, "the only trustee"),
    ],
)
def test_newer_fields_of_a_definition_have_one_canonical_form(fields, reason):
    usual = from_json(begun().definition.written)
    assert usual["version"] == 1
    with pytest.raises(ValueError, match=reason):
        Definition.read(to_json(usual | fields))
