"""Passes a command's choice of cluster to the shared stores that it opens.

It is apart from `sharing`, so that a command can import it without loading the store.
"""

from collections.abc import Callable, Generator
from contextlib import contextmanager
from contextvars import ContextVar

from quorate_client import Profile

KEY_FILE = "office.key"
"""A folder that has it is shared."""
Loader = Callable[[], Profile | None]
_loader = ContextVar[Loader | None]("cluster", default=None)


@contextmanager
def using_cluster(load: Loader) -> Generator[None]:
    """Reach the cluster by the profile that `load` returns, if that has a registrar.

    Otherwise a folder's `office.key` names the cluster.
    """
    token = _loader.set(load)
    try:
        yield
    finally:
        _loader.reset(token)


def chosen_cluster() -> Loader | None:
    """Return the loader that `using_cluster` has set in this context, if any."""
    return _loader.get()
