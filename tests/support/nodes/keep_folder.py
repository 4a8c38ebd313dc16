r"""Saves a node's data folder as one commit writes it, for `test_kept_folders.py` to read.

Before you raise the data format, save a folder of the current format:

    PYTHONPATH=tests .venv/bin/python -m support.nodes.keep_folder COMMIT \
        tests/unit/replication/kept/NAME
"""

import json
import os
import sys
import tempfile
from pathlib import Path
from shutil import copyfile

from conformance.course_client import CourseClient, Student
from quorate_client import ActionOutcome, CastBallotOutcome, Client
from quorate_common.data_format import DataFormat
from quorate_office import sharing
from quorate_office.elections import corrections
from quorate_office.roll.members import remove_members
from quorate_office.votes.lookup import look_up
from support.clubs.districts import Union
from support.clubs.electorates import (
    PLAIN,
    USUAL,
    announce,
    announce_file,
    codes_of,
    import_members,
    write_election,
)
from support.nodes.cluster import LocalCluster, eventually
from support.processes.former_program import FormerProgram
from support.samples.documents import pdf

VOTERS = 5
CHOICES = ("yes", "no")
END_S = 4_102_444_800  # 2100
SNAPSHOT_ENTRIES = 12  # low enough that the folder has a snapshot, with log entries after it


def vote(cluster: LocalCluster) -> dict[str, dict[str, int]]:
    """Hold two elections, by the course's contract, which never changes; return their results."""
    results: dict[str, dict[str, int]] = {}
    with CourseClient(*cluster.endpoints.values()) as client:
        students = [Student(f"voter {number}") for number in range(VOTERS)]
        assert {client.register(student) for student in students} == {0}
        tokens = [client.login(student) for student in students]
        for number, name in enumerate(("budget", "選挙")):
            assert client.create(tokens[0], name, ["students"], CHOICES, END_S) == 0
            # "no" gets two votes in the first election, and three in the second.
            no_votes = 2 + number
            cast = ["no"] * no_votes + ["yes"] * (VOTERS - no_votes)
            statuses = [
                client.vote(token, name, choice) for token, choice in zip(tokens, cast, strict=True)
            ]
            assert statuses == [0] * VOTERS
            results[name] = {choice: cast.count(choice) for choice in CHOICES}
    return results


def use_office(cluster: LocalCluster, office: Path) -> dict[str, dict[str, int]]:
    """Share an office, and hold an election with an electorate and corrections. Needs format 6."""
    office.mkdir()
    eventually(lambda: cluster.status("n1").format >= DataFormat.V6, "it is enabled")
    sharing.share(office, cluster.folder)
    with Client(cluster.folder) as client:
        members = import_members(client, office, ("Ada Adler", "Ben Berg", "Cyn Cole"))
        codes = announce(client, office, "chair")
        corrections.replace_code(client, members, look_up(client, "chair"), "Ben Berg")
        corrections.post_notice(client, look_up(client, "chair"), "Ben is spelt Benn.")
        cast = client.cast_vote("chair", [[0]], by=client.voter_by_code(code=codes["Ada Adler"]))
        assert cast.outcome == CastBallotOutcome.COUNTED
        corrections.record_dispute(client, members, look_up(client, "chair"), "Ada Adler")
        results = {"chair": {"Ann": 1, "Ben": 0}}
        if cluster.status("n1").format >= DataFormat.V9:
            results |= write_in(client, office)
            results |= hold_set(client, office)
            add_remark(client)
        if cluster.status("n1").format >= DataFormat.V10:
            attach_document(client)
        remove_members(client, codes)  # so that they can be erased
    return results


def write_in(client: Client, office: Path) -> dict[str, dict[str, int]]:
    """Give a written name two cumulative votes, where nobody was nominated. Needs format 9."""
    file = write_election(office, "jury", PLAIN, USUAL, "members")
    newer_kind = 'method = "cumulative"\nseats = 2\nwrite_ins = true'
    file.write_text(file.read_text().replace('choices = ["Ann", "Ben"]', newer_kind))
    announce_file(client, file)
    voter = client.voter_by_code(code=codes_of(client, office, "jury")["Ada Adler"])
    assert client.cast_vote("jury", [[["Zoë", 2]]], by=voter).outcome == CastBallotOutcome.COUNTED
    return {"jury": {"Zoë": 2}}


def hold_set(client: Client, office: Path) -> dict[str, dict[str, int]]:
    """Announce a set of elections, in which one member casts both ballots. Needs format 9."""
    union = Union(client, office)
    members = {"North": ["Nora Nord"], "South": ["Suse Sud"]}
    union.enroll(members)
    common, north, south = union.announce("congress")
    union.vote_everywhere("congress", members["North"])
    remove_members(client, [*members["North"], *members["South"]])
    return {common: {"Ann": 1, "Ben": 0}, north: {"Nia": 1, "Ned": 0}, south: {"Sal": 0, "Sam": 0}}


def add_remark(client: Client) -> None:
    """Close the election "chair", and add a remark to its result. Needs format 9."""
    assert client.close_election("chair").outcome == ActionOutcome.DONE
    eventually(
        lambda: client.add_remark("chair", "Ann has declined.").outcome == ActionOutcome.DONE,
        "it is counted",
    )


def attach_document(client: Client) -> None:
    """Attach a file to the election "jury". Needs format 10."""
    assert client.attach_document("jury", "rules.pdf", pdf("Rules")).outcome == ActionOutcome.DONE


def keep(commit: str, target: Path) -> None:
    """Run a cluster of that commit, stop a follower, and copy its data folder to `target`."""
    os.environ["QUORATE_NODE_RAFT__SNAPSHOT_ENTRIES"] = str(SNAPSHOT_ENTRIES)
    with tempfile.TemporaryDirectory() as scratch:
        former = FormerProgram(Path(scratch) / "former", commit)
        cluster = LocalCluster(Path(scratch) / "cluster", lab=True, make=former.make_cluster)
        try:
            for name in cluster.names:
                cluster.start(name, prefix=former.prefix)
            cluster.wait_ready()
            results = vote(cluster)
            if cluster.status("n1").reads_format >= DataFormat.V6:
                results |= use_office(cluster, Path(scratch) / "office")
            digest = cluster.same_digest().hex()
            follower = next(name for name in cluster.names if name != cluster.leader())
            assert cluster.stop(follower) == 0
        finally:
            for name in list(cluster.processes):
                cluster.kill(name)
        target.mkdir(parents=True)
        for path in cluster.data(follower).iterdir():
            if path.is_file() and path.name != "lock":
                copyfile(path, target / path.name)
    expected = {"commit": commit, "digest": digest, "results": results}
    (target / "kept.json").write_text(json.dumps(expected, indent=2) + "\n")


if __name__ == "__main__":
    keep(sys.argv[1], Path(sys.argv[2]))
