"""The officers' steps that follow from decision rules: withdrawal, casting vote and run-off."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionResult, Client, ElectionDetails, LocalError, WrittenElection
from quorate_client.errors import local_error
from quorate_client.files.io import read_file
from quorate_client.files.output import write_output
from quorate_common.files.parsing import parse_toml
from quorate_common.messages import Message, message_of
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.naming import find_name
from quorate_counting.questions import Question
from quorate_office import terms
from quorate_office.election_toml import (
    ElectionFileError,
    format_election_file,
    parse_election_table,
)
from quorate_office.elections import runoff
from quorate_office.elections.drafting import (
    fetch_attachments,
    require_free_name,
    require_future_end,
)
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.publishing import find_publication
from quorate_office.refusal import Refused, require_reviewed
from quorate_office.roll.named_voters import require_election_voters
from quorate_office.store.schema.documents import MAX_ELECTION_FILE_BYTES


class Candidacy(NamedTuple):
    """A candidate in a question, by their name as the ballot spells it."""

    question: Question
    name: str


def standing(details: ElectionDetails, question: Question) -> list[int]:
    """Return the choices that can still withdraw. An election that a voter created has none."""
    if not (details.election.definition_hash or details.election.sealed):
        return []
    withdrawn = details.withdrawn.get(question.id, ())
    return [choice for choice in question.candidates if choice not in withdrawn]


def find_candidacies(
    client: Client, name: str, candidate: str, question_id: str | None = None
) -> list[Candidacy]:
    """Return the questions in which a candidate stands. Raises Refused if there is none."""
    candidacies = list[Candidacy]()
    for question in _questions(client, name, question_id):
        choice = find_name(question.choices, candidate)
        if choice in question.candidates:
            candidacies.append(Candidacy(question, question.choices[choice]))
    if not candidacies:
        problem = f"no candidate on the ballot has this name: {candidate}"
        raise Refused("NOT_A_CANDIDATE", Message(problem, code="not-a-candidate"))
    return candidacies


def withdraw(
    client: Client, name: str, candidacy: Candidacy, *, action_id: bytes | None = None
) -> ActionResult:
    """Record that a candidate has withdrawn. `describe_withdrawal` gives the effects."""
    return client.withdraw_candidate(name, candidacy.question.id, candidacy.name, act_id=action_id)


def find_tied_motions(client: Client, name: str, question_id: str | None = None) -> list[str]:
    """Return the ids of the motions that a casting vote may be meant for. Raises Refused.

    A motion that has had its casting vote stays among them, so that a repeated command never moves
    on to another.
    """
    questions = _questions(client, name, question_id)
    motions = [question.id for question in questions if question.casting_vote]
    if not motions:
        problem = "the rules do not give the chair a casting vote here"
        raise Refused("NOT_TIED", Message(problem, code="no-casting-vote"))
    if len(motions) > 1 and (publication := find_publication(client, name)):
        tied = [
            question.id
            for question, result in publication.counted
            if result.casting_vote or awaits_casting_vote(question, result)
        ]
        motions = tied or motions
    if len(motions) == 1 and motions[0] in client.get_undecided(name):
        raise _undecided_tie(client, name)
    return motions


def _undecided_tie(client: Client, name: str) -> Refused:
    """Return the refusal for a tie that ballots which were not counted could have broken."""
    election = client.get_election(name)
    if election.incomplete:
        problem = "no decision: ballots that a restore may have lost could break the tie"
        return Refused("NOT_TIED", Message(f"{problem}; repeat the vote", code="tie-lost"))
    paper = election.paper
    if paper.HasField("missing") and not paper.missing.confirmed:
        problem = "no decision: uncounted paper ballots could break the tie; repeat the vote"
        return Refused("NOT_TIED", Message(problem, code="tie-uncounted"))
    problem = "no decision: withheld ballots could break the tie; repeat the vote"
    return Refused("NOT_TIED", Message(problem, code="tie-undecided"))


def give_casting_vote(
    client: Client, name: str, question_id: str, *, yes: bool, action_id: bytes | None = None
) -> ActionResult:
    """Record the chair's vote on a tied motion. Raises Refused."""
    find_tied_motions(client, name, question_id)  # for its refusals
    return client.give_casting_vote(name, question_id, yes=yes, act_id=action_id)


def _questions(client: Client, name: str, question_id: str | None) -> Sequence[Question]:
    """Return the question with this id, or all without one. Raises Refused."""
    questions = client.get_election_details(name).definition.questions
    matching = [question for question in questions if question_id in (None, question.id)]
    if not matching:
        known_ids = ", ".join(question.id for question in questions)
        problem = f"there is no question {question_id}, only {known_ids}"
        raise Refused("QUESTION_NOT_FOUND", Message(problem, code="question-unknown"))
    return matching


def plan_runoff(  # noqa: PLR0913 - what an officer may choose
    client: Client,
    first: str,
    *,
    ends: datetime,
    name: str = "",
    title: str = "",
    language: str = SOURCE_LANGUAGE,
    folder: Path | None = None,
) -> WrittenElection:
    """Return the run-off of the election `first`. Raises LocalError.

    Go on with `drafting.create`, or with `write_runoff`, which a sealed one needs.
    """
    publication = find_publication(client, first)
    if publication is None:
        raise local_error(f"{first}: there is no result yet", code="no-outcome")
    require_reviewed(publication)
    if not runoff.needs_runoff(publication):
        problem = f"no question of {first} needs a run-off"
        raise Refused("NO_RUNOFF", Message(problem, code="no-runoff", name=first))
    election_hash = client.get_election(first).sealed
    sealed = client.get_sealed_election(first, e=election_hash) if election_hash else None
    name = name or runoff.default_name(first, language, is_sealed=bool(election_hash))
    planned = runoff.plan_runoff(
        publication,
        name=name,
        ends=ends,
        title=title,
        sealed=sealed,
        language=language,
    )
    return with_first_voters(client, folder, planned, first)


def with_first_voters(
    client: Client, folder: Path | None, planned: WrittenElection, first: str
) -> WrittenElection:
    """Return a further vote with the voters and the terms of `first`. Raises LocalError."""
    if planned.definition.named_voters:
        planned = replace(planned, voters=require_election_voters(client, first))
    planned = terms.inherit(client, folder, planned)
    require_future_end(client, planned.definition)
    try:
        parse_election_table(parse_toml(_as_file(planned)))  # checks the name and the title
    except ElectionFileError as error:
        raise LocalError(message_of(error)) from None
    return planned


def write_runoff(client: Client, planned: WrittenElection, file: Path) -> None:
    """Write a run-off's file, and never over another one. Raises LocalError."""
    require_free_name(client, planned.name)
    fetch_attachments(client, file.parent, planned)
    content = _as_file(planned).encode()
    if not file.exists():
        write_output(file, content)
    elif read_file(file, limit=MAX_ELECTION_FILE_BYTES) != content:
        problem = f"{file}: already exists; remove it, or name another with --output"
        raise local_error(problem, code="runoff-file-taken", file=file)


def _as_file(planned: WrittenElection) -> str:
    return format_election_file(planned.name, planned.definition, planned.sealed, planned.voters)
