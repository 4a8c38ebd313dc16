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
from quorate_cli.options.common import reword_usage_error
from quorate_cli.output import console
from quorate_cli.output.console import command_line
from quorate_cli.output.outcomes import CommandInterrupted, Rejected, RetryableError
from quorate_cli.streams import INTERRUPTED
from quorate_client import LocalError, NotDone, QuorateError, Unknown, UsageError
from quorate_office.elections.refusals import Refused
from quorate_office.meetings.refusals import MeetingRefused

DEBUG_VARIABLE = "QUORATE_DEBUG"
_REQUEST_ID = "--request-id"
_LINE_BREAK = re.compile(r"(?<!\s)\s*\n\s*")  # spaces within a line may be part of a name


def run(args: list[str]) -> int:
    """Run `quorate ARGS...` and return its exit status."""
    code = _run(args)
    console.discard_unwritten()  # or a failed flush at exit would change the exit status
    return code


def _run(args: list[str]) -> int:
    try:
        code: object = build().main(args, prog_name="quorate", standalone_mode=False)
        console.flush()
    except SystemExit:  # typer and rich raise it when a help text hits a closed pipe
        console.discard_unwritten()
        return 0
    except Exception as error:
        if os.environ.get(DEBUG_VARIABLE):
            raise
        return _report(_as_quorate_error(error), args)
    if code == INTERRUPTED:  # typer's way to pass on a KeyboardInterrupt
        return _report(CommandInterrupted("interrupted"), args)
    return code if isinstance(code, int) else 0


def _as_quorate_error(error: Exception) -> QuorateError:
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
    document = dict[str, object]()
    match error:
        case Unknown():
            retry = (
                error.command if isinstance(error, RetryableError) else _retry_command(args, error)
            )
            document |= {"outcome": "indefinite", "request_id": error.request_id.hex()}
            document |= {"command": retry}
            if _REQUEST_ID not in retry:
                message = message.removesuffix(" under the same request id")
            message = f"{message}: {retry}"
        case Refused() | Rejected():
            document["outcome"] = error.outcome
        case MeetingRefused():
            document["outcome"] = error.outcome.name
        case NotDone():
            document["outcome"] = "definite"
        case _:
            document["outcome"] = None
    if "--json" in _before_dashes(args):
        document = {"error": {"code": error.code, "message": message, **document}}
        console.print_result(document, f"error: {message}", as_json=True)
    else:
        console.print_error(f"error: {message}")
    return error.exit_code


def _retry_command(args: list[str], error: Unknown) -> str:
    """Return the command that repeats the request, under the same id if the command takes one."""
    own = _before_dashes(args)
    named = any(o.partition("=")[0] == _REQUEST_ID for o in own)
    option = [] if named or not _takes_request_id(own) else [_REQUEST_ID, error.request_id.hex()]
    return command_line("quorate", *own, *option, *args[len(own) :])


def _takes_request_id(args: list[str]) -> bool:
    command: Command = build()
    while isinstance(command, TyperGroup):
        _, args, _ = command.make_parser(typer.Context(command)).parse_args(list(args))
        if not args:
            break
        command = cast("Command", command.commands[args.pop(0)])
    return any(_REQUEST_ID in option.opts for option in command.params)


def _before_dashes(args: list[str]) -> list[str]:
    return args[: args.index("--")] if "--" in args else args
