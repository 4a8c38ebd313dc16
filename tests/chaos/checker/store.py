"""The officers' store, in the cluster and in restored copies. See `support.clubs.store_desks`."""

from collections.abc import Iterator

from chaos.full_records import FullRun
from quorate_operations.chaos.run.records import Violation
from support.clubs.store_desks import violations


def check_store(run: FullRun) -> Iterator[Violation]:
    """Compare what the desks were told with what every node has in the end."""
    yield from (Violation(*found) for found in violations(run.store_calls, run.stores))
    for copy in run.copies:
        if copy.store is not None:
            before = [call for call in run.store_calls if call.end_s < copy.backup.began_s]
            yield from (Violation(*found) for found in violations(before, {copy.name: copy.store}))
