"""The dialogue in which a voter fills in a ballot in the terminal.

Each question is asked in turn, and nothing is sent before the voter confirms. Choices are typed by
number or by name. The ballot's own texts take priority: if a number or the blank mark equals one of
them, a different mark is used.

An answer refers to choices by their index in the question. It has one of three forms:

- choosing: the chosen indices, in ascending order, and then any written names;
- ranking: the ranks, best first, each with the indices that share it;
- scoring: a score for each choice, or its cumulative votes and then any written names with theirs.

An empty answer is a blank vote.
"""

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from typing import cast

import typer

from quorate_cli.options.ballot_paper import EMPTY_PAPER, Paper
from quorate_cli.options.prompts import ask
from quorate_cli.output import console
from quorate_cli.output.ballots import notice_lines
from quorate_cli.output.elections import withdrawal_lines
from quorate_cli.output.questions import (
    detail_lines,
    explanation_lines,
    prose_lines,
    yes_no_words,
)
from quorate_cli.output.widths import fit_width
from quorate_client import NotDone, NotFound
from quorate_client.models import count_ballot_changes
from quorate_counting import Answer, Question, check
from quorate_counting.naming import (
    contains_digits,
    describe_answer,
    find_choice,
    find_grade,
    normalize,
)
from quorate_counting.paper import display_order, offered
from quorate_counting.questions import YES_GRADE
from quorate_counting.written_names import (
    check_name,
    join_votes,
    split_answer,
    tidy_name,
    with_written,
    with_written_votes,
    written_votes,
)

_QUESTION_WIDTH = 32  # columns of a question in the review
_NO_SCORE = -1
_MAX_SCORE_DIGITS = 4  # enough to see that a number is above any score or number of votes

_Ranks = tuple[tuple[int, ...], ...]
_Prompt = Callable[[str], str]
"""Shows a prompt, and returns what the voter types."""


def fill_in(
    questions: Sequence[Question], *, title: str, paper: Paper = EMPTY_PAPER, review: bool = True
) -> tuple[Answer, ...]:
    """Ask all questions and, with `review`, offer changes.

    A ballot that changed meanwhile is always reviewed. Raises typer.Abort if the voter declines.
    """
    console.print_note(*prose_lines(paper.description))
    vote: list[Answer] = []
    for number, question in enumerate(questions, 1):
        if len(questions) > 1:
            console.print_note("", f"Question {number} of {len(questions)}")
        vote.append(_ask_question(question, title, paper))

    while True:
        index = _review(questions, vote) if review else None
        if index is not None:
            vote[index] = _ask_question(questions[index], title, paper)
            continue
        changed_paper = _show_changes(questions, paper)
        if changed_paper is None:
            return paper.completed(questions, vote)
        paper = changed_paper
        review = True


def _show_changes(questions: Sequence[Question], paper: Paper) -> Paper | None:
    """Show the notices and withdrawals if there are new ones, and return the paper with them."""
    if paper.reload is None:
        return None
    try:
        details = paper.reload()
    except (NotDone, NotFound):  # casting reports that
        return None
    withdrawals_seen = sum(map(len, paper.withdrawn.values()))
    if count_ballot_changes(details.election) <= paper.notices_seen + withdrawals_seen:
        return None

    console.print_note("", "Not cast yet: the ballot has changed.")
    for line in withdrawal_lines(questions, details.withdrawn):
        console.print_note(f"Withdrawn: {line}")
    console.print_note(*notice_lines(details))
    notices = details.election.corrections.notices
    return replace(paper, withdrawn=details.withdrawn, notices_seen=len(notices))


def _review(questions: Sequence[Question], vote: Sequence[Answer]) -> int | None:
    """Show the ballot. Return the index of an answer to change, or None if the voter confirms."""
    console.print_note("", "Your ballot:")
    for number, (question, answer) in enumerate(zip(questions, vote, strict=True), 1):
        text = fit_width(" ".join(question.text.split()), _QUESTION_WIDTH)
        console.print_note(f"{number:>3}  {text} {describe_answer(question, answer)}")
        if question.counting_method.cumulative and answer:
            votes = question.votes_to_spread
            votes_by_choice, _ = split_answer(answer)
            if unused := votes - sum(votes_by_choice) - sum(written_votes(answer).values()):
                console.print_note(f"     Unused votes: {unused} of {votes}")
    numbers = [str(number) for number in range(1, len(questions) + 1)]
    alternative = "the number of an answer to change" if len(questions) > 1 else "1 to change it"
    while True:
        typed = ask(f'cast it? "yes", or {alternative}: ').lower()
        if typed in {"yes", "y"}:
            return None
        if typed in numbers:
            return numbers.index(typed)
        if typed in {"no", "n"}:
            raise typer.Abort


