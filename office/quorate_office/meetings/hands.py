"""A show of hands: checking its totals, the outcome that they give, and entering them.

`plan_hands` finds the vote and who was entitled, `preview_hands` checks and counts the typed
totals, and `enter_hands` stores them. That may be long after the hands were raised.

Rule 1: whatever can be refused is checked before an open vote is annulled.
Rule 2: an annulled vote stays in the minutes, and its copy takes the totals.
Rule 3: each step first looks at what is done, so a repeat finishes an interrupted entry.
Rule 4: a hand also counts for the members whom its owner represents, unless they are named apart.
Rule 5: nobody counts for a choice by default. The chair says how the unnamed members voted.
"""

from bisect import bisect_left
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import accumulate
from pathlib import Path
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    Client,
    GetResultsOutcome,
    Meeting,
    MeetingState,
    MeetingVote,
    NotFound,
    VoteState,
    validation,
)
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.counter import count
from quorate_counting.decision import Context
from quorate_counting.definition import Definition
from quorate_counting.display import quoted
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import Translate, untranslated
from quorate_counting.questions import Question
from quorate_counting.rules import Presence
from quorate_counting.shares import WeightUnit
from quorate_office.elections.closing import Doubt
from quorate_office.meetings import doubts, exclusions, guards, votes
from quorate_office.meetings.advance_rules import NOT_IN_HALL
from quorate_office.meetings.codes import follow_members
from quorate_office.meetings.later_changes import changes_since, have_members_changed
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.proxy_requests import follow_meeting
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.nominations.checks import require_candidates, vote_warnings
from quorate_office.publishing import fetch_publication
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.roll.shares.reading import Scale, as_message, read_share
from quorate_office.roll.shares.units import share_settings
from quorate_office.terms import require_vote_weighting
from quorate_office.votes.agenda_numbers import amended_motion
from quorate_office.votes.lookup import election_or_empty
from quorate_record.meetings import MAX_MEETING_VOTES, EntitledSet, Proxy
from quorate_record.offline_votes import Hands, measures_of

_MINUTE_US = 60_000_000


@dataclass(frozen=True, slots=True)
class HandsPlan:
    """What entering a show of hands would do.

    Attributes:
        vote: the vote that was named, or the latest copy that replaces it.
        presence: who was entitled when the hands were raised.
        held_us: when that was; 0 for now.
        has_changed: whether members or weights have changed since. The nodes count with today's.
        weights: the weight of each entitled member, by number.
        lost: the proxies that do not count, because their holders are excluded.
        holders: the holder of each proxy that counts, by the member who gave it.
    """

    meeting: Meeting
    vote: MeetingVote
    presence: Presence
    held_us: int = 0
    has_changed: bool = False
    weights: Mapping[int, int] = field(default_factory=dict[int, int])
    lost: Sequence[Proxy] = ()
    holders: Mapping[int, int] = field(default_factory=dict[int, int])

    @property
    def definition(self) -> Definition:
        """The definition of the election that records the show of hands."""
        return self.vote.draft.definition_by_hands(self.meeting.terms, self.held_us)

    @property
    def question(self) -> Question:
        """The vote's one question, with the meeting's quorum."""
        return self.definition.questions[0]

    @property
    def measures(self) -> tuple[str, ...]:
        """The totals that the vote's rules need: "heads", "weights" or both."""
        return measures_of(self.definition)

    @property
    def takes_blanks(self) -> bool:
        """Whether abstentions are blank votes. A motion has a choice for them."""
        return self.question.blank and not self.question.counting_method.is_motion

    @property
    def not_voting(self) -> int:
        """The index that `add_up` takes for not voting. The one before it is for blank votes."""
        return len(self.question.choices) + 1

    @property
    def is_entered(self) -> bool:
        """Whether the vote has its totals already."""
        return _is_entered(self.vote)

    @property
    def annuls(self) -> bool:
        """Whether the vote is open, and will be annulled."""
        return self.vote.state == VoteState.OPEN


