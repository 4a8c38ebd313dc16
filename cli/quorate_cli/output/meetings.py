"""A meeting, its attendance and its votes, as text and as JSON."""

from collections.abc import Iterator, Sequence

from quorate_cli.output.times import format_iso, format_time
from quorate_client import Meeting, MeetingVote
from quorate_client.validation import from_microseconds
from quorate_counting.definition import ELECTION_CODES, LASTING_CODES, MEMBERS, PUBLIC
from quorate_counting.publishing.rule_wording import describe_quorum
from quorate_counting.rules import Presence
from quorate_counting.shares import WeightUnit
from quorate_office.letters.mailing import LetterElection
from quorate_office.meetings import weighting
from quorate_office.meetings.attendance import Attendee
from quorate_office.roll.directory import Member
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_record.formats.charter import has_tellers

_CODES = {"": "", ELECTION_CODES: "for this meeting only", LASTING_CODES: "lasting"}


def time_json(microseconds: int) -> str | None:
    """Return a time in ISO 8601, or None for 0."""
    return format_iso(from_microseconds(microseconds)) if microseconds else None


def attendance_line(meeting: Meeting) -> str:
    """Return who is there now, and whether they make the quorum."""
    if meeting.is_attendance_deleted:
        return "the attendance and the proxies were deleted with the meeting's votes"
    presence = meeting.presence
    check = meeting.quorum
    line = f"{presence.present.voters} of {presence.members.voters} members present"
    if meeting.terms.max_proxies:
        line += f", {presence.represented.voters} represented"
    if check is None:
        return line
    unit = WeightUnit(meeting.terms.weight_unit)
    needed = list[str]()
    if check.heads:
        needed.append(str(check.heads.needed))
    if check.weight:
        amount = unit.format(check.weight.needed)
        needed.append(f"{amount} shares" if unit else f"a weight of {amount}")
    verdict = "quorate" if check.met else "NOT quorate"
    return f"{line}: {verdict}, {' and '.join(needed)} needed"


def attendance_json(meeting: Meeting) -> dict[str, object]:
    """Return the same as `attendance_line`. `quorate` is None if the meeting has no quorum."""
    is_deleted = meeting.is_attendance_deleted
    check = None if is_deleted else meeting.quorum
    return {
        "presence": _presence_json(meeting.presence),
        "quorate": None if check is None else check.met,
        "attendance_deleted": is_deleted,
    }


def _presence_json(presence: Presence) -> dict[str, object]:
    return {name: count._asdict() for name, count in presence._asdict().items()}


def meeting_lines(meeting: Meeting) -> Iterator[str]:
    """Yield a meeting's rules and its attendance."""
    terms = meeting.terms
    yield f"{meeting.name}: {terms.title} ({meeting.state.name.lower()})"
    facts = {
        "groups": ", ".join(terms.groups),
        "starts": format_time(from_microseconds(terms.starts_us)) if terms.starts_us else "",
        "quorum": _describe_quorum(meeting),
        "votes count": _describe_weighting_rule(meeting),
        "proxies": f"at most {terms.max_proxies} for each holder" if terms.max_proxies else "none",
        "check-in": "by phone or at the door" if terms.self_check_in else "at the door",
        "paper": "allowed" if terms.paper else "",
        "roll call": "in every vote that is not secret" if terms.roll_call else "",
        "codes": _CODES[terms.codes],
        "audience": "members only" if meeting.members_only else "",
        "officers": "see who has voted in secret votes" if terms.officers_see_voters else "",
        "fingerprint": LetterElection.of_meeting(meeting.name, terms).e,
        "attendance": attendance_line(meeting),
    }
    for label, value in facts.items():
        if value:
            yield f"  {label:<12} {value}"


def _describe_quorum(meeting: Meeting) -> str:
    terms = meeting.terms
    if not terms.quorum:
        return "none"
    sentences = describe_quorum(terms.quorum, weight_unit=terms.weight_unit)
    return " ".join(sentences).replace("Quorum: ", "")


def _describe_weighting_rule(meeting: Meeting) -> str:
    rule = weighting.rule_of(meeting)
    if rule is None:
        return "as each vote says" if weighting.has_weights(meeting) else ""
    return "by weight" if rule else "one vote each"


def _manner(vote: MeetingVote) -> str:
    """Return how a vote is taken, or "" for an ordinary vote by phone."""
    if vote.draft.secret:
        return "secret"
    if vote.draft.roll_call:
        return "roll call"
    return "by hands" if vote.hands_us else ""


def vote_state(meeting: Meeting, vote: MeetingVote) -> str:
    """Return a vote's state for a table: `open, secret, 2 on paper`."""
    if not vote.draft.questions:
        return "no vote"
    words = ["waits for paper" if vote.awaits_paper else vote.state.name.lower()]
    if vote.held:
        words.append("held after a restore")
    if vote == meeting.shown:
        words.append("on the screen")
    if manner := _manner(vote):
        words.append(manner)
    if vote.draft.in_advance:
        words.append("in advance")
    if vote.paper_marks:
        words.append(f"{vote.paper_marks} on paper")
    return ", ".join(words)


