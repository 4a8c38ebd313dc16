"""`quorate.v1.AuthService`: voter login and keys."""

from quorate_node.application.voting import Application
from quorate_node.services.common import (
    Context,
    call_timeout,
    check_well_formed,
    outcome_table,
    timestamp,
    unary_rpc,
)
from quorate_proto.internal import command_pb2 as commands
from quorate_proto.v1 import auth_pb2 as pb
from quorate_proto.v1 import auth_pb2_grpc

_KEYS = outcome_table(pb.ReplaceMyKeysOutcome, ACCEPTED="REPLACED")


class AuthService(auth_pb2_grpc.AuthServiceServicer):
    """Challenges and tokens."""

    def __init__(self, application: Application) -> None:
        self._application = application

    @unary_rpc
    async def GetChallenge(
        self, request: pb.GetChallengeRequest, context: Context
    ) -> pb.GetChallengeResponse:
        logins, typed = self._application.logins, request.voter_name
        voter = None
        if request.code_lookup:
            voter = await logins.find_by_code(request.code_lookup, typed, call_timeout(context))
        if voter is None:
            return pb.GetChallengeResponse(challenge=logins.challenge(typed))
        return pb.GetChallengeResponse(
            challenge=logins.challenge(voter.name),
            voter_name=voter.name,
            display_name=voter.display_name or voter.name,
            cluster=await self._application.signed_roll.signing_cluster_id(),
        )

    @unary_rpc
    async def Authenticate(
        self, request: pb.AuthenticateRequest, context: Context
    ) -> pb.AuthenticateResponse:
        token, expiry_us = await self._application.logins.log_in(
            request.voter_name, request.challenge, request.signature, call_timeout(context)
        )
        return pb.AuthenticateResponse(token=token, expire_time=timestamp(expiry_us))

    @unary_rpc
    async def GetMyEntry(
        self, request: pb.GetMyEntryRequest, context: Context
    ) -> pb.GetMyEntryResponse:
        voter = await self._application.signed_roll.entry(request.token, call_timeout(context))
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
