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
from lifecycle.script import (
    BYLAWS,
    COMMITTEES,
    ELECTORATES,
    MISHAPS,
    OFFLINE_VOTES,
    THREE_NODES,
    Step,
    format_steps,
)
from lifecycle.steps import STEPS
from lifecycle.world import World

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
BYLAW_EVENTS = {
    "cumulative": r"(\w+): .*, cumulative with(?s:.*) \1 should be .*': [1-9]",
    "yes-limit": r"(\w+): .*, at most \d yes(?s:.*) \1 should be .*': [1-9]",
    "write-ins": "after the review, it should be",
}
"""The further kinds of a story in the setting `BYLAWS`."""
COMMITTEE_EVENTS = {
    "named-voters": r"(\w+): plain, for named (?s:.*) \1 should be .*': [1-9]",
    "all-voted": "everybody has voted in ",
    "listed-names": "the roll call of .* lists everybody",
    "erased-name": "the roll call of .* has an erased name",
    "deleted-names": "the roll call of .* is deleted",
}
"""The further kinds of a story in the setting `COMMITTEES`."""


class Failure(NamedTuple):
    """The steps up to a violation. `origin` is the check that found it."""

    steps: tuple[Step, ...]
    lines: list[str]
    message: str
    origin: str

    def report(self, mutation=None):
        """Return the story, the violation, and the command that repeats them."""
        command = f"make lifecycle STEPS='{format_steps(self.steps)}'"
        if mutation:
            command += f" MUTATION={mutation}"
        return "\n".join(
            [*self.lines, f"violation at {self.origin}: {self.message}", f"to replay: {command}"]
        )


def _origin(error):
    """Return the last line of the harness in an error's traceback."""
    harness = Path(__file__).parent
    places = []
    for frame in traceback.extract_tb(error.__traceback__):
        file = Path(frame.filename)
        if harness in file.parents:
            places.append(f"{file.relative_to(harness)}:{frame.lineno}")
    return places[-1]


def _draw_mishap(choose):
    if choose.chance("unlucky", 0.2):
        return choose.pick("mishap", ["refused", "repeated"])
    if choose.chance("cut", 0.3):
        return choose.pick("interruption", ["killed", "raced"])
    return "none"


def play(steps):
    """Return the story of these steps, played up to its first failure."""
    with closing(Story()) as story:
        story.play(steps)
    return story


class Story:
    """The steps so far, and what came of them.

    Attributes:
        offered: the number of steps that it was given.
        taken: those steps that found something to do.
        lines: their events, for people to read.
        failure: the first violation, or None.
    """

    def __init__(self):
        self.offered = 0
        self.taken = []
        self.lines = []
        self.failure = None
        self.world = World()
        self._effective_steps = set()

    @property
    def kinds(self):
        """Those of `KINDS` that have happened. A step that was only refused does not count."""
        text = "\n".join(self.lines)
        patterns = EVENTS | OUTAGES | BYLAW_EVENTS | COMMITTEE_EVENTS
        events = {name for name, pattern in patterns.items() if re.search(pattern, text)}
        return self._effective_steps | self.world.mishaps | events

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
        """Take one step, and check the invariants."""
        self.offered += 1
        self.taken.append(step)
        is_first = self.offered == 1
        world = self.world
        choose = Choices(step.seed % THREE_NODES)
        if is_first:
            self._start(step, choose)
        self._prepare(step, choose)
        try:
            if is_first and world.is_shared:
                world.share()
            STEPS[step.name](world, choose)
        except NothingToDoError:
            del self.taken[-1]
            del self.lines[-1]
            return
        was_only_refused = bool(world.allowed) and not any(world.allowed)
        if not was_only_refused:
            self._effective_steps.add(step.name)
        if world.is_shared and choose.chance("the machine is lost", 0.15):
            world.hand_over()
        world.invariants.check()
        if world.installation.nodes:
            disturb(world, choose.about("outage"))

    def _start(self, founding, choose):
        """Start the installation, in the setting that the first step's seed selects."""
        has_three_nodes, seed = divmod(founding.seed, THREE_NODES)
        world = self.world
        world.start(lambda line: self.lines.append(f"    {line}"), 3 if has_three_nodes else 1)
        world.is_shared = choose.chance("shared store", 1 / 3)
        world.club.has_committees = seed >= COMMITTEES
        seed %= COMMITTEES
        world.club.has_bylaws = seed >= BYLAWS
        seed %= BYLAWS
        world.club.has_electorates = seed >= ELECTORATES
        world.club.has_offline_votes = seed >= OFFLINE_VOTES

    def _prepare(self, step, choose):
        """Choose where the officer takes a step, and its mishap."""
        world = self.world
        is_at_desk = choose.chance("at the desk")
        world.officer = Desk(world) if is_at_desk else CommandLine(world)
        mishap = step.mishap or _draw_mishap(choose)
        world.mishap = None if mishap == "none" else mishap
        world.mishap_choices = choose.about("luck")
        world.actions = count()
        world.allowed = []
        if mishap == "raced":
            world.officer = Pair(world, world.officer)
        circumstances = "desk" if is_at_desk else "command line"
        if world.mishap:
            circumstances += f", {mishap}"
        self.lines.append(f"{step} ({circumstances})")
