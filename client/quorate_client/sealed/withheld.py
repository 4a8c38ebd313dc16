"""The withheld and uncounted ballots that a published result lacks, as the nodes report them."""

from dataclasses import replace

from quorate_client.api.voting import VotingApi
from quorate_client.errors import LocalError
from quorate_client.models import ElectionDetails
from quorate_client.sealed.ballots import SealedVotingApi
from quorate_client.sealed.verify_election import SealedElection
from quorate_counting.doubts import Doubts
from quorate_counting.publishing.publication import Publication
from quorate_counting.rules import Headcount
from quorate_record.formats.tally import Outcome


class WithheldApi(SealedVotingApi, VotingApi):
    """The call that qualifies an election's results."""

    async def get_undecided(self, name: str) -> list[str]:
        """Return the ids of the questions that have no decision, whatever `get_results` says.

        Withheld ballots could change their outcome, or papers that missed their deadline.
        """
        if not (result := (await self.get_results(name)).result):
            return []
        now = await self.get_election_details(name)
        e = now.election.sealed
        if not (e or now.election.paper.HasField("missing")):
            return []
        sealed = await self.get_sealed_election(name, e=e) if e else None
        try:
            counted = Publication.read(name, now.definition, result, committed=True)
        except (ValueError, KeyError) as error:
            raise LocalError(f"{name}: {error}; a newer quorate may know it") from error
        return [question.id for question in apply_doubts(counted, now, sealed).undecided]


def apply_doubts(
    publication: Publication, now: ElectionDetails, sealed: SealedElection | None
) -> Publication:
    """Return the publication with the ballots that it lacks. Fetch the other two after it."""
    missing = now.election.paper.missing
    doubts = replace(
        _withheld(publication, sealed) if sealed else Doubts(),
        papers=now.missing_papers,
        papers_at_most=now.definition.uses_weights and not missing.weight,
        is_paper_done=missing.confirmed,
    )
    return publication.doubting(doubts)


def apply_withholding(publication: Publication, sealed: SealedElection) -> Publication:
    """Return the publication with the ballots that `sealed`, fetched after it, withholds."""
    return publication.doubting(_withheld(publication, sealed))


def _withheld(publication: Publication, sealed: SealedElection) -> Doubts:
    response = sealed.response
    if response.withheld_ballots:
        return Doubts(withheld=Headcount(response.withheld_ballots, response.withheld_weight))
    outcome = Outcome.read(response.outcome)
    if not outcome.withheld:
        return Doubts()
    # Older nodes name only the weights. Each has too few ballots, and none of those was counted.
    most = sealed.definition.min_cast - 1
    heads = most * len(outcome.withheld)
    weight = most * sum(outcome.withheld)
    for question, result in publication.counted:
        if not publication.definition.is_weighted(question):
            heads = min(heads, publication.voted - result.valid - result.blank)
        elif outcome.voted:
            weight = min(weight, outcome.voted.weight - result.valid - result.blank)
    return Doubts(withheld=Headcount(heads, weight), withheld_at_most=True)
