"""Calls on sets of elections. A set's parts are ordinary elections, with all their calls."""

from hashlib import sha256

from quorate_client import validation
from quorate_client.api.admin import AdminApi
from quorate_client.election_sets import ElectionSet
from quorate_client.errors import LocalError, NotFound
from quorate_client.models import ActionResult
from quorate_client.read_tokens import given_read_token
from quorate_common.data_format import DataFormat
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import GetSetRequest
from quorate_proto.v1.election_pb2_grpc import ElectionServiceStub
from quorate_record.election_sets import SetTerms


class ElectionSetApi(AdminApi):
    """Reads, stores and gives up sets of elections."""

    async def find_set(self, name: str, *, as_officer: bool = False) -> ElectionSet | None:
        """Return the set that has this name, or a part with this name. None if there is none.

        With `as_officer`, the turnout is included even if voters may not see it yet.
        """
        self._check_open()
        request = GetSetRequest(name=validation.text(name, "name"))
        try:
            response = await self._read(
                lambda channel: ElectionServiceStub(channel).GetSet,
                request,
                name,
                as_officer=as_officer or self._is_reading_officer(),
            )
        except (NotFound, LocalError):  # the latter if the nodes are too old
            return None
        election_set = ElectionSet.from_message(response)
        if given_read_token() is None:  # otherwise the tokens are one visitor's alone
            self._read_tokens.update(election_set.read_tokens.items())
        return election_set

    async def put_set(self, name: str, terms: SetTerms) -> ActionResult:
        """Store a set, whose electorates are written and whose parts come next (registrar)."""
        await self._check_format(DataFormat.V9)
        fields = {
            "name": validation.text(name, "name"),
            "terms": to_base64(sha256(terms.written).digest()),
        }
        return await self.submit_action("set", fields, attachment=terms.written)

    async def give_up_set(self, name: str, set_id: bytes) -> ActionResult:
        """Drop a set's unannounced parts, and the set itself if no other is left (registrar)."""
        fields = {"id": to_base64(set_id), "name": validation.text(name, "name")}
        return await self.submit_action("set-give-up", fields)
