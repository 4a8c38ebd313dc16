"""The audit report: its checks, its findings, who is at fault, and its text and JSON forms.

**A finding blames only parties whose valid signatures hash everything that it compares.** A false
or missing signature, row or file blames nobody, since anybody can alter a copy. Nor does a record
of another election, since its author chose the names in it.

A report ends with what no record can prove, so that nobody overestimates it.
"""

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from datetime import UTC, datetime
from textwrap import wrap
from typing import NamedTuple

from quorate_counting.display import visible
from quorate_counting.rules import Headcount
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats import part_list
from quorate_record.formats.definition import format_fingerprint
from quorate_record.write_in_review import Accepted


class Finding(NamedTuple):
    """A problem. `where` is the file and the row, `what` describes it, `parties` are at fault."""

    where: str
    what: str
    parties: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Check:
    """A check of `count` items of the kind `what`. `proves` is what follows if all of them pass."""

    what: str
    count: int
    proves: str


@dataclass(frozen=True, slots=True)
class Corrections:
    """The changes that officers have made since announcing an election with an electorate.

    Before the board, a record shows no added or rekeyed entries, and no weights of ballots.
    """

    added: int
    rekeyed: int
    disputed: int
    disputed_weight: int
    notices: tuple[str, ...]

    def __str__(self) -> str:
        return (
            f"Since the announcement: voters added {self.added:,}, codes replaced "
            f"{self.rekeyed:,}, ballots disputed {self.disputed:,}."
        )

    def as_json(self) -> dict[str, object]:
        """Return it as JSON values."""
        return asdict(self) | {"notices": list(self.notices)}


@dataclass(frozen=True, slots=True, kw_only=True)
class PaperReport:
    """The paper ballots of an election. The last three numbers are 0 before the board.

    Attributes:
        marks: the voters who are marked for paper.
        late_marks: those marked after online voting had ended.
        ballots: the marks with a ballot on the board.
        missing: the other marks.
        exposed: the online ballots that are opened with papers, and with too few others to hide
            among.
    """

    marks: int
    late_marks: int
    ballots: int
    missing: int
    exposed: int

    def __str__(self) -> str:
        return (
            f"Paper: voters marked {self.marks:,} (after online voting had ended: "
            f"{self.late_marks:,}), paper ballots {self.ballots:,}, papers missing "
            f"{self.missing:,}."
        )

    @property
    def warning(self) -> str:
        """A warning about the secrecy of online votes, or ""."""
        if not self.exposed:
            return ""
        return (
            "Few voted online beside the papers. Tellers know the papers, so they may work out "
            f"the other votes from the opened ballots. Online ballots at risk: {self.exposed:,}."
        )

    def as_json(self) -> dict[str, object]:
        """Return it as JSON values."""
        return asdict(self)


class ReviewedSpelling(NamedTuple):
    """A text that voters wrote in, and what the review made of it.

    Attributes:
        question: the question's id.
        votes: None in a members' copy.
        shown_votes: `votes` as text, in the election's unit.
        counts_for: a listed choice or a new name; None if the spelling is void.
        unlike: the spelling does not clearly resemble that name.
    """

    question: str
    spelling: str
    votes: int | None
    shown_votes: str
    counts_for: str | None
    unlike: bool

    def __str__(self) -> str:
        # JSON's escapes keep a spelling from posing as the rest of the line.
        spelling = json.dumps(self.spelling, ensure_ascii=False)
        fate = "void" if self.counts_for is None else f"counted for {self.counts_for}"
        warning = ", whose name it does not clearly resemble" if self.unlike else ""
        votes = "" if self.votes is None else f" (votes: {self.shown_votes})"
        return f"{self.question}: {spelling}{votes}: {fate}{warning}"

    def as_json(self) -> dict[str, object]:
        """Return it as JSON values."""
        return {name: value for name, value in self._asdict().items() if name != "shown_votes"}


