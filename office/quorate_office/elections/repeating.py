"""Holding an election again, after a restore may have lost some of its ballots.

The repeat is a draft like any other, so it is opened with the usual checks, and a secret ballot
gets a new key. Its name and dates follow from the first election, so every step is safe to repeat.
"""

from contextlib import suppress
from dataclasses import replace
from itertools import count
from pathlib import Path
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    Client,
    ElectionDetails,
    ElectionSet,
    ElectionState,
    LocalError,
    NotFound,
    SealedElection,
    SealedStage,
    WrittenElection,
)
from quorate_client.errors import local_error
from quorate_common.files.parsing import parse_toml
from quorate_counting.decision import with_candidates
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_office.election_sets import election_or_set, find_set
from quorate_office.election_toml import format_election_file
from quorate_office.elections import drafting, manage
from quorate_office.elections.runoff import inherited_terms
from quorate_office.elections.set_drafts import join_definitions
from quorate_office.i18n import LANGUAGES
from quorate_office.letters.wording import Wording
from quorate_office.mail.audience import require_restored
from quorate_office.mail.compose import MAX_SUBJECT_CHARS
from quorate_office.mail.queue import Kind, MailQueue
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.named_voters import require_election_voters
from quorate_office.sealed.election_files import file_for, load_setup
from quorate_office.sealed.restored import REASON
from quorate_office.sealed.set_definitions import read_definitions
from quorate_office.terms import inherit
from quorate_proto.signing.confusables import MAX_NAME_BYTES
from quorate_proto.signing.encoding import from_json
from quorate_proto.v1.election_pb2 import Election

DAY_US = 86_400_000_000
RUNNING = frozenset({ElectionState.OPEN, ElectionState.ANNOUNCED})
_WITHOUT_BOARD = {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN, SealedStage.CLOSED}
"""The stages before the nodes have signed the board, which is the final list of ballots."""
_SUFFIX_BYTES = 8
"""The room that a repeat's name leaves for a number, such as "-2"."""


class Repeat(NamedTuple):
    """The repeat of an election. `file` is its file's name, if it is sealed or a set."""

    name: str
    is_announced: bool = False
    file: str = ""


def is_stranded(sealed: SealedElection | None) -> bool:
    """Return whether a restore has left a sealed election that can only be annulled.

    A restore annuls such an election itself, unless the backup is of an older version.
    """
    if sealed is None:
        return False
    return sealed.response.HasField("restored") and sealed.stage in _WITHOUT_BOARD


def find_repeat(client: Client, folder: Path, first: Election) -> Repeat | None:
    """Return the repeat that `hold_again` has made of an election, drafted or announced."""
    # A sealed repeat's name is translated, and the organisation's language may have changed.
    languages = LANGUAGES if first.sealed else LANGUAGES[:1]
    for language in languages:
        repeat = _next_repeat(client, folder, first, Wording(language))
        if repeat.is_announced or _is_drafted(client, folder, repeat):
            return repeat
    return None


def _is_drafted(client: Client, folder: Path, repeat: Repeat) -> bool:
    if not repeat.file:
        return bool(drafting.draft_or_empty(client, repeat.name).name)
    try:
        _, written = load_setup(folder, repeat.file)
    except LocalError:
        return False
    return written.name == repeat.name


def hold_again(client: Client, folder: Path, name: str) -> Repeat:
    """Draft an election's repeat, with an invitation that gives the reason, unless there is one.

    It has the same ballot, rules and voters, without the candidates who had withdrawn. Raises
    NotFound and LocalError.
    """
    election_set = find_set(client, name)
    parts = [part.name for part in election_set.parts] if election_set else []
    originals = [_read_original(client, part) for part in parts or [name]]
    details, sealed = originals[0]
    first = details.election if election_set is None else election_set.as_election()
    name = first.name
    require_restored(first)
    was_stranded = any(is_stranded(part) for _, part in originals)
    if first.meeting or (first.state in RUNNING and not was_stranded):
        problem = f"{name} is still open, or is a meeting's vote; it cannot be held again here"
        raise local_error(problem, code="repeat-not-due", name=name)
    if was_stranded:
        manage.annul(client, folder, name, REASON)
    if existing := find_repeat(client, folder, first):
        return existing

    voters = require_election_voters(client, name) if first.named_voters else ()
    wording = Wording(Organisation.load(folder).language)
    repeat = _next_repeat(client, folder, first, wording)
    first_title = details.definition.title if election_set is None else election_set.terms.title
    title = repeat.name if sealed else _shortened(wording.plain("repeat.title", title=first_title))
    definitions = [_definition(client, *original) for original in originals]
    if election_set is None:
        written = WrittenElection("", replace(definitions[0], title=title), voters=voters)
    else:
        written = join_definitions(title, definitions + _removed_parts(folder, election_set))
    subject = wording.plain("repeat.subject", title=first_title)
    text = wording.plain("repeat.text", title=first_title)
    with MailQueue.open(folder) as queue:
        queue.set_words(repeat.name, Kind.INVITATION, subject[:MAX_SUBJECT_CHARS], text)
    terms = None if sealed is None else inherited_terms(sealed.definition)
    _save(client, folder, inherit(client, folder, replace(written, name=repeat.name, sealed=terms)))
    return repeat