class AddedUp(NamedTuple):
    """The result of `add_up`. `unnamed` is the number of members who count as its `others`."""

    hands: Hands
    unnamed: int


class Entered(NamedTuple):
    """The result of `enter_hands`. `annulled` names the vote that `vote` replaces, or is ""."""

    meeting: Meeting
    vote: MeetingVote
    is_new: bool
    annulled: str


def hands_name(vote: str) -> str:
    """Return the name of the copy that replaces an annulled vote."""
    return f"{vote}-hands"


def objection_to_hands(meeting: Meeting, vote: MeetingVote) -> Message | None:
    """Return why a vote of this kind cannot be a show of hands."""
    if vote.draft.in_advance:
        return NOT_IN_HALL
    if vote.draft.secret:
        text = "a secret vote cannot be a show of hands, which everybody sees"
        return Message(text, code="hands-secret")
    if vote.draft.roll_call and not _may_drop_roll_call(meeting, vote):
        text = "a roll call cannot be a show of hands, whose totals name nobody"
        return Message(text, code="hands-roll-call")
    if any(question.write_ins for question in vote.draft.questions):
        text = (
            "nobody can write a name in a show of hands; add the candidates to the vote, and turn "
            "off its write-ins"
        )
        return Message(text, code="hands-write-ins")
    if not measures_of(vote.draft.definition(meeting.terms, 0)):
        text = "a show of hands needs one question, in which everybody chooses one answer"
        return Message(text, code="hands-unsuitable")
    return None


def _may_drop_roll_call(meeting: Meeting, vote: MeetingVote) -> bool:
    """Return whether a vote has inherited its roll call from its motion, and not from the terms.

    Releases let such an amendment be a show of hands, since it inherited nothing.
    """
    motion = amended_motion(meeting, vote.name)
    return motion is not None and motion.draft.roll_call and not meeting.terms.roll_call


def plan_hands(client: Client, meeting: str, which: str, *, held_us: int = 0) -> HandsPlan:
    """Check that a vote can be a show of hands, or is one. Raises MeetingRefused and LocalError.

    `which` names the vote as for `votes.find_vote`. A `held_us` without seconds means the end of
    that minute. After the meeting's end, its default is `first_held_us`.
    """
    current = client.get_meeting(meeting)
    vote = votes.find_vote(current, which)
    if objection := objection_to_hands(current, vote):
        raise MeetingRefused(ActionOutcome.VOTE_INVALID, objection)
    vote = _chain_of_copies(current, vote)[-1]
    if _is_entered(vote) and vote.presence:
        plan = HandsPlan(current, vote, vote.presence, vote.opened_us)
        with suppress(NotFound):  # the attendance is deleted
            entitled = client.get_entitled(meeting, vote.name)
            plan = replace(plan, weights=_entitled_weights(entitled), holders=_holders(entitled))
        return plan

    if vote.state in {VoteState.CLOSED, VoteState.PUBLISHED}:
        raise _vote_over_error(vote)
    if current.state == MeetingState.PLANNED:
        raise MeetingRefused(ActionOutcome.MEETING_NOT_OPEN)
    guards.require_no_other_vote(current, vote.name)
    require_candidates(vote.draft.questions)
    if votes.is_unopened(vote):
        require_vote_weighting(client, current, vote.draft)
    else:
        _check_room_for_copy(client, current, vote)

    now_us = validation.timestamp(client.cluster_clock(), "now").ToMicroseconds()
    held_us = _check_time(current, held_us or first_held_us(current, which), now_us)
    entitled = client.get_entitled(meeting, vote.name, held_us=held_us or now_us)
    return HandsPlan(
        meeting=current,
        vote=vote,
        presence=entitled.presence,
        held_us=held_us,
        has_changed=have_members_changed(client, current, held_us),
        weights=_entitled_weights(entitled),
        lost=exclusions.lost_proxies(entitled.proxies, vote.draft.excluded),
        holders=_holders(entitled),
    )


