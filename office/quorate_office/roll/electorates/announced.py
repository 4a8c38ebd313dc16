"""The electorate of an announced election or a meeting: its codes, and its changes.

Every change is safe to repeat, and raises LocalError if the cluster refuses it.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from enum import StrEnum, auto
from typing import NamedTuple, Self

from quorate_client import (
    ActionResult,
    Client,
    LocalError,
    NotFound,
    PutRollBatchOutcome,
    RollChange,
    RollChanged,
    VoterKey,
)
from quorate_client.api.meetings import card_details
from quorate_client.errors import local_error
from quorate_client.sealed.definition import added_voters
from quorate_counting.definition import ELECTION_CODES, LASTING_CODES
from quorate_counting.display import quoted
from quorate_office.roll.cards import end_proxies_in
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.secret import (
    append_secret,
    current_code,
    derive_code,
    require_secret,
)
from quorate_office.roll.electorates.writing import (
    Candidate,
    EntryChange,
    Rules,
    public_keys,
    refusal,
)
from quorate_office.roll.roll_copy import accepts, code_state, in_pages
from quorate_office.roll.shares.units import weight_unit
from quorate_office.store.schema.electorates import NOTE_MISDIRECTED
from quorate_proto.signing.codes import check_of_lookup, derive_card_code, derive_lookup
from quorate_proto.signing.electorate import GUEST, OWN_KEYS
from quorate_proto.signing.encoding import FieldReader, from_json, to_json
from quorate_proto.signing.roll import Change, Reissue, Remove, parse_change
from quorate_proto.v1.roll_pb2 import Voter, VoterDetails
from quorate_record.formats.definition import needs_weights
from quorate_record.meetings import card_name

_DONE = PutRollBatchOutcome.DONE
_LOOKED_UP_SINGLY = 20  # more voters are read from the copy of the roll
_in_step = dict[bytes, tuple[bytes, bytes, Collection[str]]]()
"""By meeting, the heads and groups of its last complete `sync`. A door calls that every second."""


class Replaced(StrEnum):
    """The outcome of replacing an entry's code."""

    REPLACED = auto()
    HAS_VOTED = auto()
    """The entry keeps its code and its ballot. Record a dispute, if the member disowns that."""
    OWN_KEYS = auto()
    """The member has keys of their own, and no code."""


class Synced(NamedTuple):
    """The login ids that `sync` has added, and of those whose entries could not follow the roll."""

    added: list[str]
    waiting: list[str]


