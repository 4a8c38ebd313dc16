"""`quorate roll`: import, export and edit the signed roll."""

import sys
from collections.abc import Generator, Iterable, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands import roll_erase, roll_member
from quorate_cli.commands.roll_member import RequiredCodesOption, existing_codes
from quorate_cli.options import prompts
from quorate_cli.options.actions import interrupt_hint
from quorate_cli.options.common import Settings, check_name, file_name, with_settings
from quorate_cli.output import console
from quorate_cli.output.outcomes import CommandInterrupted, Rejected, outcome_message
from quorate_cli.output.progress import count_progress
from quorate_cli.output.roll import (
    columns_line,
    exposed_codes_warning,
    group_change_warning,
    latecomers_warning,
    missing_codes_warning,
    plan_json,
    plan_lines,
    respelled_error,
    second_ballot_warning,
    unreplaced_codes_warning,
)
from quorate_client import (
    Client,
    LocalError,
    NotDone,
    NotFound,
    PutRollBatchOutcome,
    QuorateError,
    RollChanged,
    Unknown,
)
from quorate_client.files.io import read_file_or_pipe, write_file
from quorate_counting.display import quoted
from quorate_office.roll.apply import RollUpdater, open_elections, risks_second_ballot
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.csv_import import ListOptions, read_member_list
from quorate_office.roll.csv_table import COLUMNS, MAX_BYTES, roll_as_csv, voter_row
from quorate_office.roll.eligibility import Filter
from quorate_office.roll.findings import summarize
from quorate_office.roll.latecomers import find_latecomers
from quorate_office.roll.plan import Plan, compare, find_respelled
from quorate_proto.v1.roll_pb2 import Voter

PAGE = 1000

app = typer.Typer(help="Import and export the roll: the list of who may vote.")

CodesOption = Annotated[
    Path | None,
    typer.Option(
        "--codes",
        metavar="FILE.csv",
        parser=file_name,
        help="The codes file, with each voter's number, code and e-mail address. It is created or "
        "extended. Keep it secret, and do not lose it.",
    ),
]


_NOT_UPGRADED = (
    "until every node runs version 0.3, voters log in with their name and their code; after the "
    "upgrade, run `quorate roll sync`"
)
app.command()(roll_member.add)
app.command()(roll_member.edit)
app.command()(roll_erase.erase)
app.command("list")(roll_member.list_)


def _check_mappings(values: list[str] | None) -> list[str]:
    if wrong := [value for value in values or () if "=" not in value]:
        raise typer.BadParameter(f"{wrong[0]!r} is not FIELD=COLUMN")
    return values or []


def _check_filters(values: list[str] | None) -> list[str]:
    try:
        for value in values or ():
            Filter.parse(value)
    except LocalError as error:
        raise typer.BadParameter(str(error)) from error
    return values or []


def _text_if_any(value: str) -> str:
    return check_name(value) if value else ""


