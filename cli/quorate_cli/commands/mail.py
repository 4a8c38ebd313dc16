"""`quorate mail`: e-mail to voters, from the registrar's machine."""

from collections.abc import Callable, Generator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime, tzinfo
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.advance import open_with_notice
from quorate_cli.options.common import (
    Settings,
    check_name,
    file_option,
    name_argument,
    with_settings,
)
from quorate_cli.options.mailer import MailOptions, with_mail_options
from quorate_cli.options.prompts import YesOption, confirm, read_text
from quorate_cli.output import console, mail
from quorate_cli.output.outcomes import CommandInterrupted
from quorate_cli.output.progress import count_progress
from quorate_cli.output.roll import print_skipped
from quorate_cli.output.times import format_iso, format_time
from quorate_client import LocalError, NotDone, Unknown
from quorate_client.validation import parse_time
from quorate_office.jobs.single_mail import send_now
from quorate_office.mail import (
    Batch,
    Delivery,
    Ending,
    Kind,
    Mailer,
    Plan,
    Progress,
    Report,
    Request,
    Search,
    State,
    Words,
)
from quorate_office.mail.carrier import MailboxFailure
from quorate_office.mail.link_requests import COUNTED_DAYS, Usage, usage
from quorate_office.mail.planning import REMINDER_GAP_S
from quorate_office.mail.singles import is_dispatched, read_single_mail, send_again
from quorate_office.roll.credentials import open_codes

_FAILURES = Search(category="failed", limit=10)
"""The failed deliveries that a run's report lists."""

app = typer.Typer(help="E-mail invitations, reminders and results to voters.")

Election = Annotated[str, name_argument("ELECTION", "The election's or meeting's name.")]
Subject = Annotated[
    str | None,
    typer.Option("--subject", metavar="TEXT", help="Your own subject. It is remembered."),
]
TextFrom = Annotated[
    Path | None,
    file_option("--text-from", "A file with your own words, as plain text. They are remembered."),
]
DryRun = Annotated[
    bool, typer.Option("--dry-run", help="Show the mail and how long it takes. Send nothing.")
]
Wait = Annotated[
    bool, typer.Option("--wait", help="At the daily limit, wait and go on instead of ending.")
]
Again = Annotated[bool, typer.Option("--again", help="Also to those who have had this mail.")]


def _add_sending_command(name: str, kind: Kind, description: str) -> None:
    """Add one of the commands that differ only in the kind of mail."""
    may_renew = kind in {Kind.NOTICE, Kind.INVITATION}
    fresh_codes_option = typer.Option(
        "--fresh-codes",
        help="First give the voters new codes, so that those in older mail stop working.",
        hidden=not may_renew,
    )

    def command(  # noqa: PLR0913 - its options
        settings: Settings,
        options: MailOptions,
        election: Election,
        *,
        subject: Subject = None,
        text_from: TextFrom = None,
        dry_run: DryRun = False,
        again: Again = False,
        fresh_codes: Annotated[bool, fresh_codes_option] = False,
        wait: Wait = False,
        yes: YesOption = False,
    ) -> None:
        if fresh_codes and not may_renew:
            raise typer.BadParameter("only `invite` and `notice` take --fresh-codes")
        mailer = options.mailer(may_ask=not dry_run)
        words = _given_words(mailer.words(election, kind), subject, text_from)
        request = Request(election, kind, again=again, words=words, fresh_codes=fresh_codes)
        send(settings, mailer, request, dry_run=dry_run, wait=wait, yes=yes)

    command.__doc__ = description
    app.command(name)(with_mail_options(command))


