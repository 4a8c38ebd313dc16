"""A visitor's right to read the elections and meetings that are for members only.

The nodes show such an election only with its *read token*, which is the same for all its members.
A token's *subject* is the name of an election or a meeting, or the hash of a sealed election.

Rule 1. The voting site reads as its visitor, and never as an officer. The nodes decide.
Rule 2. A token comes with the request: from a script as a bearer token, or in the cookie `read`.
        Only after "not found" are the nodes asked for one, with the visitor's login. So a public
        election costs no further call, and one for members only at most two for each login.
Rule 3. A cache remembers the token with which it read something for members only, and answers only
        visitors who hold the same. All others reach the nodes, as for an unknown name.
"""

from collections.abc import Generator
from contextlib import contextmanager
from contextvars import ContextVar
from hashlib import sha256
from hmac import compare_digest

from quorate_client.read_tokens import given_read_token
from quorate_proto.signing.electorate import READ_TOKEN_BYTES
from quorate_proto.signing.encoding import from_base64, to_base64

COOKIE = "read"
MAX_TOKENS = 8
"""A browser keeps this many, the newest."""


def parse_read_token(encoded: str) -> bytes:
    """Return the token in a link, a header or a cookie, or b"" if it is malformed."""
    try:
        token = from_base64(encoded)
    except ValueError:
        return b""
    return token if len(token) == READ_TOKEN_BYTES else b""


class Reader:
    """The read tokens of one request. The nodes hand out more of them for the `login` token."""

    def __init__(self, cookie: object, authorization: str, login: bytes) -> None:
        self.login = login
        self.is_changed = False
        """Whether the cookie lacks a token."""
        scheme, _, credential = authorization.partition(" ")
        self._bearer = parse_read_token(credential) if scheme.lower() == "bearer" else b""
        self._tokens = _parse_cookie(cookie) if isinstance(cookie, str) else {}

    def add(self, subject: str | bytes, token: bytes) -> None:
        """Keep the token of a name or a hash. An empty one, of something public, is ignored."""
        if not token:
            return
        key = _key(subject)
        if self._tokens.get(key) == token:
            return
        self._tokens.pop(key, None)  # It becomes the newest.
        self._tokens[key] = token
        if len(self._tokens) > MAX_TOKENS:
            oldest = next(iter(self._tokens))
            del self._tokens[oldest]
        self.is_changed = True

    def token(self, subject: str | bytes) -> bytes:
        """Return the token to send for a name or a hash, or b""."""
        if not self._tokens:  # Most visitors have none, so spare the hashing.
            return self._bearer
        return self._tokens.get(_key(subject), self._bearer)

    @property
    def tokens(self) -> list[bytes]:
        """All tokens, the newest first."""
        distinct = dict.fromkeys([self._bearer, *reversed(self._tokens.values())])
        return [token for token in distinct if token]

    @property
    def cookie(self) -> str:
        """The tokens, as the cookie's value."""
        return " ".join(f"{key}:{to_base64(token)}" for key, token in self._tokens.items())

    def forget(self) -> None:
        """Drop the tokens of the browser's previous user."""
        self._tokens = {}
        self.is_changed = False


def _parse_cookie(cookie: str) -> dict[str, bytes]:
    """Return the tokens in a cookie of `KEY:TOKEN` pairs, the newest last."""
    tokens: dict[str, bytes] = {}
    for pair in cookie.split()[-MAX_TOKENS:]:
        key, _, encoded = pair.partition(":")
        if token := parse_read_token(encoded):
            tokens[key] = token
    return tokens


def _key(subject: str | bytes) -> str:
    """Return a short stand-in for a name, which may have 256 bytes."""
    return sha256(ascii(subject).encode()).hexdigest()[:16]


_READER = ContextVar[Reader | None]("reader", default=None)


@contextmanager
def reading_as(reader: Reader) -> Generator[None]:
    """Let the queries and caches in this block serve a visitor. `reading_with` takes precedence."""
    before = _READER.set(reader)
    try:
        yield
    finally:
        _READER.reset(before)


def current_reader() -> Reader | None:
    """Return the visitor for whom queries are made now, if any."""
    return _READER.get() if given_read_token() is None else None


def read_token_for(subject: str | bytes) -> bytes:
    """Return the token that a query for a name or a hash carries now, or b""."""
    reader = current_reader()
    if reader is not None:
        return reader.token(subject)
    return given_read_token() or b""


def held_tokens() -> list[bytes]:
    """Return all tokens that queries may use now."""
    reader = current_reader()
    if reader is not None:
        return reader.tokens
    given = given_read_token()
    return [given] if given else []


def holds(token: bytes) -> bool:
    """Return whether the visitor has this token, so that a cache may answer them (rule 3)."""
    return any(compare_digest(token, held) for held in held_tokens())
