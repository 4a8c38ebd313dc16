"""A reader and a writer for BLT, the usual format of ranked ballots.

    4 2              candidates, seats
    -3               withdrawn candidates, if any
    3 1 2 0          three ballots: candidate 1 first, then 2
    0                the end of the ballots
    "Ann" ...        a line for each candidate, and an optional title

Hill, Wichmann and Woodall described the format ("Algorithm 123", The Computer Journal, 1987).
OpenSTV and OpaVote added comments, ballot ids `(A7) 1 2 0`, equal ranks `1=2` or `(1 2)`, and
skipped ranks `-`. As in those programs, a ballot cannot span lines.

A thousand wards have a million ballot lines, nearly all of plain numbers. The reader therefore
merges equal lines and tries a fast path with one table lookup for each number.

The writer uses only the core format, which every program reads. It merges equal ballots and sorts
them, so that equal elections give equal files and the order of casting is hidden.
"""

import re
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Never

from quorate_counting.answers import pack, unpack
from quorate_counting.display import visible
from quorate_counting.formats.candidate_names import (
    parse_candidate,
    parse_title,
    split_name_line,
    split_packed_names,
)
from quorate_counting.formats.model import (
    MAX_CANDIDATES,
    MAX_DIGITS,
    MAX_ERRORS,
    MAX_LINE_BYTES,
    VOID,
    BallotFileError,
    BallotSet,
    Candidate,
    FileContent,
    LineError,
    ReadOptions,
    WeightedBallots,
    excerpt,
    parse_weight,
    sample_question,
)
from quorate_counting.formats.rank_rules import RankRules

_EQUAL = re.compile(r"(?:(?<!\s)\s+)?=\s*")
_ID = re.compile(r"\([^()]*\)")
_TOKEN = re.compile(r"[()]|[^\s()]+")


class _BallotParser:
    """Parses ballots for candidates 1 to `count` into `weighted`.

    Withdrawn candidates are skipped. The others become the choices, numbered from 0.
    """

    def __init__(self, count: int, withdrawn: Collection[int], rules: RankRules) -> None:
        self.weighted = WeightedBallots()
        self._rules = rules
        self._count = count
        standing = [number for number in range(1, count + 1) if number not in withdrawn]
        self._places = {number: place for place, number in enumerate(standing)}
        self._question = sample_question("ranking", len(standing))

    def add(self, lines: Sequence[bytes], numbers: Sequence[int]) -> list[LineError]:
        """Add the ballots of these lines and return the first few errors.

        `numbers` has the number of each line.
        """
        one = dict.fromkeys((b"%d" % number for number in range(1, self._count + 1)), b"")
        one |= {b"%d" % n: pack(self._question, ((at,),)) for n, at in self._places.items()}
        whole = self.weighted.whole
        problems = list[LineError]()
        others = dict[bytes, list[int]]()
        for line, times in Counter(lines).items():
            if plain := _parse_simple_line(line, one.__getitem__):
                packed, votes = plain
                whole[packed] = whole.get(packed, 0) + votes * times
            else:
                others[line] = []
        for number, line in zip(numbers, lines, strict=True) if others else ():
            if line in others:
                others[line].append(number)
        for line, places in others.items():
            try:
                self._add_general(line.decode(errors="replace"), places)
            except ValueError as error:
                problems.append(LineError(places[0], f"{excerpt(line)}: {error}"))
                if len(problems) == MAX_ERRORS:
                    break
        return problems

    def _add_general(self, text: str, lines: Sequence[int]) -> None:
        """Add equal lines in any supported syntax. Raises ValueError with the reason."""
        named = _ID.match(text)
        text = text[named.end() :] if named else text
        text = text.partition("#")[0]
        tokens = _TOKEN.findall(_EQUAL.sub("=", text))
        if not tokens and not named:
            return
        if text.startswith("["):
            raise ValueError(
                "Droop's options in square brackets are not supported; withdraw with -2"
            )
        if "," in text:
            raise ValueError("separate the numbers with spaces, not commas")
        voters = parse_weight(tokens[0]) if tokens else None
        if voters is None:
            raise ValueError("a ballot begins with how many voters cast it")
        if named and voters != (1, 0):  # Droop writes ids without a weight
            raise ValueError("a ballot with an id must have the weight 1")
        if len(tokens) == 1 or tokens[-1] != "0":
            raise ValueError("a ballot ends with 0")
        ranks = self._rules.apply([tuple(rank) for rank in self._ranks(tokens[1:-1])], lines)
        places = [[self._places[n] for n in rank if n in self._places] for rank in ranks or ()]
        packed = VOID if ranks is None else pack(self._question, [rank for rank in places if rank])
        digits, decimals = voters
        self.weighted.add(packed, digits * len(lines), decimals)

    def _ranks(self, tokens: Sequence[str]) -> Iterator[list[int]]:
        """Yield the candidates of each rank; a skipped one has none."""
        together: list[int] | None = None
        for mark in tokens:
            if mark == "(" and together is None:
                together = []
            elif mark == ")" and together is not None:
                yield together
                together = None
            elif mark == "-" and together is None:
                yield []
            elif together is None:
                yield [self._number(each) for each in mark.split("=")]
            else:
                together.append(self._number(mark))
        if together is not None:
            raise ValueError("a bracket is not closed")

    def _number(self, text: str) -> int:
        if text.isascii() and text.isdigit() and len(text) <= MAX_DIGITS:
            number = int(text)
            if 1 <= number <= self._count:
                return number
        hint = "; a skipped rank is -" if text == "0" else ""  # where programs disagree
        known = f"candidates are numbered 1 to {self._count}"
        raise ValueError(f"{excerpt(text)} is not a candidate: {known}{hint}")


