"""Two officers do different things at once. The outcome must be that of one after the other."""

from collections.abc import Callable
from copy import copy
from datetime import timedelta
from functools import partial
from typing import NamedTuple

from lifecycle.model import personal_ballots
from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk
from lifecycle.steps import elections, members
from lifecycle.steps.mail import catch_up


class _Errand(NamedTuple):
    """One officer's part in a race. `act` takes the officer, and `note` updates the model."""

    act: Callable
    note: Callable


class _RacingDesk(Desk):
    def _show(self, response):
        """A member may be removed between a change and the page that reports it."""
        is_gone = response.status_code == 404 and "done" in response.url.params
        return response if is_gone else super()._show(response)


def two_officers(world, choose):
    """Race an announcement against a removal, or two changes to members."""
    club = world.club
    may_remove = len(club.members) > members.MIN_MEMBERS and not club.freezing_elections
    if (
        may_remove
        and len(club.open_elections) < elections.MAX_OPEN
        and choose.chance("announces", 0.3)
    ):
        _announce_and_remove(world, choose)
    else:
        _change_members(world, choose, may_remove=may_remove)
    catch_up(world, choose)


def _race(world, choose, first, second):
    """Give each of two actions an officer. Return the refusal of each action, or None."""
    command_line = CommandLine(world)
    desk = _RacingDesk(world)
    if choose.pick("who does which", [1, -1]) == 1:
        return world.race(partial(first, command_line), partial(second, desk))
    second_refusal, first_refusal = world.race(partial(second, command_line), partial(first, desk))
    return first_refusal, second_refusal


def _announce_and_remove(world, choose):
    """Either the member goes before the announcement, or they may vote."""
    club = world.club
    person = members.choose_member(world, choose)
    ends = elections.evening_of(world.now + timedelta(days=7))
    election = elections.draft(
        world, choose, "secret", groups=("members",), weighted=False, ends=ends
    )
    world.log(f"{elections.describe(election)}, while {person} is removed")
    announcement_refusal, removal_refusal = _race(
        world,
        choose,
        lambda officer: officer.announce(election),
        lambda officer: officer.remove(person),
    )
    assert not (announcement_refusal and removal_refusal), (
        f"both officers are refused: {announcement_refusal}"
    )
    if not removal_refusal:
        club.remove(person)
    if not announcement_refusal:
        election.fixed = personal_ballots(club.members, election.groups)
        if election.has_electorate and world.entry_in(election, person):
            election.fixed[person] = person, person.weight
        elections.begin_voting(world, choose, election)


def _change_members(world, choose, *, may_remove):
    """Race two changes to members. Only a removal may stand in the way of the other change."""
    club = world.club
    people = list(club.people)
    member = members.choose_member(world, choose)
    other = member if choose.chance("the same member", 0.7) else choose.pick("other", club.members)
    changes = ["add"]
    allows_new_codes = club.allows_new_code(member) and club.allows_new_code(other)
    if allows_new_codes and club.has_codes_left(member, other):
        changes.append("new code")
    removals = []
    if may_remove:
        removals.append("remove")
        if club.allows_erasure(other):
            removals.append("erase")
    first_kind = choose.pick("first", [*changes, "edit"])
    second_kind = choose.pick("second", changes + removals)
    first = _errand(world, choose.about(1), first_kind, member, people)
    second = _errand(world, choose.about(2), second_kind, other, people)

    first_refusal, second_refusal = _race(world, choose, first.act, second.act)
    outcomes = [(first, first_refusal), (second, second_refusal)]
    may_come_too_late = member is other and first_kind != "add" and second_kind in removals
    if may_come_too_late and first_refusal:
        del outcomes[0]
    for errand, refusal in outcomes:
        assert not refusal, f"one officer is refused because of the other: {refusal}"
        rekeyed = [(occasion, occasion.rekeyed) for occasion in club.occasions]
        errand.note()
        if errand is second and member is other and first_kind == second_kind == "new code":
            # Both may have seen the same code. The second replacement then counts as a repeat.
            for occasion, count in rekeyed:
                occasion.rekeyed = count


def _errand(world, choose, kind, person, people):
    """Plan a change. `people` has those whose names and numbers are taken, and gains a newcomer."""
    club = world.club
    match kind:
        case "add":
            weights = [member.weight for member in club.members]
            joiner = members.newcomer(choose, people=[], members=[], weights=weights)
            joiner.name = members.new_name(choose, people)
            joiner.number = choose.pick("number", members.free_numbers(people))
            people.append(joiner)
            world.log(f"{joiner.row} joins")
            return _Errand(
                act=lambda officer: officer.add(joiner, is_namesake=False),
                note=lambda: members.admit(world, joiner),
            )
        case "edit":
            edited = copy(person)
            edited.email = members.new_address(choose)
            world.log(f"{person} moves to {edited.email}")
            return _Errand(
                act=lambda officer: officer.edit(person, edited, replace_code=False),
                note=lambda: members.correct(world, person, edited),
            )
        case "new code":
            world.log(f"{person} gets a new code")
            return _Errand(
                act=lambda officer: officer.new_code(person),
                note=lambda: members.recode(world, person),
            )
        case _:  # "remove" or "erase"
            world.log(f"{kind} {person}")

            def note():
                club.remove(person)
                person.is_erased = kind == "erase"

            return _Errand(act=lambda officer: getattr(officer, kind)(person), note=note)
