"""Plans and carries out the erasure of one person, and lists what remains of them.

Rule 1. Nothing changes while the cluster would refuse.
Rule 2. A member is removed first. From then on nothing new can stand in the way.
Rule 3. The files are cleaned before the nodes. The nodes' step makes the backup scheduler take a
        new backup, which includes the desk's folder.
Rule 4. Every step can be repeated, also when only the files or only the nodes know the person.
Rule 5. A display name stands for a person only if no namesake has it. The login id `Ann Lee (2)`
        shows that there was one: the command that erased `Ann Lee` may be being repeated.
"""

from collections.abc import Collection, Generator, Iterable, Iterator, Sequence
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
from quorate_office.nominations.records import forget_nominee
from quorate_office.roll.cards import leave_meetings
from quorate_office.roll.credentials import lock_code_list, open_codes
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.members import remove_member
from quorate_office.store.locks import is_shared
from quorate_proto.signing.confusables import MAX_NAME_BYTES, name_key, tidy
from quorate_proto.signing.erasure import MAX_LISTED, MAX_SPELLINGS
from quorate_proto.signing.name_search import NameSearch, without_serial
from quorate_proto.v1.roll_pb2 import Mention, Obstacle, PlanErasureResponse, Voter

_PAGE_SIZE = 1000
_MAX_SUGGESTED = 3


