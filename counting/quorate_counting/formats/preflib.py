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

Line = tuple[int, bytes]
"""A line's number and content."""

_COMMENTS = re.compile(rb"(?:\s*+#[^\n]*+)*+")
_NOTE = re.compile(rb"# ([A-Z ]+[0-9]*): *(.*)")
_DATA_TYPES = (b"soc", b"soi", b"toc", b"toi", b"cat")
"""PrefLib's data types for ballots. Others look similar but mean something else."""
_CATEGORY = re.compile(rb"\{[^{}]*\}|[0-9]+")
_WARD = re.compile(rb"[0-9]+,[0-9]+,*\s")
_NUMBERED = re.compile(rb'"Candidate [0-9]+", *')
_AS_BLT = bytes.maketrans(b":,{}", b"  ()")


class _Parts(NamedTuple):
    """The lines of a file, by section."""

    numbers: Line  # of candidates and seats
    ballots: Sequence[Line]
    names: Sequence[Line]
    title: Sequence[Line]


Notes = Mapping[bytes, Line]
"""The header of a PrefLib file: the line and the value of each key."""


def read_archive_format(data: bytes, question: Question, how: ReadOptions) -> FileContent | None:
    """Parse a UTF-8 file, or return None if it has neither format. Raises BallotFileError."""
    header = _COMMENTS.match(data)
    is_preflib = header and re.search(rb"(?m)^# NUMBER ALTERNATIVES:", header[0])
    if not is_preflib and not (_WARD.match(data) and _NUMBERED.search(data)):
        return None
    lines = list(enumerate((line.strip() for line in data.splitlines()), 1))
    notes = {note[1]: (at, note[2]) for at, line in lines if (note := _NOTE.match(line))}
    parts = _preflib(lines, notes) if is_preflib else _ward(lines)
    _, data_type = notes.get(b"DATA TYPE", (0, b""))
    content = _read_as_blt(lines, parts, how)
    _check_voters(notes, content)
    if data_type == b"cat":
        _convert_categories(content, parts.ballots, notes, question, how)
    elif how.best:
        raise refusal(0, "--best does not apply: this file's rankings begin with the best")
    elif data_type == b"toc" and is_approval(question):
        _drop_last_ranks(content)
    return content


def _read_as_blt(lines: Sequence[Line], parts: _Parts, how: ReadOptions) -> FileContent:
    (at, numbers), ballots, names, title = parts
    if not names or numbers.split()[0] != b"%d" % len(names):
        message = f"this number of candidates does not match the {len(names)} names"
        raise BallotFileError(LineError(at, f"{excerpt(lines[at - 1][1])}: {message}"))
    as_blt = [(at, numbers)]
    as_blt += ((at, line.translate(_AS_BLT) + b" 0") for at, line in ballots if line)
    as_blt += [(names[0][0], b"0"), *names, *title]
    try:
        return read_blt(b"\n".join(line for _, line in as_blt), how, [at for at, _ in as_blt])
    except BallotFileError as error:
        problems: list[LineError] = []
        for problem in error.problems:  # refer to the original line
            at, line = as_blt[problem.line - 1]
            problems.append(
                LineError(at, problem.text.replace(excerpt(line), excerpt(lines[at - 1][1]), 1))
            )
        raise BallotFileError(*problems) from None


def _preflib(lines: Sequence[Line], notes: Notes) -> _Parts:
    at, kind = notes.get(b"DATA TYPE", (1, b""))
    if kind not in _DATA_TYPES:
        wanted = b", ".join(_DATA_TYPES).decode()
        raise refusal(at, f"PrefLib's data type {excerpt(kind)} is not read, only {wanted}")
    names = [(at, _quoted(name)) for at, name in _numbered(notes, b"ALTERNATIVE NAME")]
    at, alternatives = notes[b"NUMBER ALTERNATIVES"]
    ballots = [(at, line) for at, line in lines if not line.startswith(b"#")]
    title = [(at, _quoted(text)) for at, text in [notes.get(b"TITLE", (1, b""))] if text]
    return _Parts((at, alternatives + b" 1"), ballots, names, title)


def _numbered(notes: Notes, key: bytes) -> list[Line]:
    found: list[Line] = []
    while note := notes.get(b"%s %d" % (key, len(found) + 1)):
        found.append(note)
    return found


