"""The voter roll: who may vote, in which group, with which key.

Each voter is stored as the bytes of their snapshot record. Compared with a dozen objects, that
takes a third of the memory, gives the garbage collector nothing to walk, and needs no encoding for
a snapshot. The group counts, the checksum, the Bloom filter and the index of codes follow from the
roll, so snapshots omit them.

A meeting's voting cards are entries too, but no group counts them and no page lists them.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from hashlib import sha256
from operator import attrgetter
from struct import Struct
from typing import NamedTuple

from quorate_counting.rules import Headcount
from quorate_proto.internal import snapshot_pb2 as pb
from quorate_proto.internal.snapshot_pb2 import VoterState
from quorate_proto.signing.roll_checksum import checksum_term
from quorate_record.meetings import is_card_group
from quorate_replication.state import limits
from quorate_replication.state.collections import Page, SortedMap, SortedView, paginate
from quorate_replication.state.outcome import Outcome


class RememberedAnswer(NamedTuple):
    """The remembered outcome of a request to register or to unregister."""

    request_id: bytes
    outcome: Outcome
    unregistered: bool
    content: bytes = b""
    """The `registration_hash` of a registration; empty before batch version 2."""


class Voter(NamedTuple):
    """A name that was ever on the roll.

    The entry outlives unregistration. Key versions must never repeat, or an old token would become
    valid again, and repeated requests must get their first answer.
    """

    name: str
    group: str
    public_key: bytes
    key_version: int
    registered: bool
    answers: tuple[RememberedAnswer, ...] = ()
    weight: int = 1
    """The weight of their ballots: 1 to `limits.MAX_WEIGHT`."""
    number: int = 0
    """The number on the signed roll; 0 for a voter added by `RegisterVoter`."""
    ballot_key: bytes = b""
    """Signs sealed ballots, while `public_key` is for logging in. Signed roll only."""
    pairs: int = 0
    """How many key pairs the number has had, including the current one."""
    own_keys: bool = False
    """Whether the voter made the current keys. Then no registrar may replace them."""
    since: int = 0
    """The key version at which the name last returned to the roll; 0 if it never left. The name may
    then belong to another person, who must not inherit the first one's elections.
    """
    display_name: str = ""
    """The name that people see, if it differs from `name`, which is the login id."""
    code_lookup: bytes = b""
    """The lookup key of the code that derives the current keys, if the registrar has sent it."""
    erased: bool = False
    """Whether `name` is the opaque id of a person who was erased. Nobody can register under it."""
    salt: bytes = b""
    """In an electorate: the salt of the name's hash, from which the office derives the code too."""

    def answer_to(
        self, request_id: bytes, *, unregistered: bool, content: bytes = b""
    ) -> Outcome | None:
        """Return a request's remembered outcome, or REQUEST_ID_REUSED if its content differs."""
        for answer in self.answers:
            if answer.request_id == request_id and answer.unregistered == unregistered:
                differs = answer.content and content and answer.content != content
                return Outcome.REQUEST_ID_REUSED if differs else answer.outcome
        return None

    def remembering(self, answer: RememberedAnswer) -> "Voter":
        """Return a copy that remembers the answer for a repeated request."""
        return self._replace(answers=(*self.answers, answer)[-limits.MAX_REMEMBERED_REQUESTS :])


def registration_hash(group: str, public_key: bytes) -> bytes:
    """Return a short hash that distinguishes two registrations of one name."""
    return sha256(b"%d " % len(public_key) + public_key + group.encode()).digest()[:8]