@dataclass(slots=True)
class Report:
    """The result of an audit.

    Attributes:
        e: the election hash.
        reached: how far the election has progressed.
        anchor: a sentence on whether the record is of the requested election.
        is_anchored: the record is of the requested election.
        is_other: the record is certainly of another election.
        may_be_part: the record has another fingerprint, but a set could have such a part.
        due_us: the deadline for decryption, while it is incomplete.
        results: a sentence for each question.
        outcomes: the same as data, as in the JSON of `quorate election result`.
        corrections: None if the election has no electorate.
        paper: None if it allows no paper ballots.
        uncounted: the marks that the deadline has left without a ballot.
        missing_could_change: by question id, whether papers that are confirmed as missing could
            have changed the outcome; None if the totals do not tell. Empty without any.
        disputed_could_change: the same for disputes.
        write_ins: every spelling, once there is a valid review of them. A members' copy has only
            the accepted ones.
        accepted: that review's decisions.
        is_recounted: the results were counted again from the votes, which a members' copy lacks.
        is_unsigned: the results are not recounted, and rest on a review that no node has signed.
    """

    e: bytes = b""
    title: str = ""
    reached: str = ""
    anchor: str = ""
    is_anchored: bool = False
    is_other: bool = False
    may_be_part: bool = False
    due_us: int = 0
    results: list[str] = field(default_factory=list[str])
    findings: list[Finding] = field(default_factory=list[Finding])
    checks: list[Check] = field(default_factory=list[Check])
    notes: list[str] = field(default_factory=list[str])
    outcomes: list[dict[str, object]] = field(default_factory=list[dict[str, object]])
    corrections: Corrections | None = None
    paper: PaperReport | None = None
    uncounted: Headcount = field(default_factory=Headcount)
    missing_could_change: dict[str, bool | None] = field(default_factory=dict[str, bool | None])
    disputed_could_change: dict[str, bool | None] = field(default_factory=dict[str, bool | None])
    write_ins: list[ReviewedSpelling] = field(default_factory=list[ReviewedSpelling])
    accepted: Accepted = field(default_factory=dict[str, Mapping[str, str]])
    is_recounted: bool = False
    is_unsigned: bool = False

    @property
    def is_good(self) -> bool:
        """Whether there are no findings."""
        return not self.findings

    @property
    def parties(self) -> list[str]:
        """The parties at fault, without repetitions."""
        parties: list[str] = []
        for finding in self.findings:
            parties += finding.parties
        return list(dict.fromkeys(parties))

    @property
    def recount_caveat(self) -> str:
        """Whose word the results rest on, or "" if there are none or they were recounted."""
        if self.is_recounted or not self.results:
            return ""
        signed = _UNSIGNED if self.is_unsigned else "The servers have signed the totals."
        return f"{signed} Only an auditor with the full record can recount them."

    def add_finding(self, where: str, what: str, parties: Iterable[str] = ()) -> None:
        """Record a problem."""
        self.findings.append(Finding(where, what, tuple(parties)))

    def clear_blame(self) -> None:
        """Remove the parties from all findings so far."""
        self.findings = [finding._replace(parties=()) for finding in self.findings]

    def add_check(self, what: str, count: int, proves: str) -> None:
        """Record a check."""
        self.checks.append(Check(what, count, proves))

    def add_note(self, what: str, *, first: bool = False) -> None:
        """Record a note for the reader, once. With `first` it goes to the top."""
        if what in self.notes:
            return
        if first:
            self.notes.insert(0, what)
        else:
            self.notes.append(what)


COLUMNS = 80
"""The width of the report as text."""
_MAX_FINDINGS_SHOWN = 30  # one error can invalidate every row
EXIT_OK = 0
EXIT_FINDINGS = 1
_CHECK_LABELS = {"acts": "actions"}  # JSON keeps the released name
UNKNOWABLE = (
    "that the opened votes are those that were cast",
    "that everybody on the roll exists, and got their letter",
    "that trustees did not open ballots together, earlier or later",
    "that the waiting periods were kept, and that voters checked in time",
    "what a voter's device did with the vote before it was sealed",
)
"""The statements that no record can prove."""
_UNSIGNED = (
    "The totals after the review of write-ins are unsigned until the servers sign the confirmed "
    "result."
)
_MAY_BE_REPLACED = (
    "A key holder could have replaced votes while opening them. Only their voters can notice "
    "that, by checking their own ballots."
)


def exit_status(report: Report) -> int:
    """Return 0 only if the record is of the requested election and has no findings."""
    return EXIT_OK if report.is_good and report.is_anchored else EXIT_FINDINGS


def as_text(report: Report, now_us: int = 0) -> str:
    """Return the report as text. `now_us` is in microseconds since 1970, or 0 if unknown."""
    return "\n".join(_render_lines(report, now_us)) + "\n"


def all_as_text(reports: Sequence[Report], now_us: int) -> str:
    """Return the reports on one election or on a set's parts. The latter end with all verdicts."""
    texts = [as_text(report, now_us) for report in reports]
    if len(reports) > 1:
        verdicts = [f"{report.title or 'Unreadable'}: {verdict(report)}" for report in reports]
        texts.append("\n".join(_render_section("All records", verdicts)).lstrip() + "\n")
    return "\n".join(texts)


def all_as_json(reports: Sequence[Report], now_us: int) -> dict[str, object]:
    """Like `all_as_text`, as JSON values."""
    documents = [as_json(report, now_us) for report in reports]
    if len(reports) == 1:
        return documents[0]
    return {"good": all(report.is_good for report in reports), "parts": documents}


def verdict(report: Report) -> str:
    """Return the conclusion of the report."""
    if report.is_good:
        if report.is_anchored and report.recount_caveat:
            return "Nothing is wrong in this members' copy, but its result is not recounted."
        if report.is_anchored:
            return "Nothing is wrong."
        return "Nothing is wrong in it, but no fingerprint was compared: use --fingerprint."
    count = len(report.findings)
    summary = "1 problem was found" if count == 1 else f"{count} problems were found"
    if report.may_be_part:
        return (
            f"{summary}. This record does not have that fingerprint. If it is one of several "
            f"ballots, their unchanged list of fingerprints ({part_list.SUFFIX}) must be beside it."
        )
    if not report.parties:
        return f"{summary}. Nobody can be blamed: somebody may have altered this copy."
    at_fault = ", ".join(report.parties)
    if report.is_anchored:
        return f"{summary}. At fault: {at_fault}."
    doubt = "No fingerprint was compared, and anybody can make up a record with these names"
    return f"{summary}. At fault, if it is your election: {at_fault}. {doubt}: use --fingerprint."


