"""Changes a meeting's terms and several of its votes together.

The cluster has no transaction for this: the terms and each vote are signed actions of their own.
So every refusal that can be foreseen comes before the first action. After any other refusal, the
earlier actions are undone, and only the audit log shows the attempt.
"""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import chain
from pathlib import Path
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    Client,
    InvalidRequest,
    LocalError,
    Meeting,
    MeetingState,
    NotFound,
    Unsupported,
    validation,
)
from quorate_client.errors import local_error
from quorate_office.election_toml import require_true_candidates
from quorate_office.mail.mailings import take_up_invitation
from quorate_office.meetings import advance, roll_calls
from quorate_office.meetings.advance_rules import fixed_by_notice, require_suitable
from quorate_office.meetings.codes import creating, follow_members
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.meetings.votes import is_unopened, with_new_choices
from quorate_office.meetings.weighting import (
    asks_about_rare_weights,
    follow_rule,
    rule_of,
    sorts_by_weight,
)
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.shares.units import check_rules, with_unit_of
from quorate_office.terms import NOTHING_CHOSEN, Chosen, settle_meeting
from quorate_office.votes.lookup import election_or_empty
from quorate_record.meetings import MAX_MEETING_VOTES, MeetingTerms, VoteDraft

_PAGE_SIZE = 1000


class Changed(NamedTuple):
    """The nodes' warnings, and whether a secret vote now withholds the ballots of rare weights."""

    warnings: list[str]
    withholds: bool


def create_meeting(  # noqa: PLR0913 - a meeting, and what its officer has chosen
    client: Client,
    codes: CodeList,
    terms: MeetingTerms,
    names: Iterable[str],
    action_id: bytes | None = None,
    *,
    chosen: Chosen = NOTHING_CHOSEN,
) -> tuple[str, Sequence[str]]:
    """Create a meeting under the first free name, unless one has its id. Raises MeetingRefused.

    Returns its name, and the nodes' warnings.
    """
    elections = client.list_elections(page_size=_PAGE_SIZE, past_decisions=False)
    taken = {election.name for election in elections}
    taken |= {draft.name for draft in client.list_drafts(page_size=_PAGE_SIZE)}
    for summary in client.list_meetings():
        taken.add(summary.name)
        if summary.title != terms.title:
            continue
        if client.get_meeting(summary.name).terms.meeting_id == terms.meeting_id:
            return summary.name, ()  # this call is a repeat

    candidates = (name for name in names if name not in taken)
    name = next(candidates)
    while election_or_empty(client, name).name:  # a past decision has it
        name = next(candidates)
    terms = with_unit_of(codes, settle_meeting(terms, chosen))
    check_rules(terms, ())
    with creating(client, codes, terms):
        result = client.put_meeting(name, terms, act_id=action_id)
        require(result)
    follow_members(client, codes, client.get_meeting(name))
    return name, result.warnings


def with_access_of(old: MeetingTerms, terms: MeetingTerms) -> MeetingTerms:
    """Return the terms with the three settings of `old` that never change."""
    return replace(
        terms, codes=old.codes, audience=old.audience, officers_see_voters=old.officers_see_voters
    )


def allow_paper(client: Client, meeting: Meeting, *, allowed: bool = True) -> None:
    """Switch paper ballots for the votes that open from now on. It is safe to repeat.

    Raises LocalError and MeetingRefused.
    """
    change_meeting(client, meeting.name, meeting, replace(meeting.terms, paper=allowed), {})


def set_roll_call(client: Client, folder: Path, meeting: Meeting, *, roll_call: bool) -> bool:
    """Switch the roll call of a meeting and its unopened votes. Return whether anything changed."""
    terms = replace(meeting.terms, roll_call=roll_call)
    # As if the setting were new, so that a repeat finishes what an interruption has left.
    before = replace(meeting, terms=replace(terms, roll_call=not roll_call))
    drafts = roll_calls.follow_terms(before, {}, roll_call=roll_call)
    take_up_invitation(client, folder, meeting)
    return bool(change_meeting(client, meeting.name, meeting, terms, drafts))


