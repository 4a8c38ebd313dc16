"""`quorate server`: install, upgrade and restore rented servers."""

# ruff: noqa: PLR0913 - one argument per option

import functools
import os
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Annotated, Any

import typer

from quorate_cli.commands.backup import created_at, restored_lines, sealed_lines, survey_lines
from quorate_cli.options.backups import MoreTimeOption, parse_more_time
from quorate_cli.options.common import JsonOption, as_usage_error, file_argument, non_empty
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.options.server import (
    AcmeDirectoryOption,
    AcmeRootOption,
    DeskDomainOption,
    RecoveryOption,
    ask_or_read,
    check_acme,
    domain_name,
    off_site_target,
    open_recovery,
)
from quorate_cli.output import console
from quorate_cli.output.times import format_time
from quorate_cli.version import VERSION_LINE
from quorate_operations.backups.off_site import LABEL, OffSiteFolder
from quorate_operations.backups.target import Target
from quorate_operations.cluster_folder import RECOVERY_FILE
from quorate_operations.deploy import bootstrap
from quorate_operations.deploy.ssh import Login
from quorate_operations.recovery.inspect import Survey
from quorate_operations.recovery.recover import Restored
from quorate_operations.server import install as installing
from quorate_operations.server import keys, lost_majority, members
from quorate_operations.server.adopt import adopt as adopt_servers
from quorate_operations.server.gathering import HOME
from quorate_operations.server.install import Installed
from quorate_operations.server.installation import Installation, Operator
from quorate_operations.server.settings import DESK, DOMAIN, OFF_SITE, PORTAL, parse_changes
from quorate_operations.server.upgrade import upgrade as upgrade_programs

app = typer.Typer(help="Install, upgrade and restore your rented servers.")

ServerOption = Annotated[
    list[str] | None,
    typer.Option(
        "--server",
        metavar="USER@HOST",
        help="Your SSH login on a server, if you work elsewhere or it has changed. Repeatable.",
    ),
]
OffSiteOption = Annotated[
    str | None,
    typer.Option(
        "--off-site",
        metavar="TARGET",
        help="Where backups are copied: `ask` to type its URL unseen, or `none`. Default:"
        " $QUORATE_BACKUP_OFF_SITE, or the present one.",
    ),
]
SetOption = Annotated[
    list[str] | None,
    typer.Option(
        "--set",
        metavar="NAME=VALUE",
        help="A setting, such as backup_keep=90d or web.contact=Ada. Repeatable.",
    ),
]


class _Session(Installation):
    """An installation whose operator is at this console."""

    def __init__(
        self, logins: Sequence[str] | None = None, file: Path | None = None, *, as_json: bool
    ) -> None:
        self._as_json = as_json
        self._words = ""
        recovery = functools.cache(functools.partial(open_recovery, file))
        if file:  # before any password, and any waiting
            recovery()
        super().__init__(
            Operator(console.print_note, ask_or_read, recovery, self._show_words, _logins(logins))
        )

    def _show_words(self, words: str) -> None:
        self._words = words
        if not self._as_json:
            console.print_line(
                "",
                "Write these words on paper. They open your recovery file, and are shown once:",
                "",
                f"  {words}",
                "",
            )
            console.flush()

    def conclude(self, *lines: str, warnings: Sequence[str] = (), **fields: object) -> None:
        """Print the result."""
        if self._words:
            where = "at the desk" if self.desks else f"from {HOME}/{RECOVERY_FILE}"
            lines = (
                f"Save the recovery file {where}, and keep it apart from the words. With both,",
                "anyone can read your backups and members' codes, and act as any officer or node.",
                "They cannot open secret ballots.",
                "",
                *lines,
            )
        urls = {"site": DOMAIN, "desk": DESK, "portal": PORTAL}
        document = {key: self._url(name) for key, name in urls.items()} | fields
        document |= {"words": self._words or None, "warnings": list(warnings)}
        if not self._as_json:
            console.warn(*warnings)
        console.print_result(document, *lines, as_json=self._as_json)

    def _url(self, setting: str) -> str | None:
        return f"https://{name}" if (name := self.settings.get(setting)) else None

    def conclude_with_links(
        self, done: Installed, *first: str, warnings: Sequence[str] = ()
    ) -> None:
        """Print the result, which ends with the desk's link."""
        lines = list(first)
        if not self.settings[OFF_SITE] and self.is_single:
            lines += ["Backups stay on this server, and would be lost with it. To change that:"]
            lines += ["  sudo quorate server configure --off-site ask", ""]
        if done.link and not self._words and self.is_single:
            lines.append("If you lack the recovery file's words: sudo quorate server recovery-file")
        if done.link:
            lines.append(
                "Open your desk within 3 days, and make your passkey. The link works once."
            )
        lines.append(f"  The voting site:  {self._url(DOMAIN)}")
        if self.desks:
            lines.append(f"  Your desk:        {done.link or self._url(DESK)}")
        self.conclude(*lines, warnings=[*warnings, *done.warnings], link=done.link)


