"""The command table of `quorate`.

A command's module is imported only when the command is used, and its parser is built once in a
process. `quorate --help` needs only this table, so nothing here imports the client library before a
command does.

To add a command, write it in `commands/` and list it in `ROLES`. If it needs Linux, also list it in
`linux_only.py`.

Older names of commands and options keep working, and `--help` lists them in panels of their own.
Help texts and hints use only the current names.
"""

import functools
import inspect
from collections.abc import Callable, Iterator, Mapping
from copy import copy
from difflib import get_close_matches
from importlib import import_module
from typing import Annotated, Any, cast

import typer
from typer.core import TyperCommand, TyperGroup, TyperOption
from typer.main import get_command, get_group
from typer.models import CommandInfo, TyperInfo

from quorate_cli import streams
from quorate_cli.options.root import add_common_options
from quorate_common.startup import importing

OLD_COMMANDS = {
    "election": {
        "collect": "accepts",
        "declare-lost": "lost",
        "proceed": "go-on",
        "extend-opening": "lengthen",
    },
    "roll": {"remove": "strike"},
    "trustee": {"stand-in": "takes", "give-share": "help", "have-key": "here"},
}
"""For each command group, the older name of a command by its current name."""

OLD_OPTIONS = {
    "--site": "--entrance",
    "--fingerprint": "--election",
    "--remove-absent": "--strike-absent",
    "--allow-mass-removal": "--even-most",
    "--share": "--help-from",
}
"""The older name of an option by its current name."""


def add_old_options(command: TyperCommand | TyperGroup) -> None:
    """Let a command accept the older names of its options."""
    for option in list(command.params):
        if isinstance(option, TyperOption) and (name := option.opts[0]) in OLD_OPTIONS:
            alias = copy(option)  # it keeps the parameter's name, so both fill the same value
            alias.opts = [OLD_OPTIONS[name]]
            alias.help = f"Same as {name}."
            alias.rich_help_panel = "Older option names"
            alias.expose_value = False
            alias.callback = None
            command.params.append(alias)


def add_old_commands(name: str, group: TyperGroup) -> None:
    """Let the group `name` accept the older names of its commands."""
    for current, old in OLD_COMMANDS.get(name, {}).items():
        alias = copy(group.commands[current])
        alias.name = old
        alias.short_help = f"Same as {current}."
        if isinstance(alias, TyperCommand):
            alias.rich_help_panel = "Older command names"
        group.commands[old] = alias


# The commands by role, in the order of the help. Each has a module of `commands/`, a function or a
# group in it, and the first paragraph of its help. A test holds that equal to the command's own.
ROLES = {
    "Commands for voters": {
        "vote": ("vote", "vote", "Cast a ballot, or check one with --check."),
        "verify": ("verify", "verify", "Check that your sealed ballot was counted."),
        "complain": ("verify", "complain", "Save evidence that your sealed ballot was dropped."),
        "key": ("key", "app", "Make, show or replace your voting key."),
    },
    "Commands for officers": {
        "start": ("start", "start", "Start here: run Quorate on this machine, and open your desk."),
        "move": (
            "move",
            "move",
            "Move from this computer to a server, and print the link to your desk there.",
        ),
        "desk": ("desk", "app", "Manage the roll and elections in your browser."),
        "organisation": (
            "organisation",
            "app",
            "Set your organisation's name, voting site and mail account once.",
        ),
        "practice": ("practice", "app", "Try an election with sample members."),
        "election": ("election", "app", "Create and manage elections, and see their results."),
        "meeting": ("meeting", "app", "Hold a general meeting, with votes by phone."),
        "paper": ("paper", "app", "Mark members for paper ballots, and count the papers."),
        "roll": ("roll", "app", "Import and export the roll: the list of who may vote."),
        "voter": ("voter", "app", "Add, remove and list single voters who have their own keys."),
        "mail": ("mail", "app", "E-mail invitations, reminders and results to voters."),
        "letters": ("letters", "letters", "Write voters' letters, ready to print or mail-merge."),
        "code": ("voter", "code_app", "Replace the code of a voter who lost their letter."),
        "ballots": (
            "ballots",
            "app",
            "Cast many ballots at once, such as those of a polling station.",
        ),
        "count": ("count", "count", "Count ballot files from another election. Needs no cluster."),
        "log": ("audit_log", "log", "Show the audit log: what officers did, oldest first."),
    },
    "Commands for trustees and auditors": {
        "trustee": (
            "trustee",
            "app",
            "Make your trustee key and open ballots. Only `next` needs a network.",
        ),
        "record": ("record", "app", "Download or witness the record of a sealed election."),
        "audit": (
            "record",
            "audit_record",
            "Check the record of a sealed election. Needs no cluster.",
        ),
        "page": ("page", "app", "Check that a sealed election's voting page is genuine."),
    },
    "Commands for operators": {
        "server": ("server", "app", "Install, upgrade and restore your rented servers."),
        "init": ("cluster", "init", "Create a cluster's folder: keys, certificates and settings."),
        "up": ("cluster", "up", "Run a cluster's nodes on this machine until Ctrl-C."),
        "down": ("cluster", "down", "Stop a cluster's nodes and web servers on this machine."),
        "status": ("status", "status", "Show each node's role and whether it is ready."),
        "doctor": ("doctor", "doctor", "Find problems in a cluster or node, and suggest fixes."),
        "member": ("member", "app", "List, add, remove, move and replace the cluster's nodes."),
        "node": ("node", "app", "Add, list or remove nodes, or run and check one."),
        "certificate": ("certificate", "app", "List, renew, issue and revoke certificates."),
        "secret": ("certificate", "secret_app", "Rotate the secret that signs login tokens."),
        "clock": ("clock", "app", "Set the cluster's clock back after a wrong time."),
        "backup": ("backup", "backup", "Back up a running cluster to a file."),
        "backups": ("backups", "app", "Make, list and check scheduled, encrypted backups."),
        "restore": ("backup", "restore", "Create a new cluster from a backup."),
        "recover": (
            "backup",
            "recover",
            "Rebuild a cluster that has lost most of its disks for good.",
        ),
        "deploy": ("deploy", "app", "Run single steps of the Ansible playbooks."),
        "compose": (
            "compose",
            "compose_app",
            "Print a Docker Compose override for a larger new cluster.",
        ),
        "chaos": ("chaos", "app", "Test fault tolerance: kill, pause or cut off nodes."),
        "demo": ("demo", "demo", "Run a demo election that survives a crash of the leader."),
    },
    "Commands for everyone": {
        "help": ("help", "show_help", "Explain a command, as -h or --help after it does."),
        "completion": (
            "help",
            "completion",
            "Print the script that lets Tab complete commands and options.",
        ),
    },
}
COMMANDS = {name: (role, *at) for role, names in ROLES.items() for name, at in names.items()}

