"""Creating elections: `quorate election create`, `draft`, `drafts`, `announce` and `creators`."""

from collections.abc import Generator, Sequence
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election.key_holder import PassphraseOption, SheetOption, announce_file
from quorate_cli.commands.election.sealed_setup import (
    draft_sealed,
)
from quorate_cli.options.actions import (
    action_id,
    interrupt_hint,
    print_warnings,
    require_done,
    retry_hint,
)
from quorate_cli.options.codes import CodesOption, load_codes, setup_of, warn_if_empty
from quorate_cli.options.common import (
    EndOption,
    ForOption,
    NameArgument,
    RequestIdOption,
    Settings,
    check_names,
    end_time,
    file_argument,
    file_name,
    future_end_time,
    name_argument,
    request_id,
    with_settings,
)
from quorate_cli.options.prompts import (
    VoterKeyOption,
    VoterOption,
    YesOption,
    confirm,
    load_optional_voter,
)
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.elections import definition_lines, voting_period
from quorate_cli.output.outcomes import (
    CommandInterrupted,
    Rejected,
    rejected,
    require_outcome,
)
from quorate_cli.output.progress import electorate_progress
from quorate_cli.output.results import counts_of, show_counts
from quorate_cli.output.times import format_iso
from quorate_client import (
    Client,
    CreateElectionOutcome,
    LocalError,
    VoterKey,
    WrittenElection,
    validation,
)
from quorate_counting.definition import ELECTION_CODES, Definition
from quorate_counting.pitfalls import find_pitfalls
from quorate_counting.questions import Question
from quorate_office.capacity import capacity_warnings
from quorate_office.election_toml import example as written_example
from quorate_office.election_toml import format_election_file, read_draft_file, read_election_file
from quorate_office.elections import drafting
from quorate_office.elections.drafting import definition_of, draft_or_empty
from quorate_office.elections.refusals import EndPassedError
from quorate_office.roll.credentials import CodeList
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.office_pb2 import Draft

PAGE = 1000
NOT_SEALED = "not sealed: anyone who runs a node or has its disk can find out who voted what"


@with_settings
def draft(
    settings: Settings,
    file: Annotated[
        Path | None, file_argument("FILE.toml", "The file that describes the election.")
    ] = None,
    example: Annotated[
        bool,
        typer.Option("--example", help="Print an example file to start from, and do nothing else."),
    ] = False,
) -> None:
    """Save a draft of an election. Only officers can see it.

    For the registrar. Shows what voters will read. Edit the file and repeat until it is right, then
    run `quorate election announce`. If the file names trustees, the election is sealed, and this
    writes the file that the trustees need to make their keys.

    Example: quorate election draft --example > board.toml
    """
    if example:
        console.print_text(written_example(datetime.now(UTC)))
        return
    if file is None:
        raise typer.BadParameter("give the election's file; --example prints one to start from")
    wanted = read_draft_file(file)
    with settings.client() as client, _about(file):
        if wanted.sealed is not None:
            drafting.require_future_end(client, wanted.definition)
            draft_sealed(settings, client, file, wanted)
            return
        with interrupt_hint(["election", "drafts", *settings.flags()]):
            act, put, is_new = drafting.save_draft(client, file.parent, wanted)
        require_done(act)
        folder = (setup_of(file, None).codes_file or file).parent
        warnings = [*put.warnings, *capacity_warnings(client, folder, wanted.definition)]
    document = {
        "election": wanted.name,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "definition_hash": to_base64(put.definition_hash),
        "warnings": warnings,
    }
    announce_it = command_line("quorate", *settings.election_command("announce", wanted.name))
    message = (
        f"{'drafted' if is_new else 'unchanged'}: {wanted.name}; to announce it: {announce_it}"
    )
    show_preview(settings, definition_of(put), warnings)
    console.print_result(document, message, as_json=settings.json)


@contextmanager
def _about(file: Path) -> Generator[None]:
    """Name the file in the error about its end."""
    try:
        yield
    except EndPassedError as error:
        raise LocalError(f"{file}: {error}") from None


