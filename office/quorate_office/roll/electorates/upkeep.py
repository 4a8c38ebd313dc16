"""Replaces members' codes, keeps electorates in step with the member list, and deletes spent ones.

Rule 1. `replacing_codes` is the one workflow for a code that somebody else may have. It reports
        each code that it could not replace. Only trying tells that, so no preview shows who voted.
Rule 2. A change of a member is made first, and is never refused or undone because of an electorate.
"""

import logging
from collections import defaultdict
from collections.abc import Collection, Generator, Iterable, Iterator
from contextlib import contextmanager, suppress
from typing import NamedTuple

from quorate_client import (
    Client,
    LocalError,
    NotDone,
    NotFound,
    PutRollBatchOutcome,
    QuorateError,
    RollChanged,
)
from quorate_common.messages import Message, message_of
from quorate_counting.definition import ELECTION_CODES
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.electorates.announced import Electorate, Replaced, open_electorates
from quorate_office.roll.electorates.secret import delete_secrets, note_announced, stored_ids
from quorate_office.roll.electorates.writing import abandon, refusal
from quorate_office.roll.plan import Plan
from quorate_office.store.schema.electorates import NOTE_MISDIRECTED
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.v1.roll_pb2 import Voter

log = logging.getLogger(__name__)
LOCK_WAIT_S = 10.0
_PAGE_SIZE = 1000
_NOTED = "SELECT electorate, login, key_pairs FROM misdirected"


class Renewal(NamedTuple):
    """What became of a member's code in one election or meeting, or without a `name` on the roll.

    `outcome` is None if it could not be replaced, and `problem` then says why.
    """

    name: str
    login: str
    outcome: Replaced | None
    problem: str = ""


class Renewals(list[Renewal]):
    """What a replacement has done.

    Attributes:
        lasting: the roll's answer to the new lasting codes.
        error: why they did not reach the roll, if so.
    """

    lasting = RollChanged(PutRollBatchOutcome.DONE, 0)
    error: NotDone | None = None

    def merge(self, other: "Renewals") -> None:
        """Add what a further replacement has done."""
        self.extend(other)
        self.error = self.error or other.error
        if self.lasting.outcome == PutRollBatchOutcome.DONE:
            self.lasting = other.lasting

    def names(self, outcome: Replaced) -> list[str]:
        """Return the elections and meetings in which replacing a code had this outcome."""
        return [each.name for each in self if each.name and each.outcome == outcome]

    @property
    def logins(self) -> set[str]:
        """The members who have a new code."""
        return {each.login for each in self if each.outcome == Replaced.REPLACED}


class Misdirected(NamedTuple):
    """An entry, and the versions of its code that are still to be replaced."""

    electorate: Electorate
    login: str
    versions: range


def follow_roll(client: Client, codes: CodeList, logins: Collection[str] | None = None) -> None:
    """Bring meetings in step with the roll, and give these members' lasting entries their keys."""
    for each in _open(client, codes):
        try:
            each.follow_keys(logins)
            if each.is_meeting and (waiting := each.sync().waiting):
                log.warning(
                    "changes of members that %s does not have yet: %d", each.name, len(waiting)
                )
        except QuorateError as error:
            log.warning("the voters of %s do not follow this change yet: %s", each.name, error)


@contextmanager
def replacing_codes(
    client: Client,
    codes: CodeList,
    logins: Collection[str],
    *,
    lasting_too: Collection[str] = (),
    among: Collection[Electorate] | None = None,
) -> Generator[Renewals]:
    """Replace every unused code of these members, after a block saves their corrected details.

    The codes are noted first. So the next call finishes after a kill, though it finds the addresses
    changed already, and no new code can be mailed to a former address. Hold the list's lock.

    Args:
        client: with the registrar's profile.
        codes: the code list.
        logins: the members whose election codes go.
        lasting_too: those of them whose lasting code goes as well, wherever it is valid.
        among: the electorates whose election codes go, if not all that are open.
    """
    if among is None:
        among = open_electorates(client, codes) if logins else ()
    noted = [
        (each.id, entry.name, entry.key_pairs)
        for each in among
        for entry in each.entries(logins)
        if each.has_derived_code(entry) or entry.name in lasting_too
    ]
    voters = list(_with_lasting_code(client, lasting_too))
    if noted:
        with codes.saving(), codes.store.transaction() as database:
            database.executemany(NOTE_MISDIRECTED, noted)
    before = {login: codes.get(login) for _, login, _ in noted}
    done = Renewals()
    try:
        yield done
    except QuorateError:
        _forget(codes, [row for row in noted if _has_address(codes, row[1], before[row[1]])])
        raise
    _finish(client, codes, voters, done)


