"""Finds rules in a definition that are valid but probably not what the officer means.

Nodes report them for a draft, and an officer's own program for a sealed election's file. Each says
what would happen and what to do. None of them stops an election.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cache

from quorate_counting.answer_words import doubtful, likely_meaning
from quorate_counting.decision import check_quorum
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_counting.rules import Headcount
from quorate_counting.vocabulary import Words, entries, languages, position_in

_NUMBER = r"(?<![\w.,:/-])([0-9]{1,3}|<numbers.cardinals>)(?![\w%/-]|[.,:][0-9])"
_SEATS = "questions.seats"
_PICKS = "questions.picks"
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
    entitled = Headcount(sum(weights.values()), sum(w * voters for w, voters in weights.items()))
    questions = definition.questions
    for number, question in enumerate(questions, 1):
        yield from _doubtful_answers(number, question)
        if question.counting_method.is_motion:
            yield from _weak_majority(number, question)
        else:
            yield from _disguised_motion(number, question)
            yield from _disguised_vacancy(number, question)
            title = definition.title if len(questions) == 1 else ""
            yield from _other_seats(number, question, f"{question.text}. {title}")
        votes = entitled.weight if definition.is_weighted(question) else entitled.voters
        yield from _unreachable_majority(number, question, votes)
    yield from _unreachable_quorums(definition, entitled)
    if len(weights) > 1 and not definition.states_weighting:
        yield Pitfall(
            "voters have different weights on the roll, and this election ignores them; write "
            "weighted = true to count them, or weighted = false for one vote each",
            code="weights-ignored",
        )


def _doubtful_answers(number: int, question: Question) -> Iterator[Pitfall]:
    for reading in doubtful(question):
        yield Pitfall(
            f"question {number}: {reading.name!r} counts as {reading.counts_as}, because of its "
            "position; if that is wrong, change the order",
            code="answer-doubtful",
            number=number,
            choice=reading.name,
        )


def _disguised_motion(number: int, question: Question) -> Iterator[Pitfall]:
    meanings = {_meaning_among(choice, question.choices): choice for choice in question.choices}
    are_distinct = len(meanings) == len(question.choices)  # not "Yes, in May" and "Yes, in June"
    if are_distinct and meanings.keys() - {"Abstain"} == {"Yes", "No"}:
        lead = f"question {number} is counted as an election between Yes and No"
        advice = 'write method = "motion" to have it adopted or rejected'
        if question.ties == "lot":
            text = f"{lead}, so a tie would go by lot; {advice}"
            yield Pitfall(text, code="yes-no-by-lot", number=number)
        else:
            yield Pitfall(f"{lead}; {advice}", code="yes-no-elected", number=number)
    if choice := meanings.get("Abstain"):
        yield Pitfall(
            f"question {number}: {choice!r} is counted like a candidate and could be elected; "
            'remove it, since voters can leave a question blank, or write method = "motion"',
            code="abstain-elected",
            number=number,
            choice=choice,
        )


def _meaning_among(choice: str, choices: Sequence[str]) -> str:
    """Return a choice's likely meaning. Beside "Voor" and "Tegen", "Blanco" is not a person."""
    if choice in _BLANK and {"Yes", "No"} <= set(map(likely_meaning, choices)):
        return "Abstain"
    return likely_meaning(choice)


def _disguised_vacancy(number: int, question: Question) -> Iterator[Pitfall]:
    if question.seats == 1 or "none_of_the_above" not in question.counting_method.options:
        return  # with one seat, the count is the same either way
    for choice in (question.choices[each] for each in question.candidates):
        if _means_nobody(choice):
            yield Pitfall(
                f"question {number}: {choice!r} is counted like a candidate, so it can keep only "
                "one seat vacant; name it in none_of_the_above",
                code="nobody-elected",
                number=number,
                choice=choice,
            )


def _means_nobody(choice: str) -> bool:
    abbreviations = (entries("answers.nobody_abbreviations", language) for language in languages())
    return any(choice in known for known in abbreviations) or _NOBODY.match(choice) is not None


def _other_seats(number: int, question: Question, text: str) -> Iterator[Pitfall]:
    seats = _numbers(_SEATS, text) or _numbers(_SEATS, question.description)
    picks = [each for each in _numbers(_PICKS, text) if each <= len(question.choices)]
    stated = seats or [each for each in picks if each != question.max]
    if stated and stated[0] > 1 and question.seats not in (seats or picks):
        yield Pitfall(
            f"question {number} speaks of {stated[0]}, but elects {question.seats}; "
            f"write seats = {stated[0]}, or change the text",
            code="seats-differ",
            number=number,
            stated=stated[0],
            seats=question.seats,
        )


def _numbers(list_name: str, text: str) -> list[int]:
    """Return the numbers in a text's phrases of one kind."""
    numbers = list[int]()
    for language in languages():
        phrases = _phrases(list_name, language)
        for found in phrases.pattern.finditer(phrases.comparable(text)):
            word = "".join(found.groups(""))
            if word.isdecimal():
                numbers.append(int(word))
            else:
                numbers.append(position_in("numbers.cardinals", word, [language]))
    return numbers


@cache
def _phrases(list_name: str, language: str) -> Words:
    """Return a language's phrases with its own numbers only: "due" and "once" are English too."""
    phrases = "|".join(entries(list_name, language)) or "(?!)"
    return Words(phrases.replace("{number}", _NUMBER), [language])


def _weak_majority(number: int, question: Question) -> Iterator[Pitfall]:
    if question.majority is None or not question.majority.of.startswith("yes+no"):
        return
    if question.heads_majority not in {None, question.majority}:
        return  # statutes often pair a majority of heads with a smaller share of the weights
    threshold = question.majority.threshold
    above_half = threshold.numerator * 2 - (threshold.denominator or 0)
    advice = 'the usual rule is majority = { more_than = "1/2" }'
    if above_half < 0:
        text = f"question {number} could be adopted with fewer yes than no votes; {advice}"
        yield Pitfall(text, code="majority-below-half", number=number)
    elif above_half == 0 and not threshold.more_than:
        text = f"question {number} would be adopted in a tie; {advice}"
        yield Pitfall(text, code="majority-at-half", number=number)


def _unreachable_majority(number: int, question: Question, votes: int) -> Iterator[Pitfall]:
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


def _unreachable_quorums(definition: Definition, entitled: Headcount) -> Iterator[Pitfall]:
    advice = "lower the quorum, check the groups, or import the voters"
    for quorum in dict.fromkeys(each.quorum for each in definition.questions if each.quorum):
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
