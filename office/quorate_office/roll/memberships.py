"""Finds people whom a member list has once for each of their memberships, or their flats."""

from collections.abc import Sequence

from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_counting.formats.table import Row, fold, heading_key
from quorate_counting.vocabulary import in_order
from quorate_office.roll.columns import Columns
from quorate_office.roll.findings import Finding, note
from quorate_proto.signing.confusables import tidy

_PERSONAL = tuple(map(heading_key, in_order("import.person")))
"""Headings of values that all of a person's memberships share, and that namesakes do not."""
_MAX_NAMESAKES = 100


def rows_by_owner(
    header: Row, rows: Sequence[Row], columns: Columns, *, has_namesakes: bool
) -> tuple[list[list[Row]], list[Finding]]:
    """Return the rows in groups whose weights can be added up, and why others cannot be.

    One owner's rows have one name, and nothing that would let them pass for two people's.
    """
    contact = _contact_column(header)
    email = columns.get("email", ())
    number = columns.get("member number", ())
    weight = columns.get("weight", ())
    alike = [at for name, its in columns.items() if name.endswith(("group", "key")) for at in its]

    def are_one(row: Row, other: Row) -> bool:
        ids, numbers, addresses = (
            {fold(each.text(places)).lstrip("0") for each in (row, other)}
            for places in (contact, number, email)
        )
        if len(ids) == 1 and all(ids):
            return True
        if all(numbers):
            is_shared = len(addresses) == 1 and all(addresses) and not has_namesakes
            return len(numbers) == 1 or (is_shared and not all(ids))
        return len(addresses) == 1 or not all(addresses)

    by_name = dict[str, list[list[Row]]]()
    owners = list[list[Row]]()
    findings = list[Finding]()
    for row in rows:
        known = by_name.setdefault(name, []) if (name := tidy(row.text(columns["name"]))) else []
        same = [each for each in known[:_MAX_NAMESAKES] if are_one(row, each[0])]
        same = [each for each in same if all(are_one(row, it) for it in each[-_MAX_NAMESAKES:])]
        if len(same) != 1:  # with several, the line is reported as a duplicate
            known.append([row])
            owners.append(known[-1])
            continue
        first = same[0][0]
        if row.text(alike) == first.text(alike) and row.text(weight) and first.text(weight):
            same[0].append(row)
            continue
        text = (
            f"{quoted(name)} is also on line {first.line}; to add them up, give both lines a "
            "share and the same group"
        )
        message = Message(text, code="weights-unsummable", name=name, line=first.line)
        findings.append(Finding(row.line, message))
    return owners, findings


def _contact_column(header: Row) -> list[int]:
    keys = list(map(heading_key, header.cells))
    return [keys.index(key) for key in _PERSONAL if key in keys][:1]


def one_row_each(
    header: Row, rows: Sequence[Row], columns: Columns, *, has_namesakes: bool
) -> tuple[list[Row], list[Finding]]:
    """Return the rows without further memberships, and findings on those.

    Rows with one name and one contact id are one person. With only the name and the address to go
    by, they may be parent and child. That is an error unless the officer says `has_namesakes`.
    """
    personal = _contact_column(header)
    email = columns.get("email", ())
    number = columns.get("member number", ())
    group = columns.get("group", ())
    seen = dict[tuple[str, str], Row]()
    kept = list[Row]()
    findings = list[Finding]()
    for row in rows:
        name = row.text(columns["name"])
        contact = row.text(personal)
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