@app.command("import")
@with_settings
def import_(  # noqa: PLR0913 - what officers' files differ in
    settings: Settings,
    *,
    file: Annotated[
        Path,
        typer.Argument(
            metavar="FILE",
            parser=file_name,
            help="The member list: CSV, .xlsx, .xls or .ods.",
        ),
    ],
    codes: CodesOption = None,
    dry_run: Annotated[
        bool,
        typer.Option("--dry-run", help="Show errors and what would change, but change nothing."),
    ] = False,
    named: Annotated[
        list[str] | None,
        typer.Option(
            "--map",
            metavar="FIELD=COLUMN",
            callback=_check_mappings,
            help="Say which column holds a field: weight=Shares or name=First+Last. Repeatable.",
        ),
    ] = None,
    where: Annotated[
        list[str] | None,
        typer.Option(
            "--where",
            metavar="COLUMN=VALUE",
            callback=_check_filters,
            help="Import only rows with this value, such as Paid=yes, or without it: "
            "Status!=Lapsed. Repeatable.",
        ),
    ] = None,
    sheet: Annotated[
        str,
        typer.Option("--sheet", metavar="NAME", help="The sheet of a workbook that has several."),
    ] = "",
    number_namesakes: Annotated[
        bool,
        typer.Option(
            "--number-namesakes",
            help="If members have the same name, show the member number after it: Ann Lee (1002).",
        ),
    ] = False,
    encoding: Annotated[
        str | None,
        typer.Option(
            "--encoding",
            metavar="NAME",
            help="The file's encoding if it is not UTF-8, such as cp1252.",
        ),
    ] = None,
    group: Annotated[
        str,
        typer.Option(
            "--group",
            metavar="GROUP",
            callback=_text_if_any,
            help="The group for new voters who have none in the file. Default: members, if "
            "neither the file nor the roll has another.",
        ),
    ] = "",
    only_new: Annotated[
        bool, typer.Option("--new", help="Refuse names that are already on the roll.")
    ] = False,
    remove_absent: Annotated[
        bool, typer.Option("--remove-absent", help="Remove voters who are not in the file.")
    ] = False,
    allow_mass_removal: Annotated[
        bool,
        typer.Option(
            "--allow-mass-removal", help="Let --remove-absent remove more than half of the roll."
        ),
    ] = False,
    yes: Annotated[
        bool,
        typer.Option(
            "--yes", help="Do not ask. A name that looks like a corrected one is then refused."
        ),
    ] = False,
    new_people: Annotated[
        bool,
        typer.Option(
            "--new-people",
            help="During an election: confirm that no new name is a missing voter's corrected one.",
        ),
    ] = False,
    replace_missing: Annotated[
        bool,
        typer.Option(
            "--replace-missing-codes",
            help="Give new codes to all voters whose valid code is not in the codes file.",
        ),
    ] = False,
    replace_exposed: Annotated[
        bool,
        typer.Option(
            "--replace-readdressed-codes",
            help="Give new codes to voters whose address changes. Earlier links stop working.",
        ),
    ] = False,
) -> None:
    """Add and update voters from a member list.

    For the registrar. The list needs names, in one column or two. It may have a group, a weight, a
    member number, an e-mail address and a key. Addresses go into the codes file, never to a node.
    The key is a .pub file, for voters who have their own keys; all others get codes. Voters are
    recognised by name, member number and address, and keep their codes. A changed name needs the
    same member number, and either the same address or a similar spelling. If the file
    has errors, they are listed by line and nothing changes. Safe to repeat: after an interruption
    it continues where it stopped.

    Example: quorate roll import members.csv --codes letters.csv --dry-run
    """
    if codes is None and (replace_missing or replace_exposed):
        raise typer.BadParameter("give --codes FILE.csv to save the new codes")
    options = ListOptions(
        encoding=encoding,
        sheet=sheet,
        named=dict(value.split("=", 1) for value in named or ()),
        filters=[Filter.parse(value) for value in where or ()],
        number_namesakes=number_namesakes,
    )
    entries = read_member_list(read_file_or_pipe(file, MAX_BYTES), file, options)
    letters = None if codes is None else CodeList(codes)
    lock = nullcontext() if letters is None or dry_run else letters.locked()
    with settings.client() as client, lock:
        roll = client.list_voters(page_size=PAGE)
        plan = compare(entries, roll, letters=letters or (), group=group, only_new=only_new)
        plan = _without_reread_names(plan) if letters is None else plan
        _print_notes(() if settings.json else [columns_line(plan)])
        _print_notes(map(str, summarize(plan.findings)))
        if plan.wrong:
            raise LocalError(f"{file}: {_count(len(plan.wrong), 'mistake')}; nothing was done")
        if remove_absent and not allow_mass_removal:
            plan.check_removals(roll)
        _print_notes(map(group_change_warning, open_elections(client, plan.moved)))
        if risks_second_ballot(client, plan):
            console.print_note(second_ballot_warning(plan))
            if not (dry_run or new_people):
                _require_new_people(client, plan, letters or (), yes=yes)
        updater = RollUpdater(client, letters)
        missing = updater.without_code(plan, roll, remove=remove_absent)
        if missing and not replace_missing:
            console.print_note(missing_codes_warning(missing))
        if plan.exposed and not replace_exposed:
            console.print_note(exposed_codes_warning(plan.exposed))
        chosen = (*(missing if replace_missing else ()), *(plan.exposed if replace_exposed else ()))
        recoded, done = sorted({voter.name for voter in chosen}), 0
        if not dry_run:
            done = _apply(client, plan, letters, remove=remove_absent, quiet=settings.json)
            done += _replace_codes(updater, plan, chosen)
            late = find_latecomers(client, (entry.name for entry in plan.new))
            _print_notes(map(latecomers_warning, late))
    lines = plan_lines(plan, remove=remove_absent, whole=dry_run, recoded=recoded)
    lines.append(
        "nothing was done" if dry_run else f"done: {_count(done + plan.corrections, 'change')}"
    )
    if (plan.new or recoded) and not dry_run:
        lines.append(f"for the letters: {codes}; it has the codes, so keep it secret")
    document = plan_json(plan, done=done, remove=remove_absent)
    document |= {"without_code": [voter.name for voter in missing], "new_codes": recoded}
    console.print_result(document, *lines, as_json=settings.json)


