"""`quorate organisation`: the settings that letters, mail and the desk share."""

from dataclasses import asdict
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options import mail_account as options
from quorate_cli.options.common import JsonOption, catch_up, file_option
from quorate_cli.options.mail_account import as_option_error, with_given
from quorate_cli.options.prompts import ask_secret, in_terminal, read_line
from quorate_cli.output import console
from quorate_client.files.io import read_file
from quorate_common.commands import command_output
from quorate_office.checks.continuous.settings import alerts_change, load_alerts
from quorate_office.mail.account import save_account
from quorate_office.mail.microsoft import sign_in_of
from quorate_office.mail.providers import keeps_sent_mail
from quorate_office.organisation.mail_account import check_line
from quorate_office.organisation.microsoft_account import Cloud, load_cloud, save_cloud
from quorate_office.organisation.settings import MAX_LOGO_BYTES, Organisation, load_password

app = typer.Typer(help="Set your organisation's name, voting site and mail account once.")

FolderOption = Annotated[
    Path | None,
    file_option("--folder", "The folder with your codes file. Default: this one.", "DIR"),
]


@app.command()
def show(folder: FolderOption = None, as_json: JsonOption = False) -> None:
    """Show the organisation's settings.

    Example: quorate organisation show
    """
    catch_up(folder := folder or Path())
    _print(folder, as_json=as_json)


@app.command("set")
def set_(  # noqa: PLR0913 - one for each setting
    *,
    name: Annotated[
        str | None, typer.Option("--name", metavar="TEXT", help="Your organisation's name.")
    ] = None,
    logo: Annotated[Path | None, file_option("--logo", "An SVG, PNG, WebP or JPEG file.")] = None,
    colour: Annotated[
        str | None,
        typer.Option(
            "--colour", metavar="#RRGGBB", help="The colour of the voting site's buttons."
        ),
    ] = None,
    zone: options.ZoneOption = None,
    language: options.LanguageOption = None,
    contact: options.ContactOption = None,
    url: options.UrlOption = None,
    smtp: options.SmtpOption = None,
    sender: options.SenderOption = None,
    user: options.UserOption = None,
    ask_password: Annotated[
        bool, typer.Option("--ask-password", help="Ask for the mail password, and store it.")
    ] = False,
    password_from: options.PasswordFromOption = None,
    token_command: options.TokenCommandOption = None,
    smtp_ca: options.SmtpCaOption = None,
    rate: options.RateOption = None,
    daily_limit: options.DailyLimitOption = None,
    bounces: options.BouncesOption = None,
    microsoft_authority: options.AuthorityOption = None,
    microsoft_smtp: options.CloudSmtpOption = None,
    microsoft_imap: options.CloudImapOption = None,
    microsoft_ca: options.CloudCaOption = None,
    alerts_to: Annotated[
        str | None,
        typer.Option(
            "--alerts-to",
            metavar="ADDRESSES",
            help="Who gets the desk's mail about trouble, with commas between them. Default: the "
            "contact's address, or else the sender's.",
        ),
    ] = None,
    heartbeat_from: Annotated[
        Path | None,
        file_option(
            "--heartbeat-from",
            "A file with the URL that the desk calls every minute, or - for standard input.",
        ),
    ] = None,
    no_heartbeat: Annotated[
        bool, typer.Option("--no-heartbeat", help="Forget the heartbeat's URL.")
    ] = False,
    folder: FolderOption = None,
    as_json: JsonOption = False,
) -> None:
    """Change the settings that you name, and keep the others.

    They are saved in organisation.toml, and are the defaults of `quorate mail`, `quorate letters`
    and the desk. An empty value clears a setting. Changing the mail server's host deletes the
    stored password or sign-in. Sign in to Microsoft 365 at the desk.

    Example: quorate organisation set --name "Sailing club" --url https://vote.example.org
    --smtp smtp://mail.example.org --from vote@example.org --user vote --ask-password
    """

    def change(stored: Organisation) -> Organisation:
        account = with_given(
            stored.mail,
            server=smtp,
            sender=sender,
            user=user,
            token_command=token_command,
            ca=options.absolute(smtp_ca),
            rate=rate,
            daily_limit=daily_limit,
            bounces=options.absolute(bounces),
        )
        return with_given(
            stored,
            name=name,
            colour=colour,
            time_zone=zone,
            language=language and language.value,
            contact=contact,
            site=url,
            mail=account,
        )

    catch_up(folder := folder or Path())
    change(Organisation.load(folder))  # before a password is asked for
    former = load_cloud(folder)
    ca = options.absolute(microsoft_ca)
    with as_option_error():
        cloud = former.changed(microsoft_authority, smtp=microsoft_smtp, imap=microsoft_imap, ca=ca)
        heartbeat = _new_heartbeat(heartbeat_from, is_removed=no_heartbeat)
        save_alerts = alerts_change(alerts_to, heartbeat)
    password = _new_password(password_from, ask=ask_password)
    picture = (logo.name, read_file(logo, limit=MAX_LOGO_BYTES)) if logo else None
    with as_option_error():
        problem = save_account(
            folder, change, logo=picture, password=password, run_command=command_output
        )
    if cloud != former:
        save_cloud(folder, cloud)
    if (alerts_to, heartbeat) != (None, None):
        save_alerts(folder)
    if problem:
        console.warn(f"the settings are saved, but {problem}")
    if (smtp, sender, user) != (None, None, None) and keeps_sent_mail(
        Organisation.load(folder).mail
    ):
        console.warn(
            "this provider keeps every invitation, with its code, in the Sent folder, and its "
            "readers can vote with those codes; use a mailbox that nobody shares"
        )
    _print(folder, as_json=as_json)


