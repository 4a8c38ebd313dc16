"""General meetings, with attendance, proxies, guests and votes that are moved on the spot."""

from dataclasses import replace
from datetime import timedelta

from lifecycle.choices import NothingToDoError
from lifecycle.model import GUESTS, MOTION, Election, Meeting, Person
from lifecycle.officers.command_line import CommandLine
from lifecycle.results import check_minutes
from lifecycle.steps.elections import (
    bring_to_result,
    cast_for,
    choose_groups,
    describe,
    draft,
    turn_out,
)
from lifecycle.steps.mail import invite
from lifecycle.steps.write_ins import review

_WAYS = "phones", "roll call", "hands", "hands instead"
"""How a vote that is not secret is taken."""


def _current_meeting(world):
    """Return the meeting in progress, and its members."""
    meeting = world.club.meeting
    if not meeting:
        raise NothingToDoError
    return meeting, list(filter(meeting.rights, world.club.members))


def call_meeting(world, choose):
    """Begin a meeting. One member gives a proxy, one may send a guest, and the others come."""
    club = world.club
    attending = choose_groups(world, choose)
    if club.meeting:
        raise NothingToDoError
    weighted = club.has_weights(attending) and choose.chance("weighted", 0.7)
    meeting = Meeting(f"agm{choose.key:0>5}", attending, weighted)
    meeting.takes_paper = club.has_offline_votes and choose.chance("paper", 0.8)
    weighting = "by weight" if weighted else "one vote each"
    world.log(f"{meeting} for {' and '.join(attending)}, {weighting}")
    world.officer.create_meeting(meeting)
    club.meeting = meeting
    invite(world, choose, meeting)
    _, members = _current_meeting(world)
    members = choose.shuffled("absent", members)
    represented, absent, *arriving = members
    _give_proxy(world, meeting, represented, holder=members[-1])
    _check_in_or_out(world, choose, meeting, arriving, present=True)
    if club.has_offline_votes and choose.chance("a guest", 0.7):
        welcome_guest(world, meeting, absent, f"Gus Guest{choose.key}")
        _check_in_or_out(world, choose, meeting, meeting.guests, present=True)


def welcome_guest(world, meeting, member, name):
    """Give a proxy to somebody who is no member, and hand them their link."""
    guest = Person(
        id=f"{meeting}/{name}",
        name=name,
        email="",
        number=name,  # officers name a guest where they give a member's number
        group=GUESTS,
        weight=0,
        code=next(world.serial),
    )
    world.log(f"{member} gives the guest {name} a proxy")
    world.officer.give_proxy(meeting, member, guest)
    meeting.guests.append(guest)
    meeting.proxies[member] = guest
    world.look_up_guest(meeting, guest)
    world.post.hand_to_guest(guest, meeting, world.officer.show_link(meeting, guest))
    return guest


def _check_in_or_out(world, choose, meeting, people, *, present):
    """Check people in or out, at the door or on their phones."""
    at_door = [person for person in people if choose.about(person.id).chance("at the door", 0.25)]
    if at_door:
        world.officer.check_in(meeting, at_door, present=present)
    for person in people:
        if person not in at_door:
            occasion = meeting if world.club.has_electorates else None
            voter = world.post.voter(person, occasion)
            assert voter.check_in(meeting, present=present), f"{person} cannot check in or out"
        if present:
            meeting.arrive(person)
        else:
            meeting.present.discard(person)


def come_and_go(world, choose):
    """One person arrives, and up to two leave."""
    meeting, members = _current_meeting(world)
    people = choose.shuffled("who", members + meeting.guests)
    outside = [person for person in people if person not in meeting.present]
    inside = [person for person in people if person in meeting.present]
    coming = outside[:1]
    going = inside[: choose.pick("go", range(3))]
    world.log(f"come: {coming}; go: {going}")
    _check_in_or_out(world, choose, meeting, coming, present=True)
    _check_in_or_out(world, choose, meeting, going, present=False)


def _give_proxy(world, meeting, member, holder):
    """Try to enter a proxy. Entering the same one again is allowed."""
    world.log(f"{member} gives {holder} a proxy")
    allowed = meeting.allows_proxy(member, holder) or meeting.proxies.get(member) is holder
    if world.attempt(world.officer.give_proxy, meeting, member, holder, allowed=allowed):
        meeting.proxies[member] = holder