def _without_reread_names(plan: Plan) -> Plan:
    """Keep names that an earlier release read from another column. Changing them needs --codes."""
    renamed = [(old, entry) for old, entry in plan.renamed if old not in entry.aliases]
    changed = {entry.name for _, entry in (*renamed, *plan.changed, *plan.rekeyed)}
    return replace(plan, renamed=renamed, same=[e for e in plan.known if e.name not in changed])


def _replace_codes(updater: RollUpdater, plan: Plan, voters: Sequence[Voter]) -> int:
    if not voters:
        return 0
    try:
        return _require_applied(updater.replace_after(plan, voters))
    except (QuorateError, KeyboardInterrupt):
        console.print_note(unreplaced_codes_warning(voters))
        raise


def _require_new_people(
    client: Client, plan: Plan, letters: Iterable[Letter], *, yes: bool
) -> None:
    """Ask whether the new names are new people, or else refuse those that look corrected."""
    if prompts.in_terminal() and not yes:
        prompts.confirm("Are they all new people?", yes=False)
        return
    # Other names pass: scripts for earlier releases import lists that some have joined and left.
    respelled = list(find_respelled(plan, letters))
    if risks_second_ballot(client, replace(plan, maybe_known=respelled)):
        raise LocalError(respelled_error([entry.display_name for entry in respelled]))


def _apply(
    client: Client, plan: Plan, letters: CodeList | None, *, remove: bool, quiet: bool
) -> int:
    if letters is None and plan.new:
        raise LocalError(
            f"{_count(len(plan.new), 'new voter')}: give --codes FILE.csv to save their codes; "
            "nothing was done"
        )
    if letters is None and plan.renamed:
        raise LocalError(
            f"{_count(len(plan.renamed), 'corrected name')}: give --codes FILE.csv, which has the "
            "names for the letters; nothing was done"
        )
    if letters is not None and (addresses := len(plan.readdressed)):
        console.print_note(
            f"note: {letters.path}: the e-mail address of {_count(addresses, 'voter')} changes"
        )
    total = plan.count(remove=remove) - plan.corrections
    with _resume_hint(), count_progress("changes", total, shown=not quiet) as progress:
        result = RollUpdater(client, letters, progress).apply(plan, remove=remove)
        if (plan.new or plan.renamed) and not client.get_roll_head().takes_details:
            console.print_note(f"note: {_NOT_UPGRADED}")
    return _require_applied(result, plan.corrections)


