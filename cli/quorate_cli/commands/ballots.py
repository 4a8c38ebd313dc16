"""`quorate ballots`: cast bundles of ballots that were filled in elsewhere."""

from collections.abc import Callable, Generator, Mapping, Sequence
from contextlib import contextmanager, nullcontext
from pathlib import Path
from typing import Annotated, NamedTuple, cast

import typer

from quorate_cli.options.common import Settings, file_argument, with_settings
from quorate_cli.options.prompts import resolve_voter_name
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.outcomes import (
    MESSAGES,
    CommandInterrupted,
    Deleted,
    Rejected,
    RetryableError,
)
from quorate_cli.output.progress import count_progress
from quorate_client import (
    Ballot,
    CastBallot,
    CastBallotOutcome,
    CastSealedBallotOutcome,
    CheckBallotOutcome,
    Client,
    Credential,
    Envelope,
    LocalError,
    NotDone,
    NotFound,
    SealedCast,
    Unknown,
    Vote,
    VoterKey,
    reading_with,
)
from quorate_client.files.io import write_file
from quorate_client.sealed.files import read_sealed_ballot
from quorate_office.bundle import (
    MAX_BUNDLE_BYTES,
    BundleLog,
    Line,
    PlainLine,
    SealedLine,
    open_bundle_log,
    read_bundle,
)
from quorate_proto.signing.confusables import spellings

GOOD = {"COUNTED", "ACCEPTED"}
_CHECKED = {
    CheckBallotOutcome.COUNTED: CastBallotOutcome.COUNTED,
    CheckBallotOutcome.ELECTION_DELETED: CastBallotOutcome.ELECTION_DELETED,
}

app = typer.Typer(help="Cast many ballots at once, such as those of a polling station.")

BundleArgument = Annotated[
    Path, file_argument("BUNDLE", "The bundle: a file with one ballot on each line.")
]


@app.command("cast")
@with_settings
def cast_all(settings: Settings, bundle: BundleArgument) -> None:
    """Cast every ballot in a bundle exactly once.

    Each outcome is written to BUNDLE.cast, which contains no choices. After an interruption, run
    the same command to continue. Exits with 0 if all ballots are counted, with 3 if some were
    rejected, and with 8 if their election's ballots were deleted.

    A line may have a "code" or a "token" instead of the "key" file, and a "vote" (the answers to
    all questions) instead of the "choice". `quorate ballots collect` writes the lines for sealed
    ballots. Each line is a JSON object:

    {"election": "lunch", "voter": "ada", "key": "ada.pem", "choice": "pizza"}

    Example: quorate ballots cast station-7.jsonl
    """
    content, lines = read_bundle(bundle)
    keys = _keys(settings, lines)
    command = command_line("quorate", "ballots", "cast", str(bundle), *settings.flags())
    with settings.client() as client, open_bundle_log(bundle, content, len(lines)) as log:
        left = [(line, each) for line, each in zip(lines, log.ids, strict=True)]
        left = [each for each in left if each[0].line not in log.answered]
        with (
            _retry_hint(command, log),
            count_progress("ballots", len(lines), shown=not settings.json) as progress,
        ):
            run = _CastRun(client, log, progress)
            _cast_plain(run, [(p, i) for p, i in left if isinstance(p, PlainLine)], keys)
            _cast_sealed(run, [s for s, _ in left if isinstance(s, SealedLine)])
    _show(log, as_json=settings.json)


@app.command()
@with_settings
def collect(
    settings: Settings,
    bundle: BundleArgument,
    ballots: Annotated[list[Path], file_argument("FILE...", "The voters' sealed ballot files.")],
) -> None:
    """Collect sealed ballots into a bundle, to cast from another machine.

    Only what the election's record will have is copied, and any token to read that record.
    Nobody can read or change a vote in the bundle.

    Example: quorate ballots collect station-7.jsonl *.ballot
    """
    if bundle.exists():
        raise LocalError(f"{bundle}: exists; name another file")
    read = {each.signature: each for each in map(read_sealed_ballot, ballots)}  # copies are one
    lines = [
        SealedLine(
            number,
            each.definition.e,
            each.number,
            each.key,
            each.sealed().cast,
            each.signature,
            each.read_token,
        )
        for number, each in enumerate(read.values(), 1)
    ]
    content = b"".join(line.encoded for line in lines)
    if len(content) > MAX_BUNDLE_BYTES:
        raise LocalError(f"{len(lines)} ballots are too many for a bundle; make several")
    write_file(bundle, content)
    document = {"bundle": str(bundle), "ballots": len(lines)}
    console.print_result(document, f"{bundle}: {len(lines)} ballots", as_json=settings.json)


class _CastRun(NamedTuple):
    """The client, outcome log and progress callback of one run."""

    client: Client
    log: BundleLog
    progress: Callable[[int], None]

    def put(self, line: int, outcome: str, more: dict[str, object]) -> None:
        """Record a ballot's outcome durably."""
        self.log.add(line, outcome, more)
        self.progress(len(self.log.answered))


@contextmanager
def _retry_hint(command: str, log: BundleLog) -> Generator[None]:
    """Add the command that resumes the run to an error, unless nothing was cast."""
    try:
        yield
    except NotDone as error:
        if log.is_untouched:
            raise
        words = f"unknown (safe to repeat): {error}"
        raise RetryableError(words, log.ids[0], command) from error
    except Unknown as error:
        raise RetryableError(
            f"unknown (safe to repeat): {error}", error.request_id, command
        ) from error
    except KeyboardInterrupt:
        raise CommandInterrupted(f"interrupted; to continue: {command}") from None


