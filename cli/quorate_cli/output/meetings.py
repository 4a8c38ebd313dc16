"""A meeting, its attendance and its votes, as text and as JSON."""

from collections.abc import Iterator, Sequence

from quorate_cli.output.times import format_iso, format_time
from quorate_client import Meeting, MeetingVote
from quorate_client.validation import from_microseconds
from quorate_counting.definition import ELECTION_CODES, LASTING_CODES, MEMBERS, PUBLIC
from quorate_counting.publishing.rule_wording import describe_quorum
from quorate_counting.rules import Presence
from quorate_counting.shares import WeightUnit
from quorate_office.agenda_numbers import vote_numbers
from quorate_office.letters.mailing import LetterElection
from quorate_office.meetings import weighting
from quorate_office.meetings.attendance import Attendee
from quorate_office.roll.members import Member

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
    weight = "{} shares" if unit else "a weight of {}"
    needed = [
        *([str(check.heads.needed)] if check.heads else []),
        *([weight.format(unit.format(check.weight.needed))] if check.weight else []),
    ]
    return f"{line}: {'quorate' if check.met else 'NOT quorate'}, {' and '.join(needed)} needed"


def attendance_json(meeting: Meeting) -> dict[str, object]:
    """Return the same as `attendance_line`. `quorate` is None if the meeting has no quorum."""
    is_deleted = meeting.is_attendance_deleted
    check = None if is_deleted else meeting.quorum
    return {
        "presence": _presence_json(meeting.presence),
        "quorate": check and check.met,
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
        "quorum": " ".join(describe_quorum(terms.quorum, weight_unit=terms.weight_unit)).replace(
            "Quorum: ", ""
        )
        if terms.quorum
        else "none",
        "votes count": _rule(meeting),
        "proxies": f"at most {terms.max_proxies} for each holder" if terms.max_proxies else "none",
        "check-in": "by phone or at the door" if terms.self_check_in else "at the door",
        "paper": "allowed" * terms.paper,
        "codes": _CODES[terms.codes],
        "audience": "members only" * meeting.members_only,
        "officers": "see who has voted in secret votes" * terms.officers_see_voters,
        "fingerprint": LetterElection.of_meeting(meeting.name, terms).e,
        "attendance": attendance_line(meeting),
    }
    yield from (f"  {label:<12} {value}" for label, value in facts.items() if value)


def _rule(meeting: Meeting) -> str:
    unstated = "as each vote says" if weighting.has_weights(meeting) else ""
    return {True: "by weight", False: "one vote each", None: unstated}[weighting.rule_of(meeting)]


def _manner(vote: MeetingVote) -> str:
    draft = vote.draft
    return (
        "secret" * draft.secret or "roll call" * draft.roll_call or "by hands" * bool(vote.hands_us)
    )


def vote_state(meeting: Meeting, vote: MeetingVote) -> str:
    """Return a vote's state for a table: `open, secret, 2 on paper`."""
    if not vote.draft.questions:
        return "no vote"
    words = (
        "waits for paper" if vote.awaits_paper else vote.state.name.lower(),
        "on the screen" * (vote == meeting.shown),
        _manner(vote),
        f"{vote.paper_marks} on paper" * bool(vote.paper_marks),
    )
    return ", ".join(filter(None, words))


def vote_traits(meeting: Meeting, vote: MeetingVote) -> str:
    """Return how a vote is held, to append to its name or state: `, secret, by weight`."""
    draft = vote.draft
    traits = [_manner(vote), weighting.describe_weighting(meeting, vote).lower()]
    if weighting.sorts_by_weight(meeting, draft):
        traits.append("every ballot counts" if draft.count_every_ballot else "rare weights secret")
    return "".join(f", {each}" for each in traits if each)


def meeting_json(meeting: Meeting) -> dict[str, object]:
    """Return a meeting with its votes."""
    terms = meeting.terms
    return {
        "meeting": meeting.name,
        "title": terms.title,
        "state": meeting.state.name,
        "groups": list(terms.groups),
        "quorum": terms.quorum and terms.quorum.as_json(),
        "max_proxies": terms.max_proxies,
        "self_check_in": terms.self_check_in,
        "weighted": weighting.rule_of(meeting),
        "codes": terms.codes or LASTING_CODES,
        "audience": MEMBERS if meeting.members_only else PUBLIC,
        "officers_see_voters": terms.officers_see_voters,
        "paper": terms.paper,
        "weight_unit": terms.weight_unit or None,
        "shown": meeting.shown and meeting.shown.name,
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
        each.name: {
            "item": each.name,
            "number": numbers[each.name],
            "title": each.draft.title,
            "has_vote": bool(each.draft.questions),
        }
        for each in meeting.agenda
    }


def vote_json(vote: MeetingVote) -> dict[str, object]:
    """Return a vote, without its result."""
    return {
        "vote": vote.name,
        "title": vote.draft.title,
        "state": vote.state.name,
        "secret": vote.draft.secret,
        "weighted": bool(weighting.weighting_of(vote.draft)),
        "count_every_ballot": vote.draft.count_every_ballot,
        "questions": [question.as_json() for question in vote.draft.questions],
        "excluded": list(vote.draft.excluded),
        "presence": vote.presence and _presence_json(vote.presence),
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
    if vote.presence is None or (vote.hands_us and not vote.ballots):
        return ""
    return f"{vote.ballots} of {vote.presence.voting.voters}"


def member_json(member: Member) -> dict[str, object]:
    """Return a member. `name` is the login id, and `number` that on the signed roll."""
    return {"name": member.login_id, "display_name": member.display_name, "number": member.number}


def states_of(attendees: Sequence[Attendee]) -> Iterator[str]:
    """Yield `present`, `represented`, `left` or `absent` for each. All present must be listed."""
    present = {each.member.number for each in attendees if each.present}
    for each in attendees:
        if each.present:
            yield "present"
        elif each.holder and each.holder.number in present:
            yield "represented"
        else:
            yield "left" if each.stays else "absent"


def attendees_json(attendees: Sequence[Attendee]) -> list[dict[str, object]]:
    """Return members with their stays and the proxies that they have given."""
    return [
        {
            **member_json(each.member),
            "weight": each.member.weight,
            "state": state,
            "stays": [
                {"arrived": time_json(stay.arrived_us), "left": time_json(stay.left_us)}
                for stay in each.stays
            ],
            "proxies": [
                {
                    "holder": member_json(proxy.holder),
                    "given": time_json(proxy.given_us),
                    "ended": time_json(proxy.ended_us),
                }
                for proxy in each.proxies
            ],
        }
        for each, state in zip(attendees, states_of(attendees), strict=True)
    ]
