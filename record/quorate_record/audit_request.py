"""A complete audit: one or more copies of a record, with evidence, receipts and voter lists.

`run_audit` audits each copy by itself, compares the copies, and then
checks the other files against the first copy of the requested election. With a set's fingerprint,
`audit_files` does that for each part.

Rule 1: evidence blames a party only if the signed files of a record confirm it.
Rule 2: copies of one record must agree. If they differ, those who signed both versions are at
fault. Otherwise nobody is, since anybody can alter a copy.
Rule 3: parties are named as in the requested election, or else as in the first record. A forged
election can give its parties any names.

Nodes keep adding signatures to a file after a majority has signed, and rows to the audit log until
the final attestation. So the comparison ignores the lists of signers, the rows after the last
signed head, and the files that are specific to a copy. But a review of write-ins and a casting vote
decide a result before any node signs them, so those rows must agree too.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import combinations, pairwise
from pathlib import Path
from typing import cast

from quorate_common.files.parsing import decode_text
from quorate_common.files.reading import read_bytes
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
from quorate_record.formats import archive, part_list
from quorate_record.formats.ballots import Receipt
from quorate_record.formats.definition import Definition, format_fingerprint
from quorate_record.formats.part_list import PartList

_PER_COPY_FILES = frozenset({archive.CONTENTS, archive.CERTIFICATES})
_SIGNATURE_FIELDS: Mapping[str, str] = {
    archive.ANNOUNCEMENT: "nodes",
    archive.BOARD: "signatures",
    archive.OUTCOME_SIGNED: "nodes",
    archive.FINAL: "nodes",
}
"""The field that lists the nodes' signatures, for each file that has one."""


def differing_files(first: Record, second: Record) -> Iterator[str]:
    """Yield the names of the files that both copies have and that disagree."""
    signed_rows = min(_count_signed_rows(first), _count_signed_rows(second))
    shared_names = (first.files.keys() & second.files.keys()) - _PER_COPY_FILES
    for name in archive.sort_names(shared_names):
        left = first.files[name]
        right = second.files[name]
        if left == right:
            continue
        if name == archive.ACTIONS:
            agree = left.split(b"\n")[:signed_rows] == right.split(b"\n")[:signed_rows]
        elif name == first.roll_name:  # the roll grows until there is a board
            agree = left.startswith(right) or right.startswith(left)
        else:
            agree = _without_signers(name, left) == _without_signers(name, right)
        if not agree:
            yield name


def _count_signed_rows(record: Record) -> int:
    """Return the length of the audit log at the last head that nodes signed."""
    if rows := record.final_rows():
        return len(rows)
    if record.outcome is not None:
        return record.outcome.actions.count
    return 0 if record.board is None else record.board.actions.count


def _without_signers(name: str, written: bytes) -> object:
    """Return a file's content without the nodes' signatures."""
    try:
        document = from_json(written)
    except ValueError:
        return written
    if name not in _SIGNATURE_FIELDS or not isinstance(document, dict):
        return written
    fields = cast("dict[str, object]", document)
    return {key: value for key, value in fields.items() if key != _SIGNATURE_FIELDS[name]}


@dataclass(frozen=True, kw_only=True)
class AuditRequest:
    """The input of an audit. Each mapping holds file contents by file name.

    Attributes:
        records: the copies of the record; at least one.
        e: the election hash or its printed prefix, which `audit` takes as its trust anchor.
        ca: the hash of the CA's key, a weaker trust anchor.
        letters: the registrar's lists of voters (CSV).
        evidence: the files of evidence.
        receipts: the receipts of ballots that should be on the board.
    """

    records: Mapping[str, bytes]
    e: bytes = b""
    ca: bytes = b""
    letters: Mapping[str, bytes] = field(default_factory=dict[str, bytes])
    evidence: Mapping[str, bytes] = field(default_factory=dict[str, bytes])
    receipts: Mapping[str, bytes] = field(default_factory=dict[str, bytes])


