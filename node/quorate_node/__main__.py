"""`quorate-node`: run one node of a cluster, or do one of the other things that one node needs."""

import argparse
import logging
import os
import signal
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import uvloop

from quorate_node.commands import (
    check_folder,
    contents,
    examine,
    health,
    outputs,
    receipt_keys,
    replace_disk,
)
from quorate_node.errors import SetupError
from quorate_node.process import check, serve
from quorate_node.settings.config import ENVIRONMENT_PREFIX, load_config, wants_json
from quorate_node.settings.version import VERSION
from quorate_node.watching.log_lines import start_logging

log = logging.getLogger(__name__)

EXIT_OK, EXIT_INTERNAL = 0, 1
_TO_HEAR = (signal.SIGTERM, signal.SIGINT)  # whatever whoever started it had blocked

_EPILOG = f"""\
other uses:
  quorate-node check DIR              verify a node's data folder, and show what it holds
  quorate-node health --config FILE   ask a node that runs whether it should get ballots now
  quorate-node replace --config FILE  say that its disk was lost, for the next start
  quorate-node receipt-key ...        take its key for receipts out of its data folder, or put it in
  quorate-node contents [--of DIR]    what a backup's state, or a stopped node, holds: JSON
  quorate-node examine DIR...         whether nodes could start from their folders: JSON

settings: the file, then environment variables ({ENVIRONMENT_PREFIX}LISTEN__CLIENT=...), then flags

exit status:
  0   stopped on SIGTERM or SIGINT
  1   an internal error; report it
  2   wrong usage
  6   a file, certificate or setting is wrong, or the others know this node with another disk (see
      --replace); the message says which. Starting it again unchanged does not help
  72  it was removed from the cluster: don't start it again
  70  stopped itself rather than go on with a state that may be wrong
  74  its disk refused to write or to sync: full, or failing. What it has acknowledged is there;
      make room, or start it with --replace on another disk
  75  it can't start yet: the clock is not set, a port or the data folder is still in use, a name
      or an address is not there. Start it again in a moment, as after 1, 70 and 74
"""


_OTHER_USES = {
    "check": check_folder.main,
    "contents": contents.main,
    "examine": examine.main,
    "health": health.main,
    "receipt-key": receipt_keys.main,
    "replace": replace_disk.main,
}


def main(arguments: list[str] | None = None) -> int:
    """Run a node, or do what the first argument names; return the exit status."""
    outputs.secure()
    try:
        return _run(sys.argv[1:] if arguments is None else arguments)
    finally:
        outputs.finish()


def _run(given_arguments: list[str]) -> int:
    other_use = _OTHER_USES.get(given_arguments[0]) if given_arguments else None
    if other_use is not None:
        return other_use(given_arguments[1:])
    given = _parser().parse_args(given_arguments)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, _TO_HEAR)
    complain: Callable[..., None] = _complain
    config = None
    try:
        config = load_config(given.config, _flags(given))
        if given.check:
            check(config)
            outputs.tell(f"{given.config}: ok\n")
            return EXIT_OK
        start_logging(config.log_level, config.log_format, config.name)
        if config.log_format == "json":
            complain = log.critical
        uvloop.run(serve(config, replace=given.replace))
    except SetupError as flaw:
        if config is None and not given.check and wants_json(given.config, _flags(given)):
            start_logging("error", "json", "")
            complain = log.critical
        complain("%s", flaw)
        return flaw.exit_status
    except Exception as flaw:
        if os.environ.get("QUORATE_DEBUG"):
            raise
        complain("internal: %s: %s", type(flaw).__name__, flaw)
        return EXIT_INTERNAL
    return EXIT_OK


def _complain(words: str, *pieces: object) -> None:
    outputs.complain(f"error: {words % pieces}\n")


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="quorate-node",
        description="Run one node of a Quorate cluster until SIGTERM.",
        epilog=_EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--config", type=Path, required=True, help="the node's TOML file")
    parser.add_argument("--data-dir", type=Path, help="where the log and snapshots are kept")
    parser.add_argument("--listen-client", metavar="HOST:PORT", help="where clients connect")
    parser.add_argument("--listen-officer", metavar="HOST:PORT", help="where officers connect")
    parser.add_argument("--listen-peer", metavar="HOST:PORT", help="where other nodes connect")
    parser.add_argument("--listen-metrics", metavar="HOST:PORT", help="where Prometheus asks")
    parser.add_argument("--log-level", choices=["debug", "info", "warning", "error"])
    format_help = "lines for people, or a JSON object each"
    parser.add_argument("--log-format", choices=["text", "json"], help=format_help)
    replace_help = (
        "start on an empty data folder in place of a disk that was lost: the node gets everything "
        "from the others and votes once it has caught up. Never where the old disk may come back"
    )
    parser.add_argument("--replace", action="store_true", help=replace_help)
    check_help = "check the settings, the secret and the certificates, and exit"
    parser.add_argument("--check", action="store_true", help=check_help)
    parser.add_argument("--version", action="version", version=f"quorate-node {VERSION}")
    return parser


def _flags(given: argparse.Namespace) -> dict[str, Any]:
    listen = {
        "client": given.listen_client,
        "officer": given.listen_officer,
        "peer": given.listen_peer,
        "metrics": given.listen_metrics,
    }
    data_dir = given.data_dir and given.data_dir.absolute()  # relative to here, not to the file
    flags = {
        "data_dir": data_dir,
        "log_level": given.log_level,
        "log_format": given.log_format,
        "listen": {key: value for key, value in listen.items() if value is not None},
    }
    return {key: value for key, value in flags.items() if value}


if __name__ == "__main__":
    sys.exit(main())
