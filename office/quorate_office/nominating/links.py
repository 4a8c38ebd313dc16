"""A member's personal link to a call.

Its token is an HMAC under the call's secret, followed by the member's roll number. It has nothing
of a voting code, and no node knows it. The HMAC covers the member's e-mail address, so correcting
a wrong address ends the link that went there.
"""

import hmac
import json
from base64 import b32decode, b32encode

from quorate_client import NotFound
from quorate_office.accounts.address import NOMINATE_PATH
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominations.records import Call, Records
from quorate_office.roll.directory import Directory, Member

TOKEN_FIELD = "code"  # noqa: S105 - mail servers' replies lose a field of this name; see `clean_reply`
NOMINEE_FIELD = "nominee"
"""It marks the link in a nominee's mail, so that the page can say if the nomination is gone."""
_MAC_BYTES = 13
_NUMBER_BYTES = 7
_GROUP_CHARS = 4
_MAX_TYPED_CHARS = 100


def token_of(call: Call, member: Member) -> str:
    """Return a member's token."""
    return b32encode(_mac(call, member) + member.number.to_bytes(_NUMBER_BYTES)).decode()


def _mac(call: Call, member: Member) -> bytes:
    message = json.dumps(["nomination", member.number, member.email.casefold()]).encode()
    return hmac.digest(call.secret, message, "sha256")[:_MAC_BYTES]


def link_of(portal: str, call: Call, member: Member, language: str = "") -> str:
    """Return a member's link. Its token is in the query: reading a fragment takes a script."""
    link = f"{portal}{NOMINATE_PATH}?{TOKEN_FIELD}={token_of(call, member)}"
    return f"{link}&language={language}" if language else link


def format_token(token: str) -> str:
    """Return a token in groups, for typing it from a letter."""
    starts = range(0, len(token), _GROUP_CHARS)
    return "-".join(token[start : start + _GROUP_CHARS] for start in starts)


def open_link(directory: Directory, typed: str) -> tuple[LiveCall, Member]:
    """Return the call and the member of a token. Nothing changes. Raises NotFound."""
    characters = "".join(filter(str.isalnum, typed[:_MAX_TYPED_CHARS]))
    try:
        token = b32decode(characters.replace("8", "B"), casefold=True, map01="I")
    except ValueError:
        token = b""
    if len(token) == _MAC_BYTES + _NUMBER_BYTES:
        number = int.from_bytes(token[_MAC_BYTES:])
        for member in directory.by_numbers([number]).values():
            for call in Records(directory.store).calls():
                if hmac.compare_digest(token[:_MAC_BYTES], _mac(call, member)):
                    return LiveCall.read(directory, call.source), member
    raise NotFound("this link belongs to no call for nominations")
