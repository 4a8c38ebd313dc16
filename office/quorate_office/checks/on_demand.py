"""Checks an officer's folder on request, and repairs it.

The folder has a store, with a copy of the cluster's roll and one or more *code lists*, which hold
the members' login codes. The check finds a damaged store, a copy that differs from the roll,
changes that were interrupted, and members whose valid code is in no list.

Rule 1. Without `repair` nothing changes: the comparison works on a copy of the store.
Rule 2. A repair changes nothing that members hold. New codes do, so they need consent.
Rule 3. A code list that has nobody of this roll is another cluster's, and is left alone.
Rule 4. The store is checked and repaired even while the cluster does not answer.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path

from quorate_client import Client, LocalError, PutRollBatchOutcome, QuorateError
from quorate_client.errors import local_error
from quorate_common.messages import Message, message_of
from quorate_common.migration_choice import only_reading
from quorate_counting.definition import ELECTION_CODES
from quorate_office import sharing
from quorate_office.checks.store_losses import describe_losses
from quorate_office.mail.ledger import QUEUE_FOLDER
from quorate_office.mail.locking import sender_lock
from quorate_office.roll import intents
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.electorates.announced import open_electorates
from quorate_office.roll.electorates.secret import require_secret, stored_ids
from quorate_office.roll.electorates.upkeep import (
    delete_spent_secrets,
    drop_unannounced,
    find_misdirected,
    replace_lasting,
    replace_misdirected,
    spent_electorates,
)
from quorate_office.roll.members import RollRefused
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.store import salvage
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.replication import errors
from quorate_office.store.set_aside import find_set_aside
from quorate_office.votes.draft_files import unannounced_files
from quorate_office.votes.lookup import interrupted_sets
from quorate_office.votes.steps import describe_interrupted
from quorate_proto.v1.roll_pb2 import Voter

_FIND_COMMON_MEMBER = """SELECT 1 FROM {} AS listed JOIN members USING (login, list, number)
    WHERE list = ? AND voter IS NOT NULL LIMIT 1"""


@dataclass(slots=True)
class FolderReport:
    """The findings about an officer's folder. Each text is a `Message`.

    Attributes:
        repairable: what `repair` puts right.
        problems: what only the officer can put right.
        losses: what was lost with a damaged store. They are listed while its file is kept.
        notes: what needs nothing.
        without_code: members whose valid code no list has.
        unchecked: why the roll was not compared, if it was not.
        repaired: what this call has put right, as it was found.
        new_codes: how many members this call has given one.
    """

    repairable: list[str] = field(default_factory=list[str])
    problems: list[str] = field(default_factory=list[str])
    losses: list[str] = field(default_factory=list[str])
    notes: list[str] = field(default_factory=list[str])
    without_code: list[Member] = field(default_factory=list[Member])
    unchecked: str = ""
    repaired: list[str] = field(default_factory=list[str])
    new_codes: int = 0

    @property
    def consent(self) -> str:
        """A hash of exactly `without_code`, which `check_folder` takes as `new_codes_for`."""
        codes = sorted((member.number, member.key_pairs) for member in self.without_code)
        return sha256(repr(codes).encode()).hexdigest()


def count_mailings(folder: Path) -> int:
    """Return a store's number of mailings, whose records take most of a check's time.

    It is 0 if they cannot be read: `check_folder` says why.
    """
    with suppress(LocalError), Store(folder, create=False, catch_up=False) as store:
        [(count,)] = store.query("SELECT count(*) FROM mail_batches")
        return int(count)
    return 0


def check_folder(
    folder: Path, connect: Callable[[], Client], *, repair: bool = False, new_codes_for: str = ""
) -> FolderReport:
    """Return the findings about a folder, after any repair.

    Only a change raises QuorateError, and RollRefused if the cluster refuses new codes.

    Args:
        folder: the officer's folder.
        connect: makes a client with the registrar's profile.
        repair: put right what is `repairable`.
        new_codes_for: the `consent` of the report that the officer saw. Its members without a code
            get new ones, unless they are no longer the same.
    """
    report, list_paths = _examine(folder, connect)
    repairable_before = report.repairable
    if repair and not list_paths and salvage.is_damaged(folder):
        _replace_store(folder)
        report, list_paths = _examine(folder, connect)
    if repair and list_paths and repairable_before:
        with connect() as client:
            for path in list_paths:
                _repair_list(client, open_codes(path))
        report, list_paths = _examine(folder, connect)

    new_codes = len(report.without_code) if new_codes_for == report.consent else 0
    if new_codes:
        with connect() as client:
            _give_codes(client, open_codes(list_paths[0]), report.without_code)
        report, _ = _examine(folder, connect)
    report.repaired = [text for text in repairable_before if text not in report.repairable]
    report.new_codes = new_codes
    return report


def _repair_list(client: Client, codes: CodeList) -> None:
    with intents.changing(client, codes):  # entering it finishes interrupted changes
        Directory(client, codes).rebuild()
        drop_unannounced(client, codes)
        delete_spent_secrets(client, codes)
    replace_misdirected(client, codes)


def _replace_store(folder: Path) -> None:
    with sender_lock(folder / QUEUE_FOLDER) as is_free:  # a sender would repeat the lost mails
        if not is_free:
            problem = "other mail is being sent; try again when that has ended"
            raise local_error(problem, code="mail-busy")
        salvage.salvage(folder)


def _give_codes(client: Client, codes: CodeList, members: list[Member]) -> None:
    # The voters are sent as they were examined, since another officer may have been quicker.
    voters = [
        Voter(name=member.login_id, number=member.number, key_pairs=member.key_pairs)
        for member in members
    ]
    with intents.changing(client, codes):
        result = replace_lasting(client, codes, voters).lasting
    if result.outcome != PutRollBatchOutcome.DONE:
        raise RollRefused(result)


@only_reading()
def _examine(folder: Path, connect: Callable[[], Client]) -> tuple[FolderReport, list[Path]]:
    """Return the findings, and the code lists that were compared. The first takes new codes."""
    report = FolderReport()
    try:
        if salvage.is_damaged(folder):
            path = folder / STORE_FILE
            text = f"{path} is damaged"
            report.repairable.append(Message(text, code="check-damaged", file=path))
            return report, []
        report.losses += describe_losses(folder)
        report.notes += map(_describe_set_aside, find_set_aside(folder))
        _check_sharing(report, folder)
        with Store(folder, copy=True) as store_copy:  # rule 1
            return report, _compare(report, _code_lists(folder, store_copy), connect)
    except LocalError as error:
        report.problems.append(message_of(error))
        return report, []


def _describe_set_aside(path: Path) -> str:
    text = (
        f"{path} has rows that were set aside from the codes file; if you still need a change, "
        "make it in Quorate; then delete this file, since it has codes"
    )
    return Message(text, code="check-set-aside", file=path)


def _code_lists(folder: Path, store: Store) -> list[CodeList]:
    """Return the folder's code lists, the default one first. If none exists, return that alone."""
    stored_names = {name for (name,) in store.query("SELECT list FROM code_lists")}
    names = [CODES_FILE, *sorted(stored_names - {CODES_FILE})]
    code_lists = [CodeList(folder / name, live=True, store=store) for name in names]
    existing = [codes for codes in code_lists if codes.exists]
    return existing or code_lists[:1]