class RemnantKind(StrEnum):
    """A place where something of an erased person stays. The first eight are those of `Mention`."""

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
    """The plan of erasing a person, or its result.

    Attributes:
        login_id: the person's login id.
        display_name: their name as people see it.
        on_nodes: the nodes have the name.
        is_member: the person is on the roll, and is removed from it.
        created: the number of their elections, which go to the officers.
        files: the files from which they are removed.
        obstacles: why they cannot be erased yet.
        remains: the things that stay.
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
    """Everything that the nodes and the files have of a person."""

    nodes: PlanErasureResponse
    own_files: OwnFiles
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
        self._folders = list(dict.fromkeys(folder.resolve() for folder in folders))
        self._code_lists = [
            path.parent.resolve() / path.name for path in code_lists if path.exists()
        ]

    def find(self, name: str, *, unattended: bool = False) -> str:
        """Return the login id of the person who has `name` as login id, or else as display name.

        If nobody will check the plan (`unattended`), a login id that is also another person's
        display name raises ErasureRefused: a repeated command would erase that person too.
        """
        people = self._all_people()
        logins = {login for login, _ in people}
        tidied = tidy(name)
        with_that_name = {
            login for login, display_name in people if display_name and tidy(display_name) == tidied
        }
        candidates = sorted(login for login in with_that_name if not _is_namesake(login, name))
        for login in dict.fromkeys((name, tidied)):
            if login not in logins and not self._client.plan_erasure(login).known:
                continue
            others = [other for other in candidates if other != login]
            if unattended and others:
                raise ErasureRefused(
                    f"{quoted(login)} is a login id, and also the name of {quoted(others[0])}; "
                    "leave out --yes, and check the plan"
                )
            return login
        if len(with_that_name) == 1 and candidates:
            return candidates[0]
        raise NotFound(_not_found(name, people))

    def _all_people(self) -> list[tuple[str, str]]:
        """Return the login id and the display name of voters, guests, and those in the files."""
        roll = self._client.list_voters(page_size=_PAGE_SIZE)
        people = [(voter.name, voter.display_name) for voter in roll]
        people += [(guest.name, guest.display_name) for guest in all_guests(self._client)]
        people += read_people(self._read_heads(), self._code_lists, _identifiers(roll))
        return people

    def plan(self, login: str, *, skip_mentions: bool = False) -> Erasure:
        """Return what `erase` would do. Nothing changes.

        With `skip_mentions`, `remains` lacks the texts and files that mention the person.
        """
        survey = self._survey(login, skip_mentions=skip_mentions)
        if skip_mentions:
            return _describe(survey, ())
        return _describe(survey, self._remnants_in_files(survey, skip=survey.own_files.files))

    def outline(self, member: Member, directory: Directory) -> Erasure:
        """Return the part of a member's `plan` that needs neither the files nor the whole roll."""
        nodes = self._client.plan_erasure(member.login_id, skip_mentions=True)
        traces = Traces(member.login_id, names={member.login_id: None})
        traces.note(member.display_name, number=nodes.number)
        similar = [person.voter for person in directory.similar(member.display_name)]
        nodes.mentions.extend(_find_namesakes(filter(None, similar), traces))
        no_files = OwnFiles({}, (), set(), traces, keeps_number=False)
        no_files.has_code_list = directory.codes.get(member.login_id) is not None
        return _describe(_Survey(nodes, no_files, traces), ())

    def erase(self, login: str, *, wait_s: float | None = TIMEOUT_S) -> Erasure:
        """Erase a person, and wait up to `wait_s` for the nodes to clean their disks.

        With None, call `wait_for_nodes` afterwards. Raises ErasureRefused and ErasureIncomplete.
        """
        with ExitStack() as locks:
            for path in sorted(set(self._code_lists)):
                locks.enter_context(lock_code_list(path))
            survey = self._survey(login)
            self._erase(survey)
        erasure = _describe(survey, self._remnants_in_files(survey))
        return erasure if wait_s is None else self.wait_for_nodes(erasure, wait_s)

    def _erase(self, survey: _Survey) -> None:
        nodes, own_files, traces = survey
        login = traces.login
        _require_no_obstacles(nodes)
        with _no_sending(own_files.senders), _incomplete_on_error(login):
            for folder in {*self._folders, *(path.parent for path in self._code_lists)}:
                forget_holder(self._client, folder, nodes.number, traces.names)
                forget_nominee(folder, traces.names)
            if nodes.registered and nodes.number:
                remove_member(self._client, login)
                # They may have voted since the survey. From now on they cannot (rule 2).
                _require_no_obstacles(self._client.plan_erasure(login))
            leave_meetings(self._client, [login])  # in case their removal has failed to
            own_files.erase()
            if nodes.known:
                self._erase_on_nodes(login)

    def wait_for_nodes(self, erasure: Erasure, wait_s: float = TIMEOUT_S) -> Erasure:
        """Wait for the nodes to clean their disks, and add those that have not to `remains`."""
        with _incomplete_on_error(erasure.login_id):
            unfinished = wait_for_purge(self._client, wait_s)
        remnants = [Remnant(RemnantKind.NODE, node) for node in unfinished]
        return replace(erasure, remains=[*remnants, *erasure.remains])

    def _erase_on_nodes(self, login: str) -> None:
        result = self._client.erase_voter(login)
        if result.outcome == ActionOutcome.VOTER_IN_ELECTION:
            raise ErasureRefused(result.refused_because)
        if result.outcome not in {ActionOutcome.DONE, ActionOutcome.VOTER_NOT_FOUND}:
            raise NotDone(f"the nodes still have the name: {result.outcome}")

    def _read_heads(self) -> dict[Path, bytes]:
        """Return the first bytes of each file, from which its kind is recognised."""
        for path in self._code_lists:
            # This writes a changed file again, and refuses one that was never a code list.
            open_codes(path)
        heads, _ = read_heads(self._folders, self._code_lists)
        return heads

    def _survey(self, typed_login: str, *, skip_mentions: bool = False) -> _Survey:
        heads = self._read_heads()
        roll = self._client.list_voters(page_size=_PAGE_SIZE)
        login = typed_login
        nodes = self._client.plan_erasure(login, skip_mentions=skip_mentions)
        if not nodes.known and tidy(login) != login:
            login = tidy(login)
            nodes = self._client.plan_erasure(login, skip_mentions=skip_mentions)

        traces = Traces(login, names={login: None})
        traces.note(nodes.display_name, number=nodes.number)
        elections = self._client.list_elections(page_size=_PAGE_SIZE, past_decisions=False)
        # An electorate's letters and tables have numbers of their own.
        for number in nodes.entry_numbers:
            traces.note(number=number)

        identifiers = _identifiers([nodes, *roll]) | traces.numbers
        has_sealed = any(election.sealed for election in elections)
        own_files = OwnFiles(heads, self._code_lists, identifiers, traces, keeps_number=has_sealed)
        if not nodes.known and not own_files.files and not own_files.databases:
            raise NotFound(_not_found(typed_login, ()))

        if skip_mentions:
            nodes.mentions.extend(_find_namesakes(roll, traces))
            return _Survey(nodes, own_files, traces)

        # The files may know further spellings, for which the nodes must search their texts too.
        spellings = [
            name for name in traces.names if name != login and len(name.encode()) <= MAX_NAME_BYTES
        ]
        if spellings:
            nodes = self._client.plan_erasure(login, spellings=spellings[:MAX_SPELLINGS])
        return _Survey(nodes, own_files, traces)

    def _remnants_in_files(self, survey: _Survey, skip: Collection[Path] = ()) -> list[Remnant]:
        heads, unread = read_heads(self._folders, self._code_lists)
        searched = {path: head for path, head in heads.items() if path not in skip}
        remnants = [
            Remnant(_FINDINGS[finding], str(path))
            for path, finding in search_files(searched, survey.traces)
        ]
        return remnants + [Remnant(RemnantKind.UNSEARCHED, str(path)) for path in unread]


