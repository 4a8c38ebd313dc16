"""The signed roll: registrars' batches and voters' key replacements, in a hash-chained log.

Every row is signed by a registrar, or by the voter whose keys it replaces, so a node cannot invent
a voter unnoticed. `quorate_proto.signing.roll` defines the bytes. Each row is applied whole or
rejected whole.

Rule 1. A batch names its predecessor. Of two batches with one sequence number, the second is
rejected and must be signed again. A repeated batch gets the first answer.
Rule 2. A voter number is used once. Removal from the cluster's roll is final.
Rule 3. No key appears twice, whatever its kind and its previous owner.
Rule 4. Only the voter can replace keys that they made themselves. A token is not enough.

A sealed election without an electorate freezes the roll, from an officer's action until the board.
This keeps changes of the roll from singling out a voter or voiding a ballot:

Rule 5. Late voters may be added. Lost letters may be reissued, as many as the definition allows, to
voters who have not voted and never made their own keys.
Rule 6. All other changes wait until the board is attested, the election is annulled, or the freeze
is ended without an announcement.
"""

import json
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import Any, NamedTuple, Protocol

from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, EllipticCurvePublicKey

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.ed25519 import (
    KEY_BYTES,
    OFFICER_KEY_BYTES,
    is_of_small_order,
    is_signed,
    is_signed_by_officer,
)
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.signing.encoding import digest, from_base64
from quorate_proto.signing.merkle import MerkleTree
from quorate_proto.signing.roll import (
    CLUSTER_BYTES,
    EMPTY_HASH,
    Act,
    Add,
    Change,
    NewKeys,
    Reissue,
    batch_message,
    batch_row,
    keys_row,
    parse_change,
    signer_of,
)
from quorate_record.formats.signed_messages import Head
from quorate_record.meetings import is_card_group
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.sealed import SealedBox, is_signed_by_voter
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.voters import (
    DUMMY_VOTER,
    Roll,
    SealedVoter,
    Voter,
    unpack_sealed_voter,
)

_SHARDS = 4096
"""The indexes of keys and numbers are sharded, because resizing one large table would block every
thread. They follow from the log and the roll, so snapshots omit them.
"""


class CompactKeySet:
    """A set of keys or hashes of one length, with no overhead for each."""

    def __init__(self, length: int = KEY_BYTES) -> None:
        self._length = length
        self._shards = defaultdict[int, bytearray](bytearray)

    def __len__(self) -> int:
        return sum(map(len, self._shards.values())) // self._length

    def __contains__(self, key: bytes) -> bool:
        shard = self._shards[int.from_bytes(key[:2]) % _SHARDS]
        offset = shard.find(key)
        while offset % self._length:  # a match that spans two keys, or -1
            if offset < 0:
                return False
            offset = shard.find(key, offset + 1)
        return True

    def add(self, keys: Iterable[bytes]) -> None:
        """Add keys. They are never removed."""
        for key in keys:
            self._shards[int.from_bytes(key[:2]) % _SHARDS] += key


class VoterNumbers:
    """Every voter number that was ever used, and its current owner."""

    def __init__(self) -> None:
        self._shards = defaultdict[int, dict[int, str]](dict)

    def __contains__(self, number: int) -> bool:
        return number in self._shards[number % _SHARDS]

    def name_of(self, number: int) -> str:
        """Return the voter's name; empty if nobody has the number now."""
        shard = self._shards.get(number % _SHARDS)  # must not insert: other threads read this
        return shard.get(number, "") if shard else ""

    def give(self, number: int, name: str) -> None:
        """Assign a number to a voter."""
        self._shards[number % _SHARDS][number] = name

    def retire(self, number: int) -> None:
        """Mark a number as used. An owner who is already known keeps it."""
        self._shards[number % _SHARDS].setdefault(number, "")


