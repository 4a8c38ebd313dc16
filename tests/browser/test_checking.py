"""What an open page says of a published record: the same as `quorate verify` and the audit."""

import random
from collections.abc import Mapping
from dataclasses import replace
from typing import Any, cast

import pytest

from quorate_record import evidence
from quorate_record.audit.audit import audit
from quorate_record.crypto.onion import LayerOutput
from quorate_record.evidence import verify_evidence
from quorate_record.formats import archive, signed_messages, tally
from quorate_record.formats.definition import Definition
from quorate_record.voters.ballot_file import BallotFile
from quorate_record.voters.verify import complaint as complaint_of
from support import trust
from support.browsers.booth import Booth, BoothError
from support.forgery import tampering
from support.forgery.forging import closed_election, lines, receipt_of, record, sign_board
from support.sealed import SealedElection
from support.sealed.people import public, seed
from support.trust.stages import E, stage

pytestmark = pytest.mark.long

CHECK = """
const ballot = given.file ? await t.readBallotFile(given.file) : null;
return t.checkRecord(given.record, ballot, given.number);
"""


def file_of(election: SealedElection, name: str, vote: list[int], **more: Any) -> BallotFile:
    """Return the file of somebody who voted in a town's election."""
    key, sealed = election.ballot_key(name), election.seal(name, vote)
    message = signed_messages.ballot(election.definition.e, public(key), sealed.cast)
    return BallotFile(
        election.definition,
        election.numbers[name],
        election.voters[name],
        public(key),
        (vote,),
        seed("ballot", name, (vote,)),
        key.sign(message),
        **more,
    )


def check(booth: Booth, election: SealedElection, file: BallotFile) -> dict[str, Any]:
    made: dict[str, Any] = booth.run(
        CHECK, record=record(election.files(), election), file=file.written, number=file.number
    )
    return made


def states(verdict: Mapping[str, Any]) -> dict[str, str]:
    return {look["what"]: look["state"] for look in verdict["checks"]}


def tiny(name: str) -> BallotFile:
    """Return the file of a voter of the small election."""
    found = next(each for each in trust.vectors()["ballots"] if each["name"] == name)
    key, own, signature = (bytes.fromhex(found[each]) for each in ("key", "seed", "signature"))
    definition = Definition.read(trust.member(archive.DEFINITION))
    vote = tuple(found["vote"])
    return BallotFile(definition, found["number"], found["weight"], key, vote, own, signature)


# ---------------------------------------------------------------------- an honest election


def test_a_voter_finds_her_ballot_in_every_list_and_her_vote_as_it_counts(booth: Booth) -> None:
    for name in ("ada", "erin", "frank"):
        file = tiny(name)
        verdict = booth.run(CHECK, record=trust.record(), file=file.written, number=file.number)
        assert (verdict["reached"], verdict["findings"], verdict["e"]) == ("final", [], E)
        assert set(states(verdict).values()) == {"found"}
        assert list(states(verdict)) == ["key", "board", "layer-1", "layer-2", "vote"]
        assert (verdict["vote"], verdict["evidence"]) == (list(file.answers), None)
        assert verdict["tracker"] == file.sealed().tracker


def test_at_each_step_the_rest_is_not_there_yet(booth: Booth) -> None:
    file = tiny("ada")
    for layers in range(3):
        written = tampering.packed(stage(layers), E)
        verdict = booth.run(CHECK, record=written, file=file.written, number=file.number)
        assert verdict["reached"] == (f"layer-{layers}" if layers else "board")
        assert verdict["findings"] == []
        assert list(states(verdict).values()) == ["found"] * (2 + layers) + ["not-yet"] * (
            3 - layers
        )
        assert (verdict["vote"], verdict["tracker"]) == (None, "")


