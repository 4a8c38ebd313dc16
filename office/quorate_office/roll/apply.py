"""Applies an import plan: it saves the codes first, then signs and submits the changes.

The roll's log is public in a sealed election's record. Changes are submitted in the order of the
voters' random numbers, because the order of the member list or of the names would identify them.
"""

import json
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from datetime import datetime
from functools import partial

from quorate_client import (
    Client,
    ElectionState,
    PutRollBatchOutcome,
    QuorateError,
    RollChange,
    RollChanged,
    Unknown,
    validation,
)
from quorate_client.api.roll import MAX_BATCH_CHANGES
from quorate_common import sample_members
from quorate_office.accounts.disclosures import record_renumbering
from quorate_office.roll import intents
from quorate_office.roll.cards import end_proxies, leave_meetings, unended_meetings
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.entries import Entry
from quorate_office.roll.former_names import keep_for_meetings
from quorate_office.roll.plan import Plan
from quorate_office.roll.roll_copy import (
    CodeState,
    accepts,
    code_state,
    in_pages,
    public_key_of,
    voters_by_number,
)
from quorate_office.roll.stored_codes import Intent
from quorate_office.votes.vote import RUNNING
from quorate_proto.signing.codes import derive_seeds
from quorate_proto.signing.roll import Add, Change, Reissue, Remove, hash_name
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import Voter

_PAGE_SIZE = 1000
_WITHOUT_CODE = (CodeState.UNLISTED, CodeState.REPLACED)


