"""Turns the cells of one ballot into a packed answer, for each layout of a sheet.

`MarkedAnswers` reads a column for each candidate, as in `2,1`. `NamedAnswers` reads cells that name
candidates, as in `Birch,Alder`. `sheet` calls `parse` once for each different ballot, with the
numbers of all lines that have it, and then `finish`. Both readers also warn of signs that the sheet
is misread, such as ranks that are really points.

A "packed" answer is the bytes that `quorate_counting.answers.pack` makes, and a "choice" is a
candidate's number from 0. `sheet_cells` explains "marks".
"""

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from difflib import get_close_matches
from itertools import chain, pairwise
from shlex import quote
from typing import cast

from quorate_counting.answer_words import meaning_of
from quorate_counting.answers import pack
from quorate_counting.formats.model import (
    MAX_CANDIDATES,
    MAX_ERRORS,
    VOID,
    Candidate,
    FileContent,
    ReadOptions,
    allows_several_names,
    excerpt,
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
from quorate_counting.formats.readings import ReadAs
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
    parse_votes,
    plain_number,
    stated_best,
)
from quorate_counting.formats.sheet_layout import Layout
from quorate_counting.formats.sheet_lists import COMMA, Followers, split_cells
from quorate_counting.formats.table import SPREADSHEET_ERROR, fold
from quorate_counting.formats.vote_limits import pack_votes
from quorate_counting.questions import Question
from quorate_counting.registry import Kind
from quorate_counting.vocabulary import Headings, Words

_MAX_COMPARED_NAMES = 100
"""With more candidates, their names are not compared pair by pair for misspellings."""
_MIN_NAME_SIMILARITY = 0.8
_SAMPLE_BALLOTS = 1000
"""The ballots that are examined for signs of a misreading."""
# With fewer candidates or ballots than these, the signs of a misreading also arise by chance.
_MIN_CANDIDATES_FOR_DIRECTION = 4
_MIN_CANDIDATES_FOR_RANKINGS = 3
_MIN_BALLOTS_FOR_STRAY = 5
_NAMESAKE_ONE_IN = 4
"""A word for spoilt is a candidate if one ballot in so many ranks it among others."""
_PADDED_NUMBER_DIGITS = 9
_DASHES = re.compile("[-\u2013\u2014]+")
_ABOUT_POINTS = Words(r"\b<ranks.points>\b")
_ABOUT_RANKS = Words(r"\b<ranks.rank>")
_WRITE_IN = Words(r"\b<ballot_headings.write_in>(?![^\W\d])")
_PAPER_HEADING = Headings(
    "<paper_headings.vote>|<paper_headings.weight>|<paper_headings.member>|<paper_headings.count>"
    "|<paper_headings.unread>|<ballot_headings.comment>"
)
"""With `_WRITE_IN`, the headings that Quorate's own sheets of paper ballots have."""

UNREADABLE = "unreadable"
"""The detail of a reading whose ballots are void because the cell has no meaning."""
Explanation = tuple[str, ReadAs, str]
"""A value in a cell, how it was read, and what it means: a line of the table of readings."""


class UnreadableError(ValueError):
    """A ballot has a cell without meaning. Unlike other errors, the voter may have caused it."""