def _ask_question(question: Question, title: str, paper: Paper) -> Answer:
    """Introduce a question, and ask it with the choices in this voter's order."""
    if question.text != title:
        console.print_note(*question.text.splitlines())
    withdrawn = paper.withdrawn_from(question)
    on_offer = offered(question, withdrawn)
    console.print_note(*explanation_lines(on_offer, paper.weight_unit))
    for choice in withdrawn:
        console.print_note(f"{question.choices[choice]} has withdrawn and cannot be chosen.")

    order = display_order(question, paper.seed, withdrawn)
    if not order and not question.write_ins:
        return ()
    details = tuple(question.details[choice] for choice in order) if question.details else ()
    displayed = replace(
        on_offer,
        choices=tuple(question.choices[choice] for choice in order),
        details=details,
    )
    prompt = _prompt_with_statements(displayed, paper)
    if question.counting_method.cumulative:
        answer = _ask_cumulative_votes(displayed, prompt, paper.write_in_notice)
    elif question.kind == "scoring":
        answer = _ask_scores(displayed, prompt)
    elif not question.choices:
        answer = _ask_only_names(displayed, paper.write_in_notice)
    elif question.write_ins:
        answer = _ask_with_write_ins(displayed, prompt, paper.write_in_notice)
    else:
        answer = _ask_choices(displayed, prompt)
    return _in_ballot_order(question, answer, order)


def _in_ballot_order(question: Question, answer: Answer, order: Sequence[int]) -> Answer:
    """Convert an answer from the displayed positions to the question's own indices.

    `order` has the index of the choice at each position.
    """
    if not answer:
        return ()
    if question.kind == "scoring":
        numbers, _ = split_answer(answer)
        scores = dict(zip(order, numbers, strict=True))
        nothing = 0 if question.counting_method.cumulative else _NO_SCORE
        in_order = [scores.get(choice, nothing) for choice in range(len(question.choices))]
        return join_votes(in_order, written_votes(answer))

    def to_indices(positions: Sequence[int]) -> tuple[int, ...]:
        return tuple(sorted(order[position] for position in positions))

    if question.kind == "choosing":
        positions, written_names = split_answer(answer)
        return with_written(to_indices(positions), written_names)
    return tuple(to_indices(rank) for rank in cast("_Ranks", answer))


def _prompt_with_statements(question: Question, paper: Paper) -> _Prompt:
    """Return a prompt that also shows the candidates' statements on request, if there are any."""
    has_statements = any(
        details.statement or details.statement_file or details.link for details in question.details
    )
    if not has_statements:
        return ask
    mark = _unused_mark("?", (*question.choices, *question.grades))
    console.print_note(f"Type {mark} to read about the candidates.")

    def prompt(text: str) -> str:
        while (typed := ask(text)) == mark:
            _show_statements(question, paper)
        return typed

    return prompt


def _show_statements(question: Question, paper: Paper) -> None:
    # All statements are fetched, so that no node learns which candidate interests the voter.
    for name, details in zip(question.choices, question.details, strict=True):
        lines = [f"  {line}".rstrip() for line in detail_lines(details, paper.fetch_attachment)]
        if lines:
            console.print_note("", name, *lines)


def _ask_choices(question: Question, prompt: _Prompt) -> Answer:
    """Ask for choices or a ranking until the answer is valid."""
    labels = _choice_labels(question.choices)
    for label, choice in zip(labels, question.choices, strict=True):
        console.print_note(f"  {label}  {choice}")
    while True:
        typed = prompt(_choices_prompt_text(question, labels))
        if question.blank and typed == _blank_mark(question.choices):
            return ()
        ranks = _parse_ranks(typed, labels, question)
        if ranks is None:
            console.print_note(f"{typed!r} is not on the ballot; nothing was sent")
            continue
        answer = ranks if question.kind == "ranking" else _flatten(ranks)
        problem = check(question, answer) if answer else "that names a choice twice"
        if not problem:
            return answer
        console.print_note(f"{problem}; nothing was sent")


def _ask_with_write_ins(question: Question, prompt: _Prompt, notice: str) -> Answer:
    """Ask for choices, and for the names to write in, until the answer is valid.

    A mark asks for each name, so that a misspelt candidate never becomes a write-in.
    """
    labels = _choice_labels(question.choices)
    mark = _unused_mark("w", question.choices)
    for label, choice in zip(labels, question.choices, strict=True):
        console.print_note(f"  {label}  {choice}")
    repeat_hint = f"; type {mark} once for each" if question.max_write_ins > 1 else ""
    console.print_note(f"  {mark}  (write in another name{repeat_hint})")
    labels.append(mark)
    mark_position = len(question.choices)

    while True:
        typed = prompt(_choices_prompt_text(question, labels))
        if question.blank and typed == _blank_mark(question.choices):
            return ()
        ranks = _parse_ranks(typed, labels, question)
        if ranks is None:
            console.print_note(f"{typed!r} is not on the ballot; to write a name in, type {mark}")
            continue
        positions = [position for rank in ranks for position in rank]
        chosen = sorted(position for position in positions if position != mark_position)
        name_count = positions.count(mark_position)
        # Placeholders show a wrong number of choices before the voter types any name.
        placeholders = [str(number) for number in range(name_count)]
        problem = check(question, with_written(chosen, placeholders))
        if not problem:
            return with_written(chosen, _ask_names(name_count, notice))
        console.print_note(f"{problem}; nothing was sent")


