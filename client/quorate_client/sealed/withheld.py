"""What a sealed election's withheld ballots mean for its published result."""

from quorate_client.api.voting import VotingApi
from quorate_client.errors import LocalError
from quorate_client.sealed.verify_election import SealedElection
from quorate_client.sealed.voting import SealedVotingApi
from quorate_counting.publishing.publication import Publication
from quorate_counting.rules import Headcount
from quorate_record.formats.tally import Outcome


class WithheldApi(SealedVotingApi, VotingApi):
    """The call that qualifies a sealed election's results."""

    async def get_undecided(self, name: str) -> list[str]:
        """Return the ids of the questions whose published outcome withheld ballots could change.

        They have no decision, whatever the signed result from `get_results` says.
        """
        if not (result := (await self.get_results(name)).result):
            return []
        now = await self.get_election_details(name)
        if not now.election.sealed:
            return []
        sealed = await self.get_sealed_election(name, e=now.election.sealed)
        try:
            counted = Publication.read(name, now.definition, result, committed=True)
        except (ValueError, KeyError) as error:
            raise LocalError(f"{name}: {error}; a newer quorate may know it") from error
        return [question.id for question in apply_withholding(counted, sealed).undecided]


def apply_withholding(publication: Publication, sealed: SealedElection) -> Publication:
    """Return the publication with the ballots that `sealed`, fetched after it, withholds."""
    response = sealed.response
    if response.withheld_ballots:
        withheld = Headcount(response.withheld_ballots, response.withheld_weight)
        return publication.withholding(withheld)
    outcome = Outcome.read(response.outcome)
    if not outcome.withheld:
        return publication
    # Older nodes name only the weights. Each has too few ballots, and none of those was counted.
    most = sealed.definition.min_cast - 1
    heads, weight = most * len(outcome.withheld), most * sum(outcome.withheld)
    for question, result in publication.counted:
        if not publication.definition.is_weighted(question):
            heads = min(heads, publication.voted - result.valid - result.blank)
        elif outcome.voted:
            weight = min(weight, outcome.voted.weight - result.valid - result.blank)
    return publication.withholding(Headcount(heads, weight), at_most=True)
