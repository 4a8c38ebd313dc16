"""`quorate.v1.AuthService`: voter login and keys."""

import grpc

from quorate_node.application.voting import Application
from quorate_node.auth.audience import Applicant
from quorate_node.auth.officers import OPERATOR, REGISTRAR
from quorate_node.errors import Refusal, invalid_field
from quorate_node.services.common import (
    Context,
    OfficerAuthorizer,
    call_timeout,
    check_well_formed,
    outcome_table,
    timestamp,
    unary_rpc,
)
from quorate_proto.internal import command_pb2 as commands
from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.electorate import read_request_message
from quorate_proto.v1 import auth_pb2 as pb
from quorate_proto.v1 import auth_pb2_grpc

_KEYS = outcome_table(pb.ReplaceMyKeysOutcome, ACCEPTED="REPLACED")
CLIENT_TOO_OLD = (
    "this code is for one election or meeting, which needs Quorate 0.4 or newer; upgrade Quorate "
    "on this computer, or use the link in your invitation"
)


class AuthService(auth_pb2_grpc.AuthServiceServicer):
    """Challenges and tokens."""

    def __init__(self, application: Application, officers: OfficerAuthorizer) -> None:
        self._application = application
        self._officers = officers

    @unary_rpc
    async def GetChallenge(
        self, request: pb.GetChallengeRequest, context: Context
    ) -> pb.GetChallengeResponse:
        logins = self._application.logins
        typed = request.voter_name
        owner = None
        if request.code_lookup:
            owner = await logins.find_by_code(request.code_lookup, typed, call_timeout(context))
        if owner is None:
            return pb.GetChallengeResponse(challenge=logins.challenge(typed))
        voter, electorate = owner
        if electorate and not request.knows_electorates:
            # Released clients show this code's text at once, and retry on FAILED_PRECONDITION.
            raise Refusal(
                grpc.StatusCode.PERMISSION_DENIED, CLIENT_TOO_OLD, reason="CLIENT_TOO_OLD"
            )
        return pb.GetChallengeResponse(
            challenge=logins.challenge(voter.name),
            voter_name=voter.name,
            display_name=voter.display_name or voter.name,
            electorate=electorate,
            cluster=await self._application.signed_roll.signing_cluster_id(),
        )

    @unary_rpc
    async def Authenticate(
        self, request: pb.AuthenticateRequest, context: Context
    ) -> pb.AuthenticateResponse:
        token, expiry_us = await self._application.logins.log_in(
            request.voter_name,
            request.challenge,
            request.signature,
            call_timeout(context),
            request.electorate,
        )
        return pb.AuthenticateResponse(token=token, expire_time=timestamp(expiry_us))

    @unary_rpc
    async def GetMyEntry(
        self, request: pb.GetMyEntryRequest, context: Context
    ) -> pb.GetMyEntryResponse:
        voter = await self._application.signed_roll.entry(
            request.token, call_timeout(context), request.election
        )
        if voter is None:
            return pb.GetMyEntryResponse(
                cluster=await self._application.signed_roll.signing_cluster_id()
            )
        return pb.GetMyEntryResponse(
            group=voter.group,
            weight=voter.weight,
            number=voter.number,
            key_pairs=voter.pairs,
            login_key=voter.public_key,
            ballot_key=voter.ballot_key,
            cluster=await self._application.signed_roll.signing_cluster_id(),
        )

    @unary_rpc
    async def ReplaceMyKeys(
        self, request: pb.ReplaceMyKeysRequest, context: Context
    ) -> pb.ReplaceMyKeysResponse:
        command = commands.ReplaceKeys(
            number=request.number,
            version=request.version,
            login_key=request.login_key,
            ballot_key=request.ballot_key,
            signatures=request.signatures,
        )
        outcome = await self._application.signed_roll.replace_keys(command, call_timeout(context))
        return pb.ReplaceMyKeysResponse(outcome=_KEYS[check_well_formed(outcome)])

    @unary_rpc
    async def GetReadToken(
        self, request: pb.GetReadTokenRequest, context: Context
    ) -> pb.GetReadTokenResponse:
        """Return a read token. A login or a key is judged alone, whoever relays it."""
        if request.token:
            by = Applicant(bearer=self._application.bearer(request.token))
        elif request.key:
            message = read_request_message(request.name, request.election)
            if not is_signed(request.key, message, request.signature):
                raise invalid_field("signature", "is not that of this request by `key`")
            by = Applicant(key=request.key)
        else:
            by = Applicant(is_officer=self._officers.has_role(context, REGISTRAR, OPERATOR))
        found = await self._application.read_token(
            request.name, request.election, by, call_timeout(context)
        )
        return pb.GetReadTokenResponse(read_token=found)
