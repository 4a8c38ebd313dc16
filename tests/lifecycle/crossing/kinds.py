"""The kinds of vote. Each function returns one, drafted and not yet open to its members."""

from functools import partial

from lifecycle.crossing import votes
from lifecycle.crossing.advance import in_advance
from lifecycle.crossing.unopposed import declare_unopposed


def _drafted(make_vote, year, **settings):
    vote = make_vote(year.world.now, year.members, **settings)
    year.draft(vote)
    return vote


def _with_unopposed(make_vote, year, **settings):
    vote = make_vote(year.world.now, year.members, **settings)
    vote.unopposed = "Tove Thorn"
    year.draft(vote)
    declare_unopposed(year, vote)
    return vote


def _runoff_of(make_vote, year, **settings):
    """Hold a first round, and prepare its run-off. That ends in a tie too."""
    first = _drafted(make_vote, year, **settings)
    year.hold(first)
    year.make_final(first)
    return year.prepare_runoff(first, "Ballottage", is_tied=True)


KINDS = {
    "ordinary": partial(_drafted, votes.election, kind="plain", weighted=True),
    "secret": partial(_drafted, votes.election, kind="secret", weighted=True),
    "trustees": partial(_drafted, votes.election, kind="trustees", weighted=False),
    "ordinary-set": partial(_drafted, votes.election_set, kind="plain", weighted=True),
    "secret-set": partial(_drafted, votes.election_set, kind="secret", weighted=False),
    "decision": partial(_drafted, votes.decision),
    "conflict": partial(_drafted, votes.decision_with_conflict),
    "meeting": partial(_drafted, votes.meetings_vote, kind="plain", weighted=True),
    "secret-meeting": partial(_drafted, votes.meetings_vote, kind="secret", weighted=False),
    "advance": partial(in_advance, kind="plain", weighted=True),
    "secret-advance": partial(in_advance, kind="secret", weighted=False),
    "run-off": partial(_runoff_of, votes.election, kind="plain", weighted=True),
    "secret-run-off": partial(_runoff_of, votes.election, kind="secret", weighted=False),
    "district-run-off": partial(_runoff_of, votes.election_set, kind="plain", weighted=False),
    "unopposed": partial(_with_unopposed, votes.election, kind="plain", weighted=True),
    "unopposed-secret": partial(_with_unopposed, votes.election, kind="trustees", weighted=False),
    "unopposed-set": partial(_with_unopposed, votes.election_set, kind="secret", weighted=False),
}
