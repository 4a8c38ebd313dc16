"""Checks the roll call of an election outside a meeting, and a close because all have voted."""

from collections import Counter

from lifecycle.results import words_of

_ALL_VOTED = "Voting closed when everybody had voted."


def check_committee(world, election):
    """Check an officer's result, and that the voting site has the totals alone."""
    result = world.installation.run_json("election", "result", election.name)
    page = words_of(world.read_site(f"/result?name={election.name}", election).decode())
    served = world.read_site(f"/result.json?name={election.name}", election).decode()
    certificate = world.read_site(f"/certificate?name={election.name}", election).decode()
    public = " ".join((page, served, words_of(certificate)))

    assert result.get("all_voted", False) == election.all_voted, f"{election}: `all_voted` is wrong"
    assert (_ALL_VOTED in public) == election.all_voted, f"the site misstates how {election} closed"
    if election.all_voted:
        assert "voting early" not in public, f"the site says that {election} was ended early"
    for person in election.fixed:
        assert person.name not in public, f"the site names {person} in {election}"
    if election.is_roll_call:
        _check_roll_call(world, election, result["roll_call"])
    else:
        assert "roll_call" not in result, f"{election} is no roll call, and has names"


def _check_roll_call(world, election, roll_call):
    assert roll_call["deleted"] == election.is_deleted, f"the names of {election}: {roll_call}"
    listed = Counter(
        (voter["login_id"], voter["answers"] and voter["answers"]["q1"])
        for voter in roll_call["voters"]
    )
    voters = () if election.is_deleted else election.fixed
    expected = Counter((_login(world, person), _answer(election, person)) for person in voters)
    assert listed == expected, f"the roll call of {election} has {listed}, and not {expected}"

    if election.is_deleted:
        world.log(f"the roll call of {election} is deleted")
    elif any(person.is_erased for person in election.fixed):
        world.log(f"the roll call of {election} has an erased name")
    else:
        world.log(f"the roll call of {election} lists everybody")


def _login(world, person):
    return None if person.is_erased else world.entries[person.id]["login_id"]


def _answer(election, person):
    if person not in election.ballots:
        return None
    choice, _ = election.ballots[person]
    return choice or "Spoilt"
