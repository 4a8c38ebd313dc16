"""Elections from their announcement to their deletion, and the time between."""

from datetime import timedelta

from lifecycle.choices import NothingToDoError
from lifecycle.installation import until
from lifecycle.model import CANDIDATES, GROUPS, GUESTS, MIN_BALLOTS, MOTION, PAPER_DAYS, Election
from lifecycle.officers.command_line import CommandLine
from lifecycle.results import check_mail
from lifecycle.steps.mail import invite
from lifecycle.steps.paper import count_papers, mark_some

MAX_OPEN = 3
_ENDED = "awaiting", "closed", "published"


def groups(world, choose):
    has_youth = any(each.group == GROUPS[1] for each in world.club.members)
    return GROUPS if has_youth and choose.chance("all groups", 0.6) else GROUPS[:1]


def draft(world, choose, kind, **terms):
    every = kind != "plain" and terms["weighted"] and choose.chance("every ballot", 0.3)
    title = f"vote{choose.key:0>5}"
    choices = choose.one("question", [MOTION, CANDIDATES])
    if world.club.has_electorates:
        sees = kind == "secret" and "meeting" not in terms and choose.chance("sees voters", 0.7)
        terms |= {"has_electorate": True, "officers_see_voters": sees}
    if world.club.has_offline_votes:
        meeting = terms.get("meeting")
        takes_paper = meeting.takes_paper if meeting else choose.chance("paper", 0.8)
        terms["paper_days"] = (1 if meeting else PAPER_DAYS) * takes_paper
    terms["style"] = world.notation.style
    return Election(
        id=title, name=title, kind=kind, choices=choices, counts_every_ballot=every, **terms
    )


def describe(election):
    way = "by weight" if election.weighted else "one vote each"
    way += ", every ballot counts" * election.counts_every_ballot
    way += ", with paper" * bool(election.paper_days) + ", a roll call" * election.is_roll_call
    return f"{election}: {election.kind}, for {' and '.join(election.groups)}, {way}"


def _own(world, *stages):
    """Return the elections outside meetings that are at one of these stages."""
    return [
        it
        for it in world.club.elections
        if it.stage in stages and not it.meeting and not it.is_deleted
    ]


def announce(world, choose):
    club = world.club
    voting = groups(world, choose)
    if len(club.open) >= MAX_OPEN:
        raise NothingToDoError
    kind = (
        "plain"
        if choose.chance("plain", 0.4)
        else "secret"
        if choose.chance("secret", 0.7)
        else "trustees"
    )
    ends = (world.now + timedelta(days=choose.one("days", [7, 30]))).replace(
        hour=20, minute=0, second=0, microsecond=0
    )
    weighted = club.has_weights(voting) and choose.chance("weighted", 0.6)
    election = draft(world, choose, kind, groups=voting, weighted=weighted, ends=ends)
    if election.is_sealed or election.has_electorate:
        election.fixed = {it: (it, it.weight) for it in club.members if it.group in voting}
    world.say(describe(election))
    if world.attempt(world.officer.announce, election, allowed=election.can_open):
        begin_voting(world, choose, election)


def begin_voting(world, choose, election):
    world.club.elections.append(election)
    if election.kind == "secret":
        backup = world.installation.browser.get("/secret/backup", params={"name": election.name})
        world.kept(election, "key").write_bytes(backup.content)
    invite(world, choose, election)
    turn_out(world, choose, election, 0.35)


def turn_out(world, choose, election, share):
    """Let a share of all members try to vote, entitled or not. Some try in two tabs."""
    cast = []
    if election.paper_days and choose.chance("somebody asks for paper", 0.8):
        mark_some(world, choose, election, 0.15)
    for person in [*world.club.people, *(election.meeting.guests if election.meeting else ())]:
        own = choose.about(f"{election.id}/{person.id}")
        voter = world.post.voter_in(person, election)
        if election.has_electorate and own.chance("old link", 0.15):
            _try_another_code(world, election, person)
        if voter is None or not own.chance("votes", share):
            continue
        choice, other, _ = own.shuffled("choice", election.choices)
        due = election.uncast(person)
        ballots = voter.fill_in(election, choice)
        second_tab = voter.fill_in(election, other) if own.chance("twice", 0.15) else []
        counted = sum(each() for each in ballots)
        assert counted == len(due), (
            f"{person} has {len(due)} ballots in {election}, and cast {counted}"
        )
        election.ballots |= {member: (choice, weight) for member, weight in due.items()}
        by_guest = " by a guest" * (person.group == GUESTS)
        cast += [f"{choice} x{weight}{by_guest}" for weight in due.values()]
        if second_tab:
            assert not any(each() for each in second_tab), f"{person} votes twice in {election}"
            assert sum(each() for each in ballots) == counted, (
                "a repeated ballot gets another answer"
            )
    world.say(f"ballots in {election}: {', '.join(sorted(cast)) or 'none'}")


def _try_another_code(world, election, person):
    own = (election.meeting or election).name
    others = [
        it for it in world.post.voters.values() if it.owner == person.id and own not in it.links
    ]
    for voter in others[-1:]:
        ballots = [] if voter.offered() is None else voter.fill_in(election, election.choices[0])
        assert not any(each() for each in ballots), f"another code of {person} votes in {election}"


