"""The newest release becomes this version: node by node, under load.

docs/reference/versions.md promises what is tried here.
"""

import random
from collections.abc import Generator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest

from quorate_client import Client
from quorate_common.data_format import LATEST_FORMAT
from support.nodes.ballots import CALLERS, Ballots
from support.nodes.cluster import LocalCluster, eventually
from support.processes.former_program import NEWEST_RELEASE, FormerProgram, why_not

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.extended,
    pytest.mark.skipif(bool(why_not(NEWEST_RELEASE)), reason=why_not(NEWEST_RELEASE)),
]

ANSWERS = 40  # ballots answered before and after each change
SNAPSHOT_ENTRIES = 50  # so low that each version loads and is sent the other's snapshots


class Upgrade:
    """A cluster of the former program, whose nodes are changed one by one while voters vote."""

    def __init__(self, cluster: LocalCluster, former: FormerProgram, ballots: Ballots) -> None:
        self._cluster, self._former, self._ballots = cluster, former, ballots
        self._pool = ThreadPoolExecutor(CALLERS)

    def change(self, name: str, *, back: bool = False) -> None:
        """Stop a node and start the other program on its data; then all states are the same."""
        self._ballots.start(self._pool)
        self._ballots.wait_for_answers(ANSWERS)
        assert self._cluster.stop(name) == 0
        self._ballots.wait_for_answers(ANSWERS)
        self._cluster.start(name, prefix=self._former.prefix if back else ())
        self._cluster.wait_ready()
        self._ballots.wait_for_answers(ANSWERS)
        self._ballots.finish()
        assert self._cluster.same_digest()

    def versions(self) -> list[str]:
        """Return what the nodes run."""
        seen = map(self._cluster.status, self._cluster.names)
        return [status.version for status in seen if status is not None]

    def formats(self) -> set[int]:
        """Return the formats that the nodes have enabled."""
        seen = map(self._cluster.status, self._cluster.names)
        return {status.format for status in seen if status is not None}


@contextmanager
def former_cluster(tmp_path: Path) -> Generator[tuple[LocalCluster, FormerProgram]]:
    former = FormerProgram(tmp_path / "former", NEWEST_RELEASE)
    cluster = LocalCluster(tmp_path / "cluster", lab=True, make=former.make_cluster)
    try:
        for name in cluster.names:
            cluster.start(name, prefix=former.prefix)
        cluster.wait_ready()
        yield cluster, former
    finally:
        for name in list(cluster.processes):
            cluster.kill(name)


def test_a_cluster_is_updated_node_by_node_under_load_and_loses_no_ballot(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("QUORATE_NODE_RAFT__SNAPSHOT_ENTRIES", str(SNAPSHOT_ENTRIES))
    rng = random.Random(1)  # noqa: S311 - not for secrets
    with (
        former_cluster(tmp_path) as (cluster, former),
        Ballots(cluster, rng, elections=200, voting_s=45, pause_s=0.05) as ballots,
    ):
        ballots.prepare()
        upgrade = Upgrade(cluster, former, ballots)
        assert upgrade.versions() == [former.version] * 3

        upgrade.change("n1")
        with Client(cluster.folder) as client:
            eventually(lambda: all(each.counts for each in client.list_members()), "all count")
        upgrade.change("n1", back=True)  # the way back is open
        for name in cluster.names:
            assert upgrade.formats() == {LATEST_FORMAT - 1}
            upgrade.change(name)
        assert former.version not in upgrade.versions()
        eventually(lambda: upgrade.formats() == {LATEST_FORMAT}, "the new format is switched on")
        upgrade.change("n2")

        results = eventually(ballots.all_results, "all elections are closed", 90)
        ballots.cast_again()
        assert results == [ballots.expected()] * 3
        assert ballots.wrong == []
        assert cluster.same_digest()
        assert [n for n in cluster.names if b"fail-stop" in cluster.log(n).read_bytes()] == []

        cluster.stop("n3")
        cluster.start("n3", prefix=former.prefix)
        assert cluster.wait_exit("n3") == 6
        assert f"format {LATEST_FORMAT}" in cluster.log("n3").read_text().splitlines()[-1]

        cluster.start("n3")
        cluster.wait_ready()
        assert cluster.same_digest()
