"""A reader and a writer for ABIF, a ballot format for both rankings and scores.

A file has a title, a token for each choice, and one line for each distinct ballot, in byte order:
`12:c2>c1=c3`, `12:c2/5>c1/0` with scores, `12:c1/1=c2/1` for approval. Reserved characters in names
are replaced. The reader also takes names in place of tokens, and commas between scores. See
https://electowiki.org/wiki/ABIF.
"""

import json
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import groupby, islice
from typing import NamedTuple, cast

from quorate_counting.answers import pack, unpack
from quorate_counting.formats.model import (
    MAX_CANDIDATES,
    MAX_ERRORS,
    MAX_LINE_BYTES,
    VOID,
    BallotFileError,
    BallotSet,
    Candidate,
    FileContent,
    LineError,
    ReadOptions,
    excerpt,
    is_approval,
    parse_weight,
    refusal,
    sample_question,
)
from quorate_counting.formats.rank_rules import Rank, RankRules, ranks_by_number
from quorate_counting.questions import MAX_SCORE, Question
from quorate_counting.registry import Kind

_NAME_REPLACEMENTS = str.maketrans({"[": "(", "]": ")", "#": "no. ", '"': "'"})

_CANDIDATE = r"""\[[^\]]*\]|"[^"]*"|[^\s\[\]"/>=,:#]+"""
_METADATA = re.compile(r"""\{\s*"?(\w+)"?\s*:(.*?)\}\s*(?:#.*)?""")
_DECLARATION = re.compile(rf"=\s*({_CANDIDATE})\s*:\s*({_CANDIDATE})\s*(?:#.*)?")
_VOTES = re.compile(r"([0-9.]+)\s*:(.*)")
_PREFERENCE = re.compile(rf"\s*({_CANDIDATE})\s*(?:/\s*([0-9]{{1,9}})\s*)?([>=,]|#.*|$)")
_LINE_START = re.compile(r"\{.*\}|=.*:|[0-9.]+\s*:|\[.*\]\s*:")
_SAMPLE_BYTES = 1 << 16
_SAMPLE_LINES = 20


class _Ballot(NamedTuple):
    """A line of votes. `ranks` is None if commas leave the order to the ratings."""

    line: int
    weight: tuple[int, int]
    ranks: list[Rank] | None
    ratings: dict[int, int]


def looks_like_abif(data: bytes) -> bool:
    """Return whether most of the first lines are ABIF's, and not all of them metadata."""
    lines = map(str.strip, data[:_SAMPLE_BYTES].decode(errors="replace").splitlines())
    sample = list(islice((line for line in lines if line and line[0] != "#"), _SAMPLE_LINES))
    known = [line for line in sample if _LINE_START.match(line)]
    return 2 * len(known) > len(sample) and any(line[0] != "{" for line in known)


def read_abif(text: str, question: Question, how: ReadOptions) -> FileContent:
    """Return the ballots, as far as the question's method can use them. Raises BallotFileError."""
    reader = _Reader()
    for number, line in enumerate(map(str.strip, text.splitlines()), 1):
        try:
            reader.add(number, line)
        except ValueError as error:
            reader.problems.append(LineError(number, f"{excerpt(line)}: {error}"))
            if len(reader.problems) == MAX_ERRORS:
                break
    if reader.problems:
        raise BallotFileError(*reader.problems)
    return reader.content(question, how)


