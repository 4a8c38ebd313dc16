"""The state that decides who may use the hosted desk: accounts, passkeys and sessions."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from threading import Lock
from typing import TypeVar, cast

from starlette.concurrency import run_in_threadpool
from starlette.datastructures import Headers

from quorate_client import LocalError
from quorate_common.logs import once_a_minute
from quorate_office import sharing
from quorate_office.accounts.model import Accounts, SignedIn
from quorate_office.accounts.store import AccountStore
from quorate_web.desk.hosted.passkeys import RelyingParty
from quorate_web.desk.hosted.sessions import Sessions
from quorate_web.desk.state import WRITABLE
from quorate_web.server.request import RequestContext

T = TypeVar("T")
SAVE_TIMEOUT_S = 2.0
SAVE_PERIOD_S = 1.0
_log = once_a_minute(__name__)


@dataclass(frozen=True, slots=True)
class Access:
    """The accounts, the relying party and the sessions of one desk.

    The store blocks, so it is used in threads. They are Starlette's, because those of asyncio may
    all be waiting for a cluster that is down.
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
        """Return a request's officer and session, or None if it has no valid session.

        Raises LocalError if the accounts cannot be read.
        """
        digest = self.sessions.digest(headers)
        if not digest:
            return None
        accounts = await self.accounts()
        sign_in = accounts.session(digest)
        if sign_in is None or self.sessions.left_s(sign_in.session) <= 0:
            return None
        return sign_in

    async def authenticate(self, purpose: str, credential: str) -> str:
        """Verify a passkey's answer, and return its id. This needs no majority.

        Raises LocalError.
        """

        def verify() -> str:
            with self._verifying:  # Two requests with the same answer must not both pass.
                _, use = self.party.authenticate(purpose, credential, self.store.current())
                self.store.note(lambda accounts: accounts.record_use(use))
            return use.passkey_id

        return await run_in_threadpool(verify)

    async def change(self, change: Callable[[Accounts], T]) -> T:
        """Apply and save a change, and return its result. It may run twice. Raises LocalError."""
        return await run_in_threadpool(self._apply, change)

    async def save(self) -> None:
        """Save the store's noted changes if it takes changes now. Wait at most SAVE_TIMEOUT_S."""
        if self.store.has_unsaved and sharing.status(self.folder).state in WRITABLE:
            saving = asyncio.ensure_future(run_in_threadpool(self._save))
            await asyncio.wait([saving], timeout=SAVE_TIMEOUT_S)

    async def keep_saving(self) -> None:
        """Save the noted changes as they come, until cancelled."""
        while True:
            await asyncio.sleep(SAVE_PERIOD_S)
            await self.save()

    def _save(self) -> None:
        if not self._saving.acquire(timeout=SAVE_TIMEOUT_S):
            return
        try:
            self._apply(lambda _: None)  # Any transaction saves the noted changes.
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
    """Return the request's officer and session. A public route has none: see `gate.py`."""
    return cast("SignedIn", ctx.request.state.signed_in)
