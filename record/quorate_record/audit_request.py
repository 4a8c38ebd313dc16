"""A complete audit: one or more copies of a record, with evidence, receipts and voter lists.

Rule 1: evidence blames a party only if the signed files of a record confirm it.
Rule 2: copies of one record must agree. If they differ, those who signed both versions are at
fault. Otherwise nobody is, since anybody can alter a copy.
Rule 3: parties are named as in the requested election, or else as in the first record. A forged
election can give its parties any names.

Nodes keep adding signatures to a file after a majority has signed, and rows to the audit log until
the final attestation. So the comparison ignores the lists of signers, the rows after the last
signed head, and the files that are specific to a copy.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from itertools import pairwise
from typing import cast

from quorate_proto.signing.encoding import from_json
from quorate_record.audit import roll
from quorate_record.audit.audit import Progress, audit
from quorate_record.audit.outcome import describe_closest_margin
from quorate_record.audit.reader import Record
from quorate_record.audit.report import Report
from quorate_record.evidence import (
    Evidence,
    LayerEvidence,
    ReceiptEvidence,
    find_equivocations,
    verify_evidence,
)
from quorate_record.evidence import read as parse_evidence
from quorate_record.formats import archive
from quorate_record.formats.ballots import Receipt

_PER_COPY_FILES = frozenset({archive.CONTENTS, archive.CERTIFICATES})
_SIGNATURE_FIELDS: Mapping[str, str] = {
    archive.ANNOUNCEMENT: "nodes",
    archive.BOARD: "signatures",
    archive.OUTCOME_SIGNED: "nodes",
    archive.FINAL: "nodes",
}
"""The field that lists the nodes' signatures, for each file that has one."""


def differing_files(here: Record, there: Record) -> Iterator[str]:
    """Yield the names of the files that both copies have and that disagree."""
    rows = min(_signed_rows(here), _signed_rows(there))
    for name in archive.sort_names(here.files.keys() & there.files.keys() - _PER_COPY_FILES):
        one = here.files[name]
        other = there.files[name]
        if name == archive.ACTIONS:
            same = one.split(b"\n")[:rows] == other.split(b"\n")[:rows]
        elif name == here.roll_name:  # it grows until the board
            same = one.startswith(other) or other.startswith(one)
        else:
            same = one == other or _without_signers(name, one) == _without_signers(name, other)
        if not same:
            yield name


def _signed_rows(record: Record) -> int:
    """Return the length of the audit log at the last head that nodes signed."""
    if rows := record.final_rows():
        return len(rows)
    if record.outcome is not None:
        return record.outcome.actions.count
    return 0 if record.board is None else record.board.actions.count


def _without_signers(name: str, written: bytes) -> object:
    """Return a file's content without the nodes' signatures."""
    try:
        members = from_json(written)
    except ValueError:
        return written
    if name not in _SIGNATURE_FIELDS or not isinstance(members, dict):
        return written
    payload = cast("dict[str, object]", members)
    return {member: value for member, value in payload.items() if member != _SIGNATURE_FIELDS[name]}


@dataclass(frozen=True, kw_only=True)
class AuditRequest:
    """The input of an audit. Each mapping holds file contents by file name.

    `records` has at least one entry. `e` and `ca` are the trust anchors of `audit`. `letters` are
    the registrar's lists (CSV).
    """

    records: Mapping[str, bytes]
    e: bytes = b""
    ca: bytes = b""
    letters: Mapping[str, bytes] = field(default_factory=dict[str, bytes])
    evidence: Mapping[str, bytes] = field(default_factory=dict[str, bytes])
    receipts: Mapping[str, bytes] = field(default_factory=dict[str, bytes])


def run_audit(request: AuditRequest, progress: Progress | None = None) -> Report:
    """Return the report on the first record, with the findings from all other files."""
    reports: dict[str, Report] = {}
    records: dict[str, Record] = {}
    for name, written in request.records.items():
        reports[name], record = _audit_archive(name, written, request, progress)
        if record is not None:
            records[name] = record
    known = _attributable(records, reports)
    first, *others = reports.values()
    for name, other in zip(list(reports)[1:], others, strict=True):
        if name not in known:
            other.clear_blame()
        for found in other.findings:
            first.add_finding(f"{name}: {found.where}", found.what, found.parties)
    _compare(records, known, first)
    if known:
        _check_attachments(request, next(iter(known.values())), first)
    return first