class _Reader:
    """Collects the lines of a file."""

    def __init__(self) -> None:
        self.problems = list[LineError]()
        self._metadata = dict[str, str]()
        self._names = list[str]()
        self._numbers = dict[str, int]()  # by token and by name
        self._declared = 0
        self._ballots = list[_Ballot]()

    def add(self, number: int, line: str) -> None:
        """Add a line. Raises ValueError with the reason."""
        if len(line) > MAX_LINE_BYTES:
            raise ValueError(f"a line may have at most {MAX_LINE_BYTES} characters")
        if found := _VOTES.fullmatch(line):
            weight = parse_weight(found[1])
            if weight is None and found[1] != "0":
                raise ValueError("a ballot begins with how many voters cast it")
            ranks, ratings = self._preferences(found[2].strip())
            self._ballots += [_Ballot(number, weight, ranks, ratings)] if weight else []
        elif found := _DECLARATION.fullmatch(line):
            token = _unquoted(found[1])
            name = _unquoted(found[2])
            if token in self._numbers:
                raise ValueError("a token is declared once, before the ballots that use it")
            self._numbers[token] = self._add_candidate(name)
            self._declared += 1
        elif found := _METADATA.fullmatch(line):
            value = found[2].strip()
            self._metadata[found[1]] = value.strip('"')
            with suppress(ValueError):
                self._metadata[found[1]] = json.loads(value if value[:1] == '"' else "")
        elif line and not line.startswith("#"):
            raise ValueError("a line of ABIF is `=token:[Name]`, `3:a>b`, `{...}` or a # comment")

    def content(self, question: Question, how: ReadOptions) -> FileContent:
        """Return what the lines hold. Raises BallotFileError."""
        if not self._names:
            raise refusal(0, "this ABIF file names no candidate")
        kind = self._kind(question)
        content = FileContent(tuple(map(Candidate, self._names)), kind)
        content.title = self._metadata.get("title", "").encode(errors="replace").decode()
        content.no_opinion = self._metadata.get("unranked") == "no opinion"
        stated = self._metadata.get("max_rating", "")
        if question.counting_method.scale == "top" and re.fullmatch("[1-9][0-9]{0,2}", stated):
            content.top = max(question.top, min(int(stated), MAX_SCORE))
            question = replace(question, top=content.top)
        rules = RankRules(how, equal_ranks=True, cleaned=True)
        packing = replace(question, choices=("",) * len(self._names))
        packing = packing if kind == "scoring" else sample_question(kind, len(self._names))
        names = {number: excerpt(name) for number, name in enumerate(self._names)}
        for ballot in self._ballots:
            try:
                content.weighted.add(_pack(packing, ballot, rules, names), *ballot.weight)
            except ValueError as error:
                self.problems.append(LineError(ballot.line, str(error)))
        if self.problems:
            raise BallotFileError(*self.problems[:MAX_ERRORS])
        self._check_ballot_count(content)
        meaning = {"choosing": "1 chooses a candidate", "scoring": "the highest score is the best"}
        content.notes.append(f"read as ABIF; {meaning.get(kind, 'the first rank is the best')}")
        if self._declared and (others := self._names[self._declared :]):
            content.warnings.append(
                f"{excerpt(others[0])} is not declared like the others, and counts as a candidate"
            )
        rules.report_to(content)
        return content

    def _kind(self, question: Question) -> Kind:
        """Return how to read the ballots for a method."""
        highest = max((max(b.ratings.values()) for b in self._ballots if b.ratings), default=None)
        if highest is None:
            return "ranking"
        if question.kind == "choosing" and highest > 1:
            if is_approval(question):
                raise refusal(0, f"the file has scores, but {question.method} needs 0 or 1")
            return "ranking"
        return question.kind

    def _check_ballot_count(self, content: FileContent) -> None:
        stated = self._metadata.get("ballotcount", "")
        found = sum(content.weighted.whole.values())
        if stated.isdigit() and not content.weighted.fractions and stated != str(found):
            content.warnings.append(
                f"the file's ballotcount is {excerpt(stated)}, but the ballots add up to {found}; "
                "check that the file is complete"
            )

    def _preferences(self, text: str) -> tuple[list[Rank] | None, dict[int, int]]:
        """Return the ranks and the ratings in the text after the colon."""
        ranks = list[Rank]()
        ratings = dict[int, int]()
        marks = [">"]
        at = 0
        while at < len(text) and not text.startswith("#"):
            found = _PREFERENCE.match(text, at)
            if found is None:
                raise ValueError("candidates are separated by >, = or a comma, as in a/5>[B b]/3")
            token = _unquoted(found[1])
            number = self._numbers[token] if token in self._numbers else self._add_candidate(token)
            ranks.append((number,) if marks[-1] == ">" else (*ranks.pop(), number))
            if found[2]:
                if number in ratings:
                    raise ValueError(f"{excerpt(token)} has two scores")
                ratings[number] = int(found[2])
            marks.append(found[3])
            at = found.end()
        if marks[-1] in (">", "=") and ranks:
            raise ValueError("the ballot ends in the middle")
        if "," in marks and not ratings:
            raise ValueError(
                "a comma gives no order; write > or = between candidates without scores"
            )
        return None if "," in marks else ranks, ratings

    def _add_candidate(self, name: str) -> int:
        if not name or len(self._names) == MAX_CANDIDATES:
            raise ValueError(f"there may be {MAX_CANDIDATES} candidates, and each needs a name")
        self._names.append(name)
        self._numbers.setdefault(name, len(self._names) - 1)
        return len(self._names) - 1


