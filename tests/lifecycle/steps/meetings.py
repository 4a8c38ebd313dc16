"""General meetings, with attendance, proxies, guests and votes that are moved on the spot."""

from dataclasses import replace
from datetime import timedelta

from lifecycle.choices import NothingToDoError
from lifecycle.model import GUESTS, Meeting, Person
from lifecycle.results import check_minutes
from lifecycle.steps.elections import bring_to_result, describe, draft, groups, turn_out
from lifecycle.steps.mail import invite

_WAYS = "phones", "roll call", "hands", "hands instead"
"""How a vote that is not secret is taken."""


def _meeting(world):
    """Return the meeting in progress, and its members."""
    if not (meeting := world.club.meeting):
        raise NothingToDoError
    return meeting, list(filter(meeting.rights, world.club.members))


def call_meeting(world, choose):
    club = world.club
    attending = groups(world, choose)
    if club.meeting:
        raise NothingToDoError
    weighted = club.has_weights(attending) and choose.chance("weighted", 0.7)
    meeting = Meeting(f"agm{choose.key:0>5}", attending, weighted)
    meeting.takes_paper = club.has_offline_votes and choose.chance("paper", 0.8)
    world.say(
        f"{meeting} for {' and '.join(attending)}, {'by weight' if weighted else 'one vote each'}"
    )
    world.officer.create_meeting(meeting)
    club.meeting = meeting
    invite(world, choose, meeting)
    order = choose.shuffled("absent", _meeting(world)[1])
    _give_proxy(world, meeting, order[0], order[-1])
    _move(world, choose, meeting, order[2:], present=True)
    if club.has_offline_votes and choose.chance("a guest", 0.7):
        welcome_guest(world, meeting, order[1], f"Gus Guest{choose.key}")
        _move(world, choose, meeting, meeting.guests, present=True)


def welcome_guest(world, meeting, member, name):
    """Give a proxy to somebody who is no member, and hand them their link."""
    guest = Person(f"{meeting}/{name}", name, "", name, GUESTS, 0, next(world.serial))
    world.say(f"{member} gives the guest {name} a proxy")
    world.officer.give_proxy(meeting, member, guest)
    meeting.guests.append(guest)
    meeting.proxies[member] = guest
    world.look_up_guest(meeting, guest)
    world.post.hand_to_guest(guest, meeting, world.officer.show_link(meeting, guest))
    return guest


def _move(world, choose, meeting, people, *, present):
    """Check people in or out, at the door or on their phones."""
    at_door = [each for each in people if choose.about(each.id).chance("at the door", 0.25)]
    if at_door:
        world.officer.check_in(meeting, at_door, present=present)
    for each in people:
        if each not in at_door:
            assert world.post.voter(each, meeting if world.club.has_electorates else None).check_in(
                meeting, present=present
            ), f"{each} cannot check in or out"
        (meeting.arrive if present else meeting.present.discard)(each)


def come_and_go(world, choose):
    meeting, members = _meeting(world)
    order = choose.shuffled("who", members + meeting.guests)
    coming = [each for each in order if each not in meeting.present][:1]
    going = [each for each in order if each in meeting.present][: choose.one("go", range(3))]
    world.say(f"come: {coming}; go: {going}")
    _move(world, choose, meeting, coming, present=True)
    _move(world, choose, meeting, going, present=False)


def _give_proxy(world, meeting, member, holder):
    world.say(f"{member} gives {holder} a proxy")
    allowed = meeting.allows_proxy(member, holder) or meeting.proxies.get(member) is holder
    if world.attempt(world.officer.give_proxy, meeting, member, holder, allowed=allowed):
        meeting.proxies[member] = holder


def proxy(world, choose):
    meeting, members = _meeting(world)
    givers = [each for each in members if each in meeting.proxies]
    if givers and choose.chance("revoke", 0.25):
        member = choose.one("whose", givers)
        world.say(f"{member} revokes theirs")
        world.officer.revoke_proxy(meeting, member)
        del meeting.proxies[member]
        return
    member, *others = choose.shuffled("who", members)
    others += meeting.guests
    holders = [it for it in others if it in meeting.proxies.values() and choose.chance("popular")]
    _give_proxy(world, meeting, member, (holders or others)[0])
    if member in meeting.present and choose.chance("leaves", 0.8):
        _move(world, choose, meeting, [member], present=False)


def _finish_vote(world, choose):
    for each in world.club.open:
        if each.meeting:
            bring_to_result(world, choose, each)


