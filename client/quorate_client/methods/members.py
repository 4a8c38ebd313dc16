"""What operators do: say who the members of the cluster are."""

from collections.abc import Sequence
from typing import Literal

from quorate_client.fields import arguments
from quorate_client.fields.answers import PutMember, RemovedMember
from quorate_client.fields.outcomes import PutMemberOutcome, RemoveMemberOutcome, told
from quorate_client.methods.calling import Calling
from quorate_proto.v1 import members_pb2 as pb
from quorate_proto.v1.members_pb2 import Member
from quorate_proto.v1.members_pb2_grpc import MemberServiceStub

Purpose = Literal["add", "move", "replace"]
_PURPOSES = {
    "add": pb.PUT_MEMBER_PURPOSE_ADD,
    "move": pb.PUT_MEMBER_PURPOSE_MOVE,
    "replace": pb.PUT_MEMBER_PURPOSE_REPLACE,
}
ATTEMPT_S, PATIENCE_S = 10.0, 4.0
"""A node looks at all members first, and at a new address: nobody else need do that as well."""


class Members(Calling):
    """See `aio.AsyncClient`."""

    async def list_members(self) -> Sequence[Member]:
        """Return who the members are, by name, and which of them count now (operator)."""
        answer = await self._call(attempt_timeout_s=ATTEMPT_S).run(
            self._routes.officers("operator"),
            lambda channel: MemberServiceStub(channel).ListMembers,
            pb.ListMembersRequest(),
            changes=False,
            patience_s=PATIENCE_S,
        )
        return tuple(answer.members)

    async def put_member(  # noqa: PLR0913 - a member has that many addresses
        self,
        name: str,
        purpose: Purpose,
        *,
        client: str = "",
        officer: str = "",
        peer: str = "",
        even_unreachable: bool = False,
    ) -> PutMember:
        """Add a member, move it, or let a new disk take the place of its old one (operator).

        `client`, `officer` and `peer` are where voters, officers and the other members find it,
        host:port each; without one, a member that is moved or replaced keeps the one that it has.
        It is refused if the members can't reach `peer`, unless `even_unreachable`.
        """
        if purpose not in _PURPOSES:
            raise ValueError(f"purpose must be one of {', '.join(_PURPOSES)}, not {purpose!r}")
        member = pb.Member(
            name=arguments.text(name, "name"),
            client_endpoint=client,
            officer_endpoint=officer,
            peer_endpoint=peer,
        )
        call = self._call(attempt_timeout_s=ATTEMPT_S)
        answer = await call.run(
            self._routes.officers("operator"),
            lambda channel: MemberServiceStub(channel).PutMember,
            pb.PutMemberRequest(
                member=member,
                purpose=_PURPOSES[purpose],
                accepted=[pb.RISK_UNREACHABLE] if even_unreachable else [],
                request_id=call.request_id,
            ),
            changes=True,
            patience_s=PATIENCE_S,
        )
        outcome = told(PutMemberOutcome, answer.outcome, call.request_id)
        return PutMember(outcome, answer.members, answer.reason)

    async def remove_member(
        self, name: str, *, even_without_majority: bool = False
    ) -> RemovedMember:
        """Remove a member; its node ends by itself (operator).

        It is refused if no majority of the others answers, unless `even_without_majority`: then no
        ballot is taken until one does.
        """
        call = self._call(attempt_timeout_s=ATTEMPT_S)
        answer = await call.run(
            self._routes.officers("operator"),
            lambda channel: MemberServiceStub(channel).RemoveMember,
            pb.RemoveMemberRequest(
                name=arguments.text(name, "name"),
                accepted=[pb.RISK_NO_MAJORITY] if even_without_majority else [],
                request_id=call.request_id,
            ),
            changes=True,
            patience_s=PATIENCE_S,
        )
        outcome = told(RemoveMemberOutcome, answer.outcome, call.request_id)
        return RemovedMember(outcome, answer.members, answer.reason)
