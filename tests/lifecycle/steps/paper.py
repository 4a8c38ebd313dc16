"""Paper ballots: officers mark members, and tellers enter the papers after online voting."""

from functools import partial

from lifecycle.choices import NothingToDoError
from lifecycle.installation import until
from lifecycle.model import Paper
from lifecycle.officers.desk import Desk


def mark_some(world, choose, election, share):
    """Try to mark a share of those who have a ballot, also if it is cast or marked already."""
    for member in election.fixed if election.paper_days else ():
        own = choose.about(f"paper/{election.id}/{member.id}")
        if not member.is_erased and own.chance("asks for paper", share):
            try_mark(world, election, member)
    outsiders = [each for each in world.club.members if each not in election.fixed]
    if election.paper_days and outsiders and choose.chance("an outsider asks", share):
        try_mark(world, election, choose.one("outsider", outsiders))


def try_mark(world, election, member):
    """Mark a member, while their ballot is on a screen."""
    by, weight = election.fixed.get(member, (None, 0))
    allowed = election.allows_mark(member)
    voter = allowed and election.stage == "open" and world.post.voter_in(by, election)
    on_screen = voter.fill_in(election, election.choices[0]) if voter else []
    state = "has voted" if member in election.ballots else "is marked" * (member in election.marks)
    world.say(f"{member} asks for paper in {election}{f', and {state}' * bool(state)}")
    world.post.expect_notice(election, member, allowed=allowed)
    if not world.attempt(world.officer.mark, election, member, allowed=allowed):
        return
    election.marks[member] = weight
    election.late_marks += election.stage == "awaiting"
    if len(on_screen) == 1:  # a holder's other ballots are still good
        assert not on_screen[0](), f"{member} votes online in {election} after their mark"
        world.say("their online ballot is refused")
    if world.mishap != "killed" and world.post.reaches(member):  # or it waits five minutes
        until(lambda: world.post.has_notice(election, member), f"{member} hears of their mark")


def mark(world, choose):
    taking = [it for it in world.club.elections if it.paper_days and it.takes_marks]
    mark_some(world, choose, choose.one("which", taking), 0.3)


def count_papers(world, choose, election):
    """Open the last envelopes, and enter the papers. Some are missing, and some spoilt."""
    if not election.meeting:
        mark_some(world, choose.about("late"), election, 0.15)
    papers = []
    for member, weight in election.marks.items():
        own = choose.about(f"paper/{election.id}/{member.id}")
        choice = None if own.chance("spoilt", 0.2) else own.one("choice", election.choices)
        if own.chance("returned", 0.8):
            papers.append(Paper(member, choice, weight if election.weighted else 1))
    papers = choose.shuffled("ballot box", papers)
    if papers and not election.is_roll_call and choose.chance("too many", 0.4):
        _enter_too_many(world, election, papers[0])
    if election.is_restored and election.marks:
        world.say("the tellers have not compared the marks with the slips")
        election.is_restored = False
        world.attempt(world.officer.finish_paper, election, [], allowed=False)
        election.is_restored = True
    told = sorted(f"{each.choice or 'spoilt'} x{each.weight}" for each in papers)
    told += ["missing"] * (len(election.marks) - len(papers))
    world.say(f"papers in {election}: {', '.join(told) or 'none'}")
    if not papers or choose.chance("typed at the desk first", 0.4):
        Desk(world).type_papers(election, papers, as_totals=choose.chance("totals"))
        if papers and world.is_shared and choose.chance("lost before the summary"):
            world.hand_over()
        world.officer.finish_paper(election, papers)
    else:
        enter = partial(
            world.officer.count_papers, election, papers, as_totals=choose.chance("totals")
        )
        is_atomic = not isinstance(world.officer, Desk)  # the desk keeps each paper that is typed
        world.in_own_words(choose, "the count", enter) if is_atomic else enter()
    election.finish_paper(papers)


def _enter_too_many(world, election, paper):
    weights = [*election.marks.values()] if election.weighted else [1] * len(election.marks)
    stack = [paper] * (weights.count(paper.weight) + 1)
    world.say(f"the tellers enter {len(stack)} papers of the weight {paper.weight}")
    world.attempt(world.officer.count_papers, election, stack, as_totals=True, allowed=False)


def mark_again(world, later):
    """After a restore, mark those whose return slips the list lacks. `later` is the lost model."""
    for election in world.club.elections:
        lost = later[election.id].marks if election.id in later and election.takes_marks else ()
        slips = {each.id for each in lost}
        for member in election.fixed if slips else ():
            if member.id in slips and member not in election.marks and not member.is_erased:
                try_mark(world, election, member)


def lose_desk(world, _choose):
    if not world.is_shared:
        raise NothingToDoError
    world.hand_over()