def show_preview(settings: Settings, definition: Definition, warnings: Sequence[str] = ()) -> None:
    """Show a plain election as voters will read it."""
    console.print_preview(*definition_lines(definition), "", NOT_SEALED, as_json=settings.json)
    print_warnings(warnings)


@with_settings
def drafts(
    settings: Settings,
    name: Annotated[
        str | None,
        name_argument("NAME", "The draft to print or discard. Default: list all drafts."),
    ] = None,
    discard: Annotated[bool, typer.Option("--discard", help="Delete the draft.")] = False,
) -> None:
    """List the drafts, or print one as a file that you can edit.

    Example: quorate election drafts board > board.toml
    """
    if name is None:
        if discard:
            raise typer.BadParameter("--discard needs the draft's NAME")
        _list(settings)
        return
    with settings.client() as client:
        found = client.get_draft(name)
        if discard:
            with interrupt_hint(["election", "drafts", *settings.flags()]):
                act = drafting.discard(client, _codes_for(found, None), name, found.definition_hash)
            outcome = require_done(act)
            console.print_result(
                {"election": name, "outcome": outcome},
                f"discarded: the draft {name}",
                as_json=settings.json,
            )
            return
    definition = definition_of(found)
    if settings.json:
        console.print_json(_document(found) | {"definition": definition.as_json()})
    else:
        console.print_text(format_election_file(name, definition))


def _codes_for(found: Draft, given: Path | None) -> CodeList | None:
    """Return the code list, unless a draft has no electorate and so needs none.

    A draft that uses weights gets it if it can be read, to see that their unit is settled.
    """
    if not found.name or definition_of(found).has_electorate(sealed=False):
        return load_codes(given)
    with suppress(LocalError):
        return load_codes(given) if definition_of(found).uses_weights else None
    return None


def _list(settings: Settings) -> None:
    with settings.client() as client:
        found = client.list_drafts(page_size=PAGE)
    if settings.json:
        console.print_json([_document(each) for each in found])
    else:
        console.print_table(("draft", "title"), [(each.name, each.title) for each in found])


@with_settings
def announce(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: NameArgument,
    *,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
    words_from: PassphraseOption = None,
    sheet: SheetOption = None,
    codes: CodesOption = None,
) -> None:
    """Announce a draft, which makes it an election.

    For the registrar. Shows the election and asks you to confirm. Afterwards nothing can be
    changed, except that the end can be postponed. For a sealed election, give its file instead of
    its name. With key_holder = "officer" that is the whole setup: it makes your key and fixes who
    may vote. Safe to interrupt and repeat.

    Example: quorate election announce board

    Example: quorate election announce board.toml
    """
    if name.endswith(".toml"):
        _announce_file(settings, setup_of(file_name(name), codes), words_from, sheet, yes=yes)
        return
    if sheet is not None:
        raise typer.BadParameter("--sheet needs the election's file, such as board.toml")
    repeated = action_id(request_id_hex)
    outcome = "UNCHANGED"
    with settings.client() as client:
        found = draft_or_empty(client, name)
        seen = found.definition_hash or drafting.election_or_empty(client, name).definition_hash
        if not seen:
            raise rejected("DRAFT_NOT_FOUND", name)
        letters = _codes_for(found, codes)
        warnings = [*found.warnings]
        if found.name:
            warnings += capacity_warnings(client, (codes or Path()).parent, definition_of(found))
            show_preview(settings, definition_of(found), warnings)
            if letters is not None and definition_of(found).codes == ELECTION_CODES:
                warn_if_empty(letters)
            confirm(f"Announce {name}? It can't be changed afterwards.", yes=yes)
        if found.name or repeated is not None:
            with (
                interrupt_hint(settings.election_command("show", name)),
                electorate_progress(shown=not settings.json) as step,
            ):
                act = drafting.announce(
                    client, name, seen, act_id=repeated, codes=letters, progress=step
                )
            outcome = require_done(act)
        election = client.get_election_details(name, as_officer=True).election
    ends = election.end_time.ToDatetime(UTC)
    document = {
        "election": name,
        "outcome": outcome,
        "definition_hash": to_base64(seen),
        "end_time": format_iso(ends),
        "warnings": warnings,
    }
    message = f"{'already ' * (outcome == 'UNCHANGED')}announced: {name}, {voting_period(election)}"
    console.print_result(document, message, as_json=settings.json)