class Answers:
    """The base class of the two readers of ballots.

    Attributes:
        content: the candidates, notes and warnings. The caller adds the parsed ballots to it.
        report: the warnings about single lines, which `finish` adds to `content`.
    """

    _HOW_TO_OMIT = "leave it out with --ignore"
    """The advice on how to leave out something that was wrongly counted as a candidate."""
    _CELLS_NAME_CANDIDATES = False

    def __init__(self, content: FileContent, cell_reader: CellReader, options: ReadOptions) -> None:
        self.content = content
        self.report = LineReport()
        self._cell_reader = cell_reader
        self._options = options
        self._kept_names = set(map(fold, options.keep))
        self._packing = sample_question(content.kind, len(content.candidates))
        method = cell_reader.question.counting_method
        self._is_cumulative = method.cumulative
        self._rules = RankRules(options, equal_ranks=method.equal_ranks)

    def parse(self, cells: Sequence[str], lines: Sequence[int]) -> bytes:
        """Return the answer in the cells of equal ballots, or VOID. Raises ValueError."""
        raise NotImplementedError

    def explain(self, cell: str) -> Iterator[Explanation]:
        """Yield how the values in a cell with votes are read."""
        raise NotImplementedError

    def finish(self) -> None:
        """Add the remarks about single ballots to the content."""
        self._rules.report_to(self.content)
        self.content.warnings += self._warn_of_placeholders()
        self.content.warnings += self.report.messages()

    def _warn_of_placeholders(self) -> Iterator[str]:
        """Warn of candidates with names such as `none` or `Write-in`, which may name nobody."""
        names = [candidate.name for candidate in self.content.candidates]
        if all(map(meaning_of, names)):
            return  # Abstain is a real choice beside Yes and No
        are_all_numbers = "".join(names).isdigit()
        for name in names:
            is_lone_zero = name == "0" and not are_all_numbers
            if fold(name) in self._kept_names:
                continue
            advice = f"if it is none, {self._HOW_TO_OMIT}"
            if is_placeholder(name) or is_lone_zero:
                yield f"{excerpt(name)} is counted as a candidate; {advice}"
            elif _is_own_heading(name):
                yield f"{excerpt(name)} looks like a label, but is counted as a candidate; {advice}"

    def _pack_ranks(self, ranks: Sequence[Rank], lines: Sequence[int]) -> bytes:
        """Return a ranking after the rules for irregular ranks, or VOID."""
        counted_ranks = self._rules.apply(ranks, lines)
        return VOID if counted_ranks is None else pack(self._packing, counted_ranks)

    def _note_dashes(self, cells: Sequence[str], lines: Sequence[int]) -> None:
        if len(cells) > 1 and all(map(_DASHES.fullmatch, cells)):
            text = "the row has only dashes, and is counted as a blank ballot"
            self.report.add(f"{text}; delete it if it is no ballot", lines)

    def _is_spoilt(self, cell: str, lines: Sequence[int]) -> bool:
        """Return whether a cell calls its ballot spoilt, and report the ballot if so.

        Raises ValueError for a spreadsheet's error such as `#N/A`, which has replaced the vote.
        """
        if SPREADSHEET_ERROR.fullmatch(cell):
            raise ValueError(f"{excerpt(cell)} is a spreadsheet's error or formula; correct it")
        if cell not in SPOILT or fold(cell) in self._kept_names:
            return False
        text = "the ballot is marked as spoilt, and is void"
        if cell in SPOILT_OR_NAME and self._CELLS_NAME_CANDIDATES:
            text += f"; if {excerpt(cell)} is a candidate, add --keep {quote(cell)}"
        self.report.add(text, lines)
        return True


def _is_own_heading(name: str) -> bool:
    """Return whether Quorate's own sheets have a name as a heading. The answer `No` is none."""
    if meaning_of(name):
        return False
    return name in _PAPER_HEADING or _WRITE_IN.search(name) is not None


