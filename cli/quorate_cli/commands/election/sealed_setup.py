"""Setting up a sealed election: `draft`, `freeze`, `thaw`, `collect`, `announce`, `page`, `status`.

Each step reads the files beside the election's TOML file, writes one new file and prints the next
step. Every step is safe to repeat.
"""

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election.restored import restore_note
from quorate_cli.commands.page import HashOption, read_hash
from quorate_cli.options.actions import interrupt_hint, print_warnings, require_done
from quorate_cli.options.codes import CodesOption, setup_of, warn_if_empty
from quorate_cli.options.common import (
    NameArgument,
    Settings,
    file_argument,
    file_name,
    name_argument,
    with_settings,
)
from quorate_cli.options.mailer import mailer_beside
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.elections import (
    definition_lines,
    sealed_definition_lines,
    sealed_terms_lines,
)
from quorate_cli.output.progress import electorate_progress
from quorate_cli.output.times import format_iso, format_time
from quorate_client import (
    Client,
    LocalError,
    SealedElection,
    SealedStage,
    WrittenElection,
)
from quorate_client.validation import from_microseconds
from quorate_counting.definition import ELECTION_CODES
from quorate_office.capacity import setup_warnings
from quorate_office.page_check import installed_manifest
from quorate_office.refusal import describe_awaited_paper
from quorate_office.relay.officer import TrusteeRelay
from quorate_office.sealed import announcing, setups
from quorate_office.sealed.actions import (
    approve_page,
)
from quorate_office.sealed.freezes import abandon_freeze
from quorate_office.sealed.setup_folder import SetupFolder, Step, setup_status
from quorate_office.sealed.setups import find_sealed, join_names
from quorate_proto.v1.election_pb2 import Election
from quorate_record.formats.booth_manifest import hash_of
from quorate_record.formats.definition import format_fingerprint

FileArgument = Annotated[Path, file_argument("FILE.toml", "The file that describes the election.")]


def next_step(command: str, file: Path) -> str:
    """Return the command of the next step, to be pasted."""
    return command_line("quorate", "election", command, str(file))


def relay_files(settings: Settings, file: Path, *, mail: bool = False) -> bool:
    """Exchange files with trustees who have links. Returns whether there are any."""
    relay = TrusteeRelay(file)
    if not relay.is_used:
        return False
    with settings.client() as client:
        progress = relay.advance(client, mailer_beside(file) if mail else None)
    for name, contact in progress.contacts.trustees.items():
        if mail and contact.problem:
            console.warn(f"the mail to {name} was not sent: {contact.problem}")
    return True


def draft_sealed(settings: Settings, client: Client, file: Path, written: WrittenElection) -> None:
    """Write the draft that trustees need to make their keys. Nothing is sent."""
    setup = setup_of(file, None)
    act, is_new, missing = setups.draft(client, setup)
    require_done(act)
    warnings, (_, terms) = (*act.warnings, *setup_warnings(client, setup)), setup.election()
    console.print_preview(
        *definition_lines(written.definition),
        "",
        *sealed_terms_lines(terms),
        as_json=settings.json,
    )
    print_warnings(warnings)
    if terms.key_holder:
        checked = {"election": written.name, "outcome": "UNCHANGED", "warnings": warnings}
        message = f"checked: {file}; to announce it: {next_step('announce', file)}"
        console.print_result(checked, message, as_json=settings.json)
        return
    document = {
        "election": written.name,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "draft": str(setup.draft_file),
        "keys_missing": missing,
        "warnings": warnings,
    }
    message = f"{'drafted' if is_new else 'unchanged'}: {setup.draft_file}"
    console.print_result(
        document, message, *_key_instructions(setup, missing), as_json=settings.json
    )