def _chain_of_copies(meeting: Meeting, vote: MeetingVote) -> list[MeetingVote]:
    """Return the annulled votes that a vote replaces, itself, and the copies that replace it."""
    chain = [vote]
    while original := _replaced_by(meeting, chain[0].name):
        chain.insert(0, original)
    while chain[-1].state == VoteState.ANNULLED:
        copy = meeting.vote(hands_name(chain[-1].name))
        if copy is None:
            break
        chain.append(copy)
    return chain


def _replaced_by(meeting: Meeting, name: str) -> MeetingVote | None:
    """Return the vote of which the named one is the copy, if there is one."""
    return next((vote for vote in meeting.votes if hands_name(vote.name) == name), None)


def first_held_us(meeting: Meeting, which: str) -> int:
    """Return the time of the show of hands that an entry after the meeting corrects, or 0."""
    chain = _chain_of_copies(meeting, votes.find_vote(meeting, which))
    annulled = [vote for vote in chain if vote.hands_us and vote.state == VoteState.ANNULLED]
    return annulled[-1].opened_us if annulled and meeting.ended_us else 0


def doubt_about_hands(
    client: Client, folder: Path, codes: CodeList | None, plan: HandsPlan
) -> Doubt | None:
    """Return the doubt about entering a show of hands. An unanswered amendment is an objection."""
    if plan.is_entered:
        return None
    objections = doubts.unanswered_amendments(client, folder, plan.meeting, plan.vote)
    messages = [*objections, *_warnings(client, folder, codes, plan)]
    return Doubt(messages, bool(objections), plan.vote.name) if messages else None


def _warnings(
    client: Client, folder: Path, codes: CodeList | None, plan: HandsPlan
) -> list[Message]:
    meeting = plan.meeting
    warnings = list[Message]()
    if plan.lost:
        members = MeetingMembers(Directory(client, codes), meeting.terms)
        warnings += exclusions.describe(members, plan.lost).values()
    if plan.vote.draft.roll_call:
        text = "this amendment is a roll call, as its motion is; a show of hands names nobody"
        warnings.append(Message(text, code="hands-drops-roll-call"))
    ballots = plan.vote.ballots + plan.vote.paper_marks
    if plan.annuls and ballots:
        text = f"this annuls the open vote and its ballots ({ballots}); the minutes show both votes"
        warnings.append(Message(text, code="hands-annuls", count=ballots))
    if plan.held_us:
        original = _chain_of_copies(meeting, plan.vote)[0]
        warnings += changes_since(client, codes, meeting, original, plan.held_us)
    else:
        warnings += doubts.waiting_requests(client, folder, meeting)
    warnings += vote_warnings(client, folder, meeting, plan.vote)
    return warnings


def _holders(entitled: EntitledSet) -> dict[int, int]:
    counted = [proxy for proxy in entitled.proxies if proxy.card in entitled.voters]
    return {proxy.member: proxy.holder for proxy in counted}


def _entitled_weights(entitled: EntitledSet) -> dict[int, int]:
    return {member: entitled.weights.get(member, 1) for member in entitled.voters.values()}


def _is_entered(vote: MeetingVote) -> bool:
    return bool(vote.hands_us) and vote.state != VoteState.ANNULLED


def _vote_over_error(vote: MeetingVote) -> MeetingRefused:
    text = (
        f"{vote.name}: this vote is over; to replace its result by a show of hands, annul it first"
    )
    return MeetingRefused(ActionOutcome.VOTE_OPENED, Message(text, code="hands-vote-over"))


def _check_room_for_copy(client: Client, meeting: Meeting, vote: MeetingVote) -> None:
    """Raise now if the cluster would refuse the copy, after the vote was annulled (rule 1)."""
    may_enter_again = bool(vote.hands_us) and not meeting.is_attendance_deleted
    if meeting.state == MeetingState.ENDED and not may_enter_again:
        raise MeetingRefused(ActionOutcome.MEETING_ENDED)
    if len(meeting.agenda) >= MAX_MEETING_VOTES:
        raise MeetingRefused(ActionOutcome.MEETING_FULL)
    if election_or_empty(client, hands_name(vote.name)).name:
        raise MeetingRefused(ActionOutcome.NAME_TAKEN)


