"""The names that voters write on a ballot, in place of a listed candidate.

1. A written name is part of a signed ballot, so every node and audit must agree on whether it is
   valid. `check_name` therefore uses no table of Unicode, since those differ between versions.
2. Front ends pass typed text through `tidy_name`, so that fewer spellings of one name arise. No
   reader checks that.
3. The limit applies to a name's JSON, because every secret ballot is padded for the longest one.

The booth has the same rules in `booth/formats/`.
"""

import re
import unicodedata
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

MAX_WRITTEN_BYTES = 100
"""The length of a name in UTF-8. A quotation mark or a backslash counts twice, as in JSON."""
# Control characters, line separators, and the marks that reorder the text around them.
_FORBIDDEN = re.compile("[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")
# Joiners (U+200C and U+200D) are not among these: Persian and Indic names need them.
_INVISIBLE = re.compile("[\u00ad\u200b\u200e\u200f\u2060\ufeff]")


def tidy_name(text: str) -> str:
    """Return typed text in NFC, with single spaces and without invisible characters."""
    on_one_line = " ".join(text.split())
    visible = _INVISIBLE.sub("", _FORBIDDEN.sub("", on_one_line))
    return unicodedata.normalize("NFC", " ".join(visible.split()))


def check_name(name: str) -> str:
    """Return why a written name is invalid, or "" if it is valid. The text does not repeat it."""
    if _FORBIDDEN.search(name):
        return "a written name has no control characters"
    if not name or name != name.strip(" "):
        return "a written name is not empty, and has no space at either end"
    escaped_bytes = len(name.encode()) + name.count('"') + name.count("\\")
    if escaped_bytes > MAX_WRITTEN_BYTES:
        return f"a written name has at most {MAX_WRITTEN_BYTES} bytes"
    return ""


def with_written(chosen: Iterable[int], texts: Iterable[str]) -> tuple[int | str, ...]:
    """Return the answer with these choices and typed names. Empty and repeated names drop out."""
    names = {tidy_name(text) for text in texts} - {""}
    return (*sorted(chosen), *sorted(names))


def with_written_votes(
    votes_by_choice: Sequence[int], votes_by_text: Iterable[tuple[str, int]]
) -> tuple[int | tuple[str, int], ...]:
    """Return the cumulative answer with these votes. It is blank if it gives none.

    The votes for a repeated name add up. An empty name, or one without votes, drops out.
    """
    votes_by_name = Counter[str]()
    for text, votes in votes_by_text:
        if votes and (name := tidy_name(text)):
            votes_by_name[name] += votes
    if not votes_by_name and not any(votes_by_choice):
        return ()
    return join_votes(votes_by_choice, votes_by_name)


def join_votes(
    scores: Iterable[int], votes_by_name: Mapping[str, int]
) -> tuple[int | tuple[str, int], ...]:
    """Return the answer with these scores or votes, followed by the names exactly as they are."""
    return (*scores, *sorted(votes_by_name.items()))


def written_votes(answer: Sequence[object]) -> dict[str, int]:
    """Return the votes that a valid answer gives to each written name. A cross is one vote."""
    votes_by_name: dict[str, int] = {}
    for entry in answer:
        match entry:
            case str(name):
                votes_by_name[name] = 1
            case [str(name), int(votes)]:
                votes_by_name[name] = votes
            case _:
                pass  # a listed choice, a score or a rank
    return votes_by_name


def split_answer(answer: Sequence[object]) -> tuple[tuple[int, ...], tuple[str, ...]]:
    """Return the numbers and the written names of a valid answer that does not rank.

    The numbers are the listed choices, or each listed choice's score or cumulative votes.
    """
    numbers = tuple(entry for entry in answer if isinstance(entry, int))
    return numbers, tuple(written_votes(answer))
