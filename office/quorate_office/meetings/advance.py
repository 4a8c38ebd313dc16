"""Takes the elections that open with a meeting's notice from their opening to the meeting's end.

Each is an ordinary election, and the draft of its agenda item names it. Every step is safe to
repeat, and raises LocalError and MeetingRefused.

Rule 1. The item names its election before that is announced. So no election is open without its
        item. Until the election exists, the item is unopened, and the next notice tries again.
Rule 2. No code leaves before its election is open: callers open it before they mail or print.
Rule 3. The key of a secret one is made without typed words, as a meeting's is. So it is counted in
        the hall without a passphrase.
Rule 4. The election ends a day after the meeting's start, and follows a postponement.
Rule 5. A meeting begins only once all have opened, and ends only once all are closed. Deleting the
        meeting annuls them first.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from hashlib import sha256
from itertools import count
from pathlib import Path
from unicodedata import normalize

from quorate_client import (
    ActionOutcome,
    Client,
    LocalError,
    Meeting,
    MeetingState,
    MeetingVote,
    SealedStage,
    SealedTerms,
    VoteState,
    WrittenElection,
    validation,
)
from quorate_client.errors import local_error
from quorate_client.files.io import read_file
from quorate_common.sample_members import is_practice
from quorate_counting.definition import MEMBERS, PUBLIC
from quorate_office.election_toml import format_election_file
from quorate_office.elections import drafting, manage
from quorate_office.i18n import translations
from quorate_office.letters.agenda import one_line
from quorate_office.meetings.advance_rules import bypasses_tellers, require_suitable
from quorate_office.meetings.meeting_key import list_tellers
from quorate_office.meetings.refusals import require
from quorate_office.nominations.checks import require_candidates, vote_warnings
from quorate_office.organisation.settings import Organisation
from quorate_office.refusal import Refused
from quorate_office.roll.credentials import CodeList
from quorate_office.sealed import actions, announcing, setups
from quorate_office.sealed.setup_folder import SetupFolder, put_document
from quorate_office.terms import require_vote_weighting
from quorate_office.votes.advance import OPEN_AFTER_START_US, advance_definition
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_office.votes.lookup import look_up, look_up_or_none
from quorate_proto.signing.confusables import MAX_NAME_BYTES
from quorate_record.meetings import MeetingTerms, VoteDraft

_RUNNING = frozenset({VoteState.OPENING, VoteState.OPEN})
_SUFFIX_BYTES = 8
"""The room that a name leaves for a number, such as "-2"."""


def unopened_votes(meeting: Meeting) -> list[MeetingVote]:
    """Return the items that the next notice opens."""
    return [vote for vote in meeting.advance_votes if not vote.has_own_election]


def open_with_notice(client: Client, codes: CodeList, name: str) -> list[MeetingVote]:
    """Open the elections that wait for a meeting's notice (rule 2). Returns their items.

    It does nothing for a `name` that is no planned meeting's.
    """
    topic = look_up_or_none(client, name, meetings=True)
    if topic is None or topic.meeting != name:
        return []
    meeting = client.get_meeting(name)
    if meeting.state != MeetingState.PLANNED or not meeting.advance_votes:
        return []
    due = unopened_votes(meeting)
    require_openable(client, codes.path.parent, meeting)
    for vote in due:
        _open(client, codes, meeting, vote)
    meeting = client.get_meeting(name)
    for vote in meeting.advance_votes:
        _require_signed(client, vote)
    follow_start(client, meeting, meeting.terms)
    opened = {vote.name for vote in due}
    return [vote for vote in meeting.advance_votes if vote.name in opened]


def require_markable(client: Client, folder: Path, meeting: Meeting, draft: VoteDraft) -> None:
    """Like `require_suitable` for a marked draft, also with tellers who are only invited so far."""
    require_suitable(meeting.terms, [draft], meeting.state)
    if draft.secret and list_tellers(client, folder, meeting.terms):
        raise bypasses_tellers()


def require_openable(client: Client, folder: Path, meeting: Meeting) -> None:
    """Raise the refusals of `open_with_notice` that can be foreseen, for all items."""
    for vote in unopened_votes(meeting):
        require_markable(client, folder, meeting, vote.draft)
        _require_start(client, meeting.terms)
        require_candidates(vote.draft.questions)
        if vote_warnings(client, folder, meeting, vote):
            raise local_error(
                f"the notice fixes the candidates of item {vote_numbers(meeting)[vote.name]}; "
                "first finish the nominations, and put them on the ballot",
                code="advance-nominations",
                number=vote_numbers(meeting)[vote.name],
            )
        require_vote_weighting(client, meeting, vote.draft)


def _require_start(client: Client, terms: MeetingTerms) -> None:
    if _start_us(client, terms) + OPEN_AFTER_START_US <= _now_us(client):
        raise local_error(
            "an election that opens with the notice ends a day after the meeting's start; first "
            "give the meeting a date that is still to come",
            code="advance-no-start",
        )


def _start_us(client: Client, terms: MeetingTerms) -> int:
    """Return the planned start, or 0. A rehearsal has no date, and is held at once."""
    if is_practice(terms.groups) and not terms.starts_us:
        return _now_us(client)
    return terms.starts_us


def _now_us(client: Client) -> int:
    return validation.timestamp(client.cluster_clock(), "now").ToMicroseconds()


def _open(client: Client, codes: CodeList, meeting: Meeting, vote: MeetingVote) -> None:
    name = next(name for name in _names_for(meeting, vote) if _is_free(client, name))
    named = replace(vote.draft, election=name)
    if named != vote.draft:  # rule 1
        result = client.put_vote(
            meeting.name, named, name=vote.name, replaces=vote.draft.digest, answers_checked=True
        )
        if not result:
            latest = client.get_meeting(meeting.name).item(vote.name)
            if latest is not None and latest.has_own_election:  # another officer was faster
                return
            if latest is None or latest.draft != named:
                require(result)
    written = _as_election(client, meeting, named)
    if written.sealed is None:
        _announce_plain(client, codes, written)
    else:
        _announce_secret(client, setup_of(codes, meeting, vote), written)


def _names_for(meeting: Meeting, vote: MeetingVote) -> Iterator[str]:
    """Yield names for an item's election. Members read a secret one's name as its title."""
    stem = f"{vote.name}-election"
    if vote.draft.secret:
        stem = normalize("NFC", one_line(f"{vote.draft.title} ({meeting.terms.title})"))
    stem = stem.encode()[: MAX_NAME_BYTES - _SUFFIX_BYTES].decode(errors="ignore").rstrip()
    yield stem
    for number in count(2):
        yield f"{stem}-{number}"


def _is_free(client: Client, name: str) -> bool:
    """Return whether nothing has or had the name. Old links must not lead to a new election."""
    return look_up_or_none(client, name, meetings=True) is None and not client.get_removal(name)


def _as_election(client: Client, meeting: Meeting, draft: VoteDraft) -> WrittenElection:
    terms = replace(meeting.terms, starts_us=_start_us(client, meeting.terms))
    definition = advance_definition(draft, terms)
    members = meeting.presence.members
    if members.weight != members.voters and not definition.weighted:
        # The meeting's rule of one vote each may stand in its terms alone.
        questions = [
            replace(question, weighted=bool(question.weighted)) for question in definition.questions
        ]
        definition = replace(definition, questions=tuple(questions))
    # An officer may have made the meeting public. The unit comes from the member list.
    audience = MEMBERS if meeting.members_only else PUBLIC
    definition = replace(definition, audience=audience, weight_unit="")
    sealed = None
    if draft.secret:
        definition = replace(definition, title=draft.election)
        small = {True: "accept", False: "withhold", None: ""}[draft.rare_weights_choice]
        sealed = replace(SealedTerms.held_by_officer(), small=small)
    return WrittenElection(draft.election, definition, sealed, is_public=audience == PUBLIC)


def _announce_plain(client: Client, codes: CodeList, written: WrittenElection) -> None:
    saved = drafting.save_draft(client, codes.path.parent, written, codes=codes)
    if saved.act.outcome == ActionOutcome.NAME_TAKEN:  # another officer was faster
        return
    require(saved.act)
    seen = saved.draft.definition_hash
    try:
        require(drafting.announce(client, written.name, seen, codes=codes))
    except LocalError:
        drafting.discard(client, codes, written.name, seen)
        raise


def setup_of(codes: CodeList, meeting: Meeting, vote: MeetingVote) -> SetupFolder:
    """Return the setup of an item's secret election. Every attempt has the same file."""
    item_id = sha256(meeting.terms.meeting_id + vote.name.encode()).hexdigest()[:12]
    return SetupFolder(codes.path.parent / f"advance-{item_id}.toml", codes.path)


