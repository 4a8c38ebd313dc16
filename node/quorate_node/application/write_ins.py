"""The node's part in an officer's review of write-ins: listing them, and checking the action.

Rule 1: only the registrar gets the spellings, and only with their totals.
Rule 2: the proposing node counts a review again, since the state machine lacks the sealed ballots
and must not count large ones. The ballots of a counted election never change, so the check is still
true when the action is applied. Every node counts a sealed one again before it signs it as final.
Rule 3: a sealed election is not confirmed while its result waits for the review.
"""

import asyncio
from collections.abc import Mapping
from functools import partial
from hashlib import sha256
from typing import Any

import grpc

from quorate_counting.write_ins import CountInput
from quorate_node.application.queries import ElectionView, ResultQueries, Stage
from quorate_node.auth.audience import INSIDER, not_found
from quorate_node.counting.write_ins import Spelling, review_task
from quorate_node.errors import Refusal, election_deleted, invalid_field
from quorate_proto.signing.encoding import FieldReader, from_base64, from_json
from quorate_record.action_types import ReviewWriteIns, SealedAction
from quorate_record.write_in_review import Accepted, Review, accepted_in, read_review
from quorate_replication import Elections, NotCommitted, Outcome, Replica
from quorate_replication.state.ballot_box.contest import ContestBox, CountFacts
from quorate_replication.state.election import holds


class WriteInReviews:
    """Lists and counts the write-ins of ordinary and sealed elections."""

    def __init__(self, replica: Replica, results: ResultQueries) -> None:
        self._replica = replica
        self._results = results

    async def list_spellings(self, name: str, timeout_s: float) -> list[Spelling]:
        """Return every spelling with its votes. Raises Refusal and NotCommitted."""
        return await self.spellings_of(await self._find_counted(name, timeout_s))

    async def spellings_of(self, view: ElectionView) -> list[Spelling]:
        """Return the spellings of a counted election. Raises NotCommitted and StoreError."""
        answer = await self._run(view, accepted=None)
        return [Spelling(*entry) for entry in answer["spellings"]]

    async def count(self, name: str, accepted: Accepted, timeout_s: float) -> bytes:
        """Return the review that accepts these spellings. Raises Refusal and NotCommitted."""
        return await self._count(await self._find_counted(name, timeout_s), accepted)

    async def check_action(self, what: str, action: object, timeout_s: float) -> Outcome | None:
        """Return the rejection of a review or a confirmation, or None if it may be proposed.

        Raises Refusal for a review whose results are wrong.
        """
        if isinstance(action, ReviewWriteIns):
            return await self._check_review(action.name, action.review, timeout_s)
        if what not in ("write-ins", "confirm") or not isinstance(action, SealedAction):
            return None

        try:
            election_hash = from_base64(action.fields.get("election"))
            review = read_review(FieldReader(action.fields)) if what == "write-ins" else ()
        except ValueError:
            return None  # the state machine rejects it
        name = await self._replica.read_latest(partial(_name_of, election_hash), timeout_s)
        if review:
            return await self._check_review(name, review, timeout_s)
        if name and await self._results.awaits_review(name, timeout_s):  # rule 3
            return Outcome.AWAITS_WRITE_INS
        return None

    async def _check_review(self, name: str, review: Review, timeout_s: float) -> Outcome | None:
        lookup = await self._results.find(name, timeout_s, INSIDER, unpublished=True)
        view = lookup.view
        if view is None:
            return Outcome.ELECTION_NOT_FOUND
        # These states are final. The state machine rejects the action, or knows it as a repeat.
        if view.annulled_because or view.deleted_us is not None or lookup.write_ins:
            return None
        if lookup.stage is not Stage.AVAILABLE:
            return Outcome.ELECTION_OPEN

        counted = await self._count(view, accepted_in(review))
        if read_review(FieldReader(from_json(counted))) != review:
            raise invalid_field("questions", "are not what CountWriteIns gives for these spellings")
        return None

    async def _find_counted(self, name: str, timeout_s: float) -> ElectionView:
        """Return an election that has a result and its ballots. Raises Refusal."""
        lookup = await self._results.find(name, timeout_s, INSIDER, unpublished=True)
        if lookup.view is None:
            raise not_found("election of that name")
        if lookup.view.deleted_us is not None:
            raise election_deleted()
        if lookup.stage is not Stage.AVAILABLE:
            raise Refusal(grpc.StatusCode.PERMISSION_DENIED, "this election has no result")
        return lookup.view

    async def _count(self, view: ElectionView, accepted: Accepted) -> bytes:
        answer = await self._run(view, accepted)
        if "error" in answer:
            raise invalid_field("accepted", answer["error"])
        return str(answer["review"]).encode()

    async def _run(self, view: ElectionView, accepted: Accepted | None) -> Mapping[str, Any]:
        """Run `review_task` on an election's ballots."""
        record_store = self._results.record_store
        if view.box.e and record_store is not None:
            return await record_store.documents.review_write_ins(view.box.e, accepted)
        frozen = await self._replica.read(partial(_freeze, view.name))
        if frozen is None:
            return review_task((), accepted)
        return await asyncio.to_thread(lambda: review_task(_count_inputs(*frozen), accepted))


def _name_of(election_hash: bytes, state: Elections) -> str:
    """Return the name of the sealed election with this hash, or "" if it takes no write-ins."""
    election = state.sealed(election_hash)
    if election is None or not any(question.write_ins for question in election.questions):
        return ""
    return election.name


def _freeze(name: str, state: Elections) -> tuple[ContestBox, CountFacts] | None:
    """Return a copy of an ordinary election's answers, or None if it has no definition."""
    election = state.elections.get(name)
    if not holds(election, ContestBox):
        return None
    if election.deletion is not None:
        raise NotCommitted("the ballots have just been deleted")
    return election.box.copy(), state.count_facts(election)


def _count_inputs(box: ContestBox, facts: CountFacts) -> list[CountInput]:
    """Return what the count of each question with write-ins was given."""
    seed = sha256(box.definition).digest()
    count_inputs: list[CountInput] = []
    for index, question in enumerate(box.terms.questions):
        if question.write_ins:
            profiles = box.profiles_of(index)
            context = facts.context_of(box.terms, question, profiles)
            count_inputs.append(CountInput(question, profiles[0], seed, context))
    return count_inputs