def replace_lasting(
    client: Client, codes: CodeList, voters: Collection[Voter], plan: Plan | None = None
) -> Renewals:
    """Replace lasting codes on the roll and in the open electorates. Hold the list's lock.

    This is the part of `replacing_codes` for codes that are lost or old, and not misdirected. One
    that was replaced since `voters` were read stays. `plan` has details that the list may lack.
    """
    done = Renewals()
    logins = {each.name for each in voters}
    done.lasting = RollUpdater(client, codes).replace_after(plan or Plan(), voters)
    if done.lasting.outcome != PutRollBatchOutcome.DONE:
        problem = message_of(refusal(done.lasting))
        left = sorted(voters, key=lambda each: each.number)[done.lasting.done :]
        done += [Renewal("", each.name, None, problem) for each in left]
        logins -= {each.name for each in left}
    done += [Renewal("", login, Replaced.REPLACED) for login in sorted(logins)]
    for each in open_electorates(client, codes):
        done += _follow(each, logins)
    return done


def find_misdirected(
    client: Client, codes: CodeList, among: Collection[Electorate] | None = None
) -> list[Misdirected]:
    """Return the noted codes that work: after a kill, or again since a restore of the nodes."""
    noted = defaultdict[bytes, dict[str, int]](dict)
    for electorate_id, login, key_pairs in codes.store.query(_NOTED):
        noted[electorate_id][login] = key_pairs
    if among is None:
        among = open_electorates(client, codes) if noted else ()
    return [
        Misdirected(each, entry.name, versions)
        for each in among
        for entry in each.entries(noted[each.id])
        if entry.group != OWN_KEYS
        if (versions := range(entry.key_pairs, noted[each.id][entry.name] + 1))
    ]


def replace_misdirected(
    client: Client, codes: CodeList, among: Collection[Electorate] | None = None
) -> None:
    """Replace what `find_misdirected` returns, after a short wait for other writers.

    Raises LocalError if the list stays busy, and PermissionDenied: the old codes still work then,
    and must not be sent.
    """
    if not find_misdirected(client, codes, among):
        return
    with codes.locked(timeout_s=LOCK_WAIT_S):
        _finish(client, codes, [], done := Renewals())
    if done.error:
        raise done.error
    for each in done:
        if each.outcome != Replaced.REPLACED:
            log.warning(
                "a misdirected code of %s has voted, or still works", each.name or "the roll"
            )


def _finish(client: Client, codes: CodeList, voters: list[Voter], done: Renewals) -> None:
    """Replace the noted codes, and the lasting ones of `voters`.

    The notes of election codes stay, for after a restore.
    """
    rows = codes.store.query(_NOTED)
    electorates = open_electorates(client, codes) if rows else []
    lasting = {each.name: each for each in voters}
    for due in find_misdirected(client, codes, electorates):
        entry = due.electorate.entry(due.login)
        if due.electorate.has_derived_code(entry):
            done += _renew(due)
        elif due.login not in lasting:  # the call that noted it was killed, or they have left
            if not (found := list(_with_lasting_code(client, [due.login]))):
                done.append(Renewal(due.electorate.name, due.login, None, _left_roll(due.login)))
            elif found[0].public_key == entry.public_key:
                lasting[due.login] = found[0]
            else:
                done += _follow(due.electorate, [due.login])
    try:
        if lasting:
            done.merge(replace_lasting(client, codes, lasting.values()))
    except NotDone as error:
        done.error = error
        done += [Renewal("", login, None, message_of(error)) for login in lasting]
        return
    failed = {(each.name, each.login) for each in done if each.outcome != Replaced.REPLACED}
    kept = {each.id: each.name for each in electorates if each.kind == ELECTION_CODES}
    _forget(codes, [it for it in rows if it[0] not in kept or (kept[it[0]], it[1]) in failed])


