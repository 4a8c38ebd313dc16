"""What the hosted desk's views share: accounts, passkeys, sessions, and who is signed in."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from threading import Lock
from typing import NamedTuple, TypeVar, cast

from starlette.concurrency import run_in_threadpool
from starlette.datastructures import Headers

from quorate_client import LocalError
from quorate_common.logs import once_a_minute
from quorate_office import sharing
from quorate_office.accounts.model import Accounts, Officer, Passkey, Session
from quorate_office.accounts.store import AccountStore
from quorate_web.desk.hosted.passkeys import RelyingParty
from quorate_web.desk.hosted.sessions import Sessions
from quorate_web.desk.state import WRITABLE
from quorate_web.server.request import RequestContext

T = TypeVar("T")
SAVE_TIMEOUT_S = 2.0
SAVE_PERIOD_S = 1.0
_log = once_a_minute(__name__)


class SignedIn(NamedTuple):
    """An officer, and the passkey and session of their request."""

    officer: Officer
    passkey: Passkey
    session: Session


@dataclass(frozen=True, slots=True)
class Access:
    """The state that decides who may use the desk.

    It works in Starlette's threads: asyncio's may all be waiting for a cluster that is down.
    """

    folder: Path
    store: AccountStore
    party: RelyingParty
    sessions: Sessions
    _verifying: Lock = field(default_factory=Lock)
    _saving: Lock = field(default_factory=Lock)

    async def accounts(self) -> Accounts:
        """Return the accounts, for reading only. Raises LocalError."""
        return await run_in_threadpool(self.store.current)

    async def identify(self, headers: Headers) -> SignedIn | None:
        """Return who has sent a request. Raises LocalError if the accounts cannot be read."""
        digest = self.sessions.digest(headers)
        found = (await self.accounts()).session(digest) if digest else None
        return SignedIn(*found) if found and self.sessions.left_s(found[2]) > 0 else None

    async def authenticate(self, purpose: str, credential: str) -> str:
        """Return the id of the passkey that has answered, even offline. Raises LocalError."""

        def verify() -> str:
            with self._verifying:
                _, use = self.party.authenticate(purpose, credential, self.store.current())
                self.store.note(lambda accounts: accounts.record_use(use))
            return use.passkey_id

        return await run_in_threadpool(verify)

    async def change(self, change: Callable[[Accounts], T]) -> T:
        """Apply and save a change, and return its result. It may run twice. Raises LocalError."""
        return await run_in_threadpool(self._apply, change)

    async def save(self) -> None:
        """Save the noted changes if that is possible, and wait a moment for it."""
        if self.store.has_unsaved and sharing.status(self.folder).state in WRITABLE:
            saving = asyncio.ensure_future(run_in_threadpool(self._save))
            await asyncio.wait([saving], timeout=SAVE_TIMEOUT_S)

    async def keep_saving(self) -> None:
        """Save the noted changes as they come, until cancelled."""
        while True:
            await asyncio.sleep(SAVE_PERIOD_S)
            await self.save()

    def _save(self) -> None:
        if self._saving.acquire(timeout=SAVE_TIMEOUT_S):
            try:
                self._apply(lambda _: None)
            except LocalError as error:
                _log.warning(f"the accounts are not saved yet: {error}")
            finally:
                self._saving.release()

    def _apply(self, change: Callable[[Accounts], T]) -> T:
        def apply() -> T:
            with self.store.changing() as accounts:
                return change(accounts)

        return sharing.retrying(apply)


def access_of(ctx: RequestContext) -> Access:
    """Return the application's `Access`."""
    return cast("Access", ctx.request.app.state.access)


def signed_in(ctx: RequestContext) -> SignedIn:
    """Return who is signed in. Only for views behind the gate."""
    return cast("SignedIn", ctx.request.state.signed_in)
