"""Makes an electorate's entries from the member list, and writes them before the announcement.

Rule 1. An election's entries get fresh numbers and salts, and are sent in the order of those
        numbers. Nothing in its record then links an entry to the roll, unless codes are lasting.
Rule 2. An attempt drops what an earlier one has left, and begins again. The cluster refuses that
        once the electorate is announced.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from operator import itemgetter
from secrets import randbelow, token_bytes
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    ActionOutcome,
    Client,
    LocalError,
    NotFound,
    PutRollBatchOutcome,
    RollChange,
    RollChanged,
)
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.definition import ELECTION_CODES
from quorate_office.refusal import Refused
from quorate_office.roll import code_log
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import END_OF_NUMBERS, FIRST_NUMBER, CodeList
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.secret import delete_secrets, derive_code, make_secret
from quorate_office.roll.roll_copy import CodeState, code_state
from quorate_proto.signing.codes import derive_lookup, derive_part_code, derive_seeds
from quorate_proto.signing.electorate import MEMBER, OWN_KEYS
from quorate_proto.signing.roll import SALT_BYTES, Add, hash_name
from quorate_proto.v1.roll_pb2 import Voter, VoterDetails
from quorate_record.formats.signed_messages import Head

Progress = Callable[[int, int], None]
"""Called with the number of entries written, and their total."""
EntryChange = tuple[RollChange, VoterDetails | None]
_LOOKED_UP_SINGLY = 20  # more voters are read from the copy of the roll


class Candidate(NamedTuple):
    """A voter of the roll who is to get an entry, with their lasting code if the list has it.

    A member of a set brings the `salt` of all their entries, and the `election_code` if they have
    one already.
    """

    voter: Voter
    code: str
    has_own_keys: bool
    salt: bytes = b""
    election_code: str = ""

    @classmethod
    def of(cls, voter: Voter, letter: Letter | None, state: CodeState) -> "Candidate":
        """Make a candidate from one item of `Directory.entries`."""
        code = letter.code if letter and state == CodeState.VALID else ""
        has_own_keys = state == CodeState.NOT_NEEDED and bool(voter.number)
        return cls(voter, code, has_own_keys)

    @property
    def issue(self) -> code_log.Issue:
        """What the log gets about their entry, once `Rules.with_codes` has settled it."""
        return code_log.issue(self.salt, self.election_code)


def candidates_among(client: Client, codes: CodeList, logins: Collection[str]) -> list[Candidate]:
    """Return those with these login ids who are on the roll."""
    if len(logins) > _LOOKED_UP_SINGLY:
        return [
            Candidate.of(voter, letter, state)
            for voter, letter, state in Directory(client, codes).entries()
            if voter.name in logins
        ]
    candidates = list[Candidate]()
    for login in logins:
        with suppress(NotFound):
            candidates.append(candidate_for(client, codes, client.get_voter(login)))
    # `get_voter` also finds other spellings of a name.
    return [candidate for candidate in candidates if candidate.voter.name in logins]


def candidate_for(client: Client, codes: CodeList, voter: Voter) -> Candidate:
    """Return a voter of the roll as a candidate."""
    letter = codes.get(voter.name)
    cluster = client.get_roll_head().cluster
    return Candidate.of(voter, letter, code_state(voter, letter, cluster))


@dataclass(frozen=True, slots=True, kw_only=True)
class Rules:
    """The rules for who gets an entry, and with which weight and keys.

    Attributes:
        kind: "election" or "lasting", as a definition's `codes`.
        by_heads: every entry has the weight 1.
        is_named: officers name its voters, who may be in any group.
        part_id: the electorate's id, if it is that of a set's part.
    """

    groups: Collection[str]
    kind: str
    is_meeting: bool = False
    is_sealed: bool = False
    by_heads: bool = False
    is_named: bool = False
    part_id: bytes = b""

    def keys_of(self, login: str, code: str, cluster: bytes) -> tuple[bytes, bytes]:
        """Return the public keys that an entry gets with an election code."""
        own_code = derive_part_code(code, self.part_id) if self.part_id else code
        return public_keys(login, own_code, cluster)

    def allows_group(self, group: str) -> bool:
        """Return whether a member of this group may get an entry."""
        return self.is_named or group in self.groups

    def takes(self, voter: Voter) -> bool:
        """Return whether a voter gets an entry."""
        if not self.allows_group(voter.group):
            return False
        # A voter outside the signed roll has no number for a meeting, and no ballot key.
        needs_signed_roll = self.is_meeting or (self.is_sealed and self.kind != ELECTION_CODES)
        return bool(voter.number) or not needs_signed_roll

    def weight_of(self, voter: Voter) -> int:
        """Return the weight of a voter's entry."""
        return 1 if self.by_heads else (voter.weight or 1)

    def candidates(self, client: Client, codes: CodeList) -> list[Candidate]:
        """Return everybody who gets an entry now."""
        return [
            Candidate.of(voter, letter, state)
            for voter, letter, state in Directory(client, codes).entries(self.groups)
            if self.takes(voter)
        ]

    def with_codes(self, candidates: Iterable[Candidate], secret: bytes) -> list[Candidate]:
        """Give each candidate a salt, and an election code unless their entry keeps their keys."""
        settled = list[Candidate]()
        for candidate in candidates:
            salt = candidate.salt or token_bytes(SALT_BYTES)
            # A voter who was registered one by one has a key file, but no key for secret ballots.
            keeps_keys = candidate.has_own_keys or not (candidate.voter.number or self.is_sealed)
            code = ""
            if self.kind == ELECTION_CODES and not keeps_keys:
                code = candidate.election_code or derive_code(secret, salt, version=1)
            settled.append(candidate._replace(salt=salt, election_code=code))
        return settled

    def additions(self, candidates: Sequence[Candidate], cluster: bytes) -> Iterator[EntryChange]:
        """Yield the changes that add candidates `with_codes`, in the order of their numbers."""
        if self.is_meeting:  # its entries keep the roll's numbers
            numbers = [candidate.voter.number for candidate in candidates]
        else:
            numbers = _draw_numbers(len(candidates))
        for number, candidate in sorted(zip(numbers, candidates, strict=True), key=itemgetter(0)):
            yield self._addition(number, candidate, cluster)

    def _addition(self, number: int, candidate: Candidate, cluster: bytes) -> EntryChange:
        voter = candidate.voter
        salt = candidate.salt
        if candidate.election_code:
            group = MEMBER
            code = candidate.election_code
            keys = self.keys_of(voter.name, code, cluster)
        else:
            group = MEMBER if voter.number and not candidate.has_own_keys else OWN_KEYS
            code = candidate.code
            keys = (voter.public_key, voter.ballot_key or unusable_key())
        add = Add(number, group, self.weight_of(voter), *keys, hash_name(voter.name, number, salt))
        details = VoterDetails(
            number=number,
            display_name=voter.display_name,
            code_lookup=derive_lookup(code) if code else b"",
            key_pairs=1,
            salt=salt,
        )
        return RollChange(add, voter.name), details


