"""The accounts of a hosted desk, as two documents in its store. They hold no secret.

The desk and `quorate desk invite` both change them. Each change reads them, applies itself and
replaces them in one transaction, so an invitation cannot be used twice.

Earlier releases know no roles: they give every account in FILE_NAME all rights, and drop the fields
that they do not know. So that file has only administrators. ROLES_FILE has the other officers, and
the events and links that earlier releases lack.

Signing in and out must work while a shared store cannot be changed. Such a change is *noted*: it
holds in this process at once, and is saved with the next transaction that succeeds.
"""

from collections.abc import Callable, Generator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from threading import Lock
from typing import NamedTuple

from pydantic import TypeAdapter, ValidationError

from quorate_client.errors import LocalError
from quorate_office.accounts.model import LINK_EVENTS, Accounts, EventKind
from quorate_office.folder.pins import FolderDisplacedError
from quorate_office.store.database import Store
from quorate_office.store.documents import Documents
from quorate_office.store.replication.errors import (
    StoreConflictError,
    StoreOutcomeUnknownError,
    StoreUnavailableError,
)
from quorate_office.store.schema.documents import ACCOUNTS

FILE_NAME = "officers.json"
ROLES_FILE = "officer-roles.json"
_CODEC = TypeAdapter(Accounts)
_NEWER_EVENTS = LINK_EVENTS.union(
    (EventKind.ROLE_CHANGED, EventKind.PROVIDER_SAVED, EventKind.PROVIDER_REMOVED)
)


Change = Callable[[Accounts], None]
_Contents = dict[str, bytes | None]
"""The two documents by name. A missing one is None."""


class _Snapshot(NamedTuple):
    """Parsed accounts, with the documents and the noted changes that they were made from."""

    contents: _Contents
    noted: tuple[Change, ...]
    accounts: Accounts


class AccountsUnavailableError(LocalError):
    """The accounts cannot be read or written, or are damaged."""


class AccountStore:
    """The accounts of one folder. Raises AccountsUnavailableError, and a shared store's errors."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._snapshot: _Snapshot | None = None
        self._noted: tuple[Change, ...] = ()
        self._noting = Lock()

    @property
    def has_unsaved(self) -> bool:
        """Whether a noted change waits for a transaction."""
        return bool(self._noted)

    def note(self, change: Change) -> None:
        """Apply a change without a transaction. It must be safe to repeat, and must not raise."""
        with self._noting:
            self._noted += (change,)

    def current(self) -> Accounts:
        """Return the accounts as they are now, for reading only."""
        # Take the noted changes before the documents: a commit in between would move one from
        # here to there, and it must not be missed in both.
        noted = self._noted
        with _reporting_unavailable(), Store(self._folder, create=False) as store:
            contents = _read(Documents(store, ACCOUNTS))
            snapshot = self._snapshot
            if snapshot is not None and snapshot.contents == contents and snapshot.noted == noted:
                return snapshot.accounts
            accounts = self._parse(store, contents)
            for change in noted:
                change(accounts)
            self._snapshot = _Snapshot(contents, noted, accounts)
        return accounts

    @contextmanager
    def changing(self) -> Generator[Accounts]:
        """Yield the accounts, and save them unless the block raises."""
        # The transaction spans the caller's block, but the caller's errors must pass unchanged.
        with ExitStack() as stack:
            with _reporting_unavailable():
                store = stack.enter_context(Store(self._folder))
                documents = Documents(store, ACCOUNTS)
                stack.enter_context(store.transaction())
                before = _read(documents)
                accounts = self._parse(store, before)
            noted = self._noted
            for change in noted:
                change(accounts)
            yield accounts
            with _reporting_unavailable(), stack.pop_all():  # Leaving this block commits.
                _write(documents, accounts, before)
        with self._noting:
            self._noted = tuple(change for change in self._noted if change not in noted)

    def _parse(self, store: Store, contents: _Contents) -> Accounts:
        """Join the two documents. This reverses `_split`."""
        accounts = self._parse_one(store, FILE_NAME, contents[FILE_NAME])
        newer = self._parse_one(store, ROLES_FILE, contents[ROLES_FILE])
        accounts.officers += newer.officers
        accounts.invitations += newer.invitations
        accounts.events = sorted(accounts.events + newer.events, key=lambda event: event.at)
        accounts.projector_links = newer.projector_links
        return accounts

    def _parse_one(self, store: Store, name: str, content: bytes | None) -> Accounts:
        try:
            return Accounts() if content is None else _CODEC.validate_json(content)
        except ValidationError:
            path = self._folder / name
            # Drop the store's copy, so that deleting or replacing the file repairs the damage.
            if path.exists():
                store.query(f"DELETE FROM {ACCOUNTS.name} WHERE name = ?", (name,))  # noqa: S608
            raise LocalError(
                f"{path}: is damaged; take it from a backup, or delete it and invite the officers"
                " again"
            ) from None


def _read(documents: Documents) -> _Contents:
    """Return both documents, from the same state of the store."""
    while True:
        contents = {name: documents.get(name) for name in (FILE_NAME, ROLES_FILE)}
        if documents.get(FILE_NAME) == contents[FILE_NAME]:  # No change came between the two.
            return contents


def _write(documents: Documents, accounts: Accounts, before: _Contents) -> None:
    """Save the documents that have changed. An empty one is not created."""
    for name, part in _split(accounts).items():
        if not before[name] and part == Accounts():
            continue
        content = _CODEC.dump_json(part, indent=1) + b"\n"
        if content != before[name]:
            documents.put(name, content)


def _split(accounts: Accounts) -> dict[str, Accounts]:
    """Divide the accounts into the two documents, and return those by name."""
    released = replace(accounts, officers=[], invitations=[], events=[], projector_links=[])
    newer = Accounts(projector_links=accounts.projector_links)
    for officer in accounts.officers:
        part = released if officer.rights.is_administrator else newer
        part.officers.append(officer)
    for invitation in accounts.invitations:
        part = released if invitation.rights.is_administrator else newer
        part.invitations.append(invitation)
    for event in accounts.events:
        part = newer if event.kind in _NEWER_EVENTS else released
        part.events.append(event)
    return {FILE_NAME: released, ROLES_FILE: newer}


@contextmanager
def _reporting_unavailable() -> Generator[None]:
    """Turn a LocalError into AccountsUnavailableError. Those with own pages keep their type."""
    try:
        yield
    except (
        FolderDisplacedError,
        StoreConflictError,
        StoreOutcomeUnknownError,
        StoreUnavailableError,
    ):
        raise
    except LocalError as error:
        raise AccountsUnavailableError(*error.args) from error