def _keys(settings: Settings, lines: Sequence[Line]) -> dict[int, VoterKey]:
    """Load the key files, by line number. Raises LocalError."""
    found = dict[int, VoterKey]()
    for line in lines:
        if isinstance(line, PlainLine) and line.key is not None:
            try:
                voter = VoterKey.load(line.voter, line.key)
            except LocalError as error:
                raise LocalError(f"line {line.line}: key: {error}; nothing was cast") from error
            found[line.line] = resolve_voter_name(settings, voter)
    return found


def _cast_plain(
    run: _CastRun, given: Sequence[tuple[PlainLine, bytes]], keys: Mapping[int, VoterKey]
) -> None:
    repeated = not run.log.is_untouched
    doubtful = list[tuple[PlainLine, bytes]]()
    has_codes = any(line.code for line, _ in given)
    cluster = run.client.get_roll_head().cluster if has_codes else b""
    names = {line.election for line, _ in given if line.code}
    has_own_codes = {name for name in names if _may_have_own_codes(run.client, name)}

    def credential(line: PlainLine) -> Credential:
        if line.code and (line.election in has_own_codes or len(spellings(line.voter)) > 1):
            return run.client.voter_by_code(line.voter, line.code)
        if line.code:
            return VoterKey.from_code(line.voter, line.code, cluster)
        return line.token or keys[line.line]

    ballots = [
        Ballot(
            line.election,
            credential(line),
            line.choice,
            cast("Vote | None", line.vote),  # the cluster checks its content
            ballot_id,
        )
        for line, ballot_id in given
    ]

    def record_result(place: int, answer: CastBallot) -> None:
        if repeated and answer.outcome == CastBallotOutcome.INVALID_TOKEN:
            doubtful.append(given[place])  # it may have counted while the token was good
        else:
            _record_plain(run, *given[place], answer)

    run.client.cast_ballots(ballots, repeated=repeated, on_result=record_result)
    for line, ballot_id in doubtful:
        found = run.client.check_ballot(line.election, voter=line.voter, ballot_id=ballot_id)
        outcome = _CHECKED.get(found.outcome, CastBallotOutcome.INVALID_TOKEN)
        _record_plain(run, line, ballot_id, CastBallot(outcome, found.receipt))


def _may_have_own_codes(client: Client, election: str) -> bool:
    try:
        return bool(client.get_election(election).electorate)
    except NotFound:  # it may be for members only
        return True


def _record_plain(run: _CastRun, line: PlainLine, ballot_id: bytes, answer: CastBallot) -> None:
    more: dict[str, object] = {"election": line.election, "voter": line.voter}
    if answer.outcome == CastBallotOutcome.COUNTED:
        more |= {
            "ballot_id": ballot_id.hex(),
            "cluster_time": answer.receipt.cluster_time.ToJsonString(),
        }
    elif reason := answer.annulled_because or answer.error:
        more["reason"] = reason
    run.put(line.line, str(answer.outcome), more)


def _cast_sealed(run: _CastRun, given: Sequence[SealedLine]) -> None:
    envelopes = dict[int, Envelope]()
    for e in dict.fromkeys(line.e for line in given):
        of_it = [line for line in given if line.e == e]
        try:
            with reading_with(token) if (token := of_it[0].read_token) else nullcontext():
                definition = run.client.get_sealed_election("", e=e).definition
        except NotFound:
            for line in of_it:
                run.put(line.line, CastBallotOutcome.ELECTION_NOT_FOUND.name, {})
            continue
        for line in of_it:
            sent = line.number, line.key, line.ballot, line.signature
            envelopes[line.line] = Envelope(definition, *sent)
    lines = list(envelopes)
    unsigned = list[bytes]()

    def record_result(place: int, answer: SealedCast) -> None:
        if answer.outcome == CastSealedBallotOutcome.ACCEPTED and not answer.is_cast:
            unsigned.append(envelopes[lines[place]].signature)
            return
        more: dict[str, object] = {"signed": answer.signed, "nodes": answer.nodes}
        if answer.receipt is not None:
            more["receipt"] = answer.receipt.as_json()
        if answer.annulled_because:
            more["reason"] = answer.annulled_because
        run.put(lines[place], str(answer.outcome), more)

    sealed = list(envelopes.values())
    repeated = not run.log.is_untouched
    run.client.cast_sealed_ballots(sealed, repeated=repeated, on_result=record_result)
    if unsigned:
        words = f"{len(unsigned)} ballots lack the signatures of a majority of the nodes"
        raise Unknown(words, unsigned[0][:16])


def _show(log: BundleLog, *, as_json: bool) -> None:
    """Print the number of ballots with each outcome. Raises Rejected if any is not counted."""
    bad = sum(count for outcome, count in log.counts.items() if outcome not in GOOD)
    lines = [
        f"{count:>7}  {'counted' if outcome in GOOD else MESSAGES.get(outcome, outcome)}"
        for outcome, count in sorted(log.counts.items(), key=lambda each: -each[1])
    ]
    document = {"outcomes": log.counts, "log": str(log.path)}
    console.print_result(document, *lines, f"outcome of each ballot: {log.path}", as_json=as_json)
    if not bad:
        return
    refused = bad - log.counts.get("ELECTION_DELETED", 0)
    total = sum(log.counts.values())
    error = Rejected("SOME_REJECTED", f"{refused} of {total} ballots") if refused else Deleted()
    raise typer.Exit(error.exit_code) if as_json else error  # the document says why