class MarkedAnswers(Answers):
    """Reads ballots with a column for each candidate.

    A further cell after the candidates' is BetterVoting's column with the rank of an overvote.
    """

    def __init__(self, layout: Layout, cell_reader: CellReader, options: ReadOptions) -> None:
        content = FileContent(tuple(map(Candidate, layout.names)), cell_reader.question.kind)
        super().__init__(content, cell_reader, options)
        self._candidate_count = len(layout.names)
        self._highest_first = cell_reader.highest_is_best
        # Voters may have ranked the candidates of ignored columns too.
        self._highest_rank = self._candidate_count + len(options.ignore)
        self._texts = {cell for column in layout.columns for cell in column.cells}
        content.notes.append(f"each column is a candidate: {listing(layout.names)}")
        content.notes.append(self._describe_scale())
        content.has_points = self._highest_first and content.kind == "ranking"
        content.guessed_names = tuple(
            (name, sum(times for cell, times in column.cells.items() if cell_reader[cell]))
            for name, column in zip(layout.names, layout.columns, strict=True)
        )

        # The words that are read as empty cells. A lone dash or 0 needs no note.
        unmarked = sorted(
            cell
            for cell in self._texts
            if cell_reader[cell] == () and (len(cell) > 1 or cell in cell_reader.empty)
        )
        if content.kind == "ranking":
            content.no_opinion = any(cell in NO_OPINION for cell in unmarked)
            unmarked = [cell for cell in unmarked if cell not in NO_OPINION]
        # The polling service CIVS writes "No opinion" for an unranked candidate, and leaves the
        # cell empty for the last rank. So in such a file an empty cell is a rank.
        self._empty_is_last = (
            content.no_opinion
            and not options.no_opinion
            and "no_opinion" in cell_reader.question.counting_method.options
        )
        if unmarked and content.kind != "choosing":
            content.notes.append(f"read as an empty cell: {listing(unmarked)}")

    def check_sample(
        self, ballots: Sequence[Sequence[str]], labels: Sequence[str], line: int
    ) -> None:
        """Look for signs that the numbers are not what they seem. Raises BallotFileError.

        `labels` are the titles and headings, which may explain the scale.
        """
        # The sample has the readable ballots, with one number for each candidate and 0 for none.
        sample = list[list[int]]()
        for ballot in ballots[:_SAMPLE_BALLOTS]:
            cells = ballot[: self._candidate_count]
            if all(self._cell_reader[cell] is not None for cell in cells):
                sample.append([self._cell_reader.first_mark(cell) for cell in cells])
        if not sample:
            return

        # The ends of the scale that texts such as "5 = best" call the best: "lowest" or "highest".
        stated_ends = set(map(stated_best, chain(labels, self._texts)))
        if self.content.kind == "scoring" and not self._cell_reader.question.grades:
            self._check_scores(sample, is_stated_lowest="lowest" in stated_ends)
        if self.content.kind != "ranking":
            return
        self._check_direction(line)
        if self._highest_first:
            return
        if not self._options.best and not self._is_worded():
            self._check_one_is_best(sample, labels, stated_ends, line)
        self._check_stray_column(sample)

    def parse(self, cells: Sequence[str], lines: Sequence[int]) -> bytes:
        """Return the answer in the cells of equal ballots, or VOID. Raises ValueError."""
        candidate_cells = cells[: self._candidate_count]
        readings = list(map(self._cell_reader.__getitem__, candidate_cells))
        if self._is_cumulative:
            readings = list(map(self._read_votes, candidate_cells))
        if None in readings:
            return self._handle_unreadable(candidate_cells, readings.index(None), lines)
        marks_by_choice = cast("list[Marks]", readings)
        self._note_dashes(candidate_cells, lines)

        if self.content.kind == "ranking":
            return self._parse_ranking(cells, marks_by_choice, lines)
        if self.content.kind == "choosing":
            chosen = [choice for choice, marks in enumerate(marks_by_choice) if marks]
            return pack(self._packing, chosen)
        if self._is_cumulative:
            return pack_votes(self._packing, [sum(marks) for marks in marks_by_choice])
        if not any(marks_by_choice):
            return b""  # blank
        scores = [marks[0] if marks else -1 for marks in marks_by_choice]  # -1 is no score
        return pack(self._packing, scores)

    def explain(self, cell: str) -> Iterator[Explanation]:
        """Yield how a cell below a candidate is read."""
        marks = self._read_votes(cell) if self._is_cumulative else self._cell_reader[cell]
        if marks is None:
            yield cell, ReadAs.SPOILT, "" if cell in SPOILT else UNREADABLE
        elif marks:
            yield cell, ReadAs.ANSWER, self._describe_marks(marks)
        elif not cell and self._empty_is_last:
            yield cell, ReadAs.ANSWER, "last rank"
        else:
            yield cell, ReadAs.BLANK, ""

    def _describe_marks(self, marks: Marks) -> str:
        question = self._cell_reader.question
        numbers = " and ".join(map(str, marks))
        if question.kind == "choosing":
            return "chosen"
        if question.kind == "ranking":
            return f"points: {numbers}" if self._highest_first else f"rank {numbers}"
        if question.grades:
            return question.grades[marks[0]]
        return f"votes: {numbers}" if self._is_cumulative else f"score {numbers}"

    def _read_votes(self, cell: str) -> Marks | None:
        """Return a cell's marks, also if it has more votes than allowed: `load` judges those."""
        marks = self._cell_reader[cell]
        if marks is not None:
            return marks
        votes = parse_votes(cell)
        return None if votes is None else (votes,)

    def _parse_ranking(
        self, cells: Sequence[str], marks_by_choice: Sequence[Marks], lines: Sequence[int]
    ) -> bytes:
        """Return the packed ranking that the numbers in a ballot's cells make, or VOID."""
        # Pairs of a rank's number and a choice. A cell can give its candidate several ranks.
        pairs = [
            (number, choice) for choice, marks in enumerate(marks_by_choice) for number in marks
        ]
        if pairs and not self._highest_first:
            highest_number, _ = max(pairs)
            if highest_number > self._highest_rank:
                self.report.add(
                    f"a rank is above {self._highest_rank}, the number of candidates; its order "
                    "counts (for points, add --best highest)",
                    lines,
                )

        if self._empty_is_last and pairs and "" in cells[: self._candidate_count]:
            self.report.add("an empty cell is the last rank, as in CIVS (see --no-opinion)", lines)
            numbers = [number for number, _ in pairs]
            if self._highest_first:
                last_number = min(*numbers, 1)
            else:
                last_number = max(*numbers, self._candidate_count)
            pairs += [
                (last_number, choice)
                for choice in range(self._candidate_count)
                if not cells[choice]
            ]

        # If BetterVoting reports an overvote, it replaces whatever the cells have at that rank.
        has_overvote_column = len(cells) > self._candidate_count
        overvoted_rank = plain_number(cells[-1]) if has_overvote_column else None
        if overvoted_rank:
            pairs = [(number, choice) for number, choice in pairs if number != overvoted_rank]
            pairs.append((overvoted_rank, OVERVOTE[0]))
        return self._pack_ranks(ranks_by_number(pairs, highest_first=self._highest_first), lines)

    def _check_one_is_best(
        self,
        sample: Sequence[Sequence[int]],
        labels: Sequence[str],
        stated_ends: Collection[str | None],
        line: int,
    ) -> None:
        """Look for signs that the highest number is the best, where 1 is only assumed to be."""
        if "highest" in stated_ends or _is_upside_down(sample):
            raise refusal(
                line,
                "these ballots seem to give the favourite the highest number, as proportional "
                "polls of CIVS do; add --best highest, or --best lowest if 1 is the favourite",
            )

        titles = set(labels).difference(candidate.name for candidate in self.content.candidates)
        if "lowest" not in stated_ends and any(map(_asks_for_points, titles)):
            self.content.warnings.append(
                "the headings speak of points, but 1 is counted as the best rank; if the highest "
                "number is the best, add --best highest"
            )

        marked_ballots = [ballot for ballot in sample if any(ballot)]
        without_first_rank = [ballot for ballot in marked_ballots if 1 not in ballot]
        if len(marked_ballots) > 1 and 2 * len(without_first_rank) > len(marked_ballots):
            self.content.warnings.append(
                "most ballots have no rank 1; if the numbers are points, add --best highest"
            )

    def _check_stray_column(self, sample: Sequence[Sequence[int]]) -> None:
        """Warn of a column whose numbers only spoil rankings that are complete without it."""
        stray_index = _find_stray_column(sample)
        if stray_index is None:
            return
        name = self.content.candidates[stray_index].name
        if fold(name) not in self._kept_names:
            self.content.warnings.append(
                f"the column {excerpt(name)} repeats ranks that are complete without it; if "
                "it is not a candidate, leave it out with --ignore"
            )

    def _check_direction(self, line: int) -> None:
        """Raise BallotFileError if the cells' words contradict each other, or --best."""
        point_cells = sorted(filter(has_points, self._texts))
        rank_cells = sorted(
            text for text in self._texts if self._is_worded_rank(text) and is_rank(text)
        )
        if point_cells and rank_cells and self._options.best != "lowest" and self._highest_first:
            examples = f"{excerpt(point_cells[0])} and {excerpt(rank_cells[0])}"
            raise refusal(
                line, f"the cells mix points and ranks, as in {examples}; write only one kind"
            )
        if rank_cells and self._options.best == "highest":
            reason = f"{excerpt(rank_cells[0])} says which rank is the best; omit --best"
            raise refusal(line, reason)
        if point_cells and self._options.best == "lowest":
            self.content.warnings.append(
                f"the cells have points, such as {excerpt(point_cells[0])}, and with --best lowest "
                "the fewest points are the best"
            )

    def _check_scores(self, sample: Sequence[Sequence[int]], *, is_stated_lowest: bool) -> None:
        """Warn if the scores look like ranks, where 1 would be the best."""
        are_rankings = (
            self._candidate_count >= _MIN_CANDIDATES_FOR_RANKINGS  # two scores are often 1 and 2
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
        for cell in cells:
            begins_with_letter = re.match(r"[^\W\d]", cell)
            if self._cell_reader[cell] is not None or meaning_of(cell) or not begins_with_letter:
                return False
        return len(cells) > 1 and len(set(cells)) == len(cells)

    def _handle_unreadable(self, cells: Sequence[str], choice: int, lines: Sequence[int]) -> bytes:
        """Return VOID if this choice's cell calls the ballot spoilt. Otherwise raise ValueError."""
        cell = cells[choice]
        if self._is_spoilt(cell, lines):
            return VOID
        if self._is_header(cells) and self._options.unreadable != "void":
            raise ValueError(
                f"{excerpt(', '.join(cells))} looks like another header; keep one table in a "
                "sheet, or write spoilt in this row if it is a spoilt ballot"
            )
        name = self.content.candidates[choice].name
        hint = ""
        if cell == "0" and self.content.kind == "ranking":
            hint = (
                "; add --best lowest if 0 means not ranked, or --best highest for points; if 0 is "
                "the first rank, add 1 to every number"
            )
        raise UnreadableError(
            f"{excerpt(cell)} under {excerpt(name)} should be {self._cell_reader.expected}{hint}"
        )

    def _is_worded(self) -> bool:
        """Return whether cells such as `1st choice` say which end is the best."""
        return any(map(self._is_worded_rank, self._texts))

    def _is_worded_rank(self, cell: str) -> bool:
        """Return whether a cell has a mark that is no plain number, such as `1st choice`."""
        return bool(self._cell_reader[cell]) and plain_number(cell) is None

    def _describe_scale(self) -> str:
        """Return the note that tells the user how the marks are read."""
        question = self._cell_reader.question
        if question.kind == "choosing":
            return "a mark such as 1, x or yes chooses the candidate"
        if self._is_cumulative:
            return "the cells are numbers of votes, and each x is one vote"
        if question.kind == "scoring" and question.grades:
            return f"the cells are grades; {excerpt(question.grades[-1])} is the best"
        if question.kind == "scoring":
            return f"the cells are scores; {question.best} is the best"
        if self._highest_first and any(map(has_points, self._texts)):
            return "the cells are points, so the highest number is the best rank"
        if self._highest_first:
            return "the highest number is the best rank"
        note = "1 is the best rank"
        if "0" in self._texts:
            note += ", and 0 means not ranked"
        if not self._options.best and not self._is_worded():
            note += "; if the highest number is, add --best highest"
        return note


def _asks_for_points(label: str) -> bool:
    """Return whether a title or a question, without its candidate, speaks of points only."""
    question = label.partition("[")[0]
    return bool(_ABOUT_POINTS.search(question)) and not _ABOUT_RANKS.search(question)


def _is_upside_down(ballots: Sequence[Sequence[int]]) -> bool:
    """Return whether ballots look as if the highest number were best.

    Voters tell their favourites apart, and leave the rest level or unranked. So the end at which
    many candidates share a number, or which is missing, is the bottom.
    """
    candidate_count = len(ballots[0])
    upright = 0
    upside_down = 0
    for ballot in ballots:
        numbers = sorted(number for number in ballot if number)
        if not numbers:
            continue
        lowest = numbers[0]
        highest = numbers[-1]
        # A partial ranking has its top but lacks its bottom, so we see which end it has. In a
        # complete ranking, we see at which end more candidates share a number.
        if len(numbers) < candidate_count:
            if lowest == 1:
                upright += 1
            elif highest == candidate_count:
                upside_down += 1
        elif numbers.count(highest) > numbers.count(lowest):
            upright += 1
        elif numbers.count(lowest) > max(numbers.count(highest), 2) and highest >= candidate_count:
            upside_down += 1

    is_common = 5 * upside_down >= len(ballots)  # at least a fifth of the ballots
    is_prevalent = upside_down > max(2 * upright, 1)
    is_reliable = candidate_count >= _MIN_CANDIDATES_FOR_DIRECTION or upright == 0
    return is_common and is_prevalent and is_reliable


def _find_stray_column(ballots: Sequence[Sequence[int]]) -> int | None:
    """Return the index of a column that spoils the rankings, or None.

    At least half of the ballots must have a tie or a gap, and this must be the only column without
    which none of them has.
    """
    irregular_ballots = [ballot for ballot in ballots if not is_regular(ballot)]
    if len(irregular_ballots) < _MIN_BALLOTS_FOR_STRAY or 2 * len(irregular_ballots) < len(ballots):
        return None
    culprits = [
        index
        for index in range(len(ballots[0]))
        if all(is_regular([*ballot[:index], *ballot[index + 1 :]]) for ballot in irregular_ballots)
    ]
    return culprits[0] if len(culprits) == 1 else None


class NamedAnswers(Answers):
    """Reads ballots whose cells name candidates: a cell for each rank, or one cell with a list."""

    _HOW_TO_OMIT = "write blank or spoilt in its cells, or name it with --empty"
    _CELLS_NAME_CANDIDATES = True

    def __init__(
        self, layout: Layout, cell_reader: CellReader, options: ReadOptions, line: int
    ) -> None:
        question = cell_reader.question
        titles = listing(column.title for column in layout.columns)
        is_cumulative = question.counting_method.cumulative
        if question.kind == "scoring" and not is_cumulative:
            reason = f"the cells under {titles} name candidates, but {question.method} needs scores"
            raise refusal(line, f"{reason} in a column for each; choose another --method")

        self._is_list = layout.shape == "list"
        self._empty = cell_reader.empty
        self._is_name_cache = dict[str, bool]()  # few texts occur on many ballots
        self._kept_names = set(map(fold, options.keep))
        self._is_motion = question.counting_method.is_motion

        # The candidates are the names that the cells have.
        texts = sum((column.cells for column in layout.columns), Counter[str]())
        expects_several = self._is_list and allows_several_names(question)
        self._entries_by_text, self._separators = split_cells(
            texts, expects_several=expects_several
        )
        """The entries that each cell's text lists, and all the signs that separated entries."""
        spellings = self._count_spellings(texts)
        names = _merge_spellings(spellings)
        if not 0 < len(names) <= MAX_CANDIDATES:
            reason = f"the cells under {titles} should name 1 to {MAX_CANDIDATES} candidates"
            raise refusal(line, f"{reason}, not {len(names):,}")
        self._choices_by_key = {_name_key(name): choice for choice, name in enumerate(names)}
        self._check_is_heading(layout.columns[0].heading, line)

        if is_cumulative and self._is_list:
            self._check_no_numbers(names, line)

        content = FileContent(tuple(map(Candidate, names)), self._choose_kind(question))
        super().__init__(content, cell_reader, options)
        self._followers = Followers(len(names))
        mentions = Counter[int]()
        for spelling, times in spellings.items():
            mentions[self._choices_by_key[_name_key(spelling)]] += times
        content.guessed_names = tuple((name, mentions[choice]) for choice, name in enumerate(names))

        if is_cumulative:
            content.notes.append(f"a candidate gets one vote each time they are named in {titles}")
        elif not self._is_list:
            content.notes.append(f"each column is a rank, the best first: {titles}")
        else:
            order = "from the best down" if content.kind == "ranking" else "whom the voter chose"
            subject = (
                f"column {titles} lists" if len(layout.columns) == 1 else f"columns {titles} list"
            )
            content.notes.append(f"the {subject} the candidates {order}")
        content.notes.append(f"the cells name the candidates {listing(names)}")
        unmarked = sorted(text for text in texts if self._is_empty(text) and text not in spellings)
        if unmarked:
            content.notes.append(f"read as an empty cell: {listing(unmarked)}")

        content.warnings += _warn_of_spellings(names, spellings)
        if expects_several and self._separators in {"", ","}:
            content.warnings += _warn_of_commas(spellings)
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
            cell_ranks = [self._parse_rank(names) for names in self._entries_by_text.get(cell, ())]
            if self._is_list or len(cell_ranks) == 1:
                ranks += cell_ranks
            else:  # the cell is one rank, which its names share
                ranks.append(tuple(chain.from_iterable(cell_ranks)))
        self._followers.add(ranks, len(lines))

        if self.content.kind == "ranking":
            return self._pack_ranks(ranks, lines)
        if OVERVOTE in ranks:
            self.report.add("too many candidates are chosen; the ballot is void", lines)
            return VOID
        if self._is_cumulative:
            mentions = Counter(chain.from_iterable(ranks))
            choices = range(len(self.content.candidates))
            return pack_votes(self._packing, [mentions[choice] for choice in choices])
        return pack(self._packing, sorted(set(chain.from_iterable(ranks))))

    def explain(self, cell: str) -> Iterator[Explanation]:
        """Yield how each name in a cell is read. A whole list could identify its ballot."""
        entries = self._entries_by_text.get(cell)
        if not entries:
            yield cell, ReadAs.BLANK, ""
            return
        for name in chain.from_iterable(entries):
            if self._is_name(name):
                choice = self._choices_by_key[_name_key(name)]
                candidate = self.content.candidates[choice].name
                yield name, ReadAs.ANSWER, meaning_of(name) if self._is_motion else candidate
            elif name in OVERVOTES:
                yield name, ReadAs.SPOILT, "overvote"
            elif name == cell and name in SPOILT:
                yield name, ReadAs.SPOILT, ""
            else:
                yield name, ReadAs.BLANK, ""

    def finish(self) -> None:
        """Add the remarks about single ballots, and warn of names that may be half of one."""
        super().finish()
        names = [candidate.name for candidate in self.content.candidates]
        # Across columns, any candidate who is ranked just once follows one other.
        min_ballots = 1 if self._is_list or self._separators else 2
        for first, second in self._followers.pairs(min_ballots)[:MAX_ERRORS]:
            if fold(names[second]) not in self._kept_names:
                self.content.warnings.append(
                    f"{excerpt(names[second])} only ever stands right after "
                    f"{excerpt(names[first])}; if they are one name, declare it with --candidate"
                )

    def _choose_kind(self, question: Question) -> Kind:
        """Return whether the names are read as a ranking, as chosen, or as a vote each."""
        if question.counting_method.cumulative:
            return "ranking" if ">" in self._separators else "scoring"
        is_ordered = not self._is_list or question.kind == "ranking" or self._are_rankings()
        return "ranking" if is_ordered else "choosing"

    def _check_no_numbers(self, names: Sequence[str], line: int) -> None:
        """Raise BallotFileError for an entry such as `Alder: 2`, which would count as a name."""
        for name in names:
            if any(map(str.isdigit, name)) and fold(name) not in self._kept_names:
                raise refusal(
                    line,
                    f"{excerpt(name)} may hold a number of votes; give each candidate a column, or "
                    f"name them once for each vote; if it is a name, add --keep {quote(name)}",
                )

    def _count_spellings(self, texts: Counter[str]) -> Counter[str]:
        """Return how often the cells have each name, as it is spelt."""
        spellings = Counter[str]()
        for text, times in texts.items():
            for name in chain.from_iterable(self._entries_by_text[text]):
                if self._is_name(name):
                    spellings[name] += times
        return spellings

    def _check_is_heading(self, heading: str, line: int) -> None:
        """Raise BallotFileError if the heading is a list of candidates, as the ballots are."""
        parts = re.split("[;|>]", heading)
        if len(parts) > 1 and all(
            _name_key(part) in self._choices_by_key for part in parts if part
        ):
            raise refusal(line, "this line looks like a ballot; add a line above it: Ranking")

    def _is_empty(self, text: str) -> bool:
        """Return whether a text stands for no vote.

        A word such as Blanc may be a person's name, so it means blank only in a motion.
        """
        is_blank = text in NO_MARK or (self._is_motion and text in BLANK_OR_NAME)
        return is_blank or fold(text) in self._empty

    def _is_name(self, text: str) -> bool:
        if text not in self._is_name_cache:
            self._is_name_cache[text] = self._names_a_choice(text)
        return self._is_name_cache[text]

    def _names_a_choice(self, text: str) -> bool:
        """Return whether a text is a choice, and no word for an empty or spoilt ballot."""
        if fold(text) in self._kept_names:
            return True
        if self._is_empty(text):
            return self._is_motion and meaning_of(text) == "Abstain"
        return not (text in OVERVOTES or text in SPOILT or SPREADSHEET_ERROR.fullmatch(text))

    def _parse_rank(self, names: Sequence[str]) -> Rank:
        """Return the choices of the names that share a rank, or OVERVOTE if one says so."""
        if any(not self._is_name(name) and name in OVERVOTES for name in names):
            return OVERVOTE
        return tuple(self._choices_by_key[_name_key(name)] for name in names if self._is_name(name))

    def _are_rankings(self) -> bool:
        """Return whether the lists are rankings, and not just the candidates whom a voter chose.

        They are if they use `>`, or if each has all candidates, as a form's ranking question gives.
        """
        if ">" in self._separators:
            return True
        lists = [
            entries for text, entries in self._entries_by_text.items() if not self._is_empty(text)
        ]
        candidate_count = len(self._choices_by_key)
        return all(len(entries) > 1 and len(entries) == candidate_count for entries in lists)

    def _are_ticked_boxes(self) -> bool:
        """Return whether the lists look like a form's ticked boxes, and not like rankings.

        A form writes the ticked candidates in its own order. So no two lists have a pair of
        neighbours in opposite order.
        """
        lists = [entries for entries in self._entries_by_text.values() if len(entries) > 1]
        neighbours = {pair for entries in lists for pair in pairwise(entries)}
        is_consistent = not any((second, first) in neighbours for first, second in neighbours)
        return len(lists) > 1 and is_consistent and not self._are_rankings()


def find_ranked_namesakes(layout: Layout, ballots: Sequence[list[str]]) -> list[str]:
    """Return the words for spoilt that are candidates' names in this sheet.

    Nulla is Italian for void, and also a name. It is taken for a name if many ballots rank it among
    other candidates, and fewer have it alone.
    """
    among_others = Counter[str]()
    alone = Counter[str]()
    for ballot in ballots[:_SAMPLE_BALLOTS]:
        ranking = ";".join(ballot[column.index] for column in layout.columns)
        entries = dict.fromkeys(entry.strip() for entry in re.split("[;>]", ranking))
        names = [entry for entry in entries if entry not in NO_MARK]
        tally = among_others if len(names) > 1 else alone
        tally.update(name for name in names if name in SPOILT_OR_NAME)
    # A teller may also write the word into one rank of a spoilt paper, but only now and then.
    min_ballots = max(2, min(len(ballots), _SAMPLE_BALLOTS) // _NAMESAKE_ONE_IN)
    return [
        name for name, times in among_others.items() if times >= min_ballots and times > alone[name]
    ]


def _warn_of_commas(names: Iterable[str]) -> Iterator[str]:
    """Warn if a comma that was left in a name may have separated two."""
    advice = "put semicolons between the candidates, and none inside a name"
    for name in names:
        if re.search(COMMA, name):
            yield f"{excerpt(name)} is counted as one candidate; if it is a list, {advice}"
            return


def _name_key(name: str) -> str:
    """Return the form that all spellings of a name share. A spreadsheet may write 7 as `7.0`."""
    key = re.sub(r"^([0-9]+)\.0$", r"\1", fold(name))
    return key.replace("\N{RIGHT SINGLE QUOTATION MARK}", "'").removesuffix(".")


def _merge_spellings(spellings: Counter[str]) -> list[str]:
    """Return each name in its commonest spelling, sorted, so that the rows' order has no effect."""
    names_by_key = dict[str, str]()
    for name in sorted(spellings, key=lambda name: (-spellings[name], name)):
        names_by_key.setdefault(_name_key(name), " ".join(name.split()))
    return [names_by_key[key] for key in sorted(names_by_key, key=_pad_number)]


def _pad_number(key: str) -> str:
    """Return a number with leading zeros, so that 9 sorts before 10. Other texts stay."""
    return key.zfill(_PADDED_NUMBER_DIGITS) if key.isdigit() else key


def _warn_of_spellings(names: Sequence[str], spellings: Counter[str]) -> Iterator[str]:
    """Warn of spellings that were merged, and of similar names that were not."""
    merged_spellings = sorted({" ".join(name.split()) for name in spellings} - set(names))
    if merged_spellings:
        yield f"read as another spelling of a candidate: {listing(merged_spellings)}"

    # Names such as "Plan A" and "Plan B" are similar on purpose.
    compared_names = [name for name in names if not re.search(r"[0-9]|\b\w$", name)]
    if len(compared_names) > _MAX_COMPARED_NAMES:
        return
    words = {name: set(re.findall(r"\w+", fold(name))) or {name} for name in compared_names}
    for index, name in enumerate(compared_names):
        earlier_names = compared_names[:index]
        similar_names = get_close_matches(name, earlier_names, n=1, cutoff=_MIN_NAME_SIMILARITY)
        # One name may also be part of the other, as "Alder" is of "Ann Alder".
        similar_names += [
            other
            for other in earlier_names
            if words[other] <= words[name] or words[name] <= words[other]
        ]
        if similar_names:
            yield (
                f"{excerpt(similar_names[0])} and {excerpt(name)} are counted as two candidates; "
                "if they are one, correct the spelling"
            )
