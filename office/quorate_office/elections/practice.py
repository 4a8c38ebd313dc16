"""The practice election: sample members on the roll, and an open election for them alone.

Rule 1. Sample members have a reserved group, which keeps them out of every real election; see
        `quorate_common.sample_members`. Their addresses are reserved for examples.
Rule 2. A marker in the officer's store is written before anything else and removed last. So
        an interrupted `begin` or `end` can be repeated, and either can follow the other.
"""

import json
import re
from collections.abc import Callable, Collection, Generator, Iterator
from contextlib import contextmanager, suppress
from datetime import timedelta
from itertools import count
from pathlib import Path

from quorate_client import (
    ActionOutcome,
    Client,
    ElectionState,
    PutRollBatchOutcome,
    RollChanged,
    WrittenElection,
    validation,
)
from quorate_client.errors import local_error
from quorate_common.sample_members import GROUP, is_practice
from quorate_counting.definition import ELECTION_CODES, MEMBERS, Definition
from quorate_office.election_toml import Table
from quorate_office.elections import drafting, manage
from quorate_office.elections.sample_members import MARKER, is_running, sample_letters
from quorate_office.i18n import SOURCE_LANGUAGE, translations
from quorate_office.mail import Mailer
from quorate_office.refusal import Refused
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CODES_FILE, CodeList, open_codes
from quorate_office.roll.csv_import import ListOptions, read_member_list
from quorate_office.roll.directory import Directory
from quorate_office.roll.plan import Plan, compare
from quorate_office.sealed import setups
from quorate_office.sealed.election_files import file_for, load_setup, save_election
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.store.database import Store
from quorate_office.store.documents import Documents
from quorate_office.store.schema.documents import PRACTICE
from quorate_office.votes.documents import forget_draft
from quorate_office.votes.draft_files import unannounced_files
from quorate_office.votes.lookup import announced_names, look_up
from quorate_proto.v1.roll_pb2 import Voter
from quorate_record.formats.definition import OFFICER

__all__ = [
    "GROUP",
    "add_sample_members",
    "begin",
    "draft_secret_ballot",
    "end",
    "is_practice",
    "is_running",
    "sample_letters",
]

DURATION = timedelta(days=7)
SAMPLE_MEMBERS = ("Alex", "Billie", "Charlie", "Dana", "Eli")
_MARKER_TEXT = b"A practice election is running. End it at the desk; that removes this file.\n"
_PAGE_SIZE = 1000


def begin(client: Client, folder: Path, *, language: str = SOURCE_LANGUAGE) -> str:
    """Put sample members on the roll, and open an election for them. Returns its name.

    If a practice election is open already, that one is returned. Raises LocalError if the cluster
    refuses a step.

    Args:
        client: with the registrar's profile.
        folder: the officer's folder. The members' codes are added to its `letters.csv`.
        language: the language of the ballot.
    """
    with _sample_roll(client, folder):
        return _open_election(client, folder, language)


def add_sample_members(client: Client, folder: Path) -> None:
    """Like `begin`, but without an election."""
    with _sample_roll(client, folder):
        pass


def draft_secret_ballot(client: Client, folder: Path, *, language: str = SOURCE_LANGUAGE) -> Path:
    """Like `begin`, but only write the file of a secret ballot, and return its path.

    The officer then makes its key and opens it as they would a real one. One ballot is enough to
    count it. If there is such a draft already, that one is returned.
    """
    with _sample_roll(client, folder):
        elections = client.list_elections(page_size=_PAGE_SIZE, past_decisions=False)
        taken = announced_names(elections)
        if drafts := _secret_drafts(folder, taken):
            return drafts[0].file
        gettext = translations(language).gettext
        title = gettext("Secret practice ballot")
        definition = _definition(client, gettext)
        name = next(
            name
            for name in _numbered_names(title, " ")
            if name not in taken and not file_for(folder, name).exists()
        )
        [question] = definition.questions
        table: Table = {
            "name": name,
            "groups": [GROUP],
            "ends": validation.from_microseconds(definition.ends_us).isoformat(),
            "close_by_hand": True,
            "key_holder": OFFICER,
            "min_cast": 1,
            "codes": ELECTION_CODES,
            "audience": MEMBERS,
            "officers_see_voters": True,
            "questions": [{"text": question.text, "choices": list(question.choices)}],
        }
        return save_election(folder, name, table)


def _numbered_names(stem: str, separator: str) -> Iterator[str]:
    """Yield the stem, and then the stem with 2, 3 and so on."""
    yield stem
    for number in count(2):
        yield f"{stem}{separator}{number}"


def _secret_drafts(folder: Path, announced: Collection[str]) -> list[SetupFolder]:
    """Return the setups of the secret ballots for sample members, but not the `announced`."""
    drafts = list[SetupFolder]()
    for file in unannounced_files(folder, announced):
        setup, written = load_setup(folder, file)
        if is_practice(written.definition.groups):
            drafts.append(setup)
    return drafts