def vote_traits(meeting: Meeting, vote: MeetingVote) -> str:
    """Return how a vote is held, to append to its name or state: `, secret, by weight`."""
    draft = vote.draft
    traits = [_manner(vote), weighting.describe_weighting(meeting, vote).lower()]
    if draft.in_advance:
        traits.append("in advance")
    is_chosen = draft.rare_weights_choice is not None or has_tellers(meeting.terms.charter)
    if is_chosen and weighting.sorts_by_weight(meeting, draft):
        traits.append("every ballot counts" if draft.count_every_ballot else "rare weights secret")
    return "".join(f", {trait}" for trait in traits if trait)


def meeting_json(meeting: Meeting) -> dict[str, object]:
    """Return a meeting with its votes."""
    terms = meeting.terms
    return {
        "meeting": meeting.name,
        "title": terms.title,
        "state": meeting.state.name,
        "groups": list(terms.groups),
        "quorum": terms.quorum.as_json() if terms.quorum else None,
        "max_proxies": terms.max_proxies,
        "self_check_in": terms.self_check_in,
        "weighted": weighting.rule_of(meeting),
        "codes": terms.codes or LASTING_CODES,
        "audience": MEMBERS if meeting.members_only else PUBLIC,
        "officers_see_voters": terms.officers_see_voters,
        "paper": terms.paper,
        "roll_call": terms.roll_call,
        "weight_unit": terms.weight_unit or None,
        "shown": meeting.shown.name if meeting.shown else None,
        "fingerprint": LetterElection.of_meeting(meeting.name, terms).e or None,
        "starts": time_json(terms.starts_us),
        "began": time_json(meeting.began_us),
        "ended": time_json(meeting.ended_us),
        **attendance_json(meeting),
        "votes": [vote_json(vote) for vote in meeting.votes],
        "agenda": list(agenda_json(meeting).values()),
    }


def agenda_json(meeting: Meeting) -> dict[str, dict[str, object]]:
    """Return every item of the agenda in its order, by name."""
    numbers = vote_numbers(meeting)
    return {
        item.name: {
            "item": item.name,
            "number": numbers[item.name],
            "title": item.draft.title,
            "has_vote": bool(item.draft.questions),
            "election": item.election if item.has_own_election else None,
        }
        for item in meeting.agenda
    }


def vote_json(vote: MeetingVote) -> dict[str, object]:
    """Return a vote, without its result."""
    return {
        "vote": vote.name,
        "title": vote.draft.title,
        "state": vote.state.name,
        "secret": vote.draft.secret,
        "in_advance": vote.draft.in_advance,
        "weighted": bool(weighting.weighting_of(vote.draft)),
        "count_every_ballot": vote.draft.count_every_ballot,
        "questions": [question.as_json() for question in vote.draft.questions],
        "excluded": list(vote.draft.excluded),
        "presence": _presence_json(vote.presence) if vote.presence else None,
        "ballots": vote.ballots,
        "roll_call": vote.draft.roll_call,
        "by_hands": bool(vote.hands_us),
        "takes_paper": vote.takes_paper,
        "paper_marks": vote.paper_marks,
        "paper_ballots": vote.paper_ballots,
        "awaits_paper": vote.awaits_paper,
        "deleted": vote.deleted,
        "opened": time_json(vote.opened_us),
        "closed": time_json(vote.closed_us),
    }


def ballots_of(vote: MeetingVote) -> str:
    """Return `12 of 20`, or nothing for a vote that has not opened or has no number of heads."""
    if vote.has_own_election:  # only that election knows the number of its voters
        return str(vote.ballots)
    if vote.presence is None or (vote.hands_us and not vote.ballots):
        return ""
    return f"{vote.ballots} of {vote.presence.voting.voters}"


def member_json(member: Member) -> dict[str, object]:
    """Return a member. `name` is the login id, and `number` that on the signed roll."""
    return {"name": member.login_id, "display_name": member.display_name, "number": member.number}


def states_of(attendees: Sequence[Attendee]) -> Iterator[str]:
    """Yield `present`, `represented`, `left` or `absent` for each attendee.

    The list must include everybody who is present, since a proxy counts only if its holder is.
    """
    present = {attendee.member.number for attendee in attendees if attendee.present}
    for attendee in attendees:
        if attendee.present:
            yield "present"
        elif attendee.holder and attendee.holder.number in present:
            yield "represented"
        else:
            yield "left" if attendee.stays else "absent"


def attendees_json(attendees: Sequence[Attendee]) -> list[dict[str, object]]:
    """Return members with their stays and the proxies that they have given."""
    states = states_of(attendees)
    return [
        _attendee_json(attendee, state) for attendee, state in zip(attendees, states, strict=True)
    ]


def _attendee_json(attendee: Attendee, state: str) -> dict[str, object]:
    stays = [
        {"arrived": time_json(stay.arrived_us), "left": time_json(stay.left_us)}
        for stay in attendee.stays
    ]
    proxies = [
        {
            "holder": member_json(proxy.holder),
            "given": time_json(proxy.given_us),
            "ended": time_json(proxy.ended_us),
        }
        for proxy in attendee.proxies
    ]
    return {
        **member_json(attendee.member),
        "weight": attendee.member.weight,
        "state": state,
        "stays": stays,
        "proxies": proxies,
    }