def _parse_simple_line(line: bytes, lookup: Callable[[bytes], bytes]) -> tuple[bytes, int] | None:
    """Return the packed ranking and the votes of a line of plain numbers, or None."""
    try:
        votes, *ranked, end = line.split()
        packed = b"".join(map(lookup, ranked))
    except (KeyError, ValueError):
        return None
    if end != b"0" or len(set(ranked)) < len(ranked) or not votes.isdigit():
        return None
    return (packed, int(votes)) if votes[0] != b"0"[0] and len(votes) <= MAX_DIGITS else None


_COMMENT = rb"\s*(?:#.*)?"
_BLANK = re.compile(_COMMENT)
_HEADER = re.compile(rb"([0-9]{1,9})\s+([0-9]{1,9})" + _COMMENT)
_WITHDRAWN = re.compile(rb"(-[0-9]{1,9}(?:\s+-[0-9]{1,9})*)" + _COMMENT)
_END = re.compile(rb"0" + _COMMENT)
_BEGINNING = re.compile(rb"(?:\s*+#[^\n]*+\n)*+\s*+[0-9]++[ \t]++[0-9]")  # never backtracks


def looks_like_blt(data: bytes) -> bool:
    """Return whether the first line with content begins with two numbers."""
    return _BEGINNING.match(data) is not None


def read_blt(data: bytes, how: ReadOptions, origins: Sequence[int] = ()) -> FileContent:
    """Read a file in UTF-8; raises BallotFileError.

    If it was converted from another format, `origins` has each line's number there. Notes and
    warnings use those numbers.
    """
    lines = [line.strip() for line in data.splitlines()]
    if max(map(len, lines), default=0) > MAX_LINE_BYTES:
        long = next(at for at, line in enumerate(lines) if len(line) > MAX_LINE_BYTES)
        _raise_at(lines, long, f"a line may have at most {MAX_LINE_BYTES} bytes")
    at = _next_content_line(lines, 0)
    header = _HEADER.fullmatch(lines[at]) if at < len(lines) else None
    if header is None:
        comma = "; a spreadsheet added commas" if at < len(lines) and b"," in lines[at] else ""
        wanted = "a BLT file begins with exactly two numbers: candidates and seats"
        _raise_at(lines, at, wanted + comma)
    count = int(header[1])
    seats = int(header[2])
    if not 1 <= count <= MAX_CANDIDATES:
        _raise_at(lines, at, f"there must be 1 to {MAX_CANDIDATES} candidates")
    if not 1 <= seats <= count:
        _raise_at(lines, at, f"{count} candidates can't fill {seats} seats")
    withdrawn = frozenset[int]()
    at = _next_content_line(lines, at + 1)
    if at < len(lines) and (gone := _WITHDRAWN.fullmatch(lines[at])):
        withdrawn = frozenset(int(number[1:]) for number in gone[1].split())
        if not withdrawn < set(range(1, count + 1)):
            _raise_at(
                lines, at, f"withdrawn candidates must be among 1 to {count}, and one must remain"
            )
        at += 1
    end = _find_ballots_end(lines, at)
    rules = RankRules(how, equal_ranks=True, cleaned=True)
    ballots = _BallotParser(count, withdrawn, rules)
    problems = ballots.add(lines[at:end], range(at + 1, end + 1))
    if end == len(lines):  # any names were parsed as ballots
        missing = LineError(end, "the file ends without the line that ends the ballots, a lone 0")
        raise BallotFileError(*problems[:1] or (missing,))
    notes_at = _find_source_note(lines, end + 1, count)
    candidates, title = _read_names(lines[:notes_at], end + 1, count, withdrawn, problems)
    if problems:
        raise BallotFileError(*problems[:MAX_ERRORS])
    content = FileContent(candidates, "ranking", ballots.weighted, title, seats)
    if notes_at < len(lines):
        content.warnings.append(
            f"line {notes_at + 1}: everything after the title is ignored; check that "
            f"{excerpt(title)} is the title, and not a candidate"
        )
    rules.report_to(content, origins)
    return content


