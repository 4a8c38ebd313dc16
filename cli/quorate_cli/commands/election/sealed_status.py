"""`quorate election status`: a sealed election's progress and next step, from setup to result."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated

from quorate_cli.commands.election.next_step import next_hint
from quorate_cli.commands.election.restored import restore_note
from quorate_cli.commands.election.sealed_setup import next_step, relay_files
from quorate_cli.options.common import Settings, name_argument, with_settings
from quorate_cli.options.root import file_name
from quorate_cli.output import console, election_sets
from quorate_cli.output.times import format_iso, format_time
from quorate_client import (
    LocalError,
    SealedElection,
    SealedStage,
)
from quorate_client.validation import from_microseconds
from quorate_office.elections.set_drafts import find_begun, is_set_file
from quorate_office.elections.status import Status, read_status
from quorate_office.sealed import setups
from quorate_office.sealed.setup_folder import SetupFolder, Step, setup_status
from quorate_office.sealed.setups import join_names, not_sealed
from quorate_office.votes.lookup import look_up
from quorate_office.votes.steps import half_done_while_running
from quorate_office.votes.vote import VoteKind
from quorate_proto.v1.election_pb2 import Election
from quorate_record.formats.definition import Definition

_STAGE_TEXTS = {
    SealedStage.ANNOUNCED: "announced; the nodes have yet to sign it, so nobody can vote",
    SealedStage.READY: "announced, and not open yet",
    SealedStage.OPEN: "open",
    SealedStage.CLOSED: "closed; the nodes are agreeing on the list of ballots",
    SealedStage.OPENING: "closed; the trustees open the ballots",
    SealedStage.COUNTED: "counted, and not published",
    SealedStage.PROVISIONAL: "published; open to complaints",
    SealedStage.FINAL: "final",
    SealedStage.ANNULLED: "annulled",
}


@dataclass(frozen=True)
class _SetupProgress:
    """The stage of an election that is not announced yet, and the command that moves it on."""

    stage: str
    command: str
    missing: Sequence[str] = ()
    """The trustees whose files are missing."""


@with_settings
def status(
    settings: Settings,
    name: Annotated[
        str,
        name_argument(
            "NAME|FILE.toml", "The election's name or, before it is announced, its file."
        ),
    ],
) -> None:
    """Show a sealed election's progress and the next step.

    Example: quorate election status board.toml
    """
    if not name.endswith(".toml"):
        _show_announced(settings, name)
        return
    setup = SetupFolder(file_name(name))
    if is_set_file(setup.file):
        _show_set_file(settings, name, setup)
        return
    relay_files(settings, setup.file)
    definition = setup.definition()
    if definition is not None:
        with settings.client() as client:
            is_announced = setups.is_announced(client, definition)
        if is_announced:
            _show_announced(settings, definition.title)
            return

    _print_progress(settings, name, _setup_progress(setup, definition))


def _show_set_file(settings: Settings, name: str, setup: SetupFolder) -> None:
    with settings.client() as client:
        begun = find_begun(client, setup, setup.written())
    if begun is None:
        progress = _SetupProgress("not announced yet", next_step("announce", setup.file))
        _print_progress(settings, name, progress)
    else:
        _show_announced(settings, begun.name)


def _print_progress(settings: Settings, name: str, progress: _SetupProgress) -> None:
    lines = [f"{name}: {progress.stage}"]
    if progress.missing:
        lines.append(f"missing: {join_names(progress.missing)}")
    lines.append(f"next: {progress.command}")
    document = {
        "file": name,
        "stage": progress.stage,
        "missing": progress.missing,
        "next": progress.command,
    }
    console.print_result(document, *lines, as_json=settings.json)


def _setup_progress(setup: SetupFolder, definition: Definition | None) -> _SetupProgress:
    file = setup.file
    if not file.exists():
        raise LocalError(f"{file}: no such file")
    step, missing = setup_status(setup, datetime.now(UTC))
    if setup.is_held and step != Step.THAW:  # `announce` does all the other steps
        return _SetupProgress("not announced yet", next_step("announce", file))

    def trustees_run(command: str, needed_file: Path) -> str:
        return f"quorate trustee {command} {needed_file.name} (each of them)"

    accepting = "waits for the trustees to accept"
    if definition is None or not definition.codes:
        accepting = f"the roll is frozen; {accepting}"
    stages = {
        Step.DRAFT: ("not drafted yet", next_step("draft", file)),
        Step.KEYS: ("waits for the trustees' keys", trustees_run("new", setup.draft_file)),
        Step.FREEZE: ("all trustees' keys are here", next_step("freeze", file)),
        Step.THAW: ("its end has passed before it was announced", next_step("thaw", file)),
        Step.ACCEPT: (accepting, trustees_run("accept", setup.definition_file)),
        Step.COLLECT: ("all trustees have accepted", next_step("collect", file)),
        Step.CHECK: ("waits for the trustees to check", trustees_run("check", setup.accepts_file)),
        Step.ANNOUNCE: ("all trustees have checked", next_step("announce", file)),
    }
    stage, command = stages[step]
    return _SetupProgress(stage, command, missing)


def _show_announced(settings: Settings, name: str) -> None:
    with settings.client() as client:
        profile = settings.profile()
        may_see_drafts = profile.lab or profile.has_officer_key()
        vote = look_up(client, name, drafts_in=Path() if may_see_drafts else None)
        status = read_status(client, vote)
    if vote.kind == VoteKind.DRAFT:
        progress = _SetupProgress("not announced yet", next_hint(settings, status))
        _print_progress(settings, name, progress)
    elif vote.is_set:
        _show_set(settings, status)
    else:
        _show_election(settings, status)


def _show_election(settings: Settings, status: Status) -> None:
    [part] = status.parts
    name = status.vote.name
    if part.sealed is None:
        raise not_sealed(name)
    if settings.json:
        console.print_json(_announced_json(name, part.sealed, part.election))
        return
    rows = list(_state_rows(name, part.sealed, part.election, part.details.cluster_time))
    if part.sealed.is_deleted:
        rows.append(("record", f"deleted {_format_us(part.sealed.response.deleted_us)}"))
    else:
        rows += _next_rows(settings, status)
    console.print_table(("", ""), rows, header=False)


def _show_set(settings: Settings, status: Status) -> None:
    """Show a set's parts. Its stage is that of the part that is furthest behind."""
    vote = status.vote
    if settings.json:
        document = election_sets.set_json(vote)
        document |= {
            "election": vote.name,
            "e": document["sealed"],
            "stage": status.slowest.stage if vote.is_sealed and vote.parts else None,
            "parts": [
                _announced_json(part.election.name, part.sealed, part.election)
                for part in status.parts
                if part.sealed is not None
            ],
        }
        console.print_json(document)
        return
    rows = list(election_sets.set_rows(vote))
    is_interrupted = vote.unannounced or half_done_while_running(vote)
    if vote.is_sealed and not is_interrupted and not vote.is_deleted:
        rows += _next_rows(settings, status)
    console.print_table(("", ""), rows, header=False)
    election_sets.print_parts(vote)


