"""Reads what tellers type: the answers of one paper, or the totals of one question.

| Question | Typed |
|---|---|
| choosing | the numbers that are printed beside the marked choices: `1 3` |
| ranking | what each box has, from top to bottom, with `-` for an empty one: `2 - 1` |
| scoring | likewise. A grade is its name, or the number of its column |

`-` alone is a blank answer, and `/` a spoilt one. No error repeats an answer.
"""

import re
from collections.abc import Collection, Sequence
from typing import Literal

from quorate_client import LocalError
from quorate_client.errors import local_error
from quorate_counting.answer_words import meaning_of, meaning_of_initial
from quorate_counting.answers import SPOILT, Answer, check
from quorate_counting.folding import without_accents
from quorate_counting.formats import sheet_cells
from quorate_counting.formats.table import fold, plain_digits
from quorate_counting.naming import find_choice, find_grade
from quorate_counting.paper import complete, offered
from quorate_counting.questions import Question
from quorate_counting.vocabulary import Words
from quorate_office.paper.poll import Poll
from quorate_office.roll.shares.reading import find_weight
from quorate_proto.signing.encoding import to_json
from quorate_record.offline_votes import MAX_MARKS, Papers

Given = Answer | Literal[0]
"""An answer, or `SPOILT`."""
MAX_TYPED_CHARS = 2000
_NUMBER = re.compile(r"[0-9]{1,9}")
_MAX_ANSWER_WORDS = 4
_ANSWER = Words("<answers.yes>|<answers.no>|<answers.abstain>")
_BLANK = Words("<marks.blank>")
_VALID = Words("<paper_headings.valid>")
_SPOILT = Words("/|<marks.spoilt>")
_SIGNS = {"-": sheet_cells.BLANK_OR_NAME, "/": Words("<marks.spoilt_or_name>")}


def as_sign(question: Question, text: str) -> str:
    """Return `-` or `/` for a word for blank or spoilt that is also a name, or else the text.

    A word that begins like a name on the ballot stays: "Blanc" may mean Marie Blanc, or Blanca.
    """
    sign = next((sign for sign, words in _SIGNS.items() if text in words), None)
    if sign is None:
        return text
    start = without_accents(fold(text))[:4]
    names = (without_accents(fold(name)) for name in (*question.choices, *question.grades))
    return text if any(re.search(rf"\b{start}", name) for name in names) else sign


def is_blank(text: str) -> bool:
    """Return whether a text stands for no answer, unless it is the name of one."""
    return text in sheet_cells.NO_MARK


def is_spoilt(text: str) -> bool:
    """Return whether a text calls an answer spoilt."""
    return text in _SPOILT


def read_answer(question: Question, text: str, withdrawn: Collection[int] = ()) -> Given:
    """Return the answer that a teller has typed. Raises LocalError."""
    word = fold(as_sign(question, text[:MAX_TYPED_CHARS]))
    if is_spoilt(word):
        return SPOILT
    parts = _entries(word)
    if not parts:
        raise local_error(
            "type the answer, or - for blank, or / for spoilt", code="paper-no-answer"
        )
    is_named = question.kind == "choosing" and not any(map(str.isdigit, word))
    if is_named and (choice := named_choice(question, word)) is not None:
        return checked(question, (choice,), withdrawn)
    if is_blank(word) and named_grade(question, word) is None:
        return checked(question, (), withdrawn)
    if question.kind == "choosing":
        return checked(question, _read_choices(question, parts), withdrawn)
    return read_boxes(question, parts, withdrawn)


def _entries(text: str) -> list[str]:
    """Split what is typed at spaces and commas, but not inside an answer such as "a favor"."""
    entries = list[str]()
    for part in re.split("[,;+]", text):
        words = part.split()
        while words:
            lengths = range(min(_MAX_ANSWER_WORDS, len(words)), 1, -1)
            length = next((n for n in lengths if " ".join(words[:n]) in _ANSWER), 1)
            entries.append(" ".join(words[:length]))
            del words[:length]
    return entries


