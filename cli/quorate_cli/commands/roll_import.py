"""`quorate roll import`: add and update voters from a member list."""

from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.roll_member import codes_here
from quorate_cli.options import prompts
from quorate_cli.options.common import Settings, check_name, with_settings
from quorate_cli.options.import_questions import Interview, parse_people
from quorate_cli.options.root import file_name
from quorate_cli.output import console
from quorate_cli.output import roll as output
from quorate_cli.output.console import counted
from quorate_cli.output.outcomes import CommandInterrupted, Rejected, outcome_message
from quorate_cli.output.progress import count_progress
from quorate_client import (
    Client,
    LocalError,
    NotDone,
    PutRollBatchOutcome,
    QuorateError,
    RollChanged,
    Unknown,
)
from quorate_client.files.io import read_file_or_pipe
from quorate_counting.display import quoted
from quorate_counting.shares import WeightUnit
from quorate_office.organisation.own_word import propose_word
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import ListOptions
from quorate_office.roll.csv_table import MAX_BYTES
from quorate_office.roll.electorates.upkeep import Renewals
from quorate_office.roll.filters import Filter
from quorate_office.roll.import_choices import UNANSWERED, ImportChoices
from quorate_office.roll.importing import MemberList, Preview, apply_import
from quorate_office.roll.shares.reading import parse_unit
from quorate_office.roll.shares.units import settled_unit

_ANSWERS = "Answers for scripts"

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


def _check_mappings(values: list[str] | None) -> list[str]:
    for value in values or ():
        if "=" not in value:
            raise typer.BadParameter(f"{value!r} is not FIELD=COLUMN")
    return values or []


def _check_filters(values: list[str] | None) -> list[str]:
    try:
        for value in values or ():
            Filter.parse(value)
    except LocalError as error:
        raise typer.BadParameter(str(error)) from error
    return values or []


def _parse_unit_option(text: str | None) -> WeightUnit | None:
    try:
        return None if text is None else parse_unit(text)
    except ValueError as error:
        raise typer.BadParameter(f"{error}, or 1", param_hint="--weight-unit") from None


def _check_mark(value: str) -> str:
    if value not in {"", ".", ","}:
        raise typer.BadParameter("must be a point or a comma")
    return value


def _check_optional_name(value: str) -> str:
    return check_name(value) if value else ""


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
            "Status!=Lapsed. Compare dates with >=, >, <= or <, and today or YYYY-MM-DD: "
            "'Expires>=today'. Repeatable.",
        ),
    ] = None,
    reuse: Annotated[
        bool,
        typer.Option(
            "--reuse/--no-reuse", help="Add the --map and --where of the last such import."
        ),
    ] = True,
    keep_former: Annotated[
        bool,
        typer.Option(
            "--keep-former",
            rich_help_panel=_ANSWERS,
            help="Give a vote to members of whom the list says that they have left or died.",
        ),
    ] = False,
    sheet: Annotated[
        str,
        typer.Option("--sheet", metavar="NAME", help="The sheet of a workbook that has several."),
    ] = "",
    has_headings: Annotated[
        bool | None,
        typer.Option(
            "--headings/--no-headings",
            help="Whether the first line has headings, or is a member. Without headings, --map and "
            "--where take 'column 1', 'column 2' and so on.",
            show_default=False,
        ),
    ] = None,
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
            callback=_check_optional_name,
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
        bool | None,
        typer.Option(
            "--remove-left-out/--keep-left-out",
            rich_help_panel=_ANSWERS,
            help="Remove the voters whom --where leaves out, or let them go on voting.",
            show_default=False,
        ),
    ] = None,
    undo_corrections: Annotated[
        bool,
        typer.Option("--undo-corrections", help="Let the file undo what was corrected by hand."),
    ] = False,
    allow_mass_removal: Annotated[
        bool,
        typer.Option("--allow-mass-removal", help="Allow removing more than half of the roll."),
    ] = False,
    yes: Annotated[
        bool, typer.Option("--yes", help="Do not ask. A list that needs an answer is refused.")
    ] = False,
    people: Annotated[
        list[str] | None,
        typer.Option(
            "--person",
            metavar="LINE=LOGIN-ID",
            rich_help_panel=_ANSWERS,
            help="Say which member a doubtful line is, or LINE=new for another person. Repeatable.",
        ),
    ] = None,
    new_people: Annotated[
        bool,
        typer.Option(
            "--new-people",
            rich_help_panel=_ANSWERS,
            help="Confirm that every new name is a new person.",
        ),
    ] = False,
    same_names: Annotated[
        bool,
        typer.Option(
            "--same-names",
            rich_help_panel=_ANSWERS,
            help="Confirm that a name which only one member has is that member, as after a "
            "renumbering.",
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
            "--replace-readdressed-codes/--keep-codes",
            rich_help_panel="Options for new codes",
            help="Give new codes to voters whose address changes, or let links to the former "
            "address go on working.",
        ),
    ] = True,
) -> None:
    """Add and update voters from a member list.

    For the registrar. The list needs names, in one column or two. It may have a group, a weight, a
    member number, an e-mail address, a key and an account for signing in.
    The language of a member's mail and letters is read only with --map language=COLUMN.
    A table shows how the values of columns such as a status were read. Only --where leaves anybody
    out. Addresses go into the codes file, never to a node.
    The key is a .pub file, for voters who have their own keys; all others get codes. Voters are
    recognised by name, member number and address, and keep their codes unless the address changes.
    You are asked about lines that agree with a voter only in part, about members who have left or
    died, about unclear dates, for the day of a remembered comparison, and about voters whom --where
    leaves out. Without a terminal, such a list is refused with the options that answer.
    If the file has errors, they are listed by line and nothing changes.
    Safe to repeat: after an interruption it continues where it stopped.

    Example: quorate roll import members.csv --codes letters.csv --dry-run
    """
    if codes is None and replace_missing:
        raise typer.BadParameter("give --codes FILE.csv to save the new codes")
    options = ListOptions(
        encoding=encoding,
        sheet=sheet,
        named=dict(value.split("=", 1) for value in named or ()),
        filters=[Filter.parse(value) for value in where or ()],
        number_namesakes=number_namesakes,
        weight_unit=_parse_unit_option(weight_unit),
        decimal_mark=decimal_mark,
        sums_weights=sum_weights,
        has_headings=has_headings,
    )
    choices = ImportChoices(
        group=group,
        only_new=only_new,
        reuse=reuse,
        keep_former=keep_former,
        answers=parse_people(people or ()),
        new_people=new_people,
        remove_absent=remove_absent,
        remove_left_out=remove_left_out,
        allow_mass_removal=allow_mass_removal,
        undo_corrections=undo_corrections,
        keep_codes=not replace_exposed,
        replace_missing_codes=replace_missing,
    )
    code_list = None if codes is None else CodeList(codes)
    may_ask = prompts.in_terminal() and not yes
    _require_codes_for_shares(codes)
    source = MemberList(read_file_or_pipe(file, MAX_BYTES), file, options)
    # The lock keeps the preview true until it is applied. A dry run needs none.
    with settings.client() as client, RollUpdater(client, None if dry_run else code_list).locked():
        interview = Interview(
            client,
            code_list,
            source,
            choices,
            same_names=same_names,
            may_ask=may_ask and not dry_run,
        )
        output.print_reused(interview.preview.reused)
        if may_ask or not settings.json:
            output.print_readings(interview.preview)
        if may_ask and not dry_run:
            interview.ask()
        preview = interview.preview
        output.print_findings(preview.plan)
        if preview.refusal:
            raise preview.refusal
        output.print_warnings(preview)
        if may_ask and not dry_run and preview.questions.maybe_known:
            prompts.confirm("Are they all new people?", yes=False)
            preview = preview.with_choices(new_people=True)
        questions = list(preview.questions.describe())
        if questions and (dry_run or not settings.json):  # an error has only one line
            console.print_note(*questions)
            if not dry_run:
                raise LocalError(UNANSWERED)
        applied = None
        if not dry_run:
            applied = _apply(client, code_list, preview, shows_progress=not settings.json)
    output.print_import(preview, applied, codes, as_json=settings.json)
    _propose_word(preview, codes, as_json=settings.json)