@dataclass(frozen=True, slots=True, kw_only=True)
class Electorate:
    """An electorate, as the officers of one folder have it.

    Attributes:
        name: of its election or meeting.
        weights: those that a new entry may have, or None for any.
    """

    client: Client = field(repr=False, compare=False)
    codes: CodeList = field(repr=False, compare=False)
    id: bytes
    name: str
    rules: Rules
    officers_see_voters: bool = False
    weights: Collection[int] | None = None

    @classmethod
    def of(cls, client: Client, codes: CodeList, name: str) -> Self | None:
        """Return the electorate of an election, a meeting, or the meeting of a vote.

        Returns None if it has none, is unknown, or its ballots are deleted.
        """
        try:
            election = client.get_election(name, as_officer=True)
        except NotFound:
            return cls._of_meeting(client, codes, name)
        if not election.electorate or election.HasField("delete_time"):
            return None
        if election.meeting:
            return cls._of_meeting(client, codes, election.meeting)
        weights = None
        if election.sealed:
            sealed = client.get_sealed_election(name, e=election.sealed).definition
            kind = sealed.codes
            sees = sealed.officers_see_voters
            by_heads = not needs_weights(sealed.questions)
            weights = {each.weight for each in sealed.classes}
        else:
            plain = client.get_election_details(name).definition
            kind = plain.codes or LASTING_CODES
            sees = plain.officers_see_voters
            by_heads = False
        groups = tuple(election.groups)
        is_sealed = bool(election.sealed)
        return cls(
            client=client,
            codes=codes,
            id=election.electorate,
            name=election.name,
            rules=Rules(groups=groups, kind=kind, is_sealed=is_sealed, by_heads=by_heads),
            officers_see_voters=sees,
            weights=weights,
        )

    @classmethod
    def _of_meeting(cls, client: Client, codes: CodeList, name: str) -> Self | None:
        if not client.get_roll_head().takes_details:  # older nodes have no meetings
            return None
        try:
            terms = client.get_meeting(name).terms
        except NotFound:
            return None
        if not terms.has_electorate:
            return None
        return cls(
            client=client,
            codes=codes,
            id=terms.meeting_id,
            name=name,
            rules=Rules(groups=terms.groups, kind=terms.codes or LASTING_CODES, is_meeting=True),
            officers_see_voters=terms.officers_see_voters,
        )

    @property
    def is_meeting(self) -> bool:
        """Whether it is a meeting's."""
        return self.rules.is_meeting

    @property
    def kind(self) -> str:
        """Which codes it has: "election" or "lasting"."""
        return self.rules.kind

    # ------------------------------------------------------------------ reading

    def entries(self, only: Iterable[str] | None = None) -> Iterator[Voter]:
        """Yield the entries by login id, or `only` those of these login ids. It needs no secret."""
        for names in [None] if only is None else in_pages(sorted(set(only))):
            yield from self.client.list_entries(self.id, names=names)

    def guests(self) -> list[Voter]:
        """Return the entries of a meeting's guests. `entries` has one only if asked for by name."""
        return guests_of(self.client, self.id) if self.is_meeting else []

    def entry(self, login: str) -> Voter:
        """Return a member's entry. Raises NotFound."""
        for entry in self.entries([login]):
            return entry
        raise NotFound(f"{quoted(login)} is not among the voters of {self.name}")

    def has_derived_code(self, entry: Voter) -> bool:
        """Return whether an entry's code is valid here alone."""
        return entry.group == GUEST or (self.kind == ELECTION_CODES and entry.group != OWN_KEYS)

    def letters(self, only: Iterable[str] | None = None) -> list[Letter]:
        """Return each entry with its current code, and with the member's details from the list.

        The code is empty for own keys, and for a lasting code that the list lacks.
        """
        secret = self._secret()
        found = list[Letter]()
        cluster = b"" if self.kind == ELECTION_CODES else self.client.get_roll_head().cluster
        for entry in self.entries(only):
            if not entry.salt:  # erased
                continue
            listed = self.codes.get(entry.name)
            letter = listed or Letter(0, entry.name, "", 1, "", "", shown_as=entry.display_name)
            if entry.group == OWN_KEYS:
                code = ""
            elif self.has_derived_code(entry):
                code = current_code(secret or self._require_secret(), entry)
            else:
                code = letter.code if _is_code_of(entry, letter, cluster) else ""
            salt = entry.salt.hex()
            weight = entry.weight or 1
            found.append(letter._replace(number=entry.number, weight=weight, code=code, salt=salt))
        return found

    def missing(self) -> list[Member]:
        """Return the members of its groups who have no entry, by display name."""
        directory = Directory(self.client, self.codes)
        if self.is_meeting:
            entered = [each.number for each in self.entries()]
            return directory.search(groups=self.rules.groups, without_numbers=entered).members
        found = filter(None, map(directory.get, self.client.who_is_excluded(self.name)))
        return sorted(found, key=lambda each: (each.display_name.casefold(), each.login_id))

    def voted(self, vote: str = "") -> frozenset[str] | None:
        """Return the login ids of those who have voted, in a meeting in this `vote`.

        Returns None if the ballots are sealed, and officers do not see who has voted.
        """
        name = vote or self.name
        if not self.officers_see_voters and self.client.get_election(name).sealed:
            return None
        return frozenset(each.name for each in self.client.list_entries(self.id, voted_in=name))

    def read_token(self) -> bytes:
        """Return the token for auditors' links. It is empty if anybody could always read."""
        return self.client.get_read_token(self.name)

    # ------------------------------------------------------------------ changing

    def admit(self, logins: Iterable[str]) -> list[str]:
        """Give entries to members, and return the login ids of those who had none.

        Raises NotFound for somebody who is not on the roll.
        """
        wanted = set(logins)
        wanted -= {each.name for each in self.entries(wanted)}
        candidates = [self._candidate(self.client.get_voter(login)) for login in sorted(wanted)]
        for voter, _, _ in candidates:
            self.check_admission(voter)
        if not candidates:
            return []
        back = self._bring_back(candidates)
        result = self._add([each for each in candidates if each.voter.name not in back])
        if result.outcome == _DONE or len(list(self.entries(wanted))) == len(wanted):
            return sorted(wanted)
        if self.is_meeting and result.outcome == PutRollBatchOutcome.NUMBER_TAKEN:
            raise local_error(
                "a member cannot return to a meeting during a secret vote; try again after it",
                code="admit-returning",
            )
        raise refusal(result)

    def check_admission(self, voter: Voter) -> None:
        """Raise LocalError unless a voter with this group and weight can get an entry."""
        name = voter.display_name or voter.name
        weight = self.rules.weight_of(voter)
        if voter.group not in self.rules.groups:
            groups = ", ".join(self.rules.groups)
            raise local_error(
                f"{quoted(name)} is in the group {quoted(voter.group)}, and this vote is for "
                f"{groups}; change their group first",
                code="admit-other-group",
                name=name,
                group=voter.group,
                groups=groups,
            )
        if not self.rules.takes(voter):
            raise local_error(
                f"{quoted(name)} was registered with a key, and has no code for this ballot; "
                "remove them, and add them to the member list",
                code="admit-unsigned",
                name=name,
            )
        if self.weights is not None and weight not in self.weights:
            share = weight_unit(self.codes).format(weight)
            text = (
                f"{quoted(name)} has the weight {share}, which nobody else in this secret ballot "
                "has; the result would show their vote, so they cannot be added with it"
            )
            raise local_error(text, code="admit-rare-weight", name=name, weight=share)

    def replace_code(self, login: str, *, replaces: int = 0) -> Replaced:
        """Give an entry its next election code, as one step of `replacing_codes`. Raises NotFound.

        With `replaces`, the entry's `key_pairs` as last seen, a repeat changes nothing.
        """
        entry = self.entry(login)
        if entry.group == OWN_KEYS:
            return Replaced.OWN_KEYS
        if replaces not in {0, entry.key_pairs}:
            return Replaced.REPLACED
        if not self.has_derived_code(entry):
            raise ValueError("a lasting code is replaced on the roll")
        outcome = self._next_code(
            entry, self._require_secret(), self.client.get_roll_head().cluster
        )
        if outcome == Replaced.REPLACED:
            with suppress(LocalError):  # it is done, and only a restore needs the note
                self.codes.store.query(NOTE_MISDIRECTED, (self.id, login, entry.key_pairs))
        return outcome

    def replace_unused_codes(self) -> list[str]:
        """Give those who have not voted election codes from a new secret. Returns who got one.

        Guests get one too, and are not returned: no mail reaches them.
        """
        self._require_secret()
        append_secret(self.codes, self.id)
        secret = self._require_secret()
        cluster = self.client.get_roll_head().cluster
        voted = (not self.is_meeting and self.voted()) or ()
        for guest in self.guests():
            self._next_code(guest, secret, cluster)
        return [
            entry.name
            for entry in list(self.entries())
            if self.has_derived_code(entry) and entry.salt and entry.name not in voted
            if self._next_code(entry, secret, cluster) == Replaced.REPLACED
        ]

    def follow_keys(self, only: Iterable[str] | None = None) -> list[str]:
        """Give entries with lasting codes the keys of the codes that the roll has now.

        Returns the login ids of those who keep their former keys, because they have voted.
        """
        if self.kind == ELECTION_CODES:
            return []
        entries = {each.name: each for each in self.entries(only) if each.group != OWN_KEYS}
        return [
            voter.name
            for voter, code, _ in self._on_roll(entries)
            if voter.number and not voter.own_keys  # they were told to keep their code
            if voter.public_key != entries[voter.name].public_key
            if self._rekey(entries[voter.name], (voter.public_key, voter.ballot_key), code)
            == Replaced.HAS_VOTED
        ]

    def dispute(self, login: str, vote: str = "") -> ActionResult:
        """Record that a member disowns their ballot, in a meeting that of this `vote`."""
        return self.client.record_dispute(vote or self.name, self.entry(login).number)

    def sync(self) -> Synced:
        """Bring a meeting's electorate in step with the member list. It is quick if it is.

        During a secret vote, removals and new weights wait for the next call.
        """
        roll = self.client.get_roll_head().root
        seen = roll, self.client.get_roll_head(electorate=self.id).root, self.rules.groups
        if _in_step.get(self.id) == seen:
            return Synced([], [])
        wanted = {it.voter.number: it for it in self.rules.candidates(self.client, self.codes)}
        entries = {each.number: each for each in self.entries()}
        waiting = self._change_or_remove(entries, wanted)
        new = [each for number, each in sorted(wanted.items()) if number not in entries]
        added = self._bring_back(new)
        waiting += self.follow_keys()
        settled = {*waiting, *added}
        new = [each for each in new if each.voter.name not in settled]
        while new:
            result = self._add(new)
            added += [each.voter.name for each in new[: result.done]]
            new = new[result.done :]
            refused = result.refused
            waiting += [refused.name] if refused else [each.voter.name for each in new]
            new = [each for each in new if refused and each.voter.name != refused.name]
        if not waiting:
            _in_step[self.id] = seen
        return Synced(added, waiting)

    def _change_or_remove(
        self, entries: Mapping[int, Voter], wanted: Mapping[int, Candidate]
    ) -> list[str]:
        """Apply the roll's weights and removals, and return the login ids of those refused."""
        changes = list[RollChange]()
        for number, entry in sorted(entries.items()):
            if number not in wanted:
                changes.append(RollChange(Remove(number), entry.name))
            elif (weight := wanted[number].voter.weight or 1) != (entry.weight or 1):
                changes.append(RollChange(Change(number, entry.group, weight), entry.name))
        if not changes:
            return []
        done = self.client.change_electorate(self.id, [(each, None) for each in changes]).done
        if gone := {each.act.number for each in changes[:done] if isinstance(each.act, Remove)}:
            end_proxies_in(self.client, self.name, gone)
        return [each.name for each in changes[done:]]

    def _bring_back(self, candidates: list[Candidate]) -> list[str]:
        """Restore the entries of those who had left a meeting's groups, and return who is back."""
        if not (self.is_meeting and candidates):
            return []
        former = added_voters(self.client.get_roll_log(electorate=self.id))
        changes = [
            RollChange(Change(it.number, former[it.number][0], it.weight or 1), it.name)
            for it, _, _ in candidates
            if it.number in former
        ]
        if not changes:
            return []
        done = self.client.change_electorate(self.id, [(each, None) for each in changes]).done
        return [each.name for each in changes[:done]]

    def _secret(self) -> bytes:
        return self._require_secret() if self.kind == ELECTION_CODES else b""

    def _require_secret(self) -> bytes:
        return require_secret(self.codes, self.id, self.name)

    def _candidate(self, voter: Voter) -> Candidate:
        letter = self.codes.get(voter.name)
        cluster = self.client.get_roll_head().cluster
        return Candidate.of(voter, letter, code_state(voter, letter, cluster))

    def _on_roll(self, logins: Collection[str]) -> list[Candidate]:
        if len(logins) > _LOOKED_UP_SINGLY:
            everybody = Directory(self.client, self.codes).entries()
            return [Candidate.of(*each) for each in everybody if each[0].name in logins]
        found = list[Candidate]()
        for login in logins:
            with suppress(NotFound):
                found.append(self._candidate(self.client.get_voter(login)))
        return [each for each in found if each.voter.name in logins]

    def _add(self, candidates: list[Candidate]) -> RollChanged:
        cluster = self.client.get_roll_head().cluster
        additions = self.rules.additions(candidates, self._secret(), cluster)
        return self.client.change_electorate(self.id, additions)

    def _next_code(self, entry: Voter, secret: bytes, cluster: bytes) -> Replaced:
        code = derive_code(secret, entry.salt, entry.key_pairs + 1)
        return self._rekey(entry, public_keys(entry.name, code, cluster), code)

    def _rekey(self, entry: Voter, keys: tuple[bytes, bytes], code: str) -> Replaced:
        version = entry.key_pairs + 1
        lookup = derive_lookup(code) if code else b""
        details = VoterDetails(number=entry.number, code_lookup=lookup, key_pairs=version)
        change = RollChange(Reissue(entry.number, version, *keys), entry.name)
        cards = self._card_renewals(entry.number, code) if self.is_meeting and code else []
        result = self.client.change_electorate(self.id, [(change, details), *cards])
        if result.outcome == PutRollBatchOutcome.HAS_CAST:
            return Replaced.HAS_VOTED
        if result.outcome != _DONE and self.entry(entry.name).public_key != keys[0]:
            raise refusal(result)  # and no other officer has done the same meanwhile
        return Replaced.REPLACED

    def _card_renewals(self, holder: int, code: str) -> list[EntryChange]:
        """Return the changes that let a holder's voting cards follow their new code."""
        proxies = self.client.get_meeting(self.name, numbers=True).proxies
        versions = {each.card: 1 for each in proxies if each.holder == holder}
        for row in self.client.get_roll_log(electorate=self.id) if versions else ():
            for written in FieldReader(from_json(row)).array("acts"):
                act = parse_change(to_json(written))
                if isinstance(act, Reissue) and act.number in versions:
                    versions[act.number] = act.version
        cluster = self.client.get_roll_head().cluster
        changes = list[EntryChange]()
        for card, version in versions.items():
            card_code = derive_card_code(code, card)
            keys = VoterKey.from_code(card_name(card), card_code, cluster)
            renewal = Reissue(card, version + 1, *keys.public_pair)
            changes.append((RollChange(renewal, keys.name), card_details(renewal, card_code)))
        return changes


def open_electorates(client: Client, codes: CodeList) -> list[Electorate]:
    """Return the electorates of the elections and meetings that are announced and not over."""
    names = [each.name for each in client.list_electorates() if each.name]
    return [found for name in names if (found := Electorate.of(client, codes, name))]


def guests_of(client: Client, electorate_id: bytes) -> list[Voter]:
    """Return the guests of a meeting's electorate, without the erased ones."""
    with suppress(NotFound):
        listed = client.list_entries(electorate_id, guests=True)
        return [each for each in listed if each.group == GUEST and each.salt]
    return []


def _is_code_of(entry: Voter, letter: Letter, cluster: bytes) -> bool:
    is_known = bool(letter.code) and entry.code_check == check_of_lookup(derive_lookup(letter.code))
    return is_known or accepts(entry, letter, cluster)
