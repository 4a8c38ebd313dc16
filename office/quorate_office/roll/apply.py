"""Applies an import plan: it saves the codes first, then signs and submits the changes.

The roll's log is public in a sealed election's record. Changes are submitted in the order of the
voters' random numbers, because the order of the member list or of the names would identify them.
"""

import json
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from functools import partial

from quorate_client import (
    Client,
    ElectionState,
    PutRollBatchOutcome,
    QuorateError,
    RollChange,
    RollChanged,
    Unknown,
    VoterKey,
    validation,
)
from quorate_client.api.roll import MAX_BATCH_CHANGES
from quorate_common import sample_members
from quorate_office.roll import intents
from quorate_office.roll.cards import end_proxies, leave_meetings, unended_meetings
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.csv_import import Entry
from quorate_office.roll.former_names import keep_for_meetings
from quorate_office.roll.plan import Plan
from quorate_office.roll.roll_copy import CodeState, accepts, code_state, voters_by_number
from quorate_office.roll.stored_codes import Intent
from quorate_proto.signing.roll import Add, Change, Reissue, Remove, hash_name
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import Voter

_ALREADY_ISSUED = (PutRollBatchOutcome.NUMBER_TAKEN, PutRollBatchOutcome.KEY_TAKEN)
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
        return (
            nullcontext() if self.letters is None else intents.changing(self.client, self.letters)
        )

    @property
    def _code_list(self) -> CodeList:
        if self.letters is None:
            raise ValueError("issuing a code needs a code list")
        return self.letters

    def apply(self, plan: Plan, *, remove: bool = False, strike: bool = False) -> RollChanged:
        """Apply a plan. With `remove`, also remove the voters who are not in the file.

        Corrected names and addresses are applied even if a frozen roll refuses the rest. An
        interrupted import can be repeated: the next plan omits what was already applied. `strike`
        is the former name of `remove`.
        """
        with self.locked():
            cluster = self.client.get_roll_head().cluster
            if self.letters is not None:
                if self._is_overtaken(plan.new):
                    return RollChanged(PutRollBatchOutcome.NAME_TAKEN, 0)
                self._save(plan, self.letters)
            removed = plan.absent if remove or strike else ()
            others = [
                *by_number(_removals(removed)),
                *by_number(_changes(plan)),
                *by_number(_reissues(plan)),
            ]
            result = self._change(others)
            if result.outcome == PutRollBatchOutcome.DONE:
                result = self._add(plan.new, cluster, len(others))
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
        removed = [each for each in changes[: result.done] if isinstance(each.act, Remove)]
        end_proxies(self.client, (each.act.number for each in removed))
        leave_meetings(self.client, [each.name for each in removed])
        return result

    def reissue(self, name: str, *, replaces: int = 0) -> RollChanged:
        """Give a voter a new code, which invalidates the old one. Raises NotFound.

        The outcome is NUMBER_UNKNOWN if the voter is not on the signed roll, and HAS_OWN_KEYS if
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
                return RollChanged(PutRollBatchOutcome.HAS_OWN_KEYS, 0)
            if replaces in {0, voter.key_pairs}:
                return self.replace_codes([voter])
            known = self._code_list.get(name)
            if known is None or not accepts(voter, known, self.client.get_roll_head().cluster):
                return RollChanged(PutRollBatchOutcome.VERSION_WRONG, 0)
            return RollChanged(PutRollBatchOutcome.DONE, 0)

    def replace_codes(self, voters: Iterable[Voter]) -> RollChanged:
        """Give voters new codes. Where the cluster refuses, the list keeps the old ones.

        After Unknown, the codes of the batch in doubt are intents: the next use of the list takes
        those that the roll accepts.
        """
        letters = self._code_list
        ordered = sorted(voters, key=lambda voter: voter.number)
        if not ordered:
            return RollChanged(PutRollBatchOutcome.DONE, 0)
        cluster = self.client.get_roll_head().cluster
        done = 0

        def count(applied: int) -> None:
            nonlocal done
            done = applied
            self.progress(applied)

        with self.locked(), letters.flushing_once():
            renewed = [letters.with_new_code(voter) for voter in ordered]
            with letters.saving() as rows:
                rows.intend(Intent.CODE, renewed)
            changes = (
                RollChange(
                    Reissue(v.number, v.key_pairs + 1, *public_keys_of(new, cluster)), v.name
                )
                for v, new in zip(ordered, renewed, strict=True)
            )
            in_doubt = MAX_BATCH_CHANGES
            try:
                result = self.client.change_roll(changes, progress=count)
                done = result.done
                in_doubt = 0
            except QuorateError as error:
                in_doubt = in_doubt if isinstance(error, Unknown) else 0
                raise
            finally:
                letters.restore(renewed[:done])
                intents.withdraw(letters, renewed[done + in_doubt :])
            intents.settle(self.client, letters)
            return result

    def without_code(self, plan: Plan, roll: Iterable[Voter], *, remove: bool) -> list[Voter]:
        """Return the voters who stay on the roll, and whose valid code is not in the code list."""
        exempt = {entry.name for entry in plan.known if entry.keys}
        exempt.update(voter.name for voter in plan.absent if remove)
        voters = {
            v.name: v
            for v in roll
            if v.number and not v.own_keys and v.name not in exempt
            if v.group != sample_members.GROUP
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
        seen = {voter.number: voter.key_pairs for voter in voters}
        letters = self._code_list
        with self.locked():
            roll = voters_by_number(self.client, seen)
            result = self.replace_codes(v for v in roll if seen.get(v.number) == v.key_pairs)
            if _store_details(letters, plan.known):
                letters.save()
            return result

    def _is_overtaken(self, new: Iterable[Entry]) -> bool:
        """Return whether another writer has added one of a plan's new voters since."""
        listed = (letter.number for entry in new if (letter := self._code_list.get(entry.name)))
        return any(True for _ in voters_by_number(self.client, listed))

    def publish(
        self,
        voters: Iterable[Voter] | None = None,
        *,
        names: Mapping[str, str] | None = None,
    ) -> int | None:
        """Send the nodes the display names and the lookup keys of codes that they lack.

        Returns the number of voters concerned, or None if the cluster is not yet upgraded. Voters
        then log in with their login id and their code.

        Args:
            voters: whom to check; by default the whole roll.
            names: display names by login id, which take precedence over the code list.
        """
        roll = self.client.list_voters(page_size=1000) if voters is None else voters
        return intents.send_details(self.client, self.letters, roll, names)

    def _save(self, plan: Plan, letters: CodeList) -> None:
        """Store the new voters and the corrections in the code list, with their intents."""
        corrected = (entry for _, entry in (*plan.renamed, *plan.readdressed, *plan.renumbered))
        changes = letters.set_emails(plan.emails) + _store_details(letters, corrected)
        if changes or plan.new:
            with letters.saving() as rows:
                self._issue(plan.new)
                renamed = (letters.get(entry.name) for _, entry in plan.renamed)
                rows.intend(Intent.DETAILS, filter(None, renamed))

    def _issue(self, new: Sequence[Entry], *, fresh: bool = False) -> None:
        """Give entries to new voters. Those who were listed before stay listed in any case."""
        letters = self._code_list
        returning = {entry.name for entry in new if intents.is_established(letters, entry.name)}
        if fresh:
            intents.forget(letters, (letters[entry.name] for entry in new))
        for entry in new:
            with_code = entry.keys is None
            letters.issue(
                entry.name, entry.group, entry.weight or 1, with_code=with_code, fresh=fresh
            )
        _store_details(letters, new)
        letters.rows.intend(Intent.ADD, (letters[e.name] for e in new if e.name not in returning))
        letters.rows.intend(Intent.DETAILS, map(letters.__getitem__, returning))

    def _withdraw(self, refused: Sequence[Entry]) -> None:
        if refused:
            intents.withdraw(self._code_list, (self._code_list[entry.name] for entry in refused))

    def _add(self, new: Sequence[Entry], cluster: bytes, before: int) -> RollChanged:
        """Add voters. `before` is the number of other changes already applied."""
        done = 0
        while True:
            progress = partial(self._report_progress, before + done)
            new = sorted(new, key=lambda entry: self._code_list[entry.name].number)
            result = self.client.change_roll(self._additions(new, cluster), progress=progress)
            done = done + result.done
            new = new[result.done :]
            refused = result.refused
            is_issued = result.outcome in _ALREADY_ISSUED and refused is not None
            letter = self._code_list.get(refused.name) if is_issued and refused else None
            if letter is None or (result.outcome != _ALREADY_ISSUED[0] and not letter.code):
                self._withdraw(new)
                return result._replace(done=before + done)
            if self._is_overtaken(new):  # a batch that was in doubt has arrived
                return RollChanged(PutRollBatchOutcome.NAME_TAKEN, before + done)
            # The number or code was a removed voter's. Others may be returning too, so renew all.
            self._keep_former_names(new)
            with self._code_list.saving():
                self._issue(new, fresh=True)

    def _keep_former_names(self, new: Sequence[Entry]) -> None:
        """Let meetings keep the names of returning voters, who are about to get new numbers."""
        codes = self._code_list
        returning = [entry.name for entry in new if intents.is_established(codes, entry.name)]
        keep_for_meetings(self.client, codes, [codes[login].number for login in returning])

    def _report_progress(self, before: int, done: int) -> None:
        self.progress(before + done)

    def _additions(self, new: Sequence[Entry], cluster: bytes) -> Iterator[RollChange]:
        for entry in new:
            letter = self._code_list[entry.name]
            keys = entry.keys or public_keys_of(letter, cluster)
            name = hash_name(entry.name, letter.number, bytes.fromhex(letter.salt))
            add = Add(letter.number, entry.group, entry.weight or 1, *keys, name)
            yield RollChange(add, entry.name)


