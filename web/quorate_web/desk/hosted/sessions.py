"""Officers' sessions, with an idle and an absolute timeout.

The cookie has a random token, and the accounts have its hash. So a session is valid at every desk
that shares the store, and neither a backup nor the office key yields one.

Activity is saved every SAVE_ACTIVITY_S. At another desk a session may therefore end that much
earlier, and never later.
"""

import secrets
import time
from collections.abc import Callable
from dataclasses import replace

from starlette.datastructures import Headers
from starlette.responses import Response

from quorate_office.accounts.model import Accounts, Session, hash_token
from quorate_office.accounts.store import AccountStore

IDLE_S = 3600
LIFETIME_S = 12 * 3600
SAVE_ACTIVITY_S = 120
MAX_SESSIONS = 20
"""For each passkey. A further sign-in ends its oldest session."""


class Sessions:
    """All sessions, and their cookie. `secure` is false only on http://localhost.

    Changes are only noted in the store, so that they need no majority.
    """

    def __init__(
        self, store: AccountStore, *, secure: bool, clock: Callable[[], float] = time.time
    ) -> None:
        self._store = store
        # With this prefix, no other host of the domain can set the cookie.
        self._cookie = "__Host-desk" if secure else "desk-session"
        self._secure = secure
        self._clock = clock
        self._last_activity_s: dict[str, float] = {}
        """Each session's last activity at this desk, by its digest. It may not be saved yet."""

    def begin(self, passkey_id: str, response: Response, *, is_sign_in: bool) -> None:
        """Start a session, and set its cookie. With `is_sign_in`, the account log records it."""
        token = secrets.token_urlsafe()
        now = self._clock()
        session = Session(hash_token(token), now, now)

        def add(accounts: Accounts) -> None:
            owned = accounts.owner_of(passkey_id)
            if owned is None or accounts.session(session.digest):  # revoked, or added already
                return
            officer, passkey = owned
            live = [earlier for earlier in passkey.sessions if self.left_s(earlier) > 0]
            # A noted change runs on several copies of the accounts, so each gets its own session.
            passkey.sessions = [*live, replace(session)][-MAX_SESSIONS:]
            if is_sign_in:
                accounts.record_sign_in(officer)

        self._store.note(add)
        self._last_activity_s = {
            digest: active_s
            for digest, active_s in self._last_activity_s.items()
            if active_s + IDLE_S > now
        }
        response.set_cookie(
            self._cookie, token, secure=self._secure, httponly=True, samesite="strict"
        )

    def touch(self, session: Session) -> None:
        """Restart the idle timeout."""
        now = self._clock()
        self._last_activity_s[session.digest] = now

        def save(accounts: Accounts) -> None:
            if stored := accounts.session(session.digest):
                stored.session.active_s = max(stored.session.active_s, now)

        if now - session.active_s >= SAVE_ACTIVITY_S:
            self._store.note(save)

    def left_s(self, session: Session) -> float:
        """Return the seconds until a session ends, unless there is activity."""
        active_s = max(session.active_s, self._last_activity_s.get(session.digest, 0))
        return min(session.began_s + LIFETIME_S, active_s + IDLE_S) - self._clock()

    def end(self, headers: Headers, response: Response | None = None) -> None:
        """End a request's session, if it has one. `response` deletes the cookie."""
        digest = self.digest(headers)

        def remove(accounts: Accounts) -> None:
            if stored := accounts.session(digest):
                stored.passkey.sessions.remove(stored.session)

        if digest:
            self._store.note(remove)
        if response is not None:
            response.delete_cookie(
                self._cookie, secure=self._secure, httponly=True, samesite="strict"
            )

    def digest(self, headers: Headers) -> str:
        """Return the hash of a request's token, or "" if it has none."""
        # Starlette's parser strips Unicode spaces from names, which would defeat the prefix.
        for pair in "; ".join(headers.getlist("cookie")).split("; "):
            name, _, token = pair.partition("=")
            if name == self._cookie:
                return hash_token(token) if token else ""
        return ""
