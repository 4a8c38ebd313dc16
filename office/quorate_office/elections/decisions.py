"""What decision rules ask of officers: a withdrawal, a casting vote and a run-off."""

from collections.abc import Sequence
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionResult, Client, ElectionDetails, LocalError, WrittenElection
from quorate_client.errors import local_error
from quorate_client.files.io import read_file, write_file
from quorate_common.files.parsing import parse_toml
from quorate_common.messages import Message, message_of
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.naming import find_name
from quorate_counting.questions import Question
from quorate_office.election_toml import (
    ElectionFileError,
    format_election_file,
    parse_election_table,
)
from quorate_office.elections import runoff
from quorate_office.elections.drafting import require_free_name, require_future_end
from quorate_office.elections.refusals import Refused
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.publishing import find_publication


class Candidacy(NamedTuple):
    """A candidate in a question, by their name as the ballot spells it."""

    question: Question
    name: str


def standing(details: ElectionDetails, question: Question) -> list[int]:
    """Return the choices that can still withdraw. An election that a voter created has none."""
    if not (details.election.definition_hash or details.election.sealed):
        return []
    gone = details.withdrawn.get(question.id, ())
    return [choice for choice in question.candidates if choice not in gone]


def find_candidacies(
    client: Client, name: str, candidate: str, question_id: str | None = None
) -> list[Candidacy]:
    """Return where a candidate stands, in one question or in all. Raises Refused if nowhere."""
    found = [
        Candidacy(each, each.choices[choice])
        for each in _questions(client, name, question_id)
        if (choice := find_name(each.choices, candidate)) in each.candidates
    ]
    if not found:
        problem = f"no candidate on the ballot has this name: {candidate}"
        raise Refused("NOT_A_CANDIDATE", Message(problem, code="not-a-candidate"))
    return found


def withdraw(
    client: Client, name: str, candidacy: Candidacy, *, act_id: bytes | None = None
) -> ActionResult:
    """Record that a candidate has withdrawn. `describe_withdrawal` gives the effects."""
    return client.withdraw_candidate(name, candidacy.question.id, candidacy.name, act_id=act_id)


def find_tied_motions(client: Client, name: str, question_id: str | None = None) -> list[str]:
    """Return the ids of the motions that a casting vote may be meant for. Raises Refused.

    Those that are decided stay among them, so that a repeated command never moves on to another.
    """
    motions = [each.id for each in _questions(client, name, question_id) if each.casting_vote]
    if not motions:
        problem = "the rules do not give the chair a casting vote here"
        raise Refused("NOT_TIED", Message(problem, code="no-casting-vote"))
    if len(motions) > 1 and (publication := find_publication(client, name)):
        tied = (it for it in publication.counted if it[1].casting_vote or awaits_casting_vote(*it))
        motions = [question.id for question, _ in tied] or motions
    if len(motions) == 1 and motions[0] in client.get_undecided(name):
        if (paper := client.get_election(name).paper).HasField(
            "missing"
        ) and not paper.missing.confirmed:
            problem = "no decision: uncounted paper ballots could break the tie; repeat the vote"
            raise Refused("NOT_TIED", Message(problem, code="tie-uncounted"))
        problem = "no decision: withheld ballots could break the tie; repeat the vote"
        raise Refused("NOT_TIED", Message(problem, code="tie-undecided"))
    return motions


def give_casting_vote(
    client: Client, name: str, question_id: str, *, yes: bool, act_id: bytes | None = None
) -> ActionResult:
    """Record the chair's vote on a tied motion. Raises Refused."""
    find_tied_motions(client, name, question_id)
    return client.give_casting_vote(name, question_id, yes=yes, act_id=act_id)


def _questions(client: Client, name: str, question_id: str | None) -> Sequence[Question]:
    """Return the question with this id, or all without one. Raises Refused."""
    questions = client.get_election_details(name).definition.questions
    found = [each for each in questions if question_id in (None, each.id)]
    if not found:
        known = ", ".join(each.id for each in questions)
        problem = f"there is no question {question_id}, only {known}"
        raise Refused("QUESTION_NOT_FOUND", Message(problem, code="question-unknown"))
    return found


def plan_runoff(  # noqa: PLR0913 - what an officer may choose
    client: Client,
    first: str,
    *,
    ends: datetime,
    name: str = "",
    title: str = "",
    language: str = SOURCE_LANGUAGE,
) -> WrittenElection:
    """Return the run-off of the election `first`. Raises LocalError.

    Go on with `drafting.create`, or with `write_runoff`, which a sealed one needs.
    """
    if (publication := find_publication(client, first)) is None:
        raise local_error(f"{first}: there is no result yet", code="no-outcome")
    if not runoff.needs_runoff(publication):
        problem = f"no question of {first} needs a run-off"
        raise Refused("NO_RUNOFF", Message(problem, code="no-runoff", name=first))
    e = client.get_election(first).sealed
    sealed = client.get_sealed_election(first, e=e) if e else None
    name = name or runoff.default_name(first, language, is_sealed=bool(e))
    planned = runoff.plan_runoff(
        publication, name=name, ends=ends, title=title, sealed=sealed, language=language
    )
    require_future_end(client, planned.definition)
    try:
        parse_election_table(parse_toml(_as_file(planned)))  # checks the name and the title
    except ElectionFileError as error:
        raise LocalError(message_of(error)) from None
    return planned


def write_runoff(client: Client, planned: WrittenElection, file: Path) -> None:
    """Write a run-off's file, and never over another one. Raises LocalError."""
    require_free_name(client, planned.name)
    content = _as_file(planned).encode()
    if file.exists() and read_file(file) != content:
        problem = f"{file}: already exists; remove it, or name another with --output"
        raise local_error(problem, code="runoff-file-taken", file=file)
    write_file(file, content, mode=None)


def _as_file(planned: WrittenElection) -> str:
    return format_election_file(planned.name, planned.definition, planned.sealed)