def audit_files(request: AuditRequest, progress: Progress | None = None) -> list[Report]:
    """Return a report for each election among the records: one, unless they are parts of a set.

    The names of the records are paths, beside which the set's list is looked for.
    Raises ValueError.
    """
    records = {
        name: written
        for name, written in request.records.items()
        if Path(name).suffix != part_list.SUFFIX
    }
    if not records:
        raise ValueError(f"name the records too, whose names end with {archive.SUFFIX}")
    parts = _find_part_list(list(map(Path, request.records)), request.e)
    if parts is None:
        return [run_audit(replace(request, records=records), progress)]

    copies_by_hash = dict[bytes, dict[str, bytes]]()
    for name, written in records.items():
        copies_by_hash.setdefault(_election_hash(written), {})[name] = written
    if request.letters and len(copies_by_hash) > 1:
        raise ValueError("each ballot has its own list of voters; give --roll with one record")
    reports = list[Report]()
    for election_hash, copies in copies_by_hash.items():
        if election_hash not in parts.hashes:
            reports.append(run_audit(replace(request, records=copies), progress))
            continue
        report = run_audit(replace(request, records=copies, e=election_hash), progress)
        report.anchor = (
            f"this is ballot {parts.hashes.index(election_hash) + 1} of {len(parts.hashes)} in the "
            f"election that you named: {format_fingerprint(parts.hash)}"
        )
        reports.append(report)
    return reports


def _find_part_list(files: Sequence[Path], fingerprint: bytes) -> PartList | None:
    """Return the list with this fingerprint from the files' folders.

    Its name does not matter, since browsers rename downloads, and no other list has that hash.
    """
    for folder in {file.parent for file in files}:
        for path in filter(Path.is_file, folder.glob(f"*{part_list.SUFFIX}")):
            with suppress(OSError, ValueError):
                parts = PartList.read(read_bytes(path, part_list.MAX_BYTES))
                if parts.has_fingerprint(fingerprint):
                    return parts
    return None


def _election_hash(written: bytes) -> bytes:
    """Return the hash of a record's definition, or b"" if the audit will find it unreadable."""
    try:
        return Definition.read(archive.read(written)[archive.DEFINITION]).e
    except (KeyError, ValueError):
        return b""


def run_audit(request: AuditRequest, progress: Progress | None = None) -> Report:
    """Return the report on the first record, with the findings from all other files.

    A full record comes before a members' copy, since only it can be recounted.
    """
    reports: dict[str, Report] = {}
    records: dict[str, Record] = {}
    copies = sorted(request.records.items(), key=lambda copy: archive.is_members_copy(copy[1]))
    for name, written in copies:
        reports[name], record = _audit_archive(name, written, request, progress)
        if record is not None:
            records[name] = record
    trusted = _select_trusted(records, reports)

    first_name, *other_names = reports
    combined = reports[first_name]
    for name in other_names:
        report = reports[name]
        if name not in trusted:
            report.clear_blame()
        for finding in report.findings:
            combined.add_finding(f"{name}: {finding.where}", finding.what, finding.parties)

    _compare_records(records, trusted, combined)
    if trusted:
        record = next(iter(trusted.values()))
        _check_evidence(request, record, combined)
        for name, written in request.letters.items():
            _compare_voter_list(name, written, record, combined)
    return combined


def _select_trusted(
    records: Mapping[str, Record], reports: Mapping[str, Report]
) -> dict[str, Record]:
    """Return the records whose parties' names can be trusted (rule 3).

    These are the first record that is not known to be of another election, and its copies.
    """
    requested = {name: record for name, record in records.items() if not reports[name].is_other}
    if not requested:
        return {}
    definition = next(iter(requested.values())).definition
    return {name: record for name, record in requested.items() if record.definition == definition}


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


def _compare_records(
    records: Mapping[str, Record], trusted: Mapping[str, Record], report: Report
) -> None:
    """Report the differences between the records, and who signed both versions."""
    for evidence in find_equivocations(list(records.values())):
        for record in trusted.values():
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
    # Every pair, since an earlier copy without a decision agrees with both versions of it.
    for (name, record), (other_name, other) in combinations(records.items(), 2):
        if record.definition == other.definition:
            _compare_decisions(name, record, other_name, other, report)