_add_sending_command(
    "invite",
    Kind.INVITATION,
    """Send each voter their link and code.

    For the registrar. You can stop it at any time and run it again: it writes only to voters who
    have not had the mail, or who have a new address or code. The defaults of the options come from
    `quorate organisation set`.

    Example: quorate mail invite board --codes letters.csv --smtp smtp://127.0.0.1:2525
    --from vote@example.org --url https://vote.example.org
    """,
)
_add_sending_command(
    "remind",
    Kind.REMINDER,
    f"""Remind those who have not voted, or everybody if the election does not tell.

    For the registrar. If the last reminder is unfinished or less than {REMINDER_GAP_S // 3600}
    hours old, this continues it and writes to nobody twice. A meeting reminds every member.

    Example: quorate mail remind board
    """,
)
_add_sending_command(
    "extension",
    Kind.EXTENSION,
    """Tell the voters that there is more time, with their link and code.

    For the registrar, after `quorate election extend`. Each voter gets one mail for each new end.

    Example: quorate mail extension board
    """,
)
_add_sending_command(
    "correction",
    Kind.CORRECTION,
    """Tell the voters of changes to a ballot or a meeting, with their link and code.

    For the registrar, until voting ends. An election's mail has the withdrawals and notices, and
    each voter gets it once. A meeting's mail has what has changed since each member was last told.
    After another change, run it again.

    Example: quorate mail correction board
    """,
)
_add_sending_command(
    "cancellation",
    Kind.CANCELLATION,
    """Tell the invited members that an election is annulled, or a meeting does not take place.

    For the registrar, after `quorate election annul` or `quorate meeting delete`.

    Example: quorate mail cancellation agm
    """,
)
_add_sending_command(
    "restore",
    Kind.RESTORE,
    """Tell the voters that a restore has lost ballots, and how to vote again.

    For the registrar, while voting is open. Give more time first, since the mail states the end.
    Each voter gets one mail for each restore, with their link and code, whether or not they have
    voted.

    Example: quorate mail restore board
    """,
)
_add_sending_command(
    "results",
    Kind.RESULTS,
    """Send the published result to the election's voters.

    For the registrar. A meeting must have ended. Its mail has the outcome of every item.

    Example: quorate mail results board
    """,
)
_add_sending_command(
    "minutes",
    Kind.MINUTES,
    """Send the minutes of a meeting that has ended to its members.

    For the registrar. They are attached, without the lists of attendance and proxies. Each member
    gets them once. After correcting them, add --again. For members without an address, see
    `quorate letters --kind minutes`.

    Example: quorate mail minutes agm
    """,
)
_add_sending_command(
    "notice",
    Kind.NOTICE,
    """Announce an election without a code, to find bad addresses early.

    For the registrar. ELECTION may also be a draft or FILE.toml. Send it before you announce the
    election, so that no code goes to a wrong address.

    Example: quorate mail notice board.toml
    """,
)


@app.command()
@with_mail_options
def resend(  # noqa: PLR0913 - its options
    settings: Settings,
    options: MailOptions,
    election: Election,
    voters: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[VOTER]...",
            help="Names or addresses. Default: all whose invitation has failed or is unsent.",
        ),
    ] = None,
    *,
    dry_run: DryRun = False,
    yes: YesOption = False,
) -> None:
    """Send voters their invitation again, with their current code.

    For the registrar.

    Example: quorate mail resend board "Ada Lovelace"
    """
    mailer = options.mailer(may_ask=not dry_run)
    names = [check_name(voter) for voter in voters or ()]
    with settings.client() as client:
        logins = [mailer.find_voter(client, name) for name in names]
    request = Request(election, resend=logins, resend_failed=not logins)
    send(settings, mailer, request, dry_run=dry_run, wait=False, yes=yes)


@app.command()
@with_mail_options
def retry(settings: Settings, options: MailOptions, election: Election) -> None:
    """Send an election's single mails that have failed or wait, such as those about paper marks.

    Each goes to its recipient's present address, unless it is no longer true.

    Example: quorate mail retry board
    """
    mailer = options.mailer(may_ask=True)
    if not any(map(is_dispatched, mailer.all_batches(election))):
        raise LocalError(
            f"this folder's queue has no single mail of {election}; `quorate mail status` lists "
            "the names, and `quorate mail resend` repeats invitations"
        )
    send_again(mailer.folder, election)
    with settings.client() as client:
        send_now(client, mailer, election)
    batches = list(filter(is_dispatched, mailer.all_batches(election)))
    lines = [f"{batch.kind}: {mail.counts_line(batch.counts)}" for batch in batches]
    if any(batch.pending or batch.failed for batch in batches):
        status = console.command_line("quorate", "mail", "status", election)
        raise NotDone(f"some mail is still not sent ({'; '.join(lines)}); `{status}` says why")
    counts = {batch.kind.value: mail.counts_json(batch.counts) for batch in batches}
    console.print_result({"election": election, "counts": counts}, *lines, as_json=settings.json)


