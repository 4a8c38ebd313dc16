"""What the words of a question's answers mean: yes, no and abstain, and people or things.

A motion's choices, and the grades of `yes-no-abstain`, count by their position: a motion's first
choice is yes, whatever it is called. So the choices ["Nein", "Ja"] would turn the result around.
Nodes refuse a misplaced word only if it is one of the few that `questions.meaning_of` knows. The
program that signs a definition checks the words of all languages, with this module.

A *sure* word, such as "Aye", has only one meaning. `vocabulary/` lists those. Any other answer is
*unsure*: nothing is guessed about it, and the officer is asked to name its meaning.

People are "elected", and things such as places or dates "chosen". That never affects a count.

1. A question's `elects_people` decides, if it has that field.
2. Otherwise its wording suggests people, unless most choices are plainly things. "Chosen" above a
   board's names does more harm than "elected" beside a dish.
3. New questions get the field only where it differs from the suggestion, since older releases
   cannot read it. No node and no audit's verdict depends on the suggestion.
"""

import re
from dataclasses import replace
from typing import NamedTuple

from quorate_counting.questions import MOTION_CHOICES, YES_NO_GRADES, Question, QuestionError
from quorate_counting.result import Result
from quorate_counting.vocabulary import Words

_SURE_WORDS = {answer: Words(f"<answers.{answer.lower()}>") for answer in MOTION_CHOICES}
_CLAUSE_END = re.compile(r"[,:;(/]| [-\N{EN DASH}\N{EM DASH}] ")
_BEFORE_WORDS = re.compile(r"[\W\d_]*(?:[A-Ca-c][.)] )?")  # a number, a letter or an emoji
_UP_TO_LAST_LETTER = re.compile(r".*[^\W\d_]", re.DOTALL)
_REMARK = re.compile(r"[,(:]| [-\u2013] ")
"""The start of a remark after a name, as in "Ann Lee (treasurer)"."""
_NUMBER_BEFORE_NAME = re.compile(r"^\d+[.)] (?=\D+ \D+$)")
"""The number in "1. Ann Lee", but not that in "14. März"."""
_ASKS_WHO = Words(r"(?:^|[.:?] )¿?<questions.who>\b")
"""A sentence that begins with a word such as "Who", from `questions.who` in `vocabulary/`."""
_WHOLE_QUESTION = re.compile(r"\w [^:?]*\w[^:?]*\?\s*$")
"""A question of several words, such as "Where to?", and not an office such as "Chair?"."""


class Reading(NamedTuple):
    """A choice or a grade, and the answer that its position makes it."""

    name: str
    counts_as: str


def meaning_of(text: str) -> str:
    """Return "Yes", "No" or "Abstain" for a word that has just that meaning, else ""."""
    word = text.strip(" .!¡\N{NO-BREAK SPACE}")
    meanings = [answer for answer, words in _SURE_WORDS.items() if word in words]
    return meanings[0] if len(meanings) == 1 else ""


def sure_meaning(name: str) -> str:
    """Return a meaning as `meaning_of` does, and also for "1. Yes, raise it"."""
    return meaning_of(_extract_first_clause(name))


def without_label(name: str) -> str:
    """Return an answer without the number, letter or emoji before it."""
    return _BEFORE_WORDS.sub("", name, count=1)


def readings(question: Question) -> list[Reading]:
    """Return what each answer counts as, if its position decides that."""
    method = question.counting_method
    if method.is_motion:
        return list(map(Reading, question.choices, MOTION_CHOICES))
    if method.yes_or_no:
        return list(map(Reading, question.grades, YES_NO_GRADES))
    return []


def named_answers(question: Question) -> dict[str, str]:
    """Return the answers under the keys "yes", "no" and "abstain", as far as it has them."""
    names = {reading.counts_as: reading.name for reading in readings(question)}
    return {answer.lower(): names[answer] for answer in MOTION_CHOICES if answer in names}


