"""A roll that its registrar signs, on real nodes: codes that vote, keys that are nobody else's."""

import json
import signal
import subprocess
import sys
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from quorate_client import (
    CastBallotOutcome,
    Client,
    CreateElectionOutcome,
    ReplaceMyKeysOutcome,
    Unauthenticated,
    VoterKey,
)
from quorate_client.keys import write_key_files
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.unfinished_import import import_warnings
from quorate_proto.signing import merkle
from support.nodes.cluster import LocalCluster

pytestmark = pytest.mark.cluster

MAIN = "import sys; from quorate_cli.main import main; sys.exit(main())"
# A kill from outside could leave a batch on its way, which the nodes would apply at any time.
KILL_AFTER_A_BATCH = """
import os, signal
from quorate_client import AsyncClient

async def put_and_die(*arguments, put=AsyncClient._put_batch):
    await put(*arguments)
    os.kill(os.getpid(), signal.SIGKILL)

AsyncClient._put_batch = put_and_die
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    with LocalCluster(tmp_path_factory.mktemp("roll") / "cluster") as running:
        yield running


def importing(cluster: LocalCluster, folder: Path, prelude: str = "") -> "subprocess.Popen[bytes]":
    """Start `quorate roll import` for the members in a folder."""
    words = ["roll", "import", "members.csv", "--codes", "letters.csv", "--json"]
    command = [sys.executable, "-c", prelude + MAIN, *words, "--cluster", str(cluster.folder)]
    return subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE)


def by_letter(client: Client, folder: Path, name: str) -> VoterKey:
    letter = CodeList(folder / "letters.csv").get(name)
    assert letter is not None
    return client.voter_by_code(name, letter.code)


@pytest.mark.long
def test_a_killed_import_goes_on_and_its_codes_vote(cluster: LocalCluster, tmp_path: Path) -> None:
    names = [f"voter {number}" for number in range(1200)]
    (tmp_path / "members.csv").write_text("name,group\n" + "".join(f"{n},staff\n" for n in names))
    with Client(cluster.folder) as client:
        killed = importing(cluster, tmp_path, KILL_AFTER_A_BATCH)
        assert killed.wait() == -signal.SIGKILL
        numbers = {voter.name: voter.number for voter in client.list_voters(page_size=1000)}
        assert 0 < len(numbers) < len(names)
        assert import_warnings(CodeList(tmp_path / "letters.csv"))
        again = importing(cluster, tmp_path)
        out, _ = again.communicate()
        assert again.returncode == 0
        assert not import_warnings(CodeList(tmp_path / "letters.csv"))
        assert len(json.loads(out)["new"]) == len(names) - len(numbers)
        roll = {voter.name: voter.number for voter in client.list_voters(page_size=1000)}
        assert roll.keys() == set(names)
        assert numbers.items() <= roll.items()
        rows, head = client.get_roll_log(), client.get_roll_head()
        assert (head.rows, head.root) == (len(rows), merkle.root(rows))
        ada, bob = by_letter(client, tmp_path, names[0]), by_letter(client, tmp_path, names[-1])
        end = datetime.now(UTC) + timedelta(hours=1)
        created = client.create_election(
            "lunch", groups=["staff"], choices=["soup"], end_time=end, by=ada
        )
        assert created == CreateElectionOutcome.CREATED
        assert client.cast_ballot("lunch", "soup", by=bob).outcome == CastBallotOutcome.COUNTED

        write_key_files(tmp_path / "mine.pem")
        mine = VoterKey.load(ada.name, tmp_path / "mine.pem")
        for _ in range(2):  # repeated, it is done
            assert client.replace_my_keys(by=ada, new=mine) == ReplaceMyKeysOutcome.REPLACED
        with Client(cluster.folder) as other, pytest.raises(Unauthenticated):
            other.get_my_entry(by=ada)
        assert client.cast_ballot("lunch", "soup", by=mine).outcome == CastBallotOutcome.COUNTED
    cluster.same_digest()
