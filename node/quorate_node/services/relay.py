"""`quorate.v1.RelayService`: the files that an officer and trustees pass to each other."""

from quorate_node.application.relay import RelayApplication
from quorate_node.auth.officers import REGISTRAR
from quorate_node.services.common import Context, OfficerAuthorizer, call_timeout, unary_rpc
from quorate_proto.internal import command_pb2 as commands
from quorate_proto.v1 import relay_pb2 as pb
from quorate_proto.v1 import relay_pb2_grpc


class RelayService(relay_pb2_grpc.RelayServiceServicer):
    """Serves registrars, and the holders of trustees' links."""

    def __init__(self, relay: RelayApplication, officers: OfficerAuthorizer) -> None:
        self._relay = relay
        self._officers = officers

    @unary_rpc
    async def PutRelay(self, request: pb.PutRelayRequest, context: Context) -> pb.PutRelayResponse:
        """Store the links and the officer's files."""
        self._officers.check(context, REGISTRAR)
        command = commands.PutRelay(
            election_id=request.election_id,
            links=request.links,
            draft=request.draft,
            definition=request.definition,
            accepts=request.accepts,
            closed=request.closed,
        )
        await self._relay.put(command, call_timeout(context))
        return pb.PutRelayResponse()

    @unary_rpc
    async def GetRelay(self, request: pb.GetRelayRequest, context: Context) -> pb.GetRelayResponse:
        """Return everything in a link's relay."""
        relay, trustee = await self._relay.get(request.token, call_timeout(context))
        return pb.GetRelayResponse(
            trustee=trustee,
            draft=relay.draft,
            definition=relay.definition,
            accepts=relay.accepts,
            files=[
                pb.RelayedFile(trustee=sender, name=name, content=content)
                for (sender, name), content in sorted(relay.files.items())
            ],
            links=relay.links,
            closed=relay.closed,
            read_token=await self._relay.get_read_token(relay),
        )

    @unary_rpc
    async def PutRelayFile(
        self, request: pb.PutRelayFileRequest, context: Context
    ) -> pb.PutRelayFileResponse:
        """Store a trustee's file."""
        stored = await self._relay.put_file(request.token, request.content, call_timeout(context))
        return pb.PutRelayFileResponse(conflict=not stored)
