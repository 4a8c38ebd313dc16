"""`quorate paper mark`, `marks`, `enter` and `finish`."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.actions import interrupt_hint, retry_hint
from quorate_cli.options.codes import CodesOption, load_codes
from quorate_cli.options.common import (
    RequestIdOption,
    Settings,
    file_argument,
    name_argument,
    request_id,
    with_settings,
)
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.outcomes import Rejected
from quorate_cli.output.times import format_iso, format_minute, format_time
from quorate_client import ActionOutcome, LocalError, QuorateError, Unknown, new_request_id
from quorate_client.files.io import read_file_or_pipe
from quorate_common.commands import command_output
from quorate_office.mail import Mailer
from quorate_office.paper import Poll, counting, marking, notices, printing, sheet, typed
from quorate_record.offline_votes import Papers

app = typer.Typer(
    help="Mark members for paper ballots, and count the papers.", no_args_is_help=True
)

PollArgument = Annotated[str, name_argument("NAME", "The election, or a meeting's vote.")]
TellerOption = Annotated[
    list[str] | None,
    typer.Option("--teller", metavar="NAME", help="One of the two tellers. Give it twice."),
]
MissingOption = Annotated[
    int,
    typer.Option("--missing", metavar="N", min=0, help="Confirm that N marks have no paper."),
]
ComparedOption = Annotated[
    bool,
    typer.Option(
        "--compared", help="After a restore: confirm that the marks match the return slips."
    ),
]
_ANSWERS = {
    ActionOutcome.DONE: "marked: {name}; hand out or accept one paper",
    ActionOutcome.HAS_CAST: "NO PAPER: {name} has voted online",
    ActionOutcome.ALREADY_MARKED: "NO PAPER: {name} was marked already{when}",
    ActionOutcome.HAS_OWN_KEYS: "NO PAPER: {name} has keys of their own, and can vote only online",
    ActionOutcome.NOT_ENTITLED: "NO PAPER: {name} has no ballot in this vote",
}
_MEASURES = {"choosing": "votes", "ranking": "first places", "scoring": "points"}


@app.command()
@with_settings
def mark(
    settings: Settings,
    name: PollArgument,
    members: Annotated[
        list[str],
        typer.Argument(
            metavar="MEMBER...",
            help="A whole name, a login id, a member number, an address, or a slip's number.",
        ),
    ],
    codes: CodesOption = None,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Mark members for a paper ballot, before you hand one out or open their envelope.

    For the registrar. They can then no longer vote online, and that cannot be undone. The exit
    status is 3 if any of them must get no paper. With 5, hand out nothing, and run the command that
    is shown.

    Example: quorate paper mark board "Ada Lovelace"
    """
    attempt = request_id(request_id_hex) or new_request_id()
    again = ["--request-id", attempt.hex(), *(["--codes", str(codes)] if codes else [])]
    check = ["paper", "marks", name]
    with settings.client() as client:
        poll = Poll.of(client, load_codes(codes), name)
        people = dict.fromkeys(marking.find(poll, each) for each in members)
        named = with_names(again, name, *(each.login for each in people))
        answers = list[marking.Marked]()
        with retry_hint(settings, check, "paper", "mark", *named):
            try:
                answers += (marking.mark(poll, each, attempt=attempt) for each in people)
            except QuorateError as error:
                if answers or isinstance(error, Unknown):  # the same id gives the same answers
                    raise Unknown(f"hand out no paper yet: {error}", attempt) from error
                raise
        _print_answers(settings, poll, answers)
        marked = [each.person for each in answers if each.outcome == ActionOutcome.DONE]
        with suppress(QuorateError):  # the marks stand all the same
            if warning := marking.secrecy_warning(poll, marked):
                console.warn(warning)
        _mail_notices(poll)
    if any(each.outcome != ActionOutcome.DONE for each in answers):
        raise typer.Exit(Rejected.exit_code)


def _print_answers(settings: Settings, poll: Poll, answers: Sequence[marking.Marked]) -> None:
    rows = list[dict[str, object]]()
    lines = list[str]()
    for outcome, person, at in answers:
        rows.append(
            {
                "login_id": person.login,
                "display_name": person.name,
                "outcome": outcome.name,
                "weight": person.weight,
                "marked_time": at and format_iso(at),
            }
        )
        line = _ANSWERS[outcome].format(name=person.name, when=f", {format_time(at)}" if at else "")
        if outcome == ActionOutcome.DONE and person.weight != 1:
            line += f" of {poll.unit.format(person.weight)}"
        lines.append(line + f" (proxy: {person.holder})" * bool(person.holder))
    console.print_result({"election": poll.name, "members": rows}, *lines, as_json=settings.json)


