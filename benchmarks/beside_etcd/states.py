"""Large states, made here, and clusters that begin with them as after `quorate restore`."""

import os
import time
from collections.abc import Generator, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from hashlib import sha256
from pathlib import Path

from quorate_common.data_format import LATEST_FORMAT
from quorate_node.sealed.receipt_key import receipts_dir, save_key
from quorate_node.sealed.signed_log import SignedLog
from quorate_operations.provision import InitialState, provision
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.roll import Add, batch_row
from quorate_replication import Elections
from quorate_replication.cluster_config import ClusterConfig, ClusterMember
from quorate_replication.state.commands.sealed_ballots import stored_ballot
from quorate_replication.state.snapshot import dump
from quorate_replication.storage.disk import OsDisk
from support.nodes.cluster import LocalCluster, eventually
from support.sealed import SealedElection

YEAR_US = 365 * 86_400_000_000
PATIENCE_S = 600.0
INDEX, TERM = 1_000_000, 1
BATCH = 500
FIRST_NUMBER = 10**11  # an import deals numbers of twelve digits


def name_of(number: int) -> str:
    """Return a voter's name."""
    return f"voter {number}"


def plain(voters: int) -> Elections:
    """Return a state in which so many are on the roll, and all have voted once."""
    state, now_us = Elections(), time.time_ns() // 1000
    state.set_cluster_config(ClusterConfig((ClusterMember("maker"),), 1))
    for commands in _history(voters, now_us):
        state.apply(
            pb.Batch(version=LATEST_FORMAT, proposer="maker", clock_us=now_us, commands=commands)
        )
    return state


class Large(SealedElection):
    """A sealed election whose roll is too long for one batch.

    Beside its `voters` there may be `extras`, who only take room: their keys, ballots and
    signatures are random bytes of the true lengths, which are far quicker made.
    """

    def __init__(self, voters: int, extras: int = 0, **changes: object) -> None:
        super().__init__(dict.fromkeys(map(name_of, range(voters)), 1), **changes)
        self.extras = range(FIRST_NUMBER, FIRST_NUMBER + extras)

    def enroll(self) -> None:
        """Put everybody on the signed roll."""
        listed, signed, some = list(self.voters), self.state.signed, os.urandom
        for at in range(0, len(listed), BATCH):
            part = listed[at : at + BATCH]
            self.give(self.roll_batch(*map(self.add, part), names=part))
            self.taken()
        for seq, at in enumerate(range(0, len(self.extras), BATCH), self.seq):
            numbers = self.extras[at : at + BATCH]
            acts = [Add(each, "members", 1, some(32), some(32), some(32)) for each in numbers]
            for act in acts:
                signed.voters.apply(act, name_of(act.number))
            signed.log.append(batch_row([act.write() for act in acts], some(16), seq, some(71)))

    def let_extras_vote(self) -> None:
        """Give each a signature and a ballot."""
        held = self.state.mutable(self.state.elections[self.definition.title])
        length = 64 + self.definition.entry_bytes(0)
        for number in self.extras:
            held.participation[name_of(number)] = os.urandom(length)

    def equip(self, cluster: LocalCluster) -> None:
        """Give the nodes the keys that the definition names, and the memory of all ballots."""
        cast = [stored_ballot(self.state, self.definition.e, number) for number in self.extras]
        for name, key in zip(cluster.names, self.nodes, strict=True):
            save_key(cluster.data(name), key)
            memory = SignedLog(OsDisk(receipts_dir(cluster.data(name))))
            memory.begin(())
            memory.append(filter(None, cast))
            memory.close()


def beginning_with(
    folder: Path, state: Elections, files: Iterable[tuple[str, bytes]] = ()
) -> LocalCluster:
    """Lay out a cluster that has a state, and files beside it."""
    written = b"".join(dump(state))
    beginning = InitialState(INDEX, TERM, sha256(written).digest(), written, tuple(files))
    return LocalCluster(folder, make=lambda at, plan: provision(at, plan, beginning))


@contextmanager
def running(cluster: LocalCluster) -> Generator[None]:
    """Run its nodes, however long they take to read their state."""
    with ExitStack() as stack:
        stack.push(cluster.__exit__)
        for name in cluster.names:
            cluster.start(name)
        for name in cluster.names:
            eventually(partial(cluster.is_ready, name), f"{name} is ready", PATIENCE_S)
        yield


def _history(voters: int, now_us: int) -> Iterator[list[pb.Command]]:
    """Yield how everybody came on the roll, and voted."""
    for first in range(0, voters, 1000):
        yield [
            pb.Command(
                register_voter=pb.RegisterVoter(
                    request_id=os.urandom(16),
                    name=name_of(number),
                    group="staff",
                    public_key=os.urandom(32),
                )
            )
            for number in range(first, min(first + 1000, voters))
        ]
    creator = pb.Bearer(voter_name=name_of(0), key_version=1)
    yield [
        pb.Command(
            create_election=pb.CreateElection(
                request_id=os.urandom(16),
                bearer=creator,
                name="the great one",
                groups=["staff"],
                choices=["Ann", "Ben"],
                end_us=now_us + YEAR_US,
            )
        )
    ]
    for first in range(0, voters, 1000):
        yield [
            pb.Command(
                cast_ballot=pb.CastBallot(
                    request_id=os.urandom(16),
                    bearer=pb.Bearer(voter_name=name_of(number), key_version=1),
                    election_name="the great one",
                    choice="Ann",
                )
            )
            for number in range(first, min(first + 1000, voters))
        ]
