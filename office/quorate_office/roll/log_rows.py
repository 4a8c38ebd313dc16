"""Reads the log of the roll, or of an electorate, without checking it again.

The nodes have checked each row's form. Audits use `parse_change`, which takes ten times as long.
"""

import json
from collections.abc import Iterable
from typing import Any

LoggedChange = dict[str, Any]
"""The fields of one change, as `quorate_proto.signing.roll` writes them."""


def changes_in(rows: Iterable[bytes]) -> list[LoggedChange]:
    """Return the changes in some rows. A row is a registrar's batch, or a voter's new keys."""
    changes = list[LoggedChange]()
    for row in map(json.loads, rows):
        changes += row.get("acts", [row])
    return changes
