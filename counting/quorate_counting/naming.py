"""Answers written with the names of the choices, as in files and programs.

- blank: null;
- choosing: "Ann", or ["Ann", "Ben"];
- ranking: ["roof", ["garden", "bell"]], the best first, equal ones together;
- scoring: {"Ann": 5, "Ben": 0}, or {"Ann": "good"} with named grades. An omitted choice has no
  score.

Names are compared after Unicode normalization. Errors reveal no choice.
"""

import unicodedata
from collections.abc import Iterable, Mapping, Sequence
from typing import cast

from quorate_counting.answer_words import meaning_of
from quorate_counting.answers import Answer, check
from quorate_counting.questions import MOTION_CHOICES, YES_NO_GRADES, Question


def read_vote(questions: Sequence[Question], value: object) -> tuple[Answer, ...]:
    """Parse a vote that maps each question's id to its answer. Raises ValueError.

    A missing question is an error, not a blank answer.
    """
    if not isinstance(value, Mapping):
        raise ValueError('must be an object: {"chair": "Ann"}')  # noqa: TRY004 - it comes from a file
    given = cast("Mapping[str, object]", value)
    known = {question.id for question in questions}
    if unknown := [name for name in given if name not in known]:
        raise ValueError(
            f"{unknown[0]!a:.70} is not the id of a question; the ids are {_abbreviate(known)}"
        )
    if missing := [question.id for question in questions if question.id not in given]:
        raise ValueError(f"no answer to {_abbreviate(missing)}; null leaves a question blank")
    return tuple(read_answer(question, given[question.id]) for question in questions)


def read_answer(question: Question, value: object) -> Answer:
    """Parse an answer that is given by names. Raises ValueError."""
    try:
        answer = _READERS[question.kind](question, value) if value is not None else ()
    except TypeError:
        raise ValueError(
            f"{question.id}: the answer must be {_EXPECTED_FORMS[question.kind]}"
        ) from None
    if problem := check(question, answer):
        raise ValueError(f"{question.id}: {problem}")
    return answer


def find_name(names: Sequence[str], text: str) -> int | None:
    """Return the index of the name that a text matches, or None unless exactly one does."""
    if text in names:
        return names.index(text)
    same = [number for number, name in enumerate(names) if normalize(name) == normalize(text)]
    return same[0] if len(same) == 1 else None


def find_choice(question: Question, text: str) -> int | None:
    """Return the choice that a text names. A motion also takes a usual word, such as "yes"."""
    usual = MOTION_CHOICES[: len(question.choices)] if question.counting_method.is_motion else ()
    return _find(question.choices, usual, text)


def find_grade(question: Question, text: str) -> int | None:
    """Return the grade that a text names. Yes, no and abstain also take a usual word."""
    usual = YES_NO_GRADES if question.counting_method.yes_or_no else ()
    return _find(question.grades, usual, text)


def _find(names: Sequence[str], usual: Sequence[str], text: str) -> int | None:
    found = find_name(names, text)
    if found is not None or not usual:
        return found
    meaning = meaning_of(text)
    # An older election may have its words in the wrong order. "Yes" means the one that says so.
    saying_so = [name for name in names if meaning and meaning_of(name) == meaning]
    return names.index(saying_so[0]) if saying_so else find_name(usual, meaning)


def contains_digits(names: Iterable[str]) -> bool:
    """Return whether any name has a digit. If so, a number must not be read as an index.

    For example, German school marks run from 6 (worst) to 1, so 5 is not the best of them.
    """
    return any(letter.isdigit() for name in names for letter in name)


def normalize(text: str) -> str:
    """Return a text in NFC, without surrounding spaces."""
    return unicodedata.normalize("NFC", text).strip()


def describe_answer(question: Question, answer: Answer) -> str:
    """Return an answer as one line, with the names on the ballot."""
    if not answer:
        return "blank"
    if question.kind == "scoring":
        scores = zip(question.choices, cast("tuple[int, ...]", answer), strict=True)
        return ", ".join(f"{name}: {_score(question, score)}" for name, score in scores)
    if question.kind == "choosing":
        return ", ".join(question.choices[number] for number in cast("tuple[int, ...]", answer))
    ranks = enumerate(cast("tuple[tuple[int, ...], ...]", answer), 1)
    return ", ".join(
        f"{place}. {' = '.join(question.choices[number] for number in rank)}"
        for place, rank in ranks
    )


def _score(question: Question, score: int) -> str:
    if score < 0:
        return "-"
    return question.grades[score] if question.grades else str(score)


def _abbreviate(names: Iterable[str]) -> str:
    """List the first few ids, since there may be a hundred."""
    listed = sorted(names)
    return ", ".join(listed[:5]) + (", ..." if len(listed) > 5 else "")  # noqa: PLR2004


def _choice_indexes(question: Question, names: Iterable[object]) -> tuple[int, ...]:
    """Return the indexes of named choices, ascending."""
    numbers: list[int] = []
    for place, name in enumerate(names, 1):
        if not isinstance(name, str):
            raise TypeError
        number = find_choice(question, name)
        if number is None:
            raise ValueError(f"{question.id}: name {place} of the answer is not on the ballot")
        numbers.append(number)
    return tuple(sorted(numbers))


def _read_choices(question: Question, value: object) -> Answer:
    return _choice_indexes(question, [value] if isinstance(value, str) else _list(value))


def _read_ranking(question: Question, value: object) -> Answer:
    ranks = [value] if isinstance(value, str) else _list(value)
    return tuple(_choice_indexes(question, [r] if isinstance(r, str) else _list(r)) for r in ranks)


def _read_scores(question: Question, value: object) -> Answer:
    if not isinstance(value, Mapping):
        raise TypeError
    given = cast("Mapping[str, object]", value)
    scores = [-1] * len(question.choices)
    for name, score in given.items():
        [number] = _choice_indexes(question, [name])
        named = isinstance(score, str) or contains_digits(question.grades)
        known = find_grade(question, str(score)) if named else score
        if type(known) is not int:
            raise ValueError(f"{question.id}: a score is {_scale(question)}")
        scores[number] = known
    return tuple(scores) if given else ()


def _scale(question: Question) -> str:
    return ", ".join(question.grades) if question.grades else f"0 to {question.best}"


def _list(value: object) -> Sequence[object]:
    if not isinstance(value, list | tuple):
        raise TypeError
    return cast("Sequence[object]", value)


_READERS = {"choosing": _read_choices, "ranking": _read_ranking, "scoring": _read_scores}
_EXPECTED_FORMS = {
    "choosing": 'a name, or a list: ["Ann", "Ben"]',
    "ranking": 'a list, the best first: ["Ann", "Ben"]',
    "scoring": 'an object: {"Ann": 5, "Ben": 0}',
}