def _attributable(
    records: Mapping[str, Record], reports: Mapping[str, Report]
) -> dict[str, Record]:
    """Return the records whose parties' names can be trusted (rule 3)."""
    asked_for = {name: record for name, record in records.items() if not reports[name].is_other}
    definitions = [record.definition for record in asked_for.values()]
    return {
        name: record for name, record in asked_for.items() if record.definition == definitions[0]
    }


def _audit_archive(
    name: str, written: bytes, request: AuditRequest, progress: Progress | None
) -> tuple[Report, Record | None]:
    try:
        files = archive.read(written)
    except ValueError as error:
        report = Report()
        report.add_finding(name, f"is not a record: {error}")
        return report, None
    return audit(files, e=request.e, ca=request.ca, progress=progress)


def _compare(records: Mapping[str, Record], known: Mapping[str, Record], report: Report) -> None:
    """Report the differences between the records, and who signed both versions."""
    for evidence in find_equivocations(list(records.values())):
        for record in known.values():
            verdict = verify_evidence(evidence, record)
            if verdict.parties:
                report.add_finding("the records together", verdict.reason, verdict.parties)
                break
    for (name, record), (other_name, other) in pairwise(records.items()):
        if record.definition != other.definition:
            report.add_finding(other_name, f"is of a different election than {name}")
            continue
        for file in differing_files(record, other):
            report.add_finding(f"{other_name}: {file}", f"differs from that in {name}")


def _check_attachments(request: AuditRequest, record: Record, report: Report) -> None:
    dropped: set[tuple[bytes, int]] = set()
    for name, evidence in _read_evidence(request, report):
        verdict = verify_evidence(evidence, record)
        if verdict.parties:
            report.add_finding(name, verdict.reason, verdict.parties)
            dropped |= _dropped_ballots(evidence, record)
        else:
            report.add_note(f"{name} proves no fault: {verdict.reason}.")
    if dropped:
        votes = record.definition.format_weight(sum(weight for _, weight in dropped))
        report.add_note(
            f"Ballots that were dropped, as shown here: {len(dropped)}, worth {votes} votes."
            + describe_closest_margin(record)
        )
    for name, written in request.letters.items():
        try:
            listed = roll.read_voter_list(written.decode())
        except ValueError as error:
            report.add_finding(name, str(error))
            continue
        for difference in roll.list_differences(record.persons(), listed):
            report.add_finding(name, difference)
        salted = sum(number in listed and bool(listed[number].salt) for number in record.people)
        report.add_check("people", salted, f"the same on the roll as in {name}")
        if bare := sum(bool(each.name) and not each.salt for each in listed.values()):
            report.add_note(f"{name} has {bare:,} names without a salt: nobody can compare them.")
        if erased := sum(number in listed and listed[number].is_erased for number in record.people):
            report.add_note(f"Numbers on the roll whose names are erased in {name}: {erased:,}.")


def _dropped_ballots(evidence: Evidence, record: Record) -> set[tuple[bytes, int]]:
    """Return an identifier and the weight of the dropped ballot that evidence shows, if any."""
    if isinstance(evidence, LayerEvidence):
        return {(evidence.after, evidence.weight)}
    if isinstance(evidence, ReceiptEvidence):
        person = record.voters_by_key().get(evidence.receipt.key)
        return set() if person is None else {(evidence.receipt.key, person.weight)}
    return set()


def _read_evidence(request: AuditRequest, report: Report) -> Iterator[tuple[str, Evidence]]:
    for name, written in (*request.evidence.items(), *request.receipts.items()):
        try:
            if name in request.evidence:
                yield name, parse_evidence(written)
            else:
                yield name, ReceiptEvidence(Receipt.from_bytes(written))
        except ValueError as error:
            report.add_note(f"{name} proves no fault: it can't be read ({error}).")