def _logins(typed: Sequence[str] | None) -> list[Login]:
    with as_usage_error():
        return [Login.parse(each) for each in typed or ()]


def _changes(
    settings: Sequence[str] | None,
    off_site: str | None,
    acme_directory: str | None = None,
    acme_root: Path | None = None,
) -> dict[str, Any]:
    check_acme(acme_directory, acme_root)
    acme = {"acme_directory": acme_directory, "acme_root": acme_root}
    changes = parse_changes(
        [*(f"{name}={it}" for name, it in acme.items() if it), *(settings or ())]
    )
    with as_usage_error():
        if (target := off_site_target(off_site)) or off_site:
            changes[OFF_SITE] = target.portable() if target else ""
    return changes


@app.command()
def install(
    *,
    domain: Annotated[
        str | None, typer.Option("--domain", metavar="NAME", help="The voting site's name.")
    ] = None,
    desk_domain: DeskDomainOption = None,
    off_site: OffSiteOption = None,
    settings: SetOption = None,
    acme_directory: AcmeDirectoryOption = None,
    acme_root: AcmeRootOption = None,
    as_json: JsonOption = False,
) -> None:
    """Make this bare Debian or Ubuntu server your voting site, and print your desk's link.

    Run it as root, with the ports 80 and 443 open. It shows the DNS records to make, and waits for
    them. It gets certificates from Let's Encrypt, whose terms you thereby accept. If it is
    interrupted, run it again.

    Example: quorate server install --domain vote.example.org
    """
    changes = _changes(settings, off_site, acme_directory, acme_root)
    changes |= {name: domain_name(it) for name, it in ((DOMAIN, domain), (DESK, desk_domain)) if it}
    with _Session(as_json=as_json) as servers:
        servers.conclude_with_links(installing.install(servers, changes))


@app.command()
def configure(
    *,
    off_site: OffSiteOption = None,
    settings: SetOption = None,
    server: ServerOption = None,
    recovery_file: RecoveryOption = None,
    as_json: JsonOption = False,
) -> None:
    """Change the servers' settings, and start any service that is down.

    Example: quorate server configure --off-site ask
    """
    changes = _changes(settings, off_site)
    with _Session(server, recovery_file, as_json=as_json) as servers:
        servers.open()
        if recovery_file:  # a desk may need its files back
            servers.unlock()
        servers.conclude_with_links(installing.configure(servers, changes))


@app.command()
def upgrade(
    source: Annotated[
        str | None,
        typer.Argument(
            metavar="SOURCE",
            parser=non_empty,
            help="A checkout, a wheel, or a git URL with any @TAG. Default: this version.",
        ),
    ] = None,
    *,
    server: ServerOption = None,
    as_json: JsonOption = False,
) -> None:
    """Install a new version, or repair a server whose Python has changed.

    It makes a backup, and first tries the version on a copy without a network. If the version then
    fails, the former programs return, provided that they still open the data. Data is never rolled
    back. Several servers go one at a time. No secret ballot may be waiting for its outcome.

    Example: quorate server upgrade ~/quorate
    """
    replaces_itself = sys.prefix == "/opt/quorate"
    if (source or replaces_itself) and bootstrap.HANDED_OVER not in os.environ:
        options = [f"--server={login}" for login in _logins(server)] + ["--json"] * as_json
        console.print_note("Getting that version" if source else "Taking the installed version")
        raise typer.Exit(bootstrap.hand_over(source, options))
    with _Session(server, as_json=as_json) as servers:
        servers.open()
        notes = upgrade_programs(servers)
        done = installing.finish(servers)
        servers.conclude_with_links(done, f"It runs {VERSION_LINE}.", warnings=notes)


