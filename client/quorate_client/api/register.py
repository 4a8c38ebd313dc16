"""The register of decisions: roll calls among named voters, numbered by year."""

from collections.abc import Sequence

from quorate_client import validation
from quorate_client.api.base import ClientBase
from quorate_proto.v1.election_pb2 import ListDecisionsRequest, ListDecisionsResponse
from quorate_proto.v1.election_pb2_grpc import ElectionServiceStub


class RegisterApi(ClientBase):
    """Lists the decisions."""

    async def list_decisions(  # noqa: PLR0913 - a page, and its filters
        self,
        *,
        skip: int = 0,
        page_size: int = 100,
        utc_offset_s: int = 0,
        name: str = "",
        year: int = 0,
        search: str = "",
        voters: Sequence[str] = (),
        deleted: bool = False,
    ) -> ListDecisionsResponse:
        """Return up to 200 decisions with their numbers, the latest first (any officer).

        A decision is a roll call among named voters. It is numbered within the year of its
        announcement. `utc_offset_s` is the offset of your time zone at New Year.

        `name`, `year` and `search` narrow the list. A search finds a number such as "2027/3", words
        of the wording or description, and the decisions of up to 5 `voters`, given by login id.
        `deleted` lists only those whose ballots are deleted.
        """
        request = ListDecisionsRequest(
            skip=skip,
            page_size=validation.page_size(page_size),
            utc_offset_s=utc_offset_s,
            name=validation.text(name, "name"),
            year=year,
            search=validation.text(search, "search"),
            voters=validation.texts(voters, "voters"),
            deleted=validation.flag(deleted, "deleted"),
        )
        return await self._query(
            lambda channel: ElectionServiceStub(channel).ListDecisions, request, as_officer=True
        )