@dataclass(frozen=True, slots=True)
class RollUpdater:
    """Changes the signed roll.

    Args:
        client: with the registrar's profile.
        letters: the registrar's code list.
        progress: called with the number of changes applied.
    """

    client: Client
    letters: CodeList | None
    progress: Callable[[int], None] = lambda _: None

    def locked(self) -> AbstractContextManager[None]:
        """Lock the code list. Hold this from making a plan until it is applied."""
        if self.letters is None:
            return nullcontext()
        return intents.changing(self.client, self.letters)

    @property
    def _code_list(self) -> CodeList:
        if self.letters is None:
            raise ValueError("issuing a code needs a code list")
        return self.letters

    def apply(self, plan: Plan, *, remove: bool = False) -> RollChanged:
        """Apply a plan. With `remove`, also remove the voters who are not in the file.

        Corrected names and addresses are applied even if a frozen roll refuses the rest. An
        interrupted import can be repeated: the next plan omits what was already applied.
        """
        with self.locked():
            cluster = self.client.get_roll_head().cluster
            if self.letters is not None:
                if self._is_overtaken(plan.new):
                    return RollChanged(PutRollBatchOutcome.NAME_TAKEN, 0)
                self._save(plan, self.letters)
            removed = plan.absent if remove else ()
            changes = [
                *by_number(_removals(removed)),
                *by_number(_changes(plan)),
                *by_number(_reissues(plan)),
            ]
            result = self._change(changes)
            if result.outcome == PutRollBatchOutcome.DONE:
                result = self._add(plan.new, cluster, done_before=len(changes))
            else:
                self._withdraw(plan.new)
            if self.letters is not None:
                intents.settle(self.client, self.letters)
            if (self.letters is not None and plan.known) or plan.renamed:
                self.publish(names={entry.name: entry.display_name for _, entry in plan.renamed})
            return result

    def remove(self, voters: Sequence[Voter]) -> RollChanged:
        """Take voters off the roll, and end their proxies. Their ballots still count."""
        return self._change(by_number(_removals(voters)))

    def _change(self, changes: Sequence[RollChange]) -> RollChanged:
        result = self.client.change_roll(changes, progress=self.progress)
        removals = [change for change in changes[: result.done] if isinstance(change.act, Remove)]
        end_proxies(self.client, (removal.act.number for removal in removals))
        leave_meetings(self.client, [removal.name for removal in removals])
        return result

    def reissue(self, name: str, *, replaces: int = 0) -> RollChanged:
        """Give a voter a new code, which invalidates the old one. Raises NotFound.

        The outcome is NUMBER_UNKNOWN if the voter is not on the signed roll, and KEYS_ARE_HERS if
        they have made their own keys.

        Args:
            name: the voter's name.
            replaces: the key pair to replace, as `key_pairs` counts them; 0 for the current one.
                If it is already replaced, nothing changes, and the outcome is VERSION_WRONG
                unless this list has the new code.
        """
        with self.locked():
            voter = self.client.get_voter(name)
            if not voter.number:
                return RollChanged(PutRollBatchOutcome.NUMBER_UNKNOWN, 0)
            if voter.own_keys:
                return RollChanged(PutRollBatchOutcome.KEYS_ARE_HERS, 0)
            if replaces in {0, voter.key_pairs}:
                return self.replace_codes([voter])
            letter = self._code_list.get(name)
            if letter is None or not accepts(voter, letter, self.client.get_roll_head().cluster):
                return RollChanged(PutRollBatchOutcome.VERSION_WRONG, 0)
            return RollChanged(PutRollBatchOutcome.DONE, 0)

    def replace_codes(self, voters: Iterable[Voter]) -> RollChanged:
        """Give voters new codes. Where the cluster refuses, the list keeps the old ones.

        After Unknown, the codes of the batch in doubt are intents: the next use of the list takes
        those that the roll accepts.
        """
        codes = self._code_list
        ordered = sorted(voters, key=lambda voter: voter.number)
        if not ordered:
            return RollChanged(PutRollBatchOutcome.DONE, 0)
        cluster = self.client.get_roll_head().cluster
        applied = 0

        def note_progress(count: int) -> None:
            nonlocal applied
            applied = count
            self.progress(count)

        with self.locked(), codes.flushing_once():
            new_letters = [codes.with_new_code(voter) for voter in ordered]
            with codes.saving() as rows:
                rows.intend(Intent.CODE, new_letters)
            changes = (
                _reissue(voter, public_keys_of(letter, cluster))
                for voter, letter in zip(ordered, new_letters, strict=True)
            )
            # Unless the cluster gives a definite answer, one more batch may still arrive.
            in_doubt = MAX_BATCH_CHANGES
            try:
                result = self.client.change_roll(changes, progress=note_progress)
                applied = result.done
                in_doubt = 0
            except QuorateError as error:
                if not isinstance(error, Unknown):
                    in_doubt = 0
                raise
            finally:
                codes.restore(new_letters[:applied])
                intents.withdraw(codes, new_letters[applied + in_doubt :])
            intents.settle(self.client, codes)
            return result

    def without_code(self, plan: Plan, roll: Iterable[Voter], *, remove: bool) -> list[Voter]:
        """Return the voters who stay on the roll, and whose valid code is not in the code list."""
        exempt = {entry.name for entry in plan.known if entry.keys}
        if remove:
            exempt.update(voter.name for voter in plan.absent)
        voters = {
            voter.name: voter for voter in roll if _needs_code(voter) and voter.name not in exempt
        }
        if self.letters is None or not voters:
            return []
        cluster = self.client.get_roll_head().cluster
        for letter in self.letters:
            voter = voters.get(letter.name)
            if voter and code_state(voter, letter, cluster) not in _WITHOUT_CODE:
                del voters[letter.name]
        return list(voters.values())

    def replace_after(self, plan: Plan, voters: Iterable[Voter]) -> RollChanged:
        """Replace codes after a plan was applied. Voters new to the code list get their details.

        A code that somebody has replaced since `voters` were read is kept.
        """
        versions = {voter.number: voter.key_pairs for voter in voters}
        codes = self._code_list
        with self.locked():
            current = voters_by_number(self.client, versions)
            result = self.replace_codes(
                voter for voter in current if voter.key_pairs == versions.get(voter.number)
            )
            if _store_details(codes, plan.known):
                codes.save()
            return result

    def _is_overtaken(self, new: Iterable[Entry]) -> bool:
        """Return whether another writer has added one of a plan's new voters since."""
        numbers = (letter.number for letter in self._listed(new))
        return any(True for _ in voters_by_number(self.client, numbers))

    def _listed(self, entries: Iterable[Entry]) -> Iterator[Letter]:
        """Yield the letters that the code list has for these entries."""
        for logins in in_pages(entry.name for entry in entries):
            yield from self._code_list.get_all(logins).values()

    def publish(
        self,
        voters: Iterable[Voter] | None = None,
        *,
        names: Mapping[str, str] | None = None,
    ) -> int:
        """Send the nodes the display names and the lookup keys of codes that they lack.

        Returns the number of voters concerned.

        Args:
            voters: whom to check; by default the whole roll.
            names: display names by login id, which take precedence over the code list.
        """
        roll = self.client.list_voters(page_size=_PAGE_SIZE) if voters is None else voters
        return intents.send_details(self.client, self.letters, roll, names)

    def _save(self, plan: Plan, codes: CodeList) -> None:
        """Store the new voters and the corrections in the code list, with their intents."""
        corrected = (entry for _, entry in (*plan.renamed, *plan.readdressed, *plan.renumbered))
        changes = codes.set_emails(plan.emails)
        changes += _store_details(codes, corrected)
        if changes or plan.new:
            with codes.saving() as rows:
                self._issue(plan.new)
                renamed = (codes.get(entry.name) for _, entry in plan.renamed)
                rows.intend(Intent.DETAILS, (letter for letter in renamed if letter is not None))

    def _issue(self, new: Sequence[Entry], *, fresh: bool = False) -> None:
        """Give entries to new voters. With `fresh`, they all get other numbers and codes."""
        codes = self._code_list
        listed = (letter.name for letter in self._listed(new))
        returning = {login for login in listed if intents.is_established(codes, login)}
        if fresh:
            intents.forget(codes, (codes[entry.name] for entry in new))
        for entry in new:
            with_code = entry.keys is None
            codes.issue(
                entry.name, entry.group, entry.weight or 1, with_code=with_code, fresh=fresh
            )
        _store_details(codes, new)
        # A refused ADD deletes its entry. A former member's entry must stay in any case.
        first_timers = (codes[entry.name] for entry in new if entry.name not in returning)
        codes.rows.intend(Intent.ADD, first_timers)
        codes.rows.intend(Intent.DETAILS, (codes[login] for login in returning))

    def _withdraw(self, refused: Sequence[Entry]) -> None:
        if refused:
            intents.withdraw(self._code_list, (self._code_list[entry.name] for entry in refused))

    def _add(self, new: Sequence[Entry], cluster: bytes, *, done_before: int) -> RollChanged:
        """Add voters. `done_before` is the number of other changes already applied."""
        done = done_before
        remaining = new
        while True:
            progress = partial(self._report_progress, done)
            remaining = self._in_order_of_numbers(remaining)
            result = self.client.change_roll(self._additions(remaining, cluster), progress=progress)
            done += result.done
            remaining = remaining[result.done :]
            if not self._is_curable_by_new_entry(result):
                self._withdraw(remaining)
                return result._replace(done=done)
            if self._is_overtaken(remaining):  # a batch that was in doubt has arrived
                return RollChanged(PutRollBatchOutcome.NAME_TAKEN, done)
            # The number or code was a removed voter's. Others may be returning too, so renew all.
            self._keep_former_names(remaining)
            self._renumber(remaining)

    def _renumber(self, new: Sequence[Entry]) -> None:
        """Give new voters other numbers and codes."""
        codes = self._code_list
        former = list(self._listed(new))
        with codes.saving():
            self._issue(new, fresh=True)
            new_by_former = {letter.number: codes[letter.name].number for letter in former}
            record_renumbering(codes.store, new_by_former)

    def _in_order_of_numbers(self, new: Sequence[Entry]) -> list[Entry]:
        numbers = {letter.name: letter.number for letter in self._listed(new)}
        return sorted(new, key=lambda entry: numbers[entry.name])

    def _is_curable_by_new_entry(self, result: RollChanged) -> bool:
        """Return whether the roll has refused a number or a code that the code list can replace."""
        letter = self._code_list.get(result.refused.name) if result.refused else None
        if letter is None:
            return False
        if result.outcome == PutRollBatchOutcome.KEY_TAKEN:
            return bool(letter.code)  # without a code, the key is the voter's own
        return result.outcome == PutRollBatchOutcome.NUMBER_TAKEN

    def _keep_former_names(self, new: Sequence[Entry]) -> None:
        """Let meetings keep the names of returning voters, who are about to get new numbers."""
        codes = self._code_list
        returning = [entry.name for entry in new if intents.is_established(codes, entry.name)]
        keep_for_meetings(self.client, codes, [codes[login].number for login in returning])

    def _report_progress(self, before: int, done: int) -> None:
        self.progress(before + done)

    def _additions(self, new: Sequence[Entry], cluster: bytes) -> Iterator[RollChange]:
        for page in in_pages(new):
            letters = self._code_list.get_all([entry.name for entry in page])
            for entry in page:
                letter = letters[entry.name]
                keys = entry.keys or public_keys_of(letter, cluster)
                name_hash = hash_name(entry.name, letter.number, bytes.fromhex(letter.salt))
                add = Add(letter.number, entry.group, entry.weight or 1, *keys, name_hash)
                yield RollChange(add, entry.name)


