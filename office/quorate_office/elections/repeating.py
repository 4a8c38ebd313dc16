"""Holding an election again, after a restore may have lost some of its ballots.

The repeat is a draft like any other, so it is opened with the usual checks, and a secret ballot
gets a new key. Its name and dates follow from the first election, so every step is safe to repeat.
"""

from dataclasses import replace
from itertools import count
from pathlib import Path
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    Client,
    ElectionDetails,
    LocalError,
    SealedElection,
    SealedStage,
    WrittenElection,
)
from quorate_client.errors import local_error
from quorate_common.files.parsing import parse_toml
from quorate_counting.decision import with_candidates
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_office.election_toml import format_election_file
from quorate_office.elections import drafting, manage
from quorate_office.elections.runoff import inherited_terms
from quorate_office.elections.set_drafts import join_definitions
from quorate_office.i18n import LANGUAGES
from quorate_office.letters.wording import Wording
from quorate_office.mail.audience import require_restored
from quorate_office.mail.compose import MAX_SUBJECT_CHARS
from quorate_office.mail.queue import Kind, MailQueue
from quorate_office.nominations.declarations import carry_declarations
from quorate_office.nominations.records import Source, SourceKind
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.named_voters import require_election_voters
from quorate_office.sealed.election_files import file_for, load_setup
from quorate_office.sealed.restored import REASON
from quorate_office.sealed.set_definitions import stored_plain_parts
from quorate_office.terms import inherit
from quorate_office.votes.draft_files import is_kept_in_file
from quorate_office.votes.lookup import look_up, look_up_or_none, read_details, read_sealed
from quorate_office.votes.vote import Vote
from quorate_proto.signing.confusables import MAX_NAME_BYTES

DAY_US = 86_400_000_000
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


def find_repeat(client: Client, folder: Path, first: Vote) -> Repeat | None:
    """Return the repeat that `hold_again` has made of an election, drafted or announced."""
    # A sealed repeat's name is translated, and the organisation's language may have changed.
    languages = LANGUAGES if first.is_sealed else LANGUAGES[:1]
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


def hold_again(client: Client, folder: Path, vote: Vote) -> Repeat:
    """Draft an election's repeat, with an invitation that gives the reason, unless there is one.

    It has the same ballot, rules and voters, without the candidates who had withdrawn. An annulled
    election has no result to list its declared offices, so the repeat takes those over. Raises
    NotFound and LocalError.
    """
    first = vote.with_siblings
    repeat = _draft_repeat(client, folder, first)
    if not repeat.is_announced and look_up(client, first.name, removed=True).is_annulled:
        kind = SourceKind.FILE if repeat.file else SourceKind.DRAFT
        source = Source(kind, repeat.file or repeat.name)
        carry_declarations(folder, first.name, first.identity, source, repeat.name)
    return repeat


def _draft_repeat(client: Client, folder: Path, first: Vote) -> Repeat:
    name = first.name
    require_restored(first)
    originals = [
        (read_details(client, first, part), read_sealed(client, part)) for part in first.parts
    ]
    _, sealed = originals[0]
    was_stranded = any(is_stranded(part) for _, part in originals)
    if first.meeting or (first.is_running and not was_stranded):
        problem = f"{name} is still open, or is a meeting's vote; it cannot be held again here"
        raise local_error(problem, code="repeat-not-due", name=name)
    if was_stranded:
        manage.annul(client, folder, first, REASON)
    if existing := find_repeat(client, folder, first):
        return existing

    voters = require_election_voters(client, name) if first.leading.named_voters else ()
    wording = Wording(Organisation.load(folder).language)
    repeat = _next_repeat(client, folder, first, wording)
    title = repeat.name if sealed else _shortened(wording.plain("repeat.title", title=first.title))
    definitions = [_definition(client, *original) for original in originals]
    stored = stored_plain_parts(folder, first)
    definitions += [stored[part] for part in stored if part in first.removed_parts]
    written = replace(join_definitions(title, definitions), voters=voters)
    subject = wording.plain("repeat.subject", title=first.title)
    text = wording.plain("repeat.text", title=first.title)
    with MailQueue.open(folder) as queue:
        queue.set_words(repeat.name, Kind.INVITATION, subject[:MAX_SUBJECT_CHARS], text)
    terms = None if sealed is None else inherited_terms(sealed.definition)
    _save(client, folder, inherit(client, folder, replace(written, name=repeat.name, sealed=terms)))
    return repeat


def _shortened(text: str, room: int = 0) -> str:
    """Cut a text to the length of a name, less `room` bytes, between two characters."""
    return text.encode()[: MAX_NAME_BYTES - room].decode(errors="ignore").rstrip()


def _next_repeat(client: Client, folder: Path, first: Vote, wording: Wording) -> Repeat:
    """Return the repeat under the first name that no election from before the restore has."""
    stem = f"repeat-{first.name}"
    if first.is_sealed:  # members read its name as its title
        pattern = wording.plain("repeat.title", title="{}")
        stem = pattern.replace("\N{NO-BREAK SPACE}", " ").format(first.name)  # officers type it
    stem = _shortened(stem, room=_SUFFIX_BYTES)
    restored_us = require_restored(first).restore_time.ToMicroseconds()
    name = stem
    numbers = count(2)
    while True:
        namesake = look_up_or_none(client, name)
        parts = namesake.parts if namesake else ()
        if all(part.announce_time.ToMicroseconds() > restored_us for part in parts):
            break
        name = f"{stem}-{next(numbers)}"
    has_file = first.is_sealed or len(first.part_names) > 1
    file = file_for(folder, name).name if has_file else ""
    return Repeat(name, is_announced=namesake is not None, file=file)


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
    if is_kept_in_file(written):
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
