"""Cures for mistakes, in stories whose elections and meetings have their own electorates."""

from lifecycle.installation import until
from lifecycle.model import LATECOMERS
from lifecycle.officers.command_line import CommandLine
from support.services.mail_server import text_of


def admit_latecomers(world, choose):
    """Add most of the members whom a running election lacks."""
    for election in (each for each in world.club.open if not each.meeting):
        for person in world.club.members:
            is_missing = person.group in election.groups and person not in election.fixed
            if is_missing and choose.about(f"{election.id}/{person.id}").chance("admitted", 0.7):
                _admit(world, election, person)


def _admit(world, election, person):
    world.say(f"{person} was forgotten in {election}")
    world.invariants.check_members()  # the officer looks them up
    weights = {weight for _, weight in election.fixed.values()}
    is_rare = election.is_sealed and election.weighted and person.weight not in weights
    allowed = election.added < LATECOMERS and not is_rare
    if world.attempt(world.officer.admit, election, person, allowed=allowed):
        election.fixed[person] = person, person.weight
        election.added += 1


def replace_code(world, choose):
    """A code has gone to the wrong person. If it has voted, the member disputes that ballot."""
    club = world.club
    occasion = choose.one("which", club.occasions)
    person = choose.one("whose", filter(occasion.rights, club.members))
    world.say(f"for {person} in {occasion}")
    allowed = occasion.allows_new_code(person)
    # Where the desk cannot see that this code has voted, it goes on to replace the others.
    officer = world.officer if allowed or not occasion.is_sealed else CommandLine(world)
    if world.attempt(officer.replace_code, occasion, person, allowed=allowed):
        if officer.replaces_every_code(occasion):
            club.replace_unused_codes(person)
        else:
            club.replace_code(occasion, person)
    elif person not in occasion.disputed:
        world.say("the ballot is disputed")
        world.officer.dispute(occasion, person)
        occasion.disputed.add(person)


def post_notice(world, choose):
    election = choose.one("which", [each for each in world.club.open if not each.meeting])
    notice = f"Read <b>{choose.key}</b> & no more."
    world.say(f"a notice on {election}")
    voters = (world.post.voter_in(it, election) for it in world.club.members if election.uncast(it))
    voter = next(filter(None, voters), None)
    ballots = voter.fill_in(election, election.choices[0]) if voter else ()
    world.officer.post_notice(election, notice)
    election.notices.append(notice)
    if ballots:
        until(lambda: notice in voter.notices(election), "the voting site has the notice")
        assert not any(cast() for cast in ballots), "a ballot is cast without the notice"
    _tell_voters(world, election, notice)


def withdraw_candidate(world, election, name, member):
    """The candidate withdraws while `member` is about to vote for them."""
    voter = world.post.voter_in(member, election)
    [cast] = voter.fill_in(election, name)
    world.officer.withdraw_candidate(election, name)
    election.withdrawn.append(name)
    until(lambda: voter.sees_withdrawal(election), "the voting site has the withdrawal")
    assert not cast(), "a ballot is cast without the withdrawal"
    _tell_voters(world, election, f"{name} has withdrawn")


def _tell_voters(world, election, notice):
    due = [*filter(world.post.reaches, filter(election.rights, world.club.people))]
    for readers in (due, []):
        world.officer.mail(election, "correction")
        told = [person for person, mail in world.post.deliver() if notice in text_of(mail)]
        assert sorted(told, key=id) == sorted(readers, key=id), f"{told} hear of the notice"