def overdue(report: Report, now_us: int) -> str:
    """Return a note if the trustees have missed their deadline, or ""."""
    if not report.due_us or now_us <= report.due_us:
        return ""
    return f"Overdue: the ballots were to be opened by {format_utc(report.due_us)}."


def format_utc(time_us: int) -> str:
    """Return a time in microseconds since 1970, to the minute."""
    return f"{datetime.fromtimestamp(time_us // 1_000_000, UTC):%Y-%m-%d %H:%M} UTC"


def as_json(report: Report, now_us: int = 0) -> dict[str, object]:
    """Return the report as JSON values."""
    undecided = [outcome["id"] for outcome in report.outcomes if outcome["decision"] == "undecided"]
    return {
        "anchor": report.anchor,
        "anchored": report.is_anchored,
        "checks": [
            {"count": check.count, "proves": check.proves, "what": check.what}
            for check in report.checks
        ],
        "corrections": report.corrections.as_json() if report.corrections else None,
        "election": to_base64(report.e),
        "findings": [
            {"parties": list(finding.parties), "what": finding.what, "where": finding.where}
            for finding in report.findings
        ],
        "good": report.is_good,
        "notes": _all_notes(report, now_us),
        "outcomes": report.outcomes,
        "paper": report.paper.as_json() if report.paper else None,
        "parties": report.parties,
        "printed": format_fingerprint(report.e) if report.e else "",
        "reached": report.reached,
        "recounted": report.is_recounted,
        "results": report.results,
        "title": report.title,
        "undecided": undecided,
        "uncounted": report.uncounted.voters,
        "uncounted_weight": report.uncounted.weight,
        "missing_could_change": report.missing_could_change,
        "disputed_could_change": report.disputed_could_change,
        "unknowable": list(UNKNOWABLE),
        "unsigned": report.is_unsigned,
        "write_ins": [spelling.as_json() for spelling in report.write_ins],
    }


def dump_json(value: object) -> str:
    """Return JSON for a terminal or a pipe."""
    return json.dumps(value, ensure_ascii=False, indent=2)


def sanitize(text: str) -> str:
    """Replace terminal control characters, since titles and names are untrusted."""
    return visible(text, replacement="\N{REPLACEMENT CHARACTER}")


def _render_lines(report: Report, now_us: int) -> Iterator[str]:
    """Yield the lines of the report as text, with the conclusion last."""
    if report.e:
        yield from wrapped(report.title)
        yield f"Fingerprint: {format_fingerprint(report.e)}"
        yield from wrapped(_as_sentence(report.anchor))
        yield from wrapped(_as_sentence(f"stage: {report.reached}"))
    yield from _render_section(_result_heading(report), report.results)
    yield from _render_section("Review of write-ins", list(map(str, report.write_ins)))
    yield from _render_section("Notes", _all_notes(report, now_us))
    if report.checks:
        yield ""
        yield "Checked" if report.is_good else "Checked, apart from the problems below"
        for check in report.checks:
            what = _CHECK_LABELS.get(check.what, check.what)
            yield from wrapped(f"{check.count:>9,} {what}: {check.proves}", indent=10)
    if report.findings:
        yield ""
        yield "Problems"
        for finding in report.findings[:_MAX_FINDINGS_SHOWN]:
            yield from wrapped(f"- {_describe_finding(finding)}", indent=2)
        omitted = len(report.findings) - _MAX_FINDINGS_SHOWN
        if omitted > 0:
            yield f"- and {omitted:,} more: --json has all of them"
    yield from _render_section("What no record can show", UNKNOWABLE)
    yield ""
    if report.is_good and report.results:
        yield from wrapped(_MAY_BE_REPLACED)
        yield from wrapped(report.recount_caveat)
    yield from wrapped(verdict(report))


def _result_heading(report: Report) -> str:
    if report.is_unsigned:
        return "Result (unsigned, and not recounted)"
    return "Result" if report.is_recounted else "Result (not recounted)"


def _all_notes(report: Report, now_us: int) -> list[str]:
    overdue_note = overdue(report, now_us)
    return [overdue_note, *report.notes] if overdue_note else list(report.notes)


def _render_section(title: str, entries: Sequence[str]) -> Iterator[str]:
    if entries:
        yield ""
        yield title
        for entry in entries:
            yield from wrapped(f"- {entry}", indent=2)


def _describe_finding(finding: Finding) -> str:
    fault = f" At fault: {', '.join(finding.parties)}." if finding.parties else ""
    return f"{finding.where}: {finding.what}.{fault}"


def wrapped(text: str, indent: int = 0) -> list[str]:
    """Return a sanitized text in lines. All but the first are indented."""
    return wrap(sanitize(text), COLUMNS, subsequent_indent=" " * indent, break_on_hyphens=False)


def _as_sentence(text: str) -> str:
    return f"{text[:1].upper()}{text[1:]}."
