"""The signed roll: registrars' batches and voters' key replacements, in a hash-chained log.

The signed roll is the part of the roll whose voters have a voter number. Only they can vote in
sealed elections. A registrar changes it with a batch: a numbered, signed list of changes, each an
`Add`, a `Change` of group or weight, a `Reissue` of keys, or a `Remove`. Stored data calls a change
an "act". These batches are not the batches of the Raft log.

`SignedRoll.check` validates a batch, with a `BatchValidator`. `SignedRoll.apply` then changes the
`SignedVoters`, and adds a row to the `RollLog`. An electorate is a `SignedRoll` too.

Every row is signed by a registrar, or by the voter whose keys it replaces, so a node cannot invent
a voter unnoticed. `quorate_proto.signing.roll` defines the bytes. Each row is applied whole or
rejected whole.

Rule 1. A batch names its predecessor. Of two batches with one sequence number, the second is
rejected and must be signed again. A repeated batch gets the first answer.
Rule 2. A voter number is used once. Removal from the cluster's roll is final.
Rule 3. No key appears twice, whatever its kind and its previous owner.
Rule 4. Only the voter can replace keys that they made themselves. A token is not enough.

`freezes.py` has the further rules that apply during a sealed election.
"""

import json
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import Any, NamedTuple, Protocol

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.ed25519 import KEY_BYTES, is_of_small_order, is_signed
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
)
from quorate_record.formats.signed_messages import Head
from quorate_record.meetings import is_card_group
from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.freezes import FreezeRules
from quorate_replication.state.roll.signers import Signers
from quorate_replication.state.roll.voters import (
    DUMMY_VOTER,
    Roll,
    SealedVoter,
    Voter,
    unpack_sealed_voter,
)

REGISTRAR = "registrar"
"""The role of an officer who may sign batches."""
_ROW_OVERHEAD_BYTES = 200
"""The size of a batch's row besides its changes."""
_SHARDS = 4096
"""The indexes of keys and numbers are sharded, because resizing one large table would block every
thread. They follow from the log and the roll, so snapshots omit them.
"""


class CompactKeySet:
    """A set of keys or hashes of one length, packed end to end, with no overhead for each."""

    def __init__(self, length: int = KEY_BYTES) -> None:
        self._length = length
        self._shards = defaultdict[int, bytearray](bytearray)

    def __len__(self) -> int:
        return sum(map(len, self._shards.values())) // self._length

    def __contains__(self, key: bytes) -> bool:
        shard = self._shard_for(key)
        offset = shard.find(key)
        while offset >= 0:
            if offset % self._length == 0:  # otherwise the match spans two keys
                return True
            offset = shard.find(key, offset + 1)
        return False

    def add(self, keys: Iterable[bytes]) -> None:
        """Add keys. They are never removed."""
        for key in keys:
            self._shard_for(key).extend(key)

    def _shard_for(self, key: bytes) -> bytearray:
        return self._shards[int.from_bytes(key[:2]) % _SHARDS]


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
        """Mark a number as used, so that it is never given again. A known owner keeps it."""
        self._shards[number % _SHARDS].setdefault(number, "")