@contextmanager
def _sample_roll(client: Client, folder: Path) -> Generator[None]:
    """Mark the practice and put the sample members on the roll. The code list stays locked."""
    with Store(folder) as store:
        Documents(store, PRACTICE).put(MARKER, _MARKER_TEXT)
    codes = open_codes(folder / CODES_FILE)
    rows = (f"{name} Sample,{name.lower()}@example.org" for name in SAMPLE_MEMBERS)
    sheet = "\n".join(("name,email", *rows)).encode()
    entries = read_member_list(sheet, folder / "samples.csv", ListOptions())
    updater = RollUpdater(client, codes, lambda _: None)
    with updater.locked():
        plan = compare(entries, _sample_members(client, codes), group=GROUP)
        _check_roll(updater.apply(plan))
        yield


def _open_election(client: Client, folder: Path, language: str) -> str:
    """Return the name of the open practice election. It is announced first if there is none."""
    elections = client.list_elections(page_size=_PAGE_SIZE, past_decisions=False)
    for election in elections:
        is_open = election.state == ElectionState.OPEN
        if is_practice(election.groups) and is_open and not election.sealed:
            return election.name
    definition = _definition(client, translations(language).gettext)
    taken = {election.name for election in elections}
    for draft in client.list_drafts():
        if not _is_practice_draft(client, draft.name):
            taken.add(draft.name)
    name = next(name for name in _numbered_names("practice", "-") if name not in taken)
    saved = drafting.save_draft(client, folder, WrittenElection(name, definition))
    _check_action(saved.act.outcome)
    _check_action(drafting.announce(client, name, drafting.hash_of(definition)).outcome)
    return name


def end(client: Client, folder: Path) -> None:
    """Annul the practice elections, and remove the sample members, their codes and their mail.

    Real members and elections are not touched, nor are the officer's own plain drafts. The audit
    log keeps its rows. Raises LocalError if the cluster refuses a step.

    `meetings.rehearsal.end_practice` also ends the rehearsals of meetings.
    """
    for draft in client.list_drafts():
        if _is_practice_draft(client, draft.name):
            _check_action(client.drop_draft(draft.name, replaces=draft.definition_hash).outcome)
            forget_draft(client, folder, draft.name)
    elections = client.list_elections(page_size=_PAGE_SIZE, past_decisions=False)
    for setup in _secret_drafts(folder, announced_names(elections)):
        _check_action(setups.thaw(client, setup, discard=True).outcome)
    for election in elections:
        if is_practice(election.groups) and election.state != ElectionState.ANNULLED:
            Mailer(folder).forget(election.name)
            with suppress(Refused):  # a confirmed result stays
                ended = manage.annul(
                    client, folder, look_up(client, election.name, removed=True), "Practice"
                )
                _check_action(ended.act.outcome)
    for setup in _secret_drafts(folder, ()):  # the files of those that were announced
        with setup.locked():
            setup.clear()
            setup.delete()
    codes = open_codes(folder / CODES_FILE)
    with RollUpdater(client, codes, lambda _: None).locked():
        plan = Plan(absent=_sample_members(client, codes))
        _check_roll(RollUpdater(client, None, lambda _: None).apply(plan, remove=True))
        codes.drop_group(GROUP)
    with Store(folder) as store:
        Documents(store, PRACTICE).delete(MARKER)


def _sample_members(client: Client, codes: CodeList) -> list[Voter]:
    members = Directory(client, codes).search(group=GROUP).members
    return [client.get_voter(member.login_id) for member in members]


def _is_practice_draft(client: Client, name: str) -> bool:
    """Return whether this is a draft that an interrupted `begin` has left."""
    if not re.fullmatch(r"practice(-\d+)?", name):
        return False
    definition = json.loads(client.get_draft(name).definition)
    return is_practice(definition["groups"])


def _definition(client: Client, gettext: Callable[[str], str]) -> Definition:
    ends = (client.cluster_clock() + DURATION).replace(minute=0, second=0, microsecond=0)
    question = {
        "id": "1",
        "text": gettext("Where shall we go on our summer outing?"),
        "choices": [gettext("The lake"), gettext("The mountains"), gettext("The old town")],
        "method": "plurality",
        "quorum": {"at_least": 1},
    }
    return Definition.from_json(
        {
            "version": 1,
            "title": gettext("Practice election"),
            "groups": [GROUP],
            "ends": validation.timestamp(ends, "ends").ToMicroseconds(),
            "close_by_hand": True,
            "questions": [question],
        }
    )


def _check_roll(result: RollChanged) -> None:
    if result.outcome == PutRollBatchOutcome.ROLL_FROZEN:
        text = "the members cannot change during a secret ballot; try again when it has ended"
        raise local_error(text, code="practice-roll-frozen")
    if result.outcome != PutRollBatchOutcome.DONE:
        raise _refused(result.outcome.name)


def _check_action(outcome: ActionOutcome) -> None:
    if outcome not in {ActionOutcome.DONE, ActionOutcome.ANNULLED}:
        raise _refused(outcome.name)


def _refused(outcome: str) -> Exception:
    text = f"a step of the practice failed ({outcome}); try again"
    return local_error(text, code="practice-refused", outcome=outcome)
