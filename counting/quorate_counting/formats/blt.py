"""A reader and a writer for BLT, the usual format of ranked ballots.

    4 2              candidates, seats
    -3               withdrawn candidates, if any
    3 1 2 0          three ballots: candidate 1 first, then 2
    0                the end of the ballots
    "Ann" ...        a line for each candidate, and an optional title

Hill, Wichmann and Woodall described the format ("Algorithm 123", The Computer Journal, 1987).
OpenSTV and OpaVote added comments, ballot ids `(A7) 1 2 0`, equal ranks `1=2` or `(1 2)`, and
skipped ranks `-`. As in those programs, a ballot cannot span lines. Droop is another counting
program, whose files differ in a few details.

A thousand wards have a million ballot lines, nearly all of plain numbers. The reader therefore
merges equal lines and tries a fast path with one table lookup for each number.

The writer uses only the core format, which every program reads. It merges equal ballots and sorts
them, so that equal elections give equal files and the order of casting is hidden.
"""

import re
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Never

from quorate_counting.answers import pack, split_packed, unpack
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
    Weight,
    WeightedBallots,
    excerpt,
    parse_weight,
    refusal,
    sample_question,
)
from quorate_counting.formats.rank_rules import Rank, RankRules

_EQUAL = re.compile(r"(?:(?<!\s)\s+)?=\s*")
"""An equals sign with the spaces around it. The look-behind keeps long runs of spaces fast."""
_BALLOT_ID = re.compile(r"\([^()]*\)")
_TOKEN = re.compile(r"[()]|[^\s()]+")
_COMMENT = rb"\s*(?:#.*)?"
_BLANK = re.compile(_COMMENT)
_HEADER = re.compile(rb"([0-9]{1,9})\s+([0-9]{1,9})" + _COMMENT)
_WITHDRAWN = re.compile(rb"(-[0-9]{1,9}(?:\s+-[0-9]{1,9})*)" + _COMMENT)
_END = re.compile(rb"0" + _COMMENT)
_BEGINNING = re.compile(rb"(?:\s*+#[^\n]*+\n)*+\s*+[0-9]++[ \t]++[0-9]")
"""Any comments, and then two numbers. With `*+` and `++`, the pattern never backtracks."""
_ZERO_DIGIT = ord("0")
_SOURCE_NOTE_LINES = 2


