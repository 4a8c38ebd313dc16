"""Officers are warned before a secret vote reveals a vote, or withholds ballots."""

from dataclasses import replace

import pytest

from quorate_counting.rules import Quorum, Threshold
from quorate_node.application.secrecy import closing_warnings, vote_warnings
from quorate_node.application.validation import find_warnings
from support.fakes.lone_node import LoneReplica
from support.sealed import SealedElection
from support.sealed.secret_vote import SecretVote
from support.state.meeting_state import Hall, motion


def at_format_9(hall):
    """Return a replica without the members' copy, where a chair too chooses for rare weights."""
    replica = LoneReplica(hall)
    replica.data_format = 9
    return replica


@pytest.mark.parametrize(
    ("meeting", "draft", "codes"),
    [
        ("agm", motion(secret=True, weighted=True), ["secrecy-refused"]),
        ("agm", motion([1], secret=True, weighted=True), []),
        ("agm", motion(secret=True), []),
        ("agm", motion(weighted=True), []),
        ("unknown", motion(secret=True, weighted=True), []),
    ],
    ids=["rare weight", "its holder excluded", "by heads", "not secret", "unknown meeting"],
)
async def test_rare_weight_gets_a_warning_only_in_a_secret_weighted_vote(meeting, draft, codes):
    replica = at_format_9(Hall(members=6, weights={1: 5}))
    warnings = await vote_warnings(replica, meeting, draft)
    assert [warning.code for warning in warnings] == codes


async def test_chair_is_warned_of_rare_weights_only_if_the_vote_withholds_them():
    replica = LoneReplica(Hall(members=6, weights={1: 5}))
    draft = motion(secret=True, weighted=True)
    assert await vote_warnings(replica, "agm", draft) == []
    (warning,) = await vote_warnings(replica, "agm", replace(draft, withhold_rare_weights=True))
    assert warning.code == "secrecy-refused"


async def test_meeting_with_tellers_is_warned_of_rare_weights():
    vote = SecretVote(weighted=True)
    (warning,) = await vote_warnings(LoneReplica(vote), "agm", vote.draft)
    assert warning.code == "secrecy-refused"


@pytest.mark.parametrize("by", ["heads", "weight", "both"])
@pytest.mark.parametrize("counts", ["present", "represented", "ballots"])
async def test_vote_by_heads_is_warned_of_only_if_its_secret_ballots_carry_weights(by, counts):
    hall = Hall(members=6, weights={1: 5}, quorum=Quorum(Threshold(1, 2), by, counts))
    carry_weights = counts == "ballots" and by != "heads"
    for count_every_ballot, code in ((False, "refused"), (True, "reveals")):
        draft = replace(motion(secret=True), count_every_ballot=count_every_ballot)
        codes = [warning.code for warning in await vote_warnings(at_format_9(hall), "agm", draft)]
        assert codes == ([f"secrecy-quorum-{code}"] if carry_weights else [])

    ordinary = motion().definition(hall.terms, ends_us=0)
    assert not list(find_warnings(ordinary, ordinary.groups, {1: 5, 5: 1}))


async def test_weight_with_too_few_ballots_gets_a_warning_before_the_close():
    election = SealedElection(
        {"ada": 1, "bob": 1, "cyd": 3, "dan": 3}, trustees=1, small="withhold"
    )
    election.begin()
    replica = LoneReplica(election)
    for name in ("ada", "bob", "cyd"):
        election.cast(name, [0])
    (warning,) = await closing_warnings(replica, election.definition.e, is_open=True)
    assert warning.code == "would-withhold"

    election.cast("dan", [0])
    assert await closing_warnings(replica, election.definition.e, is_open=True) == []
    assert await closing_warnings(replica, bytes(32), is_open=True) == []
