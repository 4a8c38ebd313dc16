"""One voter's answer in words, and its place among the lines of a roll call."""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple, cast

from quorate_counting.answers import Answer
from quorate_counting.display import isolated
from quorate_counting.publishing.sentences import Translate, display_names, join_names
from quorate_counting.questions import YES_NO_GRADES, Question
from quorate_counting.write_ins import reviewed_votes
from quorate_counting.written_names import split_answer, written_votes


class AnswerLine(NamedTuple):
    """An answer in a roll call. The order of the fields is that of the lines."""

    rank: int
    """Real answers come first, then blank, spoilt and missing ones."""
    first_choice: tuple[object, ...]
    label: str


def answer_line(
    question: Question,
    answer: Answer | int | None,
    name_by_spelling: Mapping[str, str] | None,
    gettext: Translate,
    quote: Translate = isolated,
) -> AnswerLine:
    """Return the line for an answer. A number is a spoilt one, and None is no ballot."""
    if answer is None:
        return AnswerLine(3, (), gettext("Did not vote"))
    if isinstance(answer, int):
        return AnswerLine(2, (), gettext("Spoilt"))
    if not answer:
        return AnswerLine(1, (), gettext("Blank"))
    _, written_names = split_answer(answer)
    if written_names:
        words = describe_reviewed_answer(question, answer, name_by_spelling, gettext, quote)
        return AnswerLine(0, _first_choice(question, answer, name_by_spelling), words)
    first_choice = tuple(answer[:1]) if question.kind == "choosing" else ()
    return AnswerLine(0, first_choice, describe_answer(question, answer, gettext, quote))


def describe_reviewed_answer(
    question: Question,
    answer: Answer,
    name_by_spelling: Mapping[str, str] | None,
    gettext: Translate,
    quote: Translate = isolated,
) -> str:
    """Return an answer with written names in words. `name_by_spelling` is None before a review."""
    shown_names = dict(zip(question.choices, display_names(question, gettext), strict=True))
    entries = list[tuple[str, int]]()
    for name, votes in reviewed_votes(question, answer, name_by_spelling or {}).items():
        entries.append((quote(shown_names.get(name, name)), votes))
    for spelling, votes in written_votes(answer).items():
        if name_by_spelling is None:
            entries.append((gettext("Write-in (not reviewed)"), votes))
        elif spelling not in name_by_spelling:
            entries.append((gettext("Write-in (void)"), votes))
    if question.counting_method.cumulative:
        return ", ".join(f"{label} ({votes})" for label, votes in entries)
    return join_names([label for label, _ in entries], gettext)


def _first_choice(
    question: Question, answer: Answer, name_by_spelling: Mapping[str, str] | None
) -> tuple[int]:
    """Return the sort key of an answer with written names, as if they were on the ballot."""
    names = reviewed_votes(question, answer, name_by_spelling or {})
    meant = [choice for choice, name in enumerate(question.choices) if name in names]
    return (min(meant, default=len(question.choices)),)


def describe_answer(
    question: Question, answer: Answer, gettext: Translate, quote: Callable[[str], str] = isolated
) -> str:
    """Return an answer that is not blank, in words. Written names stand as they were typed."""
    names = [quote(name) for name in display_names(question, gettext)]
    if question.kind == "ranking":
        ranks = list[str]()
        for place, tied_choices in enumerate(cast("Sequence[Sequence[int]]", answer), 1):
            tied_names = " = ".join(names[choice] for choice in tied_choices)
            ranks.append(f"{place}. {tied_names}")
        return ", ".join(ranks)
    if question.kind == "choosing":
        chosen, written = split_answer(answer)
        remark = gettext("written in")
        written_names = [f"{quote(name)} ({remark})" for name in written]
        return join_names([names[choice] for choice in chosen] + written_names, gettext)
    numbers, _ = split_answer(answer)
    lowest_score = 1 if question.counting_method.cumulative else 0  # no votes is no mention
    translate = gettext if question.grades == YES_NO_GRADES else quote
    # Without named grades, a score stands for itself.
    grades = [translate(grade) for grade in question.grades] or range(question.best + 1)
    scored = zip(names, numbers, strict=True)
    parts = [f"{name} ({grades[score]})" for name, score in scored if score >= lowest_score]
    for name, votes in written_votes(answer).items():
        parts.append(f"{quote(name)} ({gettext('written in')}, {votes})")
    return ", ".join(parts)