def _announce_secret(client: Client, setup: SetupFolder, written: WrittenElection) -> None:
    content = format_election_file(written.name, written.definition, written.sealed).encode()
    if setup.file.exists() and read_file(setup.file) != content:
        require(setups.thaw(client, setup))  # the item has changed since an interrupted attempt
    put_document(setup.file, content)
    try:
        announcing.review(client, setup)
    except LocalError:
        setups.thaw(client, setup, discard=True)
        raise
    require(announcing.announce(client, setup, makes_key=True).act)  # rule 3


def _require_signed(client: Client, vote: MeetingVote) -> None:
    if vote.state != VoteState.OPENING:
        return
    definition = client.get_sealed_election(vote.election, e=vote.sealed).definition
    if actions.await_signatures(client, definition) is SealedStage.ANNOUNCED:
        raise local_error(
            "most servers have not signed the election yet, so nothing was sent; try again when "
            "they answer",
            code="advance-unsigned",
        )


def follow_start(client: Client, meeting: Meeting, terms: MeetingTerms) -> None:
    """Extend the running elections to a day after the start in `terms` (rule 4)."""
    ends_us = terms.starts_us + OPEN_AFTER_START_US
    for vote in meeting.advance_votes:
        if vote.state not in _RUNNING:
            continue
        election = look_up(client, vote.election)
        if election.ends_us < ends_us:
            result = manage.extend(client, election, validation.from_microseconds(ends_us))
            if result.outcome != ActionOutcome.END_TIME_NOT_LATER:  # another officer was faster
                require(result)


