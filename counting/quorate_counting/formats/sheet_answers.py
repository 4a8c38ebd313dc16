"""Turns the cells of one ballot into a packed answer, for each layout of a sheet."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from difflib import get_close_matches
from itertools import chain, pairwise
from shlex import quote
from typing import cast

from quorate_counting.answer_words import meaning_of
from quorate_counting.answers import pack
from quorate_counting.formats.model import (
    MAX_CANDIDATES,
    VOID,
    Candidate,
    FileContent,
    ReadOptions,
    excerpt,
    is_approval,
    listing,
    refusal,
    sample_question,
)
from quorate_counting.formats.rank_rules import (
    OVERVOTE,
    LineReport,
    Rank,
    RankRules,
    ranks_by_number,
)
from quorate_counting.formats.sheet_cells import (
    BLANK_OR_NAME,
    NO_MARK,
    NO_OPINION,
    OVERVOTES,
    SPOILT,
    SPOILT_OR_NAME,
    CellReader,
    Marks,
    has_points,
    is_placeholder,
    is_rank,
    is_regular,
    plain_number,
    stated_best,
)
from quorate_counting.formats.sheet_layout import Layout
from quorate_counting.formats.sheet_lists import COMMA, split_cells
from quorate_counting.formats.table import SPREADSHEET_ERROR, fold
from quorate_counting.vocabulary import Words

_MAX_COMPARED_NAMES = 100
_SAMPLE = 1000
"""The ballots that are examined for signs of a misreading."""
_MIN_CANDIDATES_FOR_DIRECTION = 4
_MIN_BALLOTS_FOR_STRAY = 5
_NAMESAKE_ONE_IN = 4
_DASHES = re.compile("[-\u2013\u2014]+")
_ABOUT_POINTS = Words(r"\b<ranks.points>\b")
_ABOUT_RANKS = Words(r"\b<ranks.rank>")


class UnreadableError(ValueError):
    """A ballot has a cell without meaning. Unlike other errors, the voter may have caused it."""


class Answers:
    """What the layouts share. `content` collects the result."""

    _HOW_TO_OMIT = "leave it out with --ignore"
    _CELLS_NAME_CANDIDATES = False

    def __init__(self, content: FileContent, cells: CellReader, options: ReadOptions) -> None:
        self.content = content
        self.report = LineReport()
        self._cells = cells
        self._options = options
        self._kept = set(map(fold, options.keep))
        self._packing = sample_question(content.kind, len(content.candidates))
        self._rules = RankRules(options, equal_ranks=cells.question.counting_method.equal_ranks)

    def parse(self, cells: Sequence[str], lines: Sequence[int]) -> bytes:
        """Return the answer in the cells of equal ballots, or VOID. Raises ValueError."""
        raise NotImplementedError

    def finish(self) -> None:
        """Add the remarks about single ballots to the content."""
        self._rules.report_to(self.content)
        names = [candidate.name for candidate in self.content.candidates]
        if not all(map(meaning_of, names)):
            self.content.warnings += (
                f"{excerpt(name)} is counted as a candidate; if it is none, {self._HOW_TO_OMIT}"
                for name in names
                if (is_placeholder(name) or (name == "0" and not "".join(names).isdigit()))
                and fold(name) not in self._kept
            )
        self.content.warnings += self.report.messages()

    def _ranked(self, ranks: Sequence[Rank], lines: Sequence[int]) -> bytes:
        kept = self._rules.apply(ranks, lines)
        return VOID if kept is None else pack(self._packing, kept)

    def _note_dashes(self, cells: Sequence[str], lines: Sequence[int]) -> None:
        if len(cells) > 1 and all(map(_DASHES.fullmatch, cells)):
            text = "the row has only dashes, and is counted as a blank ballot"
            self.report.add(f"{text}; delete it if it is no ballot", lines)

    def _is_spoilt(self, cell: str, lines: Sequence[int]) -> bool:
        """Return whether a cell calls its ballot spoilt. Raises ValueError for lost content."""
        if SPREADSHEET_ERROR.fullmatch(cell):
            raise ValueError(f"{excerpt(cell)} is a spreadsheet's error or formula; correct it")
        if cell not in SPOILT or fold(cell) in self._kept:
            return False
        text = "the ballot is marked as spoilt, and is void"
        if cell in SPOILT_OR_NAME and self._CELLS_NAME_CANDIDATES:
            text += f"; if {excerpt(cell)} is a candidate, add --keep {quote(cell)}"
        self.report.add(text, lines)
        return True


class MarkedAnswers(Answers):
    """Ballots with a column for each candidate. The last cell may be BetterVoting's overvote."""

    def __init__(self, layout: Layout, cells: CellReader, options: ReadOptions) -> None:
        content = FileContent(tuple(map(Candidate, layout.names)), cells.question.kind)
        super().__init__(content, cells, options)
        self._count = len(layout.names)
        self._highest_first = cells.zero == (0,)
        self._ranks = self._count + len(options.ignore)
        self._texts = {cell for column in layout.columns for cell in column.cells}
        content.notes.append(f"each column is a candidate: {listing(layout.names)}")
        content.notes.append(self._scale())
        unmarked = sorted(
            cell
            for cell in self._texts
            if cells[cell] == () and (len(cell) > 1 or cell in cells.empty)
        )
        if content.kind == "ranking":
            content.no_opinion = any(cell in NO_OPINION for cell in unmarked)
            unmarked = [cell for cell in unmarked if cell not in NO_OPINION]
        self._empty_is_last = (
            content.no_opinion
            and not options.no_opinion
            and "no_opinion" in cells.question.counting_method.options
        )
        if unmarked and content.kind != "choosing":
            content.notes.append(f"read as an empty cell: {listing(unmarked)}")

    def check_sample(
        self, ballots: Sequence[Sequence[str]], labels: Sequence[str], line: int
    ) -> None:
        """Look for signs that the numbers are not what they seem. Raises BallotFileError.

        `labels` are the titles and headings, which may explain the scale.
        """
        sample = [
            [(self._cells[cell] or (0,))[0] for cell in ballot[: self._count]]
            for ballot in ballots[:_SAMPLE]
            if all(self._cells[cell] is not None for cell in ballot[: self._count])
        ]
        if not sample:
            return
        stated = set(map(stated_best, chain(labels, self._texts)))
        if self.content.kind == "ranking":
            self._check_direction(line)
        if self.content.kind == "scoring" and not self._cells.question.grades:
            self._check_scores(sample, is_stated_lowest="lowest" in stated)
        if self.content.kind != "ranking" or self._highest_first:
            return
        is_open = not self._options.best and not self._is_worded()
        if is_open and ("highest" in stated or _is_upside_down(sample)):
            raise refusal(
                line,
                "these ballots seem to give the favourite the highest number, as proportional "
                "polls of CIVS do; add --best highest, or --best lowest if 1 is the favourite",
            )
        titles = set(labels).difference(candidate.name for candidate in self.content.candidates)
        if is_open and "lowest" not in stated and any(map(_asks_for_points, titles)):
            self.content.warnings.append(
                "the headings speak of points, but 1 is counted as the best rank; if the highest "
                "number is the best, add --best highest"
            )
        filled = list(filter(any, sample))
        if is_open and 2 * sum(1 not in ballot for ballot in filled) > len(filled) > 1:
            self.content.warnings.append(
                "most ballots have no rank 1; if the numbers are points, add --best highest"
            )
        if (stray := _stray_column(sample)) is not None:
            name = self.content.candidates[stray].name
            if fold(name) not in map(fold, self._options.keep):
                self.content.warnings.append(
                    f"the column {excerpt(name)} repeats ranks that are complete without it; if "
                    "it is not a candidate, leave it out with --ignore"
                )

    def parse(self, cells: Sequence[str], lines: Sequence[int]) -> bytes:
        """Return the answer in the cells of equal ballots, or VOID. Raises ValueError."""
        found = list(map(self._cells.__getitem__, cells[: self._count]))
        if None in found:
            return self._unreadable(cells[: self._count], found.index(None), lines)
        marks = cast("list[Marks]", found)
        self._note_dashes(cells[: self._count], lines)
        if self.content.kind == "choosing":
            return pack(self._packing, [at for at, mark in enumerate(marks) if mark])
        if self.content.kind == "scoring":
            return pack(self._packing, [m[0] if m else -1 for m in marks] if any(marks) else [])
        numbers = [(number, at) for at, mark in enumerate(marks) for number in mark]
        if numbers and not self._highest_first and max(numbers)[0] > self._ranks:
            text = f"a rank is above {self._ranks}, the number of candidates; its order counts"
            self.report.add(f"{text} (for points, add --best highest)", lines)
        if self._empty_is_last and numbers and "" in cells[: self._count]:
            self.report.add("an empty cell is the last rank, as in CIVS (see --no-opinion)", lines)
            last = (
                min(*numbers, (1, 0))[0]
                if self._highest_first
                else max(*numbers, (self._count, 0))[0]
            )
            numbers += [(last, at) for at in range(self._count) if not cells[at]]
        if overvote := len(cells) > self._count and plain_number(cells[-1]):
            numbers = [*(pair for pair in numbers if pair[0] != overvote), (overvote, OVERVOTE[0])]
        return self._ranked(ranks_by_number(numbers, highest_first=self._highest_first), lines)

    def _check_direction(self, line: int) -> None:
        """Raise BallotFileError if the cells' words contradict each other, or --best."""
        points = sorted(filter(has_points, self._texts))
        worded = filter(self._is_worded_rank, sorted(self._texts))
        ranks = list(filter(is_rank, worded))
        if points and ranks and self._options.best != "lowest" and self._highest_first:
            both = f"{excerpt(points[0])} and {excerpt(ranks[0])}"
            raise refusal(
                line, f"the cells mix points and ranks, as in {both}; write only one kind"
            )
        if ranks and self._options.best == "highest":
            raise refusal(line, f"{excerpt(ranks[0])} says which rank is the best; omit --best")
        if points and self._options.best == "lowest":
            self.content.warnings.append(
                f"the cells have points, such as {excerpt(points[0])}, and with --best lowest the "
                "fewest points are the best"
            )

    def _check_scores(self, sample: Sequence[Sequence[int]], *, is_stated_lowest: bool) -> None:
        are_rankings = (
            self._count > 2  # noqa: PLR2004 - two scores are often 1 and 2
            and len(sample) >= _MIN_BALLOTS_FOR_STRAY
            and "0" not in self._texts
            and all(map(is_regular, sample))
        )
        if is_stated_lowest or are_rankings:
            sign = "the file calls 1 the best" if is_stated_lowest else "every ballot runs 1, 2, 3"
            self.content.warnings.append(
                f"{sign}, but the highest score is counted as the best; if these are ranks, choose "
                "a --method for rankings"
            )

    def _is_header(self, cells: Sequence[str]) -> bool:
        """Return whether a row has a different name in each column."""
        are_names = all(
            self._cells[cell] is None and not meaning_of(cell) and re.match(r"[^\W\d]", cell)
            for cell in cells
        )
        return are_names and len(set(cells)) == len(cells) > 1

    def _unreadable(self, cells: Sequence[str], at: int, lines: Sequence[int]) -> bytes:
        if self._is_spoilt(cell := cells[at], lines):
            return VOID
        if self._is_header(cells) and self._options.unreadable != "void":
            raise ValueError(
                f"{excerpt(', '.join(cells))} looks like another header; keep one table in a "
                "sheet, or write spoilt in this row if it is a spoilt ballot"
            )
        name = self.content.candidates[at].name
        hint = ""
        if cell == "0" and self.content.kind == "ranking":
            hint = (
                "; add --best lowest if 0 means not ranked, or --best highest for points; if 0 is "
                "the first rank, add 1 to every number"
            )
        raise UnreadableError(
            f"{excerpt(cell)} under {excerpt(name)} should be {self._cells.expected}{hint}"
        )

    def _is_worded(self) -> bool:
        """Return whether cells such as `1st choice` say which end is the best."""
        return any(map(self._is_worded_rank, self._texts))

    def _is_worded_rank(self, cell: str) -> bool:
        return bool(self._cells[cell]) and plain_number(cell) is None

    def _scale(self) -> str:
        question = self._cells.question
        if question.kind == "choosing":
            return "a mark such as 1, x or yes chooses the candidate"
        if question.kind == "scoring":
            best = excerpt(question.grades[-1]) if question.grades else question.best
            return f"the cells are {'grades' if question.grades else 'scores'}; {best} is the best"
        if self._highest_first and any(map(has_points, self._texts)):
            return "the cells are points, so the highest number is the best rank"
        if self._highest_first:
            return "the highest number is the best rank"
        zero = ", and 0 means not ranked" if "0" in self._texts else ""
        hint = (
            ""
            if self._options.best or self._is_worded()
            else "; if the highest number is, add --best highest"
        )
        return f"1 is the best rank{zero}{hint}"


