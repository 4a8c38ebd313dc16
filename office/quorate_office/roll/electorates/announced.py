"""The electorate of an announced election or a meeting: its codes, and its changes.

Every change is safe to repeat, and raises LocalError if the cluster refuses it.

An entry is a `Voter` whose `group` gives its kind: a member, a guest, or a member with own keys. An
entry without a salt was erased.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from enum import StrEnum, auto
from typing import NamedTuple, Self

from quorate_client import (
    ActionResult,
    Client,
    ElectionDetails,
    LocalError,
    NotFound,
    PutRollBatchOutcome,
    RollChange,
    RollChanged,
    VoterKey,
)
from quorate_client.api.meetings import card_details
from quorate_client.errors import local_error
from quorate_client.sealed.definition import replay_roll
from quorate_counting.definition import ELECTION_CODES, LASTING_CODES
from quorate_counting.display import quoted
from quorate_office.roll import code_log
from quorate_office.roll.cards import end_proxies_in
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.secret import (
    append_secret,
    current_code,
    derive_code,
    find_secret,
    require_secret,
)
from quorate_office.roll.electorates.sync_point import SyncPoint
from quorate_office.roll.electorates.writing import (
    Candidate,
    EntryChange,
    Rules,
    candidate_for,
    candidates_among,
    refusal,
    unusable_key,
)
from quorate_office.roll.log_rows import changes_in
from quorate_office.roll.roll_copy import accepts, in_pages
from quorate_office.roll.shares.units import weight_unit
from quorate_office.store.schema.electorates import NOTE_MISDIRECTED
from quorate_proto.signing.codes import check_of_lookup, derive_card_code, derive_lookup
from quorate_proto.signing.electorate import GUEST, MEMBER, OWN_KEYS
from quorate_proto.signing.encoding import FieldReader, from_json, to_json
from quorate_proto.signing.roll import Change, Reissue, Remove, parse_change
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import Voter, VoterDetails
from quorate_record.formats.definition import needs_weights
from quorate_record.meetings import card_name

_DONE = PutRollBatchOutcome.DONE


class Replaced(StrEnum):
    """The outcome of replacing an entry's code."""

    REPLACED = auto()
    HAS_VOTED = auto()
    """The entry keeps its code and its ballot. Record a dispute, if the member disowns that."""
    OWN_KEYS = auto()
    """The member has keys of their own, and no code."""


class Synced(NamedTuple):
    """The result of `sync`, as login ids."""

    added: list[str]
    waiting: list[str]
    """The members whose entries could not follow the roll yet."""


class OtherBallots(NamedTuple):
    """The names of the parts that have a member, though they are not for the member's group."""

    blocked: list[str]
    kept: list[str]


