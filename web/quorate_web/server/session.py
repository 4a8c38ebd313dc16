"""Voter sessions: the login token, kept in an HttpOnly, SameSite cookie.

The server stores nothing. The token is valid at every web server and on every node, across
restarts.

When one voter hands a browser over to the next, nothing of theirs can be sent again. Old tabs and
the browser's history still hold forms, so each form says whose it is and how old.

Rule 1. A ballot form names its voter (`owner`), and is never used under another login.
Rule 2. Each form has the time at which it was `shown`. The cookie `handover` has the time of the
        last log-out or change of voter. An older form is discarded, unless its owner is logged in.
Rule 3. A login form that carried a code and was answered with a page stays in the history. The
        cookie `used` lists these forms, and they are not accepted a second time.
Rule 4. A script that leaves a dead web server cannot ask it to log out. It sets the cookie `left`,
        which voids the logins and the receipt on that host.
Rule 5. Another voter's login ends the browser's logins, even if it is refused: the device may be
        lent. "Add another person" sets the cookie `adding`, which lets one more voter join them.
Rule 6. A browser keeps up to MAX_LOGINS logins that way, for people who share a phone. Only the one
        in the cookie `quorate` acts. The rest wait in the cookie `others`, and a switch to one of
        them is a change of voter like any other. Logging out ends them all. A script sends the
        field `joined` for a voter who has joined in the booth, whose logins no server sees.
Rule 7. Where servers have names below the site's, a ballot's pages give the login to their script,
        which posts it to `/resume` at the server that it moves to. A cookie for the whole domain
        would reach the desk. The login is in no form, so the history cannot send it again.
Rule 8. A member who has *signed in*, with an account in place of a code, has a token for each of
        their elections, in a cookie `all-…` of their own. A request uses the token of the election
        that it names. The cookie ends with their login, also when they log in again with a code.
        The code of a set of elections gives such tokens too: one for each of the member's ballots.

Forms without these fields are accepted: programs send them.
"""

import json
import re
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from email.utils import format_datetime
from hashlib import sha256
from typing import NamedTuple

from starlette.responses import Response

from quorate_client.api.voting import Login
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_web.server.settings import Settings

LEFT_COOKIE = "left"
"""A cookie that scripts set to void all others: see rule 4."""
ADDING_COOKIE = "adding"
"""It lets one more voter join (rule 5). The booth reads and sets it too."""
ADDING_S = 600
BOOTH_COOKIE = "booth"
"""Scripts keep the key to the booth's logins and to unsent answers in it."""
MAX_COOKIE_CHARS = 3000  # browsers keep 4096 bytes
MAX_LOGINS = 4
MAX_BALLOTS = 20  # as many as a sign-in hands out
_ALL_COOKIE = "all-"
"""The prefix of the cookies of rule 8."""
_MAX_ALL_CHARS = 3900
_DELETED = '""; expires=Thu, 01 Jan 1970 00:00:00 GMT; HttpOnly; Max-Age=0'
SESSION_COOKIE = "quorate"
RECEIPT_COOKIE = "ballot"
"""It identifies the last ballot that was cast: its election, its id and its voter."""
OTHERS_COOKIE = "others"
STORAGE_COOKIE = "storage"
"""It has the key under which the browser's storage keeps the voter's code."""
MAX_USED_FORMS = 50
_TIME_MS = re.compile(r"[0-9]{1,15}")
_SHORT_TAG = re.compile(r"[0-9a-f]+")
_ENCODER = json.JSONEncoder(separators=(",", ":"))
_STORAGE_KEY = re.compile(r"[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]")  # 32 bytes in base64url


@dataclass(frozen=True, slots=True)
class Session:
    """A voter who has logged in. `voter` is their login id."""

    voter: str
    token: bytes = field(repr=False)
    ends: datetime
    shown_as: str = ""
    """The display name, if it differs from the login id. It serves only to greet the voter."""
    electorate: bytes = b""
    """Set if the code was for one election or meeting. It only words refusals: the nodes decide."""

    @classmethod
    def of(
        cls, voter: str, login: Login, display_name: str = "", electorate: bytes = b""
    ) -> "Session":
        """Return the session for a new login."""
        shown_as = "" if display_name == voter else display_name
        return cls(voter, login.token, login.ends, shown_as, electorate)

    @property
    def display_name(self) -> str:
        """The voter's name as people should see it."""
        return self.shown_as or self.voter


def encode_value(value: object) -> str:
    """Return a JSON value as the text of a cookie."""
    return to_base64(_ENCODER.encode(value).encode())


