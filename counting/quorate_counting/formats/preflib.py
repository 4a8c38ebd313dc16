"""Readers for two research archives: PrefLib, and Scottish wards as CSV.

    # DATA TYPE: soi                     2,1,
    # TITLE: Hill ward                   12,1,2,
    # NUMBER ALTERNATIVES: 2             3,2,
    # ALTERNATIVE NAME 1: Alder          "Candidate 1","Ann ALDER","Green (Gr)",
    # ALTERNATIVE NAME 2: Birch          "Candidate 2","Bob BIRCH","Independent (Ind)",
    12: 1,2                              "Hill ward",
    3: {1,2}

Both hold the same information as a BLT file, so they are converted to BLT line by line. PrefLib's
categorical data (`cat`) has a group of candidates for each category, such as Yes and No. The groups
become ranks, scores or approvals, whichever the method counts.
"""

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from quorate_counting.answer_words import meaning_of
from quorate_counting.answers import pack, unpack
from quorate_counting.formats.blt import read_blt
from quorate_counting.formats.model import (
    MAX_ERRORS,
    VOID,
    WHOLE_FILE,
    BallotFileError,
    FileContent,
    LineError,
    ReadOptions,
    WeightedBallots,
    excerpt,
    is_approval,
    listing,
    refusal,
    sample_question,
)
from quorate_counting.questions import Question


class _Line(NamedTuple):
    """A text, and the number of the line that it comes from."""

    number: int
    text: bytes


_COMMENTS = re.compile(rb"(?:\s*+#[^\n]*+)*+")
_HEADER_LINE = re.compile(rb"# ([A-Z ]+[0-9]*): *(.*)")
_DATA_TYPES = (b"soc", b"soi", b"toc", b"toi", b"cat")
"""PrefLib's data types for ballots. Others look similar but mean something else.

The first four are orders. `so` is strict and `to` has ties; `c` is complete and `i` incomplete.
"""
_CATEGORY = re.compile(rb"\{[^{}]*\}|[0-9]+")
_WARD_HEADER = re.compile(rb"[0-9]+,[0-9]+,*\s")
_WARD_CANDIDATE = re.compile(rb'"Candidate [0-9]+", *')
_AS_BLT = bytes.maketrans(b":,{}", b"  ()")
"""Turns the ballot `3: {1,2},4` into `3  (1 2) 4`, which lacks only BLT's final 0."""
_ABSENT = _Line(WHOLE_FILE, b"")
"""Stands for a line that the header lacks."""


class _Parts(NamedTuple):
    """The lines of a file, by section."""

    numbers: _Line  # BLT's first line: the numbers of candidates and of seats
    ballots: Sequence[_Line]
    names: Sequence[_Line]
    title: Sequence[_Line]


class _CategoryBallot(NamedTuple):
    """A line of categorical data, such as `12: {1,3},2`."""

    line: _Line
    voters: bytes
    categories: list[bytes]


_Header = Mapping[bytes, _Line]
"""The header of a PrefLib file: the value of each key, such as `TITLE`."""


def is_archive_format(data: bytes) -> bool:
    """Return whether a UTF-8 file is one of PrefLib or of a Scottish ward."""
    return _is_preflib(data) or bool(_WARD_HEADER.match(data) and _WARD_CANDIDATE.search(data))


def _is_preflib(data: bytes) -> bool:
    comments = _COMMENTS.match(data)
    return bool(comments and re.search(rb"(?m)^# NUMBER ALTERNATIVES:", comments[0]))


def read_archive_format(
    data: bytes, question: Question, read_options: ReadOptions
) -> FileContent | None:
    """Parse a UTF-8 file, or return None if it has neither format. Raises BallotFileError."""
    if not is_archive_format(data):
        return None

    lines = [_Line(number, text.strip()) for number, text in enumerate(data.splitlines(), 1)]
    header = dict[bytes, _Line]()
    for line in lines:
        if match := _HEADER_LINE.match(line.text):
            header[match[1]] = _Line(line.number, match[2])
    parts = _split_preflib(lines, header) if _is_preflib(data) else _split_ward(lines)
    content = _read_as_blt(lines, parts, read_options)
    _check_voters(header, content)

    data_type = header.get(b"DATA TYPE", _ABSENT).text
    if data_type == b"cat":
        _convert_categories(content, parts.ballots, header, question, read_options)
    elif read_options.best:
        raise refusal(WHOLE_FILE, "--best does not apply: this file's rankings begin with the best")
    elif data_type == b"toc" and is_approval(question):
        _drop_last_ranks(content)
    return content


