"""`quorate roll`: import, export and edit the signed roll."""

import sys
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands import roll_erase, roll_member
from quorate_cli.commands.roll_member import RequiredCodesOption, codes_here, existing_codes
from quorate_cli.options import prompts
from quorate_cli.options.actions import interrupt_hint
from quorate_cli.options.common import Settings, check_name, file_name, with_settings
from quorate_cli.output import console
from quorate_cli.output import roll as output
from quorate_cli.output.outcomes import CommandInterrupted, Rejected, outcome_message
from quorate_cli.output.progress import count_progress
from quorate_cli.output.roll import counted
from quorate_client import (
    LocalError,
    NotDone,
    PutRollBatchOutcome,
    QuorateError,
    RollChanged,
    Unknown,
)
from quorate_client.files.io import read_file_or_pipe, write_file
from quorate_counting.display import quoted
from quorate_counting.formats.model import listing
from quorate_counting.shares import WeightUnit
from quorate_office.roll.accounts import exported_accounts
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import ListOptions
from quorate_office.roll.csv_table import COLUMNS, MAX_BYTES, roll_as_csv, voter_row
from quorate_office.roll.eligibility import Filter
from quorate_office.roll.importing import (
    ImportChoices,
    MemberList,
    apply_import,
    preview_import,
    unused_settings,
)
from quorate_office.roll.languages import own_languages
from quorate_office.roll.members import remove_members
from quorate_office.roll.shares.reading import parse_unit
from quorate_office.roll.shares.units import settled_unit, weight_unit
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


def _unit(text: str | None) -> WeightUnit | None:
    try:
        return None if text is None else parse_unit(text)
    except ValueError as error:
        raise typer.BadParameter(f"{error}, or 1", param_hint="--weight-unit") from None


