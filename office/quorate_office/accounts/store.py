"""The accounts of a hosted desk, as two documents in its store. They hold no secret.

The desk and `quorate desk invite` both change them. Each change reads them, applies itself and
replaces them in one transaction, so an invitation cannot be used twice.

Earlier releases know no roles: they give every account in FILE_NAME all rights, and drop the fields
that they do not know. So that has only administrators, and ROLES_FILE has whatever is newer.

Signing in and out must work while a shared store cannot be changed. Such a change is *noted*: it
holds in this process at once, and is saved with the next transaction that succeeds.
"""

from collections.abc import Callable, Generator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from threading import Lock

from pydantic import TypeAdapter, ValidationError

from quorate_client.errors import LocalError
from quorate_office.accounts.model import LINK_EVENTS, Accounts, EventKind
from quorate_office.store.database import Store
from quorate_office.store.released import Documents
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


class AccountsUnavailableError(LocalError):
    """The accounts cannot be read or written, or are damaged."""


class AccountStore:
    """The accounts of one folder. Raises AccountsUnavailableError, and a shared store's errors."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._cached: tuple[object, Accounts] = None, Accounts()
        self._noted: tuple[Callable[[Accounts], None], ...] = ()
        self._noting = Lock()

    @property
    def has_unsaved(self) -> bool:
        """Whether a noted change waits for a transaction."""
        return bool(self._noted)

    def note(self, change: Callable[[Accounts], None]) -> None:
        """Apply a change without a transaction. It must be safe to repeat, and must not raise."""
        with self._noting:
            self._noted += (change,)

    def current(self) -> Accounts:
        """Return the accounts as they are now, for reading only."""
        noted = self._noted  # first: it is emptied after a commit
        with _unavailable(), Store(self._folder, create=False) as store:
            content = _read(Documents(store, ACCOUNTS))
            cached = self._cached
            if (content, noted) != cached[0]:
                accounts = self._parse(store, content)
                for change in noted:
                    change(accounts)
                cached = self._cached = (content, noted), accounts
        return cached[1]

    @contextmanager
    def changing(self) -> Generator[Accounts]:
        """Yield the accounts, and save them unless the block raises."""
        with ExitStack() as stack:
            with _unavailable():
                documents = Documents(stack.enter_context(Store(self._folder)), ACCOUNTS)
                stack.enter_context(documents.store.transaction())
                before = _read(documents)
                accounts = self._parse(documents.store, before)
            for change in (noted := self._noted):
                change(accounts)
            yield accounts
            with _unavailable(), stack.pop_all():
                for name, part in _split(accounts).items():
                    after = _CODEC.dump_json(part, indent=1) + b"\n"
                    if after != before[name] and (before[name] or part != Accounts()):
                        documents.put(name, after)
        with self._noting:
            self._noted = tuple(each for each in self._noted if each not in noted)

    def _parse(self, store: Store, contents: dict[str, bytes | None]) -> Accounts:
        accounts, newer = (self._parse_one(store, *each) for each in contents.items())
        accounts.officers += newer.officers
        accounts.invitations += newer.invitations
        accounts.events = sorted(accounts.events + newer.events, key=lambda each: each.at)
        accounts.projector_links = newer.projector_links
        return accounts

    def _parse_one(self, store: Store, name: str, content: bytes | None) -> Accounts:
        try:
            return Accounts() if content is None else _CODEC.validate_json(content)
        except ValidationError:
            path = self._folder / name
            if path.exists():  # so that the damage goes with the file
                store.query(f"DELETE FROM {ACCOUNTS.name} WHERE name = ?", (name,))  # noqa: S608
            raise LocalError(
                f"{path}: is damaged; take it from a backup, or delete it and invite the officers"
                " again"
            ) from None


def _read(documents: Documents) -> dict[str, bytes | None]:
    """Return both documents. Reading again shows that no change came between them."""
    found = {name: documents.get(name) for name in (FILE_NAME, ROLES_FILE)}
    return found if documents.get(FILE_NAME) == found[FILE_NAME] else _read(documents)


def _split(accounts: Accounts) -> dict[str, Accounts]:
    """Return what each document has."""
    newer = Accounts(
        officers=[each for each in accounts.officers if not each.rights.is_administrator],
        invitations=[each for each in accounts.invitations if not each.rights.is_administrator],
        events=[each for each in accounts.events if each.kind in _NEWER_EVENTS],
        projector_links=accounts.projector_links,
    )
    released = replace(
        accounts,
        officers=[each for each in accounts.officers if each.rights.is_administrator],
        invitations=[each for each in accounts.invitations if each.rights.is_administrator],
        events=[each for each in accounts.events if each.kind not in _NEWER_EVENTS],
        projector_links=[],
    )
    return {FILE_NAME: released, ROLES_FILE: newer}


@contextmanager
def _unavailable() -> Generator[None]:
    try:
        yield
    except (StoreConflictError, StoreOutcomeUnknownError, StoreUnavailableError):
        raise
    except LocalError as error:
        raise AccountsUnavailableError(*error.args) from error
