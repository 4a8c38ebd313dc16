"""The documents of meetings and elections, from format 10 on. The files lie beside the log.

`commands/documents.py` has the rules.
"""

from collections.abc import Iterator
from typing import NamedTuple

from quorate_proto.internal import snapshot_pb2 as pb


class Document(NamedTuple):
    """One document. `name` is that of a meeting, an agenda item, an election, a set or a draft."""

    name: str
    file_name: str
    sha256: bytes
    size: int
    attached_us: int
    withdrawn_us: int = 0
    is_deleted: bool = False
    """Whether its file went with the ballots."""

    @property
    def has_file(self) -> bool:
        """Whether the nodes keep and serve its file."""
        return not self.withdrawn_us and not self.is_deleted

    def save(self) -> pb.DocumentState:
        """Return its snapshot record."""
        return pb.DocumentState(**self._asdict())

    @classmethod
    def load(cls, record: pb.DocumentState) -> "Document":
        """Restore it from a snapshot."""
        return cls(*(getattr(record, field) for field in cls._fields))


class Documents:
    """All documents, by name. Those of one name are in the order in which they were added."""

    def __init__(self) -> None:
        self._by_name: dict[str, list[Document]] = {}

    def __iter__(self) -> Iterator[Document]:
        for name in sorted(self._by_name):
            yield from self._by_name[name]

    def of(self, *names: str) -> list[Document]:
        """Return the documents of these names."""
        return [document for name in names for document in self._by_name.get(name, ())]

    def add(self, document: Document) -> None:
        """Add a document after the others of its name."""
        self._by_name.setdefault(document.name, []).append(document)

    def withdraw(self, document: Document, now_us: int) -> None:
        """Mark a document as withdrawn."""
        documents = self._by_name[document.name]
        documents[documents.index(document)] = document._replace(withdrawn_us=now_us)

    def discard(self, document: Document) -> None:
        """Remove a document without a trace."""
        self._by_name[document.name].remove(document)
        if not self._by_name[document.name]:
            del self._by_name[document.name]

    def remove(self, *names: str) -> list[Document]:
        """Remove and return the documents of these names."""
        return [document for name in names for document in self._by_name.pop(name, ())]

    def delete_files(self, *names: str) -> None:
        """Give up the files of these names. Their entries stay, for the minutes."""
        for document in self.remove(*names):
            self.add(document._replace(is_deleted=True))
