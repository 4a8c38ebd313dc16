"""The rules for irregular rankings: an overvote, a repeated rank and a skipped rank.

An overvote is one rank with several candidates. A repeated rank names a candidate for the second
time. A skipped rank is empty, although a later one is used.

For each, the user chooses a rule: "skip" that rank, "stop" before it, or "void" the ballot. A
ballot that stops before its first preference is void. Every use of a rule is reported. The readers
of all formats pass their rankings through `RankRules.apply`.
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
"""What each rule does, for messages. "share" keeps a shared rank as it is."""
_MAX_LINES_SHOWN = 5
_MAX_COUNTED_GAP = 2
"""Longer gaps are shortened to this many ranks, since every rule treats them alike."""


class LineReport:
    """Collects remarks about lines, and reports each remark once, with a count."""

    def __init__(self) -> None:
        self._lines: dict[str, set[int]] = {}

    def add(self, text: str, lines: Iterable[int]) -> None:
        """Record that a remark applies to these lines."""
        self._lines.setdefault(text, set()).update(lines)

    def messages(self, origins: Sequence[int] = ()) -> list[str]:
        """Return one message for each remark.

        If the file was converted from another format, `origins` has each line's number there.
        """
        messages = list[str]()
        for text, lines in self._lines.items():
            original_lines = {origins[line - 1] for line in lines} if origins else lines
            messages.append(f"{name_lines(original_lines)}: {text}")
        return messages


def name_lines(lines: Collection[int]) -> str:
    """Return `line 3`, or `7 lines (3, 4, 5, 8, 9, ...)`."""
    if len(lines) == 1:
        return f"line {min(lines)}"
    numbers = ", ".join(map(str, sorted(lines)[:_MAX_LINES_SHOWN]))
    if len(lines) > _MAX_LINES_SHOWN:
        numbers += ", ..."
    return f"{len(lines):,} lines ({numbers})"


class RankRules:
    """Applies the rules to the rankings of one file.

    Args:
        options: the user's choice of rules.
        equal_ranks: candidates may share a rank without a warning. A rule that the user chose for
            overvotes still applies.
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
        """Return the ranks that count, or None if the ballot is void.

        `lines` are the numbers of the lines that have this ballot, for the report.

        Raises ValueError for a repeated rank in a cleaned file, unless the user chose a rule. The
        error gives the candidate's name, or else their number.
        """
        counted_ranks = list[Rank]()
        seen = set[int]()
        skipped_count = 0
        for rank in ranks:
            if not rank:
                skipped_count += 1
                continue

            # Under the rule "skip" the ballot goes on, as it does if nothing is irregular.
            rule = self._handle_skipped(skipped_count, lines) if skipped_count else "skip"
            skipped_count = 0
            new_candidates = rank
            is_irregular = len(rank) > 1 or rank[0] in seen or rank == OVERVOTE
            if rule == "skip" and is_irregular:
                rule, new_candidates = self._handle_irregular(rank, seen, lines, names or {})

            if rule == "stop" and counted_ranks:
                return counted_ranks
            if rule != "skip":
                return None
            if new_candidates:
                counted_ranks.append(new_candidates)
                seen.update(new_candidates)
        return counted_ranks

    def report_to(self, content: FileContent, origins: Sequence[int] = ()) -> None:
        """Add what the rules did to the notes and warnings."""
        content.notes += self._notes.messages(origins)
        content.warnings += self._warnings.messages(origins)

    def _handle_skipped(self, skipped_count: int, lines: Sequence[int]) -> str:
        """Report the skipped ranks before a used one, and return the rule for them."""
        rule = self._options.skipped_rank or "skip"
        if rule == "stop-at-two":
            rule = "stop" if skipped_count > 1 else "skip"
        if self._options.skipped_rank or not self._cleaned:
            report = self._notes if rule == "skip" else self._warnings
            report.add(f"a rank is skipped; {_OUTCOMES[rule]} (see --skipped-rank)", lines)
        return rule

    def _handle_irregular(
        self, rank: Rank, seen: set[int], lines: Sequence[int], names: Mapping[int, str]
    ) -> tuple[str, Rank]:
        """Report a shared or repeated rank. Return its rule, and its candidates who still count.

        The rule "skip" means that the ballot goes on, also after a rank that stays shared.
        """
        if rank == OVERVOTE or len(set(rank)) > 1:
            rule = self._options.overvote or ("stop" if rank == OVERVOTE else "share")
            if rule != "share" or not self._equal_ranks:
                text = f"several candidates have one rank; {_OUTCOMES[rule]} (see --overvote)"
                self._warnings.add(text, lines)
            if rule != "share":
                return rule, ()

        new_candidates = tuple(sorted(set(rank) - seen))
        if len(new_candidates) == len(rank):
            return "skip", new_candidates
        if self._cleaned and not self._options.repeated_rank:
            repeated = next(choice for choice in rank if choice in seen or rank.count(choice) > 1)
            raise ValueError(
                f"candidate {names.get(repeated, repeated)} is ranked twice; to count the ballot "
                "with the first mention, add --repeated-rank skip"
            )
        rule = self._options.repeated_rank or "skip"
        outcome = "the first mention counts" if rule == "skip" else _OUTCOMES[rule]
        self._warnings.add(f"a candidate is ranked twice; {outcome} (see --repeated-rank)", lines)
        return rule, new_candidates


def ranks_by_number(numbers: Iterable[tuple[int, int]], *, highest_first: bool) -> list[Rank]:
    """Return the ranks that pairs of a number and a candidate make, the best first.

    If 1 is the best, a gap in the numbers gives skipped ranks: 1, 3 has one. After a shared rank,
    both 1, 1, 2 and 1, 1, 3 are without a gap. With `highest_first`, gaps mean nothing.
    """
    candidates_by_number = dict[int, Rank]()
    for number, candidate in sorted(numbers):
        candidates_by_number[number] = (*candidates_by_number.get(number, ()), candidate)
    if highest_first:
        return list(reversed(candidates_by_number.values()))

    ranks = list[Rank]()
    next_number = 1
    for number, rank in candidates_by_number.items():
        if number > next_number:
            ranks += [()] * min(number - next_number, _MAX_COUNTED_GAP)
        ranks.append(rank)
        next_number = number + len(rank)
    return ranks