@with_settings
def freeze(
    settings: Settings, file: FileArgument, yes: YesOption = False, codes: CodesOption = None
) -> None:
    """Freeze the roll for a sealed election, and write its definition.

    For the registrar, once all trustees have sent their keys. Shows what the trustees will accept,
    and asks you to confirm. Until the election ends, you can only replace lost letters and add late
    voters. An election with `codes` gets its own list of voters instead, and the roll stays free.

    Example: quorate election freeze board.toml
    """
    setup = setup_of(file, codes)
    relay_files(settings, file)
    with settings.client() as client:
        shown, is_done, warnings, seen = announcing.review_freeze(client, setup)
        if is_new := not is_done:
            lines = sealed_definition_lines(shown, frozen=False)
            console.print_preview(*lines, as_json=settings.json)
            print_warnings([*warnings, *setup_warnings(client, setup, shown)])
            if shown.codes == ELECTION_CODES:
                warn_if_empty(setup.codes())
            question = "Freeze the roll until this election is over?"
            confirm("Fix this election's list of voters?" if shown.codes else question, yes=yes)
            with (
                interrupt_hint(["log", *settings.flags()]),
                electorate_progress(shown=not settings.json) as step,
            ):
                require_done(announcing.freeze(client, setup, seen=seen, progress=step))
    definition = setups.require_definition(setup)
    names = join_names([trustee.name for trustee in definition.trustees])
    document = {
        "election": definition.title,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "e": format_fingerprint(definition.e),
        "definition": str(setup.definition_file),
    }
    then = [
        f"Give that file to {names}. Each trustee reviews it and sends you a file back:",
        f"  quorate trustee accept {setup.definition_file.name}",
        f"Put these beside {file}, and then: {next_step('collect', file)}",
    ]
    if relay_files(settings, file, mail=True):
        then = [f"{names} can now accept it. Next: {next_step('trustees', file)} --watch"]
    done = "written" if definition.codes else "frozen"
    console.print_result(
        document,
        f"{'already ' * (not is_new)}{done}: {setup.definition_file}",
        f"  fingerprint  {format_fingerprint(definition.e)}",
        *then,
        as_json=settings.json,
    )


@with_settings
def freezes(settings: Settings) -> None:
    """List the sealed elections that keep the roll frozen.

    For any officer. It needs none of the elections' files. It also shows the lists of voters that
    wait for an announcement.

    Example: quorate election freezes
    """
    with settings.client() as client:
        found = client.list_freezes()
        waiting = _unannounced_electorates(client)
    rows = list[dict[str, object]]()
    lines = list[str]()
    for each in found:
        since = from_microseconds(each.since_us)
        hex_id = each.election_id.hex()
        rows.append(
            {
                "id": hex_id,
                "election": each.name or None,
                "announced": each.announced,
                "since": None if each.announced else format_iso(since),
            }
        )
        if each.announced:
            lines.append(f"{each.name}: announced; the freeze ends with its voting")
        else:
            end = command_line("quorate", "election", "thaw", *settings.flags(), "--id", hex_id)
            lines.append(f"{each.name or 'an election'}: in setup since {format_time(since)}")
            lines.append(f"  to abandon it: {end}")
    lines = lines or ["the roll is not frozen"]
    for hex_id, entries in waiting.items():
        end = command_line("quorate", "election", "thaw", *settings.flags(), "--id", hex_id)
        lines += [
            f"a list of {entries:,} voters waits for its announcement",
            f"  to abandon it: {end}",
        ]
    document: dict[str, object] = {"freezes": rows}
    document |= {"electorates": list(waiting)} if waiting else {}
    console.print_result(document, *lines, as_json=settings.json)


@with_settings
def thaw(
    settings: Settings,
    file: Annotated[
        Path | None, file_argument("FILE.toml", "The file that describes the election.")
    ] = None,
    yes: YesOption = False,
    *,
    hex_id: Annotated[
        str | None,
        typer.Option(
            "--id", metavar="ID", help="If the files are lost: from `quorate election freezes`."
        ),
    ] = None,
    codes: CodesOption = None,
) -> None:
    """Unfreeze the roll, and abandon an election that is not announced yet.

    For the registrar. Use it to change the roll or the election after `freeze`. All trustees must
    then make new keys. If you hold the key, it is deleted. So is the election's own list of voters.

    Example: quorate election thaw board.toml
    """
    if file is None and hex_id is not None:
        _thaw_by_id(settings, hex_id, yes=yes)
        return
    if file is None or hex_id is not None:
        raise typer.BadParameter("give the election's file, or an --id from `election freezes`")
    setup = setup_of(file, codes)
    if (draft := setup.draft() or setup.definition()) is None:
        raise LocalError(f"{setup.draft_file}: is missing; see `quorate election freezes`")
    question = "Unfreeze the roll?"
    done = "the roll is unfrozen"
    if (begun := setup.definition()) is not None and begun.codes:
        question = "Drop this election's list of voters?"
        done = "its list of voters is dropped"
    confirm(f"{question} All trustees will have to make new keys.", yes=yes)
    with settings.client() as client, interrupt_hint(["log", *settings.flags()]):
        outcome = require_done(setups.thaw(client, setup))
    document = {"election": draft.title, "outcome": outcome}
    message = f"{done}; to start again: {next_step('draft', file)}"
    console.print_result(document, message, as_json=settings.json)


