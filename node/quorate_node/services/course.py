"""`voting.eVoting`, the course's contract: integers for outcomes, no request ids.

A request gets an id here, so that this node's own retries inside the cluster are safe. A course
client that repeats a ballot itself cannot be told from one that votes twice: it gets code 4.
"""

import secrets

from quorate_node.application.queries import Stage
from quorate_node.application.voting import Application, Ballot
from quorate_node.auth.officers import REGISTRAR
from quorate_node.errors import invalid
from quorate_node.services.common import (
    Context,
    OfficerAuthorizer,
    call_timeout,
    timestamp_us,
    unary_rpc,
)
from quorate_proto import voting_pb2 as course
from quorate_proto import voting_pb2_grpc
from quorate_proto.internal import command_pb2 as commands
from quorate_replication import Outcome

MAX_COUNT = 2**31 - 1  # the contract's counts are int32
REQUEST_ID_BYTES = 16

# The contract's status code for each outcome.
_REGISTER_CODES = {Outcome.ACCEPTED: 0, Outcome.REPLACED: 1}
_UNREGISTER_CODES = {Outcome.ACCEPTED: 0, Outcome.VOTER_NOT_FOUND: 1}
_CREATE_CODES = {
    Outcome.ACCEPTED: 0,
    Outcome.INVALID_TOKEN: 1,
    Outcome.GROUPS_OR_CHOICES_MISSING: 2,
}
_CAST_CODES = {
    Outcome.ACCEPTED: 0,
    Outcome.INVALID_TOKEN: 1,
    Outcome.ELECTION_NOT_FOUND: 2,
    Outcome.GROUP_NOT_ALLOWED: 3,
    Outcome.NOT_ENTITLED: 3,
    Outcome.ELECTION_CLOSED: 2,
    Outcome.ELECTION_ANNULLED: 2,
    Outcome.ALREADY_CAST: 4,
    Outcome.ON_PAPER: 4,
}
# The codes for all other outcomes.
REGISTER_UNDEFINED = 2
UNREGISTER_UNDEFINED = 2
CREATE_UNKNOWN = 3
CAST_OTHER = 5

RESULT_AVAILABLE = 0
RESULT_NO_ELECTION = 1
RESULT_ONGOING = 2


class CourseService(voting_pb2_grpc.eVotingServicer):
    """Serves the course's clients unchanged."""

    def __init__(self, application: Application, officers: OfficerAuthorizer) -> None:
        self._application = application
        self._officers = officers

    @unary_rpc
    async def PreAuth(self, request: course.VoterName, context: Context) -> course.Challenge:
        challenge = self._application.logins.course_challenge(_check_text(request.name))
        return course.Challenge(value=challenge)

    @unary_rpc
    async def Auth(self, request: course.AuthRequest, context: Context) -> course.AuthToken:
        token, _ = await self._application.logins.course_log_in(
            _check_text(request.name.name), request.response.value, call_timeout(context)
        )
        return course.AuthToken(value=token)

    @unary_rpc
    async def CreateElection(self, request: course.Election, context: Context) -> course.Status:
        command = commands.CreateElection(
            request_id=_new_request_id(),
            name=_check_text(request.name),
            groups=map(_check_text, request.groups),
            choices=map(_check_text, request.choices),
            end_us=timestamp_us(request.end_date),
        )
        outcome = await self._application.create(
            request.token.value, command, call_timeout(context)
        )
        return course.Status(code=_CREATE_CODES.get(outcome, CREATE_UNKNOWN))

    @unary_rpc
    async def CastVote(self, request: course.Vote, context: Context) -> course.Status:
        election = _check_text(request.election_name)
        choice = _check_text(request.choice_name)
        ballot = Ballot(request.token.value, _new_request_id(), election, choice)
        (outcome,) = await self._application.cast((ballot,), call_timeout(context))
        if outcome is Outcome.ELECTION_DELETED:
            outcome = await self._application.rejection_after_deletion(ballot)
        return course.Status(code=_CAST_CODES.get(outcome, CAST_OTHER))

    @unary_rpc
    async def GetResult(
        self, request: course.ElectionName, context: Context
    ) -> course.ElectionResult:
        lookup = await self._application.results.find(
            _check_text(request.name), call_timeout(context)
        )
        if lookup.stage not in (Stage.MISSING, Stage.ANNULLED, Stage.AVAILABLE):
            return course.ElectionResult(status=RESULT_ONGOING)
        view = lookup.view
        counts = lookup.counts
        if view is None or lookup.stage is Stage.ANNULLED or not counts:
            # The contract has no code for an annulled election, and "ongoing" would make the client
            # wait forever. Nor has it a format for results other than counts per choice.
            return course.ElectionResult(status=RESULT_NO_ELECTION)
        vote_counts = [
            course.VoteCount(choice_name=choice, count=min(count, MAX_COUNT))
            for choice, count in zip(view.choices, counts, strict=True)
        ]
        return course.ElectionResult(status=RESULT_AVAILABLE, counts=vote_counts)

    @unary_rpc
    async def RegisterVoter(self, request: course.Voter, context: Context) -> course.Status:
        self._officers.check(context, REGISTRAR)
        outcome = await self._application.register(
            _new_request_id(),
            _check_text(request.name),
            _check_text(request.group),
            request.public_key,
            call_timeout(context),
            self._officers.signer(context),
        )
        return course.Status(code=_REGISTER_CODES.get(outcome, REGISTER_UNDEFINED))

    @unary_rpc
    async def UnregisterVoter(self, request: course.VoterName, context: Context) -> course.Status:
        self._officers.check(context, REGISTRAR)
        outcome = await self._application.unregister(
            _new_request_id(),
            _check_text(request.name),
            call_timeout(context),
            self._officers.signer(context),
        )
        return course.Status(code=_UNREGISTER_CODES.get(outcome, UNREGISTER_UNDEFINED))


def _check_text(field: str | bytes) -> str:
    """Return a text of a request. Raises Refusal if it is not UTF-8.

    A proto2 parser accepts any bytes in a string field, and then returns it as `bytes`.
    """
    if isinstance(field, bytes):
        raise invalid("a text is not UTF-8")
    return field


def _new_request_id() -> bytes:
    return secrets.token_bytes(REQUEST_ID_BYTES)
