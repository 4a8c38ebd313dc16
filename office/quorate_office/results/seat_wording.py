"""What members read about a new vote on a seat: on its ballot, and with the first result."""

import re

from quorate_office.i18n import SOURCE_LANGUAGE, translations
from quorate_office.votes.seat_names import read_title
from quorate_proto.signing.electorate import MAX_NOTICE_BYTES

# These leave a remark room for its own words.
_MAX_QUOTED_BYTES = 64
_MAX_TITLE_BYTES = MAX_NOTICE_BYTES // 2


def word_question(text: str, language: str) -> str:
    """Return a question's text for one of its seats. The text itself may say how many it had."""
    gettext = translations(language).gettext
    return gettext("For 1 seat: {text}").format(text=text)


def word_description(leaver: str, first_title: str, language: str) -> str:
    """Return the new ballot's description."""
    gettext = translations(language).gettext
    text = gettext("{name} does not take the seat that they won in “{title}”. This vote fills it.")
    return text.format(name=leaver, title=first_title)


def word_remark(leaver: str, office: str, title: str) -> str:
    """Return the remark on the new vote with this title, in the title's language."""
    new_vote = read_title(title)
    gettext = translations(new_vote.language if new_vote else SOURCE_LANGUAGE).gettext
    text = gettext(
        "{name} does not take the seat in “{office}”. It is filled again in the vote “{title}”."
    )
    return text.format(
        name=_cut(leaver, _MAX_QUOTED_BYTES),
        office=_cut(office, _MAX_QUOTED_BYTES),
        title=_cut(title, _MAX_TITLE_BYTES),
    )


def names_vote(remark: str, title: str) -> bool:
    """Return whether a remark has this title, and not that of seat 12 or of a later attempt."""
    quoted = re.escape(_cut(title, _MAX_TITLE_BYTES))
    return re.search(rf"{quoted}(?![0-9]| \()", remark) is not None


def _cut(text: str, most_bytes: int) -> str:
    """Return a text on one line, without its middle if it exceeds `most_bytes`."""
    line = " ".join(text.split()).encode()
    if len(line) <= most_bytes:
        return line.decode()
    half = (most_bytes - len("…".encode())) // 2
    return f"{line[:half].decode(errors='ignore')}…{line[-half:].decode(errors='ignore')}"