def proxy(world, choose):
    """A member revokes their proxy, or tries to give one."""
    meeting, members = _current_meeting(world)
    givers = [member for member in members if member in meeting.proxies]
    if givers and choose.chance("revoke", 0.25):
        member = choose.pick("whose", givers)
        world.log(f"{member} revokes theirs")
        world.officer.revoke_proxy(meeting, member)
        del meeting.proxies[member]
        return
    member, *others = choose.shuffled("who", members)
    others += meeting.guests
    holders = [person for person in others if person in meeting.proxies.values()]
    holder = holders[0] if holders and choose.chance("popular") else others[0]
    _give_proxy(world, meeting, member, holder)
    if member in meeting.present and choose.chance("leaves", 0.8):
        _check_in_or_out(world, choose, meeting, [member], present=False)


def _finish_vote(world, choose):
    """Bring the meeting's open vote to its result, if there is one."""
    for vote in world.club.open_elections:
        if vote.meeting:
            bring_to_result(world, choose, vote)


def put_to_vote(world, choose):
    """Add a vote to the agenda, and hold it in one of the `_WAYS`."""
    meeting, members = _current_meeting(world)
    _finish_vote(world, choose)
    vote = _draft_vote(world, choose, meeting)
    has_other_ways = world.club.has_offline_votes and not vote.is_sealed
    way = choose.pick("way", _WAYS) if has_other_ways else "phones"
    vote.is_roll_call = way == "roll call"
    excluded = choose.pick("excluded", members) if choose.chance("excludes", 0.25) else None
    vote.fixed = meeting.entitled(excluded)
    exclusion = f", without {excluded}" if excluded else ""
    world.log(describe(vote) + exclusion)
    world.officer.add_vote(vote, excluded)
    look_up_name(world, vote)
    allowed = vote.can_open and (meeting.has_key or not vote.is_sealed)
    if vote.rule and way.startswith("hands"):
        world.log("the chair tries a show of hands")
        hands = dict.fromkeys(vote.choices, 1)
        world.attempt(world.officer.enter_hands, vote, hands, allowed=False)
        way = "phones"
    if way == "hands" and allowed:
        _show_hands(world, choose, vote)
    elif world.attempt(world.officer.open_vote, vote, allowed=allowed):
        if way == "hands instead":
            vote = _hands_instead(world, choose, vote)
        else:
            _hold(world, choose, vote)
    if vote.has_result and choose.chance("once more", 0.2):
        _repeat(world, choose.about("repeat"), vote)


def _draft_vote(world, choose, meeting):
    has_weights = world.club.has_weights(meeting.groups)
    weighted = meeting.weighted
    if has_weights and choose.chance("override", 0.2):
        weighted = not weighted
    kind = choose.pick("kind", ["plain", "secret"])
    ends = world.now + timedelta(days=1)
    return draft(
        world, choose, kind, groups=meeting.groups, weighted=weighted, ends=ends, meeting=meeting
    )


def amend_motion(world, choose):
    """Order roll calls for the whole meeting, adopt an amendment, and put the amended motion."""
    meeting, _ = _current_meeting(world)
    _finish_vote(world, choose)
    command_line = CommandLine(world)
    command_line.order_roll_calls(meeting, is_on=True)
    motion = _draft_motion(world, meeting, f"Spend {choose.key}00 on boats")
    amendment = _draft_motion(world, meeting, f"Cut it to {choose.key}0")
    command_line.add_vote(motion, None)
    look_up_name(world, motion)
    command_line.add_amendment(amendment, motion)
    look_up_name(world, amendment)
    # Neither command has asked for a roll call.
    motion.is_roll_call = True
    amendment.is_roll_call = True

    world.log(f"everybody is for the amendment {amendment}")
    world.officer.open_vote(amendment)
    world.club.elections.append(amendment)
    for person in meeting.present:
        cast_for(world, amendment, person, "Yes")
    bring_to_result(world, choose, amendment)

    motion.amendment = amendment
    motion.moved_as = motion.id
    motion.id = f"Spend {choose.key}0 on boats"
    world.officer.write_amended_wording(motion)
    world.officer.open_vote(motion)
    _hold(world, choose, motion)
    command_line.order_roll_calls(meeting, is_on=False)  # the model's other votes choose singly