def _announced_json(name: str, election: SealedElection, listed: Election) -> dict[str, object]:
    def optional_time(microseconds: int) -> str | None:
        return format_iso(from_microseconds(microseconds)) if microseconds else None

    response = election.response
    document: dict[str, object] = {
        "election": name,
        "e": election.fingerprint,
        "stage": election.stage.name,
        "end_time": format_iso(election.ends),
        "waits_for": response.waits_for,
        "may_open": optional_time(response.may_open_us),
        "overdue": optional_time(response.overdue_us),
        "complaints_until": optional_time(response.complaints_until_us),
        "voted": response.voted,
        "annulled_because": response.annulled_because,
        "deleted": election.is_deleted,
        "on_hold": election.is_on_hold,
        "record_is_behind": response.restored.record_is_behind,
    }
    if election.definition.paper_s:
        document["awaits_paper"] = listed.paper.awaited
    return document


def _state_rows(
    name: str, election: SealedElection, listed: Election, now: datetime
) -> Iterator[tuple[str, str]]:
    response = election.response
    definition = election.definition
    yield "election", name
    yield "fingerprint", election.fingerprint
    if listed.paper.awaited:
        yield "state", "closed; waits for paper ballots"
    else:
        yield "state", _STAGE_TEXTS.get(election.stage, election.stage.name.lower())
    yield "end", format_time(election.ends)
    yield "trustees", ", ".join(trustee.name for trustee in definition.trustees)
    if response.voted:
        voters = sum(weight_class.holders for weight_class in definition.classes)
        yield "voted", f"{response.voted:,} of {voters + listed.corrections.added:,}"
    if election.stage == SealedStage.PROVISIONAL and definition.complaints_s:
        yield "complaints", f"until {_format_us(response.complaints_until_us)}"
    if response.annulled_because:
        yield "reason", response.annulled_because
    if note := restore_note(election):
        yield "restored", note
    if response.waits_for:
        yield "turn", f"{response.waits_for} has to open the ballots"
        if from_microseconds(response.may_open_us) > now:
            yield "from", _format_us(response.may_open_us)
        yield "until", _format_us(response.overdue_us)


def _next_rows(settings: Settings, status: Status) -> Iterator[tuple[str, str]]:
    yield "next", next_hint(settings, status)
    if status.next_step == "trustees":
        yield "then", "quorate election hand-in FILE, with the file that the trustee sends back"


def _format_us(microseconds: int) -> str:
    return format_time(from_microseconds(microseconds))
