"""Changes a meeting's terms and several of its votes together.

Each is an action of its own. What can be foreseen is refused before the first. After any other
refusal the earlier ones are undone, so only the audit log shows the attempt.
"""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import chain
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    Client,
    InvalidRequest,
    LocalError,
    Meeting,
    NotDone,
    NotFound,
    validation,
)
from quorate_client.errors import local_error
from quorate_common.data_format import NEEDS_FORMAT_6, NEEDS_FORMAT_7, DataFormat
from quorate_counting.definition import LASTING_CODES
from quorate_office.meetings.codes import creating, follow_members
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.meetings.votes import is_unopened
from quorate_office.meetings.weighting import can_store_rule, follow_rule, rule_of, sorts_by_weight
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.shares.units import check_rules, with_unit_of
from quorate_record.meetings import MAX_MEETING_VOTES, MeetingTerms, VoteDraft

_PAGE_SIZE = 1000


class Changed(NamedTuple):
    """The nodes' warnings, and whether a secret vote now withholds the ballots of rare weights."""

    warnings: list[str]
    withholds: bool


def create_meeting(
    client: Client,
    letters: CodeList,
    terms: MeetingTerms,
    names: Iterable[str],
    act_id: bytes | None = None,
) -> tuple[str, Sequence[str]]:
    """Create a meeting under the first free name, unless one has its id. Raises MeetingRefused.

    Returns its name, and the nodes' warnings.
    """
    taken = {each.name for each in client.list_elections(page_size=_PAGE_SIZE)}
    taken |= {each.name for each in client.list_drafts(page_size=_PAGE_SIZE)}
    for each in client.list_meetings():
        taken.add(each.name)
        is_alike = each.title == terms.title
        if is_alike and client.get_meeting(each.name).terms.meeting_id == terms.meeting_id:
            return each.name, ()
    name = next(name for name in names if name not in taken)
    check_rules(terms := with_unit_of(letters, terms), ())
    with creating(letters, terms):
        require(put := client.put_meeting(name, terms, act_id=act_id))
    follow_members(client, letters, client.get_meeting(name))
    return name, put.warnings


def with_access_of(old: MeetingTerms, terms: MeetingTerms) -> MeetingTerms:
    """Return the terms with the three settings of `old` that never change."""
    return replace(
        terms, codes=old.codes, audience=old.audience, officers_see_voters=old.officers_see_voters
    )


def with_paper(terms: MeetingTerms, *, allowed: bool) -> MeetingTerms:
    """Return a new meeting's terms. Paper needs its own list of members, so it implies `codes`."""
    needs_codes = allowed and not terms.has_electorate
    return replace(terms, paper=allowed, codes=LASTING_CODES if needs_codes else terms.codes)


def allow_paper(client: Client, meeting: Meeting, *, allowed: bool = True) -> None:
    """Switch paper ballots for the votes that open from now on. It is safe to repeat.

    Raises LocalError and MeetingRefused.
    """
    change_meeting(client, meeting.name, meeting, replace(meeting.terms, paper=allowed), {})


def change_terms(
    client: Client, letters: CodeList, meeting: Meeting, wanted: MeetingTerms
) -> Changed:
    """Change a meeting's settings. Its unopened votes follow a new rule of weighting."""
    old = meeting.terms
    terms = replace(with_access_of(old, wanted), meeting_id=old.meeting_id, charter=old.charter)
    terms = replace(terms, weight_unit=old.weight_unit)
    drafts = follow_rule(meeting, weighted=terms.weighted)
    if terms.weighted in {None, rule_of(meeting)}:  # not asked, or not changed
        terms = replace(terms, weighted=old.weighted)
        drafts = {}
    warnings = change_meeting(client, meeting.name, meeting, terms, drafts).values()
    follow_members(client, letters, replace(meeting, terms=terms))
    sorted_by_weight = (each for each in drafts.values() if sorts_by_weight(meeting, each))
    withholds = not all(each.count_every_ballot for each in sorted_by_weight)
    return Changed(list(dict.fromkeys(chain(*warnings))), withholds)


def change_meeting(
    client: Client,
    name: str,
    known: Meeting | None,
    terms: MeetingTerms,
    drafts: Mapping[str, VoteDraft],
) -> dict[str, tuple[str, ...]]:
    """Store what differs from `known`. Return the cluster's warnings, by each name that changed.

    Raises MeetingRefused, InvalidRequest and LocalError, after which the meeting is as it was.
    """
    old = {vote.name: vote.draft.digest for vote in known.agenda} if known else {}
    changed = {vote: draft for vote, draft in drafts.items() if draft.digest != old.get(vote)}
    _check_votes(client, known, changed)
    check_rules(terms, changed.values())
    if terms.paper and not terms.has_electorate:
        raise local_error(
            f"{name}: this meeting was created without the settings that paper ballots need; "
            "create a new meeting, and allow paper ballots there",
            code="meeting-paper-impossible",
        )
    done: dict[str, tuple[str, ...]] = {}
    if terms.digest != (before := known.terms.digest if known else b""):
        require(put := client.put_meeting(name, terms, replaces=before))
        done[name] = tuple(put.warnings)
    try:
        for vote, draft in changed.items():
            require(put := client.put_vote(name, draft, name=vote, replaces=old.get(vote, b"")))
            done[vote] = tuple(put.warnings)
    except (MeetingRefused, InvalidRequest, LocalError):
        _undo(client, name, known, terms, {vote: changed[vote] for vote in done if vote != name})
        raise
    return done


def _check_votes(client: Client, known: Meeting | None, changed: Mapping[str, VoteDraft]) -> None:
    votes = {vote.name: vote for vote in known.agenda} if known else {}
    if (count := len(votes.keys() | changed.keys())) > MAX_MEETING_VOTES:
        reason = f"the meeting would have {count} votes, and {MAX_MEETING_VOTES} are allowed"
        raise _refusal(ActionOutcome.MEETING_FULL, reason)
    for name, draft in changed.items():
        validation.answer_order(draft.questions)
        if name not in votes:
            with suppress(NotFound):
                client.get_election(name)
                raise _refusal(ActionOutcome.NAME_TAKEN, f"an election is called {name} already")
        elif not is_unopened(votes[name]):
            raise _refusal(
                ActionOutcome.VOTE_OPENED, f"{name} has been opened, so it cannot change"
            )
    if any(each.needs_format_6 for each in changed.values()) and not can_store_rule(client):
        raise NotDone(NEEDS_FORMAT_6)
    has_items = not all(each.questions for each in changed.values())
    if has_items and client.get_roll_head().data_format < DataFormat.V7:
        raise NotDone(NEEDS_FORMAT_7)


def _refusal(outcome: ActionOutcome, reason: str) -> MeetingRefused:
    return MeetingRefused(outcome, f"{reason}; nothing was changed")


def _undo(
    client: Client,
    name: str,
    known: Meeting | None,
    terms: MeetingTerms,
    stored: Mapping[str, VoteDraft],
) -> None:
    if known is None:
        client.delete_meeting(name)
        return
    for vote, draft in reversed(list(stored.items())):
        if before := known.item(vote):
            client.put_vote(name, before.draft, name=vote, replaces=draft.digest)
        else:
            client.delete_vote(name, vote)
    if terms.digest != known.terms.digest:
        client.put_meeting(name, known.terms, replaces=terms.digest)
