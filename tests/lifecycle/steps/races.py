"""Two officers do different things at once. The outcome must be that of one after the other."""

from copy import copy
from datetime import timedelta
from functools import partial

from lifecycle.model import GROUPS
from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk
from lifecycle.steps import elections, members
from lifecycle.steps.mail import catch_up


class _RacingDesk(Desk):
    def _show(self, response):
        """A member may be removed between a change and the page that reports it."""
        is_gone = response.status_code == 404 and "done" in response.url.params
        return response if is_gone else super()._show(response)


def two_officers(world, choose):
    club = world.club
    may_remove = len(club.members) > members.MIN_MEMBERS and not club.freezes
    if may_remove and len(club.open) < elections.MAX_OPEN and choose.chance("announces", 0.3):
        _announce_and_remove(world, choose)
    else:
        _change_members(world, choose, may_remove=may_remove)
    catch_up(world, choose)


def _race(world, choose, *actions):
    """Give each of two actions an officer, and return their refusals."""
    order = slice(None, None, choose.one("who does which", [1, -1]))
    officers = CommandLine(world), _RacingDesk(world)
    return list(world.race(*map(partial, actions[order], officers))[order])


def _announce_and_remove(world, choose):
    """Either the member goes before the announcement, or they may vote."""
    club = world.club
    person = members.somebody(world, choose)
    ends = (world.now + timedelta(days=7)).replace(hour=20, minute=0, second=0, microsecond=0)
    election = elections.draft(
        world, choose, "secret", groups=GROUPS[:1], weighted=False, ends=ends
    )
    world.say(f"{elections.describe(election)}, while {person} is removed")
    unannounced, stays = _race(
        world, choose, lambda it: it.announce(election), lambda it: it.remove(person)
    )
    assert not (unannounced and stays), f"both officers are refused: {unannounced}"
    if not stays:
        club.remove(person)
    if not unannounced:
        election.fixed = {it: (it, it.weight) for it in club.members if it.group in election.groups}
        if election.has_electorate and world.entry_in(election, person):
            election.fixed[person] = person, person.weight
        elections.begin_voting(world, choose, election)


def _change_members(world, choose, *, may_remove):
    """Only a member's removal may stand in the way of the other officer."""
    club = world.club
    people = list(world.club.people)
    one = members.somebody(world, choose)
    other = one if choose.chance("the same member", 0.7) else choose.one("other", club.members)
    may_recode = club.has_codes_left(one, other) and all(map(club.allows_new_code, (one, other)))
    kinds = ["add", *["new code"] * may_recode]
    endings = ["remove", *["erase"] * club.allows_erasure(other)] * may_remove
    first = choose.one("first", [*kinds, "edit"])
    second = choose.one("second", kinds + endings)
    actions, notes = zip(
        _errand(world, choose.about(1), first, one, people),
        _errand(world, choose.about(2), second, other, people),
        strict=True,
    )
    outcomes = list(zip(notes, _race(world, choose, *actions), strict=True))
    if one is other and first != "add" and second in endings and outcomes[0][1]:
        del outcomes[0]
    for note, refusal in outcomes:
        assert not refusal, f"one officer is refused because of the other: {refusal}"
        note()


def _errand(world, choose, kind, person, people):
    """Return an action for either officer, and the function that notes its effect in the model."""
    club = world.club
    match kind:
        case "add":
            new = members.newcomer(choose, [], [], [each.weight for each in club.members])
            new.name = members.new_name(choose, people)
            new.number = choose.one("number", members.free_numbers(people))
            people.append(new)
            world.say(f"{new.line} joins")
            return lambda it: it.add(new, is_namesake=False), lambda: members.admit(world, new)
        case "edit":
            edited = copy(person)
            edited.email = members.new_address(choose)
            world.say(f"{person} moves to {edited.email}")
            return (
                lambda it: it.edit(person, edited, replace_code=False),
                lambda: members.correct(world, person, edited),
            )
        case "new code":
            world.say(f"{person} gets a new code")
            return lambda it: it.new_code(person), lambda: members.recode(world, person)
        case _:
            world.say(f"{kind} {person}")

            def note():
                club.remove(person)
                person.is_erased = kind == "erase"

            return lambda it: getattr(it, kind)(person), note
