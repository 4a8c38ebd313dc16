"""The signed actions that bear on a result: a candidate's withdrawal, and the casting vote."""

from collections.abc import Mapping

from quorate_client import validation
from quorate_client.api.admin import AdminApi
from quorate_client.api.elections import ElectionQueries
from quorate_client.errors import InvalidRequest, NotDone, NotFound, Unknown
from quorate_client.models import ActionOutcome, ActionResult
from quorate_common.data_format import DataFormat
from quorate_proto.signing.encoding import to_base64


class DecisionsApi(ElectionQueries, AdminApi):
    """Both actions work for plain and sealed elections. `question` is a question's id."""

    async def withdraw_candidate(
        self, election: str, question: str, candidate: str, *, act_id: bytes | None = None
    ) -> ActionResult:
        """Take a candidate out of the count, for good (registrar).

        This works until the election closes. Ballots that name nobody else become void. On the
        others, later preferences move up. `candidate` is the name on the ballot.
        """
        fields = {
            "question": validation.text(question, "question"),
            "withdrawn": validation.text(candidate, "candidate"),
        }
        return await self._act_on("withdraw-candidate", election, fields, act_id)

    async def give_casting_vote(
        self, election: str, question: str, *, yes: bool, act_id: bytes | None = None
    ) -> ActionResult:
        """Record the chair's casting vote on a tied motion, once (registrar).

        In a sealed election, do this after publishing the outcome and before confirming it.
        """
        fields = {"vote": "yes" if validation.flag(yes, "yes") else "no"}
        fields["question"] = validation.text(question, "question")
        return await self._act_on("casting-vote", election, fields, act_id)

    async def _act_on(
        self,
        what: str,
        election: str,
        fields: Mapping[str, object],
        act_id: bytes | None,
        needs: DataFormat = DataFormat.V5,
    ) -> ActionResult:
        """Submit an action on an election. It names a sealed election by its hash."""
        named = {"name": election}
        try:
            if e := (await self._get_election(election, as_officer=True)).election.sealed:
                named = {"election": to_base64(e)}
        except NotFound:  # the outcome says so, of an action without a sealed election's `key`
            fields = {name: value for name, value in fields.items() if name != "key"}
        except NotDone as error:
            if act_id is None:
                raise
            raise Unknown(f"{error}; an earlier attempt may have been applied", act_id) from error
        try:
            result = await self.submit_action(what, {**named, **fields}, act_id=act_id)
        except InvalidRequest:  # an older node's answer
            await self._check_format(needs)
            raise
        if result.outcome is ActionOutcome.ACT_REFUSED:  # an older node's answer, if it is sealed
            await self._check_format(needs)
        return result
