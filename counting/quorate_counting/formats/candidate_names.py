"""Parsing the names and parties of candidates, as election archives write them.

Examples are `Ann ALDER (Green)`, `"Ann ALDER" "Green"` and `"Lab "Ann ALDER" "`. Each also occurs
as a spreadsheet saves it: in quotes, with its own quotes doubled.

`blt` cuts each line into its one or two "texts" with `split_name_line`, and makes a candidate of
them with `parse_candidate`.
"""

import re
from collections import Counter
from collections.abc import Iterator, Sequence

from quorate_counting.formats.model import Candidate

MAX_CHARACTERS = 1000
"""The limit for a name with its party. `_WITH_PARTY` is too slow for much longer texts."""
_NAME_AND_PARTY = 2
"""The most texts that a line has for one candidate."""

_QUOTED = re.compile(r'"((?:[^"]|"")*)"[\s,;]*')
_ONLY_QUOTED = re.compile(r'"[^"]+"(?:\s+"[^"]+")*')
_SINGLE_QUOTED = re.compile(r"\A'(.+)'\Z")
_COMMENT = re.compile(r"(?:^|\s)#.*")
_PREFLIB_PREFIX = re.compile(r"#\s*ALTERNATIVE NAME \d+:\s*", re.IGNORECASE)
_STRAIGHT_QUOTES = str.maketrans("\u201c\u201d\u201e", '"' * 3)
_GROUP = r"\((?:[^()]|\([^()]*\))*\)"  # a text in brackets, which may have brackets itself
_WITH_PARTY = re.compile(rf"(.*?\S)\s*\(((?:[^()]|\([^()]*\))*)\)((?:\s*{_GROUP})*)")
"""`Name (Party)`. The groups are the name, the party, and any further texts in brackets."""
_IN_BRACKETS = re.compile(r"\(([^()]*)\)")
_EMPTY_QUOTES_AT_END = re.compile(r'"\s*"\s*$')
_PERSON = re.compile(r"\w.* [^\W\d_]*[A-Z]{2}")  # the surname in capitals


def split_name_line(line: str) -> tuple[str, ...]:
    """Return the one or two texts of a line; none for a blank line or a comment.

    Raises ValueError with the reason.
    """
    line = _PREFLIB_PREFIX.sub("", line.strip())  # some wards of 2007 were converted from PrefLib
    if line[:1] in {"\u201c", "\u201e"}:
        line = line.translate(_STRAIGHT_QUOTES)
    if line.startswith('"'):
        texts = tuple(_split_quoted(line))
    else:
        unquoted = _COMMENT.sub("", line).rstrip(" ,;")
        if not unquoted:
            return ()
        texts = (_SINGLE_QUOTED.sub(r"\1", unquoted),)

    if len(" ()".join(texts)) > MAX_CHARACTERS:  # as long as `Name (Party)`
        raise ValueError(f"a name and a party may have at most {MAX_CHARACTERS} characters")
    if not 1 <= len(texts) <= _NAME_AND_PARTY or not texts[0].strip():
        raise ValueError("there should be a name in quotes, and perhaps a party in quotes")
    return texts


def split_packed_names(lines: Sequence[str], count: int) -> list[str]:
    """Return a line for each name and the title, if they share lines; otherwise nothing.

    The files of Hill, an author of the BLT format, end like this: `"Ann" "Bob" "Cy" "Title"`. Two
    texts on a line are a name and a party, so some line must have three. `count` is the number of
    candidates.
    """
    filled_lines = [line for line in lines if line and not line.startswith("#")]
    if not all(_ONLY_QUOTED.fullmatch(line) for line in filled_lines):
        return []
    texts_by_line = [re.findall(r'"[^"]+"', line) for line in filled_lines]
    has_crowded_line = any(len(texts) > _NAME_AND_PARTY for texts in texts_by_line)
    if not has_crowded_line or len(filled_lines) > count:
        return []
    all_texts = [text for texts in texts_by_line for text in texts]
    return all_texts if len(all_texts) in (count, count + 1) else []  # the title is optional