def _asks_for_points(label: str) -> bool:
    """Return whether a title or a question, without its candidate, speaks of points only."""
    question = label.partition("[")[0]
    return bool(_ABOUT_POINTS.search(question)) and not _ABOUT_RANKS.search(question)


def _is_upside_down(ballots: Sequence[Sequence[int]]) -> bool:
    """Return whether ballots look as if the highest number were best.

    Voters tell their favourites apart, and leave the rest level or unranked. So the end at which
    many candidates share a number, or which is missing, is the bottom.
    """
    count = len(ballots[0])
    upside_down = upright = 0
    for ballot in ballots:
        given = sorted(filter(None, ballot))
        if given and len(given) < count:
            upright += given[0] == 1
            upside_down += given[0] > 1 and given[-1] == count
        elif given:
            low = given.count(given[0])
            high = given.count(given[-1])
            upright += high > low
            upside_down += low > max(high, 2) and given[-1] >= count
    is_common = 5 * upside_down >= len(ballots) and upside_down > max(2 * upright, 1)
    return is_common and (count >= _MIN_CANDIDATES_FOR_DIRECTION or not upright)


def _stray_column(ballots: Sequence[Sequence[int]]) -> int | None:
    """Return the one column without which all ballots, most of them with ties, are regular."""
    odd = [ballot for ballot in ballots if not is_regular(ballot)]
    if len(odd) < _MIN_BALLOTS_FOR_STRAY or 2 * len(odd) < len(ballots):
        return None
    found = [
        at
        for at in range(len(ballots[0]))
        if all(is_regular([*ballot[:at], *ballot[at + 1 :]]) for ballot in odd)
    ]
    return found[0] if len(found) == 1 else None