class SignedVoters:
    """The voters of the signed roll by number. It applies changes that are already validated.

    In an electorate, an entry's kind says whether it has keys of its own. A struck entry keeps its
    details there, and a `change` brings it back.
    """

    def __init__(self, roll: Roll, *, is_electorate: bool = False) -> None:
        self.roll = roll
        self._is_electorate = is_electorate
        self._struck: dict[int, str] = {}  # login ids by number; may be out of date
        self.numbers = VoterNumbers()
        self.keys = CompactKeySet()

    def voter(self, number: int) -> Voter | None:
        """Return the voter who has this number now."""
        name = self.numbers.name_of(number)
        return self.roll.get(name) if name else None

    def sealed_voter(self, number: int) -> SealedVoter | None:
        """Like `voter`, but faster: return only what a sealed ballot needs."""
        name = self.numbers.name_of(number)
        return unpack_sealed_voter(self.roll.names.get(name, DUMMY_VOTER), name)

    def struck(self, number: int) -> Voter | None:
        """Return the struck entry that may return. It is no card, and its login id has no other."""
        voter = self.roll.get_any(self._struck[number]) if number in self._struck else None
        if voter is None or voter.registered or voter.number != number:
            return None
        return None if voter.erased or is_card_group(voter.group) else voter

    def index(self, number: int, name: str, *, registered: bool) -> None:
        """Record who has a number, or had it last."""
        self.numbers.give(number, name if registered else "")
        if self._is_electorate and name and not registered:
            self._struck[number] = name
        else:
            self._struck.pop(number, None)

    def apply(self, change: Act, name: str) -> None:
        """Apply a change. `name` is that of an added voter."""
        if isinstance(change, Add):
            self._add(change, name)
        elif (voter := self.voter(change.number) or self.struck(change.number)) is None:
            return
        elif isinstance(change, Change):
            self.index(change.number, voter.name, registered=True)
            self.roll.put(voter._replace(group=change.group, weight=change.weight, registered=True))
        elif isinstance(change, Reissue):
            self.give_keys(voter, (change.login_key, change.ballot_key), own=False)
        else:
            self.index(change.number, voter.name, registered=False)
            if not self._is_electorate:
                voter = voter._replace(display_name="", code_lookup=b"")
            self.roll.put(voter._replace(registered=False))

    def give_keys(self, voter: Voter, keys: Sequence[bytes], *, own: bool) -> None:
        """Replace a voter's login key and ballot key, which revokes their tokens."""
        login_key, ballot_key = keys
        changed = voter._replace(
            public_key=login_key,
            ballot_key=ballot_key,
            key_version=voter.key_version + 1,
            pairs=voter.pairs + 1,
            own_keys=own,
            code_lookup=b"",
        )
        self.roll.put(changed)
        self.keys.add(keys)

    def _add(self, change: Add, name: str) -> None:
        before = self.roll.get_any(name)
        version = self.roll.erased_version if before is None else before.key_version
        stays = before is not None and before.registered  # keeps the key and the tokens
        voter = Voter(
            name,
            change.group,
            change.login_key,
            version if stays else version + 1,
            registered=True,
            answers=() if before is None else before.answers,
            weight=change.weight,
            number=change.number,
            ballot_key=change.ballot_key,
            pairs=1,
            own_keys=self._is_electorate and change.group == OWN_KEYS,
            since=0 if before is None else before.since if stays else version + 1,
        )
        if before is not None:
            self._struck.pop(before.number, None)
        self.roll.put(voter)
        self.keys.add((change.login_key, change.ballot_key))
        self.numbers.give(change.number, name)


class ChangeRules(Protocol):
    """What elections demand of the changes of a signed roll."""

    def check(self, change: Act, voter: Voter | None, reissued: int, /) -> Outcome:
        """Check a change. `reissued` counts the earlier reissues in its batch."""
        ...


