"""A stand-in for the cluster client, for voters' pages in states that are hard to bring about."""

from collections.abc import AsyncIterator, Sequence
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import Any, cast

import rfc8785

from quorate_client import (
    CastBallot,
    CastBallotOutcome,
    CheckBallotOutcome,
    CheckedBallot,
    ElectionDetails,
    GetResultsOutcome,
    NotFound,
    QuorateError,
    Results,
    Unauthenticated,
    VoterKey,
)
from quorate_client.api.voting import Challenge, Login
from quorate_counting import Question, count, pack
from quorate_counting.answers import Answer
from quorate_counting.definition import Definition
from quorate_proto.v1.auth_pb2 import GetChallengeResponse
from quorate_proto.v1.ballot_pb2 import Receipt
from quorate_proto.v1.election_pb2 import Election, ElectionState, GetRoundsResponse, MyElection
from quorate_proto.v1.record_pb2 import GetSealedElectionResponse
from quorate_web.server.cluster import ClusterClient

ANSWERS: dict[str, Answer] = {"choosing": (1,), "ranking": ((1,), (0,)), "scoring": (1, 0, 1)}
METHODS = ("plurality", "approval", "irv", "schulze", "score", "majority-judgment")


def questions(names: Sequence[str], text: str) -> tuple[Question, ...]:
    """Return a question of each kind."""
    return tuple(
        Question(
            method,
            text,
            tuple(names),
            method,
            max=1 if method == "plurality" else len(names),
            grades=tuple(names) if method == "majority-judgment" else (),
        )
        for method in METHODS
    )


class StandIn:
    """Stands in for `AsyncClient`, whose methods it mirrors. It has one election.

    A test sets the attributes to choose the answers. If `error` is set, logging in, listing one's
    elections, casting, checking and fetching results raise it. `text` fills every free text.
    """

    def __init__(self, names: Sequence[str], text: str) -> None:
        self.definition = Definition(text, questions(names, text), (names[0],), ends_us=2**50)
        self.state = ElectionState.ELECTION_STATE_OPEN
        self.voted = False
        self.has_common_weight = False
        self.feed_version: int | None = None
        self.attendance_version: int | None = None
        self.cast = CastBallotOutcome.COUNTED
        self.checked = CheckBallotOutcome.COUNTED
        self.results = GetResultsOutcome.AVAILABLE
        self.error: QuorateError | None = None
        self.opens_us = 2**50
        self.overdue_us = 2**51
        self.words = text
        self.withdrawn: dict[str, list[int]] = {}
        self.files: dict[str, bytes] = {}
        self.votes: list[object] = []

    @property
    def client(self) -> ClusterClient:
        """This stand-in, with the type that the pages expect."""
        return cast("ClusterClient", self)

    def _told(self) -> Election:
        """Return the election as the cluster reports it."""
        election = Election(
            name=self.words, title=self.words, state=self.state, annulled_because=self.words
        )
        for question, choices in self.withdrawn.items():
            election.withdrawn[question].choices.extend(choices)
        election.end_time.FromDatetime(datetime.now(UTC) + timedelta(hours=1))
        election.open_time.FromDatetime(datetime.now(UTC) + timedelta(minutes=1))
        return election

    def _fail(self) -> None:
        if self.error is not None:
            raise self.error

    async def get_roll_head(self, **_: object) -> Any:
        self._fail()
        return SimpleNamespace(cluster=bytes(16))

    async def voter_by_code(self, voter: str, code: str) -> VoterKey:
        if not voter:
            raise Unauthenticated("this code was not found")
        return VoterKey.from_code(voter, code, bytes(16))

    async def log_in_by_code(self, voter: str, code: str) -> tuple[VoterKey, Login]:
        key = await self.voter_by_code(voter, code)
        return key, await self.log_in(key)

    async def log_in(self, _: VoterKey) -> Login:
        self._fail()
        return Login(b"token", datetime.now(UTC) + timedelta(hours=1))

    async def get_challenge_by_code(self, *_: object) -> tuple[Challenge, GetChallengeResponse]:
        return Challenge(b"authority", bytes(32)), GetChallengeResponse()

    async def log_in_signed(
        self, voter: str, given: Challenge, signature: bytes, **_: object
    ) -> Login:
        del voter, given, signature
        raise Unauthenticated("?")

    async def list_my_elections(self, **_: object) -> AsyncIterator[MyElection]:
        self._fail()
        yield MyElection(
            election=self._told(), voted=self.voted, has_common_weight=self.has_common_weight
        )

    async def list_elections(self, **_: object) -> AsyncIterator[Election]:
        yield self._told()

    async def list_meetings(self, **_: object) -> list[object]:
        return []

    async def my_meeting(self, name: str, _: bytes) -> Any:
        raise NotFound(name)

    async def get_meeting(self, name: str, **_: object) -> Any:
        raise NotFound(name)

    async def check_in(self, name: str, *_: object, **__: object) -> Any:
        raise NotFound(name)

    async def get_election_details(self, _: str) -> ElectionDetails:
        return ElectionDetails(self._told(), self.definition, datetime.now(UTC))

    async def get_election(self, _: str) -> Election:
        return self._told()

    async def get_sealed_election(self, _: str) -> Any:
        response = GetSealedElectionResponse(
            waits_for=self.words, may_open_us=self.opens_us, overdue_us=self.overdue_us
        )
        definition = SimpleNamespace(key_holder="")
        return SimpleNamespace(
            definition=definition, response=response, is_on_hold=False, is_uncountable=False
        )

    async def list_documents(self, name):
        await self.get_election(name)
        return []

    async def get_attachment(self, digest: str) -> bytes:
        if digest not in self.files:
            raise NotFound(digest)
        return self.files[digest]

    async def cast_vote(self, _: str, vote: object, **__: object) -> CastBallot:
        self._fail()
        self.votes.append(vote)
        return CastBallot(self.cast, Receipt(), self.words, self.words)

    async def check_ballot(self, *_: object, **__: object) -> CheckedBallot:
        self._fail()
        return CheckedBallot(self.checked, Receipt(), self.words)

    async def get_removal(self, *_: object, **__: object) -> None:
        return None

    async def get_rounds(self, _: str) -> GetRoundsResponse:
        return GetRoundsResponse()

    async def get_results(self, _: str) -> Results:
        self._fail()
        counted = [
            count(question, {pack(question, ANSWERS[question.kind]): 1}, b"lot").as_json(question)
            for question in self.definition.questions
        ]
        result = rfc8785.dumps({"definition": "", "questions": counted, "voted": 1})  # type: ignore[dict-item]
        return Results(self.results, (), self.words, result, self.words)