def _check_time(meeting: Meeting, held_us: int, now_us: int) -> int:
    """Return the time to record, or 0 for now. Raises LocalError if it is outside the meeting."""
    if not held_us:
        if meeting.ended_us:
            text = "the meeting has ended; say with --held when the show of hands was held"
            raise local_error(text, code="hands-time-missing")
        return 0
    last_us = meeting.ended_us or now_us
    has_seconds = held_us % _MINUTE_US != 0
    end_us = held_us if has_seconds else held_us + _MINUTE_US - 1
    if end_us < meeting.began_us or held_us > last_us:
        text = "that time is not during the meeting, or is in the future; check its time zone"
        raise local_error(text, code="hands-time-outside")
    return min(end_us, last_us)


def scale_of(plan: HandsPlan, codes: CodeList | None) -> Scale:
    """Return the scale in which to read typed weights: the meeting's unit, total and largest."""
    unit = WeightUnit(plan.meeting.terms.weight_unit)
    settings = share_settings(codes)
    scale = settings.scale({}) if settings.unit == unit else Scale(unit)
    largest = max(plan.weights.values(), default=0)
    return scale._replace(total=plan.presence.members.weight, largest=largest)


def read_total(text: str, measure: str, scale: Scale, page_mark: str = "") -> int:
    """Return a typed total of one of a plan's `measures`. Raises LocalError."""
    scale = scale if measure == "weights" else Scale()
    return read_share(text, scale, page_mark=page_mark, is_total=True)


def add_up(plan: HandsPlan, named: Iterable[tuple[int, int, str]], others: int | None) -> AddedUp:
    """Return the totals for hands that were recorded person by person. Raises LocalError.

    `named` has the index of the choice, the number and the name of each member or guest. `others`
    is the choice of everybody else who is entitled, and may be None only if nobody is left. After
    the question's choices come the indexes of blank votes and of `plan.not_voting`.
    """
    choices = _named_choices(plan, named)
    for member, holder in plan.holders.items():
        if holder in choices:
            choices.setdefault(member, choices[holder])  # rule 4
    unnamed = len(plan.weights.keys() - choices.keys())
    if unnamed and others is None:  # rule 5
        raise local_error(
            f"members who are not named: {unnamed}; say how they voted with --others CHOICE, or "
            "with --others none that they did not",
            code="hands-others-missing",
            count=unnamed,
        )

    heads = list[int]()
    weights = list[int]()
    for choice in range(plan.not_voting):
        voters = [number for number in plan.weights if choices.get(number, others) == choice]
        heads.append(len(voters))
        weights.append(sum(plan.weights[number] for number in voters))
    hands = Hands(
        heads=tuple(heads) if "heads" in plan.measures else (),
        weights=tuple(weights) if "weights" in plan.measures else (),
    )
    return AddedUp(hands, unnamed)


def _named_choices(plan: HandsPlan, named: Iterable[tuple[int, int, str]]) -> dict[int, int]:
    """Return the choice of each named person, by number. Raises LocalError."""
    may_vote = {*plan.weights, *plan.holders.values()}  # a guest has no vote of their own
    choices = dict[int, int]()
    for choice, number, name in named:
        if number not in may_vote:
            text = f"{quoted(name)} was not entitled to vote; check the attendance"
            raise local_error(text, code="hands-not-entitled", name=name)
        if choices.setdefault(number, choice) != choice:
            text = f"{quoted(name)} is counted for two choices; keep one"
            raise local_error(text, code="hands-twice", name=name)
    return choices


def warn_of_left_out(plan: HandsPlan, hands: Hands) -> list[Message]:
    """Return a warning if typed totals may lack the proxies, whom nobody sees in the hall."""
    voting = plan.presence.voting
    if hands.heads:
        is_short = sum(hands.heads) < voting.voters
    else:
        is_short = sum(hands.weights) < voting.weight
    if not (is_short and plan.holders):
        return []
    count = len(plan.holders)
    text = (
        "the totals leave out some members who were entitled; check that they include the "
        f"proxies ({count}), which count with their holders' hands"
    )
    return [Message(text, code="hands-left-out", count=count)]