def _ask_names(count: int, notice: str) -> list[str]:
    """Ask for so many different, valid names."""
    if count:
        console.print_note(notice)
    names = list[str]()
    while len(names) < count:
        names.append(_ask_name(names))
    return names


def _ask_only_names(question: Question, notice: str) -> Answer:
    """Ask for the names of a question that has nothing to choose from, until they are valid."""
    console.print_note("No candidate is listed, so you write the name yourself.", notice)
    while True:
        names = list[str]()
        while len(names) < question.max_write_ins and (name := _ask_name(names, may_skip=True)):
            names.append(name)
        answer = with_written((), names)
        problem = check(question, answer)
        if not problem:
            return answer
        console.print_note(f"{problem}; nothing was sent")


def _ask_name(taken: Collection[str], *, may_skip: bool = False) -> str:
    """Ask for a valid name that is not `taken`. Return "" if the voter skips it."""
    skip_hint = " (- for none)" if may_skip else ""
    while True:
        name = tidy_name(ask(f"the name to write in{skip_hint}: "))
        if may_skip and name in {"", "-"}:
            return ""
        if problem := check_name(name):
            console.print_note(problem)
        elif name in taken:
            console.print_note("you have written that name already")
        else:
            return name


def _choices_prompt_text(question: Question, labels: Sequence[str]) -> str:
    blank_hint = f"; {_blank_mark(question.choices)} for blank" if question.blank else ""
    if question.kind == "choosing" and question.max == 1:
        span = "a number or " if question.write_ins else f"{labels[0]} to "
        return f"your choice ({span}{labels[-1]}{blank_hint}): "

    count = f"{question.min} to {question.max}"
    if question.min == question.max:
        count = f"{question.max}"
    first_two = labels[:2]
    if question.kind == "choosing":
        return f"choose {count}, such as {' '.join(first_two)}{blank_hint}: "

    example = " ".join(reversed(first_two))
    equal_hint = ""
    if question.counting_method.equal_ranks:
        equal_hint = f"; {'='.join(first_two)} for equal ones"
    return f"rank {count}, the best first, such as {example}{equal_hint}{blank_hint}: "


def _ask_scores(question: Question, prompt: _Prompt) -> Answer:
    """Ask for every choice's score until the answer is valid. No score at all is a blank vote."""
    scale = _describe_scale(question)
    blank = _blank_mark(question.grades)
    while True:
        if question.counting_method.yes_or_no:
            console.print_note(f"Vote {scale} on each candidate; {blank} counts as an abstention.")
        else:
            console.print_note(f"Give each choice a score ({scale}), or {blank} for none.")
        scores = list[int]()
        for choice in question.choices:
            label = choice
            if question.max_yes:
                yes_left = max(0, question.max_yes - scores.count(YES_GRADE))
                label += f" (yes votes left: {yes_left})"
            scores.append(_ask_score(question, label, prompt))
        is_blank = all(score == _NO_SCORE for score in scores)
        answer = () if is_blank else tuple(scores)
        problem = check(question, answer)
        if not problem:
            return answer
        console.print_note(f"{problem}; nothing was sent")


def _ask_cumulative_votes(question: Question, prompt: _Prompt, notice: str) -> Answer:
    """Ask for every choice's votes until the answer is valid. No vote at all is a blank vote.

    A voter learns the names only here, so they are listed before the first vote is spent. Every
    choice is asked for even if no vote is left, so that answers typed ahead keep their places.
    """
    console.print_note(*(f"  {choice}" for choice in question.choices))
    if question.write_ins:
        console.print_note("  (write in a name: keep votes for it, and you are asked at the end)")
    if question.min > 1:
        console.print_note(f"Vote for at least {question.min} of them.")
    if question.max < min(question.votes_to_spread, len(question.choices) + question.max_write_ins):
        console.print_note(f"Vote for at most {question.max} of them.")
    while True:
        console.print_note("Type the votes for each choice, or 0 for none.")
        given = list[int]()
        for choice in question.choices:
            votes_left = question.votes_to_spread - sum(given)
            given.append(_ask_votes(choice, votes_left, min(votes_left, question.best), prompt))
        votes_left = question.votes_to_spread - sum(given)
        if question.write_ins and votes_left:
            console.print_note(notice)
        votes_by_name = _ask_written_votes(question, votes_left, prompt)
        answer = with_written_votes(given, votes_by_name.items())
        problem = check(question, answer)
        if not problem:
            return answer
        console.print_note(f"{problem}; nothing was sent")