def _thaw_by_id(settings: Settings, hex_id: str, *, yes: bool) -> None:
    with settings.client() as client:
        found = {each.election_id.hex(): each.name for each in client.list_freezes()}
        name = found.pop(hex_id := hex_id.lower(), None)
        if name is None and hex_id not in _unannounced_electorates(client):
            raise LocalError("no freeze has this id; see `quorate election freezes`")
        confirm("Abandon this election? It can then never be announced.", yes=yes)
        with interrupt_hint(["election", "freezes", *settings.flags()]):
            outcome = require_done(abandon_freeze(client, bytes.fromhex(hex_id)))
    message = "abandoned; other elections keep the roll frozen" if found else "the roll is unfrozen"
    message = "its list of voters is dropped" if name is None else message
    document = {"election": name or None, "outcome": outcome}
    console.print_result(document, message, as_json=settings.json)


def _unannounced_electorates(client: Client) -> dict[str, int]:
    """Return the sizes of the electorates that wait for an announcement, by hexadecimal id."""
    return {each.id.hex(): each.entries for each in client.list_electorates() if not each.name}


def _key_instructions(setup: SetupFolder, missing: Sequence[str]) -> Iterator[str]:
    if missing:
        draft = setup.draft_file
        yield f"The keys of {join_names(missing)} are missing."
        yield f"Give them {draft.name}. Each trustee makes a key and sends you a file back:"
        yield f"  quorate trustee new {draft.name}"
        yield f"Put these beside {setup.file}, and then: {next_step('freeze', setup.file)}"
    else:
        yield f"All trustees' keys are here. Next: {next_step('freeze', setup.file)}"


@with_settings
def collect(settings: Settings, file: FileArgument) -> None:
    """Collect the trustees' acceptances into one file for them to check.

    Example: quorate election collect board.toml
    """
    setup = SetupFolder(file)
    is_new = setups.collect(setup)
    definition = setups.require_definition(setup)
    document = {
        "election": definition.title,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "accepts": str(setup.accepts_file),
    }
    names = join_names([trustee.name for trustee in definition.trustees])
    console.print_result(
        document,
        f"all have accepted: {setup.accepts_file}",
        f"Give that file to {names}.",
        "Each checks it, and gives you a file back:",
        f"  quorate trustee check {setup.accepts_file.name}",
        f"Put these beside {file}, and then: {next_step('announce', file)}",
        as_json=settings.json,
    )


@with_settings
def page(settings: Settings, name: NameArgument, page_hash: HashOption = None) -> None:
    """Sign the hash of a sealed election's voting page.

    For the registrar. Needed if the page was not known at `freeze`, or has changed with an upgrade.
    The latest signed hash applies, and the record lists all of them.

    Example: quorate election page "Board 2030"
    """
    signed = read_hash(page_hash) or hash_of(installed_manifest())
    with settings.client() as client:
        definition = find_sealed(client, name).definition
        with interrupt_hint(settings.election_command("status", name)):
            approval = approve_page(client, definition, signed)
        outcome = "UNCHANGED" if approval is None else require_done(approval)
    document = {"election": name, "outcome": outcome, "hash": signed.hex()}
    message = (
        f"{'signed' if outcome == 'DONE' else 'unchanged'}: the page of {name} is {signed.hex()}"
    )
    console.print_result(document, message, as_json=settings.json)


SECOND_US = 1_000_000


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
    relay_files(settings, setup.file)
    definition = setup.definition()
    if definition is not None:
        with settings.client() as client:
            is_there = setups.is_announced(client, definition)
        if is_there:
            _show_announced(settings, definition.title)
            return
    step, missing, following = _setup_progress(setup)
    if setup.is_held and following != next_step("thaw", setup.file):
        step = "not announced yet"
        missing = []
        following = next_step("announce", setup.file)
    lines = [f"{name}: {_STAGE_TEXTS.get(step, step)}"]
    if step == _FROZEN and definition is not None and definition.codes:
        lines = [f"{name}: waits for the trustees to accept"]
    if missing:
        lines.append(f"missing: {join_names(missing)}")
    lines.append(f"next: {following}")
    # Programs get the released values.
    following = following.replace("quorate election collect", "quorate election accepts", 1)
    document = {"file": name, "stage": step, "missing": missing, "next": following}
    console.print_result(document, *lines, as_json=settings.json)


