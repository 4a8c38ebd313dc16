"""Finds rules in a definition that are valid but probably not what the officer means.

Nodes report them for a draft. For a sealed election's file, the officer's own program does. Each
warning says what would happen and what to do. None of them stops a node, but the office refuses a
new question that has false candidates, or `other_seats` and no stated number of seats.

In the patterns below, `<table.key>` stands for any entry of that list in `vocabulary/`. A parameter
`number` is the question's position on the ballot, from 1.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cache

from quorate_counting.answer_words import sure_meaning
from quorate_counting.decision import check_quorum
from quorate_counting.definition import Definition
from quorate_counting.questions import MOTION_CHOICES, Question
from quorate_counting.rounds import says_runoff
from quorate_counting.rules import Headcount
from quorate_counting.vocabulary import Words, entries, languages, position_in

_NUMBER = r"(?<![\w.,:/-])([0-9]{1,3}|<numbers.cardinals>)(?![\w%/-]|[.,:][0-9])"
"""A number of up to three digits or in words, but not part of a date, an amount or a percentage."""
_SEATS = "questions.seats"
"""The vocabulary's list of phrases that say how many are elected."""
_PICKS = "questions.picks"
"""The vocabulary's list of phrases that say how many a voter chooses."""
_BLANK = Words("<marks.blank>|<marks.blank_or_name>")
_NOBODY = Words("<answers.nobody>")


class Pitfall:
    """A warning in English. `code` and `params` let a front end word it; see `QuestionError`."""

    def __init__(self, text: str, code: str, **params: object) -> None:
        self.text = text
        self.code = code
        self.params = params


def find_pitfalls(definition: Definition, weights: Mapping[int, int]) -> Iterator[Pitfall]:
    """Yield the pitfalls. `weights` has the number of entitled voters with each weight."""
    total_weight = sum(weight * voters for weight, voters in weights.items())
    entitled = Headcount(voters=sum(weights.values()), weight=total_weight)
    questions = definition.questions
    # The nodes do not know the named voters of a draft.
    knows_voters = bool(weights) or not definition.named_voters
    for number, question in enumerate(questions, 1):
        if question.counting_method.is_motion:
            yield from _check_weak_majority(number, question)
        else:
            for pitfall in find_false_candidates(question):
                yield Pitfall(f"question {number}: {pitfall.text}", pitfall.code, **pitfall.params)
            yield from _check_seats(number, question, definition)
            yield from _check_votes_usable(number, question)
        votes = entitled.weight if definition.is_weighted(question) else entitled.voters
        if knows_voters:
            yield from _check_majority_reachable(number, question, votes)

    if knows_voters:
        yield from _check_quorums_reachable(definition, entitled)


def find_false_candidates(question: Question) -> Iterator[Pitfall]:
    """Yield a pitfall for each answer, such as Yes or Abstain, that would count as a candidate."""
    if question.counting_method.is_motion:
        return
    if motion_choices(question.choices):
        yield Pitfall(
            "Yes and No would be counted like candidates, so a tie would not reject the proposal; "
            'write method = "motion" to have it adopted or rejected',
            code="yes-no-candidates",
        )
        return
    # With one seat, the count is the same whether or not "nobody" is a candidate.
    fills_several = question.seats > 1 and "none_of_the_above" in question.counting_method.options
    for candidate in question.candidates:
        choice = question.choices[candidate]
        if _guess_meaning(choice, question.choices) == "Abstain":
            yield Pitfall(
                f"{choice!r} would be counted like a candidate, and could be elected; remove it, "
                "since voters can leave a question blank",
                code="abstain-candidate",
                choice=choice,
            )
        elif fills_several and _means_nobody(choice):
            yield Pitfall(
                f"{choice!r} would be counted like a candidate, and could keep only one seat "
                f'vacant; write none_of_the_above = "{choice}"',
                code="nobody-candidate",
                choice=choice,
            )


def motion_choices(choices: Sequence[str]) -> tuple[str, ...]:
    """Return the choices in a motion's order if they mean Yes, No and perhaps Abstain, else ()."""
    by_meaning = {_guess_meaning(choice, choices): choice for choice in choices}
    # Two choices with one meaning, such as "Yes, in May" and "Yes, in June", make no motion.
    if len(by_meaning) < len(choices) or by_meaning.keys() - {"Abstain"} != {"Yes", "No"}:
        return ()
    return tuple(by_meaning[meaning] for meaning in MOTION_CHOICES if meaning in by_meaning)


def _guess_meaning(choice: str, choices: Sequence[str]) -> str:
    """Return a choice's meaning. Beside "Voor" and "Tegen", "Blanco" is not a person."""
    if choice in _BLANK and {"Yes", "No"} <= set(map(sure_meaning, choices)):
        return "Abstain"
    return sure_meaning(choice)


def _means_nobody(choice: str) -> bool:
    for language in languages():
        if choice in entries("answers.nobody_abbreviations", language):
            return True
    return _NOBODY.match(choice) is not None


