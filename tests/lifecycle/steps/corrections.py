"""Corrections during a vote that has its own electorate, and remarks after a result."""

from collections import Counter

from lifecycle.installation import wait_until
from lifecycle.model import LATECOMERS
from lifecycle.officers.command_line import CommandLine
from support.services.mail_server import text_of


def admit_latecomers(world, choose):
    """Add most of the members whom a running election lacks."""
    for election in world.club.open_outside_meetings:
        for person in world.club.members:
            is_wanted = person.group in election.groups
            if election.is_named:
                is_wanted = choose.about(f"{election.id}/{person.id}").chance("co-opted", 0.1)
            is_missing = is_wanted and person not in election.fixed
            if is_missing and choose.about(f"{election.id}/{person.id}").chance("admitted", 0.7):
                _admit(world, election, person)


def _admit(world, election, person):
    """Try to add a latecomer. A weighted sealed election takes no weight that it lacks."""
    world.log(f"{person} was forgotten in {election}")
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
    occasion = choose.pick("which", club.occasions)
    person = choose.pick("whose", filter(occasion.rights, club.members))
    world.log(f"for {person} in {occasion}")
    allowed = occasion.allows_new_code(person)
    # Where the desk cannot see that this code has voted, it goes on to replace the others.
    is_hidden = not allowed and occasion.is_sealed
    # A member who votes on paper needs no code, so the desk offers no new one.
    is_on_paper = occasion is not club.meeting and person in occasion.marks
    officer = CommandLine(world) if is_hidden or is_on_paper else world.officer
    if world.attempt(officer.replace_code, occasion, person, allowed=allowed):
        if officer.replaces_every_code(occasion):
            club.replace_unused_codes(person)
        else:
            club.replace_code(occasion, person)
    elif person not in occasion.disputed:
        world.log("the ballot is disputed")
        world.officer.dispute(occasion, person)
        occasion.disputed.add(person)


def post_notice(world, choose):
    """Post a notice while somebody has filled in a ballot, which must then be refused."""
    election = choose.pick("which", world.club.open_outside_meetings)
    notice = f"Read <b>{choose.key}</b> & no more."
    world.log(f"a notice on {election}")
    voter = _first_who_can_vote(world, election)
    ballots = voter.fill_in(election, election.answers[0]) if voter else ()
    world.officer.post_notice(election, notice)
    election.notices.append(notice)
    if ballots:
        wait_until(lambda: notice in voter.notices(election), "the voting site has the notice")
        assert not any(cast() for cast in ballots), "a ballot is cast without the notice"
    _tell_voters(world, election, notice)


def add_remarks(world, choose):
    """Try a remark on every election. Only a result that is published and final takes it."""
    for election in world.club.elections:
        remark = f"A <b>winner</b> has declined & resigned ({choose.key})."
        world.log(f"a remark on {election}, which is {election.stage}")
        allowed = election.stage == ("final" if election.is_sealed else "published")
        # The desk does not offer the form at other times.
        officer = world.officer if allowed else CommandLine(world)
        if world.attempt(officer.add_remark, election, remark, allowed=allowed):
            election.remarks.append(remark)


def _first_who_can_vote(world, election):
    """Return the browser of a member who has a link and an uncast ballot, or None."""
    for member in world.club.members:
        if election.uncast(member):
            voter = world.post.voter_in(member, election)
            if voter:
                return voter
    return None


def withdraw_candidate(world, election, name, member):
    """The candidate withdraws while `member` is about to vote for them."""
    voter = world.post.voter_in(member, election)
    [cast] = voter.fill_in(election, name)
    world.officer.withdraw_candidate(election, name)
    election.withdrawn.append(name)
    wait_until(lambda: voter.sees_withdrawal(election), "the voting site has the withdrawal")
    assert not cast(), "a ballot is cast without the withdrawal"
    _tell_voters(world, election, f"{name} has withdrawn")


def _tell_voters(world, election, notice):
    """Mail a correction twice. Every voter must get the first mail, and nobody a second."""
    entitled = [person for person in world.club.people if election.rights(person)]
    reachable = [person for person in entitled if world.post.reaches(person)]
    for expected in (reachable, []):
        world.officer.mail(election, "correction")
        readers = [person for person, mail in world.post.deliver() if notice in text_of(mail)]
        assert Counter(readers) == Counter(expected), f"{readers} hear of the notice"