def _draft_motion(world, meeting, wording):
    return Election(
        id=wording,
        name="",
        kind="plain",
        choices=MOTION,
        groups=meeting.groups,
        weighted=meeting.weighted,
        counts_every_ballot=False,
        ends=world.now + timedelta(days=1),
        meeting=meeting,
        fixed=meeting.entitled(excluded=None),
        has_electorate=world.club.has_electorates,
        paper_days=1 if meeting.takes_paper else 0,
        style=world.notation.style,
    )


def look_up_name(world, vote):
    """Give a vote the name that it has got on the product's agenda."""
    agenda = world.installation.client.get_meeting(vote.meeting.name).votes
    [vote.name] = [item.name for item in agenda if item.draft.title == vote.id]


def _hands_instead(world, choose, vote):
    """The network fails during a vote. Return the one that has the totals."""
    world.club.elections.append(vote)
    if choose.chance("some have voted", 0.7):
        turn_out(world, choose, vote, 0.4)
    return _show_hands(world, choose, vote)


def _show_hands(world, choose, vote):
    """Enter a show of hands, and return the vote that has it."""
    raised = _raise_hands(choose, vote)
    totals, _ = replace(vote, ballots=raised).count()
    if choose.chance("too many hands", 0.4):
        _enter_one_hand_too_many(world, vote, totals)
    world.log(f"hands in {vote}: {totals}")
    world.in_own_words(choose, "the total", lambda: world.officer.enter_hands(vote, totals))
    if vote.ballots or vote.marks:
        world.log("its ballots are annulled")
    return note_hands(world, vote, raised)


def _raise_hands(choose, vote):
    """Return the choice and the weight of each raised hand, by member. There is at least one."""
    raised = {}
    for member, (_, weight) in vote.fixed.items():
        personal = choose.about(f"hand/{member.id}")
        if personal.chance("raised", 0.8):
            raised[member] = personal.pick("choice", vote.choices), weight
    if raised:
        return raised
    return {member: (vote.choices[0], weight) for member, (_, weight) in vote.fixed.items()}


def _enter_one_hand_too_many(world, vote, totals):
    entitled = sum(vote.counted_weight(weight) for _, weight in vote.fixed.values())
    too_many = dict(totals)
    too_many[vote.choices[0]] += entitled + 1 - sum(totals.values())
    world.log("the chair enters one hand too many")
    world.attempt(world.officer.enter_hands, vote, too_many, allowed=False)


def note_hands(world, vote, raised):
    """Note a show of hands in the model, and return the vote that has it."""
    held = replace(vote, stage="published", ballots=raised, marks={}, announced={})
    held.paper_days = 0
    held.is_by_hands = True
    if vote.ballots or vote.marks:
        # The product annuls a vote that has ballots, and keeps the hands in a copy of it.
        held.name = f"{vote.name}-hands"
        vote.id = f"{vote.id} (annulled)"
        vote.stage = "annulled"
    elif vote in world.club.elections:
        world.club.elections.remove(vote)
    world.club.elections.append(held)
    world.settle()
    return held


def _hold(world, choose, vote):
    """Let members vote on their phones. Without an electorate, the vote may stay open."""
    world.club.elections.append(vote)
    world.settle()
    turn_out(world, choose, vote, 0.4)
    if choose.chance("closed at once") or vote.has_electorate:
        bring_to_result(world, choose.about("close"), vote)


def _repeat(world, choose, vote):
    """Hold a finished vote again, with the same voters."""
    world.officer.repeat_vote(vote)
    name = world.installation.client.get_meeting(vote.meeting.name).current.name
    repeated = replace(
        vote,
        id=f"Repeat: {vote.id}",
        name=name,
        stage="open",
        ballots={},
        announced={},
        marks={},
        uncounted={},
        paper_days=1 if vote.meeting.takes_paper else 0,
        is_by_hands=False,
        is_restored=False,
        is_reviewed=False,
    )
    _hold(world, choose, repeated)


def end_meeting(world, choose):
    """End the meeting, which makes its secret votes final, and check the minutes."""
    meeting, _ = _current_meeting(world)
    _finish_vote(world, choose)
    for vote in world.club.elections:
        if vote.meeting is meeting and vote.awaits_review:
            review(world, vote)
    world.officer.end_meeting(meeting)
    world.club.meeting = None
    world.club.past_meetings.append(meeting)
    votes = [vote for vote in world.club.elections if vote.meeting is meeting and vote.has_result]
    for vote in votes:
        vote.stage = "final" if vote.is_sealed else "published"
    world.settle()
    check_minutes(world, meeting, votes)