def other_seats(question: Question, title: str, *, is_only_question: bool = True) -> int:
    """Return the seats that a question's wording speaks of, if it has another number, or else 0."""
    if question.counting_method.is_motion or says_runoff(title):  # that keeps the first text
        return 0
    # The title of an election with one question may state its seats: "Elect 3 auditors".
    text = f"{question.text}. {title}" if is_only_question else question.text
    seats_in_text = _find_numbers(_SEATS, text) or _find_numbers(_SEATS, question.description)
    picks_in_text = [
        picks for picks in _find_numbers(_PICKS, text) if picks <= len(question.choices)
    ]
    # Phrases about seats ("3 seats") take precedence over those about choosing ("pick 3").
    if question.seats in (seats_in_text or picks_in_text):
        return 0
    # "Choose three" says nothing about the seats if three is what a voter may choose.
    allowed_picks = {question.max, question.votes, question.max_yes}
    other_picks = [picks for picks in picks_in_text if picks not in allowed_picks]
    stated_numbers = seats_in_text or other_picks
    return stated_numbers[0] if stated_numbers and stated_numbers[0] > 1 else 0


def _check_seats(number: int, question: Question, definition: Definition) -> Iterator[Pitfall]:
    """Warn if the text speaks of another number of seats than the question has."""
    is_only_question = len(definition.questions) == 1
    if stated_seats := other_seats(question, definition.title, is_only_question=is_only_question):
        yield Pitfall(
            f"question {number} speaks of {stated_seats}, but elects {question.seats}; "
            f"write seats = {stated_seats}, or change the text",
            code="seats-differ",
            number=number,
            stated=stated_seats,
            seats=question.seats,
        )


def _check_votes_usable(number: int, question: Question) -> Iterator[Pitfall]:
    """Warn of cumulative votes that no voter can use up, because of the limits."""
    if not question.counting_method.cumulative:
        return
    usable = question.best * question.max
    votes = question.votes_to_spread
    if usable < votes:
        yield Pitfall(
            f"question {number}: voters can use only {usable} of their {votes} votes; give them "
            "fewer votes, or allow more for one candidate",
            code="votes-unusable",
            number=number,
            usable=usable,
            votes=votes,
        )


def _find_numbers(list_name: str, text: str) -> list[int]:
    """Return the numbers in those phrases of a text that are in this list of the vocabulary."""
    numbers = list[int]()
    for language in languages():
        phrases = _load_phrases(list_name, language)
        for match in phrases.pattern.finditer(phrases.comparable(text)):
            # Each phrase has its own group for the number, and only one of them has matched.
            word = "".join(match.groups(""))
            if word.isdecimal():
                numbers.append(int(word))
            else:
                numbers.append(position_in("numbers.cardinals", word, [language]))
    return numbers


@cache
def _load_phrases(list_name: str, language: str) -> Words:
    """Return a language's phrases, with the number words of that language only.

    Otherwise "due" (Italian for 2) and "once" (Spanish for 11) would be numbers in English texts.
    """
    phrases = "|".join(entries(list_name, language)) or "(?!)"  # which matches nothing
    return Words(phrases.replace("{number}", _NUMBER), [language])


def _check_weak_majority(number: int, question: Question) -> Iterator[Pitfall]:
    """Warn of a motion that could be adopted without more yes than no votes."""
    if question.majority is None or not question.majority.of.startswith("yes+no"):
        return
    if question.heads_majority not in {None, question.majority}:
        return  # statutes often pair a majority of heads with a smaller share of the weights
    threshold = question.majority.threshold
    # The sign says whether the fraction is above, at or below one half.
    above_half = threshold.numerator * 2 - (threshold.denominator or 0)
    advice = 'the usual rule is majority = { more_than = "1/2" }'
    if above_half < 0:
        text = f"question {number} could be adopted with fewer yes than no votes; {advice}"
        yield Pitfall(text, code="majority-below-half", number=number)
    elif above_half == 0 and not threshold.more_than:
        text = f"question {number} would be adopted in a tie; {advice}"
        yield Pitfall(text, code="majority-at-half", number=number)


def _check_majority_reachable(number: int, question: Question, votes: int) -> Iterator[Pitfall]:
    """Warn of a majority that needs more votes than all voters together have."""
    # `option_quorum`, the votes that an option needs under Schulze, is 0 for other questions.
    needed = question.option_quorum
    if question.majority and question.majority.of == "entitled":
        needed = question.majority.threshold.needed(votes)
    if needed > votes:
        yield Pitfall(
            f"question {number} cannot reach its majority: it needs {needed} of the {votes} votes "
            "on the roll; change the rule or the groups, or import the voters",
            code="majority-unreachable",
            number=number,
            needed=needed,
            votes=votes,
        )


def _check_quorums_reachable(definition: Definition, entitled: Headcount) -> Iterator[Pitfall]:
    """Warn of each quorum that would be missed even if everybody voted."""
    advice = "lower the quorum, check the groups, or import the voters"
    quorums = [question.quorum for question in definition.questions if question.quorum]
    for quorum in dict.fromkeys(quorums):
        check = check_quorum(quorum, entitled, entitled)
        if check.heads and check.heads.needed > entitled.voters:
            yield Pitfall(
                f"the quorum cannot be reached: {check.heads.needed} must vote, and only "
                f"{entitled.voters} may; {advice}",
                code="quorum-unreachable",
                needed=check.heads.needed,
                voters=entitled.voters,
            )
        elif check.weight and check.weight.needed > entitled.weight:
            yield Pitfall(
                f"the quorum cannot be reached: it needs a weight of {check.weight.needed}, and "
                f"all voters together have {entitled.weight}; {advice}",
                code="quorum-weight-unreachable",
                needed=check.weight.needed,
                weight=entitled.weight,
            )