def _read_as_blt(lines: Sequence[_Line], parts: _Parts, read_options: ReadOptions) -> FileContent:
    """Convert the parts to BLT and read that. Errors quote the original lines."""

    def quote_original(line: _Line) -> str:
        return excerpt(lines[line.number - 1].text)

    if not parts.names or parts.numbers.text.split()[0] != b"%d" % len(parts.names):
        reason = f"this number of candidates does not match the {len(parts.names)} names"
        raise refusal(parts.numbers.number, f"{quote_original(parts.numbers)}: {reason}")

    blt_lines = [parts.numbers]
    blt_lines += [
        _Line(ballot.number, ballot.text.translate(_AS_BLT) + b" 0")
        for ballot in parts.ballots
        if ballot.text
    ]
    end_of_ballots = _Line(parts.names[0].number, b"0")
    blt_lines += [end_of_ballots, *parts.names, *parts.title]

    blt = b"\n".join(line.text for line in blt_lines)
    try:
        return read_blt(blt, read_options, origins=[line.number for line in blt_lines])
    except BallotFileError as error:
        # Give each error the number and the text of its line in the original file.
        problems: list[LineError] = []
        for problem in error.problems:
            line = blt_lines[problem.line - 1]
            text = problem.text.replace(excerpt(line.text), quote_original(line), 1)
            problems.append(LineError(line.number, text))
        raise BallotFileError(*problems) from None


def _split_preflib(lines: Sequence[_Line], header: _Header) -> _Parts:
    """Return the parts of a PrefLib file. It states no seats, so it is for one."""
    data_type = header.get(b"DATA TYPE", _Line(1, b""))
    if data_type.text not in _DATA_TYPES:
        supported = b", ".join(_DATA_TYPES).decode()
        raise refusal(
            data_type.number,
            f"PrefLib's data type {excerpt(data_type.text)} is not read, only {supported}",
        )
    alternatives = header[b"NUMBER ALTERNATIVES"]
    names = _list_numbered(header, b"ALTERNATIVE NAME")
    title = header.get(b"TITLE", _ABSENT)
    return _Parts(
        numbers=_Line(alternatives.number, alternatives.text + b" 1"),
        ballots=[line for line in lines if not line.text.startswith(b"#")],
        names=[_Line(name.number, _quote(name.text)) for name in names],
        title=[_Line(title.number, _quote(title.text))] if title.text else [],
    )


def _list_numbered(header: _Header, key: bytes) -> list[_Line]:
    """Return the values of `KEY 1`, `KEY 2` and so on, up to the first that is missing."""
    values: list[_Line] = []
    while value := header.get(b"%s %d" % (key, len(values) + 1)):
        values.append(value)
    return values


def _check_voters(header: _Header, content: FileContent) -> None:
    """Refuse a file that has more or fewer voters than its header says."""
    stated_voters = header.get(b"NUMBER VOTERS", _ABSENT)
    if not stated_voters.text.isdigit() or content.weighted.fractions:
        return
    total = sum(content.weighted.whole.values())
    if stated_voters.text != b"%d" % total:
        raise refusal(
            stated_voters.number,
            f"the header says {excerpt(stated_voters.text)} voters, but the ballots add up to "
            f"{total}; check that the file is complete, or delete this line",
        )


def _drop_last_ranks(content: FileContent) -> None:
    """Remove the last rank of complete orders, which holds everybody who was not named."""
    packing = sample_question("ranking", len(content.candidates))

    def shorten(packed: bytes) -> bytes:
        return VOID if packed == VOID else pack(packing, unpack(packing, packed)[:-1])

    shortened = WeightedBallots()
    for packed, votes in content.weighted.whole.items():
        shortened.add(shorten(packed), votes)
    for packed, weight in content.weighted.fractions:
        shortened.add(shorten(packed), weight.digits, weight.decimals)
    content.weighted = shortened
    content.notes.append("each ballot lists everybody, so its last rank is read as not approved")


