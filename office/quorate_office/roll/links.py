"""A voter's personal link, which logs them in and opens their ballot.

The name and the code are in the URL fragment. Browsers do not send that, so no server logs it.
The query says only that this is a personal link, so the page can tell if the fragment was lost.
"""

from urllib.parse import quote, urlencode

from quorate_office.roll.credentials import Letter
from quorate_proto.signing.codes import derive_ballot_store
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats.booth_manifest import PATH


def personal_link(site: str, letter: Letter, *, election: str = "", fingerprint: str = "") -> str:
    """Return the link that takes a voter to their ballot. Opening it uses nothing up.

    Args:
        site: the address of the voting site, such as `https://vote.example.org/`.
        letter: the voter's entry. Without a code, the link has nothing personal.
        election: the name of a plain election. Without it, the link leads to the voter's list.
        fingerprint: that of a sealed election. The link then leads to the booth, the only page
            that may see the code, and `election` is not needed.
    """
    page = f"{site.rstrip('/')}/{PATH if fingerprint else ''}"
    query = _encode(link="1" if letter.code else "", next="" if fingerprint else election)
    personal = {"name": letter.name, "code": letter.code} if letter.code else {}
    if fingerprint:
        personal |= {"number": str(letter.number), "e": fingerprint.replace("-", "")}
    fragment = _encode(**personal)
    return f"{page}{query and '?'}{query}{fragment and '#'}{fragment}"


def meeting_link(site: str, letter: Letter, meeting: str, *, fingerprint: str = "") -> str:
    """Return the link that takes a member to a meeting. Opening it does not check them in.

    `fingerprint` is that of a meeting with secret votes. The phone checks each of them against it.
    """
    query = _encode(link="1" if letter.code else "", meeting=meeting)
    personal = {"name": letter.name, "code": letter.code} if letter.code else {}
    fragment = _encode(**personal, m=fingerprint.replace("-", ""))
    return f"{site.rstrip('/')}/?{query}{fragment and '#'}{fragment}"


def checking_link(result_url: str, code: str, e: bytes) -> str:
    """Return the link to a sealed election's result that also checks a voter's stored ballot.

    It logs nobody in, and opens the ballot only in the browser that has it.
    """
    name, key = derive_ballot_store(code, e)
    fragment = _encode(e=to_base64(e), ballot=name.hex(), key=to_base64(key))
    return f"{result_url}{'&' if '#' in result_url else '#'}{fragment}"


def _encode(**fields: str) -> str:
    return urlencode({name: value for name, value in fields.items() if value}, quote_via=quote)
