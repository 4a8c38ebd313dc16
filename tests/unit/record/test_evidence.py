"""Evidence blames the guilty party and nobody else, whatever an accuser forges."""

from dataclasses import replace
from typing import Any

import pytest

from quorate_proto.signing import merkle
from quorate_proto.signing.encoding import from_json, to_base64, to_json
from quorate_record import evidence
from quorate_record.audit.report import Report
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.crypto.onion import LayerOutput, seal_ballot
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.tally import Opening
from support import second_reader
from support.forgery.forging import Files, closed_election, judged, receipt_for, record
from support.sealed import SealedElection
from support.sealed.people import public
from support.state.actions import FEE


@pytest.fixture(scope="module")
def over() -> SealedElection:
    election = SealedElection()
    election.run()
    return election


def accusation(election: SealedElection, name: str, layer: int) -> evidence.LayerEvidence:
    ballot = election.ballots[name]
    return evidence.LayerEvidence(
        election.definition.e,
        layer,
        election.voters[name],
        ballot.layers[layer - 1],
        ballot.layers[layer],
        ballot.ephemerals[layer - 1],
    )


def verdict(election: SealedElection, files: Files, given: evidence.Evidence) -> Report:
    return run_audit(
        AuditRequest(
            records={"a": record(files, election)},
            e=election.definition.e,
            evidence={"complaint": evidence.write(given)},
        )
    )


@pytest.mark.parametrize("layer", [1, 2, 3])
def test_a_voter_proves_that_a_trustee_replaced_the_ballot(layer: int) -> None:
    election = closed_election()
    for each in range(1, layer):
        election.open(each)
    gone = election.ballots["ada"].layers[layer]
    size = election.definition.entry_bytes(layer)

    def swap(opened: Any) -> Any:
        entries = [bytes(size) if entry == gone else entry for entry in opened.entries]
        return opened._replace(entries=tuple(sorted(entries)))

    election.open(layer, swap)
    files = election.files()

    assert judged(files, election).is_good, "nobody but ada can know"
    assert verdict(election, files, accusation(election, "ada", layer)).parties == [
        f"trustee t{layer}"
    ]
    assert verdict(election, files, accusation(election, "bob", layer)).parties == []


@pytest.mark.long
def test_accusations_against_honest_parties_blame_nobody(over: SealedElection) -> None:
    files, true = over.files(), accusation(over, "ada", 1)
    other_key = true.__class__(**{name: getattr(true, name) for name in true.__slots__})
    rubbish = bytes(over.definition.entry_bytes(1))
    for false in (
        true,
        replace(other_key, after=rubbish),
        replace(true, weight=3),
        replace(true, layer=2),
        replace(true, ephemeral=bytes(32)),
    ):
        assert verdict(over, files, false).parties == []
    last = archive.list_name(1, 1)
    altered = files | {last: files[last][over.definition.entry_bytes(1) :]}
    for name in over.voters:
        assert verdict(over, altered, accusation(over, name, 1)).parties == []


def test_nobody_is_convicted_under_a_name_that_the_accuser_chose(over: SealedElection) -> None:
    """Mallory signs two messages, and forges a definition that names that key t1."""
    mallory, d = over.nodes[0], over.definition
    key = public(mallory)
    t1 = replace(d.trustees[0], signing_key=key)
    nodes = (replace(d.nodes[0], key=bytes([3]) + bytes(31)), *d.nodes[1:])
    forged = replace(d, trustees=(t1, *d.trustees[1:]), nodes=nodes)
    told = [
        signed_messages.accepts(d.election_id, forged.e, 1, deposit) for deposit in (b"a", b"b")
    ]
    given = evidence.EquivocationEvidence(
        (told[0], told[1]),
        (forged.written, forged.written),
        (mallory.sign(told[0]), mallory.sign(told[1])),
        key,
    )
    assert verdict(over, over.files(), given).parties == []


def test_a_deposit_that_somebody_wrote_into_a_copy_blames_nobody(over: SealedElection) -> None:
    pieces = (bytes(32), bytes([1]) * 32)
    files, e = over.files(), over.definition.e
    said: Any = from_json(files[archive.ANNOUNCEMENT])
    said["accepts"][0]["deposit"]["commitments"] = [
        to_base64(signed_messages.commitment(e, 1, place, piece))
        for place, piece in enumerate(pieces, 1)
    ]
    files[archive.ANNOUNCEMENT] = to_json(said)
    assert verdict(over, files, evidence.DepositEvidence(1, pieces)).parties == []


def test_a_merkle_root_matches_an_independent_implementation(over: SealedElection) -> None:
    entries = [row.written for row in over.board_rows]
    for count in range(len(entries) + 1):
        assert merkle.root(entries[:count]) == second_reader.root(entries[:count])


