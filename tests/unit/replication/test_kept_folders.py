"""Data folders of earlier versions still open. `support.nodes.keep_folder` makes them."""

import json
import random
from pathlib import Path
from shutil import copytree

import pytest

from quorate_common.data_format import LATEST_FORMAT, DataFormat
from quorate_counting.answers import pack
from quorate_counting.write_ins import list_spellings
from quorate_proto.internal.command_pb2 import Batch
from quorate_replication import Elections, Outcome
from quorate_replication.cluster_config import decode_config
from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.raft.bootstrap import open_storage
from quorate_replication.raft.membership import CONFIG_ENTRY
from quorate_replication.raft.pysyncobj.core import REGULAR
from quorate_replication.runtime import PeerTls, RaftOptions
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.limits import LATEST_US
from quorate_replication.state.snapshot import digest, dump, load
from quorate_replication.storage.check import inspect_folder
from quorate_replication.storage.disk import OsDisk
from quorate_replication.storage.wal import SEGMENT_BYTES
from support.raft.peers import roster_of
from support.state.actions import erase

KEPT = sorted(Path(__file__).with_name("kept").iterdir())
FIRST_SNAPSHOT = 1
"""Its digest was that of a stream of another version."""


@pytest.mark.parametrize("kept", KEPT, ids=lambda path: path.name)
def test_a_folder_of_an_earlier_version_gives_the_same_state(kept: Path, tmp_path: Path) -> None:
    reported = json.loads((kept / "kept.json").read_text())
    member = json.loads((kept / "member.json").read_text())
    disk = OsDisk(Path(copytree(kept, tmp_path / "data")))
    assert inspect_folder(disk).problems == []

    options = RaftOptions(
        cluster_id=member["cluster_id"],
        name=member["name"],
        members=roster_of(("n1", "n2", "n3")),
        bind="127.0.0.1:0",
        data=tmp_path / "data",
        tls=PeerTls(ca=tmp_path, certificate=tmp_path, key=tmp_path),
    )
    opened = open_storage(options, disk, ElectionMachine(), random.Random(1), SEGMENT_BYTES)  # noqa: S311 - not for secrets
    machine, header = opened.machine, opened.store.header()
    assert header is not None
    behind = [entry for entry in opened.wal.log if entry.index > header.index]
    assert behind
    for entry in behind:
        if entry.command[:1] == REGULAR:
            machine.apply(entry.command[1:])
        elif entry.command[:1] == CONFIG_ENTRY:
            machine.apply_config(decode_config(entry.command[1:]))

    assert results_of(machine.state) == reported["results"]
    assert opened.identity.config.names == ("n1", "n2", "n3")
    if member["version"] >= DataFormat.V2:
        assert digest(machine.state).hex() == reported["digest"]
    check_that_everybody_can_be_erased(machine.state)


def results_of(state: Elections) -> dict[str, dict[str, int]]:
    results = {}
    for election in state.in_order():
        box = election.box
        [question] = box.questions(election.name)
        if isinstance(box, ContestBox):
            answers = (pack(question, [at]) for at in range(len(question.choices)))
            tally = [box.profiles[0].get(each.decode("latin-1"), 0) for each in answers]
        else:
            tally = box.tally
        results[election.name] = dict(zip(question.choices, tally, strict=True))
        if question.write_ins:
            profile = {packed.encode("latin-1"): votes for packed, votes in box.profiles[0].items()}
            results[election.name] |= list_spellings(question, profile)
    return results


def check_that_everybody_can_be_erased(state: Elections) -> None:
    voters = list(state.roll)
    voted, results = [each.voted for each in state.in_order()], results_of(state)
    for member in ("n1", "n2", "n3"):
        state.apply(Batch(version=LATEST_FORMAT, proposer=member, clock_us=LATEST_US))
    commands = [erase(voter.name, voter.public_key) for voter in voters]
    outcomes = state.apply(Batch(version=LATEST_FORMAT, commands=commands))
    assert set(outcomes) == {Outcome.ACCEPTED}
    written = b"".join(dump(state))
    assert [voter.name for voter in voters if voter.name.encode() in written] == []
    loaded = load([written])
    assert ([each.voted for each in loaded.in_order()], results_of(loaded)) == (voted, results)
