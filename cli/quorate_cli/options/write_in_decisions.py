"""An officer's decisions on write-ins: from a file, or from a dialogue in the terminal."""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import cast

from quorate_cli.options import prompts
from quorate_cli.output import console
from quorate_client import LocalError
from quorate_common.files.parsing import parse_json
from quorate_office.write_ins.review import DecisionsById, Review
from quorate_office.write_ins.spellings import Decisions, Spelling, WrittenQuestion, find_problems

_AS_WRITTEN = "+"
_INVALID = "-"
_REST_INVALID = "--"
_EXAMPLE = '{"q1": {"zoe park": "Zoe Park", "Mickey Mouse": null}}'


def suggestion(spelling: Spelling) -> str:
    """Return what a spelling looks like, or ""."""
    if spelling.like_withdrawn:
        return f"like {spelling.like_withdrawn[0]}, who has withdrawn"
    if spelling.like_choices:
        return f"like {', '.join(spelling.like_choices)} on the ballot"
    return f"like {spelling.like_spelling} above" if spelling.like_spelling else ""


def read_decisions(review: Review, file: Path) -> DecisionsById:
    """Read a file of decisions, in which "" is none. Raises LocalError."""
    try:
        document = parse_json(prompts.read_text(file), object_pairs_hook=_reject_duplicates)
        return _parse_decisions(review, document)
    except json.JSONDecodeError as error:
        raise LocalError(f"{file}, line {error.lineno}: not JSON; write {_EXAMPLE}") from None
    except ValueError as error:
        raise LocalError(f"{file}: {error}") from None


def _reject_duplicates(fields: list[tuple[str, object]]) -> dict[str, object]:
    unique = dict[str, object]()
    for key, value in fields:
        if key in unique:
            raise ValueError(f"{key!r:.120} appears twice")
        unique[key] = value
    return unique


def _parse_decisions(review: Review, document: object) -> DecisionsById:
    """Raises ValueError. A misspelt key must not pass as a spelling without a decision."""
    written_by_id = {written.question.id: written for written in review.questions}
    decisions = dict[str, Decisions]()
    for question_id, entries in _as_object(document).items():
        if question_id not in written_by_id:
            raise ValueError(
                f"{question_id!r:.120} is not the id of a question with write-ins; those are "
                f"{', '.join(written_by_id)}"
            )
        known = {spelling.text for spelling in written_by_id[question_id].spellings}
        names = dict[str, str | None]()
        for spelling, name in _as_object(entries).items():
            place = f"{question_id}, {spelling!r:.120}"
            if spelling not in known:
                raise ValueError(f"{place}: no ballot has this spelling")
            if not (name is None or isinstance(name, str)):
                raise ValueError(f"{place}: must be a name in quotation marks, or null")
            if name != "":
                names[spelling] = name
        decisions[question_id] = names
    return decisions


def _as_object(value: object) -> Mapping[str, object]:
    if not isinstance(value, dict):
        raise ValueError(f"must look like {_EXAMPLE}")  # noqa: TRY004 - it comes from a file
    return cast("Mapping[str, object]", value)


def ask_decisions(review: Review) -> DecisionsById:
    """Ask whom each spelling counts for. Raises typer.Abort at the end of input."""
    console.print_note(
        f"For each spelling, type a candidate's number, a new name, {_AS_WRITTEN} for a new name "
        f"as it is written, or {_INVALID} for invalid.",
        f"{_REST_INVALID} makes all remaining spellings of the question invalid.",
    )
    return {written.question.id: _ask_question(review, written) for written in review.questions}


def _ask_question(review: Review, written: WrittenQuestion) -> Decisions:
    words = review.wording_of(written.question.id)
    names = written.standing  # a new name gets the next number
    console.print_note("", *written.question.text.splitlines())
    console.print_note(*(f"{number:>3}  {name}" for number, name in enumerate(names, 1)))

    decisions = dict[str, str | None]()
    for spelling in written.spellings:
        notes = [f"votes: {words.figure(spelling.votes)}", suggestion(spelling)]
        prompt = f"{spelling.text!r} ({'; '.join(filter(None, notes))}): "
        while spelling.text not in decisions:
            typed = prompts.ask(prompt)
            if typed == _REST_INVALID:
                return dict.fromkeys(later.text for later in written.spellings) | decisions
            try:
                name = _parse_name(written, spelling.text, typed, names)
            except ValueError as error:
                console.print_note(str(error))
                continue
            if problem := next(find_problems(written, {**decisions, spelling.text: name}), None):
                console.print_note(problem.message)
                continue
            decisions[spelling.text] = name
            if name is not None and name not in names:
                names.append(name)
                console.print_note(f"{len(names):>3}  {name}")
    return decisions


def _parse_name(
    written: WrittenQuestion, spelling: str, typed: str, names: Sequence[str]
) -> str | None:
    """Return the name that an answer stands for, or None for invalid. Raises ValueError."""
    if typed == _INVALID:
        return None
    if typed == _AS_WRITTEN:
        return written.name_for(spelling)
    # A word that is meant as an answer must not become a candidate.
    if typed.casefold() in {"invalid", "y", "yes", "n", "no"} and typed not in names:
        raise ValueError(f"type a number, a name, {_AS_WRITTEN} or {_INVALID}")
    if not typed.isdecimal():
        return written.name_for(typed)
    numbers = [str(number) for number in range(1, len(names) + 1)]
    if typed not in numbers:
        raise ValueError("no candidate has this number")
    return names[numbers.index(typed)]
