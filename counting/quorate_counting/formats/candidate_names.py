"""Parsing the names and parties of candidates, as election archives write them.

Examples are `Ann ALDER (Green)`, `"Ann ALDER" "Green"` and `"Lab "Ann ALDER" "`. Each also occurs
as a spreadsheet saves it: in quotes, with its own quotes doubled.
"""

import re
from collections import Counter
from collections.abc import Iterator, Sequence

from quorate_counting.formats.model import Candidate

MAX_CHARACTERS = 1000

_QUOTED = re.compile(r'"((?:[^"]|"")*)"[\s,;]*')
_ONLY_QUOTED = re.compile(r'"[^"]+"(?:\s+"[^"]+")*')
_SINGLE = re.compile(r"\A'(.+)'\Z")
_COMMENT = re.compile(r"(?:^|\s)#.*")
_NUMBERED = re.compile(r"#\s*ALTERNATIVE NAME \d+:\s*", re.IGNORECASE)
_CURLY = str.maketrans("\u201c\u201d\u201e", '"' * 3)
_GROUP = r"\((?:[^()]|\([^()]*\))*\)"  # in brackets, where there may be others
_WITH_PARTY = re.compile(rf"(.*?\S)\s*\(((?:[^()]|\([^()]*\))*)\)((?:\s*{_GROUP})*)")
_IN_BRACKETS = re.compile(r"\(([^()]*)\)")
_NOTHING_QUOTED = re.compile(r'"\s*"\s*$')
_PERSON = re.compile(r"\w.* [^\W\d_]*[A-Z]{2}")  # the surname in capitals


def split_name_line(line: str) -> tuple[str, ...]:
    """Return the one or two texts of a line; none for a blank line or a comment.

    Raises ValueError with the reason.
    """
    line = _NUMBERED.sub("", line.strip())  # some wards of 2007 were converted from PrefLib
    if line[:1] in {"\u201c", "\u201e"}:
        line = line.translate(_CURLY)
    if line.startswith('"'):
        found = tuple(_quoted(line))
    elif bare := _COMMENT.sub("", line).rstrip(" ,;"):
        found = (_SINGLE.sub(r"\1", bare),)
    else:
        return ()
    if len(" ()".join(found)) > MAX_CHARACTERS:
        raise ValueError(f"a name and a party may have at most {MAX_CHARACTERS} characters")
    if not 1 <= len(found) <= 2 or not found[0].strip():  # noqa: PLR2004 - a name and a party
        raise ValueError("there should be a name in quotes, and perhaps a party in quotes")
    return found


def split_packed_names(lines: Sequence[str], count: int) -> list[str]:
    """Return a line for each name and the title, if they share lines; otherwise nothing.

    Hill's files end so. Two texts on a line are a name and a party, so some line must have three.
    """
    filled = [line for line in lines if line and not line.startswith("#")]
    if not all(_ONLY_QUOTED.fullmatch(line) for line in filled):
        return []
    texts = [re.findall(r'"[^"]+"', line) for line in filled]
    is_packed = len(filled) <= count and any(len(found) > 2 for found in texts)  # noqa: PLR2004
    every = [text for found in texts for text in found]
    return every if is_packed and len(every) in (count, count + 1) else []


def parse_title(found: Sequence[str]) -> str:
    """Return the title that a line's texts form."""
    return " ".join(_tidy(text.strip().strip('"') if _is_quoted(text) else text) for text in found)


def parse_candidate(found: Sequence[str], *, withdrawn: bool = False) -> Candidate:
    """Return the candidate that a line's texts name; raises ValueError if there is no name."""
    name, party = map(_tidy, found if len(found) > 1 else _split_party(found[0]))
    if bracketed := _IN_BRACKETS.fullmatch(party):  # "Ann ALDER" "(Green)"
        party = bracketed[1]
    if party:  # Ann ALDER,Green (Green)
        name = name.removesuffix(f",{party}")
    if not name:
        raise ValueError("there should be a name between the quotes")
    return Candidate(name, party, withdrawn)


def unique_labels(candidates: Sequence[Candidate]) -> tuple[str, ...]:
    """Return a distinct label for each candidate: the name, with the party if needed."""
    names = Counter(each.name for each in candidates)
    first = [
        each.name if names[each.name] == 1 or not each.party else f"{each.name} ({each.party})"
        for each in candidates
    ]
    alike = Counter(first)
    return tuple(
        label if alike[label] == 1 else f"{label} [{number}]"
        for number, label in enumerate(first, 1)
    )


def _quoted(line: str) -> Iterator[str]:
    """Yield the texts in quotes."""
    if line.count('"') % 2:
        raise ValueError("a quote is not closed")
    at = 0
    found = list[str]()
    while match := _QUOTED.match(line, at):
        found.append(match[1].replace('""', '"'))
        at = match.end()
    if at == len(line) or line[at] == "#":
        yield from filter(str.strip, found)
    else:  # quotes around quotes that nobody doubled
        yield line.rstrip(" ,;").removeprefix('"').removesuffix('"')


def _split_party(text: str) -> tuple[str, str]:
    """Split a text into the name and the party, which may be ""."""
    text = _NOTHING_QUOTED.sub("", text)  # Ann ALDER ""
    parts = [part for part in text.split('"') if part.strip()]
    if len(parts) == 2 and text.rstrip().endswith('"'):  # noqa: PLR2004 - one of them in quotes
        first, last = (_PERSON.match(part) is not None for part in parts)
        party_first = last > first or (last == first and text.endswith(" "))
        if party_first and not text.lstrip().startswith('"'):  # Lab "Ann ALDER"
            parts.reverse()
        return parts[0], parts[1]
    if _is_quoted(text):
        text = text.strip().strip('"')
    if match := _WITH_PARTY.fullmatch(text.strip()):
        return match[1], match[2] + match[3]
    return text, ""


def _is_quoted(text: str) -> bool:
    text = text.strip()
    return len(text) > 2 and text[0] == text[-1] == '"' and text.count('"') == 2  # noqa: PLR2004


def _tidy(text: str) -> str:
    return " ".join(text.split())
