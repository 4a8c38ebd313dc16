"""The accounts of a hosted desk, as one document in its store. It holds no secret.

The desk and `quorate desk invite` both change it. Each change reads the document, applies itself
and replaces it in one transaction, so an invitation cannot be used twice.

Signing in and out must work while a shared store cannot be changed. Such a change is *noted*: it
holds in this process at once, and is saved with the next transaction that succeeds.
"""

from collections.abc import Callable, Generator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from threading import Lock

from pydantic import TypeAdapter, ValidationError

from quorate_client.errors import LocalError
from quorate_office.accounts.model import Accounts
from quorate_office.store.database import Store
from quorate_office.store.released import Documents
from quorate_office.store.replication.errors import (
    StoreConflictError,
    StoreOutcomeUnknownError,
    StoreUnavailableError,
)
from quorate_office.store.schema.documents import ACCOUNTS

FILE_NAME = "officers.json"
_CODEC = TypeAdapter(Accounts)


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
            content, cached = Documents(store, ACCOUNTS).get(FILE_NAME), self._cached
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
                before = documents.get(FILE_NAME)
                accounts = self._parse(documents.store, before)
            for change in (noted := self._noted):
                change(accounts)
            yield accounts
            with _unavailable(), stack.pop_all():
                if (after := _CODEC.dump_json(accounts, indent=1) + b"\n") != before:
                    documents.put(FILE_NAME, after)
        with self._noting:
            self._noted = tuple(each for each in self._noted if each not in noted)

    def _parse(self, store: Store, content: bytes | None) -> Accounts:
        try:
            return Accounts() if content is None else _CODEC.validate_json(content)
        except ValidationError:
            path = self._folder / FILE_NAME
            if path.exists():  # so that the damage goes with the file
                store.query(f"DELETE FROM {ACCOUNTS.name}")  # noqa: S608
            raise LocalError(
                f"{path}: is damaged; take it from a backup, or delete it and invite the officers"
                " again"
            ) from None


@contextmanager
def _unavailable() -> Generator[None]:
    try:
        yield
    except (StoreConflictError, StoreOutcomeUnknownError, StoreUnavailableError):
        raise
    except LocalError as error:
        raise AccountsUnavailableError(*error.args) from error
