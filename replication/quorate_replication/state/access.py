"""Who may read an election or a meeting. The state only stores it; nodes enforce it."""

from typing import NamedTuple

from quorate_proto.internal import snapshot_pb2 as pb


class Access(NamedTuple):
    """The setting of one election or meeting.

    Without a `read_token`, it has always been public. With one, it is for members only, until an
    officer discloses it, which makes it public. The token keeps working after that.
    """

    read_token: bytes = b""
    is_disclosed: bool = False

    @property
    def members_only(self) -> bool:
        """Whether reading needs the token."""
        return bool(self.read_token) and not self.is_disclosed

    def disclosed(self) -> "Access":
        """Return a copy that is public for good."""
        return Access(self.read_token, is_disclosed=bool(self.read_token))

    def save(self) -> pb.AccessState | None:
        """Return its part of a snapshot record, if it has one."""
        return pb.AccessState(**self._asdict()) if self.read_token else None

    @classmethod
    def load(cls, record: pb.AccessState) -> "Access":
        """Restore it from a snapshot."""
        return cls(record.read_token, record.is_disclosed)


PUBLIC = Access()
