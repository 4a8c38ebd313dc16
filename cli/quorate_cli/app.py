"""The command table of `quorate`.

A command's module is imported only when the command is used. To add a command, write it in
`commands/` and list it in `ROLES`. If it needs Linux, also list it in `linux_only.py`.

Older names of commands and options keep working, and `--help` lists them in panels of their own.
Help texts and hints use only the current names.
"""

import functools
import inspect
from collections.abc import Callable, Iterator, Mapping
from copy import copy
from importlib import import_module
from typing import Annotated, cast

import typer
from typer.core import TyperCommand, TyperGroup, TyperOption
from typer.main import get_command, get_group
from typer.models import CommandInfo, TyperInfo

from quorate_cli import streams
from quorate_cli.linux_only import disable_unless_linux
from quorate_cli.options.common import Settings, with_settings
from quorate_cli.version import VERSION_LINE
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
            alias.expose_value, alias.callback = False, None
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


# The commands by role, in the order of the help. Each names a module of `commands/`, and in it a
# function or a group.
ROLES = {
    "Commands for voters": {
        "vote": ("vote", "vote"),
        "verify": ("verify", "verify"),
        "complain": ("verify", "complain"),
        "key": ("key", "app"),
    },
    "Commands for officers": {
        "start": ("start", "start"),
        "move": ("move", "move"),
        "desk": ("desk", "app"),
        "organisation": ("organisation", "app"),
        "practice": ("practice", "app"),
        "election": ("election", "app"),
        "meeting": ("meeting", "app"),
        "paper": ("paper", "app"),
        "roll": ("roll", "app"),
        "voter": ("voter", "app"),
        "mail": ("mail", "app"),
        "letters": ("letters", "letters"),
        "code": ("voter", "code_app"),
        "ballots": ("ballots", "app"),
        "count": ("count", "count"),
        "log": ("audit_log", "log"),
    },
    "Commands for trustees and auditors": {
        "trustee": ("trustee", "app"),
        "record": ("record", "app"),
        "audit": ("record", "audit_record"),
        "page": ("page", "app"),
    },
    "Commands for operators": {
        "init": ("cluster", "init"),
        "up": ("cluster", "up"),
        "down": ("cluster", "down"),
        "status": ("status", "status"),
        "doctor": ("doctor", "doctor"),
        "member": ("member", "app"),
        "node": ("node", "app"),
        "certificate": ("certificate", "app"),
        "secret": ("certificate", "secret_app"),
        "backup": ("backup", "backup"),
        "backups": ("backups", "app"),
        "restore": ("backup", "restore"),
        "recover": ("backup", "recover"),
        "deploy": ("deploy", "app"),
        "compose": ("compose", "compose_app"),
        "chaos": ("chaos", "app"),
        "demo": ("demo", "demo"),
    },
}
COMMANDS = {name: (role, *at) for role, names in ROLES.items() for name, at in names.items()}

Command = TyperCommand | TyperGroup


def build() -> TyperGroup:
    """Return the `quorate` command."""
    base = typer.Typer(
        name="quorate",
        add_completion=False,
        pretty_exceptions_enable=False,  # `program.py` prints one line instead
    )
    base.callback()(_root)
    group = get_group(base)
    _hide_flag_metavars(group)
    group.commands = _LazyCommands()  # type: ignore[assignment] # it only looks things up
    return group


def _version(wanted: bool) -> None:
    if wanted:
        typer.echo(VERSION_LINE)
        raise typer.Exit


@with_settings
def _root(
    _settings: Settings,  # kept by the decorator for the command that follows
    _version: Annotated[
        bool, typer.Option("--version", help="Show the version.", is_eager=True, callback=_version)
    ] = False,
) -> None:
    """Hold elections on a fault-tolerant cluster."""


class _LazyCommands(Mapping[str, Command]):
    """The commands by name, imported and built on lookup."""

    def __getitem__(self, name: str) -> Command:
        role, module, attribute = COMMANDS[name]
        with importing():
            found: object = getattr(import_module(f"quorate_cli.commands.{module}"), attribute)
        if isinstance(found, typer.Typer):
            _reflow(found)
            command: Command = get_group(found)
        else:
            single = typer.Typer(add_completion=False)
            single.command()(found)  # type: ignore[type-var]
            _reflow(single)
            command = cast("TyperCommand", get_command(single))
        command.name, command.rich_help_panel = name, role
        disable_unless_linux(name, command)
        _prepare(command)
        if isinstance(command, TyperGroup):
            add_old_commands(name, command)
        return command

    def __iter__(self) -> Iterator[str]:
        return iter(COMMANDS)

    def __len__(self) -> int:
        return len(COMMANDS)


def _prepare(command: Command) -> None:
    """Add older option names, tidy the help, and enable interrupts once the command starts."""
    add_old_options(command)
    _hide_flag_metavars(command)
    if isinstance(command, TyperGroup):
        for inner in command.commands.values():
            _prepare(inner)  # type: ignore[arg-type]
        if not command.invoke_without_command:
            return
    if command.callback is not None:
        command.callback = _with_interrupts(command.callback)


def _hide_flag_metavars(command: Command) -> None:
    """Show `--wait` in the help, not `--wait <bool>`, which invites `--wait true`."""
    for option in command.get_params(typer.Context(command)):  # --help among them
        if isinstance(option, TyperOption) and option.is_flag:
            option.metavar = ""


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
