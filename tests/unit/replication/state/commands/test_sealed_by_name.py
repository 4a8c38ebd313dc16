"""Commands that name an election by its name neither change a sealed election nor stop a node."""

import pytest

from quorate_common.data_format import LATEST_FORMAT
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_json
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest
from support.state.replay import Replay


@pytest.fixture(scope="module")
def replay() -> Replay:
    """Return a cluster that holds an open sealed election."""
    replay = Replay()
    for stage in replay.stages():
        if stage == "ready":
            break
    replay.now_us = replay.definition.opens_us
    return replay


def do(replay: Replay, command: pb.Command) -> Outcome:
    batch = pb.Batch(
        version=LATEST_FORMAT, proposer="n1", clock_us=replay.now_us, commands=[command]
    )
    return replay.state.apply(batch)[0]


@pytest.mark.parametrize("vote", [{"vote": b"[[0]]"}, {"choice": "yes"}], ids=["vote", "choice"])
def test_plain_ballot_is_rejected_by_a_sealed_election(
    replay: Replay, vote: dict[str, object]
) -> None:
    voter = next(each for each in replay.state.roll if each.group in replay.definition.groups)
    bearer = pb.Bearer(voter_name=voter.name, key_version=voter.key_version)
    ballot = pb.CastBallot(
        request_id=b"r" * 16,
        bearer=bearer,
        election_name=replay.definition.title,
        **vote,  # type: ignore[arg-type]
    )
    outcome = do(replay, pb.Command(cast_ballot=ballot))
    assert outcome in (Outcome.VOTE_INVALID, Outcome.CHOICE_NOT_FOUND)
    election = replay.state.sealed(replay.e)
    assert election is not None
    assert voter.name not in election.participation


@pytest.mark.parametrize(
    ("what", "output"),
    [
        ("extend", {"ends": 1_900_000_000_000_000}),
        ("close", {}),
        ("publish", {}),
        ("annul", {"reason": "I say so"}),
        ("take-over", {"to": ""}),
    ],
)
def test_action_that_names_a_sealed_election_by_name_is_refused(
    replay: Replay, what: str, output: dict[str, object]
) -> None:
    before = digest(replay.state.freeze())
    named = to_json(output | {"name": replay.definition.title})
    act = pb.Act(id=what.encode().ljust(16), what=what, object=named)
    assert do(replay, pb.Command(act=act)) is Outcome.ACT_REFUSED
    assert digest(replay.state.freeze()) == before


def test_unsigned_call_cannot_withdraw_a_sealed_election(replay: Replay) -> None:
    change = pb.WithdrawElection(request_id=b"w" * 16, name=replay.definition.title, reason="so")
    assert do(replay, pb.Command(withdraw_election=change)) is Outcome.ACT_REFUSED
    assert replay.state.sealed(replay.e) is not None
