"""`quorate paper`: mark members for paper ballots, list the marks, and count the papers."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands.election.next_step import next_hint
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
from quorate_cli.options.count_input import EncodingOption
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.options.unheaded import UnheadedOption
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.outcomes import Rejected
from quorate_cli.output.readings import readings_table
from quorate_cli.output.times import format_iso, format_minute, format_time
from quorate_client import ActionOutcome, LocalError, QuorateError, Unknown, new_request_id
from quorate_client.files.io import read_file_or_pipe
from quorate_common.commands import command_output
from quorate_counting.formats.readings import Reading
from quorate_office.elections.status import read_status
from quorate_office.jobs.single_mail import send_now
from quorate_office.mail import Mailer
from quorate_office.paper import Poll, counting, marking, notices, printing, sheet, typed
from quorate_office.votes.lookup import look_up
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
"""The heading of the summary's numbers, for each kind of question."""


@dataclass(frozen=True, slots=True)
class _TellerOptions:
    """The options by which the tellers confirm a count."""

    tellers: Sequence[str]
    missing: int
    compared: bool
    yes: bool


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
    retry_flags = ["--request-id", attempt.hex()]
    if codes:
        retry_flags += ["--codes", str(codes)]
    check_command = ["paper", "marks", name]
    with settings.client() as client:
        poll = Poll.whole(client, load_codes(codes), name)
        people = list(dict.fromkeys(marking.find(poll, member) for member in members))
        retry_arguments = with_names(retry_flags, name, *(person.login for person in people))
        with retry_hint(settings, check_command, "paper", "mark", *retry_arguments):
            answers = _mark_all(poll, people, attempt)
        _print_answers(settings, poll, answers)
        with suppress(QuorateError):
            _print_proxies(poll, people)
        marked = [answer.person for answer in answers if answer.outcome == ActionOutcome.DONE]
        with suppress(QuorateError):  # the marks stand all the same
            if warning := marking.secrecy_warning(poll, marked):
                console.warn(warning)
        _mail_notices(poll)
    outcomes = [answer.outcome for answer in answers]
    outcomes += [outcome for answer in answers for _, outcome in answer.ballots]
    if set(outcomes) != {ActionOutcome.DONE}:
        raise typer.Exit(Rejected.exit_code)


def _mark_all(poll: Poll, people: Sequence[marking.Person], attempt: bytes) -> list[marking.Marked]:
    """Mark each member. Raises Unknown if it stops after some marks may have been made."""
    answers: list[marking.Marked] = []
    for person in people:
        try:
            answers.append(marking.mark(poll, person, attempt=attempt))
        except QuorateError as error:
            if answers or isinstance(error, Unknown):  # the same id gives the same answers
                raise Unknown(f"hand out no paper yet: {error}", attempt) from error
            raise
    return answers


def _print_answers(settings: Settings, poll: Poll, answers: Sequence[marking.Marked]) -> None:
    rows = [_answer_json(answer) for answer in answers]
    lines = list[str]()
    for answer in answers:
        if not answer.ballots:
            lines.append(_answer_line(poll, answer))
        for title, outcome in answer.ballots:
            lines.append(f"{title}: {_answer_line(poll, answer._replace(outcome=outcome))}")
        if answer.ballots and answer.outcome == ActionOutcome.NOT_ENTITLED:
            words = with_names(settings.flags(), poll.name, answer.person.login)
            admit = console.command_line("quorate", "election", "admit", *words)
            lines.append(f"Nothing is marked. Put them back in their former group, or run: {admit}")
    console.print_result({"election": poll.name, "members": rows}, *lines, as_json=settings.json)


def _print_proxies(poll: Poll, people: Sequence[marking.Person]) -> None:
    """Name the members whom these people represent, unless they were named with them."""
    represented = marking.represented_by(poll, people)
    for holder in people:
        names = [
            person.name for person in represented.get(holder.member, ()) if person not in people
        ]
        if names:
            console.print_note(
                f"{holder.name} also votes for: {', '.join(names)}; each needs a mark and a paper"
            )


