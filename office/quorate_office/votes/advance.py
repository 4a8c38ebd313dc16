"""The ordinary election that a meeting's vote becomes if its voting opens with the notice."""

from dataclasses import replace

from quorate_client import Client, Meeting, MeetingVote
from quorate_counting.decision import with_candidates
from quorate_counting.definition import ELECTION_CODES, Definition
from quorate_counting.publishing.publication import Publication
from quorate_counting.questions import Question
from quorate_record.meetings import MeetingTerms, VoteDraft

OPEN_AFTER_START_US = 24 * 3600 * 1_000_000
"""Unless the chair closes the election, it ends this long after the meeting's planned start."""


def advance_definition(draft: VoteDraft, terms: MeetingTerms) -> Definition:
    """Return the election's definition. It has the meeting's voters, readers and paper ballots."""
    in_hall = draft.definition(terms, terms.starts_us + OPEN_AFTER_START_US)
    questions = tuple(_with_quorum_of_ballots(question) for question in in_hall.questions)
    return replace(in_hall, questions=questions, codes=ELECTION_CODES, publish_by_hand=False)


def _with_quorum_of_ballots(question: Question) -> Question:
    if question.quorum is None:
        return question
    return replace(question, quorum=replace(question.quorum, counts="ballots"))


def in_hall(draft: VoteDraft) -> VoteDraft:
    """Return a draft as a vote of those present, such as for its run-off."""
    return replace(draft, in_advance=False, election="")


def standing_draft(client: Client, vote: MeetingVote) -> VoteDraft:
    """Return a vote's draft, without the candidates who have withdrawn from its own election."""
    if not vote.has_own_election:
        return vote.draft
    withdrawn = client.get_election_details(vote.election).withdrawn
    questions = list[Question]()
    for question in vote.draft.questions:
        gone = withdrawn.get(question.id, ())
        standing = [choice for choice in question.candidates if choice not in gone]
        questions.append(with_candidates(question, standing) if gone and standing else question)
    return replace(vote.draft, questions=tuple(questions))


def as_item(publication: Publication, meeting: Meeting) -> Publication:
    """Return a result as its meeting reports it. A close after the meeting began is not early."""
    if not 0 < meeting.began_us <= publication.closed_us:
        return publication
    return replace(publication, corrections=replace(publication.corrections, closed_early=False))