def _usual_word(text: str, names: Sequence[str]) -> str:
    """Return "Yes", "No" or "Abstain" for a word or an initial that means it, or else the text."""
    return meaning_of(text) or meaning_of_initial(fold(text), names) or text


def read_boxes(question: Question, boxes: Sequence[str], withdrawn: Collection[int]) -> Answer:
    """Return the ranking or the scores with this text in each choice's box. Raises LocalError."""
    if len(boxes) != len(question.choices):
        text = (
            f"type {len(question.choices)} entries, one for each row from top to bottom, with - "
            "for an empty one"
        )
        raise local_error(text, code="paper-boxes", count=len(question.choices))
    if question.kind == "scoring":
        scores = tuple(_read_score(question, each) for each in boxes)
        return checked(question, scores if max(scores) >= 0 else (), withdrawn)
    places = [0 if is_blank(each) else _number(each, 1, len(boxes)) for each in boxes]
    used = sorted(set(places) - {0})
    ranks = list[tuple[int, ...]]()
    for place in used:  # after two first places, the next is 2 or 3
        if place not in {len(ranks) + 1, sum(map(len, ranks)) + 1}:
            problem = "the ranking skips a number; correct it, or type / for spoilt"
            raise local_error(problem, code="paper-rank-gap")
        ranks.append(tuple(at for at, each in enumerate(places) if each == place))
    return checked(question, tuple(ranks), withdrawn)


def checked(question: Question, answer: Answer, withdrawn: Collection[int]) -> Answer:
    """Return an answer as the count takes it. Raises LocalError if the rules do not allow it."""
    if not check(question, answer):
        return answer
    shown = offered(question, withdrawn)
    if not check(shown, answer) and not check(
        question, full := complete(question, answer, withdrawn)
    ):
        return full
    if not answer:
        problem = "this question cannot be left blank; enter it as spoilt"
        raise local_error(problem, code="paper-not-blank")
    if question.kind == "ranking" and "same rank" in check(question, answer):
        problem = "two choices have the same number; correct it, or type / for spoilt"
        raise local_error(problem, code="paper-equal-ranks")
    if shown.max == 1:
        problem = "only one choice is allowed; correct it, or type / for spoilt"
        raise local_error(problem, code="paper-one-choice")
    text = f"{shown.min} to {shown.max} choices are allowed; correct it, or type / for spoilt"
    raise local_error(text, code="paper-choices", least=shown.min, most=shown.max)


def _read_choices(question: Question, parts: Sequence[str]) -> tuple[int, ...]:
    chosen = [_number(each, 1, len(question.choices)) - 1 for each in parts]
    if len(set(chosen)) < len(chosen):
        raise local_error("you have typed a number twice", code="paper-twice")
    return tuple(sorted(chosen))


def _read_score(question: Question, text: str) -> int:
    if (grade := named_grade(question, text)) is not None:
        return grade
    if is_blank(text):
        return -1
    if question.grades:
        return _number(text, 1, len(question.grades)) - 1
    return _number(text, 0, question.best)


def named_grade(question: Question, text: str) -> int | None:
    """Return the grade that has this name or initial. A number names none."""
    if not question.grades or _NUMBER.fullmatch(text):
        return None
    same = [at for at, name in enumerate(question.grades) if fold(name) == fold(text)]
    return same[0] if len(same) == 1 else find_grade(question, _usual_word(text, question.grades))


def _number(text: str, least: int, most: int) -> int:
    if not (_NUMBER.fullmatch(text) and least <= int(text) <= most):
        problem = f"only the numbers from {least} to {most} are allowed"
        raise local_error(problem, code="paper-number", least=least, most=most)
    return int(text)


def read_count(text: str) -> int:
    """Return a number of papers or votes. Nothing is 0. Raises LocalError."""
    return _number(text.strip() or "0", 0, MAX_MARKS)