class BatchValidator:
    """Validates the changes of one batch without applying them.

    A batch may mention each number, name and key only once, so the order of its changes does not
    matter.
    """

    def __init__(self, voters: SignedVoters, rules: ChangeRules) -> None:
        self._voters = voters
        self._rules = rules
        self._reissued = 0
        self._numbers = set[int]()
        self._names = set[str]()
        self._keys = set[bytes]()

    def check(self, change: Act, name: str) -> Outcome:
        """Return ACCEPTED or the rejection for a change. `name` is that of an added voter."""
        if change.number in self._numbers:
            return Outcome.ACT_INVALID
        self._numbers.add(change.number)
        if isinstance(change, Add | Change):
            if not limits.is_name(change.group):
                return Outcome.GROUP_INVALID
            if change.weight > limits.MAX_WEIGHT:
                return Outcome.WEIGHT_INVALID
        outcome = (
            self._check_addition(change, name)
            if isinstance(change, Add)
            else self._check_existing(change)
        )
        if outcome is Outcome.ACCEPTED:
            voter = self._voters.voter(change.number) or self._voters.struck(change.number)
            outcome = self._rules.check(change, voter, self._reissued)
            self._reissued += isinstance(change, Reissue)
        if outcome is Outcome.ACCEPTED and isinstance(change, Add | Reissue):
            return self.check_keys((change.login_key, change.ballot_key))
        return outcome

    def check_keys(self, keys: Sequence[bytes]) -> Outcome:
        """Return ACCEPTED or the rejection for new keys."""
        for key in keys:
            if len(key) != KEY_BYTES or is_of_small_order(key):
                return Outcome.PUBLIC_KEY_INVALID
            if key in self._keys or key in self._voters.keys:
                return Outcome.KEY_TAKEN
            self._keys.add(key)
        return Outcome.ACCEPTED

    def _check_addition(self, change: Add, name: str) -> Outcome:
        if change.number in self._voters.numbers:
            return Outcome.NUMBER_TAKEN
        if not limits.is_name(name):
            return Outcome.NAME_INVALID
        if name in self._names:
            return Outcome.NAME_TAKEN
        self._names.add(name)
        roll = self._voters.roll
        before = roll.get_any(name)
        if before is None:
            full = len(roll) + len(self._names) > limits.MAX_ROLL_NAMES
            return Outcome.ROLL_FULL if full else Outcome.ACCEPTED
        if not before.registered:
            return Outcome.NAME_INVALID if before.erased else Outcome.ACCEPTED
        # The same name and key mean the same voter, who now moves to the signed roll.
        same = not before.number and before.public_key == change.login_key
        return Outcome.ACCEPTED if same else Outcome.NAME_TAKEN

    def _check_existing(self, change: Act) -> Outcome:
        voter = self._voters.voter(change.number)
        if voter is None and isinstance(change, Change):
            voter = self._voters.struck(change.number)
        if voter is None:
            return Outcome.NUMBER_UNKNOWN
        if not voter.registered:  # it returns
            if voter.name in self._names:
                return Outcome.NAME_TAKEN
            self._names.add(voter.name)
        if not isinstance(change, Reissue):
            return Outcome.ACCEPTED
        if voter.own_keys:
            return Outcome.KEYS_ARE_HERS
        return Outcome.ACCEPTED if change.version == voter.pairs + 1 else Outcome.VERSION_WRONG


class FrozenRollLog(NamedTuple):
    """An immutable view of the roll's log."""

    cluster: bytes
    seq: int
    before: bytes
    length: int
    live: Sequence[bytes]
    """The live list of rows, which only grows."""

    @property
    def rows(self) -> Iterator[bytes]:
        """The rows at the time of the view."""
        return islice(self.live, self.length)


class RollLog:
    """The append-only log of the signed roll. Each row is canonical JSON without a newline."""

    def __init__(self) -> None:
        self.cluster = b""
        """The cluster id in signed messages. The first batch fixes it for ever."""
        self.seq = 0
        """The sequence number of the last batch."""
        self.before = EMPTY_HASH
        """The SHA-256 of the last batch's signed message. The next batch must name it."""
        self.rows: list[bytes] = []
        self._batches: list[int] = []  # where each one's row is
        self._bytes = self._bytes_of_voters = 0
        self._tree = MerkleTree()

    @property
    def root(self) -> bytes:
        """The Merkle root over all rows."""
        return self._tree.root

    @property
    def head(self) -> Head:
        """The number of rows, and the root."""
        return Head(len(self.rows), self.root)

    @property
    def size_bytes(self) -> int:
        """The length of all rows."""
        return self._bytes

    def begin(self, cluster: bytes, seq: int, before: bytes) -> None:
        """Set the head that the next batch must follow."""
        self.cluster = cluster
        self.seq = seq
        self.before = before

    def has_batch(self, seq: int, acts: Sequence[bytes]) -> bool:
        """Return whether the batch with this sequence number made exactly these changes."""
        if not 0 < seq <= len(self._batches):
            return False
        return self.rows[self._batches[seq - 1]].startswith(b'{"acts":[%b],"by":' % b",".join(acts))

    def has_room(self, length: int, *, by_voter: bool = False) -> bool:
        """Return whether a row of this length fits. Voters' own rows have a smaller quota."""
        if by_voter and self._bytes_of_voters + length > limits.MAX_OWN_KEYS_BYTES:
            return False
        return self._bytes + length <= limits.MAX_ROLL_LOG_BYTES

    def append(self, row: bytes) -> None:
        """Add a row."""
        if row.startswith(b'{"acts"'):
            self._batches.append(len(self.rows))
        else:
            self._bytes_of_voters += len(row)
        self.rows.append(row)
        self._bytes += len(row)
        self._tree.append(row)

    def freeze(self) -> FrozenRollLog:
        """Return an immutable view."""
        return FrozenRollLog(self.cluster, self.seq, self.before, len(self.rows), self.rows)