def _removed_parts(folder: Path, election_set: ElectionSet) -> list[Definition]:
    """Return the plain parts that the cluster lacks, since they were annulled without a ballot."""
    stored = read_definitions(folder, election_set)
    if stored is None or election_set.terms.is_sealed:
        return []
    present = {part.name for part in election_set.parts}
    parts = zip(election_set.terms.parts, stored.parts, strict=True)
    return [
        Definition.from_json(from_json(written))
        for part, written in parts
        if part.name not in present
    ]


def _read_original(client: Client, name: str) -> tuple[ElectionDetails, SealedElection | None]:
    details = client.get_election_details(name)
    election_hash = details.election.sealed
    return details, client.get_sealed_election(name, e=election_hash) if election_hash else None


def _shortened(text: str, room: int = 0) -> str:
    """Cut a text to the length of a name, less `room` bytes, between two characters."""
    return text.encode()[: MAX_NAME_BYTES - room].decode(errors="ignore").rstrip()


def _next_repeat(client: Client, folder: Path, first: Election, wording: Wording) -> Repeat:
    """Return the repeat under the first name that no election from before the restore has."""
    stem = f"repeat-{first.name}"
    if first.sealed:  # members read its name as its title
        pattern = wording.plain("repeat.title", title="{}")
        stem = pattern.replace("\N{NO-BREAK SPACE}", " ").format(first.name)  # officers type it
    stem = _shortened(stem, room=_SUFFIX_BYTES)
    restored_us = first.restore.restore_time.ToMicroseconds()
    name = stem
    numbers = count(2)
    while True:
        namesake = Election()
        with suppress(NotFound):
            namesake = election_or_set(client, name)
        if not namesake.name or namesake.announce_time.ToMicroseconds() > restored_us:
            break
        name = f"{stem}-{next(numbers)}"
    file = file_for(folder, name).name if first.sealed or first.part_of else ""
    return Repeat(name, is_announced=bool(namesake.name), file=file)


def _definition(
    client: Client, details: ElectionDetails, sealed: SealedElection | None
) -> Definition:
    """Return the first definition with new dates: as long, and ending at the same time of day."""
    first = details.definition
    now_us = int(client.cluster_clock().timestamp() * 1e6)
    opens_us = first.opens_us
    ends_us = first.ends_us
    if opens_us <= now_us:  # otherwise its dates are still ahead, and stay
        began_us = opens_us or details.election.announce_time.ToMicroseconds() or ends_us
        duration_us = max(ends_us - began_us, DAY_US)
        earliest_end_us = now_us + duration_us
        opens_us = 0
        ends_us = earliest_end_us + (ends_us - earliest_end_us) % DAY_US
    questions = tuple(_without_withdrawn(details, question) for question in first.questions)
    definition = replace(first, questions=questions, opens_us=opens_us, ends_us=ends_us)
    if sealed is None:
        return definition
    # With an electorate, a question is weighted unless it says otherwise, whatever the weights.
    is_weighted = bool(first.codes) and any(question.weighted is None for question in questions)
    return replace(definition, turnout="everyone", weighted=first.weighted or is_weighted)


def _without_withdrawn(details: ElectionDetails, question: Question) -> Question:
    """Return a question without the candidates who have withdrawn, unless all of them have."""
    withdrawn = details.withdrawn.get(question.id, ())
    standing = [choice for choice in question.candidates if choice not in withdrawn]
    return with_candidates(question, standing) if withdrawn and standing else question


def _save(client: Client, folder: Path, written: WrittenElection) -> None:
    name = written.name
    if written.sealed is not None or written.is_set:
        text = format_election_file(
            name, written.definition, written.sealed, written.voters, written.question_groups
        )
        table = parse_toml(text)
        try:
            drafting.save_sealed(client, folder, written, table)
        except FileExistsError as error:
            problem = f"{error.args[0]}: already exists; remove it"
            raise local_error(problem, code="repeat-file-taken", file=error.args[0]) from None
        return
    outcome = drafting.save_draft(client, folder, written, replaces=b"").act.outcome
    if outcome not in {ActionOutcome.DONE, ActionOutcome.DRAFT_CHANGED}:  # another officer's stays
        problem = f"{name}: the servers have refused the draft: {outcome.name}"
        raise local_error(problem, code="repeat-refused", reason=outcome.name)