def _identifiers(people: Sequence[Voter | PlanErasureResponse]) -> set[int | str]:
    """Return the numbers and login keys by which this cluster's files are recognised."""
    identifiers = set[int | str]()
    for person in people:
        identifiers.add(person.number)
        identifiers.add(person.public_key.hex())
    return identifiers


def _find_namesakes(roll: Iterable[Voter], traces: Traces) -> list[Mention]:
    """Return the other members with the name, since the officer may have meant one of them."""
    search = NameSearch(traces.names)
    namesakes = [
        Mention(place=Mention.PLACE_VOTER, name=voter.name)
        for voter in roll
        if voter.name != traces.login and search.is_in(voter.name, voter.display_name)
    ]
    return namesakes[:MAX_LISTED]


def _is_namesake(login: str, name: str) -> bool:
    """Return whether a login id is that name with a serial number (rule 5)."""
    bare_name = without_serial(login)
    return bare_name != login and name_key(bare_name) == name_key(name)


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
            has_lease = has_lease or is_shared(folder)
        yield


@contextmanager
def _incomplete_on_error(login: str) -> Generator[None]:
    try:
        yield
    except (LocalError, NotDone, Unknown) as error:
        raise ErasureIncomplete(error, login) from error


def _describe(survey: _Survey, in_files: Sequence[Remnant]) -> Erasure:
    nodes, own_files, traces = survey
    other_names = [name for name in traces.names if name != traces.login]
    name_in_files = other_names[0] if other_names else traces.login
    return Erasure(
        login_id=traces.login,
        display_name=nodes.display_name or name_in_files,
        on_nodes=nodes.known,
        is_member=nodes.registered,
        created=nodes.created,
        files=[*own_files.files, *own_files.databases],
        obstacles=list(nodes.obstacles),
        remains=[*_remnants_on_nodes(nodes.mentions), *in_files, *_other_remnants(survey)],
    )


def _remnants_on_nodes(mentions: Sequence[Mention]) -> Iterator[Remnant]:
    for mention in mentions:
        place = Mention.Place.Name(mention.place).removeprefix("PLACE_")
        yield Remnant(RemnantKind[place], mention.name)
    if len(mentions) >= MAX_LISTED:
        yield Remnant(RemnantKind.MORE, amount=len(mentions))


def _other_remnants(survey: _Survey) -> list[Remnant]:
    """Return the things that are beyond this machine's reach, and those that have no name."""
    nodes, own_files, traces = survey
    lacks_code_list = bool(nodes.number) and not own_files.has_code_list
    has_other_desks = any(map(is_shared, own_files.senders))
    was_on_signed_roll = bool(traces.numbers)
    amounts = {
        RemnantKind.CODE_LIST: 1 if lacks_code_list else 0,
        RemnantKind.OTHER_DESKS: 1 if has_other_desks else 0,
        RemnantKind.MEMBER_LIST: 1 if was_on_signed_roll else 0,
        RemnantKind.BACKUPS: 1,
        RemnantKind.MAILS: len(traces.mails),
        RemnantKind.LETTERS: traces.letters,
        RemnantKind.BALLOTS: nodes.ballots,
        RemnantKind.ATTENDANCE: nodes.meetings,
        RemnantKind.ROLL_LOG: 1 if was_on_signed_roll else 0,
        RemnantKind.HASHED_ROWS: nodes.hashed_rows,
    }
    return [Remnant(kind, amount=amount) for kind, amount in amounts.items() if amount]


def _not_found(typed: str, people: Sequence[tuple[str, str]]) -> str:
    """Return the error's text, which suggests people with a similar login id or display name."""
    key = name_key(typed)
    similar = [
        login for login, display_name in people if key in (name_key(login), name_key(display_name))
    ]
    problem = f"neither the nodes nor your files have the login id {quoted(typed)}"
    if not similar:
        return (
            f"{problem}: it is erased already, was never imported, or is spelled otherwise; see "
            "`quorate roll list`. Your own member lists were not searched; check them yourself"
        )
    suggested = list(dict.fromkeys(similar))[:_MAX_SUGGESTED]
    others = " or ".join(map(quoted, suggested))
    return f"{problem}; if you mean the member with the login id {others}, give that"