def _find_source_note(lines: Sequence[bytes], start: int, count: int) -> int:
    """Return where the text after the title begins, if that is a source and a comment in quotes.

    Droop's files have these two lines. Any other text there is more likely a surplus name.
    """
    filled = [at for at in range(start, len(lines)) if not _BLANK.fullmatch(lines[at])]
    note = filled[count + 1 : count + 3]
    is_note = bool(note[1:]) and all(lines[at].lstrip().startswith(b'"') for at in note)
    return note[0] if is_note else len(lines)


def _read_names(
    lines: Sequence[bytes],
    start: int,
    count: int,
    withdrawn: Collection[int],
    problems: list[LineError],
) -> tuple[tuple[Candidate, ...], str]:
    """Return the candidates and the title. Errors are appended to `problems`."""
    candidates = list[Candidate]()
    title = None
    packed = split_packed_names([line.decode() for line in lines[start:]], count)
    numbered = enumerate(lines[start:], start + 1)
    for number, line in [(start + 1, text.encode()) for text in packed] or numbered:
        try:
            if not (found := split_name_line(line.decode())):
                continue
            if len(candidates) < count:
                gone = len(candidates) + 1 in withdrawn
                candidates.append(parse_candidate(found, withdrawn=gone))
            elif title is None:
                title = parse_title(found)
            else:
                more = (
                    f"only comments, which begin with #, may follow the {count} names and the title"
                )
                problems.append(LineError(number, f"{excerpt(line)}: {more}"))
                break
        except ValueError as error:
            problems.append(LineError(number, f"{excerpt(line)}: {error}"))
            break
    else:
        if len(candidates) < count:
            missing = f"the file ends after {len(candidates)} names of {count} candidates"
            problems.append(LineError(len(lines), missing))
    return tuple(candidates), title or ""


def _next_content_line(lines: Sequence[bytes], start: int) -> int:
    """Return the index of the next line that is neither blank nor a comment."""
    places = range(start, len(lines))
    return next((at for at in places if not _BLANK.fullmatch(lines[at])), len(lines))


def _find_ballots_end(lines: Sequence[bytes], start: int) -> int:
    """Return the index of the line that ends the ballots."""
    places = range(start, len(lines))
    return next(
        (at for at in places if lines[at][:1] == b"0" and _END.fullmatch(lines[at])), len(lines)
    )


def _raise_at(lines: Sequence[bytes], at: int, reason: str) -> Never:
    what = f"{excerpt(lines[at])}: " if at < len(lines) else "the file ends here: "
    raise BallotFileError(LineError(min(at + 1, max(len(lines), 1)), what + reason))


def write_blt(ballot_set: BallotSet) -> bytes:
    """Return the ballots as a BLT file in UTF-8. Raises ValueError for ballots with scores.

    Weights are in the profile's units. Equal ranks are written as `1=2`, since the core format has
    none. Chosen choices are written as ranks in ballot order.
    """
    if ballot_set.question.kind == "scoring":
        raise ValueError("a BLT file holds rankings, and these ballots hold scores")
    return "".join(f"{line}\n" for line in _lines(ballot_set)).encode()


def _lines(ballot_set: BallotSet) -> Iterator[str]:
    numbers = [at for at, each in enumerate(ballot_set.candidates, 1) if not each.withdrawn]
    candidates = len(ballot_set.candidates)
    yield f"{candidates} {min(ballot_set.question.seats, candidates)}"  # the format allows no more
    if gone := [f"-{at}" for at, each in enumerate(ballot_set.candidates, 1) if each.withdrawn]:
        yield " ".join(gone)
    for packed, votes in sorted(ballot_set.profile.items()):
        ranks = (
            [numbers[choice] for choice in (rank if isinstance(rank, tuple) else (rank,))]
            for rank in unpack(ballot_set.question, packed)
        )
        yield " ".join([str(votes), *("=".join(map(str, rank)) for rank in ranks), "0"])
    yield "0"
    yield from (_quoted(_full_name(each)) for each in ballot_set.candidates)
    yield _quoted(ballot_set.title or "No title")


def _full_name(candidate: Candidate) -> str:
    return f"{candidate.name} ({candidate.party})" if candidate.party else candidate.name


def _quoted(text: str) -> str:
    return '"' + visible(text).replace('"', "'") + '"'