def by_number(changes: Iterable[RollChange]) -> list[RollChange]:
    """Return changes in an order that says nothing about their voters."""
    return sorted(changes, key=lambda change: change.act.number)


def _store_details(letters: CodeList, entries: Iterable[Entry]) -> int:
    """Store names, addresses and member numbers. Returns how many voters' have changed."""
    return sum(
        letters.update(
            entry.name,
            display_name=entry.display_name,
            email=entry.email or None,
            member_number=entry.member_number or None,
        )
        for entry in entries
    )


def public_keys_of(letter: Letter, cluster: bytes) -> tuple[bytes, bytes]:
    """Return the public keys that a letter's code derives."""
    return VoterKey.from_code(letter.name, letter.code, cluster).public_pair


def open_elections(client: Client, moved: AbstractSet[str]) -> Iterator[str]:
    """Yield the open elections of the groups that voters leave or join.

    A voter who changes group now may gain or lose a vote in them, unless they have an electorate.
    """
    for election in client.list_elections(page_size=1000) if moved else ():
        follows_roll = election.state == ElectionState.OPEN and not election.electorate
        if follows_roll and moved & set(election.groups):
            yield election.name


def voting_groups(client: Client) -> frozenset[str]:
    """Return the groups of the elections and meetings in which ballots can still be cast."""
    elections = [each.groups for each in _unfinished(client)]
    return frozenset[str]().union(*elections, *(each.groups for each in unended_meetings(client)))


