"""The relay, which passes signed files between an officer and the trustees."""

from collections.abc import Sequence

from quorate_client import validation
from quorate_client.api.base import ClientBase
from quorate_client.profile import OFFICER_ROLES
from quorate_proto.v1 import relay_pb2 as pb
from quorate_proto.v1.relay_pb2_grpc import RelayServiceStub


class RelayApi(ClientBase):
    """The relay's calls, which are safe to repeat. See also `quorate_office.relay.officer`."""

    async def put_relay(  # noqa: PLR0913 - one for each field
        self,
        election_id: bytes,
        tokens: Sequence[str],
        *,
        draft: bytes = b"",
        definition: bytes = b"",
        accepts: bytes = b"",
        closed: bool = False,
    ) -> None:
        """Create or change an election's relay (registrar). With no `tokens`, delete it.

        `tokens` are the secrets of the trustees' links, in the draft's order. Only their hashes are
        sent. `closed` ends the exchange, and deletes the trustees' files.
        """
        from quorate_record.trustees import relay_link  # noqa: PLC0415 - few programs need it

        request = pb.PutRelayRequest(
            election_id=election_id,
            links=[relay_link.link_hash(validation.text(token, "tokens")) for token in tokens],
            draft=draft,
            definition=definition,
            accepts=accepts,
            closed=closed,
        )
        await self._new_call().run(
            self._routes.officers("registrar"),
            lambda channel: RelayServiceStub(channel).PutRelay,
            request,
            mutates=True,
        )

    async def get_relay(self, token: str) -> pb.GetRelayResponse:
        """Return the unverified files in the relay of a trustee's token. Raises NotFound."""
        return await self._new_call().run(
            self._routes.most_privileged(OFFICER_ROLES),
            lambda channel: RelayServiceStub(channel).GetRelay,
            pb.GetRelayRequest(token=validation.text(token, "token")),
            mutates=False,
        )

    async def put_relay_file(self, token: str, content: bytes) -> bool:
        """Send a trustee's file. Raises NotFound for an unknown token, and InvalidRequest.

        Returns false if the trustee has sent other keys before, or the relay is closed.
        """
        from quorate_record.trustees import relay_link  # noqa: PLC0415 - few programs need it

        if not 0 < len(content) <= relay_link.MAX_FILE_BYTES:
            raise ValueError(f"content must have 1 to {relay_link.MAX_FILE_BYTES} bytes")
        response = await self._new_call().run(
            self._routes.most_privileged(OFFICER_ROLES),
            lambda channel: RelayServiceStub(channel).PutRelayFile,
            pb.PutRelayFileRequest(token=validation.text(token, "token"), content=content),
            mutates=True,
        )
        return not response.conflict
