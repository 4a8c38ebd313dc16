"""Documents in the store, and their files. Everything here raises LocalError.

A *document* is a value that is read and replaced as a whole, such as the settings. Its name is the
path that earlier releases gave its file, in the officer's folder. It is *carried* if people edit
that file or pass it on. To *take up* a file is to copy its content into the store.

Rule 1. A file that exists is the document: the store takes it up, and a change rewrites it. So an
        old folder opens as it is, and keeps its files.
Rule 2. A carried document always has a file, and deleting that deletes the document. The others
        get no file that they do not have already. In a shared folder, a deleted file comes back.
Rule 3. Opening keys match no pattern, and symbolic links are not taken up. So no key enters.
"""

import tomllib
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path

from quorate_client import LocalError
from quorate_client.files.io import read_file, write_file, writing
from quorate_common.files.parsing import decode_text
from quorate_common.files.writing import PRIVATE
from quorate_office.store.database import Store
from quorate_office.store.schema.documents import ELECTION_FILES, MAX_DOCUMENT_BYTES
from quorate_office.store.schema.table import Table, is_document


class Documents:
    """One table of documents. To read and then change one, hold a transaction of `store`."""

    def __init__(self, store: Store, table: Table) -> None:
        self.store = store
        self._table = table

    def get(self, name: str) -> bytes | None:
        """Return a document, if there is one."""
        content = self._current(name)
        if content == self._stored(name) or self._path(name).is_symlink():
            return content
        is_shared = self.store.is_shared
        # Reading must work without the cluster. The file is then taken up by a later read.
        tolerated = (LocalError,) if is_shared else ()
        with suppress(*tolerated), self.store.transaction(sync=is_shared, derived=True):
            content = self._current(name)  # again, since a writer may have been half done
            if content is None and is_shared:  # rule 2: the deleted file comes back
                content = self._stored(name)
                if content is not None:
                    write_file(self._path(name), content)
            self._store(name, content)
        return content

    def put(self, name: str, content: bytes, *, mode: int | None = PRIVATE) -> None:
        """Add or replace a document. `mode` is that of its file."""
        with self.store.transaction():
            self._store(name, content)
            if self._table.is_carried or self._path(name).exists():
                self._undo_on_failure(name)
                write_file(self._path(name), content, mode=mode)

    def delete(self, name: str) -> None:
        """Delete a document and its file, if there are any."""
        with self.store.transaction(), writing(self._path(name)):
            self._store(name, None)
            self._undo_on_failure(name)
            self._path(name).unlink(missing_ok=True)

    def names(self) -> list[str]:
        """Return the documents' names, in order."""
        table = self._table
        paths = _matching_files(self.store.folder, table)
        names = {name for name, path in paths if path.is_file()}
        if not table.is_carried:
            names.update(name for (name,) in self.store.query(f"SELECT name FROM {table.name}"))  # noqa: S608
        return sorted(name for name in names if is_document(table, name))

    def refresh(self) -> None:
        """Take up the changes to the files of all stored documents."""
        for (name,) in self.store.query(f"SELECT name FROM {self._table.name}"):  # noqa: S608
            self.get(name)

    def _undo_on_failure(self, name: str) -> None:
        """Remember a file's content, since the cluster may still refuse the change that it gets."""
        if self.store.is_shared:
            path = self._path(name)
            before = read_file(path, limit=MAX_DOCUMENT_BYTES) if path.exists() else None
            self.store.on_failure(partial(_restore_file, path, before))

    def _path(self, name: str) -> Path:
        return self.store.folder / name

    def _current(self, name: str) -> bytes | None:
        """Return the document's valid content: its file's, or else the store's (rules 1 and 2)."""
        if self._path(name).exists():
            return read_file(self._path(name), limit=MAX_DOCUMENT_BYTES)
        return None if self._table.is_carried else self._stored(name)

    def _stored(self, name: str) -> bytes | None:
        rows = self.store.query(f"SELECT content FROM {self._table.name} WHERE name = ?", (name,))  # noqa: S608
        return rows[0][0] if rows else None

    def _store(self, name: str, content: bytes | None) -> None:
        if content is None:
            self.store.query(f"DELETE FROM {self._table.name} WHERE name = ?", (name,))  # noqa: S608
        else:
            self.store.query(f"REPLACE INTO {self._table.name} VALUES (?, ?)", (name, content))  # noqa: S608


def _restore_file(path: Path, content: bytes | None) -> None:
    if content is None:
        path.unlink(missing_ok=True)
    else:
        write_file(path, content, mode=None if path.exists() else PRIVATE)


def _matching_files(folder: Path, table: Table) -> Iterator[tuple[str, Path]]:
    """Yield the paths that match a table's patterns, each after its name as a document."""
    for pattern in table.files:
        for path in folder.glob(pattern):
            yield path.relative_to(folder).as_posix(), path


def take_up_files(store: Store, tables: Iterable[Table]) -> None:
    """Take up some tables' files. Of new election files, only those of sealed elections."""
    for table in tables:
        documents = Documents(store, table)
        if table.is_carried:
            documents.refresh()
        for name, path in _matching_files(store.folder, table):
            if not is_document(table, name) or not path.is_file():
                continue
            if path.resolve() != store.folder.resolve() / name:  # it is behind a link (rule 3)
                continue
            with suppress(LocalError):  # it is too large, or was deleted meanwhile
                if table != ELECTION_FILES or is_sealed(read_file(path, limit=MAX_DOCUMENT_BYTES)):
                    documents.get(name)


def is_sealed(election_file: bytes) -> bool | None:
    """Return whether a file is a sealed election's, or None if it cannot be parsed."""
    with suppress(ValueError, RecursionError):
        table = tomllib.loads(decode_text(election_file))
        return "trustees" in table or "key_holder" in table
    return None