@dataclass(frozen=True, slots=True, kw_only=True)
class Electorate:
    """An electorate, as the officers of one folder have it.

    Attributes:
        name: the name of its election or meeting.
        weights: the weights that a new entry may have, or None for any.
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
            details = client.get_election_details(name, as_officer=True)
        except NotFound:
            return cls.of_meeting(client, codes, name)
        return cls.of_election(client, codes, details)

    @classmethod
    def of_election(cls, client: Client, codes: CodeList, details: ElectionDetails) -> Self | None:
        """Like `of`, for an election that is read already."""
        election = details.election
        if not election.electorate or election.HasField("delete_time"):
            return None
        if election.meeting:
            return cls.of_meeting(client, codes, election.meeting)
        weights = None
        if election.sealed:
            sealed = client.get_sealed_election(election.name, e=election.sealed).definition
            kind = sealed.codes
            officers_see_voters = sealed.officers_see_voters
            by_heads = not needs_weights(sealed.questions)
            weights = {weight_class.weight for weight_class in sealed.classes}
        else:
            plain = details.definition
            kind = plain.codes or LASTING_CODES
            officers_see_voters = plain.officers_see_voters
            by_heads = False
        rules = Rules(
            groups=tuple(election.groups),
            kind=kind,
            is_sealed=bool(election.sealed),
            by_heads=by_heads,
            is_named=election.named_voters,
            part_id=election.electorate if election.part_of else b"",
        )
        return cls(
            client=client,
            codes=codes,
            id=election.electorate,
            name=election.name,
            rules=rules,
            officers_see_voters=officers_see_voters,
            weights=weights,
        )

    @classmethod
    def of_meeting(cls, client: Client, codes: CodeList, name: str) -> Self | None:
        """Like `of`, for the name of a meeting."""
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
        """Whether it belongs to a meeting."""
        return self.rules.is_meeting

    @property
    def kind(self) -> str:
        """The kind of its codes: "election" or "lasting"."""
        return self.rules.kind

    @property
    def parts(self) -> Sequence["Electorate"]:
        """The electorates that the cluster has for it. Only a set has several; see `sets`."""
        return (self,)

    # ------------------------------------------------------------------ reading

    def entries(self, only: Iterable[str] | None = None) -> Iterator[Voter]:
        """Yield the entries by login id, or `only` those of these login ids. It needs no secret."""
        if only is None:
            yield from self.client.list_entries(self.id, names=None)
            return
        for names in in_pages(sorted(set(only))):
            yield from self.client.list_entries(self.id, names=names)

    def entries_with_erased(self) -> list[Voter]:
        """Return the entries, and each erased member's number and weight, which a record keeps."""
        signed = replay_roll(self.client.get_roll_log(electorate=self.id))
        entries = list(self.entries())
        listed = {entry.number for entry in entries}
        for number, (group, weight) in sorted(signed.items()):
            if number not in listed and group in {MEMBER, OWN_KEYS}:
                entries.append(Voter(number=number, weight=weight))
        return entries

    def guests(self) -> list[Voter]:
        """Return the entries of a meeting's guests. `entries` has one only if asked for by name."""
        return guests_of(self.client, self.id) if self.is_meeting else []

    def entry(self, login: str) -> Voter:
        """Return a member's entry. Raises NotFound."""
        for entry in self.entries([login]):
            return entry
        raise NotFound(f"{quoted(login)} is not among the voters of {self.name}")

    def has_derived_code(self, entry: Voter) -> bool:
        """Return whether an entry's code comes from the secret, and so works only here."""
        if self.is_blocked(entry):
            return False
        return entry.group == GUEST or (self.kind == ELECTION_CODES and entry.group != OWN_KEYS)

    def is_blocked(self, entry: Voter) -> bool:
        """Return whether `block` has taken an entry's code."""
        return bool(self.rules.part_id) and _lacks_code(entry)

    def code_version(self, entry: Voter) -> int:
        """Return how many election codes an entry's member has had, up to that of this entry."""
        secret = find_secret(self.codes, self.id) if self.rules.part_id else None
        if secret is None:
            return entry.key_pairs
        _, version = current_code(secret, entry, is_of_set=True)
        return version

    def letters(self, only: Iterable[str] | None = None) -> list[Letter]:
        """Return each entry with its current code, and with the member's details from the list.

        The code is empty for own keys, and for a lasting code that the list lacks.
        """
        return self.letters_of(self.entries(only))

    def letters_of(self, entries: Iterable[Voter]) -> list[Letter]:
        """Like `letters`, for entries that were read already."""
        secret = self._secret_if_needed()
        is_of_set = bool(self.rules.part_id)
        cluster = b"" if self.kind == ELECTION_CODES else self.client.get_roll_head().cluster
        letters = list[Letter]()
        for entry, listed in self._with_listed(entries):
            if not entry.salt or self.is_blocked(entry):  # the former is erased
                continue
            if entry.group == OWN_KEYS:
                code = ""
            elif self.has_derived_code(entry):
                # Among lasting codes, only a guest needs the secret.
                code, _ = current_code(secret or self._require_secret(), entry, is_of_set=is_of_set)
            else:
                code = listed.code if _is_code_of(entry, listed, cluster) else ""
            letter = listed._replace(
                number=entry.number, weight=entry.weight or 1, code=code, salt=entry.salt.hex()
            )
            letters.append(letter)
        return letters

    def _with_listed(self, entries: Iterable[Voter]) -> Iterator[tuple[Voter, Letter]]:
        """Yield each entry with its member's letter in the code list, or else a blank one."""
        for page in in_pages(entries):
            listed = self.codes.get_all([entry.name for entry in page])
            for entry in page:
                yield entry, listed.get(entry.name) or _blank_letter(entry)

    def missing(self, only: Collection[Member] | None = None) -> list[Member]:
        """Return the members of its groups who have no entry, of all or `only` some, by name."""
        directory = Directory(self.client, self.codes)
        numbers = None if only is None else [member.number for member in only]
        if self.is_meeting:
            entered = [entry.number for entry in self.entries()]
            groups = self.rules.groups
            return directory.search(groups=groups, numbers=numbers, without_numbers=entered).members
        # A voter outside the signed roll has the number 0, by which no node can be asked.
        if numbers is None or 0 in numbers:
            logins = set(self.client.who_is_excluded(self.name))
        else:
            logins = set[str]()
            for page in in_pages(numbers):
                logins |= self.client.who_is_excluded(self.name, numbers=page)
        if only is not None:
            logins &= {member.login_id for member in only}
        members = filter(None, map(directory.get, logins))
        return sorted(members, key=lambda member: (member.display_name.casefold(), member.login_id))

    def voted(self, vote: str = "", only: Collection[str] | None = None) -> frozenset[str] | None:
        """Return the login ids, of all or `only` some, of those who have voted.

        In a meeting, `vote` names the vote. Returns None if the ballots are sealed, and officers do
        not see who has voted.
        """
        name = vote or self.name
        if not self.officers_see_voters and self.client.get_election(name).sealed:
            return None
        logins = set[str]()
        for names in [None] if only is None else in_pages(only):
            entries = self.client.list_entries(self.id, names=names, voted_in=name)
            logins.update(entry.name for entry in entries)
        return frozenset(logins)

    def ballots_left(self, only: Collection[str] | None = None) -> dict[str, list[str]] | None:
        """Return the parts that members who have begun have left. One ballot is cast at once."""
        del only
        return {}

    def disputed(self, vote: str, entries: Iterable[Voter]) -> set[str]:
        """Return the login ids of those among all `entries` who disown their ballot in `vote`."""
        return {entry.name for entry in entries if vote in entry.disputed_in}

    def lacks_ballot(self, login: str) -> bool:
        """Return whether `admit` would give a member a ballot."""
        return not any(self.entries([login]))

    def other_ballots(self, login: str) -> OtherBallots:
        """Return a member's ballots in the parts of other groups. One part has no others."""
        del login
        return OtherBallots(blocked=[], kept=[])

    def read_token(self) -> bytes:
        """Return the token for auditors' links. It is empty if anybody could always read."""
        return self.client.get_read_token(self.name)

    # ------------------------------------------------------------------ changing

    def admit(self, logins: Iterable[str]) -> list[str]:
        """Give entries to members, and return the login ids of those who had none.

        Raises NotFound for somebody who is not on the roll.
        """
        wanted = set(logins)
        wanted -= {entry.name for entry in self.entries(wanted)}
        voters = [self.client.get_voter(login) for login in sorted(wanted)]
        candidates = [candidate_for(self.client, self.codes, voter) for voter in voters]
        for candidate in candidates:
            self.check_admission(candidate.voter)
        if not candidates:
            return []
        returned = self._bring_back(candidates)
        result = self.add(_except(candidates, returned))
        # After a refusal, another officer may have added them meanwhile.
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
        if not self.rules.allows_group(voter.group):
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

        `replaces` is the entry's `key_pairs` as last seen. With it, a repeat changes nothing.
        """
        entry = self.entry(login)
        if entry.group == OWN_KEYS:
            return Replaced.OWN_KEYS
        if replaces not in {0, entry.key_pairs}:
            return Replaced.REPLACED
        if not self.has_derived_code(entry):
            raise ValueError("a lasting code is replaced on the roll")
        secret = self._require_secret()
        outcome = self._next_code(entry, secret, self.client.get_roll_head().cluster)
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
        # A meeting's codes are needed for further votes, so there everybody gets a new one.
        voted = None if self.is_meeting else self.voted()
        for guest in self.guests():
            self._next_code(guest, secret, cluster)
        replaced = list[str]()
        for entry in list(self.entries()):
            if not self.has_derived_code(entry) or not entry.salt or entry.name in (voted or ()):
                continue
            if self._next_code(entry, secret, cluster) == Replaced.REPLACED:
                replaced.append(entry.name)
        return replaced

    def follow_keys(self, only: Iterable[str] | None = None) -> list[str]:
        """Give entries with lasting codes the keys of the codes that the roll has now.

        Returns the login ids of those who keep their former keys, because they have voted.
        """
        if self.kind == ELECTION_CODES:
            return []
        entries = {entry.name: entry for entry in self.entries(only) if entry.group != OWN_KEYS}
        have_voted = list[str]()
        for voter, code, *_ in candidates_among(self.client, self.codes, entries):
            entry = entries[voter.name]
            # A voter who has made their own keys since was told to keep their code for this vote.
            if not voter.number or voter.own_keys or voter.public_key == entry.public_key:
                continue
            if self._rekey(entry, (voter.public_key, voter.ballot_key), code) == Replaced.HAS_VOTED:
                have_voted.append(voter.name)
        return have_voted

    def dispute(self, login: str, vote: str = "") -> ActionResult:
        """Record that a member disowns their ballot. In a meeting, `vote` names the vote."""
        return self.client.record_dispute(vote or self.name, self.entry(login).number)

    def sync(self) -> Synced:
        """Bring a meeting's electorate in step with the member list. It is quick if it is.

        During a secret vote, removals and new weights wait for the next call.
        """
        point = SyncPoint.read(self.client, self.id, self.rules.groups)
        logins = point.changed_members(self.client, self.codes)
        if logins is None:
            candidates = self.rules.candidates(self.client, self.codes)
        else:
            candidates = candidates_among(self.client, self.codes, logins)
        wanted = {
            candidate.voter.number: candidate
            for candidate in candidates
            if self.rules.takes(candidate.voter)
        }
        entries = {entry.number: entry for entry in self.entries(logins) if entry.group != GUEST}
        if logins is None:
            self._log_departures(entries.values())
        new = [wanted[number] for number in sorted(wanted) if number not in entries]

        waiting = self._change_or_remove(entries, wanted)
        added = self._bring_back(new)
        waiting += self.follow_keys(logins)
        additions = self._add_all_possible(_except(new, [*waiting, *added]))
        added += additions.added
        waiting += additions.waiting
        if not waiting:
            point.note_in_step()
        return Synced(added, waiting)

    def _log_departures(self, entries: Iterable[Voter]) -> None:
        """A removal from the roll takes a member out of its meetings without this folder."""
        logged = code_log.with_code(code_log.read_issues(self.codes.store, self.id))
        departed = logged.keys() - {code_log.member_id(entry.salt) for entry in entries}
        self._log((member, code_log.NO_CODE) for member in sorted(departed))

    def _add_all_possible(self, candidates: list[Candidate]) -> Synced:
        """Add entries. One that the cluster refuses does not hold up the others."""
        added = list[str]()
        waiting = list[str]()
        remaining = candidates
        while remaining:
            result = self.add(remaining)
            added += [candidate.voter.name for candidate in remaining[: result.done]]
            remaining = remaining[result.done :]
            if result.refused is None:
                waiting += [candidate.voter.name for candidate in remaining]
                break
            waiting.append(result.refused.name)
            remaining = _except(remaining, [result.refused.name])
        return Synced(added, waiting)

    def _change_or_remove(
        self, entries: Mapping[int, Voter], wanted: Mapping[int, Candidate]
    ) -> list[str]:
        """Apply the roll's weights and removals, and return the login ids of those refused."""
        changes = list[RollChange]()
        for number, entry in sorted(entries.items()):
            if number not in wanted:
                changes.append(RollChange(Remove(number), entry.name))
                continue
            weight = wanted[number].voter.weight or 1
            if weight != (entry.weight or 1):
                changes.append(RollChange(Change(number, entry.group, weight), entry.name))
        applied = self._submit(changes)
        removed = {change.act.number for change in applied if isinstance(change.act, Remove)}
        if removed:
            self._log(code_log.withdrawal(entries[number].salt) for number in removed)
            end_proxies_in(self.client, self.name, removed)
        return [change.name for change in changes[len(applied) :]]

    def _bring_back(self, candidates: list[Candidate]) -> list[str]:
        """Restore the entries of those who had left a meeting's groups, and return who is back."""
        if not self.is_meeting or not candidates:
            return []
        logged = changes_in(self.client.get_roll_log(electorate=self.id))
        additions = [change for change in logged if change["act"] == "add"]
        kind_of = {addition["number"]: addition["group"] for addition in additions}
        changes = list[RollChange]()
        for voter, *_ in candidates:
            if voter.number in kind_of:
                change = Change(voter.number, kind_of[voter.number], voter.weight or 1)
                changes.append(RollChange(change, voter.name))
        returned = [change.name for change in self._submit(changes)]
        if returned and self.kind == ELECTION_CODES:
            with suppress(LocalError):  # a folder without the secret has no log either
                letters = self.letters(returned)
                self._log(code_log.issue(bytes.fromhex(back.salt), back.code) for back in letters)
        return returned

    def _submit(self, changes: list[RollChange]) -> list[RollChange]:
        """Submit changes that have no details, and return those before the first refusal."""
        if not changes:
            return []
        result = self.client.change_electorate(self.id, [(change, None) for change in changes])
        return changes[: result.done]

    def _secret_if_needed(self) -> bytes:
        return self._require_secret() if self.kind == ELECTION_CODES else b""

    def _require_secret(self) -> bytes:
        return require_secret(self.codes, self.id, self.name)

    def add(self, candidates: list[Candidate]) -> RollChanged:
        """Submit entries for these candidates, without the checks of `admit`."""
        cluster = self.client.get_roll_head().cluster
        settled = self.rules.with_codes(candidates, self._secret_if_needed())
        result = self.client.change_electorate(self.id, self.rules.additions(settled, cluster))
        if result.outcome != _DONE:  # the cluster may have taken some
            salts = {entry.salt for entry in self.entries(added.voter.name for added in settled)}
            settled = [candidate for candidate in settled if candidate.salt in salts]
        self._log(candidate.issue for candidate in settled)
        return result

    def _log(self, issues: Iterable[code_log.Issue]) -> None:
        if self.kind == ELECTION_CODES:
            code_log.log_issues(self.codes.store, self.id, issues)

    def _next_code(self, entry: Voter, secret: bytes, cluster: bytes) -> Replaced:
        code = derive_code(secret, entry.salt, self.code_version(entry) + 1)
        return self._rekey(entry, self.rules.keys_of(entry.name, code, cluster), code)

    def give_code(self, entry: Voter, code: str) -> Replaced:
        """Give an entry of a set's part the keys for this code of its member."""
        cluster = self.client.get_roll_head().cluster
        return self._rekey(entry, self.rules.keys_of(entry.name, code, cluster), code)

    def block(self, entry: Voter) -> None:
        """Give an entry of a set's part keys that nobody has, unless it has a ballot or a mark."""
        has_paper = self.client.get_election(self.name).HasField("paper")
        is_marked = has_paper and self.client.is_marked_for_paper(self.name, entry.number)
        if entry.group != OWN_KEYS and not is_marked:
            self._rekey(entry, (unusable_key(), unusable_key()), code="")

    def _rekey(self, entry: Voter, keys: tuple[bytes, bytes], code: str) -> Replaced:
        version = entry.key_pairs + 1
        lookup = derive_lookup(code) if code else b""
        details = VoterDetails(number=entry.number, code_lookup=lookup, key_pairs=version)
        change = RollChange(Reissue(entry.number, version, *keys), entry.name)
        cards = self._card_renewals(entry.number, code) if self.is_meeting and code else []
        result = self.client.change_electorate(self.id, [(change, details), *cards])
        if result.outcome == PutRollBatchOutcome.HAS_CAST:
            return Replaced.HAS_VOTED
        login_key, _ = keys
        # A refusal does not matter if another officer has made the same change meanwhile.
        if result.outcome != _DONE and self.entry(entry.name).public_key != login_key:
            raise refusal(result)
        if entry.group != GUEST:
            self._log(
                [code_log.issue(entry.salt, code) if code else code_log.withdrawal(entry.salt)]
            )
        return Replaced.REPLACED

    def _card_versions(self, holder: int) -> dict[int, int]:
        """Return the key version of each voting card that a holder of proxies has, by number."""
        proxies = self.client.get_meeting(self.name, numbers=True).proxies
        versions = {proxy.card: 1 for proxy in proxies if proxy.holder == holder}
        if not versions:
            return versions
        for row in self.client.get_roll_log(electorate=self.id):
            for written in FieldReader(from_json(row)).array("acts"):
                change = parse_change(to_json(written))
                if isinstance(change, Reissue) and change.number in versions:
                    versions[change.number] = change.version
        return versions

    def _card_renewals(self, holder: int, code: str) -> list[EntryChange]:
        """Return the changes that let a holder's voting cards follow their new code."""
        versions = self._card_versions(holder)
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
    names = [listed.name for listed in client.list_electorates() if listed.name]
    electorates = [Electorate.of(client, codes, name) for name in names]
    return [electorate for electorate in electorates if electorate is not None]