FIRST_COMMANDS = {
    "quorate start": "Run Quorate here, and open your desk",
    "quorate demo --live": "Watch an election while you kill nodes",
    "quorate status": "See which nodes run, and which one leads",
    "quorate vote ELECTION": "Cast a ballot",
    "quorate election result ELECTION": "Read the result",
}
"""What the help begins with."""

_HELP_OPTIONS = ["--help", "-h"]
_SEARCHED_GROUPS = ("election", "chaos")  # for a command that was typed without its group
_SIMILAR = 0.8

Command = TyperCommand | TyperGroup


@functools.cache
def build() -> TyperGroup:
    """Return the `quorate` command. All callers share it."""
    base = typer.Typer(
        name="quorate",
        cls=_Root,
        add_completion=False,
        context_settings={"help_option_names": _HELP_OPTIONS},
        pretty_exceptions_enable=False,  # `program.py` prints one line instead
    )
    base.callback()(_root)
    group = get_group(base)
    _hide_flag_metavars(group)
    group.commands = _LazyCommands()  # type: ignore[assignment] # it only looks things up
    return group


def print_help() -> None:
    """Print what `quorate --help` prints, without the parser, which imports pydantic."""
    typer.echo(
        typer.Context(build(), info_name="quorate", help_option_names=_HELP_OPTIONS).get_help()
    )


def run_completion(instruction: str) -> int:
    """Print a shell's script (`source_bash`), or the completions that this script asks for."""
    from typer import completion  # noqa: PLC0415 - it is slow to load

    completion.get_completion_inspect_parameters()  # registers the shells
    return completion.shell_complete(build(), {}, "quorate", "_QUORATE_COMPLETE", instruction)


class _Root(TyperGroup):
    """The `quorate` command, whose help lists the commands from `ROLES`."""

    def format_help(self, ctx: Any, formatter: Any) -> None:  # noqa: ANN401 - private in typer
        listing = self._listing()
        width = max(map(len, FIRST_COMMANDS))
        first = "\n".join(f"  {line:{width}}  {what}" for line, what in FIRST_COMMANDS.items())
        listing.help = f"{self.help} Begin with these:\n\n{first}"
        listing.help += "\n\n  To read a page of the manual: quorate help docs/index.md"
        TyperGroup.format_help(listing, ctx, formatter)

    def shell_complete(self, ctx: Any, incomplete: str) -> list[Any]:  # noqa: ANN401 - as above
        ctx.command = listing = self._listing()
        return TyperGroup.shell_complete(listing, ctx, incomplete)

    def resolve_command(self, ctx: Any, args: list[str]) -> tuple[Any, Any, list[str]]:  # noqa: ANN401
        typed = args[0]
        if not (ctx.resilient_parsing or get_close_matches(typed, COMMANDS, cutoff=_SIMILAR)):
            for group in _SEARCHED_GROUPS:
                names = cast("TyperGroup", _load(group)).commands
                for name in get_close_matches(typed, names, n=1, cutoff=_SIMILAR):
                    ctx.fail(f"No such command {typed!r}. Did you mean '{group} {name}'?")
        return super().resolve_command(ctx, args)

    def _listing(self) -> "_Root":
        """Return a copy whose commands have only a name and a summary, and import nothing."""
        listing = copy(self)
        listing.commands = {
            name: TyperCommand(name, help=summary, rich_help_panel=role)
            for name, (role, _, _, summary) in COMMANDS.items()
        }
        return listing