def _pack(packing: Question, ballot: _Ballot, rules: RankRules, names: dict[int, str]) -> bytes:
    """Return a ballot as a packed answer, or VOID. Raises ValueError."""
    ratings: Sequence[tuple[int, int]] = [(score, c) for c, score in ballot.ratings.items()]
    if packing.kind == "ranking":
        given = (
            ranks_by_number(ratings, highest_first=True) if ballot.ranks is None else ballot.ranks
        )
        ranks = rules.apply(given, [ballot.line], names)
        return VOID if ranks is None else pack(packing, ranks)
    if ballot.ranks and not ratings:
        raise ValueError("this ballot has no scores, unlike the others")
    if packing.kind == "choosing":
        return pack(packing, sorted(choice for score, choice in ratings if score))
    if ratings and max(ratings)[0] > packing.best:
        raise ValueError(f"the score {max(ratings)[0]} is above {packing.best}; see --top")
    return pack(packing, [ballot.ratings.get(c, -1) for c in range(len(names)) if ratings])


def _unquoted(token: str) -> str:
    return " ".join((token[1:-1] if token[0] in '["' else token).split())


def write_abif(ballot_set: BallotSet) -> bytes:
    """Return the election as an ABIF file in UTF-8."""
    return "".join(f"{line}\n" for line in _lines(ballot_set)).encode()


def _lines(ballot_set: BallotSet) -> Iterator[str]:
    question = ballot_set.question
    yield json.dumps({"title": _escape_name(ballot_set.title or "No title")}, ensure_ascii=False)
    if question.kind == "scoring":
        yield '{"min_rating": 0}'
        yield f'{{"max_rating": {question.best}}}'
    if question.no_opinion:
        yield '{"unranked": "no opinion"}'
    for number, name in enumerate(question.choices, 1):
        yield f"=c{number}:[{_escape_name(name)}]"
    for packed, votes in sorted(ballot_set.profile.items()):
        yield f"{votes}:{_ballot(question, packed)}"


def _ballot(question: Question, packed: bytes) -> str:
    answer = unpack(question, packed)
    if question.kind == "scoring":
        scores = cast("tuple[int, ...]", answer)
        given = sorted((-score, choice) for choice, score in enumerate(scores) if score >= 0)
        levels = groupby(given, key=lambda each: each[0])
        return ">".join(
            "=".join(f"c{choice + 1}/{-score}" for score, choice in level) for _, level in levels
        )
    if question.kind == "choosing":
        # Without a rating, readers take several choices for a ranking with a tie.
        rating = "/1" if question.max > 1 or not question.counting_method.max_is_seats else ""
        return "=".join(f"c{choice + 1}{rating}" for choice in cast("tuple[int, ...]", answer))
    ranks = cast("tuple[tuple[int, ...], ...]", answer)
    return ">".join("=".join(f"c{choice + 1}" for choice in rank) for rank in ranks)


def _escape_name(name: str) -> str:
    return " ".join(name.translate(_NAME_REPLACEMENTS).split())