def removed_while_voting(client: Client, letters: Iterable[Letter]) -> set[str]:
    """Return the login ids that were removed during an unfinished vote of their group.

    An election that no officer has announced has no known beginning, so every removal counts.
    """
    elections = (client.get_election(it.name) for it in _unfinished(client) if not it.meeting)
    votes = [(set(each.groups), each.announce_time.ToMicroseconds()) for each in elections]
    meetings = (client.get_meeting(each.name) for each in unended_meetings(client))
    votes += ((set(each.terms.groups), each.began_us) for each in meetings if each.began_us)
    rows = (row for row in client.read_audit_log().actions if row.what == "roll")
    times = {row.object["seq"]: row.at for row in rows if "electorate" not in row.object}
    removed = {
        act["number"]: times[batch["seq"]]
        for batch in map(json.loads, client.get_roll_log())
        for act in batch.get("acts", ())
        if act["act"] == "strike" and batch["seq"] in times
    }
    return {
        each.name
        for each in letters
        for groups, since_us in (votes if each.number in removed else ())
        if each.group in groups and removed[each.number] >= validation.from_microseconds(since_us)
    }


def _unfinished(client: Client) -> Iterator[Election]:
    for each in client.list_elections(page_size=1000):
        if each.state in {ElectionState.ANNOUNCED, ElectionState.OPEN} or each.paper.awaited:
            yield each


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
            yield RollChange(Reissue(voter.number, voter.key_pairs + 1, *entry.keys), voter.name)