def _version(wanted: bool) -> None:
    if wanted:
        from quorate_cli.version import VERSION_LINE  # noqa: PLC0415 - it is slow to load

        typer.echo(VERSION_LINE)
        raise typer.Exit


@add_common_options
def _root(
    ctx: typer.Context,
    _version: Annotated[
        bool, typer.Option("--version", help="Show the version.", is_eager=True, callback=_version)
    ] = False,
    **common: object,
) -> None:
    """Hold elections on a fault-tolerant cluster."""
    from quorate_cli.options.common import apply_settings  # noqa: PLC0415 - it is slow to load

    apply_settings(ctx, common)  # for the command that follows


class _LazyCommands(Mapping[str, Command]):
    """The commands by name, imported and built at their first lookup."""

    def __getitem__(self, name: str) -> Command:
        return _load(name)

    def __iter__(self) -> Iterator[str]:
        return iter(COMMANDS)

    def __len__(self) -> int:
        return len(COMMANDS)


@functools.cache
def _load(name: str) -> Command:
    role, module, attribute, _ = COMMANDS[name]
    with importing():
        from quorate_cli.linux_only import disable_unless_linux  # noqa: PLC0415 - slow to load

        found: object = getattr(import_module(f"quorate_cli.commands.{module}"), attribute)
    if isinstance(found, typer.Typer):
        _reflow(found)
        command: Command = get_group(found)
    else:
        single = typer.Typer(add_completion=False)
        single.command()(found)  # type: ignore[type-var]
        _reflow(single)
        command = cast("TyperCommand", get_command(single))
    command.name = name
    command.rich_help_panel = role
    disable_unless_linux(name, command)
    _prepare(command)
    if isinstance(command, TyperGroup):
        add_old_commands(name, command)
        if name == "node":
            command.commands = {**_member_commands(), **command.commands}
    return command


def _member_commands() -> dict[str, Any]:
    """Return the commands of `quorate member`, which `quorate node` has too."""
    members = cast("TyperGroup", _load("member")).commands
    commands = {name: copy(command) for name, command in members.items()}
    for command in commands.values():
        command.help = (command.help or "").replace("quorate member ", "quorate node ")
    return commands


def _prepare(command: Command) -> None:
    """Add older option names, tidy the help, and enable interrupts once the command starts."""
    add_old_options(command)
    _hide_flag_metavars(command)
    if any(each.secondary_opts for each in command.params):
        command.format_help = functools.partial(_format_stacked, command)  # type: ignore[method-assign]
    if isinstance(command, TyperGroup):
        for inner in command.commands.values():
            _prepare(inner)  # type: ignore[arg-type]
        if not command.invoke_without_command:
            return
    if command.callback is not None:
        command.callback = _with_interrupts(command.callback)


def _hide_flag_metavars(command: Command) -> None:
    """Show `--wait` in the help, not `--wait <bool>`, which invites `--wait true`."""
    context = typer.Context(command, help_option_names=_HELP_OPTIONS)
    for option in command.get_params(context):  # this also creates --help, once
        if isinstance(option, TyperOption) and option.is_flag:
            option.metavar = ""


def _format_stacked(command: Command, ctx: Any, formatter: Any) -> None:  # noqa: ANN401 - private in typer
    """List `--no-x` below `--x`. Beside it, a terminal of 80 columns cuts off names and paths."""
    listing = copy(command)
    listing.params = [copy(each) for each in command.params]
    for option in listing.params:
        if isinstance(option, TyperOption) and option.secondary_opts:
            option.opts = ["\n".join([*option.opts, *option.secondary_opts])]
            option.secondary_opts = []
    type(command).format_help(listing, ctx, formatter)  # type: ignore[arg-type]


def _with_interrupts(function: Callable[..., object]) -> Callable[..., object]:
    @functools.wraps(function)
    def wrapper(*args: object, **kwargs: object) -> object:
        streams.enable_interrupts()
        return function(*args, **kwargs)

    return wrapper


def _reflow(group: typer.Typer) -> None:
    """Wrap help texts at the terminal's width, not at the docstrings' line breaks."""
    commands: list[CommandInfo | TyperInfo] = list(group.registered_commands)
    if group.registered_callback and group.info.invoke_without_command is True:
        commands.append(group.registered_callback)
    for command in commands:
        paragraphs = inspect.getdoc(command.callback) or ""
        command.help = "\n\n".join(" ".join(p.split()) for p in paragraphs.split("\n\n"))
    for inner in group.registered_groups:
        if inner.typer_instance is not None:
            _reflow(inner.typer_instance)
