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


def looks_like_tally_sheet(data: bytes) -> bool:
    """Return whether a file begins like a tally sheet."""
    return _SIGNATURE.search(data, 0, _SAMPLE_BYTES) is not None


def read_tally_sheet(text: str, how: ReadOptions) -> FileContent:
    """Return the rankings of a tally sheet. Raises BallotFileError."""
    lines = list(enumerate(map(str.strip, text.splitlines()), 1))
    options = [(int(found[1]), found[2]) for _, line in lines if (found := _OPTION.match(line))]
    count = len(options)
    if not 0 < count <= MAX_CANDIDATES or [n for n, _ in options] != list(range(1, count + 1)):
        raise refusal(0, "a tally sheet lists its options in order, as in `Option 1-->: Alder`")
    content = FileContent(tuple(Candidate(" ".join(n.split())) for _, n in options), "ranking")
    packing = sample_question("ranking", count)
    rules = RankRules(how, equal_ranks=True, cleaned=True)
    problems = list[LineError]()
    voters = dict[str, list[int]]()
    for number, line in lines:
        if not line.startswith("V:"):
            continue
        vote, *voter = line[2:].split(maxsplit=1) or [""]
        if len(vote) != count or not re.fullmatch("[-1-9A-Za-z]+", vote):
            wrong = f"a vote has a rank or a dash for each of the {count} options"
            problems.append(LineError(number, f"{excerpt(vote)}: {wrong}"))
            continue
        numbers = [(int(mark, 36), at) for at, mark in enumerate(vote) if mark != "-"]
        ranks = rules.apply(ranks_by_number(numbers, highest_first=False), [number])
        content.weighted.add(VOID if ranks is None else pack(packing, ranks), 1)
        voters.setdefault("".join(voter) or str(number), []).append(number)
    if problems:
        raise BallotFileError(*problems[:MAX_ERRORS])
    if not voters:
        raise refusal(0, "this tally sheet has no votes, which are lines that begin with `V:`")
    if twice := [number for numbers in voters.values() if len(numbers) > 1 for number in numbers]:
        content.warnings.append(f"{name_lines(twice)}: the same voter has several votes")
    content.notes += [
        f"read as a Debian tally sheet with the options {listing(name for _, name in options)}",
        "1 is the best rank, and unranked options come last",
        "Debian's quorum and majority requirements are not applied",
    ]
    rules.report_to(content)
    return content
