"""Whether a question elects people, or chooses among things such as places and dates.

That decides only the words of a result, "elected" or "chosen", and never a count.

1. A question's `elects_people` decides, if it has that field.
2. Otherwise the wording gives a *suggestion*: people, unless most choices are plainly things. In
   doubt it is people, since calling a board "chosen" does more harm than calling a dish "elected".
3. New questions get the field only where it differs from the suggestion, since older releases
   cannot read it. No node and no audit's verdict depends on the suggestion.
"""

import re
from collections.abc import Iterable
from dataclasses import replace

from quorate_counting.answer_words import sure_meaning
from quorate_counting.questions import AWAITED_CANDIDATES, Question
from quorate_counting.result import Result
from quorate_counting.vocabulary import Words

REMARK = re.compile(r"[,(:]| [-\u2013] ")
"""The start of a remark after a name, as in "Ann Lee (treasurer)"."""
_NUMBER_BEFORE_NAME = re.compile(r"^\d+[.)] (?=\D+ \D+$)")
"""The number in "1. Ann Lee", but not that in "14. März"."""
_ASKS_WHO = Words(r"(?:^|[.:?] )¿?<questions.who>\b")
"""A sentence that begins with a word such as "Who", from `questions.who` in `vocabulary/`."""
_ASKS_WHERE_OR_WHEN = Words(
    r"(?:^|[.:?] )¿?<questions.where_or_when>\b"
    r"|\b<questions.place_or_time>(?:\W*$| \d| \w{2,3} )"
)
"""As in "Where?", "Summer venue" and "Venue for the party", but not "Venue manager"."""
_NOBODY = Words("<answers.nobody>.*|<marks.blank>")


def elects_people(question: Question) -> bool:
    """Return whether the winners are called "elected". If not, they are "chosen"."""
    if question.elects_people is not None:
        return question.elects_people
    return suggests_people(question)


def people_in(question: Question) -> list[str]:
    """Return the choices that are people, and not lists, options, places or answers.

    In doubt this says no, where `elects_people` says yes: "Town Hall" looks like a name.
    """
    if not is_about_people(question):
        return []
    return _without_answers(question.choices[choice] for choice in question.candidates)


def winners_of(question: Question, result: Result) -> list[str]:
    """Return the people whom a counted question has elected, also those who were written in."""
    if result.decision in {"no-quorum", "undecided"}:
        return []
    if not is_about_people(listed_question(question, result)):
        return []
    return _without_answers(question.choices[choice] for choice in result.elected)


def _without_answers(names: Iterable[str]) -> list[str]:
    return [
        name
        for name in names
        if not (sure_meaning(name) or name in _NOBODY or name == AWAITED_CANDIDATES)
    ]


def is_about_people(question: Question) -> bool:
    """Return whether a question fills seats with single people. See `people_in`."""
    method = question.counting_method
    if method.is_motion or method.lists or question.default_option:
        return False
    if question.elects_people is not None:
        return question.elects_people
    if _ASKS_WHERE_OR_WHEN.search(question.text) and not _ASKS_WHO.search(question.text):
        return False
    return suggests_people(question)


def awaits_candidates(question: Question) -> bool:
    """Return whether a question has a placeholder for its candidates, and so cannot be voted on."""
    return AWAITED_CANDIDATES in question.choices


def suggests_people(question: Question) -> bool:
    """Return whether a question's text and choices suggest that it elects people."""
    if question.counting_method.lists or awaits_candidates(question):
        return True
    names = [question.choices[choice] for choice in question.candidates]
    things = [name for name in names if _looks_like_thing(name)]
    if _is_whole_question(question.text):  # as in "Where shall we meet?": Berlin or Paris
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


def _is_whole_question(text: str) -> bool:
    """Return whether a text ends in a question of several words, and not one such as "Chair?"."""
    before_mark, mark, after_mark = text.rpartition("?")
    if not mark or after_mark.strip():
        return False
    last_clause = re.split("[:?]", before_mark)[-1]
    words = [word for word in last_clause.split() if any(map(str.isalnum, word))]
    return len(words) > 1


def _looks_like_thing(name: str) -> bool:
    """Return whether a choice is plainly no person, such as "The lake", "14 March" or "Yes".

    A person's name rarely begins with a digit, or begins with a capital and ends with a word in
    lower case. A remark after a comma, a bracket or a dash does not count.
    """
    without_remark = REMARK.split(_NUMBER_BEFORE_NAME.sub("", name))[0]
    words = without_remark.split()
    if not words or sure_meaning(name):
        return True
    first_initial = words[0][0]
    last_initial = words[-1][0]
    return first_initial.isdigit() or (first_initial.isupper() and last_initial.islower())