def vote(world, choose):
    turn_out(world, choose, choose.one("which", world.club.open), 0.5)


def extend(world, choose):
    election = choose.one("which", _own(world, "open") or _own(world, *_ENDED))
    ends = max(election.ends, world.now).replace(
        hour=20, minute=0, second=0, microsecond=0
    ) + timedelta(days=100)
    world.say(f"{election} until {ends:%F}")
    if world.attempt(world.officer.extend, election, ends, allowed=election.stage == "open"):
        election.ends = ends
        if election.has_electorate:
            world.officer.mail(election, "extension")
            told = [person for person, _ in world.post.deliver()]
            online = (it for it in world.club.people if it not in election.marks)
            due = filter(world.post.reaches, filter(election.rights, online))
            assert sorted(told, key=id) == sorted(due, key=id), f"{told} hear of more time"


def close(world, choose):
    _close(world, choose, choose.one("which", _own(world, "open")))


def _close(world, choose, election):
    """Close an election, while somebody still has a ballot on their screen."""
    turn_out(world, choose, election, 1 if choose.chance("everybody", 0.2) else 0.25)
    late = [it for it in world.club.members if election.uncast(it)][:1]
    ballots = [
        each
        for it in late
        for each in world.post.voter_in(it, election).fill_in(election, election.choices[0])
    ]
    if not election.meeting:
        world.officer.close(election)
    elif len(election.ballots) < MIN_BALLOTS:  # the desk may object, and a script is only warned
        CommandLine(world).close_vote(election)
    else:
        world.officer.close_vote(election)
    election.end_voting(world.now)
    if election.meeting and election.stage == "closed":
        election.stage = "published"
    assert not any(each() for each in ballots), f"{election} takes a ballot after its end"
    world.settle()


def uncounted(world):
    return [it for it in world.club.elections if it.stage in {"open", "awaiting", "closed"}]


def count(world, choose):
    election = choose.one("which", uncounted(world))
    bring_to_result(world, choose, election)
    if not election.meeting and choose.chance("mail the result", 0.4):
        world.officer.mail(election, "results")
        check_mail(world, election, world.post.deliver())


def bring_to_result(world, choose, election):
    if election.stage == "open":
        _close(world, choose, election)
    if election.stage == "awaiting" and election.marks and not election.meeting:
        _perhaps_miss_deadline(world, choose, election)
    if election.stage == "awaiting":
        count_papers(world, choose, election)
        if not (election.meeting and election.is_sealed):  # the desk opens that by itself
            world.settle()
    if election.stage == "closed":
        if election.meeting:
            world.officer.close_vote(election)
        elif election.kind == "secret":
            world.officer.open_ballots(election)
        else:
            if any(election.count()[0].values()) or election.void:
                world.officer.carry_to_trustees(election)
            until(lambda: world.sealed_stage(election) == "COUNTED", f"{election} is counted")
            world.officer.publish(election)
        election.stage = "published"
        world.settle()
    world.say(
        f"{election} should be {' or '.join(sorted(election.outcomes()))}, by {election.count()}"
    )


def _perhaps_miss_deadline(world, choose, election):
    if choose.chance(f"tellers forget {election}", 0.2) and _days_left(world) > PAPER_DAYS:
        world.say(f"nobody counts the {len(election.marks)} envelopes of {election}")
        _wait(world, choose, PAPER_DAYS + 1)


def confirm(world, choose):
    sealed = [each for each in _own(world, *_ENDED) if each.is_sealed]
    election = choose.one("which", sealed)
    world.say(f"{election}")
    if world.attempt(world.officer.confirm, election, allowed=election.stage == "published"):
        election.stage = "final"


def annul(world, choose):
    election = choose.one("which", _own(world, "open", "awaiting", "closed", "final"))
    world.say(f"{election}")
    if world.attempt(world.officer.annul, election, allowed=election.stage != "final"):
        election.stage = "annulled"
        if not (election.ballots or election.marks or election.is_sealed):
            world.club.elections.remove(election)


def delete(world, choose):
    club = world.club
    kept = [each for each in club.elections if not each.is_deleted]
    finished = [
        each for each in kept if club.allows_deletion(each) and choose.chance("careful", 0.8)
    ]
    election = choose.one("which", finished or kept)
    world.say(f"{election}")
    if world.attempt(world.officer.delete, election, allowed=club.allows_deletion(election)):
        election.is_deleted = True


def _days_left(world):
    return (world.last_day - world.now).days


def pass_time(world, choose):
    possible = [each for each in (10, 90, 360, 365) if each <= _days_left(world)]
    _wait(world, choose, choose.one("days", possible))


def _wait(world, choose, days):
    world.say(f"{days} days")
    world.clock.shift(timedelta(days=days))
    world.club.pass_time(world.now)
    until(world.installation.is_ready, "the node trusts its clock")
    world.settle()
    for each in world.club.elections:
        if each.meeting and each.stage == "closed":
            bring_to_result(world, choose, each)