class Signer(NamedTuple):
    """An officer's certificate (DER), its key (an uncompressed P-256 point) and its roles."""

    certificate: bytes
    key: bytes
    roles: tuple[str, ...]


class Signers:
    """The certificates that officers have signed with, in log order.

    The node that enters one has checked that the cluster's CA issued it. From then on its key and
    roles are looked up here, so no outcome depends on how a library parses certificates.
    """

    def __init__(self, known: Iterable[Signer] = ()) -> None:
        self._by_id = {signer_of(signer.certificate): signer for signer in known}

    def __contains__(self, by: bytes) -> bool:
        return by in self._by_id

    def get(self, by: bytes) -> Signer | None:
        """Return the signer with this id."""
        return self._by_id.get(by)

    def certificate(self, by: bytes) -> bytes:
        """Return the certificate (DER) with this id, or b"" if it is unknown."""
        signer = self._by_id.get(by)
        return b"" if signer is None else signer.certificate

    def enter(self, signer: Signer) -> Outcome:
        """Add a certificate. A known one stays unchanged."""
        by = signer_of(signer.certificate)
        if by in self._by_id:
            return Outcome.ACCEPTED
        sane = 0 < len(signer.certificate) <= limits.MAX_CERTIFICATE_BYTES and _is_point(signer.key)
        roles = 0 < len(signer.roles) <= limits.MAX_ROLES and all(map(limits.is_name, signer.roles))
        if not sane or not roles or len(self._by_id) >= limits.MAX_SIGNERS:
            return Outcome.MALFORMED
        self._by_id[by] = signer
        return Outcome.ACCEPTED

    def signed(self, by: bytes, role: str, message: bytes, signature: bytes) -> bool:
        """Verify an officer's signature. An empty `role` accepts any role."""
        signer = self._by_id.get(by)
        if signer is None or (role and role not in signer.roles):
            return False
        return is_signed_by_officer(signer.key, message, signature)

    def freeze(self) -> tuple[Signer, ...]:
        """Return an immutable copy."""
        return tuple(self._by_id.values())


def _is_point(key: bytes) -> bool:
    if len(key) != OFFICER_KEY_BYTES:
        return False
    try:
        EllipticCurvePublicKey.from_encoded_point(SECP256R1(), key)
    except ValueError:
        return False
    return True


REGISTRAR = "registrar"
_ROW_OVERHEAD_BYTES = 200  # bytes of a row besides its acts


class Verdict(NamedTuple):
    """The result of validating a batch.

    `position` is that of the rejected change, from 1, or 0 if no single change is at fault.
    `message` and `acts` are the signed bytes and the changes to apply; both are empty for a
    repeated batch. `reason` explains a rejection that has several causes.
    """

    outcome: Outcome
    position: int = 0
    message: bytes = b""
    acts: tuple[Act, ...] = ()
    reason: str = ""