def _check_voters(notes: Notes, content: FileContent) -> None:
    """Refuse a file that has more or fewer voters than its header says."""
    at, stated = notes.get(b"NUMBER VOTERS", (0, b""))
    found = sum(content.weighted.whole.values())
    if stated.isdigit() and not content.weighted.fractions and stated != b"%d" % found:
        raise refusal(
            at,
            f"the header says {excerpt(stated)} voters, but the ballots add up to {found}; check "
            "that the file is complete, or delete this line",
        )


def _drop_last_ranks(content: FileContent) -> None:
    """Remove the last rank of complete orders, which holds everybody who was not named."""
    packing = sample_question("ranking", len(content.candidates))
    ranked = content.weighted
    content.weighted = WeightedBallots()
    for packed, digits, decimals in (
        *((p, n, 0) for p, n in ranked.whole.items()),
        *ranked.fractions,
    ):
        shorter = packed if packed == VOID else pack(packing, unpack(packing, packed)[:-1])
        content.weighted.add(shorter, digits, decimals)
    content.notes.append("each ballot lists everybody, so its last rank is read as not approved")


def _convert_categories(
    content: FileContent,
    ballots: Sequence[Line],
    notes: Notes,
    question: Question,
    how: ReadOptions,
) -> None:
    """Replace the rankings with what the categories mean for the method.

    The lines were read as rankings before, so their numbers are known to be valid.
    """
    groups = [
        (at, line, _CATEGORY.findall(line.partition(b":")[2])) for at, line in ballots if line
    ]
    names = [name.decode() for _, name in _numbered(notes, b"CATEGORY NAME")]
    count = len(names) or max((len(found) for _, _, found in groups), default=1)
    names = names or [f"category {number}" for number in range(1, count + 1)]
    wrong = f"a ballot is a whole number of voters, a colon and {count} categories"
    if problems := [
        LineError(at, f"{excerpt(line)}: {wrong}")
        for at, line, found in groups
        if len(found) != count or not line.partition(b":")[0].strip().isdigit()
    ]:
        raise BallotFileError(*problems[:MAX_ERRORS])
    are_points = all(re.fullmatch(r"-?[0-9]{1,3}", name) for name in names)
    are_rising = int(names[-1]) > int(names[0]) if are_points else meaning_of(names[-1]) == "Yes"
    last_is_best = how.best == "highest" if how.best else are_rising
    order = -1 if last_is_best else 1
    scale_differs = question.best != count - 1 if question.grades else question.best < count - 1
    if question.kind == "scoring" and scale_differs:
        reason = f"its {count} categories do not fit the scale of {question.method}"
        raise refusal(0, f"{reason}; see --top and --grades")
    content.kind, content.weighted = question.kind, WeightedBallots()
    packing = sample_question(question.kind, len(content.candidates))
    for _, line, found in groups:
        levels = [sorted({int(n) - 1 for n in re.findall(rb"[0-9]+", g)}) for g in found][::order]
        content.weighted.add(_pack_levels(packing, levels), int(line.partition(b":")[0]))
    meaning = {
        "choosing": "only the first chooses a candidate",
        "ranking": "each is a rank",
        "scoring": f"they score {count - 1} down to 0",
    }[question.kind]
    content.notes.append(
        f"the categories, best first (see --best): {listing(names[::order])}; {meaning}"
    )


def _pack_levels(packing: Question, levels: Sequence[Sequence[int]]) -> bytes:
    """Pack the candidates of each category, the best first. A candidate's first mention counts."""
    scores = {c: score for score, level in enumerate(reversed(levels)) for c in level}
    if packing.kind == "scoring":
        return pack(packing, [scores.get(c, -1) for c in range(len(packing.choices)) if scores])
    ranks = [
        [c for c in level if scores[c] == len(levels) - at] for at, level in enumerate(levels, 1)
    ]
    return pack(packing, ranks[0] if packing.kind == "choosing" else list(filter(None, ranks)))


def _ward(lines: Sequence[Line]) -> _Parts:
    names = [(at, _NUMBERED.sub(b"", line)) for at, line in lines if _NUMBERED.match(line)]
    if not names:
        raise BallotFileError(LineError(1, "the names of candidates should begin their lines"))
    ballots = lines[1 : names[0][0] - 1]
    title = lines[names[-1][0] :]
    return _Parts((1, lines[0][1].replace(b",", b" ")), ballots, names, title)


def _quoted(text: bytes) -> bytes:
    return b'"%s"' % text.replace(b'"', b'""')
