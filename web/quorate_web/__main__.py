"""`quorate-web`: run one web server."""

import argparse
import logging
import os
import sys
from collections.abc import Callable
from pathlib import Path

from quorate_common.system import LINUX, exit_for_lack_of_linux

if not LINUX:
    exit_for_lack_of_linux("quorate-web")

from quorate_client import LocalError, Profile
from quorate_common.logs import make_formatter
from quorate_common.memory import reuse_freed_memory
from quorate_common.output_queue import queue_output
from quorate_common.process import prepare_process
from quorate_web.server.settings import Settings, load_settings
from quorate_web.server.tls_reload import load_certificate
from quorate_web.site.server import TemporaryListenError, run

log = logging.getLogger(__name__)

EXIT_OK = 0
EXIT_INTERNAL = 1

_EPILOG = """\
settings: see docs/reference/configuration.md; a new file needs only this line

  cluster = "cluster.toml"

exit status:
  0   stopped on SIGTERM or SIGINT
  1   an internal error; report it
  2   wrong usage
  6   a file, certificate or setting is wrong; the message says which. Starting it again unchanged
      does not help
  75  it can't start yet: its port is in use, or its address not there. Start it again in a moment
  76  stopped itself because it was stuck for a minute; start it again
"""


def main(arguments: list[str] | None = None) -> int:
    """Run `quorate-web`; return its exit status."""
    args = _parser().parse_args(arguments)
    with queue_output():
        return _run(args)


def _run(args: argparse.Namespace) -> int:
    report: Callable[..., None] = _print_error
    try:
        settings = load_settings(
            args.config,
            listen=args.listen,
            desk_folder=args.desk_folder,
            portal_url=args.portal_url,
            portal_upstream=args.portal_upstream,
        )
        if args.check:
            load_certificate(settings)
            Profile.load(settings.cluster)
            print(f"{args.config}: ok")  # noqa: T201 - it is for people
            return EXIT_OK
        _start_logging(settings)
        prepare_process()
        reuse_freed_memory()  # uvloop reserves 256 KiB for each TLS connection, and uses little
        if settings.log_format == "json":  # From here on, every line on stderr must be JSON.
            report = log.critical
        run(settings)
    except LocalError as error:
        report("%s", error)
        return error.exit_code if isinstance(error, TemporaryListenError) else LocalError.exit_code
    except Exception as error:
        if os.environ.get("QUORATE_DEBUG"):
            raise
        report("internal: %s: %s", type(error).__name__, error)
        return EXIT_INTERNAL
    return EXIT_OK


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="quorate-web",
        description="Serve the pages on which voters fill in their ballots, until SIGTERM.",
        epilog=_EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--config", required=True, type=Path, metavar="FILE", help="web.toml")
    parser.add_argument(
        "--listen", metavar="HOST:PORT", help="listen here instead of at the address in the file"
    )
    parser.add_argument(
        "--desk-folder",
        type=Path,
        metavar="DIR",
        help="show the organisation that this desk has set",
    )
    parser.add_argument(
        "--portal-url", default="", metavar="URL", help="link to this portal of a hosted desk"
    )
    parser.add_argument(
        "--portal-upstream",
        default="",
        metavar="HOST:PORT",
        help="serve at /portal the portal that listens there",
    )
    check_help = "check the settings, the cluster's file and the certificate, and exit"
    parser.add_argument("--check", action="store_true", help=check_help)
    return parser


def _start_logging(settings: Settings) -> None:
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(make_formatter(settings.log_format, {"entrance": settings.listen}))
    # Our formats show no thread, process or source line, and each request is logged. So skip
    # looking them up: see "Optimization" in Python's Logging HOWTO.
    logging.logThreads = False
    logging.logProcesses = False
    logging.logMultiprocessing = False
    logging._srcfile = None  # noqa: SLF001
    logging.basicConfig(level=logging.INFO, handlers=[handler])
    for noisy in ("asyncio", "grpc", "uvicorn"):  # they log every malformed request
        logging.getLogger(noisy).setLevel(logging.ERROR)


def _print_error(template: str, *values: object) -> None:
    print(f"error: {template % values}", file=sys.stderr)  # noqa: T201 - it is for people


if __name__ == "__main__":
    sys.exit(main())
