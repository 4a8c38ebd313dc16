"""`quorate election reopen`. It has its own module, because it imports the mail package."""

from quorate_cli.commands.mail import send
from quorate_cli.options.actions import interrupt_hint, require_done
from quorate_cli.options.common import (
    EndOption,
    ForOption,
    NameArgument,
    Settings,
    future_end_time,
)
from quorate_cli.options.mailer import MailOptions, with_mail_options
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.times import format_iso, format_time
from quorate_office.elections import restores
from quorate_office.votes.lookup import look_up


@with_mail_options
def reopen(  # noqa: PLR0913 - two ways to say when
    settings: Settings,
    options: MailOptions,
    name: NameArgument,
    *,
    duration: ForOption = None,
    end: EndOption = None,
    yes: YesOption = False,
) -> None:
    """Reopen an election that is held after a restore, and mail its members.

    For the registrar. The ballots in the backup stay, and members whose ballot was lost vote again
    with the same link. Do not reopen an election whose result the lost servers had published.

    Example: quorate election reopen board --for 2d
    """
    mailer = options.mailer()
    with settings.client() as client:
        ends = future_end_time(client, end, duration)
        question = (
            f"Reopen {name} until {format_time(ends)}, and mail its members? Do not if the lost "
            "servers had published its result."
        )
        confirm(question, yes=yes)
        with interrupt_hint(settings.election_command("show", name)):
            reopened = restores.reopen(client, look_up(client, name), ends)
    require_done(reopened.act)

    message = f"reopened: {name}, open until {format_time(ends)}"
    mail_command = command_line("quorate", "mail", "restore", *with_names(settings.flags(), name))
    if not mailer.organisation.mail.is_set_up:
        console.warn(
            "no mail account is set up, so the members do not know yet; tell them by letter, or "
            f"set one up and run: {mail_command}"
        )
        document = {"election": name, "outcome": "DONE", "end_time": format_iso(ends), "sent": 0}
        console.print_result(document, message, as_json=settings.json)
        return
    console.print_note(message)
    try:
        send(settings, mailer, reopened.mail, dry_run=False, wait=False, yes=True)
    except BaseException:  # this command cannot be repeated, unlike the one that only mails
        console.print_note(f"{name} stays open. To send the rest of the mail: {mail_command}")
        raise
