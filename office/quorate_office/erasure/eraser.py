"""Plans and carries out the erasure of one person, and lists what remains of them.

Rule 1. Nothing changes while the cluster would refuse.
Rule 2. A member is removed first. From then on nothing new can stand in the way.
Rule 3. The files are cleaned before the nodes. The nodes' step makes the backup scheduler take a
        new backup, which includes the desk's folder.
Rule 4. Every step can be repeated, also when only the files or only the nodes know the person.
Rule 5. A display name stands for a person only if no namesake has it. The login id `Ann Lee (2)`
        shows that there was one: the command that erased `Ann Lee` may be being repeated.
"""

from collections.abc import Collection, Generator, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    Client,
    LocalError,
    NotDone,
    NotFound,
    QuorateError,
    Unknown,
)
from quorate_client.api.erasure import describe_obstacles
from quorate_client.purging import TIMEOUT_S, wait_for_purge
from quorate_counting.display import quoted
from quorate_office.erasure.other_files import Finding, read_heads, search_files
from quorate_office.erasure.own_files import OwnFiles, Traces, read_people
from quorate_office.mail.ledger import only_sender
from quorate_office.meetings.guests import all_guests
from quorate_office.meetings.proxy_requests import forget_holder
from quorate_office.roll.cards import leave_meetings
from quorate_office.roll.credentials import lock_code_list, open_codes
from quorate_office.roll.members import remove_member
from quorate_office.store.locks import is_shared
from quorate_proto.signing.confusables import MAX_NAME_BYTES, name_key, tidy
from quorate_proto.signing.erasure import MAX_LISTED, MAX_SPELLINGS
from quorate_proto.signing.name_search import without_serial
from quorate_proto.v1.roll_pb2 import Mention, Obstacle, PlanErasureResponse, Voter

_PAGE_SIZE = 1000
_MAX_SUGGESTED = 3


class RemnantKind(StrEnum):
    """Where something of an erased person stays. The first eight are those of `Mention`."""

    ELECTION = "election"
    DRAFT = "draft"
    MEETING = "meeting"
    RELAY = "relay"
    CERTIFICATE = "certificate"
    AUDIT_LOG = "audit_log"
    VOTER = "voter"
    GROUP = "group"
    MORE = "more"
    """The nodes' list of those places is full."""
    NODE = "node"
    """A node that has not cleaned its disk yet."""
    FILE = "file"
    UNSEARCHED = "unsearched"
    BACKUP_FILE = "backup_file"
    CODE_LIST = "code_list"
    """The person had a code, and none of the folders has a code list."""
    OTHER_DESKS = "other_desks"
    """The store is shared. Another desk cleans its copy when it runs, but no file saved there."""
    MEMBER_LIST = "member_list"
    BACKUPS = "backups"
    MAILS = "mails"
    LETTERS = "letters"
    BALLOTS = "ballots"
    ATTENDANCE = "attendance"
    ROLL_LOG = "roll_log"
    HASHED_ROWS = "hashed_rows"
    STORED = "stored"
    """A document or a table in a store. `where` is the store's folder, and then its name."""


_FINDINGS = {
    Finding.MENTION: RemnantKind.FILE,
    Finding.STORED: RemnantKind.STORED,
    Finding.BACKUP: RemnantKind.BACKUP_FILE,
    Finding.UNSEARCHED: RemnantKind.UNSEARCHED,
}


class Remnant(NamedTuple):
    """One thing that remains. `where` names its place, and `amount` says how many there are."""

    kind: RemnantKind
    where: str = ""
    amount: int = 1


@dataclass(frozen=True, slots=True)
class Erasure:
    """What erasing a person does, or has done.

    Attributes:
        login_id: the person's login id.
        display_name: their name as people see it.
        on_nodes: the nodes have the name.
        is_member: the person is on the roll, and is removed from it.
        created: the number of their elections, which go to the officers.
        files: the files from which they are removed.
        obstacles: why they cannot be erased yet.
        remains: what stays.
    """

    login_id: str
    display_name: str
    on_nodes: bool
    is_member: bool
    created: int
    files: Sequence[Path]
    obstacles: Sequence[Obstacle]
    remains: Sequence[Remnant]


class ErasureRefused(QuorateError):  # noqa: N818 - an outcome's name
    """The person takes part in an election or a meeting that is not over, or is ambiguous."""

    exit_code = 3
    code = "rejected"


class ErasureIncomplete(QuorateError):  # noqa: N818 - an outcome's name
    """An erasure stopped partway. Repeating it does the rest."""

    exit_code = Unknown.exit_code
    code = Unknown.code

    def __init__(self, reason: QuorateError, login: str) -> None:
        finish = f"to finish, repeat it with the login id {quoted(login)}"
        super().__init__(f"the erasure is not complete: {reason}; {finish}")
        self.reason = reason


