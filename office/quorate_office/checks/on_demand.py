"""Compares an officer's folder with the roll, and repairs it.

Rule 1. Without `repair` nothing changes: the comparison works on a copy of the store.
Rule 2. A repair changes nothing that members hold. New codes do, so they need consent.
Rule 3. A code list that has nobody of this roll is another cluster's, and is left alone.
Rule 4. The store is checked and repaired even while the cluster does not answer.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path

from quorate_client import Client, LocalError, PutRollBatchOutcome, QuorateError
from quorate_client.errors import local_error
from quorate_common.messages import Message, message_of
from quorate_counting.definition import ELECTION_CODES
from quorate_office import sharing
from quorate_office.mail.mailer import QUEUE_FOLDER
from quorate_office.mail.queue import sender_lock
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
from quorate_proto.v1.roll_pb2 import Voter


@dataclass(slots=True)
class Checkup:
    """What is wrong in a folder. Each text is a `Message`.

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
        """What `check_folder` takes as `new_codes_for`. It stands for exactly `without_code`."""
        codes = sorted((each.number, each.key_pairs) for each in self.without_code)
        return sha256(repr(codes).encode()).hexdigest()


def is_officers_folder(folder: Path) -> bool:
    """Return whether a folder has anything for `check_folder`."""
    return any((folder / name).exists() for name in (STORE_FILE, CODES_FILE))


def check_folder(
    folder: Path, connect: Callable[[], Client], *, repair: bool = False, new_codes_for: str = ""
) -> Checkup:
    """Return what is wrong in a folder, after any repair.

    Only a change raises QuorateError, and RollRefused if the cluster refuses new codes.

    Args:
        folder: the officer's.
        connect: makes a client with the registrar's profile.
        repair: put right what is `repairable`.
        new_codes_for: the `consent` of the checkup that the officer saw. Its members without a code
            get new ones, unless they are no longer the same.
    """
    before, lists = _examine(folder, connect)
    found = before
    if repair and not lists and salvage.is_damaged(folder):
        _replace_store(folder)
        found, lists = _examine(folder, connect)
    if repair and lists and before.repairable:
        with connect() as client:
            for path in lists:
                with intents.changing(client, letters := open_codes(path)):
                    Directory(client, letters).rebuild()
                    drop_unannounced(client, letters)
                    delete_spent_secrets(client, letters)
                replace_misdirected(client, letters)
        found, lists = _examine(folder, connect)
    new_codes = len(found.without_code) if new_codes_for == found.consent else 0
    if new_codes:
        with connect() as client:
            _give_codes(client, open_codes(lists[0]), found.without_code)
        found, _ = _examine(folder, connect)
    found.repaired = [each for each in before.repairable if each not in found.repairable]
    found.new_codes = new_codes
    return found


def _replace_store(folder: Path) -> None:
    with sender_lock(folder / QUEUE_FOLDER) as is_free:  # a sender would repeat the lost mails
        if not is_free:
            problem = "other mail is being sent; try again when that has ended"
            raise local_error(problem, code="mail-busy")
        salvage.salvage(folder)


def _give_codes(client: Client, letters: CodeList, members: list[Member]) -> None:
    seen = [Voter(name=it.login_id, number=it.number, key_pairs=it.key_pairs) for it in members]
    with intents.changing(client, letters):  # another officer may have been quicker
        result = replace_lasting(client, letters, seen).lasting
    if result.outcome != PutRollBatchOutcome.DONE:
        raise RollRefused(result)


def _examine(folder: Path, connect: Callable[[], Client]) -> tuple[Checkup, list[Path]]:
    """Return the findings, and the code lists that were compared. The first takes new codes."""
    found = Checkup()
    try:
        if salvage.is_damaged(folder):
            path = folder / STORE_FILE
            text = f"{path} is damaged"
            found.repairable.append(Message(text, code="check-damaged", file=path))
            return found, []
        found.losses += _losses(folder)
        _check_sharing(found, folder)
        with Store(folder, copy=True) as copy:
            names = [name for (name,) in copy.query("SELECT list FROM code_lists")]
            names = sorted({*names, CODES_FILE}, key=lambda name: (name != CODES_FILE, name))
            lists = [CodeList(folder / name, live=True, store=copy) for name in names]
            return found, _compare(found, [it for it in lists if it.exists] or lists[:1], connect)
    except LocalError as error:
        found.problems.append(message_of(error))
        return found, []


