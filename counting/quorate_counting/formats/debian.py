"""A reader for the tally sheets of Debian's vote engine, Devotee.

         Option 1-->: Alder
       /  Option 2->: None Of The Above
    V: 1-       login or hash

A vote has one character for each option: its rank from 1, with letters after 9, or `-` for none.
"""

import re

from quorate_counting.answers import pack
from quorate_counting.formats.model import (
    MAX_CANDIDATES,
    MAX_ERRORS,
    VOID,
    WHOLE_FILE,
    BallotFileError,
    Candidate,
    FileContent,
    LineError,
    ReadOptions,
    excerpt,
    listing,
    refusal,
    sample_question,
)
from quorate_counting.formats.rank_rules import RankRules, name_lines, ranks_by_number

_OPTION = re.compile(r"[\s/|]*Option ([0-9]{1,4}) ?-*>? ?: *(\S.*)")
_SIGNATURE = re.compile(rb"Tally Sheet for the votes cast|Option 1 ?-+>:")
_SAMPLE_BYTES = 4096
_RANK_BASE = 36  # the ranks are 1 to 9, and then letters


def looks_like_tally_sheet(data: bytes) -> bool:
    """Return whether a file begins like a tally sheet."""
    return _SIGNATURE.search(data, 0, _SAMPLE_BYTES) is not None


def read_tally_sheet(text: str, read_options: ReadOptions) -> FileContent:
    """Return the rankings of a tally sheet. Raises BallotFileError."""
    lines = list(enumerate(map(str.strip, text.splitlines()), 1))
    names = _read_option_names([line for _, line in lines])
    candidates = tuple(Candidate(" ".join(name.split())) for name in names)
    content = FileContent(candidates, "ranking")
    packing = sample_question("ranking", len(names))
    rules = RankRules(read_options, equal_ranks=True, cleaned=True)
    problems = list[LineError]()
    lines_by_voter = dict[str, list[int]]()
    for number, line in lines:
        if not line.startswith("V:"):
            continue
        fields = line.removeprefix("V:").split(maxsplit=1)
        vote = fields[0] if fields else ""
        voter = fields[1] if len(fields) > 1 else str(number)  # without a login, each line differs
        if len(vote) != len(names) or not re.fullmatch("[-1-9A-Za-z]+", vote):
            reason = f"a vote has a rank or a dash for each of the {len(names)} options"
            problems.append(LineError(number, f"{excerpt(vote)}: {reason}"))
            continue
        ranked_options = [
            (int(mark, _RANK_BASE), option) for option, mark in enumerate(vote) if mark != "-"
        ]
        ranks = rules.apply(ranks_by_number(ranked_options, highest_first=False), [number])
        content.weighted.add(VOID if ranks is None else pack(packing, ranks), 1)
        lines_by_voter.setdefault(voter, []).append(number)

    if problems:
        raise BallotFileError(*problems[:MAX_ERRORS])
    if not lines_by_voter:
        raise refusal(
            WHOLE_FILE, "this tally sheet has no votes, which are lines that begin with `V:`"
        )

    repeated_lines = list[int]()
    for numbers in lines_by_voter.values():
        if len(numbers) > 1:
            repeated_lines += numbers
    if repeated_lines:
        content.warnings.append(f"{name_lines(repeated_lines)}: the same voter has several votes")
    content.notes += [
        f"read as a Debian tally sheet with the options {listing(names)}",
        "1 is the best rank, and unranked options come last",
        "Debian's quorum and majority requirements are not applied",
    ]
    rules.report_to(content)
    return content


def _read_option_names(lines: list[str]) -> list[str]:
    """Return the names of the options, which must be numbered from 1. Raises BallotFileError."""
    numbers = list[int]()
    names = list[str]()
    for line in lines:
        if match := _OPTION.match(line):
            numbers.append(int(match[1]))
            names.append(match[2])
    are_in_order = numbers == list(range(1, len(names) + 1))
    if not 0 < len(names) <= MAX_CANDIDATES or not are_in_order:
        raise refusal(
            WHOLE_FILE, "a tally sheet lists its options in order, as in `Option 1-->: Alder`"
        )
    return names
