"""Answers written with the names of the choices, as in files and programs.

- blank: null;
- choosing: "Ann", or ["Ann", "Ben"]. A name that is not on the ballot is {"write_in": "Zoe"}, so
  that a misspelt candidate stays an error;
- ranking: ["roof", ["garden", "bell"]], the best first, equal ones together;
- scoring: {"Ann": 5, "Ben": 0}, or {"Ann": "good"} with named grades. An omitted choice has no
  score;
- cumulative votes: {"Ann": 2, "Ben": 1}. An omitted choice gets none. Written names have
  an entry of their own, {"Ann": 2, "write_in": {"Zoe": 1}}.

Names are compared after Unicode normalization. Errors reveal no choice.
"""

import re
import unicodedata
from collections.abc import Iterable, Mapping, Sequence
from typing import cast

from quorate_counting.answer_words import meaning_of, sure_meaning, without_label
from quorate_counting.answers import Answer, check
from quorate_counting.folding import fold, without_accents
from quorate_counting.questions import MOTION_CHOICES, YES_NO_GRADES, Question
from quorate_counting.written_names import (
    split_answer,
    with_written,
    with_written_votes,
    written_votes,
)

_MAX_LISTED_IDS = 5
"""An error lists only so many ids of questions, since there may be a hundred."""
_STANDARD_LETTERS = {answer[0].lower(): answer for answer in MOTION_CHOICES}
"""Y, N and A, which tellers may type whatever the ballot calls these answers."""


def read_vote(questions: Sequence[Question], value: object) -> tuple[Answer, ...]:
    """Parse a vote that maps each question's id to its answer. Raises ValueError.

    A missing question is an error, not a blank answer.
    """
    if not isinstance(value, Mapping):
        raise ValueError('must be an object: {"chair": "Ann"}')  # noqa: TRY004 - it comes from a file
    answers_by_id = cast("Mapping[str, object]", value)
    question_ids = {question.id for question in questions}
    unknown_ids = [name for name in answers_by_id if name not in question_ids]
    if unknown_ids:
        raise ValueError(
            f"{unknown_ids[0]!a:.70} is not the id of a question; "
            f"the ids are {_abbreviate(question_ids)}"
        )
    missing_ids = [question.id for question in questions if question.id not in answers_by_id]
    if missing_ids:
        raise ValueError(f"no answer to {_abbreviate(missing_ids)}; null leaves a question blank")
    return tuple(read_answer(question, answers_by_id[question.id]) for question in questions)


def read_answer(question: Question, value: object) -> Answer:
    """Parse an answer that is given by names. Raises ValueError."""
    try:
        answer = _READERS[question.kind](question, value) if value is not None else ()
    except TypeError:  # the readers raise it for a value of the wrong shape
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
    matches = [index for index, name in enumerate(names) if normalize(name) == normalize(text)]
    return matches[0] if len(matches) == 1 else None


def find_choice(question: Question, text: str) -> int | None:
    """Return the choice that a text names. A motion also takes a usual word, such as "yes"."""
    return _find_name_or_meaning(question.choices, _choice_meanings(question), text)


def find_grade(question: Question, text: str) -> int | None:
    """Return the grade that a text names. Yes, no and abstain also take a usual word."""
    return _find_name_or_meaning(question.grades, _grade_meanings(question), text)


def find_tellers_choice(question: Question, text: str) -> int | None:
    """Return the choice that a teller means, by its name in any case, a usual word or a letter."""
    return _find_tellers_answer(question.choices, _choice_meanings(question), text)


def find_tellers_grade(question: Question, text: str) -> int | None:
    """Return the grade that a teller means, by its name in any case, a usual word or a letter."""
    return _find_tellers_answer(question.grades, _grade_meanings(question), text)


def _choice_meanings(question: Question) -> Sequence[str]:
    """Return what each choice counts as. It is empty unless the question is a motion."""
    return MOTION_CHOICES[: len(question.choices)] if question.counting_method.is_motion else ()


def _grade_meanings(question: Question) -> Sequence[str]:
    """Return what each grade counts as. It is empty unless they are yes, no and abstain."""
    return YES_NO_GRADES if question.grades and question.counting_method.yes_or_no else ()


def _find_name_or_meaning(names: Sequence[str], meanings: Sequence[str], text: str) -> int | None:
    """Return the index of the name that a text matches, or else of the answer that it means."""
    index = find_name(names, text)
    if index is not None or not meanings:
        return index
    return _find_usual_word(names, meanings, text)


def _find_tellers_answer(names: Sequence[str], meanings: Sequence[str], text: str) -> int | None:
    typed = fold(text)
    equal = [index for index, name in enumerate(names) if fold(name) == typed]
    if len(equal) == 1:
        return equal[0]
    if equal:  # the names differ only in case
        return find_name(names, text)
    if len(typed) == 1 and typed.isalpha():
        return _find_letter(names, meanings, without_accents(typed))
    if meanings:
        return _find_usual_word(names, meanings, text)
    return find_name(names, meaning_of(text))  # any ballot may list "Yes", "No" or "Abstain"


def _find_usual_word(names: Sequence[str], meanings: Sequence[str], text: str) -> int | None:
    """Return the answer that a word such as "aye" means, unless it could shorten another one.

    Where "Against the merger" counts as Yes, "against" could mean either answer.
    """
    meaning = meaning_of(text)
    if not meaning:
        return None
    index = _find_meaning(names, meanings, meaning)
    if index is None or sure_meaning(names[index]):
        return index
    words = _split_words(text)
    for other_index, name in enumerate(names):
        name_words = _split_words(without_label(name))
        is_shortened = words in (name_words[: len(words)], name_words[-len(words) :])
        if is_shortened and other_index != index:
            return None
    return index


