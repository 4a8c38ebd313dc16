"""An election ends in a tie, which a run-off decides."""

from dataclasses import replace
from datetime import timedelta

from lifecycle.steps.elections import announce_plain, cast_for, evening_of
from lifecycle.steps.mail import invite


def hold_runoff(world, choose):
    """Hold both rounds. The run-off must keep the first round's word for its winner."""
    elects_people = choose.chance("elects people")
    first = announce_plain(world, choose, leaves_ties=True, elects_people=elects_people)
    _decide(world, choose, first, ["Oak", "Elm"])

    name = f"second{choose.key:0>5}"
    runoff = replace(
        first,
        id=name,
        name=name,
        choices=("Oak", "Elm"),
        ends=evening_of(world.now + timedelta(days=3)),
        stage="open",
        ballots={},
        codes={},
        announced={},
        remarks=[],
        documents={},
    )
    winner = choose.pick("winner", runoff.choices)
    world.log(f"{winner} is {'elected' if elects_people else 'chosen'} in the run-off {runoff}")
    world.officer.hold_runoff(first, runoff)
    world.club.elections.append(runoff)
    first.runoff = runoff
    invite(world, choose, runoff)
    _decide(world, choose, runoff, ["Oak", "Elm", winner])


def _decide(world, choose, election, answers):
    """Let one member give each answer, and close the election."""
    voters = choose.shuffled("voters", filter(election.rights, world.club.members))
    for voter, answer in zip(voters, answers, strict=False):
        cast_for(world, election, voter, answer)
    world.officer.close(election)
    election.end_voting(world.now)
    world.settle()