def _check_sharing(report: FolderReport, folder: Path) -> None:
    """Report a shared folder that refuses changes. Opening its store has asked the cluster."""
    problems = {
        sharing.State.DIVERGED: errors.diverged(folder),
        sharing.State.FOREIGN: errors.foreign(folder),
        sharing.State.REFUSED: errors.refused("the one in use does not work"),
    }
    if problem := problems.get(sharing.status(folder).state):
        report.problems.append(message_of(problem))


def _compare(
    report: FolderReport, code_lists: list[CodeList], connect: Callable[[], Client]
) -> list[Path]:
    """Compare the code lists with the roll. Return the paths of those that are this cluster's."""
    our_lists: list[CodeList] = []
    lacking_by_list: list[dict[str, Member]] = []
    try:
        with connect() as client:
            for codes in code_lists:
                lacking = _compare_list(report, client, codes)
                if lacking is not None:
                    our_lists.append(codes)
                    lacking_by_list.append(lacking)
            if our_lists:
                _check_electorates(report, client, our_lists[0])
    except QuorateError as error:
        report.unchecked = message_of(error)
        return []
    if our_lists:
        for login, member in lacking_by_list[0].items():
            if all(login in lacking for lacking in lacking_by_list):
                report.without_code.append(member)
    return [codes.path for codes in our_lists]