def named_choice(question: Question, text: str) -> int | None:
    """Return the choice that has this name, in any case. Yes and no have usual words too."""
    same = [at for at, name in enumerate(question.choices) if fold(name) == fold(text)]
    return same[0] if len(same) == 1 else find_choice(question, _usual_word(text, question.choices))


def named_choices(question: Question, text: str) -> list[list[int]]:
    """Return the choices that a text names, by rank. It is empty unless all are on the ballot."""
    for whole in (text, plain_digits(text)):
        if (choice := named_choice(question, whole)) is not None:
            return [[choice]]
    for separators in ("[;>|\n]", "[;>|\n,]"):  # a name may have a comma
        ranks = [each.split("=") for each in re.split(separators, text) if each.strip()]
        found = [[named_choice(question, name.strip()) for name in rank] for rank in ranks]
        known = [[choice for choice in rank if choice is not None] for rank in found]
        if known == found:
            return known
    return []


def total_label(question: Question, text: str) -> str:
    """Return "blank", "spoilt" or "valid" for a total's label that is no choice, or else ""."""
    word = as_sign(question, text.strip())
    if word == "-" or word in _BLANK:
        return "blank"
    if is_spoilt(word):
        return "spoilt"
    return "valid" if word in _VALID else ""


def read_weight(poll: Poll, text: str) -> int:
    """Return the weight of a paper's share. Only marks of several weights need a text.

    Raises LocalError.
    """
    weights = {each.weight for each in poll.marks} or {1}
    if len(weights) == 1 and (not text.strip() or not poll.uses_weights):
        return weights.pop()
    if weight := find_weight(text, poll.unit, weights):
        return weight
    listed = ", ".join(poll.unit.format(each) for each in sorted(weights)[:20])
    raise local_error(
        f"type the weight or share on the paper; those of the marked members are {listed}",
        code="paper-weight",
        weights=listed,
    )


def takes_totals(poll: Poll) -> bool:
    """Return whether totals say all that the count needs."""
    question, *others = poll.definition.questions
    if others or question.kind != "choosing" or poll.definition.roll_call:
        return False
    return question.max == 1 or not poll.withdrawn(question.id)


def expand_totals(  # noqa: PLR0913 - the lines of a tally sheet
    poll: Poll, votes: Sequence[int], *, blank: int, spoilt: int, valid: int, weight: int
) -> list[Papers]:
    """Return papers with these totals. Raises LocalError.

    `valid` is the number of papers with votes, and needed only if a paper may have several.
    """
    if not takes_totals(poll):
        raise local_error(
            "totals need one question in which voters mark choices, and no roll call; enter the "
            "papers one by one",
            code="paper-no-totals",
        )
    [question] = poll.definition.questions
    cast = [choice for choice, total in enumerate(votes) for _ in range(total)]
    valid = valid or (len(cast) if question.max == 1 else 0)
    if max(votes) > valid or not question.min * valid <= len(cast) <= question.max * valid:
        raise local_error(
            f"{valid} valid papers with {question.min} to {question.max} votes each cannot have "
            "these totals; count again, and check the number of valid papers",
            code="paper-totals",
            valid=valid,
            least=question.min,
            most=question.max,
        )
    given: list[Given] = [tuple(cast[at::valid]) for at in range(valid)]  # dealt like cards
    given += [checked(question, (), ())] * blank if blank else []
    given += [SPOILT] * spoilt
    if not given:
        raise _no_papers()
    return merged([Papers(to_json([each]), 1, weight) for each in given])


def merged(papers: Sequence[Papers]) -> list[Papers]:
    """Add up equal papers, and sort them, so that nothing shows the order of entry."""
    totals = dict[Papers, int]()
    for each in papers:
        kind = each._replace(ballots=1)
        totals[kind] = totals.get(kind, 0) + each.ballots
    return [kind._replace(ballots=count) for kind, count in sorted(totals.items())]


def _no_papers() -> LocalError:
    return local_error("all totals are 0, so there is nothing to enter", code="paper-all-zero")
