"""The wording of a count: the winners, the rounds and the ties.

`CountWording` does most of this for one question and its result. The other modules of this package
build on it, and call it `words`.

The texts are English format strings. For another language, pass a `gettext` function.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace

from quorate_counting.decision import runoff_candidates
from quorate_counting.people import elects_people, listed_question
from quorate_counting.publishing.numbers import number_format
from quorate_counting.questions import (
    AWAITED_CANDIDATES,
    MOTION_CHOICES,
    NO,
    NONE_OF_THE_ABOVE,
    YES,
    YES_NO_GRADES,
    Question,
)
from quorate_counting.registry import RoundStep
from quorate_counting.result import Result, Round, Tie
from quorate_counting.shares import WeightUnit

Translate = Callable[[str], str]


def untranslated(text: str) -> str:
    """Return a text unchanged. As `_`, it marks texts that are translated elsewhere."""
    return text


_ = untranslated
_COMMON_TIE_STEPS = {"elect": _("who is elected")}
_COMMON_TIE_BREAKS = {
    "lot": _("the lot"),
    "ballot-order": _("the order on the ballot"),
    "reverse-ballot-order": _("the reversed order on the ballot"),
}
_NOTHING_DECIDED = {
    "no-quorum": _("no quorum: nothing is decided"),
    "undecided": _("no decision: withheld ballots could change the outcome"),
}
_MAX_TIED_IN_HEADLINE = 3
"""An outcome names the choices in a tie only up to this number."""
_CLAUSE_START = re.compile(r"^\s*;\s*")
"""The semicolon that joins a clause to an outcome. French has a space before it."""
_BUILT_IN_NAMES = (_("Yes"), _("No"), _("Abstain"), _("None of the above"))
"""The names that a definition has by default, listed here for the translation catalogues."""


def outcome(
    question: Question, result: Result, gettext: Translate = untranslated, names: Sequence[str] = ()
) -> str:
    """Return who is elected or what is decided, without a full stop.

    `names` are the choices as displayed. `verdict.py` adds the rules.
    """
    return CountWording(question, result, names or question.choices, gettext=gettext).outcome()


def display_names(question: Question, gettext: Translate) -> list[str]:
    """Return the choices' names. Only the built-in ones are translated."""
    built_in: tuple[str, ...] = MOTION_CHOICES if question.counting_method.is_motion else ()
    if question.none_of_the_above == NONE_OF_THE_ABOVE:
        built_in = (NONE_OF_THE_ABOVE,)
    names = [gettext(name) if name in built_in else name for name in question.choices]
    if AWAITED_CANDIDATES in question.choices:
        names[question.choices.index(AWAITED_CANDIDATES)] = gettext("Candidates to be nominated")
    return names


def capitalized(text: str) -> str:
    """Return a text with a capital first letter, and the rest unchanged."""
    return text[:1].upper() + text[1:]


def decimal(amount: int, decimals: int, gettext: Translate = untranslated) -> str:
    """Format a non-negative amount whose last digits are decimals: 123450 and 2 give 1,234.50.

    Programs read `untranslated` texts, so those have no mark between thousands.
    """
    units = amount // 10**decimals
    rest = amount % 10**decimals
    marks = number_format(gettext)
    whole = str(units) if gettext is untranslated else marks.grouped(str(units))
    if not decimals:
        return whole
    return f"{whole}{marks.decimal_mark}{rest:0{decimals}}"