class NamedAnswers(Answers):
    """Ballots whose cells name candidates: a cell for each rank, or one cell with a list."""

    _HOW_TO_OMIT = "write blank or spoilt in its cells, or name it with --empty"
    _CELLS_NAME_CANDIDATES = True

    def __init__(self, layout: Layout, cells: CellReader, options: ReadOptions, line: int) -> None:
        question = cells.question
        titles = listing(column.title for column in layout.columns)
        if question.kind == "scoring":
            reason = f"the cells under {titles} name candidates, but {question.method} needs scores"
            raise refusal(line, f"{reason} in a column for each; choose another --method")
        texts = sum((column.cells for column in layout.columns), Counter[str]())
        self._is_list = layout.shape == "list"
        self._empty = cells.empty
        self._names = dict[str, bool]()  # few texts occur on many ballots
        self._kept = set(map(fold, options.keep))
        self._is_motion = question.counting_method.is_motion
        has_seats = question.seats > 1 and not question.counting_method.one_choice
        several = self._is_list and (
            question.kind == "ranking" or has_seats or is_approval(question)
        )
        self._parts, self._separators = split_cells(texts, expects_several=several)
        spellings = Counter[str]()
        for text, times in texts.items():
            for name in filter(self._is_name, chain.from_iterable(self._parts[text])):
                spellings[name] += times
        names = _merge_spellings(spellings)
        if not 0 < len(names) <= MAX_CANDIDATES:
            reason = f"the cells under {titles} should name 1 to {MAX_CANDIDATES} candidates"
            raise refusal(line, f"{reason}, not {len(names):,}")
        self._numbers = {_name_key(name): at for at, name in enumerate(names)}
        heading = re.split("[;|>]", layout.columns[0].heading)
        if len(heading) > 1 and all(_name_key(part) in self._numbers for part in heading if part):
            raise refusal(line, "this line looks like a ballot; add a line above it: Ranking")
        is_ordered = not self._is_list or question.kind == "ranking" or self._are_rankings()
        content = FileContent(tuple(map(Candidate, names)), "ranking" if is_ordered else "choosing")
        super().__init__(content, cells, options)
        if not self._is_list:
            content.notes.append(f"each column is a rank, the best first: {titles}")
        else:
            order = "from the best down" if is_ordered else "whom the voter chose"
            content.notes.append(f"the column {titles} lists the candidates {order}")
        content.notes.append(f"the cells name the candidates {listing(names)}")
        if unmarked := sorted(
            text for text in texts if self._is_empty(text) and text not in spellings
        ):
            content.notes.append(f"read as an empty cell: {listing(unmarked)}")
        content.warnings += _spelling_warnings(names, spellings)
        if several and self._separators in {"", ","}:
            content.warnings += _comma_warnings(self._parts)
        if self._is_list and question.kind == "ranking" and self._are_ticked_boxes():
            content.warnings.append(
                "every list is in the same order, as a form writes ticked boxes; if voters did "
                "not rank, use --method approval"
            )

    def parse(self, cells: Sequence[str], lines: Sequence[int]) -> bytes:
        """Return the answer in the cells of equal ballots, or VOID. Raises ValueError."""
        self._note_dashes(cells, lines)
        ranks = list[Rank]()
        for cell in cells:
            if not self._is_name(cell) and self._is_spoilt(cell, lines):
                return VOID
            levels = [self._rank(level) for level in self._parts.get(cell, ())]
            ranks += levels if self._is_list or len(levels) == 1 else [sum(levels, ())]
        if self.content.kind == "ranking":
            return self._ranked(ranks, lines)
        if OVERVOTE in ranks:
            self.report.add("too many candidates are chosen; the ballot is void", lines)
            return VOID
        return pack(self._packing, sorted(set(chain.from_iterable(ranks))))

    def _is_empty(self, text: str) -> bool:
        """Return whether a text stands for no vote. Nobody is called Blanc in a motion."""
        is_blank = text in NO_MARK or (self._is_motion and text in BLANK_OR_NAME)
        return is_blank or fold(text) in self._empty

    def _is_name(self, text: str) -> bool:
        if text not in self._names:
            self._names[text] = self._names_a_choice(text)
        return self._names[text]

    def _names_a_choice(self, text: str) -> bool:
        if fold(text) in self._kept:
            return True
        if self._is_empty(text):
            return self._is_motion and meaning_of(text) == "Abstain"
        return not (text in OVERVOTES or text in SPOILT or SPREADSHEET_ERROR.fullmatch(text))

    def _rank(self, names: Sequence[str]) -> Rank:
        if any(not self._is_name(name) and name in OVERVOTES for name in names):
            return OVERVOTE
        return tuple(self._numbers[_name_key(name)] for name in names if self._is_name(name))

    def _are_rankings(self) -> bool:
        """Return whether every list has all candidates, as a form's ranking question gives."""
        lists = [parts for text, parts in self._parts.items() if not self._is_empty(text)]
        is_marked = ">" in self._separators
        return is_marked or all(len(parts) == len(self._numbers) > 1 for parts in lists)

    def _are_ticked_boxes(self) -> bool:
        lists = [tuple(parts) for parts in self._parts.values() if len(parts) > 1]
        pairs = {pair for parts in lists for pair in pairwise(parts)}
        is_consistent = not any((b, a) in pairs for a, b in pairs)
        return len(lists) > 1 and is_consistent and not self._are_rankings()


