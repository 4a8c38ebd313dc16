"""`quorate ballots`: cast bundles of ballots that were filled in elsewhere."""

from collections import Counter
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Annotated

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
from quorate_client import LocalError, NotDone, Unknown, VoterKey
from quorate_client.files.output import check_output, write_output
from quorate_client.sealed.files import read_sealed_ballot
from quorate_office.bundles.casting import cast_bundle
from quorate_office.bundles.files import (
    MAX_BUNDLE_BYTES,
    BundleLog,
    Line,
    PlainLine,
    SealedLine,
    open_bundle_log,
    read_bundle,
)

_COUNTED_OUTCOMES = {"COUNTED", "ACCEPTED"}  # of a plain and of a sealed ballot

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
    keys = _load_keys(settings, lines)
    command = command_line("quorate", "ballots", "cast", str(bundle), *settings.flags())
    with (
        settings.client() as client,
        open_bundle_log(bundle, content, len(lines)) as log,
        _retry_hint(command, log),
        count_progress("ballots", len(lines), shown=not settings.json) as progress,
    ):
        cast_bundle(client, lines, keys, log, progress)
    _print_outcomes(log, as_json=settings.json)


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
    check_output(bundle)
    # Copies of a ballot have the same signature, and give one line.
    by_signature = {ballot.signature: ballot for ballot in map(read_sealed_ballot, ballots)}
    lines = [
        SealedLine(
            line=line_number,
            e=ballot.definition.e,
            number=ballot.number,
            key=ballot.key,
            ballot=ballot.sealed().cast,
            signature=ballot.signature,
            read_token=ballot.read_token,
        )
        for line_number, ballot in enumerate(by_signature.values(), 1)
    ]
    content = b"".join(line.encoded for line in lines)
    if len(content) > MAX_BUNDLE_BYTES:
        raise LocalError(f"{len(lines)} ballots are too many for a bundle; make several")
    write_output(bundle, content)
    document = {"bundle": str(bundle), "ballots": len(lines)}
    console.print_result(document, f"{bundle}: {len(lines)} ballots", as_json=settings.json)


@contextmanager
def _retry_hint(command: str, log: BundleLog) -> Generator[None]:
    """Add the command that resumes the run to an error, unless nothing was cast."""
    try:
        yield
    except NotDone as error:
        if log.is_untouched:
            raise
        # Some ballots were sent before, so the run as a whole is no longer "not done".
        message = f"unknown (safe to repeat): {error}"
        raise RetryableError(message, log.ids[0], command) from error
    except Unknown as error:
        raise RetryableError(
            f"unknown (safe to repeat): {error}", error.request_id, command
        ) from error
    except KeyboardInterrupt:
        raise CommandInterrupted(f"interrupted; to continue: {command}") from None


def _load_keys(settings: Settings, lines: Sequence[Line]) -> dict[int, VoterKey]:
    """Load the key files, by line number. Raises LocalError."""
    keys = dict[int, VoterKey]()
    for line in lines:
        if isinstance(line, PlainLine) and line.key is not None:
            try:
                voter = VoterKey.load(line.voter, line.key)
            except LocalError as error:
                raise LocalError(f"line {line.line}: key: {error}; nothing was cast") from error
            keys[line.line] = resolve_voter_name(settings, voter)
    return keys


def _print_outcomes(log: BundleLog, *, as_json: bool) -> None:
    """Print the number of ballots with each outcome. Raises Rejected if any is not counted."""
    counts = Counter(log.counts)
    lines = []
    for outcome, count in counts.most_common():
        meaning = "counted" if outcome in _COUNTED_OUTCOMES else MESSAGES.get(outcome, outcome)
        lines.append(f"{count:>7}  {meaning}")
    document = {"outcomes": log.counts, "log": str(log.path)}
    console.print_result(document, *lines, f"outcome of each ballot: {log.path}", as_json=as_json)

    not_counted = sum(counts[outcome] for outcome in counts if outcome not in _COUNTED_OUTCOMES)
    if not not_counted:
        return
    refused = not_counted - counts["ELECTION_DELETED"]
    error: Rejected = Deleted()
    if refused:
        error = Rejected("SOME_REJECTED", f"{refused} of {counts.total()} ballots")
    if as_json:
        raise typer.Exit(error.exit_code)  # the error would print a second document
    raise error