def _ask_written_votes(question: Question, votes_left: int, prompt: _Prompt) -> dict[str, int]:
    """Ask for names and their votes, while the voter has votes and wants to write one in."""
    votes_by_name = dict[str, int]()
    while votes_left and len(votes_by_name) < question.max_write_ins:
        name = _ask_name(votes_by_name, may_skip=True)
        if not name:
            break
        if votes := _ask_votes(name, votes_left, min(votes_left, question.best), prompt):
            votes_by_name[name] = votes
            votes_left -= votes
    return votes_by_name


def _ask_votes(choice: str, votes_left: int, most: int, prompt: _Prompt) -> int:
    while True:
        typed = prompt(f"  {choice} (votes left: {votes_left}): ")
        if typed == "-":  # as for any other question
            return 0
        is_number = typed.isascii() and typed.isdigit()
        if is_number and len(typed) <= _MAX_SCORE_DIGITS and int(typed) <= most:
            return int(typed)
        if not most:
            console.print_note("you have no votes left: type 0; you can change your answer later")
        elif is_number:
            console.print_note(f"you can give this choice at most {most}")
        else:
            console.print_note(f"type a whole number from 0 to {most}")


def _describe_scale(question: Question) -> str:
    """Describe the allowed scores. Grades whose names are numbers must be typed by name."""
    if question.counting_method.yes_or_no:
        return yes_no_words(question)
    if not question.grades:
        return f"0 to {question.best}, the best"
    if contains_digits(question.grades):
        return f"{', '.join(question.grades)}, the best"
    return ", ".join(f"{score} {grade}" for score, grade in enumerate(question.grades))


def _ask_score(question: Question, label: str, prompt: _Prompt) -> int:
    blank = _blank_mark(question.grades)
    takes_numbers = not (question.counting_method.yes_or_no or contains_digits(question.grades))
    while True:
        typed = prompt(f"  {label}: ")
        if typed == blank:
            return _NO_SCORE
        grade = find_grade(question, typed)
        if grade is not None:
            return grade
        is_number = typed.isascii() and typed.isdigit()
        if takes_numbers and is_number and int(typed[:_MAX_SCORE_DIGITS]) <= question.best:
            return int(typed)
        console.print_note(f"{_describe_scale(question)}, or {blank} for none")


def _parse_ranks(typed: str, labels: Sequence[str], question: Question) -> _Ranks | None:
    """Parse the typed choices in order. Return None if one is not on the ballot.

    Names may contain spaces and commas. So the whole input is tried first, then the parts between
    commas, then single words.
    """
    for parts in ([typed], typed.split(","), typed.replace(",", " ").split()):
        texts = [part.strip() for part in parts if part.strip()]
        ranks = [_parse_rank(text, labels, question) for text in texts]
        if all(ranks):
            return tuple(ranks) or None
    return None


def _parse_rank(text: str, labels: Sequence[str], question: Question) -> tuple[int, ...]:
    """Parse one choice, or several that are joined by "=". Return none if one is unknown."""
    choice = _find_by_label_or_name(text, labels, question)
    if choice is not None:  # a name may itself contain "="
        return (choice,)
    choices = []
    for part in text.split("="):
        choice = _find_by_label_or_name(part.strip(), labels, question)
        if choice is None:
            return ()
        choices.append(choice)
    return tuple(sorted(choices))


def _find_by_label_or_name(text: str, labels: Sequence[str], question: Question) -> int | None:
    if text in labels:
        return labels.index(text)
    return find_choice(question, text)


def _flatten(ranks: _Ranks) -> tuple[int, ...]:
    """Return the choices of all ranks in ascending order, or none if one is named twice."""
    choices = [choice for rank in ranks for choice in rank]
    if len(set(choices)) < len(choices):
        return ()
    return tuple(sorted(choices))


def _choice_labels(choices: Sequence[str]) -> list[str]:
    """Number the choices so that no number is the text of one: #1, #2 for a ballot on years."""
    texts = {normalize(choice) for choice in choices}
    prefix = ""
    while True:
        labels = [f"{prefix}{number}" for number in range(1, len(choices) + 1)]
        if texts.isdisjoint(labels):
            return labels
        prefix += "#"


def _blank_mark(texts: Sequence[str]) -> str:
    """Return the mark for no answer: "-", or more dashes if that is one of the texts."""
    return _unused_mark("-", texts)


def _unused_mark(sign: str, texts: Sequence[str]) -> str:
    """Return the shortest repetition of `sign` that is none of the texts."""
    mark = sign
    while mark in map(normalize, texts):
        mark += sign
    return mark
