"""The groups elect a delegate each, and all elect the chair. The set ends within its step."""

import json
import re
import shlex
from collections import Counter
from dataclasses import dataclass, field
from datetime import timedelta
from email import message_from_bytes, policy
from typing import NamedTuple

from lifecycle.choices import NothingToDoError
from lifecycle.installation import wait_until
from lifecycle.model import CANDIDATES, GROUPS
from lifecycle.steps import recovery
from lifecycle.steps.elections import evening_of
from quorate_office.elections.repeating import hold_again
from quorate_office.votes.lookup import look_up
from support.clubs.districts import Union
from support.services.mail_server import text_of

COMMON = "common questions"


class _Member(NamedTuple):
    """A member as the set has them. A restore copies the model's people, so they are no keys."""

    login: str
    group: str
    weight: int

    @classmethod
    def of(cls, world, person):
        return cls(world.entry(person)["login_id"], person.group, person.weight)


@dataclass
class _Set:
    """The model of a set.

    Attributes:
        ballots: by a part's label, the choice of each member who has voted in it.
        codes: by member, the code in their invitation.
    """

    name: str
    is_secret: bool
    weighted: bool
    ballots: dict = field(default_factory=lambda: {label: {} for label in (COMMON, *GROUPS)})
    codes: dict = field(default_factory=dict)

    def part(self, label):
        return f"{self.name} ({label})"

    def left(self, member):
        return [label for label in (COMMON, member.group) if member not in self.ballots[label]]

    def count(self, label):
        votes = Counter()
        for member, choice in self.ballots[label].items():
            votes[choice] += member.weight if self.weighted else 1
        return [votes[choice] for choice in range(len(CANDIDATES))]


def elect_by_district(world, choose):
    """Hold a set, in which some members stop after their first ballot and are reminded."""
    election_set = _announce(world, choose)
    _vote_and_count(world, choose, election_set)


def restore_among_districts(world, choose):
    """Restore while a set is open. A plain one goes on, and a secret one is held again."""
    election_set = _announce(world, choose)
    _let_members_vote(world, choose.about("before the backup"), election_set)
    recovery.back_up(world, choose)
    recovery.restore(world, choose)
    if election_set.is_secret:
        installation = world.installation
        repeat = hold_again(
            installation.client,
            installation.folder,
            look_up(installation.client, election_set.name),
        )
        world.log(f"it is held again as {repeat.name}")
        election_set = _Set(repeat.name, is_secret=True, weighted=election_set.weighted)
        _open(world, election_set, installation.folder / repeat.file)
    _vote_and_count(world, choose, election_set)


def _run(world, *words):
    return world.submit(lambda: world.installation.run(*words, messages=world.messages))


def _announce(world, choose):
    if {member.group for member in world.club.members} != set(GROUPS):
        raise NothingToDoError
    weighted = world.club.has_weights(GROUPS) and choose.chance("weighted")
    election_set = _Set(f"congress{choose.key:0>5}", choose.chance("secret"), weighted)
    world.log(
        f"{election_set.name}: {'secret' if election_set.is_secret else 'plain'}, by district"
    )
    file = world.installation.folder / f"{election_set.name}.toml"
    file.write_text(_file_of(world, election_set))
    _open(world, election_set, file)
    return election_set


def _file_of(world, election_set):
    settings = {
        "name": election_set.name,
        "groups": GROUPS,
        "weighted": election_set.weighted,
        "close_by_hand": True,
        "officers_see_voters": True,
        "audience": "members",
    }
    if election_set.is_secret:
        # A district may be so small that the usual limits would leave it without a result.
        settings |= {"key_holder": "officer", "min_cast": 1, "min_class": 1}
    else:
        settings |= {"sealed": False, "title": election_set.name}
    lines = [f"{key} = {json.dumps(value)}" for key, value in settings.items()]
    lines.append(f"ends = {evening_of(world.now + timedelta(days=7)).isoformat()}")
    for label in election_set.ballots:
        lines += ["[[questions]]", f'text = "Who for {label}?"', f"choices = {list(CANDIDATES)}"]
        if label != COMMON:
            lines.append(f'groups = ["{label}"]')
    return "\n".join(lines)


def _open(world, election_set, file):
    """Announce a set, and check that each member who gets mail has one invitation."""
    world.decisions |= set(map(election_set.part, election_set.ballots))
    _run(world, "election", "announce", file, "--yes")
    if election_set.is_secret:
        wait_until(lambda: _stage(world, election_set) == "OPEN", "the nodes have signed")
    mails = _send(world, "invite", election_set)
    reached = filter(world.post.reaches, world.club.members)
    assert mails.keys() == {_Member.of(world, person) for person in reached}
    for member, text in mails.items():
        [election_set.codes[member]] = set(re.findall(r"#\S*code=(\w+)", text))


def _stage(world, election_set):
    return world.installation.run_json("election", "status", election_set.name)["stage"]


def _send(world, kind, election_set):
    """Send one of the set's mails, and return its text by member. Nobody may get two."""
    _run(world, "mail", kind, election_set.name, "--yes")
    received = world.post.server.mails
    by_id = {}  # a killed sender repeats its last mail under the same id
    for address, content in received:
        mail = message_from_bytes(content, policy=policy.default)
        reader = _Member.of(world, world.post.reader_of(address, mail))
        by_id[mail["Message-ID"]] = reader, text_of(mail)
    received.clear()
    texts = dict(by_id.values())
    assert len(texts) == len(by_id), f"somebody gets two mails of the kind {kind}"
    return texts


def _let_members_vote(world, choose, election_set):
    union = Union(world.installation.client, world.installation.folder)
    for member, code in election_set.codes.items():
        for label in election_set.left(member):
            personal = choose.about(f"{member.login}/{label}")
            if personal.chance("stops", 0.35):
                break
            choice = personal.pick("choice", range(len(CANDIDATES)))
            union.vote(election_set.part(label), member.login, choice, code)
            election_set.ballots[label][member] = choice


def _vote_and_count(world, choose, election_set):
    name = election_set.name
    _let_members_vote(world, choose, election_set)
    reminded = _send(world, "remind", election_set)
    due = set(filter(election_set.left, election_set.codes))
    assert reminded.keys() == due, f"{set(reminded)} are reminded, and not {due}"
    _let_members_vote(world, choose.about("reminded"), election_set)

    _run(world, "election", "close", name, "--yes")
    if election_set.is_secret:
        _run(world, "election", "open", name, "--yes")
    result = world.installation.run_json("election", "result", name, "--wait")
    counts = {
        part["election"]: [row["count"] for row in part["counts"]] for part in result["parts"]
    }
    expected = {
        election_set.part(label): election_set.count(label) for label in election_set.ballots
    }
    world.log(f"the districts should count {expected}")
    assert counts == expected, f"the districts count {counts}"
    assert _send(world, "results", election_set).keys() == election_set.codes.keys()
    if election_set.is_secret:
        _run(world, "election", "confirm", name, "--yes")
        assert _stage(world, election_set) == "FINAL"
        _audit(world, election_set)


def _audit(world, election_set):
    fetched = world.installation.run("record", "fetch", election_set.name)
    commands = re.findall(r"quorate (audit .*)", fetched)
    assert len(commands) == len(election_set.ballots)
    for command in commands:
        report = world.installation.run_json(*shlex.split(command))
        assert report["good"], report["findings"]
