"""The votes that a review of write-ins has counted for a name unlike their spelling.

Everybody who sees a result gets them, by name and without the spellings. The review's row in the
audit log has the spellings, and only the ballots have their votes.

Rule 1: deleting the ballots does not end the warning. Its figures become upper bounds.
Rule 2: a review never changes, so a node works on it once, however many ask.
Rule 3: the node also counts the votes that are void because a ballot gave one person more than is
allowed. That figure is left out if the ballots are gone, and for weights in an ordinary election,
where it could single out a voter. A secret ballot's record has it anyway.
"""

import asyncio
from collections import defaultdict
from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from quorate_counting.result import Result
from quorate_counting.write_ins import can_have_excess, count_excess
from quorate_node.application.queries import ElectionView
from quorate_node.application.write_ins import WriteInReviews
from quorate_node.sealed.record.blobs import StoreError
from quorate_proto.signing.encoding import FieldReader, from_json
from quorate_record.formats.audit_log import read as read_row
from quorate_record.resemblance import find_unlike
from quorate_record.write_in_review import QuestionReview, Review, read_review
from quorate_replication import Elections, NotCommitted, Replica
from quorate_replication.state.audit_log import FrozenAuditLog
from quorate_replication.state.commands.sealed_audit import history_of


class NameVotes(NamedTuple):
    """The votes of the spellings that count for one name, and are unlike it."""

    question_id: str
    name: str
    votes: int


class Unlike(NamedTuple):
    """All such votes of an election. With `at_most`, they are upper bounds.

    `excess` has pairs of a question's id and its `WriteIns.excess` (rule 3).
    """

    votes: Sequence[NameVotes] = ()
    at_most: bool = False
    excess: Sequence[tuple[str, int]] = ()


class _UnlikeSpellings(NamedTuple):
    """The spellings that are unlike one name. `most_votes` is what the result allows them."""

    question_id: str
    name: str
    spellings: Sequence[str]
    most_votes: int
    is_exact: bool


class UnlikeQueries:
    """Finds the unlike votes of reviewed elections."""

    def __init__(self, replica: Replica, reviews: WriteInReviews) -> None:
        self._replica = replica
        self._reviews = reviews
        self._tasks = dict[tuple[str, bool], asyncio.Task[Unlike]]()

    async def find(self, view: ElectionView, timeout_s: float) -> Unlike:
        """Return the unlike votes of an election that has a review. Raises NotCommitted."""
        key = view.name, view.deleted_us is not None  # so that all nodes give the same answer
        task = self._tasks.get(key)
        if task is None or (task.done() and (task.cancelled() or task.exception())):
            task = asyncio.create_task(self._count(view))
            self._tasks[key] = task
        try:
            async with asyncio.timeout(timeout_s):
                return await asyncio.shield(task)
        except (TimeoutError, StoreError):
            raise NotCommitted("this node is still counting the write-ins") from None

    async def _count(self, view: ElectionView) -> Unlike:
        review = await self._read_review(view)
        groups = await asyncio.to_thread(_group_unlike, view, review)
        are_exact = all(group.is_exact for group in groups)
        bounds = [NameVotes(group.question_id, group.name, group.most_votes) for group in groups]
        unexplained = await asyncio.to_thread(_find_unexplained, view, review)
        if view.deleted_us is not None or (are_exact and not unexplained):
            return Unlike(bounds, at_most=not are_exact)

        try:
            spellings = await self._reviews.spellings_of(view)
        except StoreError:
            if not are_exact:
                raise
            return Unlike(bounds)  # a result must not be held up for the reasons of void votes
        votes_of = defaultdict[str, dict[str, int]](dict)
        for entry in spellings:
            votes_of[entry.question_id][entry.spelling] = entry.votes
        exact = list[NameVotes]()
        for group in groups:
            votes = sum(votes_of[group.question_id][spelling] for spelling in group.spellings)
            exact.append(NameVotes(group.question_id, group.name, votes))
        excess = list[tuple[str, int]]()
        for reviewed, result in unexplained:
            votes = count_excess(result, dict(reviewed.accepted), votes_of[reviewed.question])
            excess.append((reviewed.question, votes))
        return Unlike(exact, excess=excess)

    async def _read_review(self, view: ElectionView) -> Review:
        if view.box.e:
            return await self._replica.read(partial(_sealed_review, view.box.e))
        audit_log = await self._replica.read(lambda state: state.audit_log.freeze())
        return await asyncio.to_thread(_plain_review, view.name, audit_log)


def _sealed_review(election_hash: bytes, state: Elections) -> Review:
    election = state.sealed(election_hash)
    return () if election is None else history_of(state, election.box).write_ins


def _plain_review(name: str, audit_log: FrozenAuditLog) -> Review:
    """Return an ordinary election's review, of which the state keeps only the results."""
    review: Review = ()
    for written in audit_log.rows():
        if written.endswith(b'"what":"write-ins"}'):  # parsing every row would take too long
            row = read_row(written)
            if row.payload.get("name") == name:
                review = read_review(FieldReader(row.payload))
    return review


def _find_unexplained(view: ElectionView, review: Review) -> list[tuple[QuestionReview, Result]]:
    """Return the reviewed questions whose void votes may have two reasons (rule 3)."""
    question_by_id = {question.id: question for question in view.terms.questions}
    unexplained = list[tuple[QuestionReview, Result]]()
    for entry in review:
        question = question_by_id[entry.question]
        if not can_have_excess(question):
            continue
        if not view.box.e and view.terms.is_weighted(question):
            continue
        result = Result.from_json(question, from_json(entry.result))
        if result.write_ins and result.write_ins.void:
            unexplained.append((entry, result))
    return unexplained


def _group_unlike(view: ElectionView, review: Review) -> list[_UnlikeSpellings]:
    """Return a review's unlike spellings by name, with what its results tell of their votes."""
    question_by_id = {question.id: question for question in view.terms.questions}
    groups = list[_UnlikeSpellings]()
    for entry in review:
        question = question_by_id[entry.question]
        write_ins = Result.from_json(question, from_json(entry.result)).write_ins
        unlike = find_unlike(question.choices, dict(entry.accepted))
        if write_ins is None or not unlike:
            continue
        for name, moved in zip((*question.choices, *write_ins.names), write_ins.moved, strict=True):
            spellings = {spelling for spelling, meant in entry.accepted if meant == name}
            if spellings.isdisjoint(unlike):
                continue
            # A vote is void if its ballot has that name already, so any void vote may be one.
            group = _UnlikeSpellings(
                question_id=question.id,
                name=name,
                spellings=sorted(spellings & unlike),
                most_votes=moved + write_ins.void,
                is_exact=spellings <= unlike and not write_ins.void,
            )
            groups.append(group)
    return groups
