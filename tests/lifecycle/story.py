"""A story: steps that are taken one by one, with the invariants checked after each."""

import re
import traceback
from contextlib import closing
from itertools import count
from pathlib import Path
from typing import NamedTuple

from lifecycle.choices import Choices, NothingToDoError
from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk
from lifecycle.officers.pair import Pair
from lifecycle.outages import disturb
from lifecycle.steps import STEPS
from lifecycle.world import World

MISHAPS = ("none", "refused", "repeated", "killed", "raced")
OLD_ROLL = 0
"""From this number of `found` on, members have lasting codes, and elections are public."""
ELECTORATES = 100_000
"""From this one on, elections and meetings have their own electorates, as the desk preselects."""
OFFLINE_VOTES = 200_000
"""From this one on, they also have paper ballots, shows of hands, roll calls and guests."""
THREE_NODES = 1_000_000
"""Added to any of these, the same story runs on three nodes, with outages between its steps."""
EVENTS = {
    "old-roll": r"^found:(\d{1,5}|10\d{5})\b",
    "shared-office": "the office is shared",
    "plain-count": r"(\w+): plain,(?s:.*) \1 should be .*': [1-9]",
    "secret-count": r"(\w+): secret,(?s:.*) \1 should be .*': [1-9]",
    "trustees-count": r"(\w+): trustees,(?s:.*) \1 should be .*': [1-9]",
    "paper": r"papers in .* x\d",
    "hands": "hands in ",
    "roll-call": r"(\w+): .*, a roll call(?s:.*) \1 should be .*': [1-9]",
    "languages": "have their own language",
    "guest": "by a guest",
    "latecomer": r"was forgotten in .*\n(?! +refused)",
    "own-words": "the list is taken as written",
    "shares": r"shares such as (?!7\n)(?s:.*)the share is taken as written",
    "half-match": "only the number tells",
    "another-name": "nothing told that",
    "missed-deadline": "nobody counts the",
    "notice": "a notice on ",
    "fresh-codes": r"\nfresh_codes:.*\n +for .*\n(?! +refused)",
}
"""What a step's name does not show, and the pattern that finds it in a story's lines."""
KINDS = {*STEPS, *MISHAPS, *EVENTS} - {"none"}
OUTAGES = {
    "dead": r"n\d is dead",
    "frozen": r"n\d is frozen",
    "restarted": r"n\d is restarted",
    "others-restarted": "the others are restarted",
    "back": r"n\d is back",
}
"""The further kinds of a story on three nodes."""


class Step(NamedTuple):
    """A function in `STEPS`, and the number that all its choices follow from.

    `mishap` is one of `MISHAPS`, in place of the one that follows from the number.
    """

    name: str
    number: int
    mishap: str = ""

    def __repr__(self):
        return f"{self.name}:{self.number}:{self.mishap}".removesuffix(":")


def parse_steps(text):
    """Read steps as they are printed: `found:7 announce:12:killed`."""
    parts = (each.split(":") for each in text.split())
    steps = [Step(name, int(number), *mishap) for name, number, *mishap in parts]
    are_known = all(each.name in STEPS and each.mishap in {"", *MISHAPS} for each in steps)
    if not steps or steps[0].name != "found" or not are_known:
        raise ValueError(text)
    return steps


class Failure(NamedTuple):
    """The steps up to a violation. `origin` is the check that found it."""

    steps: tuple[Step, ...]
    lines: list[str]
    message: str
    origin: str

    def report(self, mutation=None):
        command = (
            f"make lifecycle STEPS='{' '.join(map(str, self.steps))}'"
            + f" MUTATION={mutation}" * bool(mutation)
        )
        return "\n".join(
            [*self.lines, f"violation at {self.origin}: {self.message}", f"to replay: {command}"]
        )


def _origin(error):
    here = Path(__file__).parent
    frames = [(Path(it.filename), it.lineno) for it in traceback.extract_tb(error.__traceback__)]
    own = [f"{file.relative_to(here)}:{line}" for file, line in frames if here in file.parents]
    return own[-1]


def _mishap(choose):
    if choose.chance("unlucky", 0.2):
        return choose.one("mishap", ["refused", "repeated"])
    return choose.one("interruption", ["killed", "raced"]) if choose.chance("cut", 0.3) else "none"


def play(steps):
    """Return the story of these steps, played up to its first failure."""
    with closing(Story()) as story:
        story.play(steps)
    return story


class Story:
    """`taken` has those of the `offered` steps that did something, and `lines` their events."""

    def __init__(self):
        self.offered, self.taken, self.lines, self.failure = 0, [], [], None
        self.world, self._done = World(), set()

    @property
    def kinds(self):
        """Those of `KINDS` that have happened. A step that was only refused does not count."""
        text = "\n".join(self.lines)
        events = {name for name, pattern in (EVENTS | OUTAGES).items() if re.search(pattern, text)}
        return self._done | self.world.mishaps | events

    def close(self):
        self.world.close()

    def play(self, steps):
        """Take further steps. Return the failure, if there is one."""
        try:
            for step in steps:
                self.take(step)
        except Exception as error:  # noqa: BLE001 - an unexpected refusal or crash is a finding too
            kind = "" if isinstance(error, AssertionError) else f"{type(error).__name__}: "
            self.failure = Failure(tuple(self.taken), self.lines, f"{kind}{error}", _origin(error))
        return self.failure

    def take(self, step):
        self.offered += 1
        has_three_nodes, number = divmod(step.number, THREE_NODES)
        world, choose = self.world, Choices(number)
        self.taken.append(step)
        if self.offered == 1:
            world.start(lambda line: self.lines.append(f"    {line}"), 3 if has_three_nodes else 1)
            world.is_shared = choose.chance("shared store", 1 / 3)
            world.club.has_electorates = number >= ELECTORATES
            world.club.has_offline_votes = number >= OFFLINE_VOTES
        is_at_desk = choose.chance("at the desk")
        world.officer = Desk(world) if is_at_desk else CommandLine(world)
        mishap = step.mishap or _mishap(choose)
        world.mishap = None if mishap == "none" else mishap
        world.luck, world.actions, world.allowed = choose.about("luck"), count(), []
        if mishap == "raced":
            world.officer = Pair(world, world.officer)
        place = "desk" if is_at_desk else "command line"
        self.lines.append(f"{step} ({place}{f', {mishap}' * bool(world.mishap)})")
        try:
            if world.is_shared and self.offered == 1:
                world.share()
            STEPS[step.name](world, choose)
        except NothingToDoError:
            del self.taken[-1], self.lines[-1]
        else:
            if any(world.allowed) or not world.allowed:
                self._done.add(step.name)
            if world.is_shared and choose.chance("the machine is lost", 0.15):
                world.hand_over()
            world.invariants.check()
            if world.installation.nodes:
                disturb(world, choose.about("outage"))