def _new_heartbeat(source: Path | None, *, is_removed: bool) -> str | None:
    if source is None:
        return "" if is_removed else None
    if is_removed:
        raise typer.BadParameter("give --heartbeat-from or --no-heartbeat, not both")
    if str(source).startswith(("http:", "https:")):  # an error about that file would show it
        raise typer.BadParameter("the URL is a secret: put it into a file, and name that")
    return read_line(source, "the heartbeat's URL")


def _new_password(source: Path | None, *, ask: bool) -> str | None:
    if source is not None:
        password = read_line(source, "the mail password")
    elif not ask:
        return None
    elif in_terminal():
        password = ask_secret("mail password: ")
    else:
        raise typer.BadParameter("cannot ask without a terminal; use --password-from")
    with as_option_error():
        check_line("password_from", password)
    return password


def _microsoft(folder: Path, organisation: Organisation) -> dict[str, str]:
    """Return what to show about Microsoft 365, if it is used at all."""
    cloud = load_cloud(folder)
    sign_in = sign_in_of(folder, organisation.mail)
    user = sign_in.user if sign_in and not sign_in.problem else ""
    return asdict(cloud) | {"signed_in": user} if sign_in or cloud != Cloud() else {}


def _print(folder: Path, *, as_json: bool) -> None:
    document = asdict(organisation := Organisation.load(folder))
    if not organisation.sign_in:
        del document["sign_in"]
    has_password = bool(load_password(folder))
    mail = document.pop("mail")
    shown = document | {f"mail {name}": value for name, value in mail.items()}
    shown["mail password"] = "stored" if has_password else ""
    alerts = load_alerts(folder)
    recipients = alerts.recipients(organisation)
    shown |= {"alerts to": ", ".join(recipients), "heartbeat at": alerts.heartbeat_host}
    document["alerts"] = {"to": recipients, "heartbeat_host": alerts.heartbeat_host}
    if microsoft := _microsoft(folder, organisation):
        shown |= {f"microsoft {name}": value for name, value in microsoft.items()}
        document["microsoft"] = microsoft
    rows = [(name.replace("_", " "), str(value or "-")) for name, value in shown.items()]
    console.print_result(
        document | {"mail": mail | {"has_password": has_password}},
        *console.format_table(("setting", "value"), rows, header=False),
        as_json=as_json,
    )
