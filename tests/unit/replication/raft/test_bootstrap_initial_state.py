"""A new cluster that begins with another one's state: the same on every member, after any crash."""

import json
from collections.abc import Iterator
from hashlib import sha256
from pathlib import Path
from random import Random

import pytest

from quorate_replication.errors import EngineStartError
from quorate_replication.machine_adapter import ElectionMachine
from quorate_replication.raft.bootstrap import OpenedStorage, open_storage
from quorate_replication.runtime import PeerTls, RaftOptions
from quorate_replication.state.machine import Elections
from quorate_replication.state.snapshot import digest, dump
from quorate_replication.storage.data_dir import BOOTSTRAP_MARKER
from support.disks.crashing_disk import Crash, CrashingDisk, Inode
from support.raft.peers import roster_of
from support.state import state_commands
from support.state.state_commands import MEMBERS, NOON, cast, create, register

CLUSTER = "c" * 32
INDEX, TERM = 4711, 7
SEEDS = range(3)


@pytest.fixture(scope="module")
def old() -> Elections:
    """The state of a cluster whose members' clocks are known."""
    machine = state_commands.Machine()
    machine.given(register("ann"), create("ann"), cast("ann"))
    machine.read(NOON)
    return machine.state


def name_of(state: bytes) -> str:
    return f"beginning-{INDEX}-{TERM}-{sha256(state).hexdigest()}"


def new_folder(state: bytes, *, name: str = "n1") -> CrashingDisk:
    """Return a data folder as `quorate restore` lays it out."""
    disk = CrashingDisk()
    marker = {
        "cluster_id": CLUSTER,
        "name": name,
        "members": MEMBERS,
        "begins_with": name_of(state),
    }
    for file, content in {
        BOOTSTRAP_MARKER: json.dumps(marker).encode(),
        name_of(state): state,
    }.items():
        disk.files[file] = Inode(bytearray(content), len(content))
    disk.sync_folder()
    return disk.without_faults()


def opened(disk: CrashingDisk, *, name: str = "n1") -> OpenedStorage:
    nowhere = Path("nowhere")
    options = RaftOptions(
        CLUSTER,
        name,
        roster_of(MEMBERS),
        "localhost:1",
        nowhere,
        PeerTls(nowhere, nowhere, nowhere),
    )
    return open_storage(options, disk, ElectionMachine(), Random(1), 1 << 20)  # noqa: S311 - not for secrets


def test_every_member_begins_with_the_same_state_at_the_same_entry(old: Elections) -> None:
    stream = b"".join(dump(old))
    members = [opened(new_folder(stream, name=name), name=name) for name in MEMBERS]
    assert len({digest(member.machine.state) for member in members}) == 1
    for member in members:
        assert [(entry.index, entry.term) for entry in member.wal.log] == [(INDEX, TERM)]
        assert member.wal.term >= TERM, "the next leader's entries would be of an older term"


def test_the_old_clusters_clocks_and_members_are_forgotten_but_not_its_time(old: Elections) -> None:
    state = opened(new_folder(b"".join(dump(old)))).machine.state
    assert (state.cluster_config, state.clock.members, state.clock.readings) == (None, (), {})
    assert state.clock.now_us == old.clock.now_us == NOON
    assert state.elections["budget"].participation["ann"]
    assert state.roll.get("ann") is not None


@pytest.mark.long
def test_a_crash_at_any_moment_of_the_first_start_loses_nothing(old: Elections) -> None:
    stream = b"".join(dump(old))
    expected = digest(opened(new_folder(stream)).machine.state)
    for what, disk in crashes(stream):
        again = opened(disk)
        assert digest(again.machine.state) == expected, what
        assert again.wal.log[0].index == INDEX, what
        assert name_of(stream) not in disk.names(), what


def crashes(stream: bytes) -> Iterator[tuple[str, CrashingDisk]]:
    at = 0
    while True:
        disk = new_folder(stream)
        disk.crash_at = at
        try:
            opened(disk)
        except Crash:
            yield f"kill at {at}", disk.after_kill()
            for seed in SEEDS:
                rng = Random(seed)  # noqa: S311 - to be repeated
                yield f"power cut at {at}, seed {seed}", disk.after_power_cut(rng)
        else:
            assert at > 10, "it crashed nowhere"
            return
        at += 1


def test_a_missing_initial_state_file_refuses_the_start(old: Elections) -> None:
    disk = new_folder(b"".join(dump(old)))
    disk.remove(name_of(b"".join(dump(old))))
    with pytest.raises(EngineStartError, match="is missing, the state that this cluster begins"):
        opened(disk)
    assert disk.names() == [BOOTSTRAP_MARKER], (
        "the next start would take the folder for one that is used"
    )


def test_a_damaged_initial_state_file_is_refused(old: Elections) -> None:
    stream = b"".join(dump(old))
    disk = new_folder(stream)
    disk.files[name_of(stream)].data[-1] ^= 1
    with pytest.raises(EngineStartError):
        opened(disk)
    disk.files[name_of(stream)].data[-1] ^= 1  # brought once more
    assert opened(disk).wal.log[0].index == INDEX


def test_a_valid_state_with_another_digest_than_its_name_is_refused(old: Elections) -> None:
    stream = b"".join(dump(old))
    other = b"".join(dump(Elections()))
    disk = new_folder(stream)
    disk.files[name_of(stream)] = Inode(bytearray(other), len(other))
    with pytest.raises(EngineStartError, match="is damaged: copy this node's whole folder"):
        opened(disk)