class _Survey(NamedTuple):
    """What the nodes and the files have of a person."""

    nodes: PlanErasureResponse
    own: OwnFiles
    traces: Traces


class Eraser:
    """Erases people. Methods raise LocalError, and NotFound if nothing knows the login id.

    Args:
        client: with the registrar's profile.
        folders: the officer's folders, which are searched with those below them.
        code_lists: code lists that are known to be this cluster's. Others are found in `folders`.
    """

    def __init__(
        self, client: Client, folders: Sequence[Path], code_lists: Sequence[Path] = ()
    ) -> None:
        self._client = client
        self._folders = list(dict.fromkeys(each.resolve() for each in folders))
        self._code_lists = [it.parent.resolve() / it.name for it in code_lists if it.exists()]

    def find(self, name: str, *, unattended: bool = False) -> str:
        """Return the login id of the person who has `name` as login id, or else as display name.

        If nobody will check the plan (`unattended`), a login id that is also another person's
        display name raises ErasureRefused: a repeated command would erase that person too.
        """
        roll = self._client.list_voters(page_size=_PAGE_SIZE)
        people = [(each.name, each.display_name) for each in roll]
        people += [(each.name, each.display_name) for each in all_guests(self._client)]
        people += read_people(self._read_heads(), self._code_lists, _marks(roll))
        logins = {login for login, _ in people}
        tidied = tidy(name)
        named = {login for login, shown in people if shown and tidy(shown) == tidied}
        others = sorted(each for each in named if not _is_namesake(each, name))
        for login in dict.fromkeys((name, tidied)):
            if login in logins or self._client.plan_erasure(login).known:
                if unattended and (other := next((it for it in others if it != login), "")):
                    raise ErasureRefused(
                        f"{quoted(login)} is a login id, and also the name of {quoted(other)}; "
                        "leave out --yes, and check the plan"
                    )
                return login
        if len(named) == 1 and others:
            return others[0]
        raise NotFound(_not_found(name, people))

    def plan(self, login: str) -> Erasure:
        """Return what `erase` would do. Nothing changes."""
        survey = self._survey(login)
        return _describe(survey, self._in_files(survey, skip=survey.own.files))

    def erase(self, login: str, *, wait_s: float | None = TIMEOUT_S) -> Erasure:
        """Erase a person, and wait up to `wait_s` for the nodes to clean their disks.

        With None, call `wait_for_nodes` afterwards. Raises ErasureRefused and ErasureIncomplete.
        """
        with ExitStack() as locks:
            for path in sorted(set(self._code_lists)):
                locks.enter_context(lock_code_list(path))
            survey = self._survey(login)
            self._erase(survey)
        erasure = _describe(survey, self._in_files(survey))
        return erasure if wait_s is None else self.wait_for_nodes(erasure, wait_s)

    def _erase(self, survey: _Survey) -> None:
        nodes = survey.nodes
        own = survey.own
        login = survey.traces.login
        _require_no_obstacles(nodes)
        with _no_sending(own.senders), _changing(login):
            for folder in {*self._folders, *(each.parent for each in self._code_lists)}:
                forget_holder(self._client, folder, nodes.number, survey.traces.names)
            if nodes.registered and nodes.number:
                remove_member(self._client, login)
                _require_no_obstacles(self._client.plan_erasure(login))
            leave_meetings(self._client, [login])  # if their removal could not
            own.erase()
            if nodes.known:
                self._erase_on_nodes(login)

    def wait_for_nodes(self, erasure: Erasure, wait_s: float = TIMEOUT_S) -> Erasure:
        """Wait for the nodes to clean their disks, and add those that have not to `remains`."""
        with _changing(erasure.login_id):
            behind = wait_for_purge(self._client, wait_s)
        waiting = [Remnant(RemnantKind.NODE, name) for name in behind]
        return replace(erasure, remains=[*waiting, *erasure.remains])

    def _erase_on_nodes(self, login: str) -> None:
        result = self._client.erase_voter(login)
        if result.outcome == ActionOutcome.VOTER_IN_ELECTION:
            raise ErasureRefused(result.refused_because)
        if result.outcome not in {ActionOutcome.DONE, ActionOutcome.VOTER_NOT_FOUND}:
            raise NotDone(f"the nodes still have the name: {result.outcome}")

    def _read_heads(self) -> dict[Path, bytes]:
        for path in self._code_lists:
            open_codes(path)  # takes it up, and refuses a file that is none
        return read_heads(self._folders, self._code_lists)[0]

    def _survey(self, typed: str) -> _Survey:
        heads = self._read_heads()
        roll = self._client.list_voters(page_size=_PAGE_SIZE)
        login = typed
        nodes = self._client.plan_erasure(typed)
        if not nodes.known and (tidied := tidy(typed)) != typed:
            login = tidied
            nodes = self._client.plan_erasure(tidied)
        traces = Traces(login, {login: None})
        traces.note(nodes.display_name, number=nodes.number)
        elections = self._client.list_elections(page_size=_PAGE_SIZE)
        electorates = {each.electorate for each in elections if each.electorate}
        for electorate in electorates:  # its letters and tables have numbers of their own
            for entry in self._client.list_entries(electorate, names=[login]):
                traces.note(number=entry.number)
        marks = _marks([nodes, *roll]) | traces.numbers
        has_records = any(each.sealed for each in elections)
        own = OwnFiles(heads, self._code_lists, marks, traces, keeps_number=has_records)
        if not nodes.known and not own.files and not own.databases:
            raise NotFound(_not_found(typed, ()))
        others = [n for n in traces.names if n != login and len(n.encode()) <= MAX_NAME_BYTES]
        if others:
            nodes = self._client.plan_erasure(login, spellings=others[:MAX_SPELLINGS])
        return _Survey(nodes, own, traces)

    def _in_files(self, survey: _Survey, skip: Collection[Path] = ()) -> list[Remnant]:
        heads, unread = read_heads(self._folders, self._code_lists)
        searched = {path: head for path, head in heads.items() if path not in skip}
        found = search_files(searched, survey.traces)
        return [
            *(Remnant(_FINDINGS[finding], str(path)) for path, finding in found),
            *(Remnant(RemnantKind.UNSEARCHED, str(path)) for path in unread),
        ]