def _answer_json(answer: marking.Marked) -> dict[str, object]:
    row: dict[str, object] = {
        "login_id": answer.person.login,
        "display_name": answer.person.name,
        "outcome": answer.outcome.name,
        "weight": answer.person.weight,
        "marked_time": format_iso(answer.at) if answer.at else None,
    }
    if answer.ballots:
        row["ballots"] = [
            {"title": title, "outcome": outcome.name} for title, outcome in answer.ballots
        ]
    return row


def _answer_line(poll: Poll, answer: marking.Marked) -> str:
    person = answer.person
    when = f", {format_time(answer.at)}" if answer.at else ""
    line = _ANSWERS[answer.outcome].format(name=person.name, when=when)
    if answer.outcome == ActionOutcome.DONE and person.weight != 1:
        line += f" of {poll.unit.format(person.weight)}"
    if person.holder:
        line += f" (proxy: {person.holder})"
    return line


def _mail_notices(poll: Poll) -> None:
    try:
        mailer = Mailer(poll.codes.path.parent, codes=poll.codes.path, run_command=command_output)
        if not mailer.organisation.mail.is_set_up:
            console.print_note("note: no mail account is set up, so members get no mail about it")
        notices.post_due(poll.again(), mailer)
        if unsent := send_now(poll.client, mailer, notices.mail_topic(poll)):
            console.warn(f"mails about marks that are not sent yet: {unsent}; a desk tries again")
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
        poll = Poll.read(client, load_codes(codes), name)
        paper_marks = printing.list_marks(poll)
    if settings.json:
        rows = [_mark_json(paper_mark) for paper_mark in paper_marks]
        console.print_json({"election": name, "awaited": poll.is_awaited, "marks": rows})
        return
    table = [_mark_row(poll, paper_mark) for paper_mark in paper_marks]
    label = _weight_label(poll)
    console.print_table(("name", "number", label, "marked"), table, numbers=(label,))
    console.print_line(f"marks: {len(paper_marks):,}")


def _mark_json(paper_mark: printing.Mark) -> dict[str, object]:
    person = paper_mark.person
    return {
        "number": paper_mark.member,
        "login_id": person.login if person else None,
        "display_name": person.name if person else None,
        "weight": paper_mark.weight,
        "marked_time": format_iso(paper_mark.at),
        "late": paper_mark.is_late,
    }


def _mark_row(poll: Poll, paper_mark: printing.Mark) -> tuple[str, ...]:
    name = paper_mark.person.name if paper_mark.person else "(erased)"
    time = format_minute(paper_mark.at)
    if paper_mark.is_late:
        time += " late"
    return name, str(paper_mark.member), poll.unit.format(paper_mark.weight), time


def _weight_label(poll: Poll) -> str:
    return "share" if poll.unit else "weight"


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
            "several. A written name begins with +. WEIGHT is the weight or share on these "
            "papers.",
        ),
    ] = None,
    sheet_name: Annotated[
        str, typer.Option("--sheet", metavar="NAME", help="The workbook's sheet.")
    ] = "",
    encoding: EncodingOption = None,
    unheaded: UnheadedOption = None,
    tellers: TellerOption = None,
    missing: MissingOption = 0,
    compared: ComparedOption = False,
    yes: YesOption = False,
    codes: CodesOption = None,
) -> None:
    """Enter all paper ballots, show their summary, and let the count begin.

    For the registrar, after online voting. A table shows how the values in a file were read.
    Nothing is final until you confirm the summary. If it is interrupted after that, run `quorate
    paper finish`.

    Example: quorate paper enter board --total Ann=7 --total Ben=4 --teller Cyn --teller Dee
    """
    if bool(file) == bool(totals):
        raise typer.BadParameter("give either a file or --total; without papers, use `finish`")
    with settings.client() as client:
        poll = Poll.of(client, load_codes(codes), name)
        if not poll.is_awaited:
            raise poll.refusal()
        readings = None
        if file:
            content = read_file_or_pipe(file, sheet.MAX_FILE_BYTES)
            (papers, warnings), readings = sheet.read_papers(
                poll,
                content,
                str(file),
                sheet=sheet_name,
                encoding=encoding,
                missing=missing,
                unheaded=unheaded,
            )
            console.print_note(*readings_table(readings), "")
            console.warn(*(f"{file}: {warning}" for warning in warnings))
        else:
            papers = _read_totals(poll, totals or ())
        summary = counting.summarize(poll, papers)
        options = _TellerOptions(tellers or (), missing, compared, yes)
        _finish(settings, poll, summary, options, readings)


