"""Adds to a published result the ballots that it lacks: withheld, uncounted and lost ones.

A sealed election withholds the ballots of a weight that too few voters used, since counting them
would reveal their votes. A question is undecided if the missing ballots could change its outcome.
"""

from dataclasses import replace

from quorate_client.models import ElectionDetails
from quorate_client.sealed.verify_election import SealedElection
from quorate_counting.doubts import Doubts
from quorate_counting.publishing.publication import Publication
from quorate_counting.rules import Headcount


def apply_doubts(
    publication: Publication, details: ElectionDetails, sealed: SealedElection | None
) -> Publication:
    """Return the publication with its withheld ballots, uncounted papers and lost ballots.

    Fetch `details` and `sealed` after the publication's result, so that they are not older.
    """
    # `missing` is about the voters who are marked for paper, and whose paper was not entered.
    missing = details.election.paper.missing
    doubts = replace(
        _count_withheld(publication, sealed) if sealed else Doubts(),
        papers=details.missing_papers,
        papers_at_most=details.definition.uses_weights and not missing.weight,
        is_paper_done=missing.confirmed,
        lost=details.lost_ballots,
    )
    return publication.doubting(doubts)


def _count_withheld(publication: Publication, sealed: SealedElection) -> Doubts:
    """Return the number and weight of the withheld ballots, or upper bounds for them."""
    from quorate_record.formats.tally import Outcome  # noqa: PLC0415 - plain results never need it

    response = sealed.response
    if response.withheld_ballots:
        return Doubts(withheld=Headcount(response.withheld_ballots, response.withheld_weight))
    outcome = Outcome.read(response.outcome)
    if not outcome.withheld:
        return Doubts()

    # An early format's deletion kept only the withheld weights. Each has under `min_cast` ballots.
    max_ballots_per_weight = sealed.definition.min_cast - 1
    max_ballots = max_ballots_per_weight * len(outcome.withheld)
    max_weight = max_ballots_per_weight * sum(outcome.withheld)
    # No withheld ballot was counted, so the turnout minus the counted ballots is a bound too.
    for question, result in publication.counted:
        counted = result.valid + result.blank
        if not publication.definition.is_weighted(question):
            max_ballots = min(max_ballots, publication.voted - counted)
        elif outcome.voted:
            max_weight = min(max_weight, outcome.voted.weight - counted)
    return Doubts(withheld=Headcount(max_ballots, max_weight), withheld_at_most=True)