class SignedVoters:
    """The voters of the signed roll by number. It applies changes that are already validated.

    An electorate differs in two ways. An entry's group says whether it has keys of its own. And a
    removed entry keeps its details, so that a `Change` can bring it back.
    """

    def __init__(self, roll: Roll, *, is_electorate: bool = False) -> None:
        self.roll = roll
        self._is_electorate = is_electorate
        # In an electorate, the login ids of removed entries by number. The login id may since have
        # been added again under another number, so `removed_voter` checks.
        self._removed_names: dict[int, str] = {}
        self.numbers = VoterNumbers()
        self.keys = CompactKeySet()
        """Every login key and ballot key that the roll has ever had (rule 3)."""

    def voter(self, number: int) -> Voter | None:
        """Return the voter who has this number now."""
        name = self.numbers.name_of(number)
        return self.roll.get(name) if name else None

    def sealed_voter(self, number: int) -> SealedVoter | None:
        """Like `voter`, but faster: return only what a sealed ballot needs."""
        name = self.numbers.name_of(number)
        return unpack_sealed_voter(self.roll.names.get(name, DUMMY_VOTER), name)

    def removed_voter(self, number: int) -> Voter | None:
        """Return the removed entry of an electorate that has this number, if it may return."""
        name = self._removed_names.get(number)
        voter = None if name is None else self.roll.get_any(name)
        if voter is None or voter.erased or is_card_group(voter.group):
            return None
        if voter.registered or voter.number != number:  # the login id has a newer entry
            return None
        return voter

    def index(self, number: int, name: str, *, registered: bool) -> None:
        """Record who has a number, or had it last."""
        self.numbers.give(number, name if registered else "")
        if self._is_electorate and name and not registered:
            self._removed_names[number] = name
        else:
            self._removed_names.pop(number, None)

    def apply(self, change: Act, name: str) -> None:
        """Apply a change. `name` is the login id for an `Add`, which has only the name's hash."""
        if isinstance(change, Add):
            self._add(change, name)
            return
        voter = self.voter(change.number) or self.removed_voter(change.number)
        if voter is None:
            return

        if isinstance(change, Change):
            self.index(change.number, voter.name, registered=True)
            self.roll.put(voter._replace(group=change.group, weight=change.weight, registered=True))
        elif isinstance(change, Reissue):
            self.give_keys(voter, (change.login_key, change.ballot_key), own_keys=False)
        else:
            self._remove(voter)

    def give_keys(self, voter: Voter, keys: Sequence[bytes], *, own_keys: bool) -> None:
        """Replace a voter's login key and ballot key, which revokes their tokens."""
        login_key, ballot_key = keys
        changed = voter._replace(
            public_key=login_key,
            ballot_key=ballot_key,
            key_version=voter.key_version + 1,
            pairs=voter.pairs + 1,
            own_keys=own_keys,
            code_lookup=b"",
        )
        self.roll.put(changed)
        self.keys.add(keys)

    def _add(self, change: Add, name: str) -> None:
        before = self.roll.get_any(name)
        if before is None:
            key_version = self.roll.erased_version + 1
            since = 0
        elif before.registered:
            # The voter moves to the signed roll with the same login key, so tokens stay valid.
            key_version = before.key_version
            since = before.since
        else:  # the name returns, and may belong to another person now
            key_version = before.key_version + 1
            since = key_version

        voter = Voter(
            name,
            change.group,
            change.login_key,
            key_version,
            registered=True,
            answers=() if before is None else before.answers,
            weight=change.weight,
            number=change.number,
            ballot_key=change.ballot_key,
            pairs=1,
            own_keys=self._is_electorate and change.group == OWN_KEYS,
            since=since,
        )
        if before is not None:
            self._removed_names.pop(before.number, None)
        self.roll.put(voter)
        self.keys.add((change.login_key, change.ballot_key))
        self.numbers.give(change.number, name)

    def _remove(self, voter: Voter) -> None:
        self.index(voter.number, voter.name, registered=False)
        if not self._is_electorate:
            voter = voter._replace(display_name="", code_lookup=b"")
        self.roll.put(voter._replace(registered=False))


class ChangeRules(Protocol):
    """The further rules that running elections impose on the changes of a signed roll."""

    def check(self, change: Act, voter: Voter | None, reissued: int, /) -> Outcome:
        """Return ACCEPTED or the rejection for a change.

        `voter` is the one whom it changes, or None for an addition. `reissued` counts the earlier
        reissues in its batch.
        """
        ...