def _setup_progress(setup: SetupFolder) -> tuple[str, list[str], str]:
    """Return the current stage, the trustees whose files are missing, and the next command."""
    file = setup.file
    if not file.exists():
        raise LocalError(f"{file}: no such file")
    step, missing = setup_status(setup, datetime.now(UTC))
    match step:
        case Step.DRAFT:
            return "not drafted yet", missing, next_step("draft", file)
        case Step.KEYS:
            making = f"quorate trustee new {setup.draft_file.name} (each of them)"
            return "waits for the trustees' keys", missing, making
        case Step.FREEZE:
            return "all trustees' keys are here", missing, next_step("freeze", file)
        case Step.THAW:
            passed = "its end has passed before it was announced"
            return passed, missing, next_step("thaw", file)
        case Step.ACCEPT:
            accepting = f"quorate trustee accept {setup.definition_file.name} (each of them)"
            return _FROZEN, missing, accepting
        case Step.COLLECT:
            return "all trustees have accepted", missing, next_step("accepts", file)
        case Step.CHECK:
            checking = f"quorate trustee check {setup.accepts_file.name} (each of them)"
            return "waits for the trustees to check", missing, checking
        case Step.ANNOUNCE:
            return "all trustees have checked", missing, next_step("announce", file)


def _show_announced(settings: Settings, name: str) -> None:
    with settings.client() as client:
        election = find_sealed(client, name)
        now = client.cluster_clock()
        listed = client.get_election(name) if election.definition.codes else Election()
    response = election.response
    document = {
        "election": name,
        "e": election.fingerprint,
        "stage": election.stage.name,
        "end_time": format_iso(election.ends),
        "waits_for": response.waits_for,
        "may_open": format_iso(from_microseconds(response.may_open_us))
        if response.may_open_us
        else None,
        "overdue": format_iso(from_microseconds(response.overdue_us))
        if response.overdue_us
        else None,
        "voted": response.voted,
        "annulled_because": response.annulled_because,
        "deleted": election.is_deleted,
        "on_hold": election.is_on_hold,
        "record_is_behind": response.restored.record_is_behind,
    }
    if election.definition.paper_s:
        document["awaits_paper"] = listed.paper.awaited
    if settings.json:
        console.print_json(document)
    else:
        console.print_table(
            ("", ""), list(_rows(settings, name, election, now, listed)), header=False
        )


def _rows(
    settings: Settings, name: str, election: SealedElection, now: datetime, listed: Election
) -> Iterator[tuple[str, str]]:
    response = election.response
    stage = election.stage
    d = election.definition
    yield "election", name
    yield "fingerprint", election.fingerprint
    awaits_paper = listed.paper.awaited
    added = listed.corrections.added
    yield (
        "state",
        "closed; waits for paper ballots"
        if awaits_paper
        else _STAGES.get(stage, stage.name.lower()),
    )
    yield "end", format_time(election.ends)
    yield "trustees", ", ".join(trustee.name for trustee in d.trustees)
    if response.voted:
        yield "voted", f"{response.voted:,} of {sum(each.holders for each in d.classes) + added:,}"
    if response.annulled_because:
        yield "reason", response.annulled_because
    if note := restore_note(election):
        yield "restored", note
    if response.waits_for:
        yield "turn", f"{response.waits_for} has to open the ballots"
        if response.may_open_us > now.astimezone(UTC).timestamp() * SECOND_US:
            yield "from", format_time(from_microseconds(response.may_open_us))
        yield "until", format_time(from_microseconds(response.overdue_us))
    if election.is_deleted:
        yield "record", f"deleted {format_time(from_microseconds(response.deleted_us))}"
        return
    command = _next_command(election)
    to_run = command_line("quorate", *command, *with_names(settings.flags(), name))
    yield "next", describe_awaited_paper(listed) if awaits_paper else _NEXT_STEPS.get(stage, to_run)
    if stage == SealedStage.OPENING and command == ("record", "fetch"):
        yield "then", "quorate election hand-in FILE, with the file that the trustee sends back"


def _next_command(election: SealedElection) -> tuple[str, str]:
    if election.is_on_hold or election.is_uncountable:
        return "election", "resume" if election.is_on_hold else "annul"
    stage = election.stage
    if election.definition.key_holder and stage in {SealedStage.OPENING, SealedStage.COUNTED}:
        return "election", "open"
    return _NEXT_COMMANDS.get(stage, ("record", "fetch"))


_FROZEN = "the roll stands still; waits for the trustees to accept"  # a JSON value
_STAGE_TEXTS = {_FROZEN: "the roll is frozen; waits for the trustees to accept"}
_STAGES = {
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


_WAIT = "wait a moment for the nodes; if nothing changes, see `quorate status`"
_VOTE = "voters cast their ballots; the fingerprint is on their letters"
_NEXT_STEPS = {
    SealedStage.ANNOUNCED: _WAIT,
    SealedStage.READY: _VOTE,
    SealedStage.OPEN: _VOTE,
    SealedStage.CLOSED: _WAIT,
}
_NEXT_COMMANDS = {
    SealedStage.COUNTED: ("election", "publish"),
    SealedStage.PROVISIONAL: ("election", "confirm"),
}