def misplaced(question: Question) -> list[Reading]:
    """Return the answers that surely count as something other than they say."""
    return [reading for reading in unsure(question) if sure_meaning(reading.name)]


def unsure(question: Question) -> list[Reading]:
    """Return the answers that are not a sure word for what they count as."""
    return [
        reading for reading in readings(question) if sure_meaning(reading.name) != reading.counts_as
    ]


def describe_unsure(question: Question) -> str:
    """Return the beginning of a warning about a question's unsure answers."""
    clauses = [f"{reading.name!r} counts as {reading.counts_as}" for reading in unsure(question)]
    return f"by position alone, {', '.join(clauses)}"


def answers_field(question: Question) -> str:
    """Return the name of the field that has the answers."""
    return "choices" if question.counting_method.is_motion else "grades"


def check_answer_order(question: Question) -> None:
    """Raise QuestionError if an answer would count as something other than it says."""
    misplaced_readings = misplaced(question)
    if not misplaced_readings:
        return
    field = answers_field(question)
    order = MOTION_CHOICES if question.counting_method.is_motion else YES_NO_GRADES
    reading = misplaced_readings[0]
    raise QuestionError(
        f"{field}: must be the words for {', '.join(order)}, in this order, but "
        f"{reading.name!r} would count as {reading.counts_as}; leave {field} out to have these",
        code="yes-no-order",
    )


def _extract_first_clause(name: str) -> str:
    """Return the word that a choice begins with: "Oui" for "1. Oui, avec réserves"."""
    clause = _CLAUSE_END.split(without_label(name))[0]
    if any(map(str.isdigit, clause)):
        return clause  # "No 5" is no answer
    words = _UP_TO_LAST_LETTER.match(clause)
    return words[0] if words else ""


def elects_people(question: Question) -> bool:
    """Return whether the winners are called "elected". If not, they are "chosen"."""
    if question.elects_people is not None:
        return question.elects_people
    return suggests_people(question)


def suggests_people(question: Question) -> bool:
    """Return whether a question's text and choices suggest that it elects people."""
    if question.counting_method.lists:
        return True
    names = [question.choices[choice] for choice in question.candidates]
    things = [name for name in names if _looks_like_thing(name)]
    if _WHOLE_QUESTION.search(question.text):  # as in "Where shall we meet?": Berlin or Paris
        things += [name for name in names if name not in things and len(name.split()) == 1]
    if 2 * len(things) <= len(names):
        return True
    return any(_ASKS_WHO.search(line) for line in question.text.splitlines())


def listed_question(question: Question, result: Result) -> Question:
    """Return a counted question without the accepted write-ins, which must not change the word."""
    if result.write_ins is None:
        return question
    listed = tuple(name for name in question.choices if name not in result.write_ins.names)
    return replace(question, choices=listed)


def without_needless_statement(question: Question) -> Question:
    """Return the question without `elects_people`, if its wording suggests the same."""
    if question.elects_people is None or question.elects_people != suggests_people(question):
        return question
    return replace(question, elects_people=None)


def worded_like(first: Question, runoff: Question) -> Question:
    """Return a run-off that keeps the first round's word, though it has fewer choices."""
    if "elects_people" not in runoff.counting_method.options:
        return runoff
    return without_needless_statement(replace(runoff, elects_people=elects_people(first)))


def _looks_like_thing(name: str) -> bool:
    """Return whether a choice is plainly no person, such as "The lake", "14 March" or "Yes".

    A person's name rarely begins with a digit, or begins with a capital and ends with a word in
    lower case. A remark after a comma, a bracket or a dash does not count.
    """
    without_remark = _REMARK.split(_NUMBER_BEFORE_NAME.sub("", name))[0]
    words = without_remark.split()
    if not words or sure_meaning(name):
        return True
    first_initial = words[0][0]
    last_initial = words[-1][0]
    return first_initial.isdigit() or (first_initial.isupper() and last_initial.islower())
