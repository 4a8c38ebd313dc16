"""A board is named, and decides by e-mail. Each decision ends within its step."""

import json
from collections import Counter
from datetime import timedelta

from lifecycle.choices import NothingToDoError
from lifecycle.officers.secretary import Secretary
from support.services.mail_server import text_of

YES = 0
NO = 1
SIZE = 4


def name_board(world, choose):
    """Put members who get mail into the board's set, until it has `SIZE`."""
    members = world.club.members
    board = _board(world)
    addresses = Counter(member.email for member in members)
    candidates = [
        member
        for member in members
        if world.post.reaches(member) and addresses[member.email] == 1 and member not in board
    ]
    directors = choose.shuffled("directors", candidates)[: SIZE - len(board)]
    if not directors:
        raise NothingToDoError
    world.log(f"{directors} join the board")
    for director in directors:
        Secretary(world).appoint(world.entry(director)["login_id"])
        world.directors.add(world.entry(director)["number"])


def _board(world):
    """Return the directors. One who has left the member list has lost their number."""
    members = world.club.members
    return [member for member in members if world.entry(member)["number"] in world.directors]


def decide_by_mail(world, choose):
    """Ask the board, let all or all but one vote, and compare the outcome with the rule.

    Sometimes one director is left out.
    """
    directors = {director.email: director for director in _board(world)}
    if not directors or not all(map(world.post.reaches, directors.values())):
        raise NothingToDoError
    rule = choose.pick("rule", ["voting", "all", "consent"])
    wording = f"We buy {next(world.serial)} boats."
    ends = world.now + timedelta(hours=4)
    secretary = Secretary(world)
    fields = {"rule": rule, "ends": f"{ends:%Y-%m-%dT%H:%M}"}
    left_out = []
    if len(directors) > 2 and choose.chance("one has a conflict"):
        left_out = [choose.pick("left out", sorted(directors))]
        fields["left_out"] = world.entry(directors[left_out[0]])["login_id"]
        fields["reason"] = "They sell boats."
    secretary.propose(wording, **fields)
    name = secretary.confirm_decision()
    world.decisions.add(name)

    invitations = dict(secretary.await_mail(len(directors)))
    assert invitations.keys() == directors.keys()
    for address in left_out:
        assert "code=" not in text_of(invitations[address]), "a director who is left out can vote"
    voters = choose.shuffled("order", [address for address in directors if address not in left_out])
    silent = [voters.pop()] if choose.chance("one is silent") else []
    answers = [YES if choose.chance(f"yes/{address}", 0.8) else NO for address in voters]
    world.log(f"{wording} needs {rule!r}: the answers are {answers}, and {len(silent)} is silent")
    if left_out:
        world.log(f"{directors[left_out[0]]} is left out")
    for address, answer in zip(voters, answers, strict=True):
        assert wording in text_of(invitations[address])
        secretary.answer(name, invitations[address], answer)
    if silent:
        world.clock.shift(timedelta(hours=3))
        assert [address for address, _ in secretary.await_mail(1)] == silent
        world.clock.shift(timedelta(hours=2))
    assert dict(secretary.await_mail(len(directors))).keys() == directors.keys()

    result = json.loads(world.installation.run("election", "result", name, "--format=json"))
    [question] = result["result"]["questions"]
    is_adopted = question["decision"] == "adopted"
    assert is_adopted == _passes(rule, answers, len(directors), len(left_out)), question


def _passes(rule, answers, directors, left_out):
    yes_votes = answers.count(YES)
    if rule == "voting":
        return yes_votes > answers.count(NO)
    if rule == "all":
        return 2 * yes_votes > directors
    return yes_votes == directors - left_out