def public_keys(login: str, code: str, cluster: bytes) -> tuple[bytes, bytes]:
    """Return the public keys of a code that was derived here, and so needs no checking."""
    login_seed, ballot_seed = derive_seeds(code, cluster, login)
    return _public_key(login_seed), _public_key(ballot_seed)


def _public_key(seed: bytes) -> bytes:
    return Ed25519PrivateKey.from_private_bytes(seed).public_key().public_bytes_raw()


def count(candidates: Iterable[Candidate]) -> Counter[tuple[str, int]]:
    """Count voters by their group and their weight on the roll."""
    voters = (candidate.voter for candidate in candidates)
    return Counter((voter.group, voter.weight or 1) for voter in voters)


def without_voters() -> LocalError:
    """Return the refusal of an election in which nobody could vote."""
    return local_error(
        "nobody on the member list is in this election's groups; add members first; see "
        "`quorate roll import`",
        code="electorate-empty",
    )


def write(  # noqa: PLR0913, PLR0917 - an electorate's rules and voters
    client: Client,
    codes: CodeList,
    electorate_id: bytes,
    rules: Rules,
    candidates: Sequence[Candidate],
    progress: Progress | None = None,
) -> Head:
    """Write an electorate, unless it is announced, and return its head. Raises LocalError."""
    if not candidates and not rules.is_meeting:
        raise without_voters()
    head = client.get_roll_head(electorate=electorate_id)
    if head.rows and client.drop_electorate(electorate_id).outcome != ActionOutcome.DONE:
        return Head(head.rows, head.root)  # it is announced (rule 2)

    def report(written: int) -> None:
        if progress is not None:
            progress(written, len(candidates))

    report(0)
    settled = rules.with_codes(candidates, make_secret(codes, electorate_id))
    changes = rules.additions(settled, head.cluster)
    result = client.change_electorate(electorate_id, changes, progress=report)
    if result.outcome != PutRollBatchOutcome.DONE:
        client.drop_electorate(electorate_id)
        raise refusal(result)
    if rules.kind == ELECTION_CODES:
        issues = [candidate.issue for candidate in settled]
        code_log.begin_log(client, codes.store, electorate_id, issues)
    head = client.get_roll_head(electorate=electorate_id)
    return Head(head.rows, head.root)


def abandon(client: Client, codes: CodeList, electorate_id: bytes) -> bool:
    """Drop an electorate and its secret. Returns False, and keeps both, if it is announced."""
    if is_written(client, electorate_id):
        client.drop_electorate(electorate_id)
        if is_written(client, electorate_id):
            return False
    code_log.drop_log(codes.store, electorate_id)
    delete_secrets(codes, [electorate_id])
    return True


def is_written(client: Client, electorate_id: bytes) -> bool:
    """Return whether the cluster has an electorate with this id."""
    return client.get_roll_head(electorate=electorate_id).rows > 0


def refusal(result: RollChanged) -> LocalError:
    """Return the error for a refused change of an electorate."""
    if result.outcome == PutRollBatchOutcome.ELECTION_OVER:
        return voting_is_over()
    if result.outcome == PutRollBatchOutcome.TOO_MANY_LATECOMERS:
        return no_more_latecomers()
    reason = f"{result.outcome} {result.refused_because}".strip()
    text = f"the list of voters was not changed: {reason}; `quorate doctor` may say why"
    return Refused(str(result.outcome), Message(text, code="electorate-refused", reason=reason))


def voting_is_over() -> LocalError:
    """Return the error for a change after the end."""
    text = "voting has ended, so the list of voters cannot change"
    return Refused("ELECTION_OVER", Message(text, code="electorate-over"))


def no_more_latecomers() -> LocalError:
    """Return the error for an addition beyond the definition's limit."""
    text = (
        "this election allows no more members to be added; if they must vote, annul it and "
        "announce it again"
    )
    return Refused("TOO_MANY_LATECOMERS", Message(text, code="too-many-latecomers"))


def _draw_numbers(wanted: int) -> list[int]:
    drawn = dict[int, None]()  # a set's order would depend on the numbers
    while len(drawn) < wanted:
        drawn[FIRST_NUMBER + randbelow(END_OF_NUMBERS - FIRST_NUMBER)] = None
    return list(drawn)


def unusable_key() -> bytes:
    """Return a public key whose private key nobody has."""
    return Ed25519PrivateKey.generate().public_key().public_bytes_raw()