class SignedRoll:
    """The log, signers and voters of the cluster's signed roll, or of an electorate."""

    def __init__(self, roll: Roll, signers: Signers, *, is_electorate: bool = False) -> None:
        self.log = RollLog()
        self.signers = signers
        self.roll = roll
        self.voters = SignedVoters(roll, is_electorate=is_electorate)

    def message(self, cluster: bytes, seq: int, acts: Sequence[bytes]) -> bytes:
        """Return what a registrar signs for the next batch."""
        return batch_message(cluster, seq, self.log.before, acts)

    def apply(self, batch: pb.PutRollBatch, verdict: Verdict) -> None:
        """Apply a new batch that `check` has accepted."""
        names = iter(batch.names)
        for change in verdict.acts:
            self.voters.apply(change, next(names) if isinstance(change, Add) else "")
        self.log.begin(batch.cluster, batch.seq, digest(verdict.message))
        self.log.append(batch_row(batch.acts, batch.by, batch.seq, batch.signature))

    def check(self, batch: pb.PutRollBatch, rules: ChangeRules) -> Verdict:
        """Validate a batch without applying it."""
        if self.log.has_batch(batch.seq, batch.acts):
            return Verdict(Outcome.ACCEPTED)
        if not 0 < len(batch.acts) <= limits.MAX_ROLL_BATCH or len(batch.cluster) != CLUSTER_BYTES:
            return Verdict(Outcome.MALFORMED)
        if self.log.cluster not in (b"", batch.cluster):
            return Verdict(Outcome.CLUSTER_DIFFERS)
        if batch.seq != self.log.seq + 1:
            return Verdict(Outcome.SEQ_TAKEN)
        message = self.message(batch.cluster, batch.seq, batch.acts)
        if not self.signers.signed(batch.by, REGISTRAR, message, batch.signature):
            return Verdict(Outcome.SIGNATURE_INVALID)
        if not self.log.has_room(
            sum(len(change) + 1 for change in batch.acts) + _ROW_OVERHEAD_BYTES
        ):
            return Verdict(Outcome.ROLL_FULL)
        return self._check_changes(batch, message, rules)

    def _check_changes(self, batch: pb.PutRollBatch, message: bytes, rules: ChangeRules) -> Verdict:
        check = BatchValidator(self.voters, rules)
        names = iter(batch.names)
        acts = list[Act]()
        for position, written in enumerate(batch.acts, 1):
            try:
                change = parse_change(written)
            except ValueError:
                return Verdict(Outcome.ACT_INVALID, position)
            outcome = check.check(change, next(names, "") if isinstance(change, Add) else "")
            if outcome is not Outcome.ACCEPTED:
                return Verdict(outcome, position)
            acts.append(change)
        if next(names, None) is not None:
            return Verdict(Outcome.MALFORMED)
        return Verdict(Outcome.ACCEPTED, 0, message, tuple(acts))

    def load_row(self, row: bytes) -> None:
        """Load a row from a snapshot, after its voters. Raises ValueError if it is malformed."""
        try:
            fields: dict[str, Any] = json.loads(row)
            for change in fields.get("acts", (fields,)):
                self.voters.numbers.retire(change["number"])
                if "login_key" in change:
                    keys = from_base64(change["login_key"]), from_base64(change["ballot_key"])
                    self.voters.keys.add(keys)
        except (KeyError, TypeError, AttributeError, RecursionError):
            raise ValueError("not a row of the roll's log") from None
        self.log.append(row)


class ClusterRoll(SignedRoll):
    """The cluster's signed roll. Only here can voters replace their keys."""

    def __init__(self, roll: Roll, rules: "FreezeRules") -> None:
        super().__init__(roll, Signers())
        self.rules = rules

    def replace_keys(self, request: pb.ReplaceKeys) -> Outcome:
        """Validate and apply a voter's own key replacement."""
        outcome = self.check_keys(request)
        voter = self.voters.voter(request.number)
        if outcome is Outcome.ACCEPTED and voter is not None and not _has_keys(voter, request):
            self.voters.give_keys(voter, (request.login_key, request.ballot_key), own=True)
            self.log.append(_row_of(request))
        return outcome

    def check_keys(self, request: pb.ReplaceKeys) -> Outcome:
        """Validate a voter's own key replacement without applying it."""
        voter = self.voters.voter(request.number)
        if voter is None:
            return Outcome.NUMBER_UNKNOWN
        if _has_keys(voter, request):
            return Outcome.ACCEPTED
        if request.version != voter.pairs + 1:
            return Outcome.VERSION_WRONG
        if request.version > limits.MAX_KEY_PAIRS:
            return Outcome.TOO_MANY_KEYS
        keys = (request.login_key, request.ballot_key)
        if self.rules.is_frozen:
            return Outcome.ROLL_FROZEN
        outcome = BatchValidator(self.voters, self.rules).check_keys(keys)
        if outcome is not Outcome.ACCEPTED:
            return outcome
        message = NewKeys(request.number, request.version, *keys).message(self.log.cluster)
        signers = (voter.ballot_key, *keys)
        signed = len(request.signatures) == len(signers) and all(
            is_signed(key, message, signature)
            for key, signature in zip(signers, request.signatures, strict=True)
        )
        if not signed:
            return Outcome.SIGNATURE_INVALID
        has_room = self.log.has_room(len(_row_of(request)), by_voter=True)
        return Outcome.ACCEPTED if has_room else Outcome.ROLL_FULL


