"""What officers hand on: an electorate's codes, its list for auditors, and the link to read it."""

import csv
import io
from collections.abc import Iterable, Sequence
from urllib.parse import quote

from quorate_counting.shares import WeightUnit
from quorate_office.roll.credentials import Letter
from quorate_office.roll.csv_table import escape_formulas, format_roll_number
from quorate_proto.signing.codes import format_code
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.roll_pb2 import Voter


def format_codes(letters: Iterable[Letter], unit: WeightUnit) -> bytes:
    """Return a CSV file for a mail merge. Erasure knows it, and it passes for no code list."""
    rows = (
        (
            each.name,
            each.display_name,
            each.email,
            format_roll_number(each.number),
            str(each.weight),
            each.code and format_code(each.code),
            each.salt,
        )
        for each in letters
    )
    return _format(
        ("name", "display_name", "email", "number", "weight", "code", "salt"), rows, unit
    )


def format_for_auditors(entries: Iterable[Voter], unit: WeightUnit) -> bytes:
    """Return the CSV file that `quorate audit --roll` compares with a record's electorate."""
    rows = (
        (format_roll_number(each.number), each.name, each.salt.hex(), str(each.weight or 1))
        for each in entries
    )
    return _format(("number", "name", "salt", "weight"), rows, unit)


def read_link(site: str, name: str, read_token: bytes) -> str:
    """Return the link to a result. Browsers do not send the fragment, which has the token."""
    fragment = f"#t={to_base64(read_token)}" if read_token else ""
    return f"{site.rstrip('/')}/result?name={quote(name, safe='')}{fragment}"


def _format(header: Sequence[str], rows: Iterable[Sequence[str]], unit: WeightUnit) -> bytes:
    """Return a CSV file. Its last column is `share`, if the weights stand for shares."""
    content = io.StringIO()
    table = [[*row] for row in rows]
    at = header.index("weight")
    if unit and any(row[at] != "1" for row in table):  # in a vote by heads, all are 1
        header = [*header, "share"]
        table = [[*row, unit.format(int(row[at]))] for row in table]
    csv.writer(content).writerows([header, *map(escape_formulas, table)])
    return content.getvalue().encode("utf-8-sig")  # Excel looks for the byte order mark