@app.command()
def restore(
    *,
    recovery_file: RecoveryOption = None,
    off_site: OffSiteOption = None,
    backup: Annotated[
        str | None,
        typer.Option(
            "--backup",
            metavar="FILE",
            help="Another backup than the newest: off-site/FILE, or a file or folder here.",
        ),
    ] = None,
    more_time: MoreTimeOption = None,
    yes: YesOption = False,
    settings: SetOption = None,
    acme_directory: AcmeDirectoryOption = None,
    acme_root: AcmeRootOption = None,
    as_json: JsonOption = False,
) -> None:
    """Bring back a lost installation on this bare server, from its off-site backups.

    Run it as root. It asks for the backups' target, the recovery file and its words, and says what
    is lost before it changes anything. Links and passkeys go on working. It issues a new file.

    Example: quorate server restore --recovery-file quorate-recovery.txt --more-time 2d
    """
    extra = parse_more_time(more_time)
    chosen = Path(backup or "")
    is_here = bool(backup) and (chosen.exists() or chosen.parent != LABEL)
    if off_site == "none" and not is_here:
        raise typer.BadParameter("without an off-site target, name a file with --backup")
    changes = _changes(
        settings, off_site or (None if is_here else "ask"), acme_directory, acme_root
    )
    source = chosen if is_here else OffSiteFolder(Target.parse(changes[OFF_SITE]), chosen.name)

    def ask(restored: Restored) -> None:
        keep = f"backup_keep={servers.settings['quorate_backup_keep']}"
        note = (
            f"Settings are as when the recovery file was made, such as {keep}. --set changes them."
        )
        console.print_note("", *_losses(restored), note, "")
        confirm("Is the old server off for good, and shall this backup be restored?", yes=yes)

    with _Session(None, recovery_file, as_json=as_json) as servers:
        done = installing.restore(servers, source, changes, extra, ask)
        servers.conclude_with_links(done, "Restored. The desk's first page says what to do now.")


def _losses(restored: Restored) -> Iterator[str]:
    yield f"The backup is of {format_time(created_at(restored.backup))}. It has:"
    yield from (f"  {line}" for line in restored_lines(restored)[:-1])
    yield "All later ballots and changes are lost. Removed members and replaced codes work again."
    yield from sealed_lines(restored)
    for name in restored.cut_short:
        yield f"{name} has ended since. To let members cast lost ballots again, add --more-time 2d"


@app.command()
def add(
    new: Annotated[
        list[str],
        typer.Argument(metavar="USER@HOST...", help="Your SSH logins on two bare servers."),
    ],
    *,
    recovery_file: RecoveryOption = None,
    server: ServerOption = None,
    as_json: JsonOption = False,
) -> None:
    """Make one server into three, with a second desk, while members vote.

    Run it on your server, or on any Linux machine. All three need the ports 80, 443, 7401, 7501 and
    7601. Afterwards, only your recovery file has the CA's key and the backups' key.

    Example: quorate server add you@b you@c --recovery-file quorate-recovery.txt
    """
    logins = _logins(new)
    with _Session(server, recovery_file, as_json=as_json) as servers:
        _conclude_change(servers, members.add(servers, logins))


@app.command()
def replace(
    node: Annotated[
        str, typer.Argument(metavar="NODE", help="The dead server's node, such as n1.")
    ],
    new: Annotated[
        str, typer.Argument(metavar="USER@HOST", help="Your SSH login on a bare server.")
    ],
    *,
    recovery_file: RecoveryOption = None,
    server: ServerOption = None,
    as_json: JsonOption = False,
) -> None:
    """Put a new server in the place of a dead one, with its receipt key and its desk.

    Run it on a surviving server, or on any Linux machine. No ballot is lost.

    Example: quorate server replace n1 you@d --recovery-file quorate-recovery.txt
    """
    [login] = _logins([new])
    with _Session(server, recovery_file, as_json=as_json) as servers:
        notes = members.replace(servers, node, login)
        lines = [
            "Keys of secret votes that its desk held are lost. Officers restore theirs at the desk."
        ] * (node in servers.desks)
        _conclude_change(
            servers,
            notes,
            *lines,
            "Keep the old server off. If it was stolen, run `quorate server new-ca`.",
        )


def _conclude_change(servers: _Session, warnings: Sequence[str], *lines: str) -> None:
    first = f"{servers.settings[DOMAIN]} runs on {', '.join(servers.hosts)}."
    if records := members.missing_records(servers):
        lines += ("", "Now complete these DNS records, so that browsers find every server:")
    servers.conclude(
        first, *lines, *records, warnings=warnings, nodes=list(servers.hosts), records=records
    )