def _has_keys(voter: Voter, request: pb.ReplaceKeys) -> bool:
    """Return whether the request was already applied."""
    known = (voter.pairs, voter.public_key, voter.ballot_key)
    return known == (request.version, request.login_key, request.ballot_key)


def _row_of(request: pb.ReplaceKeys) -> bytes:
    new = NewKeys(request.number, request.version, request.login_key, request.ballot_key)
    return keys_row(new, request.signatures)


MAX_FREEZES = 20

MAX_LATE_ADDITIONS = 250_000
"""The numbers of the late voters must fit into one snapshot record."""


@dataclass(frozen=True, slots=True)
class Freeze:
    """The roll's head at the freeze, and the voters `added` and letters `reissued` since."""

    roll: Head
    added: dict[int, None] = field(default_factory=dict[int, None])
    reissued: int = 0


class Freezes:
    """The active freezes by election id, oldest first."""

    def __init__(self) -> None:
        self._known: dict[bytes, Freeze] = {}

    def __bool__(self) -> bool:
        return bool(self._known)

    def __contains__(self, election_id: bytes) -> bool:
        return election_id in self._known

    def __iter__(self) -> Iterator[tuple[bytes, Freeze]]:
        return iter(self._known.items())

    @property
    def is_full(self) -> bool:
        """Whether the limit of freezes is reached."""
        return len(self._known) >= MAX_FREEZES

    def get(self, election_id: bytes) -> Freeze | None:
        """Return the freeze for an election."""
        return self._known.get(election_id)

    def begin(self, election_id: bytes, freeze: Freeze) -> None:
        """Freeze the roll."""
        self._known[election_id] = freeze

    def end(self, election_id: bytes) -> None:
        """End the freeze for an election."""
        self._known.pop(election_id, None)

    def note_added(self, number: int) -> None:
        """Record a late voter."""
        for _, freeze in self:
            freeze.added[number] = None

    def note_reissued(self) -> None:
        """Record a reissued letter."""
        for election_id, freeze in self:
            self._known[election_id] = replace(freeze, reissued=freeze.reissued + 1)

    def frozen(self) -> tuple[tuple[bytes, Freeze], ...]:
        """Return an immutable copy."""
        return tuple((of, replace(freeze, added=freeze.added.copy())) for of, freeze in self)


BallotLookup = Callable[[bytes, str], tuple[SealedBox | None, bytes]]


class FreezeRules:
    """Enforces the freezes (rules 5 and 6).

    `cast` returns the box of the election with an id, and a voter's ballot in it.
    """

    def __init__(self, freezes: Freezes, cast: BallotLookup) -> None:
        self._freezes = freezes
        self._cast = cast

    def check(self, change: Act, voter: Voter | None, reissued: int) -> Outcome:
        """Check a change. `reissued` counts the earlier reissues in its batch."""
        if not self._freezes:
            return Outcome.ACCEPTED
        if isinstance(change, Add):
            is_full = any(len(freeze.added) >= MAX_LATE_ADDITIONS for _, freeze in self._freezes)
            return Outcome.ROLL_FROZEN if is_full else Outcome.ACCEPTED
        if not isinstance(change, Reissue) or voter is None:
            return Outcome.ROLL_FROZEN
        for election_id, freeze in self._freezes:
            sealed, cast = self._cast(election_id, voter.name)
            if sealed is None:
                continue
            if freeze.reissued + reissued >= sealed.terms.reissues:
                return Outcome.ROLL_FROZEN
            if cast and is_signed_by_voter(sealed.e, voter.ballot_key, cast):
                return Outcome.HAS_CAST
        return Outcome.ACCEPTED

    @property
    def is_frozen(self) -> bool:
        """Whether any freeze is active, so that voters may not replace their own keys."""
        return bool(self._freezes)

    def record(self, change: Act) -> None:
        """Record an applied change."""
        if isinstance(change, Add):
            self._freezes.note_added(change.number)
        elif isinstance(change, Reissue):
            self._freezes.note_reissued()