class BatchValidator:
    """Validates the changes of one batch without applying them.

    A batch may mention each number, name and key only once, so the order of its changes does not
    matter.
    """

    def __init__(self, voters: SignedVoters, rules: ChangeRules) -> None:
        self._voters = voters
        self._rules = rules
        # What the earlier changes of this batch have used.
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

        if isinstance(change, Add):
            outcome = self._check_addition(change, name)
        else:
            outcome = self._check_existing(change)
        if outcome is not Outcome.ACCEPTED:
            return outcome

        voter = self._voters.voter(change.number) or self._voters.removed_voter(change.number)
        outcome = self._rules.check(change, voter, self._reissued)
        if isinstance(change, Reissue):
            self._reissued += 1
        if outcome is Outcome.ACCEPTED and isinstance(change, Add | Reissue):
            return self.check_keys((change.login_key, change.ballot_key))
        return outcome

    def check_keys(self, keys: Sequence[bytes]) -> Outcome:
        """Return ACCEPTED or the rejection for new keys."""
        for key in keys:
            # Anybody can forge signatures for a key of small order.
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
            is_full = len(roll) + len(self._names) > limits.MAX_ROLL_NAMES
            return Outcome.ROLL_FULL if is_full else Outcome.ACCEPTED
        if not before.registered:
            return Outcome.NAME_INVALID if before.erased else Outcome.ACCEPTED
        # The same name and key mean the same voter, who now moves to the signed roll.
        is_same_voter = not before.number and before.public_key == change.login_key
        return Outcome.ACCEPTED if is_same_voter else Outcome.NAME_TAKEN

    def _check_existing(self, change: Act) -> Outcome:
        """Check a change that is about a voter whom the roll has, or has had."""
        voter = self._voters.voter(change.number)
        if voter is None and isinstance(change, Change):
            voter = self._voters.removed_voter(change.number)
        if voter is None:
            return Outcome.NUMBER_UNKNOWN
        if not voter.registered:  # a removed entry returns
            if voter.name in self._names:
                return Outcome.NAME_TAKEN
            self._names.add(voter.name)

        if not isinstance(change, Reissue):
            return Outcome.ACCEPTED
        if voter.own_keys:
            return Outcome.KEYS_ARE_HERS
        return Outcome.ACCEPTED if change.version == voter.pairs + 1 else Outcome.VERSION_WRONG


class FrozenRollLog(NamedTuple):
    """An immutable view of the roll's log. The first three fields are as in `RollLog`."""

    cluster: bytes
    seq: int
    before: bytes
    length: int
    """The number of rows when the view was made."""
    live: Sequence[bytes]
    """The log's own list of rows. It only grows, so it need not be copied."""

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
        self._batch_positions: list[int] = []  # each batch's index in `rows`
        self._bytes = 0
        self._bytes_of_voters = 0  # the part of `_bytes` that voters' own key replacements take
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
        """Record the cluster id, and the number and hash of the last batch."""
        self.cluster = cluster
        self.seq = seq
        self.before = before

    def has_batch(self, seq: int, changes: Sequence[bytes]) -> bool:
        """Return whether the batch with this sequence number made exactly these changes."""
        if not 0 < seq <= len(self._batch_positions):
            return False
        row = self.rows[self._batch_positions[seq - 1]]
        # Canonical JSON sorts the fields, so a batch's row begins with its changes.
        return row.startswith(b'{"acts":[%b],"by":' % b",".join(changes))

    def has_room(self, length: int, *, by_voter: bool = False) -> bool:
        """Return whether a row of this length fits. Voters' own rows have a smaller quota."""
        if by_voter and self._bytes_of_voters + length > limits.MAX_OWN_KEYS_BYTES:
            return False
        return self._bytes + length <= limits.MAX_ROLL_LOG_BYTES

    def append(self, row: bytes) -> None:
        """Add the row of a registrar's batch, or of a voter's key replacement."""
        if row.startswith(b'{"acts"'):
            self._batch_positions.append(len(self.rows))
        else:
            self._bytes_of_voters += len(row)
        self.rows.append(row)
        self._bytes += len(row)
        self._tree.append(row)

    def freeze(self) -> FrozenRollLog:
        """Return an immutable view."""
        return FrozenRollLog(self.cluster, self.seq, self.before, len(self.rows), self.rows)


class Verdict(NamedTuple):
    """The result of validating a batch."""

    outcome: Outcome
    position: int = 0
    """The position of the rejected change, from 1; 0 if no single change is at fault."""
    message: bytes = b""
    """The bytes that the registrar signed, if the batch is accepted and new."""
    acts: tuple[Act, ...] = ()
    """The changes to apply. It is empty if the batch is rejected, or repeats an applied one."""
    reason: str = ""
    """An explanation, for a rejection that has several possible causes."""