@app.command()
@with_settings
def sync(settings: Settings, codes: RequiredCodesOption) -> None:
    """Let the codes in a codes file log in without a name.

    For the registrar. Imports and edits do this themselves. Run it once after an upgrade to version
    0.3, for the letters that are already out. It also sends the display names.

    Example: quorate roll sync --codes letters.csv
    """
    with settings.client() as client:
        count = RollUpdater(client, existing_codes(codes)).publish()
    if count is None:
        raise NotDone(_NOT_UPGRADED)
    console.print_result(
        {"updated": count}, f"updated: {_count(count, 'voter')}", as_json=settings.json
    )


@app.command()
@with_settings
def export(
    settings: Settings,
    file: Annotated[
        Path | None,
        typer.Argument(
            metavar="[FILE.csv]",
            parser=file_name,
            help="The file to create. Default: standard output.",
        ),
    ] = None,
) -> None:
    """Export the roll as CSV, to edit in a spreadsheet and import again.

    Example: quorate roll export roll.csv
    """
    with settings.client() as client:
        roll = client.list_voters(page_size=PAGE)
    if settings.json:
        console.print_json([dict(zip(COLUMNS, voter_row(voter), strict=True)) for voter in roll])
        return
    if file is None:
        sys.stdout.write(roll_as_csv(roll).replace("\r\n", "\n"))
        return
    content = roll_as_csv(roll).encode("utf-8-sig")  # Excel looks for the byte order mark
    write_file(file, content, mode=None, replace=False)
    console.print_line(f"written: {file}, {_count(len(roll), 'voter')}")


@app.command()
@with_settings
def remove(
    settings: Settings,
    names: Annotated[list[str], typer.Argument(metavar="NAME...", help="The voters' login ids.")],
) -> None:
    """Remove voters from the signed roll. Their ballots still count.

    Example: quorate roll remove "Ada Lovelace"
    """
    with settings.client() as client:
        voters = [_voter_to_remove(client, name) for name in dict.fromkeys(names)]
        if missing := [voter.name for voter in voters if not voter.number]:
            raise Rejected("NUMBER_UNKNOWN", f"{missing[0]!r} is not on the signed roll")
        with interrupt_hint(["roll", "export", *settings.flags()]):
            done = _require_applied(RollUpdater(client, None).remove(voters))
    console.print_result(
        {"struck": [voter.name for voter in voters]},
        f"removed: {_count(done, 'voter')}",
        as_json=settings.json,
    )


def _voter_to_remove(client: Client, name: str) -> Voter:
    try:
        return client.get_voter(name)
    except NotFound as error:
        raise NotFound(f"the roll has no voter {quoted(name)}; nobody was removed") from error


def _require_applied(result: RollChanged, corrections: int = 0) -> int:
    """Return the number of changes applied. Raises Rejected unless all were."""
    if result.outcome == PutRollBatchOutcome.DONE:
        return result.done
    whose = "" if result.refused is None else f"{quoted(result.refused.name)}: "
    before = f"; {_count(result.done, 'change')} before it are done" if result.done else ""
    if corrections:
        before += f"; {_count(corrections, 'correction')} of names and addresses went through"
    name = str(result.outcome)
    words = outcome_message(name, result.refused_because, of_voter=True)
    raise Rejected(name, f"{whose}{words}{before}")


def _print_notes(lines: Iterable[str]) -> None:
    for line in lines:
        console.print_note(line)


def _count(number: int, what: str) -> str:
    return f"{number:,} {what}{'' if number == 1 else 's'}"


@contextmanager
def _resume_hint() -> Generator[None]:
    """Tell the user that the same command resumes an import that stopped."""
    more = "run the same command to continue"
    try:
        yield
    except KeyboardInterrupt:
        raise CommandInterrupted(f"interrupted; {more}") from None
    except (NotDone, Unknown) as error:
        raise _ImportStoppedError(f"the import may be incomplete ({error}); {more}") from error


class _ImportStoppedError(QuorateError):
    """An import stopped partway."""

    exit_code = Unknown.exit_code
    code = Unknown.code