def _read_totals(poll: Poll, totals: Sequence[str]) -> list[Papers]:
    """Return papers that add up to the --total options."""
    # By weight, and then by a choice's index, by "blank", "spoilt" or "valid", or by "+NAME".
    counts_by_weight: dict[int, dict[int | str, int]] = {}
    for text in totals:
        label, _, amount = text.rpartition("=")
        try:
            _add_total(poll, counts_by_weight, label, amount)
        except LocalError as error:
            raise typer.BadParameter(f"{label or text}: {error}", param_hint="--total") from None

    choices = range(len(poll.definition.questions[0].choices))
    papers: list[Papers] = []
    for weight, counts in counts_by_weight.items():
        if any(counts.values()):
            papers += typed.expand_totals(
                poll,
                votes=[counts.get(choice, 0) for choice in choices],
                blank=counts.get("blank", 0),
                spoilt=counts.get("spoilt", 0),
                valid=counts.get("valid", 0),
                weight=weight,
                written=[
                    (key.removeprefix("+"), count)
                    for key, count in counts.items()
                    if isinstance(key, str) and key.startswith("+")
                ],
            )
    return papers


def _add_total(
    poll: Poll, counts_by_weight: dict[int, dict[int | str, int]], label: str, amount: str
) -> None:
    """Read one total, whose `amount` is `N` or `N@WEIGHT`. Raises LocalError."""
    question = poll.printed_questions[0]
    count, _, share = amount.partition("@")
    choice = typed.named_choice(question, label.strip())
    key = typed.total_label(question, label) if choice is None else choice
    if key == "" and question.write_ins and label.strip().startswith("+"):
        key = label.strip()
    if not count or key == "":
        hint = "; put + before a written name" if question.write_ins else ""
        raise LocalError(f"write CHOICE=N, with a name on the ballot, blank or spoilt{hint}")
    counts = counts_by_weight.setdefault(typed.read_weight(poll, share), {})
    if key in counts:
        raise LocalError("it is given twice")
    counts[key] = typed.read_count(count) if choice is None else typed.read_total(question, count)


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
    was interrupted. With the name of a set, it finishes the parts without marks. Safe to repeat.

    Example: quorate paper finish board --yes
    """
    with settings.client() as client:
        poll = Poll.read(client, load_codes(codes), name)
        if poll.parts:
            _finish_unmarked(settings, poll, yes=yes)
        elif poll.is_over:
            _print_finished(settings, poll, counting.send(poll))
        else:
            summary = counting.summarize(poll)
            _finish(settings, poll, summary, _TellerOptions(tellers or (), missing, compared, yes))


def _finish_unmarked(settings: Settings, poll: Poll, *, yes: bool) -> None:
    if not (poll.is_awaited or poll.is_over):
        raise poll.refusal()
    if unmarked := [part.name for part in counting.unmarked_parts(poll)]:
        confirm(f"Finish {', '.join(unmarked)} without papers? This cannot be undone.", yes=yes)
    finished = counting.finish_unmarked(poll)
    awaited = [part.name for part in poll.again().parts if part.is_awaited]
    lines = [f"finished without papers: {name}" for name in finished]
    lines += [f"waits for its papers: {name}" for name in awaited]
    if awaited:
        words = with_names(settings.flags(), awaited[0])
        lines.append(f"Next: {command_line('quorate', 'paper', 'enter', *words, 'FILE')}")
    else:
        lines.append(f"Next: {_next_step(settings, poll)}")
    document = {"election": poll.name, "finished": finished, "awaited": awaited}
    console.print_result(document, *lines, as_json=settings.json)


def _finish(
    settings: Settings,
    poll: Poll,
    summary: counting.Summary,
    options: _TellerOptions,
    readings: Sequence[Reading] | None = None,
) -> None:
    """Have the tellers confirm the summary, unless they have, and send it."""
    if not summary.is_confirmed:
        _confirm(settings, poll, summary, options)
    retry_arguments = with_names(["--codes", str(poll.codes.path)], poll.name)
    with (
        retry_hint(settings, [], "paper", "finish", *retry_arguments),
        interrupt_hint(["paper", "finish", *settings.flags(), *retry_arguments]),
    ):
        _print_finished(settings, poll, counting.send(poll), readings)


def _confirm(
    settings: Settings, poll: Poll, summary: counting.Summary, options: _TellerOptions
) -> None:
    console.print_preview(*_summary_lines(poll, summary), as_json=settings.json)
    console.warn(*summary.warnings)
    accepts_missing = options.missing == summary.missing
    # Check first, so that nobody is asked to confirm what would then be refused.
    counting.check(
        summary, options.tellers, accepts_missing=accepts_missing, has_compared=options.compared
    )
    confirm(f"Finish the paper ballots of {poll.name}? This cannot be undone.", yes=options.yes)
    counting.confirm(
        poll,
        summary,
        tellers=options.tellers,
        accepts_missing=accepts_missing,
        has_compared=options.compared,
    )


def _summary_lines(poll: Poll, summary: counting.Summary) -> Iterator[str]:
    if summary.stack:
        for totals in summary.totals:
            yield from _question_lines(totals)
            yield ""
    if len(summary.lines) > 1:
        headings = (_weight_label(poll), "marks", "papers")
        rows = [
            (poll.unit.format(line.weight), str(line.marks), str(line.papers))
            for line in summary.lines
        ]
        yield from console.format_table(headings, rows, numbers=headings)
        yield ""
    yield f"marks: {summary.marks:,}, papers: {summary.papers:,}, missing: {summary.missing:,}"


def _question_lines(totals: counting.Totals) -> Iterator[str]:
    question = totals.question
    measure = "votes" if question.counting_method.cumulative else _MEASURES[question.kind]
    measures = question.grades or (measure,)
    rows = [
        (choice, *(f"{count:,}" for count in counts))
        for choice, counts in zip(question.choices, totals.votes, strict=True)
    ]
    rows += [(f"+ {name}", f"{papers:,}") for name, papers in totals.written]
    if not question.grades:
        rows.append(("(blank)", f"{totals.blank:,}"))
        rows.append(("(spoilt)", f"{totals.spoilt:,}"))
    yield from console.format_table((question.id, *measures), rows, numbers=measures)
    if question.grades:
        yield f"blank: {totals.blank:,}, spoilt: {totals.spoilt:,}"


def _print_finished(
    settings: Settings,
    poll: Poll,
    finished: counting.Finished,
    readings: Sequence[Reading] | None = None,
) -> None:
    document: dict[str, object] = {
        "election": poll.name,
        "outcome": "DONE" if finished.is_new else "UNCHANGED",
        "marks": finished.marks,
        "papers": finished.papers,
        "missing": finished.marks - finished.papers,
    }
    if readings is not None:
        document["readings"] = [reading.as_json() for reading in readings]
    verb = "finished" if finished.is_new else "already finished"
    console.print_result(
        document,
        f"{verb}: {poll.name}; marks: {finished.marks:,}, papers: {finished.papers:,}",
        f"Next: {_next_step(settings, poll)}",
        as_json=settings.json,
    )


def _next_step(settings: Settings, poll: Poll) -> str:
    """Return what takes the poll on towards its result."""
    if poll.vote.meeting:
        words = with_names(settings.flags(), poll.vote.meeting)
        return command_line("quorate", "meeting", "close", *words)
    status = read_status(poll.client, look_up(poll.client, poll.vote.whole))
    if status.next_step == "paper":  # this lists the parts which still wait
        words = with_names(settings.flags(), status.vote.name)
        return command_line("quorate", "paper", "finish", *words)
    return next_hint(settings, status)
