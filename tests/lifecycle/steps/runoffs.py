"""Further votes: the run-off after a tie, and the new vote after a winner has declined."""

from dataclasses import replace
from datetime import timedelta

from lifecycle.officers.command_line import QUESTION
from lifecycle.steps.elections import announce_plain, cast_for, evening_of
from lifecycle.steps.mail import invite


def hold_runoff(world, choose):
    """Hold both rounds. The run-off must keep the first round's word for its winner."""
    elects_people = choose.chance("elects people")
    first = announce_plain(world, choose, leaves_ties=True, elects_people=elects_people)
    _decide(world, choose, first, ["Oak", "Elm"])

    runoff = _further_vote(world, first, f"second{choose.key:0>5}", ("Oak", "Elm"))
    winner = choose.pick("winner", runoff.choices)
    world.log(f"{winner} is {'elected' if elects_people else 'chosen'} in the run-off {runoff}")
    world.officer.hold_runoff(first, runoff)
    world.club.elections.append(runoff)
    first.runoff = runoff
    invite(world, choose, runoff)
    _decide(world, choose, runoff, ["Oak", "Elm", winner])


def fill_seat(world, choose):
    """Hold an election whose winner declines, and the new vote on the seat."""
    first = announce_plain(world, choose, leaves_ties=True, elects_people=True)
    winner, *losers = first.choices
    _decide(world, choose, first, [winner])

    new_vote = _further_vote(world, first, f"{first.name}-refill-1", tuple(losers))
    world.log(f"{winner} declines, and {new_vote} fills the seat")
    world.officer.fill_seat(first, winner, new_vote)
    world.club.elections.append(new_vote)
    first.remarks.append(
        f"{winner} does not take the seat in “{QUESTION}”. It is filled again in the vote "
        f"“{first.name}: new vote on seat 1”."
    )
    invite(world, choose, new_vote)
    _decide(world, choose, new_vote, losers[:1])


def _further_vote(world, first, name, choices):
    return replace(
        first,
        id=name,
        name=name,
        choices=choices,
        ends=evening_of(world.now + timedelta(days=3)),
        stage="open",
        ballots={},
        codes={},
        announced={},
        remarks=[],
        documents={},
    )


def _decide(world, choose, election, answers):
    """Let one member give each answer, and close the election."""
    voters = choose.shuffled("voters", filter(election.rights, world.club.members))
    for voter, answer in zip(voters, answers, strict=False):
        cast_for(world, election, voter, answer)
    world.officer.close(election)
    election.end_voting(world.now)
    world.settle()
