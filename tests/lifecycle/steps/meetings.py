"""General meetings, with attendance, proxies and votes that are moved on the spot."""

from dataclasses import replace
from datetime import timedelta

from lifecycle.choices import NothingToDoError
from lifecycle.model import Meeting
from lifecycle.results import check_minutes
from lifecycle.steps.elections import bring_to_result, describe, draft, groups, turn_out
from lifecycle.steps.mail import invite


def _meeting(world):
    """Return the meeting in progress, and its members."""
    if not (meeting := world.club.meeting):
        raise NothingToDoError
    return meeting, list(filter(meeting.rights, world.club.members))


def call_meeting(world, choose):
    club, attending = world.club, groups(world, choose)
    if club.meeting:
        raise NothingToDoError
    weighted = club.has_weights(attending) and choose.chance("weighted", 0.7)
    meeting = Meeting(f"agm{choose.key:0>5}", attending, weighted)
    world.say(
        f"{meeting} for {' and '.join(attending)}, {'by weight' if weighted else 'one vote each'}"
    )
    world.officer.create_meeting(meeting)
    club.meeting = meeting
    invite(world, choose, meeting)
    order = choose.shuffled("absent", _meeting(world)[1])
    _give_proxy(world, meeting, order[0], order[-1])
    _move(world, choose, meeting, order[2:], present=True)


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
    order = choose.shuffled("who", members)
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
    kind, ends = choose.one("kind", ["plain", "secret"]), world.now + timedelta(days=1)
    vote = draft(
        world, choose, kind, groups=meeting.groups, weighted=weighted, ends=ends, meeting=meeting
    )
    vote.counts_every_ballot &= has_weights
    excluded = choose.one("excluded", members) if choose.chance("excludes", 0.25) else None
    vote.fixed = meeting.entitled(excluded)
    world.say(describe(vote) + f", without {excluded}" * bool(excluded))
    world.officer.add_vote(vote, excluded)
    agenda = world.installation.client.get_meeting(meeting.name).votes
    [vote.name] = [each.name for each in agenda if each.draft.title == vote.id]
    allowed = vote.can_open and (meeting.has_key or not vote.is_sealed)
    if world.attempt(world.officer.open_vote, vote, allowed=allowed):
        _hold(world, choose, vote)
        if vote.has_result and choose.chance("once more", 0.2):
            _repeat(world, choose.about("repeat"), vote)


def _hold(world, choose, vote):
    world.club.elections.append(vote)
    world.settle()
    turn_out(world, choose, vote, 0.4)
    if choose.chance("closed at once") or vote.has_electorate:
        bring_to_result(world, choose.about("close"), vote)


def _repeat(world, choose, vote):
    world.officer.repeat_vote(vote)
    name = world.installation.client.get_meeting(vote.meeting.name).current.name
    again = replace(
        vote, id=f"Repeat: {vote.id}", name=name, stage="open", ballots={}, announced={}
    )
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
