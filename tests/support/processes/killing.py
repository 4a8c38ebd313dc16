"""Stops an officer's workflow between two of its calls or writes, as a kill would."""

import inspect
from contextlib import suppress
from itertools import count
from pathlib import Path

import pytest

from quorate_client import Client
from quorate_client.files import io
from quorate_office.store.released import Documents
from quorate_record.trustees.session import SigningLog


class Killed(BaseException):
    pass


def is_killed(after, step, *arguments, **options):
    """Run a step, and kill it once it has made `after` calls and writes."""
    calls = [name for name, _ in inspect.getmembers(Client, inspect.isfunction) if name[0] != "_"]
    writes = [(io, "atomic_write"), (Path, "unlink"), (SigningLog, "record_once")]
    writes += [(Documents, "put"), (Documents, "delete")]
    done = count(1)

    def counted(original):
        def run(*arguments, **options):
            result = original(*arguments, **options)
            if next(done) == after:
                raise Killed
            return result

        return run

    with pytest.MonkeyPatch.context() as patch, suppress(Killed):
        for owner, name in (*((Client, name) for name in calls), *writes):
            patch.setattr(owner, name, counted(getattr(owner, name)))
        step(*arguments, **options)
        return False
    return True