def _find_letter(names: Sequence[str], meanings: Sequence[str], letter: str) -> int | None:
    """Return the one answer that a letter begins, or that it stands for as Y, N or A.

    Under "Zustimmung, Ablehnung, Enthaltung", A does both, for different answers. So it is none.
    """
    standard = None
    if letter in _STANDARD_LETTERS:
        meaning = _STANDARD_LETTERS[letter]
        standard = (
            _find_meaning(names, meanings, meaning) if meanings else find_name(names, meaning)
        )
    if standard is None and not meanings:
        return None  # a candidate's initial is too easily a mark or a typo
    fitting = set[int]() if standard is None else {standard}
    for index, name in enumerate(names):
        spellings = (without_accents(fold(name)), without_accents(fold(without_label(name))))
        if any(spelling.startswith(letter) for spelling in spellings):
            fitting.add(index)
    return fitting.pop() if len(fitting) == 1 else None


def _find_meaning(names: Sequence[str], meanings: Sequence[str], meaning: str) -> int | None:
    """Return the index of this ballot's "Yes", "No" or "Abstain"."""
    # An older election may have its words in the wrong order. So look first for a name with the
    # same meaning, and only then take the position that this meaning should have.
    for index, name in enumerate(names):
        if sure_meaning(name) == meaning:
            return index
    return find_name(meanings, meaning)


def _split_words(text: str) -> list[str]:
    return re.findall(r"\w+", without_accents(fold(text)))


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
        numbers, _ = split_answer(answer)
        scores = zip(question.choices, numbers, strict=True)
        parts = [f"{name}: {_describe_score(question, score)}" for name, score in scores]
        parts += [f"{name} (written in): {votes}" for name, votes in written_votes(answer).items()]
        return ", ".join(parts)
    if question.kind == "choosing":
        chosen, written_names = split_answer(answer)
        names = [question.choices[number] for number in chosen]
        names += [f"{name} (written in)" for name in written_names]
        return ", ".join(names)
    places: list[str] = []
    for place, rank in enumerate(cast("tuple[tuple[int, ...], ...]", answer), 1):
        equal_names = " = ".join(question.choices[number] for number in rank)
        places.append(f"{place}. {equal_names}")
    return ", ".join(places)


def _describe_score(question: Question, score: int) -> str:
    if score < 0:
        return "-"
    return question.grades[score] if question.grades else str(score)


def _abbreviate(names: Iterable[str]) -> str:
    """Return the first few names in sorted order, separated by commas."""
    sorted_names = sorted(names)
    text = ", ".join(sorted_names[:_MAX_LISTED_IDS])
    return f"{text}, ..." if len(sorted_names) > _MAX_LISTED_IDS else text


def _find_choices(question: Question, names: Iterable[object]) -> tuple[int, ...]:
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
    entries = [value] if isinstance(value, Mapping) and question.write_ins else _read_list(value)
    listed_names: list[object] = []
    texts: list[str] = []
    for entry in entries:
        match entry:
            case {"write_in": str(text), **others} if not others:
                texts.append(text)
            case _:
                listed_names.append(entry)
    if texts and not question.write_ins:
        raise ValueError(f"{question.id}: this question takes no write-ins")
    return with_written(_find_choices(question, listed_names), texts)


def _read_ranking(question: Question, value: object) -> Answer:
    return tuple(_find_choices(question, _read_list(rank)) for rank in _read_list(value))


def _read_scores(question: Question, value: object) -> Answer:
    if not isinstance(value, Mapping):
        raise TypeError
    scores_by_name = cast("Mapping[str, object]", value)
    if not scores_by_name:
        return ()
    is_cumulative = question.counting_method.cumulative
    scores = [0 if is_cumulative else -1] * len(question.choices)
    votes_by_text: list[tuple[str, int]] = []
    for name, written_score in scores_by_name.items():
        if name == "write_in" and isinstance(written_score, Mapping):
            votes_by_text = _read_written_votes(question, written_score)
            continue
        [choice] = _find_choices(question, [name])
        is_grade_name = isinstance(written_score, str) or contains_digits(question.grades)
        score = find_grade(question, str(written_score)) if is_grade_name else written_score
        if type(score) is not int:
            raise ValueError(f"{question.id}: a score is {_describe_scale(question)}")
        scores[choice] = score
    return with_written_votes(scores, votes_by_text) if is_cumulative else tuple(scores)


def _read_written_votes(question: Question, value: object) -> list[tuple[str, int]]:
    """Return each written name of a cumulative answer, with its votes."""
    if not question.write_ins:
        raise ValueError(f"{question.id}: this question takes no write-ins")
    votes_by_text: list[tuple[str, int]] = []
    for text, votes in cast("Mapping[object, object]", value).items():
        if not isinstance(text, str) or type(votes) is not int or votes < 0:
            raise ValueError(
                f"{question.id}: write_in has each name with its votes, 0 to {question.best}"
            )
        votes_by_text.append((text, votes))
    return votes_by_text


def _describe_scale(question: Question) -> str:
    return ", ".join(question.grades) if question.grades else f"0 to {question.best}"


def _read_list(value: object) -> Sequence[object]:
    """Return a list's entries. A single name stands for a list of one. Raises TypeError."""
    if isinstance(value, str):
        return [value]
    if not isinstance(value, list | tuple):
        raise TypeError
    return cast("Sequence[object]", value)


_READERS = {"choosing": _read_choices, "ranking": _read_ranking, "scoring": _read_scores}
_EXPECTED_FORMS = {
    "choosing": 'a name, or a list: ["Ann", "Ben"]',
    "ranking": 'a list, the best first: ["Ann", "Ben"]',
    "scoring": 'an object: {"Ann": 5, "Ben": 0}',
}
