"""The rules for irregular rankings: an overvote, a repeated rank and a skipped rank.

For each, the user chooses to skip that rank, to stop before it, or to void the ballot. A ballot
that stops before its first preference is void. Every use of a rule is reported.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence

from quorate_counting.formats.model import FileContent, ReadOptions

Rank = tuple[int, ...]
"""The candidates at one rank: none if it was skipped."""

OVERVOTE: Rank = (-1,)
"""A rank with several candidates, whom the file does not name."""

_OUTCOMES = {
    "skip": "the next rank moves up",
    "stop": "the ballot ends before it",
    "void": "the ballot is void",
    "share": "the ballot ends where the method needs one of them",
}
_MAX_LINES_SHOWN = 5


class LineReport:
    """Collects remarks about lines, and reports each remark once, with a count."""

    def __init__(self) -> None:
        self._lines: dict[str, set[int]] = {}

    def add(self, text: str, lines: Iterable[int]) -> None:
        """Record that a remark applies to these lines."""
        self._lines.setdefault(text, set()).update(lines)

    def messages(self, origins: Sequence[int] = ()) -> list[str]:
        """Return one message for each remark. `origins` renumbers the lines of a converted file."""
        return [
            f"{name_lines({origins[line - 1] for line in lines} if origins else lines)}: {text}"
            for text, lines in self._lines.items()
        ]


def name_lines(lines: Collection[int]) -> str:
    """Return `line 3`, or `7 lines (3, 4, 5, 8, 9, ...)`."""
    if len(lines) == 1:
        return f"line {min(lines)}"
    shown = ", ".join(map(str, sorted(lines)[:_MAX_LINES_SHOWN]))
    return f"{len(lines):,} lines ({shown}{', ...' * (len(lines) > _MAX_LINES_SHOWN)})"


class RankRules:
    """Applies the rules to the rankings of one file.

    Args:
        options: the user's choice of rules.
        equal_ranks: a shared rank is regular, unless the user chose a rule for overvotes.
        cleaned: a program wrote the file from valid ballots, so a repeated rank means damage.
    """

    def __init__(self, options: ReadOptions, *, equal_ranks: bool, cleaned: bool = False) -> None:
        self._options = options
        self._equal_ranks = equal_ranks
        self._cleaned = cleaned
        self._notes = LineReport()
        self._warnings = LineReport()

    def apply(
        self, ranks: Iterable[Rank], lines: Sequence[int], names: Mapping[int, str] | None = None
    ) -> list[Rank] | None:
        """Return the ranks that count, or None for a void ballot, which stands on `lines`.

        Raises ValueError for a repeated rank in a cleaned file, unless the user chose a rule. The
        error gives the candidate's name, or else their number.
        """
        kept = list[Rank]()
        seen = set[int]()
        skipped = 0
        for rank in ranks:
            if not rank:
                skipped += 1
                continue
            rule = self._for_skipped(skipped, lines) if skipped else "skip"
            skipped = 0
            new = rank
            if rule == "skip" and (len(rank) > 1 or rank[0] in seen or rank == OVERVOTE):
                rule, new = self._for_irregular(rank, seen, lines, names or {})
            if rule != "skip":
                return kept if kept and rule == "stop" else None
            if new:
                kept.append(new)
                seen.update(new)
        return kept

    def report_to(self, content: FileContent, origins: Sequence[int] = ()) -> None:
        """Add what the rules did to the notes and warnings."""
        content.notes += self._notes.messages(origins)
        content.warnings += self._warnings.messages(origins)

    def _for_skipped(self, skipped: int, lines: Sequence[int]) -> str:
        rule = self._options.skipped_rank or "skip"
        if rule == "stop-at-two":
            rule = "stop" if skipped > 1 else "skip"
        if self._options.skipped_rank or not self._cleaned:
            report = self._notes if rule == "skip" else self._warnings
            report.add(f"a rank is skipped; {_OUTCOMES[rule]} (see --skipped-rank)", lines)
        return rule

    def _for_irregular(
        self, rank: Rank, seen: set[int], lines: Sequence[int], names: Mapping[int, str]
    ) -> tuple[str, Rank]:
        """Return the rule for a shared or repeated rank, and what remains of it under "skip"."""
        if rank == OVERVOTE or len(set(rank)) > 1:
            rule = self._options.overvote or ("stop" if rank == OVERVOTE else "share")
            if rule != "share" or not self._equal_ranks:
                text = f"several candidates have one rank; {_OUTCOMES[rule]} (see --overvote)"
                self._warnings.add(text, lines)
            if rule != "share":
                return rule, ()
        new = tuple(sorted(set(rank) - seen))
        if len(new) == len(rank):
            return "skip", new
        if self._cleaned and not self._options.repeated_rank:
            twice = next(each for each in rank if each in seen or rank.count(each) > 1)
            raise ValueError(
                f"candidate {names.get(twice, twice)} is ranked twice; to count the ballot with "
                "the first mention, add --repeated-rank skip"
            )
        rule = self._options.repeated_rank or "skip"
        outcome = "the first mention counts" if rule == "skip" else _OUTCOMES[rule]
        self._warnings.add(f"a candidate is ranked twice; {outcome} (see --repeated-rank)", lines)
        return rule, new


def ranks_by_number(numbers: Iterable[tuple[int, int]], *, highest_first: bool) -> list[Rank]:
    """Return the ranks that pairs of a number and a candidate make, the best first.

    Ranks from 1 upward keep their gaps as skipped ranks. After a shared rank, both 1, 1, 2 and
    1, 1, 3 are without a gap.
    """
    levels = dict[int, Rank]()
    for number, candidate in sorted(numbers):
        levels[number] = (*levels.get(number, ()), candidate)
    if highest_first:
        return list(levels.values())[::-1]
    ranks = list[Rank]()
    expected = 1
    for number, rank in levels.items():
        if number > expected:
            ranks += [()] * min(number - expected, 2)  # no rule counts further
        ranks.append(rank)
        expected = number + len(rank)
    return ranks