def decode_value(encoded: str) -> object:
    """Return the JSON value in a cookie's text, or None if it is malformed."""
    if not 0 < len(encoded) <= MAX_COOKIE_CHARS:
        return None
    try:
        text = from_base64(encoded).decode()
        value = json.loads(text)
        if "\\ud" in text.lower():  # JSON can hold a lone surrogate, for which encoding raises.
            json.dumps(value, ensure_ascii=False).encode()
    except (ValueError, RecursionError):
        return None
    return value


class Cookies:
    """Reads and writes the site's cookies.

    With TLS their names have the prefix `__Host-` or `__Secure-`, so browsers refuse them from
    other origins (RFC 6265bis, 4.1.3).
    """

    def __init__(self, settings: Settings) -> None:
        domain = settings.cookie_domain
        secure = settings.certificate is not None or settings.behind_proxy
        prefix = "__Secure-" if domain else "__Host-"
        self._prefix = prefix if secure else ""
        self._attributes = "; Path=/; SameSite=strict"
        if domain:
            self._attributes = f"; Domain={domain}{self._attributes}"
        if secure:
            self._attributes += "; Secure"

    def full_name(self, name: str) -> str:
        """Return a cookie's name as the browser has it."""
        return self._prefix + name

    def set_plain(self, response: Response, name: str, value: str) -> None:
        """Set a cookie that is not secret and that scripts can read. `value` needs no quotes."""
        self._set(response, name, value)

    def set_json(
        self, response: Response, name: str, value: object, *, until: datetime | None = None
    ) -> None:
        """Set a cookie to a JSON value. Without `until` it lasts until the browser closes."""
        expires = f"; expires={format_datetime(until, usegmt=True)}" if until else ""
        self._set(response, name, f"{encode_value(value)}{expires}; HttpOnly")

    def get_json(self, cookies: Mapping[str, str], name: str) -> object:
        """Return a cookie's value, or None if it is missing or malformed."""
        encoded = cookies.get(self._prefix + name)
        return decode_value(encoded) if encoded else None

    def get_personal(self, cookies: Mapping[str, str], name: str) -> object:
        """Return a voter's cookie, or None if it is missing or the voter has left this host."""
        return None if LEFT_COOKIE in cookies else self.get_json(cookies, name)

    def set_sign_in_logins(
        self, response: Response, session: Session, logins: Mapping[str, Session]
    ) -> None:
        """Keep a member's logins of rule 8, by the `short_tag` of each election."""
        expires = format_datetime(session.ends, usegmt=True)
        content = f"{encode_logins(logins)}; expires={expires}; HttpOnly"
        self._set(response, _all_cookie(session), content)

    def get_sign_in_logins(
        self, cookies: Mapping[str, str], session: Session
    ) -> dict[str, Session]:
        """Return this voter's logins of rule 8, by the `short_tag` of each election."""
        value = cookies.get(self._prefix + _all_cookie(session))
        return decode_logins(value, session) if value else {}

    def delete_sign_in_logins(
        self, response: Response, cookies: Mapping[str, str], staying: Sequence[Session] = ()
    ) -> None:
        """Delete the cookies of rule 8, except those of the voters who are `staying`."""
        names = {full_name.removeprefix(self._prefix) for full_name in cookies}
        names -= {_all_cookie(session) for session in staying}
        for name in names:
            if re.fullmatch(f"{_ALL_COOKIE}[0-9a-f]+", name):
                self.delete(response, name)

    def delete(self, response: Response, name: str) -> None:
        """Delete a cookie."""
        self._set(response, name, _DELETED)

    def _set(self, response: Response, name: str, content: str) -> None:
        """Add the header. Starlette's `set_cookie` takes ten times as long."""
        line = f"{self._prefix}{name}={content}{self._attributes}"
        response.raw_headers.append((b"set-cookie", line.encode("latin-1")))


def _all_cookie(session: Session) -> str:
    return _ALL_COOKIE + short_tag(session.voter)


def encode_logins(logins: Mapping[str, Session]) -> str:
    """Return the first logins of rule 8, as many as fit a cookie.

    Each entry is `TAG.ELECTORATE.TOKEN`, and `~` separates them.
    """
    entries = "".join(
        f"{tag}.{to_base64(login.electorate)}.{to_base64(login.token)}~"
        for tag, login in logins.items()
    )
    whole_entries, _, _ = entries[:_MAX_ALL_CHARS].rpartition("~")
    return whole_entries


def decode_logins(encoded: str, session: Session) -> dict[str, Session]:
    """Return the logins that `encode_logins` wrote for this session's voter."""
    logins = dict[str, Session]()
    for entry in encoded.split("~")[:MAX_BALLOTS]:
        with suppress(ValueError):  # A malformed entry is skipped.
            tag, electorate, token = entry.split(".")
            login = replace(session, token=from_base64(token), electorate=from_base64(electorate))
            if _SHORT_TAG.fullmatch(tag):  # `/resume` puts it into a header
                logins[tag] = session if login.electorate == session.electorate else login
    return logins