def _mail_notices(poll: Poll) -> None:
    try:
        mailer = Mailer(poll.codes.path.parent, run_command=command_output)
        if not mailer.organisation.mail.is_set_up:
            console.print_note("note: no mail account is set up, so members get no mail about it")
        if left := notices.send_due(poll.again(), mailer):
            console.warn(f"mails about marks that are not sent yet: {left}; a desk tries again")
    except QuorateError as error:
        console.warn(f"the mails about the marks are not sent yet: {error}")


@app.command()
@with_settings
def marks(settings: Settings, name: PollArgument, codes: CodesOption = None) -> None:
    """List the members who are marked for a paper ballot, to compare with the return slips.

    For any officer.

    Example: quorate paper marks board
    """
    with settings.client() as client:
        poll = Poll.of(client, load_codes(codes), name)
        found = printing.list_marks(poll)
    if settings.json:
        rows = [
            {
                "number": each.member,
                "login_id": each.person and each.person.login,
                "display_name": each.person and each.person.name,
                "weight": each.weight,
                "marked_time": format_iso(each.at),
                "late": each.is_late,
            }
            for each in found
        ]
        console.print_json({"election": name, "awaited": poll.is_awaited, "marks": rows})
        return
    table = [
        (
            each.person.name if each.person else "(erased)",
            str(each.member),
            poll.unit.format(each.weight),
            format_minute(each.at) + " late" * each.is_late,
        )
        for each in found
    ]
    label = "share" if poll.unit else "weight"
    console.print_table(("name", "number", label, "marked"), table, numbers=(label,))
    console.print_line(f"marks: {len(found):,}")


