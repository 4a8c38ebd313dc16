"""Officers' calls on paper ballots: marking a voter, entering the papers, and finishing."""

from collections.abc import Sequence

from quorate_client import validation
from quorate_client.api.base import Listing
from quorate_client.api.decisions import DecisionsApi
from quorate_client.models import ActionResult
from quorate_common.data_format import DataFormat
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.office_pb2 import ListPaperMarksRequest, PaperMark
from quorate_proto.v1.office_pb2_grpc import OfficeServiceStub
from quorate_record.offline_votes import PaperStack


class PaperApi(DecisionsApi):
    """These need an election, or a meeting's vote, whose definition allows paper."""

    def list_paper_marks(self, election: str) -> Listing[PaperMark]:
        """Return who is marked for a paper ballot, by number (any officer)."""
        name = validation.text(election, "election")

        async def fetch(token: str) -> tuple[Sequence[PaperMark], str]:
            page = await self._query(
                lambda channel: OfficeServiceStub(channel).ListPaperMarks,
                ListPaperMarksRequest(name=name, page_size=1000, page_token=token),
                as_officer=True,
            )
            return page.marks, page.next_page_token

        return Listing(fetch)

    async def is_marked_for_paper(self, election: str, number: int) -> bool:
        """Return whether an entry or a voting card is marked for a paper ballot (any officer)."""
        name = validation.text(election, "election")
        after = str(max(number - 1, 0))
        page = await self._query(
            lambda channel: OfficeServiceStub(channel).ListPaperMarks,
            ListPaperMarksRequest(name=name, page_size=1, page_token=after),  # the number before
            as_officer=True,
        )
        return any(each.number == number for each in page.marks)

    async def mark_paper(
        self, election: str, number: int, *, key: bytes = b"", act_id: bytes | None = None
    ) -> ActionResult:
        """Let an entry or a voting card vote on paper, and no longer online, for good (registrar).

        A sealed election needs a new public ballot `key`, which then casts the paper. Hand out no
        paper unless the outcome is DONE.
        """
        fields = {"number": number} | ({"key": to_base64(key)} if key else {})
        return await self._act_on("paper", election, fields, act_id, DataFormat.V6)

    async def count_papers(
        self, election: str, stack: PaperStack, *, before: int, act_id: bytes | None = None
    ) -> ActionResult:
        """Count papers in an election that is not sealed, after online voting (registrar).

        `before` is the number of papers counted so far, so that none are entered twice. A stack
        counts whole or not at all, and has 64 KiB at most.
        """
        fields = {"before": before, "name": validation.text(election, "election")}
        fields["stack"] = to_base64(stack.digest)
        return await self.submit_action(
            "paper-ballots", fields, attachment=stack.written, act_id=act_id
        )

    async def finish_paper(
        self, election: str, *, marks: int, papers: int, act_id: bytes | None = None
    ) -> ActionResult:
        """Let the count begin, if these are the numbers of marks and papers (registrar)."""
        fields = {"marks": marks, "papers": papers}
        return await self._act_on("paper-done", election, fields, act_id, DataFormat.V6)
