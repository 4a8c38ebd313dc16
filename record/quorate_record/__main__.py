"""Verify a sealed election offline. Needs only Python, `cryptography` and `rfc8785`.

    python record/quorate_record audit board.qrecord --fingerprint UY75-BWHO-...
    python record/quorate_record verify my.ballot --number 100000000007 board.qrecord

The output is the same as that of `quorate audit` and `quorate verify`. The exit status is 0 if this
is the election that you named and nothing is wrong, 1 otherwise, and 2 for a usage error.
"""

import sys
import time
from argparse import ArgumentParser, Namespace, RawDescriptionHelpFormatter
from pathlib import Path

_EXIT_USAGE = 2
_SHA256_BYTES = 32
_CHECKOUT = Path(__file__).resolve().parents[2]


def main(arguments: list[str] | None = None) -> int:
    """Run a command and return its exit status."""
    # Auditors run this from a checkout, without installing any of its packages.
    sys.path[:0] = [
        str(_CHECKOUT / package) for package in ("record", "counting", "proto", "common")
    ]
    args = _build_parser().parse_args(arguments)
    # Titles and names may have characters that the terminal's encoding lacks.
    for stream in (sys.stdout, sys.stderr):
        stream.reconfigure(errors="backslashreplace")  # type: ignore[union-attr]
    try:
        status: int = args.run(args)
    except OSError as error:
        sys.stderr.write(f"error: {error.filename}: {error.strerror}\n")
        return _EXIT_USAGE
    except ValueError as error:
        sys.stderr.write(f"error: {error}\n")
        return _EXIT_USAGE
    except MemoryError:
        sys.stderr.write("error: not enough memory for these files\n")
        return _EXIT_USAGE
    return status


def _run_audit_command(args: Namespace) -> int:
    # These imports need the path that `main` sets.
    from quorate_record import evidence  # noqa: PLC0415
    from quorate_record.audit import report as audit_report  # noqa: PLC0415
    from quorate_record.audit import roll  # noqa: PLC0415
    from quorate_record.audit_request import AuditRequest, audit_files  # noqa: PLC0415
    from quorate_record.formats import archive  # noqa: PLC0415
    from quorate_record.formats.definition import parse_fingerprint  # noqa: PLC0415

    reports = audit_files(
        AuditRequest(
            records=_read_files(args.record, archive.MAX_BYTES),
            e=parse_fingerprint(args.fingerprint) if args.fingerprint else b"",
            ca=_parse_ca_hash(args.ca) if args.ca else b"",
            letters=_read_files(args.roll, roll.MAX_LIST_BYTES),
            evidence=_read_files(args.evidence, evidence.MAX_BYTES),
            receipts=_read_files(args.receipt, evidence.MAX_BYTES),
        )
    )
    now_us = time.time_ns() // 1000
    if args.json:
        sys.stdout.write(audit_report.dump_json(audit_report.all_as_json(reports, now_us)) + "\n")
    else:
        sys.stdout.write(audit_report.all_as_text(reports, now_us))
    return max(map(audit_report.exit_status, reports))


def _run_verify_command(args: Namespace) -> int:
    from quorate_record.audit.audit import audit  # noqa: PLC0415
    from quorate_record.audit.report import dump_json  # noqa: PLC0415
    from quorate_record.formats import archive  # noqa: PLC0415
    from quorate_record.voters.ballot_file import MAX_BYTES, BallotFile  # noqa: PLC0415
    from quorate_record.voters.numbers import parse_voter_number  # noqa: PLC0415
    from quorate_record.voters.verify import verify  # noqa: PLC0415

    ballot = BallotFile.read(_read_file(args.ballot, MAX_BYTES))
    files = archive.read(_read_file(args.record, archive.MAX_BYTES))
    report, record = audit(files, e=ballot.definition.e)
    if record is None:
        raise ValueError(f"{args.record}: nothing can be read in this record")
    verification = verify(ballot, parse_voter_number(args.number), record, report)
    text = dump_json(verification.as_json()) if args.json else "\n".join(verification.lines())
    sys.stdout.write(f"{text}\n")
    return 0 if verification.is_good else 1


def _read_files(paths: list[str], limit: int) -> dict[str, bytes]:
    return {path: _read_file(path, limit) for path in paths}


def _read_file(path: str, limit: int) -> bytes:
    from quorate_common.files.reading import read_bytes  # noqa: PLC0415

    return read_bytes(Path(path), limit)


def _parse_ca_hash(typed: str) -> bytes:
    from quorate_proto.signing.encoding import from_base64  # noqa: PLC0415

    ca_hash = from_base64(typed)
    if len(ca_hash) != _SHA256_BYTES:
        raise ValueError("--ca: 43 characters, as `ca` in an election's definition")
    return ca_hash


def _build_parser() -> ArgumentParser:
    parser = ArgumentParser(
        "quorate_record", description=__doc__, formatter_class=RawDescriptionHelpFormatter
    )
    commands = parser.add_subparsers(required=True, metavar="COMMAND")

    audit = commands.add_parser("audit", help="check every signature, rule and count in a record")
    audit.add_argument("record", nargs="+", help="the record, its copies, or one for each ballot")
    audit.add_argument("--fingerprint", help="the election fingerprint, from a letter or the link")
    audit.add_argument(
        "--ca", metavar="HASH", help="the hash of the CA's key, if you have no fingerprint"
    )
    for option, metavar, help_text in (
        ("--roll", "CSV", "the registrar's list of voters, to compare with the roll"),
        ("--evidence", "FILE", "evidence to check, as `quorate complain` writes it"),
        ("--receipt", "FILE", "the receipt of a ballot that should be on the board"),
    ):
        audit.add_argument(option, metavar=metavar, help=help_text, action="append", default=[])
    audit.set_defaults(run=_run_audit_command)

    verify = commands.add_parser("verify", help="check that your ballot was counted")
    verify.add_argument("ballot", help="the file that `quorate vote` wrote")
    verify.add_argument("--number", required=True, help="your voter number, from your letter")
    verify.add_argument("record", help="the election's record")
    verify.set_defaults(run=_run_verify_command)

    for command in (audit, verify):
        command.add_argument("--json", action="store_true", help="print JSON")
    return parser


if __name__ == "__main__":
    sys.exit(main())
