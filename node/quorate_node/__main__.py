"""The `quorate-node` command: runs a node, or one of its subcommands."""

import argparse
import logging
import os
import signal
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from quorate_common.startup import importing
from quorate_common.system import LINUX, exit_for_lack_of_linux

if not LINUX:
    exit_for_lack_of_linux("quorate-node")

with importing():
    import uvloop

    from quorate_common.output_queue import queue_output
    from quorate_common.watchdog import watched
    from quorate_node.commands import (
        apply,
        contents,
        examine,
        health,
        receipt_keys,
        replace_disk,
        streams,
    )
    from quorate_node.commands import check as commands_check
    from quorate_node.config import ENVIRONMENT_PREFIX, load_config, wants_json
    from quorate_node.errors import SetupError
    from quorate_node.monitoring.logs import start_logging
    from quorate_node.process import check_setup, serve
    from quorate_node.version import VERSION

log = logging.getLogger(__name__)

EXIT_OK = 0
EXIT_INTERNAL = 1
# These are unblocked at startup, since the parent process may have blocked them.
_STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT)

_EPILOG = f"""\
subcommands:
  quorate-node check DIR              verify a data folder and show its contents
  quorate-node health --config FILE   ask a running node whether it is ready
  quorate-node replace --config FILE  mark an empty data folder as a lost disk's replacement
  quorate-node receipt-key ...        export or import the node's receipt key
  quorate-node contents [--of DIR]    summarize a backup or a stopped node's data as JSON
  quorate-node apply                  apply commands to a backup's state, for `quorate restore`
  quorate-node examine DIR...         check whether nodes could start, as JSON

settings: the file, then environment variables ({ENVIRONMENT_PREFIX}LISTEN__CLIENT=...), then flags

exit status:
  0   stopped on SIGTERM or SIGINT
  1   an internal error; report it
  2   wrong usage
  6   a file, certificate or setting is wrong, or the others know this node with another disk (see
      --replace), or its data was moved while it ran; the message says which. Starting it again
      unchanged does not help
  72  it was removed from the cluster: don't start it again
  70  stopped itself because its state may be wrong
  74  its disk refused to write or to sync: full, or failing. What it has acknowledged is there;
      make room, or start it with --replace on another disk
  75  it can't start yet: the clock is not set, a port or the data folder is still in use, a name
      or an address is not there. Start it again in a moment, as after 1, 70 and 74
  76  stopped itself because it was stuck for a minute; start it again
"""


_SUBCOMMANDS = {
    "apply": apply.main,
    "check": commands_check.main,
    "contents": contents.main,
    "examine": examine.main,
    "health": health.main,
    "receipt-key": receipt_keys.main,
    "replace": replace_disk.main,
}


def main(arguments: list[str] | None = None) -> int:
    """Run a node or a subcommand, and return the exit status."""
    streams.prepare()
    try:
        return _run(sys.argv[1:] if arguments is None else arguments)
    finally:
        streams.flush()


def _run(argv: list[str]) -> int:
    """Run the subcommand that the first argument names, or else a node."""
    subcommand = _SUBCOMMANDS.get(argv[0]) if argv else None
    if subcommand is None:
        with queue_output():
            return _run_node(argv)
    try:
        return subcommand(argv[1:])
    except SetupError as error:
        _print_error("%s", error)
        return error.exit_status


def _run_node(argv: list[str]) -> int:
    """Run a node until it stops, or with `--check` only check its setup."""
    args = _parser().parse_args(argv)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, _STOP_SIGNALS)

    # With JSON logs, a fatal error is logged too, so that every line of output is JSON.
    report_error: Callable[..., None] = _print_error
    config = None
    try:
        config = load_config(args.config, _settings_from_flags(args))
        if args.check:
            check_setup(config)
            streams.print_result(f"{args.config}: ok\n")
            return EXIT_OK
        start_logging(config.log_level, config.log_format, config.name)
        if config.log_format == "json":
            report_error = log.critical
        uvloop.run(watched(serve(config, replace=args.replace)))
    except SetupError as error:
        failed_before_logging = config is None and not args.check
        if failed_before_logging and wants_json(args.config, _settings_from_flags(args)):
            start_logging("error", "json", "")
            report_error = log.critical
        report_error("%s", error)
        return error.exit_status
    except Exception as error:
        if os.environ.get("QUORATE_DEBUG"):
            raise
        report_error("internal: %s: %s", type(error).__name__, error)
        return EXIT_INTERNAL
    return EXIT_OK


def _print_error(template: str, *values: object) -> None:
    """Print an error. The arguments are those of `log.critical`, which can take its place."""
    streams.print_error(f"error: {template % values}\n")


def _parser() -> argparse.ArgumentParser:
    description = "Run one node of a Quorate cluster until SIGTERM."
    parser = streams.make_parser("quorate-node", description, _EPILOG)
    parser.add_argument("--config", type=Path, required=True, help="the node's TOML file")
    parser.add_argument("--data-dir", type=Path, help="the folder for the log and snapshots")
    parser.add_argument("--listen-client", metavar="HOST:PORT", help="the address for clients")
    parser.add_argument("--listen-officer", metavar="HOST:PORT", help="the address for officers")
    parser.add_argument("--listen-peer", metavar="HOST:PORT", help="the address for other nodes")
    parser.add_argument("--listen-metrics", metavar="HOST:PORT", help="the address for metrics")
    parser.add_argument("--log-level", choices=["debug", "info", "warning", "error"])
    format_help = "plain text, or one JSON object a line"
    parser.add_argument("--log-format", choices=["text", "json"], help=format_help)
    replace_help = (
        "replace a lost disk: start with an empty data folder, copy everything from the other "
        "nodes, and vote once caught up. Never use this if the old disk may come back"
    )
    parser.add_argument("--replace", action="store_true", help=replace_help)
    check_help = "check the settings, the secret and the certificates, and exit"
    parser.add_argument("--check", action="store_true", help=check_help)
    parser.add_argument("--version", action="version", version=f"quorate-node {VERSION}")
    return parser


def _settings_from_flags(args: argparse.Namespace) -> dict[str, Any]:
    """Return the settings that flags have given, nested like the configuration file."""
    listen = {
        "client": args.listen_client,
        "officer": args.listen_officer,
        "peer": args.listen_peer,
        "metrics": args.listen_metrics,
    }
    # A flag's path is relative to the working directory, not to the configuration file.
    data_dir = None if args.data_dir is None else args.data_dir.absolute()
    flags = {
        "data_dir": data_dir,
        "log_level": args.log_level,
        "log_format": args.log_format,
        "listen": {key: value for key, value in listen.items() if value is not None},
    }
    return {key: value for key, value in flags.items() if value}


if __name__ == "__main__":
    sys.exit(main())