def require_opened(meeting: Meeting) -> None:
    """Refuse to begin a meeting while an item waits for the notice (rule 5)."""
    for vote in unopened_votes(meeting):
        number = vote_numbers(meeting)[vote.name]
        raise local_error(
            f"voting on item {number} opens with the notice, which has not gone out with it; send "
            "or print the invitations, or edit the item to hold it in the meeting",
            code="advance-unopened",
            number=number,
        )


def require_closed(meeting: Meeting) -> None:
    """Refuse to end a meeting while members can still vote on an item (rule 5)."""
    for vote in meeting.advance_votes:
        if vote.state in _RUNNING:
            number = vote_numbers(meeting)[vote.name]
            raise local_error(
                f"members can still vote on item {number}; close it before you end the meeting",
                code="advance-still-open",
                number=number,
            )


def confirm_results(client: Client, folder: Path, meeting: Meeting) -> None:
    """Make the counted secret elections final, and delete their keys.

    One with write-ins is left to its own page, since it has a review and a time for complaints.
    """
    for vote in meeting.advance_votes:
        has_write_ins = any(question.write_ins for question in vote.draft.questions)
        if vote.sealed and vote.state == VoteState.PUBLISHED and not has_write_ins:
            manage.confirm(client, folder, look_up(client, vote.election))


def annul_all(client: Client, folder: Path, meeting: Meeting) -> None:
    """Annul the elections of a meeting that is cancelled (rule 5)."""
    for vote in meeting.advance_votes:
        if not vote.has_own_election or vote.state == VoteState.ANNULLED:
            continue
        gettext = translations(Organisation.load(folder).language).gettext
        reason = gettext("The meeting was cancelled.")
        with suppress(Refused):  # a result that an officer has confirmed stays
            result = manage.annul(client, folder, look_up(client, vote.election), reason).act
            if result.outcome != ActionOutcome.ELECTION_ANNULLED:
                require(result)