def _check_sharing(found: Checkup, folder: Path) -> None:
    """Report a shared folder that refuses changes. Opening its store has asked the cluster."""
    problems = {
        sharing.State.DIVERGED: errors.diverged(folder),
        sharing.State.FOREIGN: errors.foreign(folder),
        sharing.State.REFUSED: errors.refused("the one in use does not work"),
    }
    if problem := problems.get(sharing.status(folder).state):
        found.problems.append(message_of(problem))


def _compare(found: Checkup, lists: list[CodeList], connect: Callable[[], Client]) -> list[Path]:
    try:
        with connect() as client:
            compared = {each.path: _compare_list(found, client, each) for each in lists}
            if own_list := next((it for it in lists if compared[it.path] is not None), None):
                _check_electorates(found, client, own_list)
    except QuorateError as error:
        found.unchecked = message_of(error)
        return []
    own = {path: lacking for path, lacking in compared.items() if lacking is not None}
    first, *others = [*own.values()] or [{}]
    found.without_code = [first[login] for login in first if all(login in it for it in others)]
    return list(own)


def _compare_list(found: Checkup, client: Client, letters: CodeList) -> dict[str, Member] | None:
    """Add a list's findings, and return those whose code it lacks. None: see rule 3."""
    store = letters.store
    path = letters.path
    name = letters.rows.name
    has_copy = store.query("SELECT 1 FROM roll_heads WHERE list = ?", (name,))
    directory = Directory(client, letters)
    if _is_foreign(directory):
        text = f"nobody in {path} is a member here; the file may belong to another organisation"
        found.notes.append(Message(text, code="check-other-list", file=path))
        return None
    if has_copy and _is_stale(directory):
        text = f"the desk's member list for {path} differs from the one on the servers"
        found.repairable.append(Message(text, code="check-stale", file=path))
    sql = "SELECT login FROM intents WHERE list = ? AND seq IS NOT ?"
    unfinished = store.query(sql, (name, directory.head.seq))
    if count := len(unfinished):
        text = f"changes of members in {path} that were left unfinished: {count}"
        found.repairable.append(Message(text, code="check-unfinished", file=path, count=count))
    if count := intents.count_open(letters) - len(unfinished):
        text = (
            f"changes to members that the servers never confirmed: {count}; they are dropped with "
            "the next change to the member list"
        )
        found.notes.append(Message(text, code="check-in-doubt", count=count))
    lacking = {each.login_id: each for each in directory.search(without_code=True).members}
    for (login,) in unfinished:  # finishing it may bring the code
        lacking.pop(login, None)
    return lacking


def _check_electorates(found: Checkup, client: Client, letters: CodeList) -> None:
    stored = stored_ids(letters)
    listed = client.list_electorates()
    setups = {_setup_id(file) for file in letters.path.parent.glob("*.toml")} if listed else set()
    for each in listed:
        if not each.name and stored.get(each.id):
            name = stored[each.id]
            text = (
                f"the announcement of {name} was interrupted, and has left a list of voters on "
                "the servers"
            )
            found.repairable.append(Message(text, code="check-unannounced", name=name))
        elif not each.name and each.id not in setups:
            text = (
                "a list of voters waits for an announcement that this folder does not have; if "
                f"that was given up: quorate election thaw --id {each.id.hex()}"
            )
            found.notes.append(Message(text, code="check-other-electorate", id=each.id.hex()))
    for electorate in open_electorates(client, letters):
        if electorate.kind == ELECTION_CODES:
            try:
                require_secret(letters, electorate.id, electorate.name)
            except LocalError as error:
                found.problems.append(message_of(error))
    if count := len(find_misdirected(client, letters)):
        text = f"replacements of codes that were interrupted, or undone by a restore: {count}"
        message = Message(text, code="check-unfinished", file=letters.path, count=count)
        found.repairable.append(message)
    if stored and stored.keys() & spent_electorates(client):
        text = "this desk still has the codes of elections whose ballots are deleted"
        found.repairable.append(Message(text, code="check-spent-codes"))


def _setup_id(file: Path) -> bytes | None:
    with suppress(LocalError):  # the election's own page reports it
        return SetupFolder(file).election_id()
    return None