@app.command("test")
@with_mail_options
def send_test(  # noqa: PLR0913 - its options
    settings: Settings,
    options: MailOptions,
    election: Annotated[
        str | None, name_argument("[ELECTION]", "Send this election's mail, with a sample code.")
    ] = None,
    *,
    to: Annotated[
        str | None,
        typer.Option("--to", metavar="ADDRESS", help="Where to send it. Default: the sender."),
    ] = None,
    kind: Annotated[Kind, typer.Option("--kind", help="Which mail.")] = Kind.INVITATION,
    subject: Subject = None,
    text_from: TextFrom = None,
) -> None:
    """Send one mail to yourself, to try the account or to see what voters get.

    Example: quorate mail test board --to ada@example.org
    """
    mailer = options.mailer()
    outbox = None
    if election is None:
        address = mailer.send_test(to or "")
    else:
        words = _given_words(mailer.words(election, kind), subject, text_from)
        request = Request(election, kind, words=words)
        with settings.client() as client:
            address, outbox = mailer.send_preview(client, request, to or "")
    line = f"kept: a test mail in {outbox.folder}" if outbox else f"sent: a test mail to {address}"
    console.print_result({"to": address}, line, as_json=settings.json)


@app.command()
@with_mail_options
def status(
    settings: Settings,
    options: MailOptions,
    election: Annotated[
        str | None, name_argument("[ELECTION]", "The election's name. Default: all.")
    ] = None,
    *,
    everybody: Annotated[
        bool, typer.Option("--all", help="List every voter, not only those with a problem.")
    ] = False,
) -> None:
    """Read new bounces, and show the state of each voter's mail.

    "Sent" means that your mail server has taken it. This needs no cluster.

    Example: quorate mail status board
    """
    mailer = options.mailer(may_ask=options.bounces is not None)
    failure = _read_bounces(mailer, options)
    batches = [(batch, mailer.deliveries(batch.id)) for batch in mailer.batches(election)]
    singles = read_single_mail(mailer.folder, election)
    batches += [(single.batch, mailer.deliveries(single.batch.id)) for single in singles]
    link_requests = usage(mailer.folder)
    zone = mailer.organisation.zone
    if settings.json:
        console.print_json(_status_json(batches, failure, link_requests, zone))
        return
    if link_requests.requests:
        console.print_line(
            f"links asked for at the portal in {COUNTED_DAYS} days: {link_requests.requests:,}; "
            f"{mail.count_of(link_requests.sent, 'mail')} sent, {link_requests.waiting:,} waiting"
        )
    if not batches:
        console.print_line(f"no mail has been sent with {options.codes_file}")
    for batch, deliveries in batches:
        _print_batch(batch, deliveries, zone, lists_everybody=everybody)
    for single in singles:
        mail.warn_of_unsent(single)


def _read_bounces(mailer: Mailer, options: MailOptions) -> MailboxFailure | None:
    """Read new bounces. Warn if that has failed, now or the last time, and return the failure."""
    try:
        mailer.read_bounces()
    except LocalError as error:
        if options.bounces is not None:  # the officer has asked for this mailbox
            raise
        if mailer.mailbox_failure() is None:  # a recorded failure is printed below
            console.warn(str(error))
    failure = mailer.mailbox_failure()
    if failure:
        console.warn(f"{failure.problem} (last tried {format_time(failure.at)})")
    return failure


def _status_json(
    batches: Sequence[tuple[Batch, Sequence[Delivery]]],
    failure: MailboxFailure | None,
    link_requests: Usage,
    zone: tzinfo | None,
) -> dict[str, object]:
    document: dict[str, object] = {
        "mails": [mail.batch_json(batch, deliveries, zone) for batch, deliveries in batches],
        "mailbox_failure": None,
    }
    if failure:
        document["mailbox_failure"] = {"at": format_iso(failure.at), "message": failure.problem}
    if link_requests.requests:
        document["link_requests"] = link_requests._asdict()
    return document


def _print_batch(
    batch: Batch, deliveries: Sequence[Delivery], zone: tzinfo | None, *, lists_everybody: bool
) -> None:
    begun = format_time(datetime.fromtimestamp(batch.created, UTC))
    counts = mail.counts_line(batch.counts)
    console.print_line(f"{batch.election}: {batch.kind} of {begun}: {counts}")
    rows = [
        mail.delivery_cells(delivery, zone)
        for delivery in deliveries
        if lists_everybody or delivery.state not in {State.SENT, State.WAITING}
    ]
    console.print_table(("voter", "address", "state", "reply"), rows, header=False)
    mail.warn_of_suspect_sender(batch.election, batch.kind, batch.counts)