def test_ballots_dropped_as_false_duplicates_blame_the_trustee() -> None:
    """All numbers add up, and only the voter knows that the ballot was not a copy."""
    election = closed_election()
    gone = election.ballots["ada"].layers[1]

    def book_as_copy(opened: LayerOutput) -> LayerOutput:
        entries = tuple(entry for entry in opened.entries if entry != gone)
        if len(entries) == len(opened.entries):
            return opened  # another weight
        return opened._replace(entries=entries, copies=((entries[0], 2),))

    election.open(1, book_as_copy)
    files = election.files()
    assert judged(files, election).is_good
    assert verdict(election, files, accusation(election, "ada", 1)).parties == ["trustee t1"]


def test_a_copied_ballot_neither_counts_nor_shields_a_trustee_who_drops_the_original() -> None:
    election = SealedElection()
    election.begin()
    for name in ("bob", "cyd"):
        election.cast(name, [0])
    original = election.ballots["bob"]
    copied = election.casting("ada", original.cast)  # signed by ada, and of the same weight
    election.give(copied)
    election.close()
    gone = original.layers[1]

    def drop(opened: LayerOutput) -> LayerOutput:
        assert opened.unopened == (original.cast,), "it opens for its owner alone"
        entries = tuple(bytes(len(gone)) if each == gone else each for each in opened.entries)
        return opened._replace(entries=tuple(sorted(entries)))

    election.open(1, drop)
    files = election.files()
    assert judged(files, election).is_good
    assert verdict(election, files, accusation(election, "bob", 1)).parties == ["trustee t1"]


def test_a_second_list_blames_its_trustee(over: SealedElection) -> None:
    """Two accounts for one weight, in two records."""
    files, d = over.files(), over.definition
    name = archive.account_name(1, 1)
    account = replace(Opening.read(files[name]), after=bytes(32))
    message = account.message(d.e, over.board.message(d.e))
    other = replace(account, signature=over.trustees[0].signing.sign(message))
    records = {"a": record(files, over), "b": record(files | {name: other.written}, over)}
    assert run_audit(AuditRequest(records=records, e=d.e)).parties == ["trustee t1"]


def test_dropped_votes_are_compared_with_the_closest_margin() -> None:
    election = closed_election()  # where all have chosen Ann: 14 votes
    gone = [election.ballots[name].layers[3] for name in ("ada", "flo")]

    def drop(opened: LayerOutput) -> LayerOutput:
        entries = [
            b"%d" % at + each[1:] if each in gone else each
            for at, each in enumerate(opened.entries)
        ]
        return opened._replace(entries=tuple(sorted(entries)))

    for layer in (1, 2):
        election.open(layer)
    election.open(3, drop)
    election.count()
    complaints = {name: evidence.write(accusation(election, name, 3)) for name in ("ada", "flo")}
    records = {"a": record(election.files(), election)}
    report = run_audit(AuditRequest(records=records, e=election.definition.e, evidence=complaints))
    assert report.parties == ["trustee t3"]
    assert report.notes[-1] == (
        "Ballots that were dropped, as shown here: 2, worth 4 votes."
        " The closest decision was by 10."
    )


@pytest.mark.long
def test_a_ballot_that_was_sealed_for_another_voter_accuses_nobody() -> None:
    """It does not decrypt for the voter who cast it, so an honest trustee drops it."""
    election = SealedElection()
    election.begin()
    for name in ("bob", "flo"):
        election.cast(name, [0])
    d, bobs = election.definition, public(election.ballot_key("bob"))
    odd = seal_ballot(d, 1, bobs, [[1]], bytes(32))  # ada casts it under ada's key
    heavy = election.ballots["flo"]  # and cyd a copy of one that counts three times
    election.give(election.casting("ada", odd.cast), election.casting("cyd", heavy.cast))
    election.close()
    for layer in (1, 2, 3):
        election.open(layer)
    files = election.files()
    assert judged(files, election).is_good
    for ballot in (odd, heavy):
        for weight in (1, 3):
            given = evidence.LayerEvidence(
                d.e, 1, weight, ballot.layers[0], ballot.layers[1], ballot.ephemerals[0]
            )
            assert verdict(election, files, given).parties == []


def test_a_dropped_ballot_is_worth_one_vote_where_heads_are_counted() -> None:
    question = replace(FEE, weighted=False)
    election = SealedElection({"ada": 40, "bob": 1, "cy": 1}, by_heads=True, questions=(question,))
    election.begin()
    election.cast("bob", [0])
    election.cast("cy", [0])
    receipt = receipt_for(election, "ada", b"a ballot that the board lacks", (2, 3))
    election.close()
    records = {"a": record(election.files(), election)}
    report = run_audit(AuditRequest(records=records, receipts={"ada": receipt.written}))
    assert "dropped, as shown here: 1, worth 1 votes" in report.notes[-1]
