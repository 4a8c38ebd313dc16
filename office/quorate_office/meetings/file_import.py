"""Creates or updates a meeting from its TOML file, which `meeting_toml` has read.

The file's first question is the vote NAME-1, and so on. So a question that moves in the file gets
another vote's name, and all that is stored under that name would go to the wrong question.
"""

from collections.abc import Callable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, LocalError, Meeting, MeetingState, MeetingVote, NotFound
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.meetings import roll_calls, weighting
from quorate_office.meetings.amendments import note_rewording
from quorate_office.meetings.changes import change_meeting, with_access_of
from quorate_office.meetings.codes import creating, follow_members
from quorate_office.meetings.meeting_toml import WrittenMeeting, WrittenVote
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.minutes_notes import wording_of
from quorate_office.meetings.proxy_requests import follow_meeting, standing_requests
from quorate_office.meetings.rewording import (
    Rewording,
    check_meaning,
    plan_rewording,
    record_rewording,
)
from quorate_office.meetings.votes import is_unopened, with_new_choices
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.roll.shares.units import with_unit_of
from quorate_office.terms import (
    VOTES_LACK_WEIGHTING,
    settle_meeting,
    settle_quorum,
    vote_lacks_weighting,
)
from quorate_office.votes.agenda_numbers import renumbering_warning
from quorate_record.meetings import MeetingTerms, VoteDraft

_Drafts = Mapping[str, VoteDraft]
"""Drafts by the name of their vote."""


class Saved(NamedTuple):
    """Whether saving a file changed anything, and warnings of likely mistakes."""

    is_changed: bool
    warnings: Sequence[str]


def save_meeting(
    client: Client,
    codes: CodeList | None,
    written: WrittenMeeting,
    *,
    replaces: bool = False,
    is_correction: Callable[[Rewording], bool | None] = lambda _: None,
) -> Saved:
    """Create the meeting and the votes that the cluster lacks.

    Votes that are not in the file stay, and follow a new rule of weighting. A difference between
    the cluster and the file is an error unless `replaces` is set. `is_correction` says whether a
    changed vote keeps its meaning. Raises LocalError and MeetingRefused, after which nothing has
    changed.
    """
    name = written.name
    folder = Path() if codes is None else codes.path.parent
    known = find_meeting(client, name)
    _refuse_ambiguities(written, known)
    written = _settled(written, known)
    drafts = _drafts_with_exclusions(client, codes, written)
    drafts = _stating_withholding(client, written, known, drafts)
    drafts = _naming_elections(known, drafts)
    terms = replace(written.terms, weighted=_rule_to_store(known, written))
    terms = with_unit_of(codes, terms) if known is None else _as_change_of(known, terms)
    if written.terms.weighted is False:
        drafts = _stating_one_vote_each(known, drafts)
    if known is not None:
        in_file = drafts
        if not replaces:
            _refuse_differences(known, terms, drafts)
        elif terms.weighted != known.terms.weighted:
            drafts = weighting.follow_rule(known, weighted=terms.weighted) | drafts
        # Votes that the file lacks follow its roll call. Its own drafts have it already.
        drafts = roll_calls.follow_terms(known, drafts, roll_call=terms.roll_call) | in_file
        _refuse_shifts(folder, known, drafts)
        _record_rewordings(client, folder, known, drafts, is_correction)

    with creating(client, codes, terms) if known is None else nullcontext():
        changed = change_meeting(client, name, known, terms, drafts)
    if known is not None:
        _follow_change(client, folder, known, written, drafts)

    saved = client.get_meeting(name)
    warnings = list[str]()
    for changed_name, nodes_warnings in changed.items():
        warnings += [f"{changed_name}: {warning}" for warning in nodes_warnings]
    if changed:
        warnings += written.warnings
    if known is not None and (renumbered := renumbering_warning(known, saved)):
        warnings.append(f"{name}: {renumbered}")
    if problem := follow_members(client, codes, saved):
        warnings.append(f"{name}: not all members are in it yet: {problem}")
    follow_meeting(client, folder, name)
    saved = client.get_meeting(name)  # a new meeting has its members and their weights only now
    warnings += _weighting_warnings(client, written, saved, drafts, changed)
    return Saved(bool(changed), warnings)


def _follow_change(
    client: Client, folder: Path, before: Meeting, written: WrittenMeeting, drafts: _Drafts
) -> None:
    """Note the motions that the file has reworded, and keep its rule of weighting."""
    for vote in _changed_votes(before, drafts):
        note_rewording(client, folder, before, vote, drafts[vote.name])
    if written.terms.weighted:
        weighting.keep_rule(client, before)


def _refuse_ambiguities(written: WrittenMeeting, known: Meeting | None) -> None:
    """Raise LocalError for an ambiguous vote, unless the meeting has it already."""
    for number, (name, vote) in enumerate(written.votes_by_name.items(), 1):
        stored = None if known is None else known.item(name)
        is_retitled = stored is not None and stored.draft.title != vote.draft.title
        if vote.ambiguities and (is_retitled or with_new_choices(vote.draft, stored)):
            raise LocalError(vote.ambiguities[0].about(number))


