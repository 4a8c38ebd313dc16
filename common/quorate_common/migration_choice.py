"""Passes a command's intent to the stores that it opens: only to read, or to migrate in any case.

The rules are in `quorate_office.store.migration`. This module is separate so that every command can
import it without loading the store.
"""

import os
from collections.abc import Generator
from contextlib import contextmanager
from contextvars import ContextVar

OPTION = "--migrate-store"
VARIABLE = "QUORATE_MIGRATE_STORE"
"""The option sets it to 1. So it also reaches a desk, which is a process of its own."""
_is_reading = ContextVar("reading", default=False)


@contextmanager
def only_reading() -> Generator[None]:
    """Open a store of an older version as a copy, even where the caller could also change it."""
    token = _is_reading.set(True)
    try:
        yield
    finally:
        _is_reading.reset(token)


def is_only_reading() -> bool:
    """Return whether this context is within `only_reading`."""
    return _is_reading.get()


@contextmanager
def forcing_migration() -> Generator[None]:
    """Migrate in spite of a hold or an older desk, in this process and those that it starts."""
    was_forced = is_migration_forced()
    os.environ[VARIABLE] = "1"
    try:
        yield
    finally:
        if not was_forced:
            del os.environ[VARIABLE]


def is_migration_forced() -> bool:
    """Return whether the user has asked to migrate in spite of a hold or an older desk."""
    return os.environ.get(VARIABLE) == "1"