def by_number(changes: Iterable[RollChange]) -> list[RollChange]:
    """Return changes in an order that says nothing about their voters."""
    return sorted(changes, key=lambda change: change.act.number)


def _needs_code(voter: Voter) -> bool:
    return bool(voter.number) and not voter.own_keys and voter.group != sample_members.GROUP


def _store_details(codes: CodeList, entries: Iterable[Entry]) -> int:
    """Store names, addresses and member numbers. Returns how many voters' have changed."""
    return sum(
        codes.update(
            entry.name,
            display_name=entry.display_name,
            email=entry.email or None,
            member_number=entry.member_number or None,
        )
        for entry in entries
    )


def public_keys_of(letter: Letter, cluster: bytes) -> tuple[bytes, bytes]:
    """Return the public keys that a letter's code derives."""
    seeds = derive_seeds(letter.code, cluster, letter.name)  # a listed code needs no checking
    return public_key_of(seeds.login), public_key_of(seeds.ballot)


def open_elections(client: Client, moved: AbstractSet[str]) -> Iterator[str]:
    """Yield the open elections of the groups that voters leave or join.

    A voter who changes group now may gain or lose a vote in them, unless they have an electorate.
    """
    if not moved:
        return
    for election in client.list_elections(page_size=_PAGE_SIZE, past_decisions=False):
        follows_roll = election.state == ElectionState.OPEN and not election.electorate
        if follows_roll and moved & set(election.groups):
            yield election.name