class _BallotParser:
    """Parses ballots for candidates 1 to `candidate_count` into `weighted`.

    Withdrawn candidates are skipped. The others become the choices, numbered from 0.
    """

    def __init__(self, candidate_count: int, withdrawn: Collection[int], rules: RankRules) -> None:
        self.weighted = WeightedBallots()
        self._rules = rules
        self._candidate_count = candidate_count
        standing = [number for number in range(1, candidate_count + 1) if number not in withdrawn]
        self._choices = {number: choice for choice, number in enumerate(standing)}
        """The choice of each standing candidate, by the candidate's number in the file."""
        self._question = sample_question("ranking", len(standing))

    def add(self, lines: Sequence[bytes], line_numbers: Sequence[int]) -> list[LineError]:
        """Add the ballots of these lines and return the first few errors."""
        other_lines = self._add_simple_lines(lines)
        if not other_lines:
            return []

        numbers_by_line = {line: list[int]() for line in other_lines}
        for number, line in zip(line_numbers, lines, strict=True):
            if line in numbers_by_line:
                numbers_by_line[line].append(number)

        problems = list[LineError]()
        for line, numbers in numbers_by_line.items():
            try:
                self._add_general(line.decode(errors="replace"), numbers)
            except ValueError as error:
                problems.append(LineError(numbers[0], f"{excerpt(line)}: {error}"))
                if len(problems) == MAX_ERRORS:
                    break
        return problems

    def _add_simple_lines(self, lines: Sequence[bytes]) -> list[bytes]:
        """Add the lines that have only plain numbers, and return the others, each once."""
        # A withdrawn candidate's number packs to no bytes.
        packed_by_number = {b"%d" % number: b"" for number in range(1, self._candidate_count + 1)}
        for number, choice in self._choices.items():
            packed_by_number[b"%d" % number] = pack(self._question, ((choice,),))

        votes_by_answer = self.weighted.whole
        other_lines = list[bytes]()
        for line, times in Counter(lines).items():
            ballot = _parse_simple_line(line, packed_by_number.__getitem__)
            if ballot is None:
                other_lines.append(line)
            else:
                packed, votes = ballot
                votes_by_answer[packed] = votes_by_answer.get(packed, 0) + votes * times
        return other_lines

    def _add_general(self, text: str, line_numbers: Sequence[int]) -> None:
        """Add equal lines in any supported syntax. Raises ValueError with the reason."""
        ballot_id = _BALLOT_ID.match(text)
        if ballot_id:
            text = text[ballot_id.end() :]
        text = text.partition("#")[0]
        tokens = _TOKEN.findall(_EQUAL.sub("=", text))
        if not tokens and not ballot_id:
            return  # a blank line or a comment

        if text.startswith("["):
            raise ValueError(
                "Droop's options in square brackets are not supported; withdraw with -2"
            )
        if "," in text:
            raise ValueError("separate the numbers with spaces, not commas")
        weight = parse_weight(tokens[0]) if tokens else None
        if weight is None:
            raise ValueError("a ballot begins with how many voters cast it")
        if ballot_id and weight != Weight(1):  # Droop writes ids without a weight
            raise ValueError("a ballot with an id must have the weight 1")
        if tokens[-1] != "0":
            raise ValueError("a ballot ends with 0")

        written_ranks = [tuple(rank) for rank in self._parse_ranks(tokens[1:-1])]
        ranks = self._rules.apply(written_ranks, line_numbers)
        packed = VOID if ranks is None else self._pack_standing(ranks)
        self.weighted.add(packed, weight.digits * len(line_numbers), weight.decimals)

    def _pack_standing(self, ranks: Sequence[Rank]) -> bytes:
        """Pack ranks of candidates' numbers, without the withdrawn candidates."""
        standing_ranks = list[list[int]]()
        for rank in ranks:
            choices = [self._choices[number] for number in rank if number in self._choices]
            if choices:
                standing_ranks.append(choices)
        return pack(self._question, standing_ranks)

    def _parse_ranks(self, tokens: Sequence[str]) -> Iterator[list[int]]:
        """Yield the candidates of each rank; a skipped one has none."""
        bracketed: list[int] | None = None  # the candidates since an opening bracket
        for word in tokens:
            if bracketed is not None:
                if word == ")":
                    yield bracketed
                    bracketed = None
                else:
                    bracketed.append(self._parse_number(word))
            elif word == "(":
                bracketed = []
            elif word == "-":
                yield []
            else:
                yield [self._parse_number(part) for part in word.split("=")]
        if bracketed is not None:
            raise ValueError("a bracket is not closed")

    def _parse_number(self, text: str) -> int:
        """Return a candidate's number. Raises ValueError if there is no such candidate."""
        if text.isascii() and text.isdigit() and len(text) <= MAX_DIGITS:
            number = int(text)
            if 1 <= number <= self._candidate_count:
                return number
        # Programs disagree on what a 0 inside a ballot means, so it is refused with a hint.
        hint = "; a skipped rank is -" if text == "0" else ""
        numbering = f"candidates are numbered 1 to {self._candidate_count}"
        raise ValueError(f"{excerpt(text)} is not a candidate: {numbering}{hint}")


def _parse_simple_line(line: bytes, lookup: Callable[[bytes], bytes]) -> tuple[bytes, int] | None:
    """Return the packed ranking and the votes of a line of plain numbers, or None.

    `lookup` gives the packed form of a candidate's number, or raises KeyError. Every other line,
    valid or not, is left to the general parser, which can explain it.
    """
    try:
        votes, *ranked, end = line.split()
        packed = b"".join(map(lookup, ranked))
    except (KeyError, ValueError):
        return None
    if end != b"0" or len(set(ranked)) < len(ranked):
        return None
    if not votes.isdigit() or votes[0] == _ZERO_DIGIT or len(votes) > MAX_DIGITS:
        return None
    return packed, int(votes)


def looks_like_blt(data: bytes) -> bool:
    """Return whether the first line with content begins with two numbers."""
    return _BEGINNING.match(data) is not None


