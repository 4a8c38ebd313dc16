"""The review of write-ins."""

from lifecycle.bylaws import MEANINGS


def review_write_ins(world, choose):
    """Review the write-ins of an election that has some."""
    review(world, choose.pick("which", filter(_allows_review, world.club.elections)))


def _allows_review(election):
    """The minutes of a past meeting must stay as they are, so its votes are left alone."""
    return election.allows_review and not election.meeting


def review(world, election):
    """Say whom each spelling means. The result must be checked before that, and again after it."""
    world.invariants.check_result(election)
    spellings = election.spellings
    world.log(f"write-ins in {election}: {dict(sorted(spellings.items()))}")
    listed = world.installation.run_json("election", "write-ins", election.name)
    votes = {row["spelling"]: row["votes"] for row in listed["write_ins"]}
    assert votes == spellings, f"the officer sees the write-ins {votes}"
    assert listed["awaits_review"] == election.awaits_review, "the review is needed, or it is not"
    world.officer.review_write_ins(election, {spelling: MEANINGS[spelling] for spelling in votes})
    election.is_reviewed = True
    election.announced = {"signed": election.announced["signed"]}
    world.log(f"after the review, it should be {' or '.join(sorted(election.outcomes()))}")
    world.settle()


def perhaps_review(world, choose, election):
    if election.allows_review and choose.chance(f"reviews {election}", 0.6):
        review(world, election)