def put_to_vote(world, choose):
    meeting, members = _meeting(world)
    _finish_vote(world, choose)
    has_weights = world.club.has_weights(meeting.groups)
    weighted = meeting.weighted != (has_weights and choose.chance("override", 0.2))
    kind = choose.one("kind", ["plain", "secret"])
    ends = world.now + timedelta(days=1)
    vote = draft(
        world, choose, kind, groups=meeting.groups, weighted=weighted, ends=ends, meeting=meeting
    )
    vote.counts_every_ballot &= has_weights
    is_open = world.club.has_offline_votes and not vote.is_sealed
    way = choose.one("way", _WAYS) if is_open else "phones"
    vote.is_roll_call = way == "roll call"
    excluded = choose.one("excluded", members) if choose.chance("excludes", 0.25) else None
    vote.fixed = meeting.entitled(excluded)
    world.say(describe(vote) + f", without {excluded}" * bool(excluded))
    world.officer.add_vote(vote, excluded)
    agenda = world.installation.client.get_meeting(meeting.name).votes
    [vote.name] = [each.name for each in agenda if each.draft.title == vote.id]
    allowed = vote.can_open and (meeting.has_key or not vote.is_sealed)
    if way == "hands" and allowed:
        _show_hands(world, choose, vote)
    elif world.attempt(world.officer.open_vote, vote, allowed=allowed):
        if way == "hands instead":
            vote = _hands_instead(world, choose, vote)
        else:
            _hold(world, choose, vote)
    if vote.has_result and choose.chance("once more", 0.2):
        _repeat(world, choose.about("repeat"), vote)


def _hands_instead(world, choose, vote):
    """The network fails during a vote. Return the one that has the totals."""
    world.club.elections.append(vote)
    if choose.chance("some have voted", 0.7):
        turn_out(world, choose, vote, 0.4)
    return _show_hands(world, choose, vote)


def _show_hands(world, choose, vote):
    raised = {
        of: (own.one("choice", vote.choices), weight)
        for of, (_, weight) in vote.fixed.items()
        if (own := choose.about(f"hand/{of.id}")).chance("raised", 0.8)
    } or {of: (vote.choices[0], weight) for of, (_, weight) in vote.fixed.items()}
    totals, _ = replace(vote, ballots=raised).count()
    if choose.chance("too many hands", 0.4):
        entitled = sum(weight if vote.weighted else 1 for _, weight in vote.fixed.values())
        first = vote.choices[0]
        excess = entitled + 1 - sum(totals.values())
        world.say("the chair enters one hand too many")
        too_many = totals | {first: totals[first] + excess}
        world.attempt(world.officer.enter_hands, vote, too_many, allowed=False)
    world.say(f"hands in {vote}: {totals}")
    world.in_own_words(choose, "the total", lambda: world.officer.enter_hands(vote, totals))
    if vote.ballots or vote.marks:
        world.say("its ballots are annulled")
    return note_hands(world, vote, raised)


def note_hands(world, vote, raised):
    """Note a show of hands in the model, and return the vote that has it."""
    held = replace(vote, stage="published", ballots=raised, marks={}, announced={})
    held.paper_days = 0
    held.is_by_hands = True
    if vote.ballots or vote.marks:
        held.name, vote.id, vote.stage = f"{vote.name}-hands", f"{vote.id} (annulled)", "annulled"
    elif vote in world.club.elections:
        world.club.elections.remove(vote)
    world.club.elections.append(held)
    world.settle()
    return held


def _hold(world, choose, vote):
    world.club.elections.append(vote)
    world.settle()
    turn_out(world, choose, vote, 0.4)
    if choose.chance("closed at once") or vote.has_electorate:
        bring_to_result(world, choose.about("close"), vote)


def _repeat(world, choose, vote):
    world.officer.repeat_vote(vote)
    name = world.installation.client.get_meeting(vote.meeting.name).current.name
    anew = {"ballots": {}, "announced": {}, "marks": {}, "uncounted": {}, "is_by_hands": False}
    anew |= {"paper_days": int(vote.meeting.takes_paper), "is_restored": False}
    again = replace(vote, id=f"Repeat: {vote.id}", name=name, stage="open", **anew)
    _hold(world, choose, again)


def end_meeting(world, choose):
    meeting, _ = _meeting(world)
    _finish_vote(world, choose)
    world.officer.end_meeting(meeting)
    world.club.meeting = None
    world.club.past_meetings.append(meeting)
    votes = [each for each in world.club.elections if each.meeting is meeting and each.has_result]
    for each in votes:
        each.stage = "final" if each.is_sealed else "published"
    world.settle()
    check_minutes(world, meeting, votes)
