"""Creates a meeting with the agenda of an earlier one, such as last year's."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace

from quorate_client import Client, InvalidRequest, LocalError, Meeting, MeetingVote, VoteState
from quorate_office.meetings import roll_calls, weighting
from quorate_office.meetings.chairing import delete_meeting
from quorate_office.meetings.changes import change_meeting, create_meeting
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.nominations.declarations import (
    read_declared,
    with_question,
    without_declarations,
)
from quorate_office.nominations.records import Declared, Source, SourceKind, vote_in
from quorate_office.roll.credentials import CodeList
from quorate_office.terms import NOTHING_CHOSEN, Chosen
from quorate_office.votes.agenda_numbers import main_items
from quorate_record.meetings import MeetingTerms, VoteDraft


def copy_meeting(  # noqa: PLR0913 - those of `create_meeting`, and the original
    client: Client,
    codes: CodeList,
    terms: MeetingTerms,
    names: Iterable[str],
    action_id: bytes,
    *,
    original: Meeting,
    chosen: Chosen = NOTHING_CHOSEN,
) -> tuple[str, Sequence[str]]:
    """Like `create_meeting`, with the original's agenda. After a refusal there is no meeting."""
    name, terms_warnings = create_meeting(client, codes, terms, names, action_id, chosen=chosen)
    copy = client.get_meeting(name)
    if copy.began_us:  # this call is a late repeat
        return name, ()
    _, declared = read_declared(codes.store.folder, Source(SourceKind.MEETING, original.name))
    drafts = _copy_agenda(original, terms, declared.values())
    missing = dict[str, VoteDraft]()
    for number, draft in enumerate(drafts, 1):
        if copy.item(f"{name}-{number}") is None:
            missing[f"{name}-{number}"] = draft
    try:
        warnings_by_vote = change_meeting(client, name, copy, copy.terms, missing)
    except (MeetingRefused, InvalidRequest, LocalError):
        if not copy.agenda:
            delete_meeting(client, codes.store.folder, name)
        raise
    warnings = list(terms_warnings)
    for vote_warnings in warnings_by_vote.values():
        warnings += vote_warnings
    return name, list(dict.fromkeys(warnings))


def _copy_agenda(
    original: Meeting, terms: MeetingTerms, declared: Collection[Declared]
) -> list[VoteDraft]:
    """Return the drafts for a copy with these terms, without amendments, run-offs and repeats.

    Exclusions are left out: they name people, whose offices may have changed.
    """
    items = [
        MeetingVote(item.name, _copied(item.name, item.draft, declared), VoteState.PREPARED)
        for item in main_items(original)
    ]
    unopened = replace(original, votes=tuple(item for item in items if item.draft.questions))
    changed = dict[str, VoteDraft]()
    if terms.weighted not in {None, weighting.rule_of(original)}:
        changed = weighting.follow_rule(unopened, weighted=terms.weighted)
    changed = roll_calls.follow_terms(unopened, changed, roll_call=terms.roll_call)
    return [changed.get(item.name, item.draft) for item in items]


def _copied(name: str, draft: VoteDraft, declared: Iterable[Declared]) -> VoteDraft:
    """Return an item's draft, which again asks the questions that were declared without a vote."""
    # The latest first, since each place counts the questions that were left at the time.
    for office in sorted(declared, key=lambda office: office.at_us, reverse=True):
        if vote_in(office.key) == name:
            draft = with_question(draft, office)
    description = without_declarations(draft.description)
    return replace(draft, excluded=(), election="", description=description)
