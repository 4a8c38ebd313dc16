"""The words for yes, no and abstain, and whether a question has them in the right positions.

A motion's choices, and the grades of `yes-no-abstain`, count by their position: a motion's first
choice is yes, whatever it is called. So the choices ["Nein", "Ja"] would turn the result around.
Nodes refuse a misplaced word only if it is one of the few that `questions.meaning_of` knows. The
program that signs a definition checks the words of all languages, with this module.

A *sure* word, such as "Aye", has only one meaning. A *likely* word, such as "Approve", may mean
something else in some questions. The lists of both are in `vocabulary/`.
"""

import re
from collections.abc import Sequence
from functools import cache
from typing import NamedTuple

from quorate_counting.questions import MOTION_CHOICES, YES_NO_GRADES, Question, QuestionError
from quorate_counting.vocabulary import Words

# Templates for `Words`, in which `<answers.yes>` stands for any word in that list of the
# vocabulary. `_load_words` replaces `{answer}` with "yes", "no" or "abstain".
_SURE_WORDS = "<answers.{answer}>"
_LIKELY_WORDS = "<answers.likely_{answer}>"
_CLAUSE_END = re.compile(r"[,:;(/]| [-\N{EN DASH}\N{EM DASH}] ")
_BEFORE_WORDS = re.compile(r"[\W\d_]*(?:[A-Ca-c][.)] )?")  # a number, a letter or an emoji
_UP_TO_LAST_LETTER = re.compile(r".*[^\W\d_]", re.DOTALL)


class Reading(NamedTuple):
    """A choice or a grade, and the answer that its position makes it."""

    name: str
    counts_as: str


def meaning_of(text: str) -> str:
    """Return "Yes", "No" or "Abstain" for a word that has just that meaning, else ""."""
    word = text.strip(" .!¡\N{NO-BREAK SPACE}")
    return _pick_only_meaning(_find_meanings(_SURE_WORDS, word))


def likely_meaning(name: str) -> str:
    """Return a meaning as `meaning_of` does, and also for "Yes, raise it" or "Approve"."""
    clause = _extract_first_clause(name)
    return meaning_of(clause) or _pick_only_meaning(_find_meanings(_LIKELY_WORDS, clause))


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


def misplaced(question: Question) -> list[Reading]:
    """Return the answers that count as something other than they say.

    A sure word in the wrong position is enough, and so are two likely ones. One likely word is not:
    "Reject" may be the yes to "Shall we reject the appeal?".
    """
    doubtful_readings = doubtful(question)
    if len(doubtful_readings) > 1:
        return doubtful_readings
    return [
        reading for reading in doubtful_readings if meaning_of(_extract_first_clause(reading.name))
    ]


def doubtful(question: Question) -> list[Reading]:
    """Return the answers that may count as something other than they say."""
    return [
        reading
        for reading in readings(question)
        if likely_meaning(reading.name) not in {"", reading.counts_as}
    ]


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


def _find_meanings(template: str, text: str) -> list[str]:
    """Return the answers whose list of words has the text."""
    return [answer for answer in MOTION_CHOICES if text in _load_words(template, answer)]


@cache
def _load_words(template: str, answer: str) -> Words:
    return Words(template.format(answer=answer.lower()))


def _pick_only_meaning(meanings: Sequence[str]) -> str:
    """Return the one meaning. A word with two is treated like an unknown one."""
    return meanings[0] if len(meanings) == 1 else ""
