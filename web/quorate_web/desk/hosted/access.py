"""What the hosted desk's views share: accounts, passkeys, sessions, and who is signed in."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple, TypeVar, cast

from starlette.datastructures import Headers

from quorate_office.accounts.model import Accounts, Officer
from quorate_office.accounts.store import AccountStore
from quorate_web.desk.hosted.passkeys import RelyingParty
from quorate_web.desk.hosted.sessions import Session, Sessions
from quorate_web.server.request import RequestContext

T = TypeVar("T")


class SignedIn(NamedTuple):
    """An officer, and the session of their request."""

    officer: Officer
    session: Session


@dataclass(frozen=True, slots=True)
class Access:
    """The state that decides who may use the desk."""

    store: AccountStore
    party: RelyingParty
    sessions: Sessions

    def identify(self, headers: Headers) -> SignedIn | None:
        """Return who has sent a request. Raises LocalError if the accounts cannot be read."""
        session = self.sessions.find(headers)
        if session is None:
            return None
        found = self.store.current().owner_of(session.passkey_id)
        return None if found is None else SignedIn(found[0], session)

    async def change(self, change: Callable[[Accounts], T]) -> T:
        """Apply and save a change in a thread, and return its result. Raises LocalError."""

        def apply() -> T:
            with self.store.changing() as accounts:
                return change(accounts)

        return await asyncio.to_thread(apply)


def access_of(ctx: RequestContext) -> Access:
    """Return the application's `Access`."""
    return cast("Access", ctx.request.app.state.access)


def signed_in(ctx: RequestContext) -> SignedIn:
    """Return who is signed in. Only for views behind the gate."""
    return cast("SignedIn", ctx.request.state.signed_in)