def parse_title(texts: Sequence[str]) -> str:
    """Return the title that a line's texts form."""
    return " ".join(_tidy(_strip_quotes(text)) for text in texts)


def parse_candidate(texts: Sequence[str], *, withdrawn: bool = False) -> Candidate:
    """Return the candidate that a line's texts name; raises ValueError if there is no name."""
    if len(texts) == 1:
        texts = _split_party(texts[0])
    name = _tidy(texts[0])
    party = _tidy(texts[1])
    if bracketed := _IN_BRACKETS.fullmatch(party):  # "Ann ALDER" "(Green)"
        party = bracketed[1]
    if party:  # Ann ALDER,Green (Green)
        name = name.removesuffix(f",{party}")
    if not name:
        raise ValueError("there should be a name between the quotes")
    return Candidate(name, party, withdrawn)


def unique_labels(candidates: Sequence[Candidate]) -> tuple[str, ...]:
    """Return a distinct label for each candidate: the name, with the party if needed."""
    name_counts = Counter(candidate.name for candidate in candidates)
    labels = list[str]()
    for candidate in candidates:
        if candidate.party and name_counts[candidate.name] > 1:
            labels.append(f"{candidate.name} ({candidate.party})")
        else:
            labels.append(candidate.name)

    # Candidates who are still alike get their number on the ballot.
    label_counts = Counter(labels)
    return tuple(
        label if label_counts[label] == 1 else f"{label} [{number}]"
        for number, label in enumerate(labels, 1)
    )


def _split_quoted(line: str) -> Iterator[str]:
    """Yield the texts in quotes."""
    if line.count('"') % 2:
        raise ValueError("a quote is not closed")
    offset = 0
    texts = list[str]()
    while match := _QUOTED.match(line, offset):
        texts.append(match[1].replace('""', '"'))
        offset = match.end()
    if offset == len(line) or line[offset] == "#":
        yield from filter(str.strip, texts)
    else:  # the quotes inside were not doubled, as in `"Ann "Green""`: drop only the outer pair
        yield line.rstrip(" ,;").removeprefix('"').removesuffix('"')


def _split_party(text: str) -> tuple[str, str]:
    """Split a text into the name and the party, which may be ""."""
    text = _EMPTY_QUOTES_AT_END.sub("", text)  # Ann ALDER ""
    parts = [part for part in text.split('"') if part.strip()]
    if len(parts) == _NAME_AND_PARTY and text.rstrip().endswith('"'):
        first_part, quoted_part = parts
        if _is_party_first(text, first_part, quoted_part):
            return quoted_part, first_part
        return first_part, quoted_part

    text = _strip_quotes(text)
    if match := _WITH_PARTY.fullmatch(text.strip()):
        return match[1], match[2] + match[3]
    return text, ""


def _is_party_first(text: str, first_part: str, quoted_part: str) -> bool:
    """Return whether a text is like `Lab "Ann ALDER" `, and not like `Ann ALDER "Lab"`."""
    if text.lstrip().startswith('"'):
        return False
    first_is_person = _PERSON.match(first_part) is not None
    quoted_is_person = _PERSON.match(quoted_part) is not None
    if first_is_person == quoted_is_person:
        # The capitals do not tell. The form with the party first has a space at its end.
        return text.endswith(" ")
    return quoted_is_person


def _strip_quotes(text: str) -> str:
    """Return a text without its quotes, if they enclose all of it and it has no others."""
    stripped = text.strip()
    inner = stripped[1:-1]
    if stripped.startswith('"') and stripped.endswith('"') and inner and '"' not in inner:
        return inner
    return text


def _tidy(text: str) -> str:
    """Return a text with single spaces between its words."""
    return " ".join(text.split())