def _marks(people: Sequence[Voter | PlanErasureResponse]) -> set[int | str]:
    return {mark for each in people for mark in (each.number, each.public_key.hex())}


def _is_namesake(login: str, name: str) -> bool:
    """Return whether a login id is that name with a serial number (rule 5)."""
    first = without_serial(login)
    return first != login and name_key(first) == name_key(name)


def _require_no_obstacles(nodes: PlanErasureResponse) -> None:
    if nodes.obstacles:
        raise ErasureRefused(describe_obstacles(nodes.obstacles))


@contextmanager
def _no_sending(folders: Collection[Path]) -> Generator[None]:
    """Keep senders out: one that has begun would write the person into the queue again."""
    with ExitStack() as locks:
        has_lease = False  # there is one for all copies of a shared folder
        for folder in sorted(folders):
            locks.enter_context(only_sender(folder, is_leased=has_lease))
            has_lease |= is_shared(folder)
        yield


@contextmanager
def _changing(login: str) -> Generator[None]:
    try:
        yield
    except (LocalError, NotDone, Unknown) as error:
        raise ErasureIncomplete(error, login) from error


def _describe(survey: _Survey, in_files: Sequence[Remnant]) -> Erasure:
    nodes, own, traces = survey
    return Erasure(
        login_id=traces.login,
        display_name=nodes.display_name or [*traces.names][:2][-1],
        on_nodes=nodes.known,
        is_member=nodes.registered,
        created=nodes.created,
        files=[*own.files, *own.databases],
        obstacles=list(nodes.obstacles),
        remains=[*_mentioned(nodes.mentions), *in_files, *_counted(survey)],
    )


def _mentioned(mentions: Sequence[Mention]) -> Iterator[Remnant]:
    for each in mentions:
        place = Mention.Place.Name(each.place).removeprefix("PLACE_")
        yield Remnant(RemnantKind[place], each.name)
    if len(mentions) >= MAX_LISTED:
        yield Remnant(RemnantKind.MORE, amount=len(mentions))


def _counted(survey: _Survey) -> Iterator[Remnant]:
    """Yield what is beyond the reach of this machine, and what stays without a name."""
    nodes, own, traces = survey
    amounts = {
        RemnantKind.CODE_LIST: int(bool(nodes.number) and not own.has_code_list),
        RemnantKind.OTHER_DESKS: int(any(map(is_shared, own.senders))),
        RemnantKind.MEMBER_LIST: int(bool(traces.numbers)),
        RemnantKind.BACKUPS: 1,
        RemnantKind.MAILS: len(traces.mails),
        RemnantKind.LETTERS: traces.letters,
        RemnantKind.BALLOTS: nodes.ballots,
        RemnantKind.ATTENDANCE: nodes.meetings,
        RemnantKind.ROLL_LOG: int(bool(traces.numbers)),
        RemnantKind.HASHED_ROWS: nodes.hashed_rows,
    }
    return (Remnant(kind, amount=amount) for kind, amount in amounts.items() if amount)


def _not_found(typed: str, people: Sequence[tuple[str, str]]) -> str:
    """Suggest the login ids of those people whose login id or display name is similar."""
    key = name_key(typed)
    similar = dict.fromkeys(names[0] for names in people if key in map(name_key, names))
    problem = f"neither the nodes nor your files have the login id {quoted(typed)}"
    if not similar:
        return f"{problem}: it is erased already, or spelled otherwise; see `quorate roll list`"
    others = " or ".join(map(quoted, list(similar)[:_MAX_SUGGESTED]))
    return f"{problem}; if you mean the member with the login id {others}, give that"