def _settled(written: WrittenMeeting, known: Meeting | None) -> WrittenMeeting:
    """Return the meeting with its terms settled. A vote's own quorum counts as the meeting's."""
    terms = settle_meeting(written.terms, written.chosen, None if known is None else known.terms)
    votes = list[WrittenVote]()
    for name, vote in written.votes_by_name.items():
        if vote.counts_ballots or not vote.draft.questions:
            votes.append(vote)
            continue
        stored = None if known is None else known.item(name)
        stored_quorum = None
        if stored is not None and stored.draft.questions:
            stored_quorum = stored.draft.questions[0].quorum
        [question] = vote.draft.questions
        quorum = settle_quorum(question.quorum, stored_quorum or terms.quorum)
        draft = replace(vote.draft, questions=(replace(question, quorum=quorum),))
        votes.append(vote._replace(draft=draft))
    return written._replace(terms=terms, votes=votes)


def find_meeting(client: Client, name: str) -> Meeting | None:
    """Return a meeting, or None if there is none of that name."""
    try:
        return client.get_meeting(name)
    except NotFound:
        return None


def _stating_withholding(
    client: Client, written: WrittenMeeting, known: Meeting | None, drafts: _Drafts
) -> dict[str, VoteDraft]:
    """Return the drafts with the file's `small = "withhold"`, where the cluster can store it."""
    stated = dict(drafts)
    for name, vote in written.votes_by_name.items():
        stored = None if known is None else known.vote(name)
        # A vote that has opened without the statement cannot change, and needs none.
        is_fixed = stored and not is_unopened(stored) and not stored.draft.withhold_rare_weights
        if vote.small == "withhold" and not is_fixed:
            data_format = client.get_roll_head().data_format
            stated[name] = weighting.with_rare_weights(
                drafts[name], data_format, count_every_ballot=False
            )
    return stated


def _naming_elections(known: Meeting | None, drafts: _Drafts) -> dict[str, VoteDraft]:
    """Return the drafts with the names that a notice has given their elections."""
    named = dict(drafts)
    for vote in known.advance_votes if known else ():
        if vote.name in drafts and drafts[vote.name].in_advance:
            named[vote.name] = replace(drafts[vote.name], election=vote.draft.election)
    return named


def _drafts_with_exclusions(
    client: Client, codes: CodeList | None, written: WrittenMeeting
) -> dict[str, VoteDraft]:
    """Return the file's drafts by name, with the numbers of their excluded members."""
    if not any(vote.excluded for vote in written.votes):
        return {name: vote.draft for name, vote in written.votes_by_name.items()}
    members = MeetingMembers(Directory(client, codes), written.terms)
    drafts = dict[str, VoteDraft]()
    for name, vote in written.votes_by_name.items():
        numbers = tuple(members.find(member).number for member in vote.excluded)
        drafts[name] = replace(vote.draft, excluded=numbers)
    return drafts


def _rule_to_store(known: Meeting | None, written: WrittenMeeting) -> bool | None:
    """Return the value of `weighted` for the terms.

    It is None where the drafts say as much: `weighting`, rule 4.
    """
    rule = written.terms.weighted
    if rule is None or (known is not None and known.terms.weighted is not None):
        return rule
    if known is None:
        is_needed = rule != weighting.implied_rule(vote.draft for vote in written.votes)
    else:
        is_needed = known.state != MeetingState.ENDED and rule != weighting.rule_of(known)
    return rule if is_needed else None


def _as_change_of(known: Meeting, terms: MeetingTerms) -> MeetingTerms:
    """Return a file's terms with the meeting's fixed fields. Raises LocalError if those differ."""
    old = known.terms
    if terms != with_access_of(old, terms):
        raise LocalError(
            f"{known.name}: codes, audience and officers_see_voters cannot change; nothing was "
            "changed. Delete the meeting and create it again, or make it public with "
            "`quorate meeting disclose`"
        )
    return replace(
        terms, meeting_id=old.meeting_id, charter=old.charter, weight_unit=old.weight_unit
    )


def _stating_one_vote_each(known: Meeting | None, drafts: _Drafts) -> dict[str, VoteDraft]:
    """Let the drafts say that they count by heads. One that is stored as it is stays unchanged."""
    stored_digests = {vote.name: vote.draft.digest for vote in known.agenda} if known else {}
    stated = dict(drafts)
    for name, draft in drafts.items():
        if weighting.weighting_of(draft) is None and draft.digest != stored_digests.get(name):
            stated[name] = weighting.with_weighting(draft, weighted=False)
    return stated