def voting_groups(client: Client) -> frozenset[str]:
    """Return the groups of the elections and meetings in which ballots can still be cast."""
    groups = set[str]()
    for election in _unfinished_elections(client):
        groups.update(election.groups)
    for meeting in unended_meetings(client):
        groups.update(meeting.groups)
    return frozenset(groups)


def removed_while_voting(client: Client, letters: Iterable[Letter]) -> set[str]:
    """Return the login ids that were removed during an unfinished vote of their group.

    An election that no officer has announced has no known beginning, so every removal counts.
    """
    voting_since = _voting_since(client)
    removal_times = _removal_times(client)
    logins = set[str]()
    for letter in letters:
        began_at = voting_since.get(letter.group)
        removed_at = removal_times.get(letter.number)
        if began_at and removed_at and removed_at >= began_at:
            logins.add(letter.name)
    return logins


def _voting_since(client: Client) -> dict[str, datetime]:
    """Return when the earliest unfinished election or meeting of each group began."""
    beginnings_us = defaultdict[str, list[int]](list)
    for listed in _unfinished_elections(client):
        if not listed.meeting:
            election = client.get_election(listed.name)
            for group in election.groups:
                beginnings_us[group].append(election.announce_time.ToMicroseconds())
    for summary in unended_meetings(client):
        meeting = client.get_meeting(summary.name)
        if meeting.began_us:
            for group in meeting.terms.groups:
                beginnings_us[group].append(meeting.began_us)
    return {
        group: validation.from_microseconds(min(times)) for group, times in beginnings_us.items()
    }


def _removal_times(client: Client) -> dict[int, datetime]:
    """Return when each roll number was removed. Only the audit log has the times of batches."""
    batch_times = {
        row.object["seq"]: row.at
        for row in client.read_audit_log().actions
        if row.what == "roll" and "electorate" not in row.object
    }
    removal_times = dict[int, datetime]()
    for batch in map(json.loads, client.get_roll_log()):
        for change in batch.get("acts", ()):
            if change["act"] == "strike" and batch["seq"] in batch_times:
                removal_times[change["number"]] = batch_times[batch["seq"]]
    return removal_times


def _unfinished_elections(client: Client) -> Iterator[Election]:
    for election in client.list_elections(page_size=_PAGE_SIZE, past_decisions=False):
        if election.state in RUNNING or election.paper.awaited:
            yield election


def _removals(voters: Sequence[Voter]) -> Iterator[RollChange]:
    for voter in voters:
        yield RollChange(Remove(voter.number), voter.name)


def _changes(plan: Plan) -> Iterator[RollChange]:
    for voter, entry in plan.changed:
        group = entry.group or voter.group
        weight = entry.weight or voter.weight
        yield RollChange(Change(voter.number, group, weight), voter.name)


def _reissues(plan: Plan) -> Iterator[RollChange]:
    for voter, entry in plan.rekeyed:
        if entry.keys is not None:
            yield _reissue(voter, entry.keys)


def _reissue(voter: Voter, keys: tuple[bytes, bytes]) -> RollChange:
    return RollChange(Reissue(voter.number, voter.key_pairs + 1, *keys), voter.name)
