"""The signed actions that bear on a result: a candidate's withdrawal, and the casting vote."""

from quorate_client import validation
from quorate_client.api.admin import AdminApi
from quorate_client.models import ActionResult


class DecisionsApi(AdminApi):
    """Actions that bear on a result. They work for plain and for sealed elections."""

    async def withdraw_candidate(
        self, election: str, question: str, candidate: str, *, act_id: bytes | None = None
    ) -> ActionResult:
        """Take a candidate out of the count, for good (registrar).

        This works until the election closes. Ballots that name nobody else become void. On the
        others, later preferences move up. `question` is the question's id, and `candidate` is the
        name on the ballot.
        """
        fields = {
            "question": validation.text(question, "question"),
            "withdrawn": validation.text(candidate, "candidate"),
        }
        return await self._act_on_election("withdraw-candidate", election, fields, act_id)

    async def give_casting_vote(
        self, election: str, question: str, *, yes: bool, act_id: bytes | None = None
    ) -> ActionResult:
        """Record the chair's casting vote on a tied motion, once (registrar).

        `question` is the motion's question id. In a sealed election, do this after publishing the
        outcome and before confirming it.
        """
        fields = {
            "vote": "yes" if validation.flag(yes, "yes") else "no",
            "question": validation.text(question, "question"),
        }
        return await self._act_on_election("casting-vote", election, fields, act_id)
