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

MAX_COUNT = 2**31 - 1

_REGISTER = {Outcome.ACCEPTED: 0, Outcome.REPLACED: 1}
_UNREGISTER = {Outcome.ACCEPTED: 0, Outcome.VOTER_NOT_FOUND: 1}
_CREATE = {
    Outcome.ACCEPTED: 0,
    Outcome.INVALID_TOKEN: 1,
    Outcome.GROUPS_OR_CHOICES_MISSING: 2,
}
_CAST = {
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
        return course.Challenge(
            value=self._application.logins.course_challenge(_text(request.name))
        )

    @unary_rpc
    async def Auth(self, request: course.AuthRequest, context: Context) -> course.AuthToken:
        token, _ = await self._application.logins.course_log_in(
            _text(request.name.name), request.response.value, call_timeout(context)
        )
        return course.AuthToken(value=token)

    @unary_rpc
    async def CreateElection(self, request: course.Election, context: Context) -> course.Status:
        command = commands.CreateElection(
            request_id=_own_id(),
            name=_text(request.name),
            groups=map(_text, request.groups),
            choices=map(_text, request.choices),
            end_us=timestamp_us(request.end_date),
        )
        outcome = await self._application.create(
            request.token.value, command, call_timeout(context)
        )
        return course.Status(code=_CREATE.get(outcome, CREATE_UNKNOWN))

    @unary_rpc
    async def CastVote(self, request: course.Vote, context: Context) -> course.Status:
        election = _text(request.election_name)
        choice = _text(request.choice_name)
        ballot = Ballot(request.token.value, _own_id(), election, choice)
        (outcome,) = await self._application.cast((ballot,), call_timeout(context))
        if outcome is Outcome.ELECTION_DELETED:
            outcome = await self._application.rejection_after_deletion(ballot)
        return course.Status(code=_CAST.get(outcome, CAST_OTHER))

    @unary_rpc
    async def GetResult(
        self, request: course.ElectionName, context: Context
    ) -> course.ElectionResult:
        found = await self._application.results.find(_text(request.name), call_timeout(context))
        if found.stage not in (Stage.MISSING, Stage.ANNULLED, Stage.AVAILABLE):
            return course.ElectionResult(status=RESULT_ONGOING)
        view = found.view
        counts = found.counts
        if view is None or found.stage is Stage.ANNULLED or not counts:
            # "Ongoing" would make the client wait forever, and other ballots have no format here.
            return course.ElectionResult(status=RESULT_NO_ELECTION)
        listed = [
            course.VoteCount(choice_name=choice, count=min(count, MAX_COUNT))
            for choice, count in zip(view.choices, counts, strict=True)
        ]
        return course.ElectionResult(status=RESULT_AVAILABLE, counts=listed)

    @unary_rpc
    async def RegisterVoter(self, request: course.Voter, context: Context) -> course.Status:
        self._officers.check(context, REGISTRAR)
        outcome = await self._application.register(
            _own_id(),
            _text(request.name),
            _text(request.group),
            request.public_key,
            call_timeout(context),
            self._officers.signer(context),
        )
        return course.Status(code=_REGISTER.get(outcome, REGISTER_UNDEFINED))

    @unary_rpc
    async def UnregisterVoter(self, request: course.VoterName, context: Context) -> course.Status:
        self._officers.check(context, REGISTRAR)
        outcome = await self._application.unregister(
            _own_id(), _text(request.name), call_timeout(context), self._officers.signer(context)
        )
        return course.Status(code=_UNREGISTER.get(outcome, UNREGISTER_UNDEFINED))


def _text(field: str | bytes) -> str:
    """Return a text of a request. Raises Refusal if it is not UTF-8.

    A proto2 parser lets any bytes in, and the field then is `bytes`, whatever its type says.
    """
    if isinstance(field, bytes):
        raise invalid("a text is not UTF-8")
    return field


def _own_id() -> bytes:
    return secrets.token_bytes(16)
