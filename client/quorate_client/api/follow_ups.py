"""Queries about what has become of an election: its removal, and its run-offs."""

from contextlib import suppress

from quorate_client import validation
from quorate_client.api.base import ClientBase
from quorate_client.errors import LocalError, NotFound
from quorate_client.tokens import Credential
from quorate_proto.v1.election_pb2 import (
    GetRemovalRequest,
    GetRoundsRequest,
    GetRoundsResponse,
    Removal,
)
from quorate_proto.v1.election_pb2_grpc import ElectionServiceStub


class FollowUpApi(ClientBase):
    """Read-only calls that nodes before version 0.7 lack. For those, they find nothing."""

    async def get_removal(
        self, name: str = "", *, by: Credential | None = None, code_lookup: bytes = b""
    ) -> Removal | None:
        """Return why an election or a meeting is gone, until its name is used again.

        That is an election that was annulled before its first ballot, or a meeting that was
        deleted before its end. If it was for members only, a member gives their key or token as
        `by`, or the lookup key of their code. Without `name`, that code finds it.
        """
        request = GetRemovalRequest(
            name=validation.text(name, "name"),
            read_token=self._read_token(name),
            code_lookup=code_lookup,
            as_officer=self._is_reading_officer(),
        )
        call = self._new_call()
        if by is not None:
            request.token = await self._get_token(call, by)
        route, _ = self._listing_route()
        with suppress(NotFound, LocalError):  # the latter if the nodes are too old
            response = await call.run(
                route,
                lambda channel: ElectionServiceStub(channel).GetRemoval,
                request,
                mutates=False,
            )
            return response.removal
        return None

    async def get_rounds(self, name: str) -> GetRoundsResponse:
        """Return an election's run-offs as `later`, and the round that it follows as `earlier`.

        Raises NotFound.
        """
        self._check_open()
        try:
            return await self._read(
                lambda channel: ElectionServiceStub(channel).GetRounds,
                GetRoundsRequest(name=validation.text(name, "name")),
                name,
            )
        except LocalError:  # the nodes are too old
            return GetRoundsResponse()