def _check_mark(value: str) -> str:
    if value not in {"", ".", ","}:
        raise typer.BadParameter("must be a point or a comma")
    return value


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
    reuse: Annotated[
        bool, typer.Option("--reuse", help="Add the --map and --where of the last such import.")
    ] = False,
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
    weight_unit: Annotated[
        str | None,
        typer.Option(
            "--weight-unit",
            metavar="UNIT",
            help="The weights are shares, in steps such as 0.01 or 1/1000. Later imports keep it.",
        ),
    ] = None,
    decimal_mark: Annotated[
        str,
        typer.Option(
            "--decimal-mark",
            metavar="MARK",
            callback=_check_mark,
            help="A point or a comma, if shares such as 1,250 can be read in two ways.",
        ),
    ] = "",
    sum_weights: Annotated[
        bool | None,
        typer.Option(
            "--sum-weights/--no-sum-weights",
            help="Add up the weights of an owner who has several lines. Later imports keep it.",
            show_default=False,
        ),
    ] = None,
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
    remove_left_out: Annotated[
        bool, typer.Option("--remove-left-out", help="Remove voters whom --where leaves out.")
    ] = False,
    undo_corrections: Annotated[
        bool,
        typer.Option("--undo-corrections", help="Let the file undo what was corrected by hand."),
    ] = False,
    allow_mass_removal: Annotated[
        bool,
        typer.Option("--allow-mass-removal", help="Allow removing more than half of the roll."),
    ] = False,
    yes: Annotated[
        bool,
        typer.Option(
            "--yes", help="Do not ask. During an election, a line that half matches is refused."
        ),
    ] = False,
    new_people: Annotated[
        bool,
        typer.Option(
            "--new-people",
            help="During an election or a meeting: confirm that every new name is a new person.",
        ),
    ] = False,
    replace_missing: Annotated[
        bool,
        typer.Option(
            "--replace-missing-codes",
            rich_help_panel="Options for new codes",
            help="Give new codes to all voters whose valid code is not in the codes file.",
        ),
    ] = False,
    replace_exposed: Annotated[
        bool,
        typer.Option(
            "--replace-readdressed-codes",
            rich_help_panel="Options for new codes",
            help="Give new codes to voters whose address changes. Earlier links stop working.",
        ),
    ] = False,
) -> None:
    """Add and update voters from a member list.

    For the registrar. The list needs names, in one column or two. It may have a group, a weight, a
    member number, an e-mail address, a key and an account for signing in.
    The language of a member's mail and letters is read only with --map language=COLUMN.
    Addresses go into the codes file, never to a node.
    The key is a .pub file, for voters who have their own keys; all others get codes. Voters are
    recognised by name, member number and address, and keep their codes. A changed name needs the
    same member number, and either the same address or a similar spelling. During an election or a
    meeting, a line that agrees with a voter only in part needs your answer. If the file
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
        weight_unit=_unit(weight_unit),
        decimal_mark=decimal_mark,
        sums_weights=sum_weights,
    )
    choices = ImportChoices(
        group=group,
        only_new=only_new,
        remove_absent=remove_absent,
        remove_left_out=remove_left_out,
        allow_mass_removal=allow_mass_removal,
        undo_corrections=undo_corrections,
    )
    letters = None if codes is None else CodeList(codes)
    asks = prompts.in_terminal() and not yes
    _require_codes_for_shares(codes)
    source = MemberList(read_file_or_pipe(file, MAX_BYTES), file, options)
    source = _with_last_settings(source, letters, reuse=reuse, asks=asks)
    with settings.client() as client, RollUpdater(client, None if dry_run else letters).locked():
        preview = preview_import(client, letters, source, choices)
        if preview.left_on_roll and not preview.refusal:
            console.print_note(output.left_out_warning(preview.left_on_roll))
            if asks and not dry_run and prompts.agrees("Remove them?"):
                choices = replace(choices, remove_left_out=True)
                preview = preview_import(client, letters, source, choices)
        output.print_findings(preview.plan, with_columns=not settings.json)
        if preview.refusal:
            raise preview.refusal
        recoded = preview.recoded(replace_missing=replace_missing, replace_exposed=replace_exposed)
        output.print_warnings(preview, recoded)
        if preview.risks_second_ballot and asks and not (dry_run or new_people):
            is_assumed = any(each.is_assumed for each in preview.plan.half_matches)
            question = "Is all of that right?" if is_assumed else "Are they all new people?"
            prompts.confirm(question, yes=False)
            new_people = True
        done = 0
        total = preview.count - preview.plan.corrections
        if not dry_run:
            if addresses := len(preview.plan.readdressed):
                changes = f"the e-mail address of {counted(addresses, 'voter')} changes"
                console.print_note(f"note: {codes}: {changes}")
            with _resume_hint(), count_progress("changes", total, shown=not settings.json) as step:
                imported = apply_import(
                    client, letters, preview, recoded, new_people=new_people or None, progress=step
                )
            output.print_afterwards(imported, recoded)
            done = _require_applied(imported.changes, preview.plan.corrections)
            done += _require_applied(imported.new_codes)
    output.print_import(preview, recoded, None if dry_run else done, codes, as_json=settings.json)


def _require_codes_for_shares(codes: Path | None) -> None:
    """Keep shares from being taken for whole weights, for want of the list that has their unit."""
    if codes is None and (here := codes_here()) is not None and settled_unit(here):
        raise typer.BadParameter(f"the members have shares; give --codes {here.path}")


def _with_last_settings(
    source: MemberList, letters: CodeList | None, *, reuse: bool, asks: bool
) -> MemberList:
    """Offer the last import's columns and filters. Unasked, a command means only what it says."""
    last = unused_settings(letters, source)
    if last.missing:
        console.print_note(
            f"warning: the last import used {listing(last.missing)}, not in this file"
        )
    if not (flags := output.as_flags(last)):
        return source
    if reuse or (asks and prompts.agrees(f"The last import had {flags}. Use that again?")):
        console.print_note(f"as in the last import: {flags}")
        return source._replace(options=last.added_to(source.options))
    console.print_note(f"warning: not used: the last import's {flags}; add --reuse to use that")
    return source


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
        raise NotDone(output.NOT_UPGRADED)
    console.print_result(
        {"updated": count}, f"updated: {counted(count, 'voter')}", as_json=settings.json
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
    if file is not None:  # Excel looks for the byte order mark
        write_file(file, _as_csv(roll).encode("utf-8-sig"), mode=None, replace=False)
    if settings.json:
        rows = [dict(zip(COLUMNS, voter_row(voter), strict=True)) for voter in roll]
        if unit := weight_unit(codes_here()):
            rows = [row | {"share": unit.format(int(row["weight"]))} for row in rows]
        if own := own_languages(codes_here()):
            rows = [row | {"language": own.get(row["name"], "")} for row in rows]
        console.print_json(rows)
    elif file is None:
        sys.stdout.write(_as_csv(roll).replace("\r\n", "\n"))
    else:
        console.print_line(f"written: {file}, {counted(len(roll), 'voter')}")


def _as_csv(roll: Sequence[Voter]) -> str:
    letters = codes_here()
    return roll_as_csv(
        roll, settled_unit(letters), exported_accounts(letters), own_languages(letters)
    )


@app.command()
@with_settings
def remove(
    settings: Settings,
    names: Annotated[list[str], typer.Argument(metavar="NAME...", help="The voters' login ids.")],
) -> None:
    """Remove voters from the signed roll. Their ballots still count.

    They keep their vote in a running election that has its own list of voters.

    Example: quorate roll remove "Ada Lovelace"
    """
    with settings.client() as client, interrupt_hint(["roll", "export", *settings.flags()]):
        logins, result = remove_members(client, names)
    told = f"removed: {counted(_require_applied(result), 'voter')}"
    console.print_result({"struck": logins}, told, as_json=settings.json)


def _require_applied(result: RollChanged, corrections: int = 0) -> int:
    """Return the number of changes applied. Raises Rejected unless all were."""
    if result.outcome == PutRollBatchOutcome.DONE:
        return result.done
    whose = "" if result.refused is None else f"{quoted(result.refused.name)}: "
    before = f"; {counted(result.done, 'change')} before it are done" if result.done else ""
    if corrections:
        before += f"; {counted(corrections, 'correction')} of names and addresses went through"
    name = str(result.outcome)
    words = outcome_message(name, result.refused_because, of_voter=True)
    raise Rejected(name, f"{whose}{words}{before}")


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
