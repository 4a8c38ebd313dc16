"""Finds people whom a member list has once for each of their memberships."""

from collections.abc import Sequence

from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_counting.formats.table import Row, fold, heading_key
from quorate_office.roll.columns import Columns
from quorate_office.roll.findings import Finding, note

_PERSONAL = (
    *("contactid", "personid", "individualid", "constituentid", "userid", "kontaktid"),
    *("dateofbirth", "birthdate", "dob", "geburtsdatum"),
)
"""Headings of values that all of a person's memberships share, and that namesakes do not."""


def one_row_each(
    header: Row, rows: Sequence[Row], columns: Columns, *, has_namesakes: bool
) -> tuple[list[Row], list[Finding]]:
    """Return the rows without further memberships, and findings on those.

    Rows with one name and one contact id are one person. With only the name and the address to go
    by, they may be parent and child. That is an error unless the officer says `has_namesakes`.
    """
    keys = list(map(heading_key, header.cells))
    personal = [keys.index(key) for key in _PERSONAL if key in keys][:1]
    email, number = columns.get("email", ()), columns.get("member number", ())
    group = columns.get("group", ())
    seen, kept, findings = dict[tuple[str, str], Row](), list[Row](), list[Finding]()
    for row in rows:
        name, contact = row.text(columns["name"]), row.text(personal)
        mark = contact or (row.text(email) if row.text(number) and not has_namesakes else "")
        first = seen.setdefault((fold(name), fold(mark)), row) if name and mark else row
        if first is row or (not contact and row.text(number) == first.text(number)):
            kept.append(row)  # a line that is simply repeated is reported with other duplicates
        elif contact and row.text(group) == first.text(group) and "weight" not in columns:
            message = Message(
                f"{quoted(name)} has another membership on line {first.line}, and gets one ballot; "
                "this line is skipped",
                code="membership-skipped",
                name=name,
                line=first.line,
            )
            findings.append(note(row.line, message))
        else:
            option = "" if contact else ", or add --number-namesakes"
            message = Message(
                f"{quoted(name)} seems to have another membership on line {first.line}, and would "
                "get two ballots; keep one line, with the right group and weight; for two people, "
                f"make the names differ{option}",
                code="membership-repeated",
                name=name,
                line=first.line,
            )
            findings.append(Finding(row.line, message))
    return kept, findings
