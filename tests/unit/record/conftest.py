"""Fixtures for the records in `tests/support/trust`."""

from collections.abc import Callable
from functools import cache
from pathlib import Path

import pytest

from quorate_record.audit.audit import audit
from quorate_record.audit.reader import Record
from quorate_record.formats import archive
from support import trust

_RECORDS = Path(trust.__file__).parent / "records"


@cache
def _read_files(name: str) -> dict[str, bytes]:
    written = trust.record() if name == "tiny" else (_RECORDS / f"{name}.qrecord").read_bytes()
    return archive.read(written)


@cache
def _audit(name: str) -> Record:
    report, record = audit(_read_files(name))
    assert report.is_good
    assert record is not None
    return record


@pytest.fixture(scope="session")
def stored_record() -> Callable[[str], dict[str, bytes]]:
    """Return a function that gives the files of "tiny", or of a record in `records/`."""
    return lambda name: dict(_read_files(name))


@pytest.fixture(scope="session")
def audited_record() -> Callable[[str], Record]:
    """Like `stored_record`, for the parsed record. Tests share it: change it only by `replace`."""
    return _audit