def change_terms(
    client: Client, codes: CodeList, meeting: Meeting, wanted: MeetingTerms
) -> Changed:
    """Change a meeting's settings. Its unopened votes follow a new rule of weighting."""
    old = meeting.terms
    terms = replace(
        with_access_of(old, wanted),
        meeting_id=old.meeting_id,
        charter=old.charter,
        weight_unit=old.weight_unit,
    )
    if terms.weighted in {None, rule_of(meeting)}:  # not asked, or not changed
        terms = replace(terms, weighted=old.weighted)
        drafts = {}
    else:
        drafts = follow_rule(meeting, weighted=terms.weighted)
    reweighted = list(drafts.values())
    drafts = roll_calls.follow_terms(meeting, drafts, roll_call=terms.roll_call)
    take_up_invitation(client, codes.store.folder, meeting)
    warnings_by_name = change_meeting(client, meeting.name, meeting, terms, drafts)
    follow_members(client, codes, replace(meeting, terms=terms))

    distinct_warnings = list(dict.fromkeys(chain(*warnings_by_name.values())))
    lacks_choice = any(
        sorts_by_weight(meeting, draft) and not draft.count_every_ballot for draft in reweighted
    )
    withholds = lacks_choice and asks_about_rare_weights(
        meeting, client.get_roll_head().data_format
    )
    return Changed(distinct_warnings, withholds)


def change_meeting(
    client: Client,
    name: str,
    known: Meeting | None,
    terms: MeetingTerms,
    drafts: Mapping[str, VoteDraft],
) -> dict[str, tuple[str, ...]]:
    """Store the terms and drafts that differ from `known`, which is None for a new meeting.

    Returns the cluster's warnings, by the name of the meeting or vote that changed.
    Raises MeetingRefused, InvalidRequest, LocalError and Unsupported, and leaves the meeting as it
    was.
    """
    old_digests = {vote.name: vote.draft.digest for vote in known.agenda} if known else {}
    changed = {
        vote: draft for vote, draft in drafts.items() if draft.digest != old_digests.get(vote)
    }
    _check_votes(client, known, changed)
    require_suitable(terms, changed.values(), known.state if known else MeetingState.PLANNED)
    check_rules(terms, changed.values())
    if terms.paper and not terms.has_electorate:
        raise local_error(
            f"{name}: this meeting was created without the settings that paper ballots need; "
            "create a new meeting, and allow paper ballots there",
            code="meeting-paper-impossible",
        )

    warnings: dict[str, tuple[str, ...]] = {}
    old_terms_digest = known.terms.digest if known else b""
    if terms.digest != old_terms_digest:
        result = client.put_meeting(name, terms, replaces=old_terms_digest)
        require(result)
        warnings[name] = tuple(result.warnings)
    stored: dict[str, VoteDraft] = {}
    try:
        for vote, draft in changed.items():
            result = client.put_vote(
                name, draft, name=vote, replaces=old_digests.get(vote, b""), answers_checked=True
            )
            require(result)
            stored[vote] = draft
            warnings[vote] = tuple(result.warnings)
    except (MeetingRefused, InvalidRequest, LocalError, Unsupported):
        _undo(client, name, known, terms, stored)
        raise
    if known is not None:  # also if nothing has changed, so that a repeat finishes a postponement
        advance.follow_start(client, known, terms)
    return warnings


def _check_votes(client: Client, known: Meeting | None, changed: Mapping[str, VoteDraft]) -> None:
    """Raise the refusals that the cluster is certain to give for these drafts."""
    votes = {vote.name: vote for vote in known.agenda} if known else {}
    count = len(votes.keys() | changed.keys())
    if count > MAX_MEETING_VOTES:
        reason = f"the meeting would have {count} votes, and {MAX_MEETING_VOTES} are allowed"
        raise _refusal(ActionOutcome.MEETING_FULL, reason)
    for name, draft in changed.items():
        validation.answer_order(draft.questions)
        require_true_candidates(with_new_choices(draft, votes.get(name)))
        if name not in votes:
            with suppress(NotFound):
                client.get_election(name)
                raise _refusal(ActionOutcome.NAME_TAKEN, f"an election is called {name} already")
        elif votes[name].has_own_election:
            raise fixed_by_notice()
        elif not is_unopened(votes[name]):
            raise _refusal(
                ActionOutcome.VOTE_OPENED, f"{name} has been opened, so it cannot change"
            )


def _refusal(outcome: ActionOutcome, reason: str) -> MeetingRefused:
    return MeetingRefused(outcome, f"{reason}; nothing was changed")


def _undo(
    client: Client,
    name: str,
    known: Meeting | None,
    terms: MeetingTerms,
    stored: Mapping[str, VoteDraft],
) -> None:
    """Take back the terms and the `stored` drafts, in reverse order."""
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
