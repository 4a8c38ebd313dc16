"""Invitations and reminders, and mail that is refused."""

from contextlib import suppress

from lifecycle.installation import RefusedError
from lifecycle.steps.corrections import admit_latecomers, post_notice
from lifecycle.steps.sign_in import sign_in_to


def _uninvited(world, occasion):
    entitled = filter(occasion.rights, world.club.members)
    return [each for each in entitled if not world.post.voter(each, occasion)]


def invite(world, choose, occasion):
    """Send invitations, and print letters for the rest. Then everybody entitled has a link."""
    post = world.post
    if world.provider:
        sign_in_to(world, occasion)
    if choose.chance("outage", 0.1):
        world.say("the mail server refuses the sender for a while")
        taken = choose.one("mails before the outage", range(4))
        post.server.script["MAIL", ""] = [None] * taken + ["550 5.7.1 sender blocked"] * 100
        with suppress(RefusedError):
            world.officer.mail(occasion, "invitation")
        post.server.script["MAIL", ""] = []
    world.officer.mail(occasion, "invitation")
    post.deliver()
    missed = _uninvited(world, occasion)
    assert not any(map(post.reaches, missed)), f"no mail invites {missed} to {occasion}"
    if missed:
        post.deliver_letters(occasion, *world.officer.print_letters(occasion))
    missed = _uninvited(world, occasion)
    assert not missed, f"no letter invites {missed} to {occasion}"


def catch_up(world, choose):
    """Invite again after a change of members: where somebody lacks a link, or just in case."""
    if world.club.has_electorates:
        admit_latecomers(world, choose)
    world.post.deliver()
    for each in world.club.occasions:
        if _uninvited(world, each) or choose.chance(f"invite to {each}", 0.4):
            invite(world, choose, each)


def close_mailbox(world, choose):
    person = choose.one("whose", filter(world.post.reaches, world.club.members))
    world.say(f"of {person}")
    world.post.close_mailbox(person.email)


def remind(world, choose):
    election = choose.one(
        "which", [it for it in world.club.open if not it.meeting and not it.is_reminded]
    )
    world.say(f"of {election}")
    world.officer.mail(election, "reminder")
    election.is_reminded = True
    is_hidden = election.is_sealed and not election.officers_see_voters
    is_due = election.rights if is_hidden else election.uncast
    online = (each for each in world.club.people if each not in election.marks)
    due = [each for each in online if is_due(each) and world.post.reaches(each)]
    reminded = [person for person, _ in world.post.deliver()]
    assert sorted(reminded, key=id) == sorted(due, key=id), (
        f"{reminded} are reminded, and not {due}"
    )


def resend(world, choose):
    club = world.club
    post = world.post
    occasion = choose.one("which", club.occasions)
    person = choose.one("who", filter(post.reaches, filter(occasion.rights, club.members)))
    world.say(f"{person} has lost the invitation to {occasion}")
    club.mailed.discard((occasion.name, world.code_of(person, occasion), person.email))
    world.officer.resend(occasion, person)
    readers = [reader for reader, _ in post.deliver()]
    assert readers == [person], f"{readers} get the invitation that {person} asked for"


def fresh_codes(world, choose):
    """Elections with their own codes need none. They get a notice instead."""
    club = world.club
    if club.has_electorates:
        post_notice(world, choose)
        return
    occasion = choose.one("which", club.occasions)
    world.say(f"for {occasion}")
    allowed = not club.freezes and {*club.occasions, *club.open} == {occasion}
    if world.attempt(world.officer.invite_with_fresh_codes, occasion, allowed=allowed):
        for each in filter(occasion.rights, club.members):
            world.issue_code(each)
        catch_up(world, choose)
