"""Runs one `quorate` command and turns its errors into exit statuses.

Every error is one line: `error: what is wrong; what to do`. QUORATE_DEBUG=1 shows the traceback
instead. The exit statuses are:

- 0: done, or counted
- 1: a check failed, or an internal error
- 2: wrong usage
- 3: rejected by the cluster
- 4: definitely not done (`up`: every node has stopped, or cannot start yet)
- 5: unknown, and safe to repeat
- 6: a local problem (`up`: too few nodes can run)
- 7: not authenticated, or not permitted
- 8: the election's ballots were deleted, so nobody can tell whether one was counted
- 130: interrupted
"""

import os
import re
from typing import cast

import typer
from typer.core import TyperGroup

from quorate_cli.app import Command, build
from quorate_cli.flag_hints import with_flag_hint
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.outcomes import CommandInterrupted, Rejected, RetryableError
from quorate_cli.streams import INTERRUPTED
from quorate_cli.usage_errors import reword_usage_error
from quorate_client import LocalError, NotDone, QuorateError, Unknown, UsageError
from quorate_office.refusal import Refused

DEBUG_VARIABLE = "QUORATE_DEBUG"
_REQUEST_ID = "--request-id"
_LINE_BREAK = re.compile(r"(?<!\s)\s*\n\s*")
"""A line break and the white space around it. Other spaces stay: they may be part of a name."""


def run(args: list[str]) -> int:
    """Run `quorate ARGS...` and return its exit status."""
    exit_status = _run(args)
    console.discard_unwritten()  # or a failed flush at exit would change the exit status
    return exit_status


def _run(args: list[str]) -> int:
    try:
        exit_status: object = build().main(args, prog_name="quorate", standalone_mode=False)
        console.flush()
    except SystemExit:  # typer and rich raise it when a help text hits a closed pipe
        console.discard_unwritten()
        return 0
    except Exception as error:
        if os.environ.get(DEBUG_VARIABLE):
            raise
        return _report(_as_quorate_error(error), args)
    if exit_status == INTERRUPTED:  # typer's way to pass on a KeyboardInterrupt
        return _report(CommandInterrupted("interrupted"), args)
    return exit_status if isinstance(exit_status, int) else 0


def _as_quorate_error(error: Exception) -> QuorateError:
    """Translate any exception into an error that has a message for users and an exit status."""
    match error:
        case QuorateError():
            return error
        case MemoryError():
            return LocalError("not enough memory; close other programs, or use a larger machine")
        case typer.TyperException():
            context: object = getattr(error, "ctx", None)
            path = getattr(context, "command_path", "quorate")
            return UsageError(f"{reword_usage_error(error.format_message())}; try `{path} --help`")
        case typer.Abort():
            return CommandInterrupted("aborted; nothing was done")
        case OSError():
            where = f"{error.filename}: " if error.filename else ""
            return LocalError(f"{where}{error.strerror or error}")
        case _:
            return QuorateError(f"{type(error).__name__}: {error}; {DEBUG_VARIABLE}=1 shows where")


def _report(error: QuorateError, args: list[str]) -> int:
    """Print the error, as JSON if that was asked for, and return its exit code."""
    message = _LINE_BREAK.sub(" ", with_flag_hint(error))
    details: dict[str, object] = {"outcome": _outcome_name(error)}
    if isinstance(error, Unknown):
        retry = _retry_command(args, error)
        details["request_id"] = error.request_id.hex()
        details["command"] = retry
        if _REQUEST_ID not in retry:
            message = message.removesuffix(" under the same request id")
        message = f"{message}: {retry}"

    if "--json" in _before_dashes(args):
        document = {"error": {"code": error.code, "message": message, **details}}
        console.print_result(document, f"error: {message}", as_json=True)
    else:
        console.print_error(f"error: {message}")
    return error.exit_code


def _outcome_name(error: QuorateError) -> str | None:
    """Return the field `outcome` of an error in JSON."""
    from quorate_office.meetings.refusals import MeetingRefused  # noqa: PLC0415 - only errors do

    match error:
        case Unknown():
            return "indefinite"
        case Refused() | Rejected():
            return error.outcome
        case MeetingRefused():
            return error.outcome.name
        case NotDone():
            return "definite"
        case _:
            return None


def _retry_command(args: list[str], error: Unknown) -> str:
    """Return the command that repeats the request, under the same id if the command takes one."""
    if isinstance(error, RetryableError):
        return error.command
    before_dashes = _before_dashes(args)
    from_dashes_on = args[len(before_dashes) :]
    has_id = any(word.partition("=")[0] == _REQUEST_ID for word in before_dashes)
    id_option = []
    if not has_id and _takes_request_id(before_dashes):
        id_option = [_REQUEST_ID, error.request_id.hex()]
    return command_line("quorate", *before_dashes, *id_option, *from_dashes_on)


def _takes_request_id(args: list[str]) -> bool:
    """Return whether the command that `args` select has the option `--request-id`."""
    command: Command = build()
    while isinstance(command, TyperGroup):
        # The group's parser consumes its own options. The next word names a subcommand.
        parser = command.make_parser(typer.Context(command))
        _, args, _ = parser.parse_args(list(args))
        if not args:
            break
        command = cast("Command", command.commands[args.pop(0)])
    return any(_REQUEST_ID in option.opts for option in command.params)


def _before_dashes(args: list[str]) -> list[str]:
    """Return the words before `--`. Only these can be options."""
    return args[: args.index("--")] if "--" in args else args