def pack(voter: Voter) -> bytes:
    """Return the `SnapshotRecord` of a voter; equal voters have equal bytes."""
    state = pb.VoterState(
        name=voter.name,
        group=voter.group,
        public_key=voter.public_key,
        key_version=voter.key_version,
        registered=voter.registered,
        answers=[
            pb.Answer(request_id=known, outcome=outcome, unregistered=unregistered, content=content)
            for known, outcome, unregistered, content in voter.answers
        ],
        weight=voter.weight if voter.weight > 1 else 0,
        number=voter.number,
        ballot_key=voter.ballot_key,
        pairs=voter.pairs,
        own_keys=voter.own_keys,
        since=voter.since,
        display_name=voter.display_name,
        code_lookup=voter.code_lookup,
        erased=voter.erased,
        salt=voter.salt,
    )
    return pb.SnapshotRecord(voter=state).SerializeToString(deterministic=True)


def unpack(packed: bytes) -> Voter:
    """Return the voter that was packed. Raises ValueError for an unknown outcome."""
    return from_record(pb.SnapshotRecord.FromString(packed).voter)


def key_of(packed: bytes) -> tuple[bytes, int] | None:
    """Return the key and key version of a voter who is registered."""
    record = pb.SnapshotRecord.FromString(packed).voter
    return (record.public_key, record.key_version) if record.registered else None


class VoterSummary(NamedTuple):
    """The part of a voter's entry that counting a ballot needs."""

    group: str
    weight: int
    number: int


def unpack_summary(packed: bytes, key_version: int) -> VoterSummary | None:
    """Decode a voter's summary, if they are registered and the key version is current."""
    record = pb.SnapshotRecord.FromString(packed).voter
    if not record.registered or record.key_version != key_version:
        return None
    return VoterSummary(record.group, record.weight or 1, record.number)


class SealedVoter(NamedTuple):
    """The part of a voter's entry that a sealed ballot needs."""

    name: str
    group: str
    weight: int
    ballot_key: bytes


def unpack_sealed_voter(packed: bytes, name: str) -> SealedVoter | None:
    """Decode that part, if the voter is registered."""
    record = pb.SnapshotRecord.FromString(packed).voter
    if not record.registered:
        return None
    return SealedVoter(name, record.group, record.weight or 1, record.ballot_key)


def from_record(record: pb.VoterState) -> Voter:
    """Return the voter of a snapshot. Raises ValueError for an unknown outcome."""
    return Voter(
        record.name,
        record.group,
        record.public_key,
        record.key_version,
        record.registered,
        tuple(
            RememberedAnswer(
                known.request_id, Outcome(known.outcome), known.unregistered, known.content
            )
            for known in record.answers
        ),
        record.weight or 1,
        record.number,
        record.ballot_key,
        record.pairs,
        record.own_keys,
        record.since,
        record.display_name,
        record.code_lookup,
        record.erased,
        record.salt,
    )


DUMMY_VOTER = pack(Voter("nobody in particular", "nowhere", bytes(32), 0, registered=False))
"""Stands in for an unknown name, so that its lookup takes as long as a real one."""


class GroupCounts:
    """The number and weight of the registered voters in each group, for turnout."""

    def __init__(self) -> None:
        self._by_name: dict[str, list[int]] = {}  # heads and weight
        self._weights: dict[str, dict[int, int]] = {}  # by group: how many have each

    def add(self, group: str, weight: int, count: int = 1) -> None:
        """Count `count` voters of one weight who join a group."""
        if is_card_group(group):
            return
        totals = self._by_name.get(group)
        if totals is None:
            totals = self._by_name.setdefault(group, [0, 0])
            self._weights[group] = {}
        totals[0] += count
        totals[1] += weight * count
        held = self._weights[group]
        held[weight] = held.get(weight, 0) + count

    def remove(self, group: str, weight: int) -> None:
        """Stop counting a voter who leaves a group."""
        if is_card_group(group):
            return
        totals = self._by_name[group]
        held = self._weights[group]
        held[weight] -= 1
        if not held[weight]:
            del held[weight]
        totals[0] -= 1
        totals[1] -= weight
        if not totals[0]:
            del self._by_name[group], self._weights[group]

    def of(self, groups: Iterable[str]) -> Headcount:
        """Return the total of some distinct groups."""
        found = [self._by_name[group] for group in groups if group in self._by_name]
        return Headcount(sum(voters for voters, _ in found), sum(weight for _, weight in found))

    def weights(self, groups: Iterable[str]) -> dict[int, int]:
        """Return, for some groups, the number of voters with each weight."""
        found: dict[int, int] = {}
        for group in groups:
            for weight, voters in self._weights.get(group, {}).items():
                found[weight] = found.get(weight, 0) + voters
        return found

    def __contains__(self, group: str) -> bool:
        return group in self._by_name

    @property
    def names(self) -> tuple[str, ...]:
        """The groups that have at least one voter."""
        return tuple(self._by_name)