def preview_hands(plan: HandsPlan, hands: Hands) -> Publication:
    """Return the result that these totals would give. A tie that the lot would decide stays a tie.

    Raises MeetingRefused and LocalError if they cannot be right.
    """
    _check_totals(plan, hands)
    question = plan.question
    presence = plan.presence
    if question.ties == "lot":
        question = replace(question, ties="none")
    weighted = plan.definition.is_weighted(question)
    voted = hands.voted
    context = Context(
        entitled=presence.voting,
        voted=voted,
        weighted=weighted,
        presence=presence,
        heads=hands.profile(question, by_weight=False) if question.heads_majority else None,
    )
    profile = hands.profile(question, by_weight=weighted)
    return Publication(
        plan.vote.name,
        replace(plan.definition, questions=(question,)),
        (count(question, profile, b"", context),),
        voted.voters,
        electorate=presence.voting,
        voted_weight=voted.weight if hands.weights else None,
    )


def verdict_of(preview: Publication) -> tuple[object, ...]:
    """Return the outcome of a preview without its figures, for comparing."""
    [result] = preview.results
    return result.decision, result.elected, result.runoff


def _check_totals(plan: HandsPlan, hands: Hands) -> None:
    voting = plan.presence.voting
    if problem := hands.why_unfit(plan.definition):
        raise local_error(f"the totals do not fit: {problem}", code="hands-unfit")
    if not any(hands.heads) and not any(hands.weights):
        text = "all totals are 0; enter how many voted for each choice"
        raise local_error(text, code="hands-none")
    if plan.has_changed and hands.exceeds(voting):
        text = (
            "those entitled have fewer votes than that today, and the members or their weights "
            "have changed since that time; if the numbers are right, undo that change first"
        )
        raise MeetingRefused(ActionOutcome.TOO_MANY_HANDS, Message(text, code="hands-too-many-now"))
    total = sum(hands.heads)
    if total > voting.voters:
        because = Message(
            f"that is {total} votes, and only {voting.voters} members were entitled; check the "
            "numbers and the attendance",
            code="hands-too-many",
            total=total,
            most=voting.voters,
        )
        raise MeetingRefused(ActionOutcome.TOO_MANY_HANDS, because)
    if sum(hands.weights) > voting.weight:
        unit = WeightUnit(plan.meeting.terms.weight_unit)
        weight = as_message(sum(hands.weights), unit)
        most = as_message(voting.weight, unit)
        because = Message(
            f"that adds up to {weight}, and those entitled had only {most}; check the numbers and "
            "the attendance",
            code="hands-too-heavy",
            total=weight,
            most=most,
        )
        raise MeetingRefused(ActionOutcome.TOO_MANY_HANDS, because)
    if hands.weights and not plan.is_entered:
        _check_possible(plan, hands)


def _check_possible(plan: HandsPlan, hands: Hands) -> None:
    """Raise LocalError for a total by weight that the entitled members cannot have raised."""
    weights = sorted(plan.weights.values())
    unit = WeightUnit(plan.meeting.terms.weight_unit)
    if plan.has_changed:
        # The chair has added up the weights of that time, so only a total that is too small shows.
        impossible = next((total for total in hands.weights if 0 < total < weights[0]), None)
    else:
        impossible = impossible_total(hands, weights)
    if impossible is None:
        return
    total = as_message(impossible, unit)
    least = as_message(weights[0], unit)
    most = as_message(weights[-1], unit)
    raise local_error(
        f"these hands cannot add up to {total}, since those entitled have from {least} to "
        f"{most} each; give the sum of their {'shares' if unit else 'weights'}, or name them "
        "with --member",
        code="hands-impossible",
        total=total,
        least=least,
        most=most,
    )