@app.command()
@with_mail_options
def schedule(  # noqa: PLR0913 - its options
    settings: Settings,
    options: MailOptions,
    election: Election,
    *,
    at: Annotated[
        list[str] | None,
        typer.Option(
            "--at", metavar="TIME", help="Add a reminder, such as 2030-01-30T09:00Z. Repeatable."
        ),
    ] = None,
    clear: Annotated[bool, typer.Option("--clear", help="Remove the scheduled ones.")] = False,
    run: Annotated[
        bool, typer.Option("--run", help="Send a due or unfinished reminder, as the desk would.")
    ] = False,
) -> None:
    """Show or change an election's scheduled reminders, which the desk sends while it runs.

    Example: quorate mail schedule board --at 2030-01-30T09:00+01:00
    """
    mailer = options.mailer(may_ask=run)
    if at:
        with settings.client() as client:
            new_times = [_parse_time_option(typed) for typed in at]
            mailer.add_reminders(client, election, new_times, clear=clear)
    elif clear:
        mailer.set_reminders(election, ())
    if run and _send_scheduled(settings, mailer, election):
        return
    times = mailer.reminders(election)
    lines = [f"reminder: {format_time(time)}" for time in times] or ["no reminder is scheduled"]
    document = {"election": election, "reminders": [format_iso(time) for time in times]}
    console.print_result(document, *lines, as_json=settings.json)


@app.command()
@with_mail_options
def pack(settings: Settings, options: MailOptions, election: Election) -> None:
    """Shrink the record of an election's sent mail, to make room in a shared store.

    It keeps who was sent which mail, on which day and to which address. Failed mail stays whole.
    New bounces are read first, and later ones are ignored. The desk packs by itself 30 days after
    the end, or sooner if new mail needs the room.

    Example: quorate mail pack board
    """
    mailer = options.mailer(may_ask=options.bounces is not None)
    if not (mailer.batches(election) or read_single_mail(mailer.folder, election)):
        raise LocalError(
            f"this folder's queue has no mail of {election}; `quorate mail status` lists the names"
        )
    _read_bounces(mailer, options)
    packed = mailer.pack(election)
    if packed:
        line = f"packed: {mail.count_of(packed, 'mail')} of {election}; later bounces are ignored"
    else:
        line = f"unchanged: {election} has no more mail to pack"
    console.print_result({"election": election, "packed": packed}, line, as_json=settings.json)


@app.command()
@with_settings
def forget(
    settings: Settings,
    election: Election,
    *,
    codes: Annotated[
        Path | None, file_option("--codes", "The codes file, beside the queue.", "FILE.csv")
    ] = None,
    yes: YesOption = False,
) -> None:
    """Erase an election's mail from the queue: addresses, states, words and schedule.

    Example: quorate mail forget board
    """
    confirm(f"Erase the record of who has had mail about {election}, and its unsent mail?", yes=yes)
    had_mail = MailOptions(codes).mailer(may_ask=False).forget(election)
    if had_mail:
        line = f"erased: the mail of {election}"
    else:
        line = f"unchanged: this folder's queue has no mail of {election}; check the name"
    console.print_result({"election": election, "erased": had_mail}, line, as_json=settings.json)


def send(  # noqa: PLR0913 - the options
    settings: Settings, mailer: Mailer, request: Request, *, dry_run: bool, wait: bool, yes: bool
) -> None:
    """Show the plan, ask, send and report."""
    with settings.client() as client:
        # A resend concerns few voters, so a summary is enough.
        plan = mailer.summary(client, request) if request.resend else mailer.plan(client, request)
        _print_warnings(mailer, plan)
        mail.warn_of_suspect_sender(plan.audience.election.name, request.kind, plan.counts)
        document = _plan_json(plan, request.kind)
        preview = [f"Subject: {plan.preview.subject}", "", *plan.preview.text.splitlines(), ""]
        if dry_run:
            document["counts"] = mail.counts_json(plan.counts)
            document["preview"] = plan.preview._asdict()
            lines = [*preview, *mail.plan_lines(plan, request.kind)]
            console.print_result(document, *lines, as_json=settings.json)
            return
        mailer.check_account(plan)
        if plan.to_send or plan.renews_codes:
            shown_preview = [] if yes else preview
            console.print_note(*shown_preview, *mail.plan_lines(plan, request.kind))
            confirm("Send?", yes=yes)
        if plan.to_send and plan.audience.election.advance:
            codes = open_codes(mailer.codes)
            open_with_notice(settings, client, codes, request.election, request.kind)
        with _sending(settings, plan) as show_progress:
            report = mailer.send(client, request, wait=wait, progress=show_progress)
        if plan.audience.election.decision:  # those whom it leaves out get single mails
            send_now(client, mailer, request.election)
    _print_report(mailer, plan, report, document, as_json=settings.json)