def _compare_list(
    report: FolderReport, client: Client, codes: CodeList
) -> dict[str, Member] | None:
    """Add a list's findings, and return the members whose valid code it lacks, by login.

    Returns None for the list of another cluster (rule 3).
    """
    store = codes.store
    path = codes.path
    name = codes.rows.name
    # Asked first, because making the directory creates the copy of the roll.
    has_copy = store.query("SELECT 1 FROM roll_heads WHERE list = ?", (name,))
    directory = Directory(client, codes)
    if _is_foreign(directory):
        text = f"nobody in {path} is a member here; the file may belong to another organisation"
        report.notes.append(Message(text, code="check-other-list", file=path))
        return None
    if codes.has_changed_file:
        text = f"{path} was changed or deleted outside Quorate; such changes do not apply"
        report.repairable.append(Message(text, code="check-changed-file", file=path))
    if has_copy and _is_stale(directory):
        text = f"the desk's member list for {path} differs from the one on the servers"
        report.repairable.append(Message(text, code="check-stale", file=path))

    # An intent is a change that was noted before it was sent. While the roll has not changed since,
    # the request may still arrive. Afterwards its outcome is certain, and it can be finished.
    sql = "SELECT login FROM intents WHERE list = ? AND seq IS NOT ?"
    unfinished = store.query(sql, (name, directory.head.seq))
    if count := len(unfinished):
        text = f"changes of members in {path} that were left unfinished: {count}"
        report.repairable.append(Message(text, code="check-unfinished", file=path, count=count))
    if count := intents.count_open(codes) - len(unfinished):
        text = (
            f"changes to members that the servers never confirmed: {count}; they are dropped with "
            "the next change to the member list"
        )
        report.notes.append(Message(text, code="check-in-doubt", count=count))

    without_code = directory.search(without_code=True).members
    lacking = {member.login_id: member for member in without_code}
    for (login,) in unfinished:  # finishing the change may bring the code
        lacking.pop(login, None)
    return lacking


def _check_electorates(report: FolderReport, client: Client, codes: CodeList) -> None:
    """Compare the electorates, each the voters of one election, with the folder's data for them."""
    stored_names = stored_ids(codes)
    _check_unannounced(report, client, codes.path.parent, stored_names)
    for electorate in open_electorates(client, codes):
        if electorate.kind == ELECTION_CODES:
            try:
                require_secret(codes, electorate.id, electorate.name)
            except LocalError as error:
                report.problems.append(message_of(error))
    if count := len(find_misdirected(client, codes)):
        text = f"replacements of codes that were interrupted, or undone by a restore: {count}"
        message = Message(text, code="check-unfinished", file=codes.path, count=count)
        report.repairable.append(message)
    if stored_names and stored_names.keys() & spent_electorates(client):
        text = "this desk still has the codes of elections whose ballots are deleted"
        report.repairable.append(Message(text, code="check-spent-codes"))


def _check_unannounced(
    report: FolderReport, client: Client, folder: Path, stored_names: Mapping[bytes, str]
) -> None:
    """Report the cluster's electorates that have no election yet, and hence no name."""
    waiting = [electorate for electorate in client.list_electorates() if not electorate.name]
    if not waiting:
        return
    of_sets = _check_interrupted_sets(report, client, folder)
    in_preparation = {_setup_id(file) for file in folder.glob("*.toml")}
    for electorate in waiting:
        if electorate.id in of_sets:
            continue
        if name := stored_names.get(electorate.id):
            text = (
                f"the announcement of {name} was interrupted, and has left a list of voters on "
                "the servers"
            )
            message = Message(text, code="check-unannounced", name=name)
            if message not in report.repairable:  # a set leaves several
                report.repairable.append(message)
        elif electorate.id not in in_preparation:
            hex_id = electorate.id.hex()
            text = (
                "a list of voters waits for an announcement that this folder does not have; if "
                f"that was given up: quorate election thaw --id {hex_id}"
            )
            report.notes.append(Message(text, code="check-other-electorate", id=hex_id))


def _check_interrupted_sets(report: FolderReport, client: Client, folder: Path) -> set[bytes]:
    """Report the sets that lack parts, and return their electorates. No repair drops those."""
    drafts = [written.name for written in unannounced_files(folder, ()).values()]
    electorate_ids = set[bytes]()
    elections = client.list_elections(past_decisions=False)
    for vote in interrupted_sets(client, elections, drafts):
        report.problems.append(describe_interrupted(vote))
        electorate_ids.update(vote.electorate_ids)
    return electorate_ids


def _setup_id(file: Path) -> bytes | None:
    with suppress(LocalError):  # the election's own page reports it
        return SetupFolder(file).election_id()
    return None


def _is_foreign(directory: Directory) -> bool:
    """Return whether a code list and the roll both have people, but none in common (rule 3)."""
    for table in ("codes", "intents"):
        if directory.store.query(_FIND_COMMON_MEMBER.format(table), (directory.list,)):
            return False
    return directory.codes.rows.has_rows() and directory.counts().total > 0


def _is_stale(directory: Directory) -> bool:
    """Rebuild a copy of the roll that has just caught up, and return whether that changed it."""

    def fingerprint() -> tuple[object, ...]:
        with directory.store.reading() as database:
            rows = database.execute("SELECT * FROM members WHERE list = ?", (directory.list,))
            return sum(map(hash, rows)), directory.counts()

    before = fingerprint()
    directory.rebuild()
    if fingerprint() == before:
        return False
    # A difference proves nothing if the roll itself has changed meanwhile.
    return directory.client.get_roll_head() == directory.head