def impossible_total(hands: Hands, ascending: Sequence[int]) -> int | None:
    """Return a total that members with these weights plainly cannot have raised, or None.

    Any k members weigh between the k lightest and the k heaviest. A total within those bounds
    passes, since a chair may have rounded it.
    """
    lightest = list(accumulate(ascending, initial=0))
    heaviest = list(accumulate(reversed(ascending), initial=0))
    grand_total = sum(hands.weights)
    if hands.heads:
        head_counts = list(hands.heads)
        all_heads = sum(head_counts)
    else:
        # Heads were not counted. Assume the fewest members who can reach each total.
        head_counts = [bisect_left(heaviest, total) for total in hands.weights]
        all_heads = max(sum(head_counts), bisect_left(heaviest, grand_total))

    to_check = [*zip(head_counts, hands.weights, strict=True), (all_heads, grand_total)]
    for members, total in to_check:
        if members > len(ascending) or not lightest[members] <= total <= heaviest[members]:
            return total
    return None


def enter_hands(  # noqa: PLR0913 - a vote, its totals, what the chair saw, and the officer's files
    client: Client,
    folder: Path,
    meeting: str,
    which: str,
    hands: Hands,
    *,
    held_us: int = 0,
    seen: str | None = None,
    shown: Publication | None = None,
    gettext: Translate = untranslated,
    codes: CodeList | None = None,
    accepts: doubts.Accepts | None = None,
) -> Entered:
    """Enter a show of hands, after annulling its vote if that is open.

    `seen` and `codes` are as in `votes.open_vote`. The outcome must be that of the preview
    `shown`. `accepts` gets any `doubt_about_hands`. Raises MeetingRefused and LocalError.
    """
    follow_members(client, codes, client.get_meeting(meeting))
    follow_meeting(client, folder, meeting)
    plan = plan_hands(client, meeting, which, held_us=held_us)
    vote = plan.vote
    expected = preview_hands(plan, hands)
    if seen not in {None, vote.draft.digest.hex()}:
        raise MeetingRefused(ActionOutcome.DRAFT_CHANGED)
    if shown and verdict_of(shown) != verdict_of(expected):
        text = "the attendance has changed, and with it the outcome; look at it again"
        raise MeetingRefused(ActionOutcome.ATTENDANCE_DIFFERS, Message(text, code="hands-changed"))
    doubts.require_accepted(doubt_about_hands(client, folder, codes, plan), accepts)

    if plan.annuls:
        reason = gettext("Replaced by a show of hands.")
        votes.annul_vote(client, folder, vote.name, reason, is_replaced=True)
    current = client.get_meeting(meeting)
    name = vote.name
    # A vote without ballots is prepared again when it is annulled, and needs no copy.
    latest = votes.find_vote(current, name)
    draft = replace(vote.draft, roll_call=False)
    if latest.state == VoteState.ANNULLED:
        name = votes.add_after(client, current, latest, hands_name(name), draft)
    elif draft != vote.draft:
        require(client.put_vote(meeting, draft, name=name, replaces=vote.draft.digest))

    is_new = False
    if not _is_entered(vote):
        digest = draft.digest
        result = client.enter_hands(meeting, name, hands, held_us=plan.held_us, draft=digest)
        if result.outcome != ActionOutcome.VOTE_OPENED:  # or another officer was faster
            require(result)
            is_new = True

    current = client.get_meeting(meeting)
    vote = votes.find_vote(current, name)
    if not is_new and not _has_totals(client, vote, expected):
        raise _vote_over_error(vote)
    follow_meeting(client, folder, meeting)
    annulled = _replaced_by(current, name)
    return Entered(current, vote, is_new, annulled.name if annulled else "")


def _has_totals(client: Client, vote: MeetingVote, expected: Publication) -> bool:
    """Return whether a vote is a show of hands with exactly the expected totals."""
    if not _is_entered(vote):
        return False
    results = client.wait_results(vote.name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return False
    [actual] = fetch_publication(client, vote.name, results).results
    [wanted] = expected.results
    return (actual.counts, actual.blank, actual.heads) == (
        wanted.counts,
        wanted.blank,
        wanted.heads,
    )