def _send_scheduled(settings: Settings, mailer: Mailer, election: str) -> bool:
    """Send a due or unfinished reminder. Returns false if there is none for this process."""
    with settings.client() as client:
        run = mailer.reminder_run(client, election)
        if not run:
            return False
        is_due = any(due <= datetime.now(UTC) for due in mailer.reminders(election))
        plan = mailer.plan(client, Request(election, Kind.REMINDER, again=is_due))
        _print_warnings(mailer, plan)
        mailer.check_account(plan)
        if plan.to_send:
            console.print_note(*mail.plan_lines(plan, Kind.REMINDER))
        with _sending(settings, plan) as show_progress:
            report = mailer.send_reminder(client, election, run, show_progress)
    if report is None:
        console.print_note("another desk or command has taken over the reminder")
        return False
    _print_report(mailer, plan, report, _plan_json(plan, Kind.REMINDER), as_json=settings.json)
    return True


@contextmanager
def _sending(settings: Settings, plan: Plan) -> Generator[Callable[[Progress], None]]:
    """Yield the function that shows a run's progress, and explain an interruption."""
    try:
        with count_progress("mails", plan.to_send, shown=not settings.json) as show_count:
            yield lambda progress: show_count(progress.sent + progress.refused)
    except KeyboardInterrupt:
        raise CommandInterrupted("interrupted; run this again to send the rest") from None


def _plan_json(plan: Plan, kind: Kind) -> dict[str, object]:
    return {
        "election": plan.audience.election.name,
        "kind": kind.value,
        "planned": plan.to_send,
        "estimate_s": round(plan.estimate_s),
        "voted": plan.audience.voted,
    }


def _print_warnings(mailer: Mailer, plan: Plan) -> None:
    print_skipped("mail", plan.audience.skipped)
    if not plan.audience.is_verified:
        mail.print_unverified(plan.audience.election.e)
    if plan.ends_too_late:
        console.warn("at this rate and daily limit, voting ends before the last mail is sent")
    if plan.lacks_invitation:
        console.warn("no invitation has been sent; `quorate mail invite` sends it")
    if mailer.has_local_links(plan.audience.election.groups):
        mail.warn_of_local_links(mailer.organisation.site)


def _print_report(
    mailer: Mailer, plan: Plan, report: Report, document: Mapping[str, object], *, as_json: bool
) -> None:
    """Print what a run did. Exits with status 4 or 5 if mail is left."""
    progress = report.progress
    name = plan.audience.election.name
    counts_by_batch = {batch.id: batch.counts for batch in mailer.batches(name)}
    counts = counts_by_batch.get(report.batch, plan.counts)
    failures = mailer.listing(report.batch, _FAILURES).rows

    verb = f"kept in {mailer.outbox(name).folder}" if plan.is_practice else "sent"
    lines = [f"{verb}: {mail.count_of(progress.sent, 'mail')}; in all {mail.counts_line(counts)}"]
    if not plan.to_send and counts[State.SENT]:
        lines.append("nobody is waiting for this mail; --again sends it to everybody once more")
    lines += [
        f"  {failure.state}: {failure.name} <{failure.address}>: {failure.reply}"
        for failure in failures
    ]
    is_invitation = document["kind"] == Kind.INVITATION
    if (failures or counts[State.NO_ADDRESS]) and (is_invitation or plan.audience.meeting):
        command = ["quorate", "letters", str(mailer.codes), "--election", name, "--not-mailed"]
        if not is_invitation:
            command += ["--kind", str(document["kind"])]
        lines.append(f"Print letters for those without mail: {console.command_line(*command)}")

    result = {
        **document,
        "ending": report.ending.value,
        "sent": progress.sent,
        "refused": progress.refused,
        "left": progress.left,
        "counts": mail.counts_json(counts),
    }
    if report.ending == Ending.DONE:
        console.print_result(result, *lines, as_json=as_json)
        return
    is_indefinite = counts[State.UNKNOWN] > 0
    error = Unknown if is_indefinite else NotDone
    outcome = "indefinite" if is_indefinite else "definite"
    message = mail.ending_line(report)
    result["error"] = {"code": error.code, "message": message, "outcome": outcome}
    console.print_result(result, *lines, as_json=as_json)
    if not as_json:
        console.print_error(f"error: {message}")
    raise typer.Exit(error.exit_code)


def _given_words(stored: Words, subject: str | None, text_from: Path | None) -> Words | None:
    """Return the stored words with the given ones, or None if none are given."""
    if subject is None and text_from is None:
        return None
    words = stored if subject is None else replace(stored, subject=subject)
    return words if text_from is None else replace(words, text=read_text(text_from))


def _parse_time_option(typed: str) -> datetime:
    try:
        return parse_time(typed)
    except ValueError as problem:
        raise typer.BadParameter(f"{typed!r} {problem}", param_hint="--at") from None