def _propose_word(preview: Preview, codes: Path | None, *, as_json: bool) -> None:
    """Name the command that sets the list's own word. A script's mail stays as it is."""
    if codes is None or as_json or not preview.has_weights:
        return
    if word := propose_word(Organisation.load(codes.parent), preview):
        output.print_proposed_word(word, codes.parent)


def _apply(
    client: Client, codes: CodeList | None, preview: Preview, *, shows_progress: bool
) -> int:
    """Import a list, and return the number of signed changes. Raises unless all is done."""
    signed_changes = preview.count - preview.plan.corrections
    progress_bar = count_progress("changes", signed_changes, shown=shows_progress)
    with _resume_hint(), progress_bar as progress:
        imported = apply_import(client, codes, preview, progress=progress)
    output.print_afterwards(imported, preview.recoded)
    applied = require_applied(imported.changes, preview.plan.corrections)
    applied += require_applied(imported.new_codes)
    Renewals(imported.renewed).require_replaced()
    return applied


def _require_codes_for_shares(codes: Path | None) -> None:
    """Refuse to import without the code list if it has a unit. Shares would pass for weights."""
    if codes is not None:
        return
    code_list = codes_here()
    if code_list is not None and settled_unit(code_list):
        raise typer.BadParameter(f"the members have shares; give --codes {code_list.path}")


def require_applied(result: RollChanged, corrections: int = 0) -> int:
    """Return the number of changes applied. Raises Rejected unless all were.

    `corrections` is the number of unsigned changes, which apply even after a refusal.
    """
    if result.outcome == PutRollBatchOutcome.DONE:
        return result.done
    outcome = str(result.outcome)
    message = outcome_message(outcome, result.refused_because, of_voter=True)
    if result.refused is not None:
        message = f"{quoted(result.refused.name)}: {message}"
    if result.done:
        message += f"; {counted(result.done, 'change')} before it are done"
    if corrections:
        message += f"; {counted(corrections, 'correction')} of names and addresses went through"
    raise Rejected(outcome, message)


@contextmanager
def _resume_hint() -> Generator[None]:
    """Tell the user that the same command resumes an import that stopped."""
    hint = "run the same command to continue"
    try:
        yield
    except KeyboardInterrupt:
        raise CommandInterrupted(f"interrupted; {hint}") from None
    except (NotDone, Unknown) as error:
        raise _ImportStoppedError(f"the import may be incomplete ({error}); {hint}") from error


class _ImportStoppedError(QuorateError):
    """An import stopped partway."""

    exit_code = Unknown.exit_code
    code = Unknown.code
