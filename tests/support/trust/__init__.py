"""A small election made by another implementation, and everything that it was made from.

`vectors.json` has keys, seeds and messages (bytes in hex), `tiny.qrecord` its record. Both came
with the protocol: code is held to them, never they to code.
"""

import json
import tarfile
from functools import cache
from pathlib import Path
from typing import Any, cast

_FOLDER = Path(__file__).parent


def vectors() -> dict[str, Any]:
    return cast("dict[str, Any]", json.loads((_FOLDER / "vectors.json").read_text()))


def record() -> bytes:
    """Return the record."""
    return (_FOLDER / "tiny.qrecord").read_bytes()


@cache
def member(name: str) -> bytes:
    """Return a file of the record."""
    with tarfile.open(_FOLDER / "tiny.qrecord") as record:
        file = record.extractfile(name)
        assert file is not None
        return file.read()


def lines(name: str) -> list[bytes]:
    return member(name).splitlines()
