"""Exports an electorate: its codes for a mail merge, its list for auditors, and its result link."""

import csv
import io
from collections.abc import Iterable, Sequence
from contextlib import suppress
from urllib.parse import quote

from quorate_client import LocalError
from quorate_counting.shares import WeightUnit
from quorate_office.roll.code_log import Channel, log_sent
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_table import escape_formulas, format_roll_number
from quorate_office.votes.vote import Vote
from quorate_proto.signing.codes import format_code
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.roll_pb2 import Voter


def format_codes(letters: Iterable[Letter], unit: WeightUnit) -> bytes:
    """Return a CSV file for a mail merge.

    Erasure recognises the file by its columns. Their order keeps it from passing for a code list.
    """
    header = ("name", "display_name", "email", "number", "weight", "code", "salt")
    rows = [
        [
            letter.name,
            letter.display_name,
            letter.email,
            format_roll_number(letter.number),
            str(letter.weight),
            format_code(letter.code) if letter.code else "",
            letter.salt,
        ]
        for letter in letters
    ]
    return _format_csv(header, rows, unit)


def log_export(codes: CodeList, vote: Vote, letters: Iterable[Letter]) -> None:
    """Log that the officer has a file with these codes, and may invite members by other means."""
    if vote.with_siblings.is_running or vote.meeting:
        with suppress(LocalError):  # a read-only folder still gives codes
            log_sent(codes.store, vote.whole, Channel.EXPORTED, letters)


def format_for_auditors(entries: Iterable[Voter], unit: WeightUnit) -> bytes:
    """Return the CSV file that `quorate audit --roll` compares with a record's electorate."""
    rows = [
        [format_roll_number(entry.number), entry.name, entry.salt.hex(), str(entry.weight or 1)]
        for entry in entries
    ]
    return _format_csv(("number", "name", "salt", "weight"), rows, unit)


def read_link(site: str, name: str, read_token: bytes) -> str:
    """Return the link to a result. Browsers do not send the fragment, which has the token."""
    fragment = f"#t={to_base64(read_token)}" if read_token else ""
    return f"{site.rstrip('/')}/result?name={quote(name, safe='')}{fragment}"


def _format_csv(header: Sequence[str], rows: list[list[str]], unit: WeightUnit) -> bytes:
    """Return a CSV file. It gets a last column `share` if the weights stand for shares."""
    weight_column = header.index("weight")
    if unit and any(row[weight_column] != "1" for row in rows):  # in a vote by heads, all are 1
        header = [*header, "share"]
        rows = [[*row, unit.format(int(row[weight_column]))] for row in rows]
    content = io.StringIO()
    writer = csv.writer(content)
    writer.writerow(header)
    writer.writerows(map(escape_formulas, rows))
    return content.getvalue().encode("utf-8-sig")  # Excel looks for the byte order mark
