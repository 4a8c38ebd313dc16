"""The cluster configuration: members, their addresses, who votes, and the data format.

Rule 1: configurations are numbered, and each differs from the previous one by at most one voter. So
consecutive majorities overlap (Ongaro's dissertation, 4.1). Every voter was a learner first.
Rule 2: the format never decreases.
"""

import re
from collections.abc import Iterable
from dataclasses import asdict, dataclass, replace

from google.protobuf.message import DecodeError

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb

MAX_MEMBERS = 15
MAX_ADDRESS_BYTES = 255
_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?", re.ASCII)  # one DNS label


@dataclass(frozen=True, slots=True)
class ClusterMember:
    """One member. Addresses are host:port, or empty if unknown or unused.

    The field names are stored in `member.json`.
    """

    name: str
    peer: str = ""
    """The address for the other members."""
    client: str = ""
    """The address for clients."""
    officer: str = ""
    """The address for officers."""
    votes: bool = True
    """False for a learner, which receives the log but is in no quorum."""
    since: int = 0
    """The number of the configuration that added it. A disk of this name that has not seen that
    configuration belongs to a member that was removed earlier.
    """

    def with_defaults(self, other: "ClusterMember") -> "ClusterMember":
        """Return this member, with its missing addresses taken from `other`."""
        return replace(
            self,
            peer=self.peer or other.peer,
            client=self.client or other.client,
            officer=self.officer or other.officer,
        )


@dataclass(frozen=True, slots=True)
class ClusterConfig:
    """A cluster configuration, with its members sorted by name."""

    members: tuple[ClusterMember, ...] = ()
    number: int = 0
    """0 for the initial configuration, which comes from the settings."""
    format: int = DataFormat.V2
    """The newest data format that may be written."""

    @property
    def names(self) -> tuple[str, ...]:
        """The names of all members."""
        return tuple(member.name for member in self.members)

    @property
    def voters(self) -> tuple[str, ...]:
        """The names of the voting members."""
        return tuple(member.name for member in self.members if member.votes)

    def get(self, name: str) -> ClusterMember | None:
        """Return the member of that name, if any."""
        return next((member for member in self.members if member.name == name), None)

    def with_member(self, member: ClusterMember) -> "ClusterConfig":
        """Return the next configuration, with this member added as a learner or updated."""
        if self.get(member.name) is None:
            member = replace(member, votes=False, since=self.number + 1)
        others = [other for other in self.members if other.name != member.name]
        return self._next_with([*others, member])

    def without(self, name: str) -> "ClusterConfig":
        """Return the next configuration, without that member."""
        return self._next_with(member for member in self.members if member.name != name)

    def with_format(self, newer: int) -> "ClusterConfig":
        """Return the next configuration, with a newer format."""
        return replace(self._next_with(self.members), format=newer)

    def _next_with(self, members: Iterable[ClusterMember]) -> "ClusterConfig":
        in_order = tuple(sorted(members, key=lambda member: member.name))
        return replace(self, members=in_order, number=self.number + 1)

    def can_follow(self, previous: "ClusterConfig") -> bool:
        """Return whether this may directly follow `previous` (rules 1 and 2)."""
        changed_voters = set(self.voters) ^ set(previous.voters)
        return (
            self.number == previous.number + 1
            and self.format >= previous.format
            and len(changed_voters) <= 1
            and changed_voters <= set(previous.names)  # a new voter was a learner first
            and self.find_problem() is None
        )

    def find_problem(self) -> str | None:
        """Return why the configuration is invalid, or None."""
        names = self.names
        if list(names) != sorted(set(names)):
            return "two members have the same name, or they are not in order"
        if not 1 <= len(names) <= MAX_MEMBERS or not self.voters:
            return f"a cluster has 1 to {MAX_MEMBERS} members, and one who votes"
        if any(not _NAME.fullmatch(name) for name in names):
            return "a member's name is no host name's part: letters, digits and hyphens"
        for member in self.members:
            addresses = (member.peer, member.client, member.officer)
            if any(len(address.encode()) > MAX_ADDRESS_BYTES for address in addresses):
                return f"an address is longer than {MAX_ADDRESS_BYTES} bytes"
        return None

    def encode(self) -> bytes:
        """Return the bytes stored in log entries and snapshots."""
        members = [pb.Seat(**asdict(member)) for member in self.members]
        message = pb.Roster(number=self.number, format=self.format, seats=members)
        return message.SerializeToString(deterministic=True)


EMPTY_CONFIG = ClusterConfig()


def decode_config(data: bytes) -> ClusterConfig:
    """Decode a configuration. Raises ValueError if it is invalid."""
    try:
        message = pb.Roster.FromString(data)
    except DecodeError:
        raise ValueError("no cluster configuration: it does not decode") from None

    members = tuple(
        ClusterMember(seat.name, seat.peer, seat.client, seat.officer, seat.votes, seat.since)
        for seat in message.seats
    )
    config = ClusterConfig(members, message.number, message.format)
    problem = config.find_problem()
    if problem is not None:
        raise ValueError(f"no cluster configuration: {problem}")
    # Number 0 is the configuration in the settings, which is never encoded.
    if not config.number or config.format < DataFormat.V2:
        raise ValueError("no cluster configuration: it has no number or format")
    return config