def ranked_namesakes(layout: Layout, ballots: Sequence[list[str]]) -> list[str]:
    """Return the words for spoilt, such as Nulla, that ballots rank among other candidates."""
    among_others = Counter[str]()
    alone = Counter[str]()
    for ballot in ballots[:_SAMPLE]:
        ranking = ";".join(ballot[column.at] for column in layout.columns)
        entries = dict.fromkeys(entry.strip() for entry in re.split("[;>]", ranking))
        names = [entry for entry in entries if entry not in NO_MARK]
        tally = among_others if len(names) > 1 else alone
        tally.update(name for name in names if name in SPOILT_OR_NAME)
    # A teller may also write the word into one rank of a spoilt paper, but only now and then.
    least = max(2, min(len(ballots), _SAMPLE) // _NAMESAKE_ONE_IN)
    return [name for name, times in among_others.items() if times >= least and times > alone[name]]


def _comma_warnings(parts: Mapping[str, Sequence[tuple[str, ...]]]) -> Iterator[str]:
    """Warn if the commas in lists may have been taken for the wrong thing."""
    advice = "put semicolons between the candidates, and none inside a name"
    names = Counter(entry[0] for entries in parts.values() for entry in entries)
    pairs = Counter((a[0], b[0]) for entries in parts.values() for a, b in pairwise(entries))
    if whole := [name for name in names if re.search(COMMA, name)]:
        yield f"{excerpt(whole[0])} is counted as one candidate; if it is a list, {advice}"
    elif joined := [
        (a, b)
        for (a, b), times in pairs.items()
        if times == names[b] and (times == names[a] or (b.islower() and not a.islower()))
    ]:
        first, second = map(excerpt, joined[0])
        yield f"{first} and {second} always stand together; if they are one name, {advice}"


def _name_key(name: str) -> str:
    return re.sub(r"^([0-9]+)\.0$", r"\1", fold(name)).replace("\u2019", "'").removesuffix(".")


def _merge_spellings(spellings: Counter[str]) -> list[str]:
    """Return each name in its commonest spelling, sorted, so that the rows' order has no effect."""
    names = dict[str, str]()
    for name in sorted(spellings, key=lambda name: (-spellings[name], name)):
        names.setdefault(_name_key(name), " ".join(name.split()))
    return [names[key] for key in sorted(names, key=lambda key: key.zfill(9 * key.isdigit()))]


def _spelling_warnings(names: Sequence[str], spellings: Counter[str]) -> Iterator[str]:
    if merged := sorted({" ".join(name.split()) for name in spellings} - set(names)):
        yield f"read as another spelling of a candidate: {listing(merged)}"
    words = [name for name in names if not re.search(r"[0-9]|\b\w$", name)]  # not "Plan B"
    parts = {name: set(re.findall(r"\w+", fold(name))) or {name} for name in words}
    for at, name in enumerate(words if len(words) <= _MAX_COMPARED_NAMES else ()):
        nested = [o for o in words[:at] if parts[o] <= parts[name] or parts[name] <= parts[o]]
        for other in get_close_matches(name, words[:at], 1, 0.8) or nested[:1]:
            yield (
                f"{excerpt(other)} and {excerpt(name)} are counted as two candidates; if they are "
                "one, correct the spelling"
            )
