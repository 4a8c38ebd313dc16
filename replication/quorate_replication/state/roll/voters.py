"""The voter roll: who may vote, in which group, with which key.

A voter gets onto the roll in one of two ways. `Roll.register` adds one with only a login key. A
registrar's signed batch (`signed.py`) adds one with a voter number, a weight and a ballot key too.
The voters with a number make up the "signed roll". Each electorate has a `Roll` of its own.

Each voter is stored as the bytes of their snapshot record. Compared with a dozen objects, that
takes a third of the memory, gives the garbage collector nothing to walk, and needs no encoding for
a snapshot. The group counts, the checksum, the Bloom filter and the index of codes follow from the
roll, so snapshots omit them.

A voting card is the entry with which a proxy's holder casts an absent member's ballots in a
meeting. Cards are stored like voters, but no group counts them and no page lists them.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from itertools import islice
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
    """Whether it was a request to unregister."""
    content: bytes = b""
    """The `registration_hash` of a registration; empty before format 2."""


class Voter(NamedTuple):
    """A name that was ever on the roll.

    The entry outlives unregistration. Key versions must never repeat, or an old token would become
    valid again, and repeated requests must get their first answer.
    """

    name: str
    group: str
    public_key: bytes
    key_version: int
    """Rises with every new login key. A token is valid only for the version that it names."""
    registered: bool
    """False once the voter has been removed from the roll."""
    answers: tuple[RememberedAnswer, ...] = ()
    """The outcomes of the latest requests to register or unregister this name, oldest first."""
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
    """A hash of the code in the voter's invitation, by which a login finds the voter.

    It is empty unless the registrar has sent it for the current keys. See `details.py`.
    """
    erased: bool = False
    """Whether `name` is the opaque id of a person who was erased. Nobody can register under it."""
    salt: bytes = b""
    """In an electorate, the salt of the name's hash. The voter's code derives from it too."""

    def answer_to(
        self, request_id: bytes, *, unregistered: bool, content: bytes = b""
    ) -> Outcome | None:
        """Return a request's remembered outcome, or None if the request is new.

        If the id is known but the content differs, return REQUEST_ID_REUSED.
        """
        for answer in self.answers:
            if answer.request_id == request_id and answer.unregistered == unregistered:
                can_compare = bool(answer.content) and bool(content)
                if can_compare and answer.content != content:
                    return Outcome.REQUEST_ID_REUSED
                return answer.outcome
        return None

    def remembering(self, answer: RememberedAnswer) -> "Voter":
        """Return a copy that remembers the answer for a repeated request."""
        answers = (*self.answers, answer)
        return self._replace(answers=answers[-limits.MAX_REMEMBERED_REQUESTS :])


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
            pb.Answer(
                request_id=request_id, outcome=outcome, unregistered=unregistered, content=content
            )
            for request_id, outcome, unregistered, content in voter.answers
        ],
        weight=voter.weight if voter.weight > 1 else 0,  # the usual weight of 1 takes no bytes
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
    """Return the login key and key version of a packed voter; None if they are not registered."""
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
    """Decode a voter's `SealedVoter`, if they are registered."""
    record = pb.SnapshotRecord.FromString(packed).voter
    if not record.registered:
        return None
    return SealedVoter(name, record.group, record.weight or 1, record.ballot_key)