def _is_foreign(directory: Directory) -> bool:
    sql = """SELECT 1 FROM {} AS listed JOIN members USING (login, list, number)
        WHERE list = ? AND voter IS NOT NULL LIMIT 1"""
    tables = ("codes", "intents")
    is_shared = any(directory.store.query(sql.format(it), (directory.list,)) for it in tables)
    return not is_shared and directory.codes.rows.has_rows() and directory.counts().total > 0


def _is_stale(directory: Directory) -> bool:
    """Rebuild a copy that has just caught up, and return whether that changed it."""

    def summary() -> tuple[object, ...]:
        with directory.store.reading() as database:
            rows = database.execute("SELECT * FROM members WHERE list = ?", (directory.list,))
            return sum(map(hash, rows)), directory.counts()

    before = summary()
    directory.rebuild()
    return summary() != before and directory.client.get_roll_head() == directory.head


def _losses(folder: Path) -> Iterator[str]:
    for has_earlier, (kept, lost) in enumerate(salvage.losses(folder).items()):
        yield from dict.fromkeys(
            _describe(each) for each in lost if has_earlier or each.subject != "losses"
        )
        text = (
            f"the damaged file is kept as {kept}; any sending of e-mails is paused; the file has "
            "codes and names, so delete it once you have dealt with any losses"
        )
        yield Message(text, code="check-kept", file=kept)


def _describe(loss: salvage.Loss) -> str:
    if loss.election:
        text = (
            f"{loss.election}: e-mails ({loss.kind}) that had gone out, and now count as not sent: "
            f"{loss.mails}; sending again repeats them"
        )
        return Message(text, code="lost-mails", name=loss.election, count=loss.mails)
    text = f"some or all of the saved data {loss.subject!r} could not be read"
    return _LOST.get(loss.subject) or Message(text, code="lost-other", name=loss.subject)


_MAIL = Message(
    "some or all records of sent mail could not be read; sending a mail again may reach members "
    "twice, and the daily limit may be exceeded",
    code="lost-mail",
)
_CODES = Message(
    "some or all codes could not be read, and are taken from the codes file; that may lack the "
    "last changes, so check the members whom you changed last",
    code="lost-codes",
)
_MEETINGS = Message(
    "some or all names of those who attended past meetings could not be read; the minutes may "
    "show today's names, or numbers",
    code="lost-meetings",
)
_LOST = {
    **dict.fromkeys(("mail_batches", "mail_deliveries", "mail_handovers"), _MAIL),
    **dict.fromkeys(("code_lists", "codes", "erased_numbers", "intents"), _CODES),
    **dict.fromkeys(("meetings", "meeting_names"), _MEETINGS),
    "meeting_notes": Message(
        "the officers' names or the chair's notes in some minutes may be missing; enter them again",
        code="lost-notes",
    ),
    **dict.fromkeys(
        ("mail_words", "mail_reminders"),
        Message(
            "your own texts for e-mails or scheduled reminders may be missing; enter them again",
            code="lost-words",
        ),
    ),
    **dict.fromkeys(
        ("import_settings", "corrections", "exposed_codes"),
        Message(
            "what earlier imports noted may be missing; check the next import's preview, and make "
            "new codes where an unfinished import has changed an address",
            code="lost-imports",
        ),
    ),
    "electorates": Message(
        "the codes of some elections or meetings could not be read; those that members have still "
        "work; to send or replace one, restore a backup",
        code="lost-electorates",
    ),
    "mail_password": Message(
        "the mail password or Microsoft sign-in, and the settings for alerts, may be missing; "
        "enter them again",
        code="lost-password",
    ),
    "accounts": Message(
        "the officers' accounts could not be read; if this desk runs on a server, it must be "
        "restarted, and its officers must be invited again",
        code="lost-accounts",
    ),
    "attachments": Message(
        "candidates' photos or statements may be missing; check your drafts",
        code="lost-attachments",
    ),
    "trustee_links": Message(
        "the links of trustees may be missing; make new ones where a secret ballot is under way",
        code="lost-links",
    ),
    "tellers": Message(
        "the tellers of a meeting may be missing; check each meeting that has not ended",
        code="lost-tellers",
    ),
    "turnout": Message(
        "the charts of the turnout may have gaps; no ballot is affected", code="lost-turnout"
    ),
    "practice": Message(
        "a practice election that is under way may no longer be marked as one", code="lost-practice"
    ),
    "losses": Message("the report of an earlier repair may be missing", code="lost-report"),
}