_BITS = 1 << 25
_LAST_BYTE = _BITS // 8 - 1
_HASHES = Struct("<I4xI4xI4xI4x")  # an Ed25519 key is as good as random


class KeyBloomFilter:
    """A Bloom filter of every public key that the roll has seen, in 4 MiB.

    A map from keys to names would be half as large as the roll, for a question that each
    registration asks once and that is nearly always answered no. False positives are negligible
    with 100,000 names and 1 in 500 with two million; the caller then scans the roll.
    """

    def __init__(self) -> None:
        self._bits = bytearray()

    def add(self, *public_keys: bytes) -> None:
        """Add keys. Those that do not have 32 bytes are ignored."""
        bits = self._bits = self._bits or bytearray(_BITS // 8)
        whole = b"".join([key for key in public_keys if len(key) == _HASHES.size])
        for hashes in _HASHES.iter_unpack(whole):
            for bit in hashes:
                bits[bit >> 3 & _LAST_BYTE] |= 1 << (bit & 7)

    def may_have(self, public_key: bytes) -> bool:
        """Return whether the key may have been added."""
        if not self._bits or len(public_key) != _HASHES.size:
            return False
        hashes: tuple[int, ...] = _HASHES.unpack(public_key)
        return all(self._bits[bit >> 3 & _LAST_BYTE] >> (bit & 7) & 1 for bit in hashes)


_entitlement = attrgetter("registered", "group", "weight")


def is_listed(voter: Voter | VoterState) -> bool:
    """Return whether pages of the roll have an entry."""
    return voter.registered and not is_card_group(voter.group)


def _checksum_term(voter: Voter | VoterState | None) -> int:
    if voter is None or not is_listed(voter):
        return 0
    return checksum_term(
        voter.name,
        voter.group,
        voter.weight,
        voter.number,
        voter.public_key,
        voter.display_name,
        bool(voter.code_lookup),
    )


class Roll:
    """All voters by name, each packed. Only with `filters_keys` does `may_have_key` ever say no."""

    def __init__(self, *, filters_keys: bool = True) -> None:
        self._voters = SortedMap[bytes]()
        self._keys = KeyBloomFilter() if filters_keys else None
        # Names by lookup key. Sharded by its first byte: resizing one large table blocks threads.
        self._by_code = defaultdict[bytes, dict[bytes, str]](dict)
        self.groups = GroupCounts()
        self.signed_groups = GroupCounts()
        """Counts only the signed roll, whose voters can cast sealed ballots."""
        self.checksum = 0
        """Of the listed voters; see `quorate_proto.signing.roll_checksum`."""
        self.on_change: Callable[[Voter, Voter], None] | None = None
        """Called with the old and the new entry when a name's entitlement changes."""
        self.erased: list[str] = []
        """The opaque ids of erased people, in no order."""
        self.erased_version = 0
        """The highest key version among them. A new name starts above it: it may be theirs."""

    def __len__(self) -> int:
        return len(self._voters)

    def __iter__(self) -> Iterator[Voter]:
        """Every name ever, in order."""
        return (unpack(packed) for _, packed in self._voters.in_order())

    def put(self, voter: Voter) -> None:
        """Add or replace a voter's entry."""
        former = self.get_any(voter.name)
        if former is not None and former.registered:
            self.groups.remove(former.group, former.weight)
            if former.number:
                self.signed_groups.remove(former.group, former.weight)
        if former is not None and former.code_lookup:
            self._by_code[former.code_lookup[:1]].pop(former.code_lookup, None)
        if voter.code_lookup:
            self._by_code[voter.code_lookup[:1]][voter.code_lookup] = voter.name
        self._voters[voter.name] = pack(voter)
        self.checksum += _checksum_term(voter) - _checksum_term(former)
        if self._keys is not None:
            self._keys.add(voter.public_key)
        if voter.registered:
            self.groups.add(voter.group, voter.weight)
            if voter.number:
                self.signed_groups.add(voter.group, voter.weight)
        if self.on_change and former is not None and _entitlement(former) != _entitlement(voter):
            self.on_change(former, voter)

    def erase(self, voter: Voter, alias: str) -> None:
        """Replace a voter's entry by one under an opaque id, which has what old boards need."""
        self.put(voter._replace(registered=False, code_lookup=b""))
        del self._voters[voter.name]
        kept = Voter(alias, "", b"", voter.key_version, registered=False, erased=True)
        if voter.number:  # the signed roll's log has these anyway
            kept = kept._replace(
                number=voter.number, weight=voter.weight, ballot_key=voter.ballot_key
            )
        self.put(kept)
        self._note_erased(alias, voter.key_version)

    def _note_erased(self, alias: str, key_version: int) -> None:
        self.erased.append(alias)
        self.erased_version = max(self.erased_version, key_version)

    def load(
        self, names: Sequence[str], voters: Sequence[VoterState], packed: Sequence[bytes]
    ) -> None:
        """Load voters from a snapshot. Their names are sorted and follow all existing ones."""
        self._voters.extend(names, packed)
        self.checksum += sum(map(_checksum_term, voters))
        if self._keys is not None:
            self._keys.add(*map(attrgetter("public_key"), voters))
        for name, lookup in zip(names, map(attrgetter("code_lookup"), voters), strict=True):
            if lookup:
                self._by_code[lookup[:1]][lookup] = name
        for voter in filter(attrgetter("erased"), voters):
            self._note_erased(voter.name, voter.key_version)
        signed = map(bool, map(attrgetter("number"), voters))
        counts = Counter(zip(map(_entitlement, voters), signed, strict=True))
        for ((registered, group, weight), is_signed), count in counts.items():
            if registered:
                self.groups.add(group, weight or 1, count)
                if is_signed:
                    self.signed_groups.add(group, weight or 1, count)

    def freeze(self) -> SortedView[bytes]:
        """Return an immutable view of all packed entries."""
        return self._voters.freeze()

    @property
    def names(self) -> SortedView[bytes]:
        """All packed entries by name, including unregistered voters."""
        return self._voters

    def get(self, name: str) -> Voter | None:
        """Return the voter, if they are registered."""
        voter = self.get_any(name)
        return voter if voter is not None and voter.registered else None

    def key(self, name: str) -> tuple[bytes, int] | None:
        """Return the key and key version of a registered voter.

        The lookup does the same work for every name, so its timing does not reveal who is
        registered.
        """
        return key_of(self._voters.get(name, DUMMY_VOTER))

    def name_by_code(self, lookup: bytes) -> str:
        """Return the name of the voter whose code has this lookup key, or ""."""
        shard = self._by_code.get(lookup[:1])  # must not insert: other threads read this
        return shard.get(lookup, "") if shard else ""

    def may_have_key(self, public_key: bytes) -> bool:
        """Return whether any voter may have, or have had, this key. False is certain."""
        return self._keys is None or self._keys.may_have(public_key)

    def with_key(self, public_key: bytes) -> Iterator[Voter]:
        """Yield the voters with this key, also unregistered ones. It scans the whole roll."""
        found = (unpack(packed) for packed in self._voters.unordered() if public_key in packed)
        return (voter for voter in found if voter.public_key == public_key)

    def page(
        self, after: str, size: int, belongs: Callable[[Voter], bool] = is_listed
    ) -> Page[Voter]:
        """Return up to `size` registered voters whose names come after `after`, in order."""
        return self._page(self._voters.after(after), size, belongs)

    def page_of(self, names: Iterable[str], size: int) -> Page[Voter]:
        """Like `page`, for the voters who have one of some sorted names."""
        return self._page(filter(None, map(self._voters.get, names)), size, is_listed)

    def _page(
        self, voters: Iterable[bytes], size: int, belongs: Callable[[Voter], bool]
    ) -> Page[Voter]:
        entries = ((packed, unpack(packed)) for packed in voters)
        return paginate(((it.name, it, len(packed)) for packed, it in entries), size, belongs)

    def register(  # noqa: PLR0913 - two are rules of former versions
        self,
        request_id: bytes,
        name: str,
        group: str,
        public_key: bytes,
        *,
        compared: bool = True,
        track_returns: bool = True,
    ) -> Outcome:
        """Add a voter, or give a registered one a new key and group.

        Either way the key version increases, which revokes all earlier tokens. With `compared`
        (since batch version 2), a repeated request must have the same content. With `track_returns`
        (since version 4), a name that returns counts as another person.
        """
        voter = self.get_any(name)
        content = registration_hash(group, public_key) if compared else b""
        if voter is not None:
            answer = voter.answer_to(request_id, unregistered=False, content=content)
            if answer is not None:
                return answer
            if voter.registered and voter.number:
                return Outcome.ON_SIGNED_ROLL
        if not limits.is_name(name) or (voter is not None and voter.erased):
            return Outcome.NAME_INVALID
        if not limits.is_name(group):
            return Outcome.GROUP_INVALID
        if len(public_key) != limits.PUBLIC_KEY_BYTES:
            return Outcome.PUBLIC_KEY_INVALID
        comes_back = track_returns and voter is not None and not voter.registered
        if voter is None:
            if len(self) >= limits.MAX_ROLL_NAMES:
                return Outcome.ROLL_FULL
            voter = Voter(name, group, public_key, self.erased_version, registered=False)
        outcome = Outcome.REPLACED if voter.registered else Outcome.ACCEPTED
        answers = voter.answers
        version = voter.key_version + 1
        since = version if comes_back else voter.since
        changed = Voter(
            name, group, public_key, version, registered=True, answers=answers, since=since
        )
        self.put(changed.remembering(RememberedAnswer(request_id, outcome, False, content)))
        return outcome

    def unregister(self, request_id: bytes, name: str) -> Outcome:
        """Remove a voter. Their tokens are revoked, and their ballots stay counted."""
        voter = self.get_any(name)
        if voter is None:
            return Outcome.VOTER_NOT_FOUND
        if (answer := voter.answer_to(request_id, unregistered=True)) is not None:
            return answer
        if not voter.registered:
            return Outcome.VOTER_NOT_FOUND
        if voter.number:
            return Outcome.ON_SIGNED_ROLL
        changed = voter._replace(registered=False)
        self.put(
            changed.remembering(RememberedAnswer(request_id, Outcome.ACCEPTED, unregistered=True))
        )
        return Outcome.ACCEPTED

    def bearer(self, name: str, key_version: int) -> Voter | None:
        """Return the voter if a token's key version is current, or else None."""
        voter = self.get(name)
        return voter if voter is not None and voter.key_version == key_version else None

    def summary(self, name: str, key_version: int) -> VoterSummary | None:
        """Like `bearer`, but faster: return only what counting a ballot needs."""
        packed = self._voters.get(name)
        return None if packed is None else unpack_summary(packed, key_version)

    def get_any(self, name: str) -> Voter | None:
        """Return the voter of that name, even if they are no longer registered."""
        packed = self._voters.get(name)
        return None if packed is None else unpack(packed)