def from_record(record: pb.VoterState) -> Voter:
    """Return the voter of a snapshot. Raises ValueError for an unknown outcome."""
    answers = tuple(
        RememberedAnswer(
            saved.request_id, Outcome(saved.outcome), saved.unregistered, saved.content
        )
        for saved in record.answers
    )
    return Voter(
        record.name,
        record.group,
        record.public_key,
        record.key_version,
        record.registered,
        answers,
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


@dataclass(slots=True)
class _GroupTotals:
    voters: int = 0
    weight: int = 0
    voters_by_weight: dict[int, int] = field(default_factory=dict[int, int])


class GroupCounts:
    """The number and weight of the registered voters in each group, for turnout."""

    def __init__(self) -> None:
        self._by_name: dict[str, _GroupTotals] = {}

    def add(self, group: str, weight: int, count: int = 1) -> None:
        """Count `count` voters of one weight who join a group."""
        if is_card_group(group):
            return
        totals = self._by_name.get(group)
        if totals is None:
            totals = _GroupTotals()
            self._by_name[group] = totals
        totals.voters += count
        totals.weight += weight * count
        totals.voters_by_weight[weight] = totals.voters_by_weight.get(weight, 0) + count

    def remove(self, group: str, weight: int) -> None:
        """Stop counting a voter who leaves a group."""
        if is_card_group(group):
            return
        totals = self._by_name[group]
        totals.voters -= 1
        totals.weight -= weight
        totals.voters_by_weight[weight] -= 1
        if not totals.voters_by_weight[weight]:
            del totals.voters_by_weight[weight]
        if not totals.voters:
            del self._by_name[group]

    def of(self, groups: Iterable[str]) -> Headcount:
        """Return the total of some distinct groups."""
        voters = 0
        weight = 0
        for totals in self._totals_of(groups):
            voters += totals.voters
            weight += totals.weight
        return Headcount(voters, weight)

    def weights(self, groups: Iterable[str]) -> dict[int, int]:
        """Return, for some groups, the number of voters with each weight."""
        voters_by_weight: dict[int, int] = {}
        for totals in self._totals_of(groups):
            for weight, voters in totals.voters_by_weight.items():
                voters_by_weight[weight] = voters_by_weight.get(weight, 0) + voters
        return voters_by_weight

    def holders(self, groups: Iterable[str], weight: int) -> int:
        """Return the number of voters in some groups who have one weight."""
        return sum(totals.voters_by_weight.get(weight, 0) for totals in self._totals_of(groups))

    def _totals_of(self, groups: Iterable[str]) -> list[_GroupTotals]:
        return [self._by_name[group] for group in groups if group in self._by_name]

    def __contains__(self, group: str) -> bool:
        return group in self._by_name

    @property
    def names(self) -> tuple[str, ...]:
        """The groups that have at least one voter."""
        return tuple(self._by_name)


_FILTER_BYTES = 4 << 20
_BYTE_INDEX_MASK = _FILTER_BYTES - 1
_HASHES = Struct("<I4xI4xI4xI4x")
"""Takes four numbers from a key of 32 bytes. An Ed25519 key is as good as random, so they serve as
its hashes. The lowest three bits of each select a bit, and the next ones a byte of the filter.
"""


class KeyBloomFilter:
    """A Bloom filter of every public key that the roll has seen, in 4 MiB.

    Each registration asks once whether its key is known, and the answer is nearly always no. A map
    from keys to names would be half as large as the roll. False positives are negligible with
    100,000 names and 1 in 500 with two million; the caller then scans the roll.
    """

    def __init__(self) -> None:
        self._bits = bytearray()  # allocated at the first `add`

    def add(self, *public_keys: bytes) -> None:
        """Add keys. Those that do not have 32 bytes are ignored."""
        if not self._bits:
            self._bits = bytearray(_FILTER_BYTES)
        bits = self._bits
        valid_keys = [key for key in public_keys if len(key) == _HASHES.size]
        for hashes in _HASHES.iter_unpack(b"".join(valid_keys)):
            for key_hash in hashes:
                bits[(key_hash >> 3) & _BYTE_INDEX_MASK] |= 1 << (key_hash & 7)

    def may_have(self, public_key: bytes) -> bool:
        """Return whether the key may have been added."""
        if not self._bits or len(public_key) != _HASHES.size:
            return False
        hashes: tuple[int, ...] = _HASHES.unpack(public_key)
        for key_hash in hashes:
            byte = self._bits[(key_hash >> 3) & _BYTE_INDEX_MASK]
            if not byte & (1 << (key_hash & 7)):
                return False
        return True


_entitlement = attrgetter("registered", "group", "weight")
"""Returns the fields of a voter that decide where they may vote, and with which weight."""


def is_listed(voter: Voter | VoterState) -> bool:
    """Return whether lists of the roll show this entry."""
    return voter.registered and not is_card_group(voter.group)


def _checksum_term(voter: Voter | VoterState | None) -> int:
    """Return what an entry adds to the roll's checksum."""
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
    """All voters by name, each packed.

    Args:
        filters_keys: whether to keep a Bloom filter. Without one, `may_have_key` is always true.
    """

    def __init__(self, *, filters_keys: bool = True) -> None:
        self._voters = SortedMap[bytes]()
        self._keys = KeyBloomFilter() if filters_keys else None
        # Names by `Voter.code_lookup`, in one dict for each first byte of it. Resizing a single
        # large dict would block the other threads.
        self._by_code = defaultdict[bytes, dict[bytes, str]](dict)
        self.groups = GroupCounts()
        self.signed_groups = GroupCounts()
        """Counts only the signed roll, whose voters can cast sealed ballots."""
        self.checksum = 0
        """The checksum of the listed voters; see `quorate_proto.signing.roll_checksum`."""
        self.on_change: Callable[[Voter, Voter], None] | None = None
        """Called with the old and the new entry when `registered`, group or weight change."""
        self.erased: list[str] = []
        """The opaque ids of erased people, in no order."""
        self.erased_version = 0
        """The highest key version among them. A new name starts above it, since it may be the
        login id of an erased person, whose old tokens must stay invalid.
        """

    def __len__(self) -> int:
        return len(self._voters)

    def __iter__(self) -> Iterator[Voter]:
        """Yield every voter in the order of their names, including unregistered ones."""
        return (unpack(packed) for _, packed in self._voters.in_order())

    def put(self, voter: Voter) -> None:
        """Add or replace a voter's entry."""
        former = self.get_any(voter.name)
        if former is not None and former.registered:
            self.groups.remove(former.group, former.weight)
            if former.number:
                self.signed_groups.remove(former.group, former.weight)

        self._store(former, voter)
        if self._keys is not None:
            self._keys.add(voter.public_key)

        if voter.registered:
            self.groups.add(voter.group, voter.weight)
            if voter.number:
                self.signed_groups.add(voter.group, voter.weight)
        if self.on_change and former is not None and _entitlement(former) != _entitlement(voter):
            self.on_change(former, voter)

    def put_details(self, former: Voter, display_name: str, lookup: bytes, salt: bytes) -> None:
        """Like `put`, but quicker, for the fields that no count depends on. `former` is current."""
        voter = former._replace(display_name=display_name, code_lookup=lookup, salt=salt)
        self._store(former, voter)

    def _store(self, former: Voter | None, voter: Voter) -> None:
        if former is not None and former.code_lookup:
            self._by_code[former.code_lookup[:1]].pop(former.code_lookup, None)
        if voter.code_lookup:
            self._by_code[voter.code_lookup[:1]][voter.code_lookup] = voter.name

        self._voters[voter.name] = pack(voter)
        self.checksum += _checksum_term(voter) - _checksum_term(former)

    def erase(self, voter: Voter, alias: str) -> None:
        """Replace a voter's entry by one under the opaque id `alias`.

        It keeps only the key version, and what the ballot lists of past sealed elections need.
        """
        self.put(voter._replace(registered=False, code_lookup=b""))  # this updates the indexes
        del self._voters[voter.name]

        anonymous = Voter(alias, "", b"", voter.key_version, registered=False, erased=True)
        if voter.number:  # the signed roll's log has these anyway
            anonymous = anonymous._replace(
                number=voter.number, weight=voter.weight, ballot_key=voter.ballot_key
            )
        self.put(anonymous)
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
            self._keys.add(*[voter.public_key for voter in voters])

        for name, voter in zip(names, voters, strict=True):
            if lookup := voter.code_lookup:
                self._by_code[lookup[:1]][lookup] = name
            if voter.erased:
                self._note_erased(name, voter.key_version)

        # Voters who are alike are counted in one step, because there may be a million.
        alike = Counter(
            (voter.group, voter.weight or 1, voter.number != 0)
            for voter in voters
            if voter.registered
        )
        for (group, weight, is_signed), count in alike.items():
            self.groups.add(group, weight, count)
            if is_signed:
                self.signed_groups.add(group, weight, count)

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

    def code_lookups(self) -> Iterator[bytes]:
        """Yield the lookup key of every code, in no fixed order."""
        for shard in self._by_code.values():
            yield from shard

    def may_have_key(self, public_key: bytes) -> bool:
        """Return whether any voter may have, or have had, this key. False is certain."""
        return self._keys is None or self._keys.may_have(public_key)

    def with_key(self, public_key: bytes) -> Iterator[Voter]:
        """Yield the voters with this key, also unregistered ones. It scans the whole roll."""
        for packed in self._voters.unordered():
            if public_key in packed:  # so that hardly any other entry is decoded
                voter = unpack(packed)
                if voter.public_key == public_key:
                    yield voter

    def page(
        self, after: str, size: int, belongs: Callable[[Voter], bool] = is_listed
    ) -> Page[Voter]:
        """Return up to `size` registered voters whose names come after `after`, in order."""
        return self._page(self._voters.after(after), size, belongs)

    def page_of_group(self, group: str, after: str, size: int) -> Page[Voter]:
        """Like `page`, for a small group."""
        if group not in self.groups:
            return Page([], "")
        spelling = group.encode()
        # Hardly any other entry has these bytes, so few are decoded.
        voters = [unpack(packed) for packed in self._voters.unordered() if spelling in packed]
        names = [voter.name for voter in voters if voter.group == group and voter.name > after]
        return self.page_of(sorted(names), size)

    def page_outside(self, other: "Roll", after: str, size: int) -> Page[Voter]:
        """Like `page`, for the voters whom `other` lacks. They are few, so few are decoded."""
        scanned = list(islice(self._voters.keys_after(after), limits.MAX_SCANNED))
        page = self.page_of((name for name in scanned if other.key(name) is None), size)
        if page.next_after or len(scanned) < limits.MAX_SCANNED:
            return page
        return Page(page.records, scanned[-1])

    def page_of(self, names: Iterable[str], size: int) -> Page[Voter]:
        """Like `page`, for the voters who have one of some sorted names."""
        entries = (self._voters.get(name) for name in names)
        return self._page((packed for packed in entries if packed is not None), size, is_listed)

    def _page(
        self, entries: Iterable[bytes], size: int, belongs: Callable[[Voter], bool]
    ) -> Page[Voter]:
        def records() -> Iterator[tuple[str, Voter, int]]:
            for packed in entries:
                voter = unpack(packed)
                yield voter.name, voter, len(packed)

        return paginate(records(), size, belongs)

    def register(  # noqa: PLR0913 - the two flags keep the rules of older data formats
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
        (since format 2), a repeated request must have the same content. With `track_returns` (since
        format 4), a name that returns counts as another person.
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

        is_returning = track_returns and voter is not None and not voter.registered
        if voter is None:
            if len(self) >= limits.MAX_ROLL_NAMES:
                return Outcome.ROLL_FULL
            # A new name starts as an unregistered entry, and is then treated like a known one.
            voter = Voter(name, group, public_key, self.erased_version, registered=False)

        outcome = Outcome.REPLACED if voter.registered else Outcome.ACCEPTED
        key_version = voter.key_version + 1
        since = key_version if is_returning else voter.since
        changed = Voter(
            name,
            group,
            public_key,
            key_version,
            registered=True,
            answers=voter.answers,
            since=since,
        )
        remembered = RememberedAnswer(request_id, outcome, unregistered=False, content=content)
        self.put(changed.remembering(remembered))
        return outcome

    def unregister(self, request_id: bytes, name: str) -> Outcome:
        """Remove a voter. Their tokens are revoked, and their ballots stay counted."""
        voter = self.get_any(name)
        if voter is None:
            return Outcome.VOTER_NOT_FOUND
        answer = voter.answer_to(request_id, unregistered=True)
        if answer is not None:
            return answer
        if not voter.registered:
            return Outcome.VOTER_NOT_FOUND
        if voter.number:
            return Outcome.ON_SIGNED_ROLL

        remembered = RememberedAnswer(request_id, Outcome.ACCEPTED, unregistered=True)
        self.put(voter._replace(registered=False).remembering(remembered))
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