@app.command()
@with_settings
def enter(  # noqa: PLR0913 - the papers, and what the tellers confirm
    settings: Settings,
    name: PollArgument,
    file: Annotated[
        Path | None, file_argument("[FILE]", "A CSV file or a workbook with a row for each paper.")
    ] = None,
    *,
    totals: Annotated[
        list[str] | None,
        typer.Option(
            "--total",
            metavar="CHOICE=N[@WEIGHT]",
            help="Instead of a file, for a single question: a choice's votes, by heads. CHOICE may "
            "also be blank or spoilt, and valid for the papers with votes if each may have "
            "several. WEIGHT is the weight or share on these papers.",
        ),
    ] = None,
    sheet_name: Annotated[
        str, typer.Option("--sheet", metavar="NAME", help="The workbook's sheet.")
    ] = "",
    tellers: TellerOption = None,
    missing: MissingOption = 0,
    compared: ComparedOption = False,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Enter all paper ballots, show their summary, and let the count begin.

    For the registrar, after online voting. Nothing is final until you confirm the summary. If it is
    interrupted after that, run `quorate paper finish`.

    Example: quorate paper enter board --total Ann=7 --total Ben=4 --teller Cyn --teller Dee
    """
    if bool(file) == bool(totals):
        raise typer.BadParameter("give either a file or --total; without papers, use `finish`")
    with settings.client() as client:
        poll = Poll.of(client, load_codes(codes), name)
        if not poll.is_awaited:
            raise poll.refusal()
        if file:
            content = read_file_or_pipe(file, sheet.MAX_FILE_BYTES)
            papers, warnings = sheet.read_sheet(poll, content, str(file), sheet_name, missing)
            console.warn(*(f"{file}: {each}" for each in warnings))
        else:
            papers = list(_read_totals(poll, totals or ()))
        summary = counting.summarize(poll, papers)
        _finish(settings, poll, summary, tellers, missing=missing, compared=compared, yes=yes)


def _read_totals(poll: Poll, totals: Sequence[str]) -> Iterator[Papers]:
    question = poll.definition.questions[0]
    by_weight = dict[int, dict[int | str, int]]()
    for text in totals:
        label, _, amount = text.rpartition("=")
        count, _, share = amount.partition("@")
        choice = typed.named_choice(question, label.strip())
        key = typed.total_label(question, label) if choice is None else choice
        try:
            if not count or key == "":
                raise LocalError("write CHOICE=N, with a name on the ballot, blank or spoilt")  # noqa: TRY301
            given = by_weight.setdefault(typed.read_weight(poll, share), {})
            if key in given:
                raise LocalError("it is given twice")  # noqa: TRY301
            given[key] = typed.read_count(count)
        except LocalError as error:
            raise typer.BadParameter(f"{label or text}: {error}", param_hint="--total") from None
    for weight, given in by_weight.items():
        votes = [given.get(choice, 0) for choice in range(len(question.choices))]
        others = {key: given.get(key, 0) for key in ("blank", "spoilt", "valid")}
        if any(given.values()):
            yield from typed.expand_totals(poll, votes, weight=weight, **others)


@app.command()
@with_settings
def finish(  # noqa: PLR0913 - what the tellers confirm
    settings: Settings,
    name: PollArgument,
    *,
    tellers: TellerOption = None,
    missing: MissingOption = 0,
    compared: ComparedOption = False,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Stop waiting for paper ballots, and let the count begin.

    For the registrar. Use it if there are no papers, if they were typed at the desk, or if `enter`
    was interrupted. Safe to repeat.

    Example: quorate paper finish board --yes
    """
    with settings.client() as client:
        poll = Poll.of(client, load_codes(codes), name)
        if poll.is_over:
            _print_finished(settings, poll, counting.send(poll))
        else:
            summary = counting.summarize(poll)
            _finish(settings, poll, summary, tellers, missing=missing, compared=compared, yes=yes)


def _finish(  # noqa: PLR0913 - as above
    settings: Settings,
    poll: Poll,
    summary: counting.Summary,
    tellers: Sequence[str] | None,
    *,
    missing: int,
    compared: bool,
    yes: bool,
) -> None:
    if not summary.is_confirmed:
        console.print_preview(*_summary_lines(poll, summary), as_json=settings.json)
        console.warn(*summary.warnings)
        accepts = missing == summary.missing
        counting.check(summary, tellers or (), accepts_missing=accepts, has_compared=compared)
        confirm(f"Finish the paper ballots of {poll.name}? This cannot be undone.", yes=yes)
        counting.confirm(
            poll, summary, tellers=tellers or (), accepts_missing=accepts, has_compared=compared
        )
    again = with_names(["--codes", str(poll.codes.path)], poll.name)
    with (
        retry_hint(settings, [], "paper", "finish", *again),
        interrupt_hint(["paper", "finish", *settings.flags(), *again]),
    ):
        _print_finished(settings, poll, counting.send(poll))


def _summary_lines(poll: Poll, summary: counting.Summary) -> Iterator[str]:
    for each in summary.totals if summary.stack else ():
        question = each.question
        rows = [*zip(question.choices, each.votes, strict=True)]
        others = [("(blank)", (each.blank,)), ("(spoilt)", (each.spoilt,))]
        columns = question.id, *(question.grades or [_MEASURES[question.kind]])
        rows += [] if question.grades else others
        cells = [(label, *(f"{count:,}" for count in counts)) for label, counts in rows]
        yield from console.format_table(columns, cells, numbers=columns[1:])
        if question.grades:
            yield f"blank: {each.blank:,}, spoilt: {each.spoilt:,}"
        yield ""
    if len(summary.lines) > 1:
        labels = "share" if poll.unit else "weight", "marks", "papers"
        lines = [
            (poll.unit.format(it.weight), str(it.marks), str(it.papers)) for it in summary.lines
        ]
        yield from (*console.format_table(labels, lines, numbers=labels), "")
    yield f"marks: {summary.marks:,}, papers: {summary.papers:,}, missing: {summary.missing:,}"


def _print_finished(settings: Settings, poll: Poll, finished: counting.Finished) -> None:
    if meeting := poll.election.meeting:
        step = ["meeting", "close", *with_names(settings.flags(), meeting)]
    elif poll.sealed:
        step = settings.election_command("open" if poll.sealed.key_holder else "status", poll.name)
    else:
        by_hand = poll.definition.publish_by_hand
        step = settings.election_command("publish" if by_hand else "result", poll.name)
    marks, papers, is_new = finished
    document = {
        "election": poll.name,
        "outcome": "DONE" if is_new else "UNCHANGED",
        "marks": marks,
        "papers": papers,
        "missing": marks - papers,
    }
    done = (
        f"{'' if is_new else 'already '}finished: {poll.name}; marks: {marks:,}, papers: {papers:,}"
    )
    then = f"Next: {command_line('quorate', *step)}"
    console.print_result(document, done, then, as_json=settings.json)