def guests_of(client: Client, electorate_id: bytes) -> list[Voter]:
    """Return the guests of a meeting's electorate, without the erased ones."""
    with suppress(NotFound):
        entries = client.list_entries(electorate_id, guests=True)
        return [entry for entry in entries if entry.group == GUEST and entry.salt]
    return []


def _except(candidates: Iterable[Candidate], logins: Iterable[str]) -> list[Candidate]:
    excluded = set(logins)
    return [candidate for candidate in candidates if candidate.voter.name not in excluded]


def _blank_letter(entry: Voter) -> Letter:
    """Return a letter for somebody whom the code list lacks."""
    return Letter(
        number=0, name=entry.name, group="", weight=1, code="", salt="", shown_as=entry.display_name
    )


def _is_code_of(entry: Voter, letter: Letter, cluster: bytes) -> bool:
    is_known = bool(letter.code) and entry.code_check == check_of_lookup(derive_lookup(letter.code))
    return is_known or accepts(entry, letter, cluster)


def is_blocked_in(election: Election, entry: Voter) -> bool:
    """Like `Electorate.is_blocked`, for an entry of this election."""
    return bool(election.part_of) and _lacks_code(entry)


def _lacks_code(entry: Voter) -> bool:
    # An erased entry has no salt.
    return bool(entry.salt) and entry.group != OWN_KEYS and not entry.code_check
