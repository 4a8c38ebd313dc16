"""`quorate organisation`: the settings that letters, mail and the desk share."""

from dataclasses import asdict, replace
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
from quorate_office.i18n.shares_word import tidy_word
from quorate_office.mail.account import save_account
from quorate_office.mail.microsoft import sign_in_of
from quorate_office.mail.providers import keeps_sent_mail, with_usual_limits
from quorate_office.organisation.mail_account import check_line
from quorate_office.organisation.microsoft_account import Cloud, load_cloud, save_cloud
from quorate_office.organisation.operator_site import operator_site, refuse_other_site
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
    folder = folder or Path()
    catch_up(folder)
    _print_settings(folder, as_json=as_json)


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
    region: Annotated[
        str | None,
        typer.Option(
            "--region",
            metavar="CODE",
            help="The country whose form of dates and numbers is used, such as US or FR.",
        ),
    ] = None,
    shares_word: Annotated[
        str | None,
        typer.Option(
            "--shares-word",
            metavar="WORD",
            help="Your word for weights and shares, in the plural, such as tantièmes.",
        ),
    ] = None,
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
            bounces=options.absolute(bounces),
        )
        account = with_usual_limits(stored.mail, account)
        account = with_given(account, rate=rate, daily_limit=daily_limit)
        return with_given(
            stored,
            name=name,
            colour=colour,
            time_zone=zone,
            region=None if region is None else region.upper(),
            shares_word=None if shares_word is None else tidy_word(shares_word),
            language=language.value if language else None,
            contact=contact,
            site=url,
            mail=account,
        )

    # Check every option before a password is asked for, and before anything is saved.
    folder = folder or Path()
    catch_up(folder)
    change(Organisation.load(folder))
    former_cloud = load_cloud(folder)
    with as_option_error():
        refuse_other_site(folder, url)
        cloud = former_cloud.changed(
            microsoft_authority,
            smtp=microsoft_smtp,
            imap=microsoft_imap,
            ca=options.absolute(microsoft_ca),
        )
        heartbeat = _new_heartbeat(heartbeat_from, is_removed=no_heartbeat)
        save_alerts = alerts_change(alerts_to, heartbeat)
    password = _new_password(password_from, ask=ask_password)
    logo_file = (logo.name, read_file(logo, limit=MAX_LOGO_BYTES)) if logo else None

    with as_option_error():
        mailbox_problem = save_account(
            folder, change, logo=logo_file, password=password, run_command=command_output
        )
    if cloud != former_cloud:
        save_cloud(folder, cloud)
    if alerts_to is not None or heartbeat is not None:
        save_alerts(folder)

    if mailbox_problem:
        console.warn(f"the settings are saved, but {mailbox_problem}")
    has_new_account = any(option is not None for option in (smtp, sender, user))
    if has_new_account and keeps_sent_mail(Organisation.load(folder).mail):
        console.warn(
            "this provider keeps every invitation, with its code, in the Sent folder, and its "
            "readers can vote with those codes; use a mailbox that nobody shares"
        )
    _print_settings(folder, as_json=as_json)


def _new_heartbeat(source: Path | None, *, is_removed: bool) -> str | None:
    """Return the heartbeat's new URL. An empty one removes it, and None keeps it."""
    if source is None:
        return "" if is_removed else None
    if is_removed:
        raise typer.BadParameter("give --heartbeat-from or --no-heartbeat, not both")
    if str(source).startswith(("http:", "https:")):  # an error about that file would show it
        raise typer.BadParameter("the URL is a secret: put it into a file, and name that")
    return read_line(source, "the heartbeat's URL")


def _new_password(source: Path | None, *, ask: bool) -> str | None:
    """Return the new mail password, or None to keep the stored one."""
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


def _microsoft_settings(folder: Path, organisation: Organisation) -> dict[str, str]:
    """Return what to show about Microsoft 365, if it is used at all."""
    cloud = load_cloud(folder)
    sign_in = sign_in_of(folder, organisation.mail)
    if sign_in is None and cloud == Cloud():
        return {}
    user = sign_in.user if sign_in and not sign_in.problem else ""
    return asdict(cloud) | {"signed_in": user}


def _print_settings(folder: Path, *, as_json: bool) -> None:
    """Print the settings. Of the password and the heartbeat's URL, it shows no secret part."""
    organisation = Organisation.load(folder)
    organisation = replace(organisation, site=operator_site(folder) or organisation.site)
    has_password = bool(load_password(folder))
    alerts = load_alerts(folder)
    recipients = alerts.recipients(organisation)
    microsoft = _microsoft_settings(folder, organisation)
    general = asdict(organisation)
    account = general.pop("mail")
    if not organisation.sign_in:
        del general["sign_in"]

    document = general | {"alerts": {"to": recipients, "heartbeat_host": alerts.heartbeat_host}}
    if microsoft:
        document["microsoft"] = microsoft
    document["mail"] = account | {"has_password": has_password}

    table = {
        **general,
        **{f"mail {name}": value for name, value in account.items()},
        "mail password": "stored" if has_password else "",
        "alerts to": ", ".join(recipients),
        "heartbeat at": alerts.heartbeat_host,
        **{f"microsoft {name}": value for name, value in microsoft.items()},
    }
    rows = [(name.replace("_", " "), str(value or "-")) for name, value in table.items()]
    lines = console.format_table(("setting", "value"), rows, header=False)
    console.print_result(document, *lines, as_json=as_json)
