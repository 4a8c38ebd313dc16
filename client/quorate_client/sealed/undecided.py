"""The call that finds undecided questions. `withheld.py` has the rules."""

from quorate_client.api.elections import ElectionsApi
from quorate_client.errors import LocalError
from quorate_client.sealed.ballots import SealedVotingApi


class WithheldApi(ElectionsApi, SealedVotingApi):
    """The query for questions that missing ballots leave undecided."""

    async def get_undecided(self, name: str) -> list[str]:
        """Return the ids of the questions that have no decision, whatever `get_results` says.

        Their outcome could be changed by withheld ballots, by papers that missed their deadline, by
        ballots that a restore may have lost, or by write-ins that no officer has reviewed.
        """
        results = await self.get_results(name)
        if not results.result:
            return []

        details = await self.get_election_details(name)
        election_hash = details.election.sealed
        takes_write_ins = any(question.write_ins for question in details.definition.questions)
        lacks_ballots = details.election.incomplete or details.election.paper.HasField("missing")
        if not (election_hash or takes_write_ins or lacks_ballots):
            return []
        sealed = None
        if election_hash:
            sealed = await self.get_sealed_election(name, e=election_hash)

        # Every program loads this module, but few need a publication.
        from quorate_client.sealed.withheld import apply_doubts  # noqa: PLC0415
        from quorate_counting.publishing.publication import Publication  # noqa: PLC0415

        try:
            publication = Publication.read(
                name,
                details.definition,
                results.result,
                committed=True,
                write_ins=results.write_ins,
            )
        except (ValueError, KeyError) as error:
            raise LocalError(f"{name}: {error}; a newer quorate may know it") from error
        return [question.id for question in apply_doubts(publication, details, sealed).undecided]
