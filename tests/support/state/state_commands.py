"""Builds state machine commands with defaults, and applies them without Raft (`Machine`)."""

from collections.abc import Iterable
from itertools import count

from quorate_common.data_format import LATEST_FORMAT
from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state.election import Election
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest, dump, load

SECOND = 1_000_000
HOUR = 3600 * SECOND
NOON = 1_800_000_000 * SECOND
"""When commands are proposed, unless a test says otherwise."""
END = NOON + HOUR
"""When elections end, unless a test says otherwise."""

MEMBERS = ("n1", "n2", "n3")
KEY = b"k" * 32
OTHER_KEY = b"o" * 32

_serial = count(1)


def fresh_id() -> bytes:
    return b"request-%d" % next(_serial)


def set_members(*members: str) -> pb.Command:
    return pb.Command(set_members=pb.SetMembers(members=members))


def register(
    name: str, group: str = "staff", *, key: bytes = KEY, request_id: bytes | None = None
) -> pb.Command:
    command_id = fresh_id() if request_id is None else request_id
    return pb.Command(
        register_voter=pb.RegisterVoter(
            request_id=command_id, name=name, group=group, public_key=key
        )
    )


def unregister(name: str, *, request_id: bytes | None = None) -> pb.Command:
    command_id = fresh_id() if request_id is None else request_id
    return pb.Command(unregister_voter=pb.UnregisterVoter(request_id=command_id, name=name))


def create(  # noqa: PLR0913 - one argument per field
    creator: str,
    name: str = "budget",
    *,
    groups: Iterable[str] = ("staff",),
    choices: Iterable[str] = ("yes", "no"),
    end_us: int = END,
    version: int = 1,
    request_id: bytes | None = None,
) -> pb.Command:
    return pb.Command(
        create_election=pb.CreateElection(
            request_id=fresh_id() if request_id is None else request_id,
            bearer=pb.Bearer(voter_name=creator, key_version=version),
            name=name,
            groups=groups,
            choices=choices,
            end_us=end_us,
        )
    )


def extend(
    creator: str,
    end_us: int,
    *,
    name: str = "budget",
    version: int = 1,
    request_id: bytes | None = None,
) -> pb.Command:
    return pb.Command(
        extend_election=pb.ExtendElection(
            request_id=fresh_id() if request_id is None else request_id,
            bearer=pb.Bearer(voter_name=creator, key_version=version),
            name=name,
            end_us=end_us,
        )
    )


def cast(
    voter: str,
    choice: str = "yes",
    *,
    election: str = "budget",
    version: int = 1,
    request_id: bytes | None = None,
) -> pb.Command:
    return pb.Command(
        cast_ballot=pb.CastBallot(
            request_id=fresh_id() if request_id is None else request_id,
            bearer=pb.Bearer(voter_name=voter, key_version=version),
            election_name=election,
            choice=choice,
        )
    )


def withdraw(
    name: str = "budget", reason: str = "a slip", *, request_id: bytes | None = None
) -> pb.Command:
    command_id = fresh_id() if request_id is None else request_id
    return pb.Command(
        withdraw_election=pb.WithdrawElection(request_id=command_id, name=name, reason=reason)
    )


def set_creators(*groups: str, request_id: bytes | None = None) -> pb.Command:
    command_id = fresh_id() if request_id is None else request_id
    return pb.Command(set_creators=pb.SetCreators(request_id=command_id, groups=groups))


class Machine:
    """The state machine of a three-node cluster. By default, n1 proposes commands at `NOON`."""

    def __init__(self, *, members: tuple[str, ...] = MEMBERS) -> None:
        self.state = Elections()
        assert self.do(set_members(*members)) is Outcome.ACCEPTED

    def batch(
        self,
        *commands: pb.Command,
        at_us: int = NOON,
        by: str = "n1",
        version: int = LATEST_FORMAT,
    ) -> list[Outcome]:
        """Apply commands as one batch, and return their outcomes."""
        batch = pb.Batch(version=version, proposer=by, clock_us=at_us, commands=commands)
        return self.state.apply(batch)

    def do(self, command: pb.Command, *, at_us: int = NOON, by: str = "n1") -> Outcome:
        """Apply one command, and return its outcome."""
        (outcome,) = self.batch(command, at_us=at_us, by=by)
        return outcome

    def given(self, *commands: pb.Command) -> None:
        """Apply the commands that set up a test. Each must be accepted."""
        for command in commands:
            assert self.do(command).is_acceptance

    def read(self, at_us: int, *members: str) -> None:
        """Advance cluster time: these nodes, or all, propose empty batches with this reading."""
        for member in members or MEMBERS:
            assert self.batch(at_us=at_us, by=member) == []

    def restart(self) -> None:
        """Reload the state from a snapshot, and check that its digest is unchanged."""
        before = digest(self.state)
        self.state = load(dump(self.state))
        assert digest(self.state) == before

    def election(self, name: str = "budget") -> Election:
        return self.state.elections[name]

    def is_closed(self, name: str = "budget") -> bool:
        return self.state.is_closed(self.election(name))