def format_weight(
    weight: int, weight_unit: str, gettext: Translate = untranslated, decimals: int = 0
) -> str:
    """Format a weight. With a unit it is a share: 85 is 0.85 in "0.01", or 85/1000 in "1/1000".

    The weight's own last `decimals` digits are decimals. Without those, a whole share has none,
    except in the `untranslated` texts that programs read.
    """
    denominator = WeightUnit(weight_unit).value.denominator
    if "/" in weight_unit:
        numerator = decimal(weight, decimals, gettext) if decimals else weight
        return f"{numerator}/{denominator}"
    is_whole = not decimals and weight % denominator == 0
    if is_whole and gettext is not untranslated:
        return decimal(weight // denominator, 0, gettext)
    unit_decimals = len(str(denominator)) - 1
    return decimal(weight, decimals + unit_decimals, gettext)


def counts_label(question: Question, gettext: Translate = untranslated) -> str:
    """Return the label of the result's `counts`."""
    return gettext(question.counting_method.counts_label)


def method(question: Question, gettext: Translate = untranslated) -> str:
    """Return the display name of the counting method."""
    return gettext(question.counting_method.title)


def round_step(question: Question, count_round: Round) -> RoundStep:
    """Return how to show a round."""
    return question.counting_method.round_steps.get(count_round.step) or RoundStep(count_round.step)


def tie_subject(question: Question, tie: Tie) -> str:
    """Return what a tie was about, in English."""
    subjects = {**_COMMON_TIE_STEPS, **question.counting_method.tie_steps}
    return subjects.get(tie.step, tie.step)


def join_names(names: Sequence[str], gettext: Translate = untranslated) -> str:
    """Return names as a list in a sentence: Ann, Ben and Cyn."""
    all_but_last = ", ".join(names[:-1])
    last = names[-1] if names else ""
    if all_but_last and last:
        return all_but_last + gettext(" and ") + last
    return all_but_last or last


class CountWording:
    """The sentences and figures of one count.

    A count's *measure* is what its figures are: heads (one vote for each voter), weights, or shares
    (weights that are shown with a unit). The parameter `each` of some methods is a `Round`.

    Args:
        question: the question.
        result: its result.
        names: the choices as displayed.
        decimals: the number of decimals in the weights. Only an imported ballot file has any.
        gettext: translates a text.
        name: formats a grade for display, in the way that the caller has formatted `names`.
        neutral: for pages and mail, which have notes that the texts for programs lack.
        weighted: the question is counted by weight.
        weight_unit: the definition's `weight_unit`. With one, weighted figures are shares.
        paper: some ballots were on paper, so void answers may be spoilt ones.
        has_had_runoff: voting in the run-off is over.
    """

    def __init__(  # noqa: PLR0913 - all but three are optional
        self,
        question: Question,
        result: Result,
        names: Sequence[str],
        decimals: int = 0,
        gettext: Translate = untranslated,
        *,
        name: Translate = untranslated,
        neutral: bool = False,
        weighted: bool = False,
        weight_unit: str = "",
        paper: bool = False,
        has_had_runoff: bool = False,
    ) -> None:
        self.neutral = neutral
        self.weighted = weighted or result.heads is not None
        self.weight_unit = weight_unit
        self._has_paper = paper
        self._has_had_runoff = has_had_runoff
        self.question = question
        self.result = result
        self.names = names
        self.gettext = gettext
        is_built_in = question.grades == YES_NO_GRADES
        self.grades = [name(gettext(grade) if is_built_in else grade) for grade in question.grades]
        self._decimals = decimals
        self._says_chosen = not elects_people(listed_question(question, result))
        round_title, round_in_sentence = question.counting_method.round_names
        self._round_title = gettext(round_title)
        self._round_in_sentence = gettext(round_in_sentence)

    def outcome(self, *, capital: bool = False) -> str:
        """Return who is elected or what is decided, without a full stop.

        With `capital` the sentence begins with a capital letter, unless it begins with a name.
        """
        template, values = self._phrase_decision() or self._phrase_winners()
        sentence = template.format(*values)
        if capital and not template.startswith("{"):
            sentence = capitalized(sentence)
        sentence += self._describe_measures()
        sentence += self._describe_open_seats()
        return sentence + self._describe_last_tie_break()

    def remarks(self) -> list[str]:
        """Return the outcome's clauses on open seats and broken ties, each as a sentence."""
        sentences = list[str]()
        for clause in (self._describe_open_seats(), self._describe_last_tie_break()):
            if clause:
                sentences.append(capitalized(_CLAUSE_START.sub("", clause)) + ".")
        return sentences

    def no_winner(self) -> str:
        """Return the words for a count that nobody has won."""
        return self.gettext("no winner") if self._says_chosen else self.gettext("nobody is elected")

    def _describe_measures(self) -> str:
        """Return the clause that follows a motion's figures and names their measure, or "".

        For example: " by weight; 12 yes, 9 no by heads". `measured("")` gives the first part.
        """
        heads = self.result.heads
        gettext = self.gettext
        if not self.question.counting_method.is_motion or self.result.decision in _NOTHING_DECIDED:
            return ""
        if heads is None:
            return self.measured("") if self.weight_unit else ""
        yes = decimal(heads.counts[YES], 0, gettext)
        no = decimal(heads.counts[NO], 0, gettext)
        return self.measured("") + gettext("; {} yes, {} no by heads").format(yes, no)

    def measured(self, label: str) -> str:
        """Return a label such as "Votes", and what they are measured in unless that is heads."""
        if not self.weighted:
            return label
        gettext = self.gettext
        template = gettext("{} by shares") if self.weight_unit else gettext("{} by weight")
        return template.format(label)

    def by_heads(self) -> "CountWording | None":
        """Return the wording of a motion's count by heads; None unless it needs two majorities."""
        heads = self.result.heads
        if heads is None:
            return None
        question = replace(
            self.question, majority=self.question.heads_majority, heads_majority=None
        )
        result = replace(
            self.result,
            heads=None,
            valid=sum(heads.counts),
            counts=heads.counts,
            blank=heads.blank,
            void=heads.void,
            base=heads.base,
            needed=heads.needed,
            withheld=heads.withheld,
        )
        return CountWording(
            question, result, self.names, gettext=self.gettext, paper=self._has_paper
        )

    def counted_by(self, text: str) -> str:
        """Return a text such as `ballots()`, and what it is measured in unless that is heads."""
        gettext = self.gettext
        if not self.weighted:
            return text
        if self.weight_unit:
            return gettext("{}, counted by shares").format(text)
        return gettext("{}, counted by weight").format(text)

    def _phrase_decision(self) -> tuple[str, Sequence[str]] | None:
        """Return the template and values of an outcome that is not about winners; else None."""
        question = self.question
        result = self.result
        gettext = self.gettext
        if result.write_ins and result.write_ins.could_change_alone:
            return gettext("no decision: write-in votes could change the outcome"), ()
        if result.decision == "undecided" and result.lost:
            template = gettext(
                "no decision: ballots that a restore may have lost could change the outcome"
            )
            return template, ()
        if result.decision == "undecided" and result.papers and result.papers.could_change:
            return gettext("no decision: uncounted paper ballots could change the outcome"), ()
        if result.decision in _NOTHING_DECIDED:
            return gettext(_NOTHING_DECIDED[result.decision]), ()

        if question.counting_method.is_motion:
            votes = self.figure(result.counts[YES]), self.figure(result.counts[NO])
            templates = {
                ("adopted", ""): gettext("adopted: {} yes, {} no"),
                ("rejected", ""): gettext("rejected: {} yes, {} no"),
                ("tied", ""): gettext("tied: {} yes, {} no"),
                ("adopted", "yes"): gettext("adopted by the chair's casting vote: {} yes, {} no"),
                ("rejected", "no"): gettext("rejected by the chair's casting vote: {} yes, {} no"),
            }
            return templates[result.decision, result.casting_vote], votes

        if not question.default_option:
            return None
        if result.decision == "adopted":
            return gettext("adopted: “{}”"), [self.join(result.elected)]
        if result.decision == "tied":
            return gettext("tied: no option is adopted"), ()
        default = self.names[question.choices.index(question.default_option)]
        return gettext("rejected: “{}” prevails"), [default]

    def _phrase_winners(self) -> tuple[str, Sequence[str]]:
        """Return the template and values of a sentence on who has won."""
        elected = self.result.elected
        gettext = self.gettext
        if not elected:
            return self.no_winner(), ()
        if self.question.counting_method.lists:
            seats = [
                f"{self.names[choice]} {elected.count(choice)}" for choice in dict.fromkeys(elected)
            ]
            return gettext("seats: {}"), [", ".join(seats)]
        if self._says_chosen:
            return gettext("chosen: {}"), [self.join(elected)]
        template = gettext("{} is elected") if len(elected) == 1 else gettext("{} are elected")
        return template, [self.join(elected)]

    def _describe_open_seats(self) -> str:
        """Return the clause on a run-off or on seats that nobody has won, or ""."""
        result = self.result
        seats = self.question.seats
        gettext = self.gettext
        empty = seats - len(result.elected)
        if self._has_had_runoff and (finalists := runoff_candidates(self.question, result)):
            return gettext("; {} went to a run-off").format(self.join(finalists))
        if result.runoff:
            return gettext("; {} go to a run-off").format(self.join(result.runoff))
        if result.decision == "vacant" and not result.elected:
            singular = gettext("; the seat stays vacant")
            plural = gettext("; all seats stay vacant")
            return singular if seats == 1 else plural
        if not result.elected or empty <= 0:
            return ""
        singular = gettext("; {empty} of {seats} seats stays vacant")
        plural = gettext("; {empty} of {seats} seats stay vacant")
        if result.decision != "vacant":
            singular = gettext("; {empty} of {seats} seats stays empty")
            plural = gettext("; {empty} of {seats} seats stay empty")
        return (singular if empty == 1 else plural).format(empty=empty, seats=seats)

    def _describe_last_tie_break(self) -> str:
        """Return the clause on ties that the lot or the ballot's order broke, or ""."""
        gettext = self.gettext
        ties = self._list_ties_in_outcome()
        if not ties:
            return ""
        clause = gettext("; {by} decided a tie between {names}")
        if len(ties) > 1:
            clause = gettext("; {by} decided {count} ties")
        elif len(ties[0].among) > _MAX_TIED_IN_HEADLINE:
            clause = gettext("; {by} decided a tie")
        by = gettext(_COMMON_TIE_BREAKS[ties[0].by])
        return clause.format(by=by, count=len(ties), names=self.join(ties[0].among))

    def _list_ties_in_outcome(self) -> list[Tie]:
        """Return the ties that the outcome's sentence mentions."""
        if self.result.decision in _NOTHING_DECIDED:
            return []
        return [
            tie for tie in self.result.ties if tie.by in _COMMON_TIE_BREAKS and self._matters(tie)
        ]

    def is_in_outcome(self, tie: Tie) -> bool:
        """Return whether `outcome` says all about a tie: who was tied, what broke it, who won."""
        if tie.step != "elect" or self.question.counting_method.lists:
            return False
        return len(tie.among) <= _MAX_TIED_IN_HEADLINE and self._list_ties_in_outcome() == [tie]

    def _matters(self, tie: Tie) -> bool:
        """Return False for a tie that only ordered the exclusion of losers without any vote."""
        if tie.step != "exclude":
            return True
        for choice in tie.among:
            had_votes = any(count_round.votes[choice] for count_round in self.result.rounds)
            if had_votes or choice in self.result.elected:
                return True
        return False

    def withheld(self) -> str:
        """Return the number of withheld votes."""
        votes = self.figure(self.result.withheld)
        return self.gettext("at most {}").format(votes) if self.result.withheld_at_most else votes

    def join(self, choices: Iterable[int]) -> str:
        """Return the names of some choices as a list in a sentence."""
        return join_names([self.names[choice] for choice in choices], self.gettext)

    def seats(self, number: int) -> str:
        """Return "1 seat" or "3 seats"."""
        singular = self.gettext("{} seat")
        plural = self.gettext("{} seats")
        return (singular if number == 1 else plural).format(number)

    def round_mark(self, each: Round, choice: int) -> str:
        """Return what a round did to a choice: "elected", "excluded" or ""."""
        if choice in each.elected:
            is_none = self.question.choices[choice] == self.question.none_of_the_above
            return self.gettext("seat stays vacant") if is_none else self.winners_mark()
        # A round is `of` the choice that it excludes, or of the winner whose surplus it transfers.
        is_excluded = each.of == choice and each.step != "surplus"
        if is_excluded and not self._excludes_later_copies(each):
            return self.gettext("excluded")
        return ""

    def winners_mark(self) -> str:
        """Return the word that marks a winner."""
        return self.gettext("chosen") if self._says_chosen else self.gettext("elected")

    def winners_heading(self) -> str:
        """Return the word above the names of any number of winners."""
        return self.gettext("Chosen") if self._says_chosen else self.gettext("Elected")

    def ballots(self) -> str:
        """Return how many answers there were, and the quota."""
        result = self.result
        gettext = self.gettext
        valid = self.figure(result.valid)
        singular = gettext("{} valid vote")
        plural = gettext("{} valid votes")
        if self.question.counting_method.cumulative:  # each of these has several votes
            singular = gettext("{} valid ballot")
            plural = gettext("{} valid ballots")
        elif self.question.counting_method.is_motion and any(result.counts[NO + 1 :]):
            # The French term for valid votes excludes abstentions, so these are texts of their own.
            singular = gettext("{with_abstentions} valid vote")
            plural = gettext("{with_abstentions} valid votes")
        parts = [(singular if valid == "1" else plural).format(valid, with_abstentions=valid)]
        parts.append(gettext("{} blank").format(self.figure(result.blank)))
        parts += self._describe_uncounted()
        if result.quota:
            parts.append(gettext("quota {}").format(self.figure(result.quota // result.unit)))
        return ", ".join(parts)

    def set_aside(self) -> list[str]:
        """Return the blank, the void and the withheld votes, as far as there are any."""
        parts = list[str]()
        if self.result.blank:
            parts.append(self.gettext("{} blank").format(self.figure(self.result.blank)))
        parts += self._describe_uncounted()
        return parts

    def _describe_uncounted(self) -> Iterator[str]:
        """Yield the void and the withheld votes, as far as there are any."""
        result = self.result
        gettext = self.gettext
        emptied = result.write_ins.emptied if result.write_ins else 0
        # After a withdrawal, void ballots may also be those that are left empty.
        spoilt = result.void - emptied if self._has_paper and not result.withdrawn else 0
        if spoilt:
            yield gettext("{} spoilt").format(self.figure(spoilt))
            if emptied:
                yield gettext("{} void after the review").format(self.figure(emptied))
        elif result.void:
            yield gettext("{} void").format(self.figure(result.void))
        if result.withheld:
            yield gettext("{} withheld").format(self.withheld())

    def round(self, number: int, each: Round, name: str = "") -> str:
        """Return a round's name and step. `name` overrides the name of the choice in it."""
        colon = self.gettext(":")
        return f"{self.round_name(number)}{colon} {self.describe_step(each, name)}"

    def round_name(self, number: int) -> str:
        """Return "Round 2", or "Stage 2" where the rules call it that."""
        return self._round_title.format(number)

    def describe_step(self, each: Round, name: str = "") -> str:
        """Return what a round did, without its number."""
        description = self.gettext(round_step(self.question, each).description)
        if self._excludes_later_copies(each):
            description = self.gettext(
                "{} wins no further seat, and keeps the votes for those it has won"
            )
        return description.format(name or self.names[each.of])

    def _excludes_later_copies(self, count_round: Round) -> bool:
        """Return whether a round excludes none of the above after it has won a seat.

        It stands once for each seat (see `slate.py`), so only its remaining copies are excluded.
        """
        excluded = count_round.of
        if excluded < 0 or count_round.step == "surplus":
            return False
        if self.question.choices[excluded] != self.question.none_of_the_above:
            return False
        return any(excluded in other_round.elected for other_round in self.result.rounds)

    def tie(self, tie: Tie) -> str:
        """Return who was tied, for what, and what broke the tie."""
        gettext = self.gettext
        among = self.join(tie.among)
        chosen = self.join(tie.chosen)
        if not tie.chosen:
            return self._describe_standing_tie(tie)
        subject = gettext(tie_subject(self.question, tie))
        sentence = gettext("Tie between {names} over {subject}")
        if tie.round:
            sentence = gettext("Tie in {round} between {names} over {subject}")
        where = self._round_in_sentence.format(tie.round)
        sentence = sentence.format(names=among, round=where, subject=subject)
        if tie.by == "all":
            return gettext("{}. They all go on.").format(sentence)
        if tie.by == "lot":
            return gettext("{}. Drawn at random: {}.").format(sentence, chosen)

        tie_breaks = {**_COMMON_TIE_BREAKS, **self.question.counting_method.tie_breaks}
        tie_break = gettext(tie_breaks.get(tie.by, tie.by))
        by = tie_break.format(self._round_in_sentence.format(tie.earlier))
        return gettext("{}. Broken by {}: {}.").format(sentence, by, chosen)

    def _describe_standing_tie(self, tie: Tie) -> str:
        """Return who is tied without a tie-break, and what follows from that."""
        gettext = self.gettext
        sentence = gettext("{names} are tied, and the rules do not break the tie.")
        if tie.round:
            sentence = gettext("{names} are tied in {round}, and the rules do not break the tie.")
        sentence = sentence.format(
            names=self.join(tie.among), round=self._round_in_sentence.format(tie.round)
        )
        if self._has_had_runoff and runoff_candidates(self.question, self.result):
            return sentence  # the run-off may have elected one of them
        effect = gettext("None of them is elected.")
        if tie.step != "elect":
            effect = gettext("The count stops there.")
        elif self.question.counting_method.lists:
            effect = gettext("None of them gets the open seats.")
        elif self._says_chosen:
            effect = gettext("None of them is chosen.")
        return f"{sentence} {effect}"

    def figure(self, amount: int, unit: int = 1, sign: str = "") -> str:
        """Format an amount with its decimals.

        `unit` is the value of one vote. `sign` stands before an amount that is not negative.
        """
        decimals = self._decimals + len(str(unit)) - 1
        weight_unit = self.weight_unit if self.weighted else ""
        digits = format_weight(abs(amount), weight_unit, self.gettext, decimals)
        return f"-{digits}" if amount < 0 else f"{sign}{digits}"

    def heads(self, amount: int) -> str:
        """Format a number of voters, even if the question counts by weight."""
        return decimal(amount, self._decimals, self.gettext)

    def weight(self, amount: int) -> str:
        """Format a weight, even if the question counts by heads."""
        return format_weight(amount, self.weight_unit, self.gettext, self._decimals)

    def factor(self, keep: int) -> str:
        """Format a keep factor of Meek's rules; see `methods/meek.py`."""
        return decimal(keep, len(str(self.result.unit)) - 1, self.gettext)


def describe_each_measure(
    words: CountWording, describe: Callable[[CountWording], str]
) -> Iterator[str]:
    """Yield what `describe` says of the count, and of the count by heads if a motion has both.

    For a weighted question, each sentence begins with its measure, such as "By weight:".
    """
    gettext = words.gettext
    sentence = describe(words)
    if words.weighted:
        label = gettext("By shares: {}") if words.weight_unit else gettext("By weight: {}")
        sentence = label.format(sentence)
    yield sentence
    if by_heads := words.by_heads():
        yield gettext("By heads: {}").format(describe(by_heads))