def test_a_page_goes_on_while_a_worker_checks(booth: Booth) -> None:
    election = SealedElection()
    election.run({"ada": ([0],)})
    file = file_of(election, "ada", [0])
    verdict, parts = booth.run(
        """
        const parts = [];
        const heard = (part, what) => parts.push([part, what]);
        const verdict = await t.runInWorker({ task: "ballot", ...given }, heard);
        return [verdict, parts];
        """,
        record=record(election.files(), election),
        file=file.written,
        number=file.number,
    )
    assert (verdict["reached"], verdict["findings"], verdict["vote"]) == ("final", [], [[0]])
    assert [part for part, _ in parts] == sorted(part for part, _ in parts)
    assert parts[-1] == [1, "final"]
    assert {"board", "layer-1", "layer-2", "layer-3", "outcome"} <= {what for _, what in parts}


def test_what_is_no_record_or_another_ones_is_told(booth: Booth) -> None:
    with pytest.raises(BoothError) as caught:
        booth.run("return t.runInWorker({ task: 'election', record: new Uint8Array(1024) });")
    assert caught.value.code == "record-unreadable"
    stranger = file_of(closed_election(), "ada", [0])
    with pytest.raises(BoothError) as caught:
        booth.run(CHECK, record=trust.record(), file=stranger.written, number=1)
    assert caught.value.code == "record-other"


def test_who_did_not_vote_learns_whether_somebody_did_in_her_name(booth: Booth) -> None:
    look = "return (await t.checkRecord(given.record, null, given.number)).checks;"
    assert booth.run(look, record=trust.record(), number=5) == [
        {"what": "nobody", "state": "missing"}
    ]
    election = SealedElection()
    election.begin()
    election.cast("ada", [0])
    election.close()
    written = record(election.files(), election)
    assert booth.run(look, record=written, number=2) == [{"what": "nobody", "state": "found"}]
    with pytest.raises(BoothError, match="Nobody on the list of voters has number 99"):
        booth.run(look, record=written, number=99)


def test_ballots_of_a_small_class_stay_sealed(booth: Booth) -> None:
    election = SealedElection(small="withhold", min_cast=4)
    election.run({"flo": ([0],)})
    verdict = check(booth, election, file_of(election, "flo", [0]))
    assert (verdict["reached"], verdict["findings"]) == ("final", [])
    assert states(verdict) == {"key": "found", "board": "found", "withheld": "found"}


# ---------------------------------------------------------------------- who is at fault


@pytest.mark.parametrize("layer", [1, 2, 3])
def test_a_trustee_who_exchanges_a_ballot_is_named_with_evidence(booth: Booth, layer: int) -> None:
    """The audit finds nothing: only the voter can."""
    election = closed_election()
    file, forged = file_of(election, "ada", [0]), election.seal("bob", [1]).layers[layer]

    def exchange(opened: LayerOutput) -> LayerOutput:
        own = file.sealed().layers[layer]
        others = (forged if entry == own else entry for entry in opened.entries)
        return opened._replace(entries=tuple(sorted(others)))

    for each in (1, 2, 3):
        election.open(each, exchange if each == layer else lambda opened: opened)
    verdict = check(booth, election, file)

    report, book = audit(archive.read(record(election.files(), election)), e=election.definition.e)
    assert report.is_good
    assert book is not None
    assert [(flaw["code"], flaw["who"]) for flaw in verdict["findings"]] == [
        ("ballot-dropped", [f"t{layer}"])
    ]
    complaint = complaint_of(file, book)
    assert complaint is not None
    assert verdict["evidence"] == evidence.write(complaint.evidence)
    assert verify_evidence(evidence.read(verdict["evidence"]), book).parties == (
        f"trustee t{layer}",
    )


def test_nodes_that_signed_for_a_ballot_and_for_a_board_without_it_are_named(booth: Booth) -> None:
    election = closed_election()
    file = replace(file_of(election, "ada", [0]), receipt=receipt_of(election, "ada", [2, 3]))
    rows = lines(row.written for row in election.board_rows[1:])
    files = sign_board(election, election.files() | {archive.BOARD_ROWS: rows}, [1, 2])
    written = record(files, election)
    verdict = booth.run(CHECK, record=written, file=file.written, number=1)
    assert states(verdict) == {"key": "found", "board": "missing"}
    assert [(flaw["code"], flaw["who"]) for flaw in verdict["findings"]] == [
        ("ballot-not-on-board", ["n2"])
    ]
    _, book = audit(archive.read(written))
    assert book is not None
    assert verify_evidence(evidence.read(verdict["evidence"]), book).parties == ("node n2",)


