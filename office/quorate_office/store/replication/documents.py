"""What replication does for documents beyond their rows.

Rule 1. The mail account's token command never leaves a desk, and none is taken from another. A desk
        keeps its own for as long as the mail server stays the same.
Rule 2. A received document is also written to its file, if it is carried or has one. A carried file
        that has content of its own is kept as `NAME.replaced`.
Rule 3. The cluster gets the part of the settings that the voting site shows, unencrypted.
"""

import sqlite3
import tomllib
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

import tomli_w

from quorate_client.files.io import read_file, write_file, writing
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_common.files.writing import PRIVATE
from quorate_office.store.schema.documents import (
    MAX_DOCUMENT_BYTES,
    MAX_LOGO_BYTES,
    PUBLIC_SETTINGS,
    SETTINGS,
    SETTINGS_FILE,
)
from quorate_office.store.schema.table import Table, is_document
from quorate_proto.v1.store_pb2 import Branding

_COMMAND = "token_command"


class Received(NamedTuple):
    """A document's content before and after a read of the cluster. None: there is none."""

    table: Table
    name: str
    before: bytes | None
    after: bytes | None


def outgoing(name: str, content: bytes) -> bytes | None:
    """Return a document as other desks get it. None for settings that cannot be parsed."""
    return _with_command(content, "") if name == SETTINGS_FILE else content


def incoming(name: str, content: bytes, before: bytes | None) -> bytes:
    """Return a received document as this desk keeps it."""
    if name != SETTINGS_FILE:
        return content
    own, theirs = (_mail(_parse(each) or {}) for each in (before or b"", content))
    command = own.get(_COMMAND, "") if own.get("server") == theirs.get("server") else ""
    return _with_command(content, command) or b""


def stored(database: sqlite3.Connection, table: Table, name: str) -> bytes | None:
    """Return a document as the store has it."""
    sql = f"SELECT content FROM {table.name} WHERE name = ?"  # noqa: S608
    return next((content for (content,) in database.execute(sql, (name,))), None)


def write(folder: Path, received: Received) -> None:
    """Apply rule 2. Raises LocalError."""
    table, name, before, after = received
    path = folder / name
    if not is_document(table, name) or path.is_symlink():
        return
    found = read_file(path, limit=MAX_DOCUMENT_BYTES) if path.exists() else None
    if found == after or (found is None and not table.is_carried):
        return
    if found is not None and found != before and table.is_carried:
        if before == after:  # it was edited here, and is taken up next
            return
        write_file(path.with_name(f"{path.name}.replaced"), found)
    with writing(path):
        if after is None:
            path.unlink(missing_ok=True)
        else:
            path.parent.mkdir(PRIVATE_FOLDER, exist_ok=True)
            write_file(path, after, mode=PRIVATE if found is None else None)


def public_record(database: sqlite3.Connection) -> bytes:
    """Return the record of rule 3."""
    settings = _parse(stored(database, SETTINGS, SETTINGS_FILE) or b"") or {}
    shown = {name: settings[name] for name in PUBLIC_SETTINGS if name in settings}
    name = str(shown.get("logo"))
    logo = (name != SETTINGS_FILE and stored(database, SETTINGS, name)) or b""
    if not 0 < len(logo) <= MAX_LOGO_BYTES:
        shown["logo"], logo = "", b""
    lacks_mail = not all(map(_mail(settings).get, ("server", "sender")))
    record = Branding(settings=tomli_w.dumps(shown).encode(), logo=logo, lacks_mail=lacks_mail)
    return record.SerializeToString()


def _with_command(content: bytes, command: str) -> bytes | None:
    if (settings := _parse(content)) is None:
        return None
    if not command and _COMMAND.encode() not in content and _COMMAND not in _mail(settings):
        return content
    settings["mail"] = _mail(settings) | {_COMMAND: command}
    return tomli_w.dumps(settings).encode()  # without comments, which may have a command too


def _mail(settings: dict[str, Any]) -> dict[str, Any]:
    return mail if isinstance(mail := settings.get("mail"), dict) else {}


def _parse(content: bytes) -> dict[str, Any] | None:
    with suppress(ValueError, RecursionError):
        return tomllib.loads(content.decode("utf-8-sig"))
    return None