def _refuse_differences(known: Meeting, terms: MeetingTerms, drafts: _Drafts) -> None:
    """Raise LocalError if saving would overwrite something. A first rule of weighting does not."""
    differing = list[str]()
    if known.terms.digest not in {terms.digest, replace(terms, weighted=None).digest}:
        differing.append(known.name)
    for name, draft in drafts.items():
        stored = known.item(name)
        unstated = replace(draft, withhold_rare_weights=False)  # as saved before data format 10
        if stored and stored.draft.digest not in {draft.digest, unstated.digest}:
            differing.append(name)
    if differing:
        raise LocalError(
            f"the cluster has another version of {', '.join(differing)}; nothing was changed. "
            "Add --replace to overwrite it with the file's"
        )


def _refuse_shifts(folder: Path, known: Meeting, drafts: _Drafts) -> None:
    """Raise LocalError if a vote would part from its instructions, which stay with its name."""
    old_drafts = {item.name: item.draft for item in known.agenda}
    shifted = {name for name, draft in drafts.items() if not draft.questions}
    shifted |= _shifted_names(old_drafts, drafts, wording_digest)
    shifted |= _shifted_names(old_drafts, drafts, lambda draft: draft.title)

    instructed = set[str]()
    for request in standing_requests(folder, known):
        instructed.update(request.instructions)
    if affected := sorted(shifted & instructed):
        raise LocalError(
            f"the file moves or replaces {', '.join(affected)}, for which absent members "
            "have given instructions; nothing was changed. Add, move or remove items at the desk"
        )


def _shifted_names(old: _Drafts, new: _Drafts, identify: Callable[[VoteDraft], str]) -> set[str]:
    """Return the names whose content has moved to another name, and then all that change.

    Once any item moves, a new wording cannot be told from another motion.
    """
    before = {name: identify(draft) for name, draft in old.items()}
    after = {name: identify(draft) for name, draft in new.items()}
    changed = {name for name, content in after.items() if content != before.get(name)}
    new_contents = {after[name] for name in changed}
    moved = {
        name
        for name, content in before.items()
        if content != after.get(name) and content in new_contents
    }
    return moved | changed if moved else set()


def _record_rewordings(
    client: Client,
    folder: Path,
    known: Meeting,
    drafts: _Drafts,
    is_correction: Callable[[Rewording], bool | None],
) -> None:
    """Store the wordings that the file replaces, once none of them can be refused."""
    rewordings = [
        plan_rewording(client, folder, known, vote, drafts[vote.name])
        for vote in _changed_votes(known, drafts)
    ]
    corrected = set[str]()
    for rewording in rewordings:
        keeps_meaning = is_correction(rewording)
        check_meaning(folder, rewording, is_correction=keeps_meaning)
        if keeps_meaning:
            corrected.add(rewording.vote.name)
    for rewording in rewordings:
        is_corrected = rewording.vote.name in corrected
        record_rewording(client, folder, known, rewording, is_correction=is_corrected)


def _changed_votes(known: Meeting, drafts: _Drafts) -> list[MeetingVote]:
    """Return the votes that the file changes. A question that only moves is not changed."""
    old_wordings = {wording_of(vote.draft) for vote in known.votes}
    new_wordings = {wording_of(draft) for draft in drafts.values()}
    staying = old_wordings & new_wordings
    changed = list[MeetingVote]()
    for vote in known.votes:
        new = drafts.get(vote.name, vote.draft)
        wordings = {wording_of(vote.draft), wording_of(new)}
        has_moved = len(wordings) > 1 and not wordings.isdisjoint(staying)
        if new.digest != vote.draft.digest and not has_moved:
            changed.append(vote)
    return changed


def _weighting_warnings(
    client: Client,
    written: WrittenMeeting,
    saved: Meeting,
    drafts: _Drafts,
    changed: Mapping[str, Sequence[str]],
) -> list[str]:
    """Return warnings about weights. `changed` has the nodes' warnings, by each changed name."""
    warnings = list[str]()
    unopened = filter(is_unopened, saved.votes)
    if any(vote_lacks_weighting(client, saved, vote.draft) for vote in unopened):
        warnings.append(f"{written.name}: {VOTES_LACK_WEIGHTING}")  # before the hall is full
    without_choice = {name for name, vote in written.votes_by_name.items() if not vote.small}
    must_choose = weighting.asks_about_rare_weights(saved, client.get_roll_head().data_format)
    for name, draft in drafts.items():
        if not must_choose or name not in changed or name not in without_choice:
            continue
        if weighting.sorts_by_weight(saved, draft) and not weighting.secrecy_risk(changed[name]):
            warnings.append(f'{name}: {weighting.WITHHOLDS}; small = "accept" counts every ballot')
    if changed and written.terms.weighted and not weighting.rule_of(saved):
        warnings.append(
            f"{written.name}: weighted = true is not stored until all nodes are upgraded; repeat "
            "this command then, or add each vote with --weighted"
        )
    return warnings