def decode_session(value: object) -> Session | None:
    """Return the session in a cookie, or None if it is malformed or expired."""
    match value:
        case [voter, token, ends]:
            return decode_session([voter, token, ends, "", ""])
        case [voter, token, ends, shown_as]:
            return decode_session([voter, token, ends, shown_as, ""])
        case [str(voter), str(token), int(ends), str(shown_as), str(electorate)]:
            try:
                session = Session(
                    voter=voter,
                    token=from_base64(token),
                    ends=datetime.fromtimestamp(ends, UTC),
                    shown_as=shown_as,
                    electorate=from_base64(electorate),
                )
            except (ValueError, OverflowError, OSError):
                return None
            return session if session.ends > datetime.now(UTC) else None
        case _:
            return None


def encode_session(session: Session) -> list[object]:
    """Return a session as the list that `decode_session` reads, without empty fields at its end."""
    value = [session.voter, to_base64(session.token), int(session.ends.timestamp())]
    if session.electorate:
        return [*value, session.shown_as, to_base64(session.electorate)]
    return [*value, session.shown_as] if session.shown_as else value


def parse_storage_key(value: object) -> str:
    """Return the key under which a browser keeps a voter's code, or "" if it is malformed."""
    return value if isinstance(value, str) and _STORAGE_KEY.fullmatch(value) else ""


class KeptLogin(NamedTuple):
    """A login of this browser, with the key under which the browser keeps its code."""

    session: Session
    storage_key: str


def decode_others(value: object) -> list[KeptLogin]:
    """Return the logins in the cookie `others` that have not ended, the latest first."""
    if not isinstance(value, list):
        return []
    logins = list[KeptLogin]()
    for entry in value[:MAX_LOGINS]:
        match entry:
            case [encoded, storage_key]:
                if session := decode_session(encoded):
                    logins.append(KeptLogin(session, parse_storage_key(storage_key)))
            case _:
                pass  # A malformed entry is skipped.
    return logins


def encode_others(logins: Sequence[KeptLogin]) -> list[object]:
    """Return the first logins as the value that `decode_others` reads: as many as fit a cookie."""
    value: list[object] = [[encode_session(login.session), login.storage_key] for login in logins]
    while len(encode_value(value)) > MAX_COOKIE_CHARS:
        value.pop()
    return value


def owner_tag(voter: str) -> str:
    """Return the tag that identifies a voter in forms."""
    return sha256(voter.encode()).hexdigest()[:32]


def short_tag(name: str) -> str:
    """Return the stand-in for a voter's or an election's name in a cookie."""
    return owner_tag(name)[:10]


class Handover:
    """The browser's last change of user, as one request's cookies have it (rules 2 and 3).

    `now_ms` stamps new forms. The parameter `shown` is the stamp that a submitted form carries.
    """

    def __init__(self, cookies: Cookies, sent: Mapping[str, str]) -> None:
        self._cookies = cookies
        last_handover = sent.get(cookies.full_name("handover"), "")
        self._last_ms = int(last_handover) if _TIME_MS.fullmatch(last_handover) else 0
        self._sent = sent
        # A new form must be newer than the last handover, although the servers' clocks differ.
        self.now_ms = max(time.time_ns() // 1_000_000, self._last_ms + 1)

    @property
    def is_known(self) -> bool:
        """Whether the request has the cookie, which every browser gets with its first login."""
        return self._last_ms > 0

    def came_after(self, shown: str) -> bool:
        """Return whether the browser changed hands after a form was shown."""
        return _TIME_MS.fullmatch(shown) is not None and int(shown) < self._last_ms

    def record(self, response: Response, voter: str | None = None) -> None:
        """Note that the browser passes to a voter, or to nobody. Drop anybody else's receipt."""
        self._cookies.set_plain(response, "handover", str(self.now_ms))
        receipt = self._cookies.get_json(self._sent, RECEIPT_COOKIE)
        is_their_receipt = isinstance(receipt, list) and receipt[-1:] == [voter]
        if not is_their_receipt:
            self._cookies.delete(response, RECEIPT_COOKIE)

    @property
    def _used_forms(self) -> list[str]:
        used = self._cookies.get_json(self._sent, "used")
        return used.split() if isinstance(used, str) else []

    def was_used(self, shown: str) -> bool:
        """Return whether this login form was sent before."""
        return shown in self._used_forms

    def mark_used(self, response: Response, shown: str) -> None:
        """Note that a login form was sent."""
        if _TIME_MS.fullmatch(shown):
            used_forms = [*self._used_forms, shown][-MAX_USED_FORMS:]
            self._cookies.set_json(response, "used", " ".join(used_forms))
