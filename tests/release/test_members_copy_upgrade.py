"""A secret ballot by shares that release 0.7 has finished, through a held upgrade and beyond."""

from datetime import UTC, datetime, timedelta

import pytest

from quorate_client import Client
from quorate_common.data_format import DataFormat
from quorate_record.formats import archive
from release.user import User
from support.nodes.cluster import LocalCluster, eventually
from support.processes.former_program import FormerProgram, why_not
from support.sealed.members_copy import members_copy_of

RELEASE = "10084880"
NOT_ALLOWED = 7
ELECTION = """\
name = "roof"
groups = ["members"]
key_holder = "officer"
weighted = true
small = "accept"
min_class = 1
close_by_hand = true
ends = {ends}

[[questions]]
text = "Shall we mend the roof?"
method = "motion"
"""

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.extended,
    pytest.mark.skipif(bool(why_not(RELEASE)), reason=why_not(RELEASE)),
]


def hold_election(former):
    folder = former.folder
    (folder / "owners.csv").write_text("Name,Weight\nAda,110\nBob,120\nCyd,130\n")
    former.run("roll", "import", "owners.csv", "--group", "members", "--codes", "letters.csv")
    ends = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
    (folder / "roof.toml").write_text(ELECTION.format(ends=ends.isoformat()))
    former.run("election", "announce", "roof.toml", "--yes")
    with Client(folder / "cluster") as client:
        election = client.get_sealed_election("roof", e=client.get_election("roof").sealed)
        for letter in former.table("letters.csv"):
            ballot = folder / f"{letter['name']}.ballot"
            client.seal_vote(election, [[0]], ballot, by=client.voter_by_code(code=letter["code"]))
            assert client.cast_sealed(ballot).is_cast
    for step in ("close", "open", "confirm"):
        former.run("election", step, "roof", "--yes")
    former.fetch_record("roof", archive.FINAL)
    return (folder / "roof.qrecord").read_bytes()


def fetch(user, *options):
    (user.folder / "fetched.qrecord").unlink(missing_ok=True)  # no copy replaces a full record
    user.run("record", "fetch", "roof", "-o", "fetched.qrecord", *options)
    return (user.folder / "fetched.qrecord").read_bytes()


def test_members_get_the_votes_while_the_upgrade_is_held_and_hashes_afterwards(tmp_path):
    release = FormerProgram(tmp_path / "release", RELEASE)
    LocalCluster(tmp_path / "cluster", nodes=1, make=release.make_cluster)
    former = User(tmp_path, release)
    with former.cluster():
        released = hold_election(former)

    today = User(tmp_path)
    today.run("upgrade", "hold", "cluster")
    with today.cluster(), Client(tmp_path / "cluster") as client:
        assert fetch(former) == fetch(today) == released
        assert client.get_roll_head().data_format == DataFormat.V9

        today.run("upgrade", "release", "cluster")
        eventually(lambda: client.get_roll_head().data_format > DataFormat.V9, "format 10 begins")
        assert archive.read(fetch(today)) == members_copy_of(archive.read(released))
        assert fetch(today, "--full") == released
        refusal = former.run("record", "fetch", "roof", status=NOT_ALLOWED)
        assert "upgrade to Quorate 0.8" in refusal.stderr
