"""A candidate's withdrawal from a meeting's vote that has not opened.

The cluster keeps only the present candidates. So the name is stored for the minutes before the vote
changes. A stored name that is still on the ballot does not count, so a refusal needs no undoing.
"""

from dataclasses import replace
from pathlib import Path

from quorate_client import Client, LocalError, Meeting, MeetingVote, VoteDraft
from quorate_client.errors import local_error
from quorate_counting.decision import with_candidates
from quorate_counting.display import quoted
from quorate_counting.naming import find_name
from quorate_counting.questions import AWAITED_CANDIDATES, Question
from quorate_office.elections.decision_rules import Candidacy
from quorate_office.meetings.agenda import reword_vote
from quorate_office.meetings.minutes_notes import keep_withdrawn
from quorate_office.meetings.votes import is_unopened
from quorate_office.roll.credentials import is_officers_folder


def candidacies(vote: MeetingVote) -> list[Candidacy]:
    """Return the candidates of each of a vote's questions."""
    return [
        Candidacy(question, question.choices[choice])
        for question in vote.draft.questions
        for choice in question.candidates
        if question.choices[choice] != AWAITED_CANDIDATES
    ]


def find_candidacy(vote: MeetingVote, name: str, question_id: str | None = None) -> Candidacy:
    """Return the candidate of this name, if they can leave the ballot. Raises LocalError."""
    if not is_unopened(vote):
        raise local_error(
            f"{vote.name}: this vote has opened; until it closes, record the withdrawal with "
            f"`quorate election withdraw-candidate {vote.election}`",
            code="withdrawal-vote-opened",
        )
    matches = [
        candidacy
        for candidacy in candidacies(vote)
        if question_id in {None, candidacy.question.id} and _has_name(candidacy, name)
    ]
    if not matches:
        problem = f"no candidate on the ballot has this name: {name}"
        raise local_error(problem, code="not-a-candidate")
    if len(matches) > 1:
        question_ids = ", ".join(candidacy.question.id for candidacy in matches)
        raise LocalError(
            f"{quoted(name)} stands in several questions; say which: --question {question_ids}"
        )
    [candidacy] = matches
    if len(candidacy.question.candidates) == 1 and not candidacy.question.write_ins:
        raise local_error(
            f"{candidacy.name} is the only candidate; first add another or allow write-ins, or "
            "leave the vote unopened and say why in its note for the minutes",
            code="withdrawal-only-candidate",
            name=candidacy.name,
        )
    return candidacy


def _has_name(candidacy: Candidacy, name: str) -> bool:
    choices = candidacy.question.choices
    return find_name(choices, name) == choices.index(candidacy.name)


def withdraw(
    client: Client, folder: Path, meeting: Meeting, vote: MeetingVote, candidacy: Candidacy
) -> None:
    """Take a candidate from `find_candidacy` off the ballot, and record that for the minutes.

    Like any change of the candidates, it ends absent members' instructions for the vote. Raises
    LocalError and MeetingRefused.
    """
    if not is_officers_folder(folder):
        problem = "the minutes' notes are beside the member list, which is not here; give --codes"
        raise LocalError(problem)
    draft = _without(vote.draft, candidacy)
    keep_withdrawn(client, folder, meeting, vote, candidacy)
    reword_vote(client, folder, meeting, vote, draft, is_correction=False)


def _without(draft: VoteDraft, candidacy: Candidacy) -> VoteDraft:
    questions = list[Question]()
    for question in draft.questions:
        if question.id == candidacy.question.id:
            leaving = question.choices.index(candidacy.name)
            staying = [choice for choice in question.candidates if choice != leaving]
            questions.append(with_candidates(question, staying))
        else:
            questions.append(question)
    return replace(draft, questions=tuple(questions))
