"""A plaintext vote for a sealed election is rejected and stays out of the log."""

from collections.abc import Callable
from typing import TypeVar, cast

from quorate_node.application.voting import BallotFormCache
from quorate_replication import Elections, EngineStatus, Replica
from support.state.replay import Replay

T = TypeVar("T")


class Reading:
    def __init__(self) -> None:
        replay = Replay()
        for stage in replay.stages():
            if stage == "ready":
                break
        self.name, self._state = replay.definition.title, replay.state
        self.status = EngineStatus(cache_token=self._state.listing_version)

    async def read(self, look: Callable[[Elections], T]) -> T:
        return look(self._state)


async def test_plaintext_vote_for_a_sealed_election_stays_out_of_the_log() -> None:
    reading = Reading()
    documents = BallotFormCache(cast(Replica, reading))
    vote = b"[[0],[[1]]]"
    paper = await documents.get(reading.name)
    assert paper.truncate("Ann", vote) == ("", vote[:1])
    assert "sealed" in paper.vote_problem(vote)
    assert (await documents.get("another")).truncate("Ann", vote) == ("Ann", vote)