# ---------------------------------------------------------------------- altered copies


LEFT_TO_AUDIT = "certificates.json"


@pytest.mark.randomized
def test_an_altered_copy_is_found_and_accuses_nobody(booth: Booth) -> None:
    """A few of over a thousand alterations, which the seed chooses."""
    files = archive.read(trust.record())
    _, book = audit(files)
    assert book is not None
    lengths = {archive.list_name(*at): book.definition.entry_bytes(at[0]) for at in book.lists}
    altered = [*tampering.every_field(files), *tampering.every_entry(files, lengths)]
    chosen = random.sample([each for each in altered if not each.how.startswith(LEFT_TO_AUDIT)], 30)
    found = booth.run(
        """
        const ballot = await t.readBallotFile(given.file);
        const said = [];
        for (const record of given.records) {
          said.push(await t.checkRecord(record, ballot, 5).catch((flaw) => flaw.code));
        }
        return said;
        """,
        file=tiny("ada").written,
        records=[tampering.packed(each.files, E) for each in chosen],
    )
    for each, verdict in zip(chosen, found, strict=True):
        if isinstance(verdict, dict):
            said = cast("dict[str, Any]", verdict)
            assert said["findings"] or said["reached"] != "final", each.how
            assert not any(flaw["who"] for flaw in said["findings"]), each.how
            assert "missing" not in states(said).values(), each.how


def test_a_file_that_is_missing_is_found(booth: Booth) -> None:
    """But certificates, which are left to the audit, and the last word, which may yet come."""
    files = archive.read(trust.record())
    left = (archive.CONTENTS, archive.CERTIFICATES, archive.FINAL, archive.DEFINITION)
    gone = [name for name in files if name not in left]
    records = [tampering.packed({n: files[n] for n in files if n != name}, E) for name in gone]
    found = booth.run(
        "return Promise.all(given.records.map((each) => t.checkRecord(each, null, 5)"
        ".then(({ findings }) => findings.length, (flaw) => flaw.code)));",
        records=records,
    )
    assert all(found), dict(zip(gone, found, strict=True))


def test_a_ballot_that_was_sealed_for_another_weight_is_no_trustees_fault(booth: Booth) -> None:
    """Who told her the weight lied: the first trustee can't open it."""
    election = SealedElection()
    election.begin()
    election.voters["ada"] = 3
    file = file_of(election, "ada", [0])
    election.give(election.casting("ada", file.sealed().cast))
    election.cast("bob", [0])
    election.close()
    election.open(1)
    verdict = check(booth, election, file)
    assert [(flaw["code"], flaw["who"]) for flaw in verdict["findings"]] == [("weight-other", [])]
    assert (states(verdict)["layer-1"], verdict["evidence"]) == ("missing", None)


@pytest.mark.randomized
def test_whatever_bytes_come_there_is_a_verdict_or_an_error(booth: Booth) -> None:
    records = [bytearray(trust.record()) for _ in range(40)]
    for each in records:
        for at in random.sample(range(len(each)), 3):
            each[at] ^= 0x42
    found = booth.run(
        """
        const codes = [];
        for (const record of given.records) {
          const { reached, code } = await t.verifyElection(record).catch((flaw) => flaw);
          codes.push(reached ?? code ?? "");
        }
        return codes;
        """,
        records=[bytes(each) for each in records],
    )
    assert all(found)


def test_a_voter_notices_a_signed_outcome_that_the_list_does_not_give(booth, monkeypatch) -> None:
    def miscount(*given, count=tally.count):
        result = count(*given)
        return replace(result, counts=(result.counts[0] + 1, *result.counts[1:]))

    monkeypatch.setattr(tally, "count", miscount)
    election = SealedElection()
    election.run({"ada": ([0],)})
    verdict = check(booth, election, file_of(election, "ada", [0]))
    assert [each["code"] for each in verdict["findings"]] == ["count-wrong"]