def _convert_categories(
    content: FileContent,
    lines: Sequence[_Line],
    header: _Header,
    question: Question,
    read_options: ReadOptions,
) -> None:
    """Replace the rankings with what the categories mean for the method.

    The lines were read as rankings before, so their numbers are known to be valid.
    """
    if question.counting_method.cumulative:
        raise refusal(WHOLE_FILE, "the file has categories, but cumulative needs numbers of votes")
    ballots = [_split_categories(line) for line in lines if line.text]
    names = [name.text.decode() for name in _list_numbered(header, b"CATEGORY NAME")]
    if not names:
        most_categories = max((len(ballot.categories) for ballot in ballots), default=1)
        names = [f"category {number}" for number in range(1, most_categories + 1)]
    if not names:
        raise refusal(WHOLE_FILE, "its data type is 'cat', but no ballot has a category")
    _check_category_ballots(ballots, len(names))

    last_is_best = read_options.best == "highest" if read_options.best else _are_rising(names)
    best_score = len(names) - 1
    # Grades must match one to one. Points only need to be on the scale.
    fits_scale = question.best == best_score if question.grades else question.best >= best_score
    if question.kind == "scoring" and not fits_scale:
        reason = f"its {len(names)} categories do not fit the scale of {question.method}"
        raise refusal(WHOLE_FILE, f"{reason}; see --top and --grades")

    content.kind = question.kind
    content.weighted = WeightedBallots()
    packing = sample_question(question.kind, len(content.candidates))
    for ballot in ballots:
        choices_by_category = [_parse_category(category) for category in ballot.categories]
        if last_is_best:
            choices_by_category.reverse()
        content.weighted.add(_pack_levels(packing, choices_by_category), int(ballot.voters))

    best_first = reversed(names) if last_is_best else names
    meanings = {
        "choosing": "only the first chooses a candidate",
        "ranking": "each is a rank",
        "scoring": f"they score {best_score} down to 0",
    }
    content.notes.append(
        f"the categories, best first (see --best): {listing(best_first)}; {meanings[question.kind]}"
    )


def _split_categories(line: _Line) -> _CategoryBallot:
    voters, _, categories = line.text.partition(b":")
    return _CategoryBallot(line, voters.strip(), _CATEGORY.findall(categories))


def _parse_category(category: bytes) -> list[int]:
    """Return the choices in a category such as `{1,3}`, ascending and each once."""
    return sorted({int(number) - 1 for number in re.findall(rb"[0-9]+", category)})


def _check_category_ballots(ballots: Sequence[_CategoryBallot], category_count: int) -> None:
    """Raise BallotFileError unless every ballot has whole voters, and all the categories."""
    reason = f"a ballot is a whole number of voters, a colon and {category_count} categories"
    problems = [
        LineError(ballot.line.number, f"{excerpt(ballot.line.text)}: {reason}")
        for ballot in ballots
        if len(ballot.categories) != category_count or not ballot.voters.isdigit()
    ]
    if problems:
        raise BallotFileError(*problems[:MAX_ERRORS])


def _are_rising(names: Sequence[str]) -> bool:
    """Return whether the categories' names end with the best: the most points, or Yes."""
    if all(re.fullmatch(r"-?[0-9]{1,3}", name) for name in names):
        return int(names[-1]) > int(names[0])
    return meaning_of(names[-1]) == "Yes"


def _pack_levels(packing: Question, levels: Sequence[Sequence[int]]) -> bytes:
    """Pack the candidates of each category, the best first. A candidate's first mention counts."""
    scores = dict[int, int]()
    ranks = list[list[int]]()
    for index, level in enumerate(levels):
        rank = [choice for choice in level if choice not in scores]
        ranks.append(rank)
        scores |= dict.fromkeys(rank, len(levels) - 1 - index)

    if packing.kind == "choosing":
        return pack(packing, ranks[0])
    if packing.kind == "ranking":
        return pack(packing, [rank for rank in ranks if rank])
    if not scores:
        return b""  # blank
    # A candidate in no category gets -1, which is no score.
    return pack(packing, [scores.get(choice, -1) for choice in range(len(packing.choices))])


def _split_ward(lines: Sequence[_Line]) -> _Parts:
    """Return the parts of a Scottish ward's CSV file."""
    names = [
        _Line(line.number, _WARD_CANDIDATE.sub(b"", line.text))
        for line in lines
        if _WARD_CANDIDATE.match(line.text)
    ]
    if not names:
        raise refusal(1, "the names of candidates should begin their lines")
    return _Parts(
        numbers=_Line(1, lines[0].text.replace(b",", b" ")),
        ballots=lines[1 : names[0].number - 1],
        names=names,
        title=lines[names[-1].number :],
    )


def _quote(text: bytes) -> bytes:
    return b'"%s"' % text.replace(b'"', b'""')