def _with_lasting_code(client: Client, logins: Iterable[str]) -> Iterator[Voter]:
    for login in logins:
        with suppress(NotFound):
            voter = client.get_voter(login)
            if voter.name == login and voter.number and not voter.own_keys:
                yield voter


def _has_address(codes: CodeList, login: str, former: Letter | None) -> bool:
    return (now := codes.get(login)) is None or former is None or now.email == former.email


def _renew(due: Misdirected) -> list[Renewal]:
    """Replace one election code."""
    electorate, login, versions = due
    outcome = Replaced.REPLACED
    try:
        for version in versions:
            outcome = electorate.replace_code(login, replaces=version)
            if outcome != Replaced.REPLACED:
                break
    except (LocalError, NotFound) as error:
        return [Renewal(electorate.name, login, None, message_of(error))]
    return [_renewal(electorate, login, outcome)]


def _follow(electorate: Electorate, logins: Collection[str]) -> list[Renewal]:
    """Give an electorate these members' new lasting codes, if it uses them."""
    if electorate.kind == ELECTION_CODES:
        return []
    entered = [each.name for each in electorate.entries(logins) if each.group != OWN_KEYS]
    try:
        voted = set(electorate.follow_keys(entered))
    except (LocalError, NotFound) as error:
        return [Renewal(electorate.name, login, None, message_of(error)) for login in entered]
    return [
        _renewal(electorate, login, Replaced.HAS_VOTED if login in voted else Replaced.REPLACED)
        for login in entered
    ]


def _renewal(electorate: Electorate, login: str, outcome: Replaced) -> Renewal:
    if outcome == Replaced.HAS_VOTED and electorate.is_meeting:  # it could cast the next vote too
        name = electorate.entry(login).display_name or login
        return Renewal(electorate.name, login, None, _used_in_open_vote(name))
    return Renewal(electorate.name, login, outcome)


def _left_roll(name: str) -> str:
    text = f"{name} is no longer on the member list; add them again to replace their lasting code"
    return Message(text, code="code-of-former-member", name=name)


def _used_in_open_vote(name: str) -> str:
    return Message(
        f"the code of {name} has voted in the open vote, and that ballot stays; replace the "
        "code after the vote. If they did not cast the ballot, record a dispute",
        code="meeting-code-used",
        name=name,
    )


def _forget(codes: CodeList, rows: Collection[tuple[bytes, str, int]]) -> None:
    if rows:
        with codes.store.transaction() as database:
            sql = "DELETE FROM misdirected WHERE electorate = ? AND login = ? AND key_pairs = ?"
            database.executemany(sql, rows)


def _open(client: Client, codes: CodeList) -> list[Electorate]:
    try:
        return open_electorates(client, codes)
    except QuorateError as error:
        log.warning("elections that are under way may not follow this change yet: %s", error)
        return []


def drop_unannounced(client: Client, codes: CodeList) -> None:
    """Drop what interrupted announcements of plain elections have left. Hold the list's lock."""
    for electorate_id, draft in stored_ids(codes).items():
        if draft and not abandon(client, codes, electorate_id):
            note_announced(codes, electorate_id)


def spent_electorates(client: Client) -> set[bytes]:
    """Return the electorates of the elections and meetings whose ballots are all deleted."""
    elections = client.list_elections(page_size=_PAGE_SIZE)
    in_use = {each.electorate for each in elections if not each.HasField("delete_time")}
    return {each.electorate for each in elections} - in_use


def delete_spent_secrets(client: Client, codes: CodeList) -> None:
    """Delete the secrets of `spent_electorates`."""
    if stored_ids(codes):
        delete_secrets(codes, spent_electorates(client))