def _compare_decisions(
    name: str, record: Record, other_name: str, other: Record, report: Report
) -> None:
    """Report the officers' decisions on a result that differ between two copies."""
    decisions = _list_decisions(record)
    other_decisions = _list_decisions(other)
    for what in decisions | other_decisions:
        if decisions.get(what) == other_decisions.get(what):
            continue
        # A copy that lacks a decision may be from before it, unless that copy is confirmed.
        is_pending = what not in decisions and not _is_confirmed(record)
        is_pending_in_other = what not in other_decisions and not _is_confirmed(other)
        if is_pending:
            report.add_note(f"{other_name} has a {what}, which {name} does not have yet.")
        elif not is_pending_in_other:
            where = f"{other_name}: {archive.ACTIONS}"
            report.add_finding(where, f"the {what} differs from that in {name}")


def _list_decisions(record: Record) -> dict[str, Mapping[str, object]]:
    """Return the fields of the review of write-ins and of each casting vote, by description."""
    decisions = dict[str, Mapping[str, object]]()
    for row in record.actions:
        if not row.is_about(record.definition.e):
            continue
        if row.what == "write-ins":
            decisions.setdefault("review of write-ins", row.payload)
        elif row.what == "casting-vote":
            what = f"casting vote on the question {row.payload.get('question')!r}"
            decisions.setdefault(what, row.payload)
    return decisions


def _is_confirmed(record: Record) -> bool:
    election_hash = record.definition.e
    return any(row.what == "confirm" and row.is_about(election_hash) for row in record.actions)


def _check_evidence(request: AuditRequest, record: Record, report: Report) -> None:
    """Report what each file of evidence and each receipt proves, and the total of lost votes."""
    dropped: set[tuple[bytes, int]] = set()  # two files may show the same ballot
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


def _compare_voter_list(name: str, written: bytes, record: Record, report: Report) -> None:
    """Report the differences between a registrar's list of voters and the record's roll."""
    try:
        voter_list = roll.read_voter_list(decode_text(written))
    except ValueError as error:
        report.add_finding(name, str(error))
        return
    for difference in roll.list_differences(record.persons(), voter_list):
        report.add_finding(name, difference)

    # The roll has only salted hashes, so a name can be compared only with its salt.
    on_roll = [voter_list[number] for number in record.people if number in voter_list]
    with_salt = [voter for voter in on_roll if voter.salt]
    report.add_check("people", len(with_salt), f"the same on the roll as in {name}")
    unsalted = [voter for voter in voter_list.values() if voter.name and not voter.salt]
    if unsalted:
        report.add_note(
            f"{name} has {len(unsalted):,} names without a salt: nobody can compare them."
        )
    erased = [voter for voter in on_roll if voter.is_erased]
    if erased:
        report.add_note(f"Numbers on the roll whose names are erased in {name}: {len(erased):,}.")


def _dropped_ballots(evidence: Evidence, record: Record) -> set[tuple[bytes, int]]:
    """Return an identifier and the weight of the dropped ballot that evidence shows, if any."""
    if isinstance(evidence, LayerEvidence):
        return {(evidence.after, evidence.weight)}  # `after` is the ballot that the output lacks
    if isinstance(evidence, ReceiptEvidence):
        person = record.voters_by_key().get(evidence.receipt.key)
        for number, entry in record.people.items():
            if entry is person:
                weight = record.definition.ballot_weight(number, entry.weight)
                return {(evidence.receipt.key, weight)}
    return set()


def _read_evidence(request: AuditRequest, report: Report) -> Iterator[tuple[str, Evidence]]:
    """Yield the evidence and the receipts by file name, and note the files that are unreadable."""
    for name, written in (*request.evidence.items(), *request.receipts.items()):
        try:
            if name in request.evidence:
                yield name, parse_evidence(written)
            else:
                yield name, ReceiptEvidence(Receipt.from_bytes(written))
        except ValueError as error:
            report.add_note(f"{name} proves no fault: it can't be read ({error}).")