def read_blt(data: bytes, read_options: ReadOptions, origins: Sequence[int] = ()) -> FileContent:
    """Read a file in UTF-8; raises BallotFileError.

    If it was converted from another format, `origins` has each line's number there. Notes and
    warnings use those numbers.
    """
    lines = [line.strip() for line in data.splitlines()]
    _check_line_lengths(lines)
    header_index = _find_content_line(lines, 0)
    candidate_count, seats = _read_header(lines, header_index)

    ballots_start = _find_content_line(lines, header_index + 1)
    withdrawn = _read_withdrawn(lines, ballots_start, candidate_count)
    if withdrawn:
        ballots_start += 1

    ballots_end = _find_ballots_end(lines, ballots_start)
    rules = RankRules(read_options, equal_ranks=True, cleaned=True)
    parser = _BallotParser(candidate_count, withdrawn, rules)
    line_numbers = range(ballots_start + 1, ballots_end + 1)
    problems = parser.add(lines[ballots_start:ballots_end], line_numbers)
    if ballots_end == len(lines):  # no line ends the ballots
        if problems:  # any names were parsed as ballots, so only the first error means much
            raise BallotFileError(problems[0])
        raise refusal(ballots_end, "the file ends without the line that ends the ballots, a lone 0")

    names_start = ballots_end + 1
    names_end = _find_source_note(lines, names_start, candidate_count)
    candidates, title = _read_names(
        lines[:names_end], names_start, candidate_count, withdrawn, problems
    )
    if problems:
        raise BallotFileError(*problems[:MAX_ERRORS])

    content = FileContent(candidates, "ranking", parser.weighted, title, seats)
    if names_end < len(lines):
        content.warnings.append(
            f"line {names_end + 1}: everything after the title is ignored; check that "
            f"{excerpt(title)} is the title, and not a candidate"
        )
    rules.report_to(content, origins)
    return content


def _check_line_lengths(lines: Sequence[bytes]) -> None:
    if max(map(len, lines), default=0) > MAX_LINE_BYTES:
        long_index = next(index for index, line in enumerate(lines) if len(line) > MAX_LINE_BYTES)
        _raise_at(lines, long_index, f"a line may have at most {MAX_LINE_BYTES} bytes")


def _read_header(lines: Sequence[bytes], index: int) -> tuple[int, int]:
    """Return the numbers of candidates and of seats in this line. Raises BallotFileError."""
    line = lines[index] if index < len(lines) else b""
    header = _HEADER.fullmatch(line)
    if header is None:
        reason = "a BLT file begins with exactly two numbers: candidates and seats"
        if b"," in line:
            reason += "; a spreadsheet added commas"
        _raise_at(lines, index, reason)
    candidate_count = int(header[1])
    seats = int(header[2])
    if not 1 <= candidate_count <= MAX_CANDIDATES:
        _raise_at(lines, index, f"there must be 1 to {MAX_CANDIDATES} candidates")
    if not 1 <= seats <= candidate_count:
        _raise_at(lines, index, f"{candidate_count} candidates can't fill {seats} seats")
    return candidate_count, seats


def _read_withdrawn(lines: Sequence[bytes], index: int, candidate_count: int) -> frozenset[int]:
    """Return the candidates that a line such as `-2 -5` withdraws; none for any other line."""
    match = _WITHDRAWN.fullmatch(lines[index]) if index < len(lines) else None
    if match is None:
        return frozenset()
    withdrawn = frozenset(int(number.removeprefix(b"-")) for number in match[1].split())
    is_proper_subset = withdrawn < set(range(1, candidate_count + 1))
    if not is_proper_subset:
        reason = f"withdrawn candidates must be among 1 to {candidate_count}, and one must remain"
        _raise_at(lines, index, reason)
    return withdrawn


def _find_source_note(lines: Sequence[bytes], start: int, candidate_count: int) -> int:
    """Return the index of the line at which a note after the title begins, or `len(lines)`.

    Droop's files have such a note: a source and a comment, each on a line in quotes. Any other text
    after the title is more likely a surplus name, which `_read_names` reports.
    """
    filled = [index for index in range(start, len(lines)) if not _BLANK.fullmatch(lines[index])]
    after_title = filled[candidate_count + 1 :]
    note_indexes = after_title[:_SOURCE_NOTE_LINES]
    are_quoted = all(lines[index].lstrip().startswith(b'"') for index in note_indexes)
    if len(note_indexes) == _SOURCE_NOTE_LINES and are_quoted:
        return note_indexes[0]
    return len(lines)


