"""Relays: the files that officers and trustees of sealed elections pass to each other.

They decide nothing in the state machine, and are in no record. The proposing node has parsed them.

Rule 1. A trustee's file is stored only under a link that the relay has now.
Rule 2. A file replaces its sender's file of the same name. Public keys are never replaced, since
the officer may have read them. Only a new link, before the definition, drops them.
Rule 3. A closed relay has no trustees' files.
Rule 4. At the limit, a new relay evicts the first that is closed or whose election is over, or else
is rejected.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Self

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.internal import snapshot_pb2
from quorate_record.formats.definition import HASH_BYTES, ID_BYTES, MAX_TRUSTEES
from quorate_record.trustees.files import PublicKeys
from quorate_record.trustees.relay import MAX_FILE_BYTES, MAX_OFFICER_BYTES
from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome

MAX_RELAYS = 100
MAX_FILES = MAX_TRUSTEES * (5 + 3 * MAX_TRUSTEES)
"""Five kinds of files have no layer, and three have one."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Relay:
    """One election's relay. It is never changed in place. `files` are by sender and name."""

    election_id: bytes
    links: tuple[bytes, ...]
    draft: bytes
    definition: bytes
    accepts: bytes
    closed: bool
    files: Mapping[tuple[int, str], bytes]

    @classmethod
    def of(
        cls, head: pb.PutRelay | snapshot_pb2.RelayState, files: Mapping[tuple[int, str], bytes]
    ) -> Self:
        """Return the relay with an officer's part and these files."""
        return cls(
            election_id=head.election_id,
            links=tuple(head.links),
            draft=head.draft,
            definition=head.definition,
            accepts=head.accepts,
            closed=head.closed,
            files=files,
        )

    def save(self) -> snapshot_pb2.RelayState:
        """Return its record in a snapshot."""
        return snapshot_pb2.RelayState(
            election_id=self.election_id,
            links=self.links,
            draft=self.draft,
            definition=self.definition,
            accepts=self.accepts,
            closed=self.closed,
            files=[
                snapshot_pb2.RelayFileState(trustee=trustee, name=name, content=content)
                for (trustee, name), content in sorted(self.files.items())
            ],
        )


class Relays:
    """All relays, by election id. `is_over` returns whether an election is final or annulled."""

    def __init__(self, is_over: Callable[[bytes], bool]) -> None:
        self._is_over = is_over
        self._by_id: dict[bytes, Relay] = {}

    def get(self, election_id: bytes) -> Relay | None:
        """Return an election's relay."""
        return self._by_id.get(election_id)

    def find(self, link: bytes) -> tuple[Relay, int] | None:
        """Return the relay of a link, and the number of its trustee."""
        for relay in self.freeze():
            if link in relay.links:
                return relay, relay.links.index(link) + 1
        return None

    def put(self, command: pb.PutRelay) -> Outcome:
        """Create, change or delete a relay."""
        size = len(command.draft) + len(command.definition) + len(command.accepts)
        links = list(command.links)
        election_id = command.election_id
        if len(election_id) != ID_BYTES or size > MAX_OFFICER_BYTES or len(links) > MAX_TRUSTEES:
            return Outcome.MALFORMED
        if len(set(links)) < len(links) or any(len(link) != HASH_BYTES for link in links):
            return Outcome.MALFORMED
        if not links:
            self.remove(election_id)
            return Outcome.ACCEPTED
        before = self._by_id.get(election_id)
        if before is None and len(self._by_id) >= MAX_RELAYS:
            unused = (of for of in self.freeze() if of.closed or self._is_over(of.election_id))
            over = next((of.election_id for of in unused), None)
            if over is None:
                return Outcome.TOO_MANY_DRAFTS
            del self._by_id[over]
        files: dict[tuple[int, str], bytes] = {}
        if before is not None and not command.closed:
            pairs = enumerate(zip(before.links, links, strict=False), 1)
            kept = {number for number, (old, new) in pairs if old == new or command.definition}
            files = {key: content for key, content in before.files.items() if key[0] in kept}
        self._by_id[election_id] = Relay.of(command, files)
        return Outcome.ACCEPTED

    def put_file(self, command: pb.PutRelayFile) -> Outcome:
        """Store a trustee's file."""
        if not limits.is_name(command.name) or not 0 < len(command.content) <= MAX_FILE_BYTES:
            return Outcome.MALFORMED
        if (found := self.find(command.link)) is None:
            return Outcome.INVALID_TOKEN
        relay, trustee = found
        if is_conflict(relay, trustee, command.name, command.content):
            return Outcome.KEY_TAKEN
        files = {**relay.files, (trustee, command.name): command.content}
        if len(files) > MAX_FILES:
            return Outcome.MALFORMED
        self._by_id[relay.election_id] = replace(relay, files=files)
        return Outcome.ACCEPTED

    def remove(self, election_id: bytes) -> None:
        """Remove an election's relay with its files, if there is one."""
        self._by_id.pop(election_id, None)

    def freeze(self) -> tuple[Relay, ...]:
        """Return the relays in the order of their ids."""
        return tuple(self._by_id[election_id] for election_id in sorted(self._by_id))

    def load(self, record: snapshot_pb2.RelayState) -> None:
        """Add a snapshot's relay. Raises SnapshotError."""
        if record.election_id <= max(self._by_id, default=b""):
            raise limits.SnapshotError("snapshot: a relay is not in sorted order")
        files = {(each.trustee, each.name): each.content for each in record.files}
        self._by_id[record.election_id] = Relay.of(record, files)


def is_conflict(relay: Relay, trustee: int, name: str, content: bytes) -> bool:
    """Return whether rule 2 or 3 forbids a file."""
    differs = relay.files.get((trustee, name), content) != content
    return relay.closed or (differs and name == PublicKeys.NAME)