def _announce_file(
    settings: Settings,
    setup: SetupFolder,
    words_from: Path | None,
    sheet: Path | None,
    *,
    yes: bool,
) -> None:
    """Announce a sealed election. Raises LocalError for the file of any other."""
    file = setup.file
    written = None
    with suppress(LocalError):  # trustees may have accepted its definition, whatever it says now
        written = read_election_file(file)
    if written is not None and written.sealed is None:
        by_name = command_line("quorate", *settings.election_command("announce", written.name))
        raise LocalError(f"{file} names no trustees, so its draft is announced by name: {by_name}")
    announce_file(settings, setup, words_from, sheet, yes=yes)


def _document(found: Draft) -> dict[str, object]:
    return {
        "election": found.name,
        "title": found.title,
        "definition_hash": to_base64(found.definition_hash),
    }


@with_settings
def create(  # noqa: PLR0913 - an election has that many properties
    settings: Settings,
    *,
    name: NameArgument,
    group: Annotated[
        list[str],
        typer.Option(
            "--group",
            metavar="GROUP",
            help="A group whose members may vote. Repeatable.",
            callback=check_names,
        ),
    ],
    choice: Annotated[
        list[str],
        typer.Option(
            "--choice",
            metavar="CHOICE",
            help="A choice on the ballot. Repeat it for each choice, in ballot order.",
            callback=check_names,
        ),
    ],
    voter: VoterOption = None,
    key: VoterKeyOption = None,
    duration: ForOption = None,
    end: EndOption = None,
    wait: Annotated[
        bool, typer.Option("--wait", help="Wait until the election ends, and show the result.")
    ] = False,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Create an election with one question.

    For the registrar, and for voters allowed by `quorate election creators`. For several questions,
    rankings or other rules, use `quorate election draft`. You are asked to confirm if something
    looks like a typo, such as a group with no members.

    Example: quorate election create lunch --group students --choice pizza --choice soup --for 10m
    """
    ends = end_time(end, duration, datetime.now(UTC))
    repeated = request_id(request_id_hex)
    by = load_optional_voter(settings, voter, key)
    if len(choice) == 1:
        console.print_note("note: there is one choice only; --choice may be repeated")
    with settings.client() as client:
        if repeated is None:
            ends = future_end_time(client, end, duration)
        question = Question("q1", name, tuple(choice), "plurality")
        ends_us = validation.timestamp(ends, "end").ToMicroseconds()
        wanted = WrittenElection(name, Definition(name, (question,), tuple(sorted(group)), ends_us))
        if by is None:
            if repeated is not None:
                raise typer.BadParameter(
                    "officers need no --request-id here: repeat the command with the same --end"
                )
            outcome = _create_as_officer(client, settings, wanted, ends, yes=yes)
        else:
            if repeated is None:
                _confirm_warnings(client, wanted, by, yes=yes)
            outcome = _create_as_voter(client, settings, wanted, ends, by, repeated)
        election = client.get_election(name)  # a repeated request keeps the first end time
        document: dict[str, object] = {
            "election": name,
            "outcome": outcome,
            "end_time": format_iso(election.end_time.ToDatetime(UTC)),
        }
        message = f"created: {name}, {voting_period(election)}"
        if not wait:
            console.print_result(document, message, as_json=settings.json)
            return
        _await_result(client, settings, document, message)


def _confirm_warnings(
    client: Client, wanted: WrittenElection, by: VoterKey | None, *, yes: bool
) -> bool:
    """Show likely typos and ask for confirmation; return whether there were any."""
    asked = wanted.definition
    try:
        warnings = client.find_warnings(
            groups=asked.groups, choices=asked.questions[0].choices, by=by
        )
    except LocalError:  # older nodes lack this call
        return False
    print_warnings(warnings)
    if warnings:
        confirm(f"Create {wanted.name} anyway?", yes=yes)
    return bool(warnings)


def _create_as_voter(  # noqa: PLR0913, PLR0917 - the parts of one request
    client: Client,
    settings: Settings,
    wanted: WrittenElection,
    ends: datetime,
    by: VoterKey,
    repeated: bytes | None,
) -> str:
    with interrupt_hint(settings.election_command("show", wanted.name)):
        answer = client.create_election(
            wanted.name,
            groups=wanted.definition.groups,
            choices=wanted.definition.questions[0].choices,
            end_time=ends,
            by=by,
            request_id=repeated,
        )
    return require_outcome(answer, CreateElectionOutcome.CREATED)


def _create_as_officer(
    client: Client, settings: Settings, wanted: WrittenElection, ends: datetime, *, yes: bool
) -> str:
    """Draft and announce the election. A repeated command resumes where it stopped."""
    name = wanted.name
    definition = wanted.definition
    done = progress_of(settings, client, wanted)
    if done.is_announced:
        return "CREATED"
    was_asked = not done.is_drafted and _confirm_warnings(client, wanted, None, yes=yes)
    if pitfalls := [each.text for each in find_pitfalls(definition, {})]:
        print_warnings([*pitfalls, "such rules need a file: quorate election draft --example"])
    options = [f"--group={group}" for group in definition.groups]
    options += [f"--choice={choice}" for choice in definition.questions[0].choices]
    again = with_names([*options, "--end", format_iso(ends), *["--yes"] * was_asked], name)
    with retry_hint(settings, ["election", "list"], "election", "create", *again):
        require_done(drafting.create(client, wanted))
    return "CREATED"


def progress_of(settings: Settings, client: Client, wanted: WrittenElection) -> drafting.Progress:
    """Return how far creating it has come. Raises Rejected if a different draft has its name."""
    if not (done := drafting.progress(client, wanted)).is_blocked:
        return done
    options = with_names(settings.flags(), wanted.name)
    announce = command_line("quorate", "election", "announce", *options)
    discard = command_line("quorate", "election", "drafts", "--discard", *options)
    advice = f"`{announce}` announces it, `{discard}` deletes it"
    raise Rejected("NAME_TAKEN", f"a draft has that name: {advice}")


def _await_result(
    client: Client, settings: Settings, document: dict[str, object], message: str
) -> None:
    name = str(document["election"])
    waiting = "waiting for the result..."
    if settings.json:
        console.print_note(waiting)
    else:
        console.print_result(document, message, waiting, as_json=False)
    try:
        results = client.wait_results(name)
    except KeyboardInterrupt:
        options = with_names(["--wait", *settings.flags()], name)
        later = command_line("quorate", "election", "result", *options)
        raise CommandInterrupted(
            f"interrupted; the election was created; for its result: {later}"
        ) from None
    counts = counts_of(results)
    if settings.json:
        console.print_json(document | {"counts": counts})
    else:
        show_counts(counts)
        console.print_line("Election is over")


@with_settings
def creators(
    settings: Settings,
    group: Annotated[
        list[str] | None,
        typer.Option(
            "--group",
            metavar="GROUP",
            callback=check_names,
            help="Allow the voters of this group. Repeatable.",
        ),
    ] = None,
    everyone: Annotated[bool, typer.Option("--everyone", help="Allow all voters.")] = False,
    officers: Annotated[bool, typer.Option("--officers", help="Allow only officers.")] = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Show or set who may create elections.

    Only the registrar can set it. In a new cluster only officers may, unless the cluster was
    created with --lab.

    Example: quorate election creators --group board
    """
    repeated = action_id(request_id_hex)
    wanted = group or []
    if bool(wanted) + everyone + officers > 1:
        raise typer.BadParameter("give one of --group, --everyone and --officers")
    with settings.client() as client, interrupt_hint(["election", "creators", *settings.flags()]):
        if wanted or everyone or officers:
            require_done(client.set_creator_groups(None if everyone else wanted, act_id=repeated))
        groups = client.get_creators()
    if groups is None:
        whose = "every voter"
    else:
        whose = f"voters of {', '.join(groups)}" if groups else "officers only"
    document = {"groups": list(groups or ()), "everyone": groups is None}
    console.print_result(document, f"elections may be created by {whose}", as_json=settings.json)