class SignedRoll:
    """The log, signers and voters of the cluster's signed roll, or of an electorate."""

    def __init__(self, roll: Roll, signers: Signers, *, is_electorate: bool = False) -> None:
        self.log = RollLog()
        self.signers = signers
        self.roll = roll
        self.voters = SignedVoters(roll, is_electorate=is_electorate)

    def message(self, cluster: bytes, seq: int, changes: Sequence[bytes]) -> bytes:
        """Return what a registrar signs for the next batch."""
        return batch_message(cluster, seq, self.log.before, changes)

    def apply(self, batch: pb.PutRollBatch, verdict: Verdict) -> None:
        """Apply a new batch that `check` has accepted."""
        names = iter(batch.names)
        for change in verdict.acts:
            name = next(names) if isinstance(change, Add) else ""
            self.voters.apply(change, name)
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
        row_bytes = sum(len(change) + 1 for change in batch.acts) + _ROW_OVERHEAD_BYTES
        if not self.log.has_room(row_bytes):
            return Verdict(Outcome.ROLL_FULL)
        return self._check_changes(batch, message, rules)

    def _check_changes(self, batch: pb.PutRollBatch, message: bytes, rules: ChangeRules) -> Verdict:
        """Parse and validate each change of a batch whose signature is valid."""
        validator = BatchValidator(self.voters, rules)
        names = iter(batch.names)  # one for each addition
        changes = list[Act]()
        for position, written in enumerate(batch.acts, 1):
            try:
                change = parse_change(written)
            except ValueError:
                return Verdict(Outcome.ACT_INVALID, position)
            name = next(names, "") if isinstance(change, Add) else ""
            outcome = validator.check(change, name)
            if outcome is not Outcome.ACCEPTED:
                return Verdict(outcome, position)
            changes.append(change)

        if next(names, None) is not None:  # there are more names than additions
            return Verdict(Outcome.MALFORMED)
        return Verdict(Outcome.ACCEPTED, message=message, acts=tuple(changes))

    def load_row(self, row: bytes) -> None:
        """Load a row from a snapshot, after its voters. Raises ValueError if it is malformed.

        The voters show only the present. The rows supply every number and key that was ever used,
        which rules 2 and 3 need.
        """
        try:
            fields: dict[str, Any] = json.loads(row)
            changes = fields.get("acts", (fields,))  # a voter's own row is itself one change
            for change in changes:
                self.voters.numbers.retire(change["number"])
                if "login_key" in change:
                    keys = from_base64(change["login_key"]), from_base64(change["ballot_key"])
                    self.voters.keys.add(keys)
        except (KeyError, TypeError, AttributeError, RecursionError):
            raise ValueError("not a row of the roll's log") from None
        self.log.append(row)


class ClusterRoll(SignedRoll):
    """The cluster's signed roll. Only here can voters replace their keys."""

    def __init__(self, roll: Roll, rules: FreezeRules) -> None:
        super().__init__(roll, Signers())
        self.rules = rules

    def replace_keys(self, request: pb.ReplaceKeys) -> Outcome:
        """Validate and apply a voter's own key replacement."""
        outcome = self.check_keys(request)
        voter = self.voters.voter(request.number)
        if outcome is Outcome.ACCEPTED and voter is not None and not _has_keys(voter, request):
            self.voters.give_keys(voter, (request.login_key, request.ballot_key), own_keys=True)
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
        if self.rules.is_frozen:
            return Outcome.ROLL_FROZEN

        keys = (request.login_key, request.ballot_key)
        outcome = BatchValidator(self.voters, self.rules).check_keys(keys)
        if outcome is not Outcome.ACCEPTED:
            return outcome
        if not self._has_valid_signatures(voter, request):
            return Outcome.SIGNATURE_INVALID
        has_room = self.log.has_room(len(_row_of(request)), by_voter=True)
        return Outcome.ACCEPTED if has_room else Outcome.ROLL_FULL

    def _has_valid_signatures(self, voter: Voter, request: pb.ReplaceKeys) -> bool:
        """Return whether the voter's current ballot key and both new keys signed a request."""
        message = _new_keys(request).message(self.log.cluster)
        signing_keys = (voter.ballot_key, request.login_key, request.ballot_key)
        if len(request.signatures) != len(signing_keys):
            return False
        return all(
            is_signed(key, message, signature)
            for key, signature in zip(signing_keys, request.signatures, strict=True)
        )


def _has_keys(voter: Voter, request: pb.ReplaceKeys) -> bool:
    """Return whether the voter already has the request's keys, so that it is a repeat."""
    return (
        voter.pairs == request.version
        and voter.public_key == request.login_key
        and voter.ballot_key == request.ballot_key
    )


def _new_keys(request: pb.ReplaceKeys) -> NewKeys:
    return NewKeys(request.number, request.version, request.login_key, request.ballot_key)


def _row_of(request: pb.ReplaceKeys) -> bytes:
    return keys_row(_new_keys(request), request.signatures)
