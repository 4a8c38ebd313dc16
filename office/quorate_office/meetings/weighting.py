"""Whether a meeting's votes count by weight or by heads.

Rule 1: a new vote follows the meeting's rule, unless the officer overrides it.
Rule 2: each draft has its own copy. So an opened vote, its run-off and its repeat count alike,
        whatever happens to the rule. When the rule changes, the unopened votes follow it.
Rule 3: where the terms have no rule, it is read from the drafts. An override is stated in the
        questions, so that it is not taken for the rule.
Rule 4: terms with a rule need data format 6, and version 0.3 cannot read them. So they get it only
        if an officer chooses it, or the drafts cannot say it.
"""

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from quorate_client import Client, Meeting, MeetingVote
from quorate_client.errors import local_error
from quorate_common.data_format import DataFormat
from quorate_common.messages import Message
from quorate_counting.publishing.sentences import Translate, untranslated
from quorate_counting.questions import QuestionError, check_weighting
from quorate_office.meetings.refusals import require
from quorate_office.meetings.votes import is_unopened
from quorate_office.roll.directory import Directory
from quorate_office.roll.shares.units import check_rules
from quorate_record.anonymity import ordinary_weights_warning
from quorate_record.formats.definition import needs_weights
from quorate_record.formats.meeting_vote import MIN_BALLOTS
from quorate_record.meetings import VoteDraft

WITHHOLDS = (
    "this secret vote keeps rare weights secret: if too few members of one weight vote, their "
    "ballots are withheld, and there may be no decision"
)


def secrecy_risk(warnings: Iterable[str]) -> str:
    """Return the code of the nodes' warning that a vote by heads would cure, or ""."""
    codes = (each.code for each in warnings if isinstance(each, Message))
    return next((code for code in codes if code.startswith("secrecy-")), "")


def totals_warning(directory: Directory, meeting: Meeting, *saved: str) -> Message | None:
    """Return a warning that an ordinary vote by weight would reveal the votes of a rare weight.

    Before the meeting, only its first such votes get it: `saved` names those in question. During
    the meeting, it stands until one has opened.
    """
    held = (
        it for it in meeting.votes if not meeting.began_us or (it.opened_us and not it.hands_us)
    )
    others = (it.draft for it in held if it.name not in saved)
    if not has_weights(meeting) or any(publishes_weights(meeting, each) for each in others):
        return None
    people = Counter[int]()
    for (group, weight), members in directory.count_signed().items():
        people[weight] += members * (group in meeting.terms.groups)
    return ordinary_weights_warning(+people, meeting.terms.weight_unit, MIN_BALLOTS)


def publishes_weights(meeting: Meeting, draft: VoteDraft) -> bool:
    """Return whether a vote is ordinary, and its totals are sums of weights."""
    return not (draft.secret or draft.roll_call) and draft.definition(meeting.terms, 0).uses_weights


def can_store_rule(client: Client) -> bool:
    """Return whether the cluster has enabled data format 6."""
    return any(node.format >= DataFormat.V6 for node in client.cluster_status().nodes)


def has_weights(meeting: Meeting, vote: MeetingVote | None = None) -> bool:
    """Return whether a member has a weight above 1: now, or when the vote opened."""
    members = ((vote and vote.presence) or meeting.presence).members
    return members.weight != members.voters


def rule_of(meeting: Meeting) -> bool | None:
    """Return whether the meeting counts by weight; None if it has no rule."""
    if meeting.terms.weighted is not None:
        return meeting.terms.weighted
    return implied_rule(vote.draft for vote in meeting.votes)


def implied_rule(drafts: Iterable[VoteDraft]) -> bool | None:
    """Return True if these drafts show that their meeting counts by weight, and else None."""
    return True if _copies_of_rule(drafts) == {True} else None


def is_mixed(meeting: Meeting) -> bool:
    """Return whether the meeting has no rule because its votes differ."""
    copies = _copies_of_rule(vote.draft for vote in meeting.votes)
    return meeting.terms.weighted is None and len(copies) > 1 and has_weights(meeting)


def keep_rule(client: Client, before: Meeting) -> None:
    """Store the rule if a change took the last draft that showed it. Raises MeetingRefused."""
    if before.terms.weighted is None and rule_of(before):
        now = client.get_meeting(before.name)
        if rule_of(now) is None and can_store_rule(client):
            terms = replace(now.terms, weighted=True)
            require(client.put_meeting(now.name, terms, replaces=now.terms.digest))


def _copies_of_rule(drafts: Iterable[VoteDraft]) -> set[bool]:
    return {it.weighted for it in drafts if any(q.weighted != it.weighted for q in it.questions)}


def weighting_of(draft: VoteDraft) -> bool | None:
    """Return whether a vote counts by weight; None if it does not say, or its questions differ."""
    usual = draft.weighted or None
    stated = {usual if each.weighted is None else each.weighted for each in draft.questions}
    return stated.pop() if len(stated) == 1 else None


def weigh(meeting: Meeting, draft: VoteDraft, *, weighted: bool | None = None) -> VoteDraft:
    """Return the draft as `weighted` says, or else by the meeting's rule. Raises LocalError."""
    rule = rule_of(meeting)
    if (chosen := rule if weighted is None else weighted) is not None:
        draft = with_weighting(draft, weighted=chosen, overrides=chosen != rule)
    asked = draft.definition(meeting.terms, 0)
    try:
        for each in asked.questions:
            check_weighting(each, weighted=asked.is_weighted(each))
    except QuestionError as error:
        raise local_error(str(error), code=error.code) from None
    check_rules(meeting.terms, [draft])
    return draft


def with_weighting(draft: VoteDraft, *, weighted: bool, overrides: bool = False) -> VoteDraft:
    """Return a draft that states how it counts, so that its ballot and its result say so."""
    if weighting_of(draft) == weighted:
        return draft
    stated = None if weighted and not overrides else weighted
    questions = tuple(replace(each, weighted=stated) for each in draft.questions)
    return replace(draft, questions=questions, weighted=weighted)


def follow_rule(meeting: Meeting, *, weighted: bool | None) -> dict[str, VoteDraft]:
    """Return, by name, the drafts of the unopened votes that follow a new rule."""
    before = rule_of(meeting)
    return {
        vote.name: with_weighting(vote.draft, weighted=bool(weighted))
        for vote in meeting.votes
        if weighted != before and is_unopened(vote)
        if all(each.weighted in {None, before} for each in vote.draft.questions)
        if not any(each.heads_majority for each in vote.draft.questions)  # it needs the weights
    }


def sorts_by_weight(meeting: Meeting, draft: VoteDraft) -> bool:
    """Return whether a vote is secret and uses weights, so that `count_every_ballot` matters."""
    asked = draft.definition(meeting.terms, 0)
    questions = [replace(each, weighted=asked.is_weighted(each)) for each in asked.questions]
    return draft.secret and has_weights(meeting) and needs_weights(questions)


def describe_weighting(
    meeting: Meeting, vote: MeetingVote, gettext: Translate = untranslated
) -> str:
    """Return a label for how a vote counts. It is empty if no member has a weight."""
    if not (has_weights(meeting, vote) and vote.draft.questions):
        return ""
    asked = vote.draft.definition(meeting.terms, 0)
    weighted = set(map(asked.is_weighted, asked.questions))
    if len(weighted) > 1:
        return gettext("Partly by weight")
    return gettext("By weight") if True in weighted else gettext("One vote each")