@app.command()
def recover(
    *, recovery_file: RecoveryOption = None, yes: YesOption = False, as_json: JsonOption = False
) -> None:
    """Go on with this server alone, after the others are lost for good.

    Run it as root. It says what may be lost, and asks first. Then add two servers again.

    Example: quorate server recover --recovery-file quorate-recovery.txt
    """

    def ask(found: Survey) -> None:
        console.print_note(*survey_lines(found))
        confirm("Are the other servers off for good, and shall this one go on alone?", yes=yes)

    with _Session(None, recovery_file, as_json=as_json) as servers:
        done = lost_majority.recover(servers, ask)
        servers.conclude_with_links(done, "Recovered. The desk's first page says what to do now.")


@app.command()
def adopt(
    path: Annotated[
        Path, file_argument("PATH", "The playbooks' hosts.yml, or the folder that moved.")
    ],
    *,
    as_json: JsonOption = False,
) -> None:
    """Take over servers that `quorate move` or the playbooks have installed.

    Run it on your workstation. It upgrades the servers to this version, and issues their recovery
    file. A single server gets the CA's key and the backups' key. Then you need no workstation.

    Example: quorate server adopt ~/quorate-elections
    """
    with _Session(as_json=as_json) as servers:
        done = adopt_servers(servers, path)
        lines = ["Once the recovery file is saved, delete the keys on this computer."]
        servers.conclude_with_links(done, *lines * (servers.cluster / RECOVERY_FILE).exists())


@app.command("new-ca")
def new_ca(
    *,
    without: Annotated[
        list[str] | None,
        typer.Option(
            "--without",
            metavar="NODE",
            help="A stolen or dead server to shut out. Replace it afterwards.",
        ),
    ] = None,
    server: ServerOption = None,
    yes: YesOption = False,
    as_json: JsonOption = False,
) -> None:
    """Replace the cluster's keys, after a server or the recovery file was stolen or lost.

    This makes a new CA, certificates, cluster secret, backups' key and recovery file, and needs no
    former one. Links and passkeys go on working. No secret ballot may be unfinished.

    Example: quorate server new-ca --without n3
    """
    confirm(
        "Earlier backups will open only with your present recovery file. If a single server's is"
        " lost, first run `quorate server recovery-file`. Programs on other computers will need"
        " new files. Go on?",
        yes=yes,
    )
    with _Session(server, as_json=as_json) as servers:
        notes = keys.replace_ca(servers, without or ())
        servers.conclude(
            "The former CA is no longer trusted. Earlier backups need the former file.",
            warnings=notes,
        )


@app.command()
def shell(
    *,
    command: Annotated[
        str | None, typer.Option("--command", "-c", metavar="TEXT", help="Run only this.")
    ] = None,
    server: ServerOption = None,
    recovery_file: RecoveryOption = None,
    as_json: JsonOption = False,
) -> None:
    """Open a shell with the cluster's folder, for `quorate certificate`, `secret` and `member`.

    The folder is in memory. When the shell ends, the servers get its changes, and it is deleted.

    Example: quorate server shell -c 'quorate certificate revoke cluster "Ada Lovelace"'
    """
    with _Session(server, recovery_file, as_json=as_json) as servers:
        servers.open()
        status = keys.run_shell(servers, command)
        servers.conclude("The servers are up to date.")
    raise typer.Exit(status)


@app.command("recovery-file")
def new_recovery_file(
    *,
    server: ServerOption = None,
    recovery_file: RecoveryOption = None,
    as_json: JsonOption = False,
) -> None:
    """Make a new recovery file with new words. A single server needs no former one for that.

    Former files keep working. To shut one out, use `quorate server new-ca`.

    Example: quorate server recovery-file
    """
    with _Session(server, recovery_file, as_json=as_json) as servers:
        servers.open()
        servers.unlock()
        keys.issue_recovery_file(servers)
        servers.conclude()


@app.command()
def renew(
    *,
    server: ServerOption = None,
    recovery_file: RecoveryOption = None,
    as_json: JsonOption = False,
) -> None:
    """Renew the cluster's certificates, if they end within six weeks.

    A single server does that by itself. Several need it once in ten years, with the recovery file.

    Example: quorate server renew
    """
    with _Session(server, recovery_file, as_json=as_json) as servers:
        servers.open()
        renewed = keys.renew(servers)
        line = f"Renewed: {', '.join(renewed)}." if renewed else "No certificate is due."
        servers.conclude(line, renewed=renewed)