def _read_names(
    lines: Sequence[bytes],
    start: int,
    candidate_count: int,
    withdrawn: Collection[int],
    problems: list[LineError],
) -> tuple[tuple[Candidate, ...], str]:
    """Return the candidates and the title. The first error is appended to `problems`."""
    names_from_shared_lines = split_packed_names(
        [line.decode() for line in lines[start:]], candidate_count
    )
    if names_from_shared_lines:
        numbered_lines = [(start + 1, text.encode()) for text in names_from_shared_lines]
    else:
        numbered_lines = list(enumerate(lines[start:], start + 1))

    candidates = list[Candidate]()
    title = None
    for number, line in numbered_lines:
        try:
            texts = split_name_line(line.decode())
            if not texts:
                continue
            if len(candidates) < candidate_count:
                has_withdrawn = len(candidates) + 1 in withdrawn
                candidates.append(parse_candidate(texts, withdrawn=has_withdrawn))
            elif title is None:
                title = parse_title(texts)
            else:
                reason = (
                    f"only comments, which begin with #, may follow the {candidate_count} names "
                    "and the title"
                )
                problems.append(LineError(number, f"{excerpt(line)}: {reason}"))
                break
        except ValueError as error:
            problems.append(LineError(number, f"{excerpt(line)}: {error}"))
            break
    else:
        if len(candidates) < candidate_count:
            reason = f"the file ends after {len(candidates)} names of {candidate_count} candidates"
            problems.append(LineError(len(lines), reason))
    return tuple(candidates), title or ""


def _find_content_line(lines: Sequence[bytes], start: int) -> int:
    """Return the index of the next line that is neither blank nor a comment, or `len(lines)`."""
    for index in range(start, len(lines)):
        if not _BLANK.fullmatch(lines[index]):
            return index
    return len(lines)


def _find_ballots_end(lines: Sequence[bytes], start: int) -> int:
    """Return the index of the line that ends the ballots, or `len(lines)`."""
    for index in range(start, len(lines)):
        # The first test spares nearly every ballot the regular expression.
        if lines[index][:1] == b"0" and _END.fullmatch(lines[index]):
            return index
    return len(lines)


def _raise_at(lines: Sequence[bytes], index: int, reason: str) -> Never:
    """Raise BallotFileError for the line with this index, which may be past the file's end."""
    if index < len(lines):
        raise refusal(index + 1, f"{excerpt(lines[index])}: {reason}")
    raise refusal(max(len(lines), 1), f"the file ends here: {reason}")


def write_blt(ballot_set: BallotSet) -> bytes:
    """Return the ballots as a BLT file in UTF-8. Raises ValueError for ballots with scores.

    Weights are in the profile's units. Equal ranks are written as `1=2`, since the core format has
    none. If voters chose candidates and did not rank them, each answer is written as a ranking of
    the chosen candidates in the order of the ballot paper.
    """
    if ballot_set.question.kind == "scoring":
        raise ValueError("a BLT file holds rankings, and these ballots hold scores")
    if any(split_packed(ballot_set.question, packed)[1] for packed in ballot_set.profile):
        raise ValueError("a BLT file cannot hold written names, and these ballots have some")
    return "".join(f"{line}\n" for line in _format_lines(ballot_set)).encode()


def _format_lines(ballot_set: BallotSet) -> Iterator[str]:
    """Yield the header, the withdrawn candidates, the ballots, the names and the title."""
    standing_numbers = list[int]()  # each choice's number in the file
    withdrawn_numbers = list[int]()
    for number, candidate in enumerate(ballot_set.candidates, 1):
        if candidate.withdrawn:
            withdrawn_numbers.append(number)
        else:
            standing_numbers.append(number)

    candidate_count = len(ballot_set.candidates)
    seats = min(ballot_set.question.seats, candidate_count)  # the format allows no more
    yield f"{candidate_count} {seats}"
    if withdrawn_numbers:
        yield " ".join(f"-{number}" for number in withdrawn_numbers)

    for packed, votes in sorted(ballot_set.profile.items()):
        ranks = list[str]()
        for rank in unpack(ballot_set.question, packed):
            choices = rank if isinstance(rank, tuple) else (rank,)
            ranks.append("=".join(str(standing_numbers[choice]) for choice in choices))
        yield " ".join([str(votes), *ranks, "0"])
    yield "0"

    for candidate in ballot_set.candidates:
        yield _quote(_format_name(candidate))
    yield _quote(ballot_set.title or "No title")


def _format_name(candidate: Candidate) -> str:
    return f"{candidate.name} ({candidate.party})" if candidate.party else candidate.name


def _quote(text: str) -> str:
    return '"' + visible(text).replace('"', "'") + '"'
