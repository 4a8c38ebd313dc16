"""Locks and conflicts among the desks of a shared store. See `replication.leases`."""

import os
from collections.abc import Callable, Generator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import TypeVar

from quorate_client.files.io import write_error
from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_office.folder.exclusive import exclusively
from quorate_office.store.database import Store
from quorate_office.store.replication.connection import connection_of
from quorate_office.store.replication.errors import StoreConflictError
from quorate_office.store.replication.leases import Lease, holding, is_held_elsewhere
from quorate_office.store.replication.office_key import load_key

T = TypeVar("T")
_ATTEMPTS = 5
LEASE_S = 6.0
"""After the loss of a desk, the others wait this long for its locks."""


@contextmanager
def lease(
    folder: Path, name: str, *, timeout_s: float = 0.0, duration_s: float = LEASE_S
) -> Generator[Lease | None]:
    """Keep other desks out, and read their changes. Yields None if one of them has the lease.

    It fences the transactions of this context. A folder that is not shared always gets it. Raises
    LocalError.
    """
    if load_key(folder) is None:
        yield Lease()
        return
    with ExitStack() as stack:
        try:  # only one process of this folder may ask the cluster: see rule 1 of `leases`
            stack.enter_context(exclusively(folder / f".{name}.lease.lock", timeout_s))
        except TimeoutError:
            held = None
        except OSError as error:
            raise write_error(folder, error) from error
        else:
            held = stack.enter_context(holding(connection_of(folder), name, timeout_s, duration_s))
        if held is not None:
            with Store(folder, create=False, catch_up=False) as store:
                store.catch_up()
        yield held


def is_leased_elsewhere(folder: Path, name: str) -> bool:
    """Return whether another desk had a lease when this process last read the cluster."""
    return is_held_elsewhere(connection_of(folder), name)


def is_shared(folder: Path) -> bool:
    """Return whether a folder's store is a copy of the cluster's."""
    return os.path.exists(folder / KEY_FILE)  # noqa: PTH110 - this one never raises


def retrying(work: Callable[[], T]) -> T:
    """Return the result of `work`, which runs again after a conflict with another desk."""
    for _ in range(_ATTEMPTS - 1):
        with suppress(StoreConflictError):
            return work()
    return work()
