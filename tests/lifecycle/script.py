"""The script of a story: its steps, as tests write them and as the command line takes them.

A test writes `[found(seed=7), Step("announce", seed=12, mishap="killed")]`. On the command line,
the same script is `found:7 announce:12:killed`.
"""

from typing import NamedTuple

from lifecycle.steps import STEPS

MISHAPS = ("none", "refused", "repeated", "killed", "raced")

# The seed of the first step also selects the setting. So a script needs nothing besides its steps.
OLD_ROLL = 0
"""From this seed on, elections are public and have no electorate; see `older_terms`."""
ELECTORATES = 100_000
"""From this seed on, elections and meetings have their own electorates, as all new ones do."""
OFFLINE_VOTES = 200_000
"""From this seed on, they also have paper ballots, shows of hands, roll calls and guests."""
BYLAWS = 300_000
"""Added to any of these, most questions are of the kinds that bylaws demand."""
COMMITTEES = 600_000
"""Added to `ELECTORATES` or `OFFLINE_VOTES`, most elections are ordinary ones that may have named
voters, be roll calls, and close when all have voted.
"""
THREE_NODES = 1_000_000
"""Added to any of these, the same story runs on three nodes, with outages between its steps."""


class Step(NamedTuple):
    """One step of a story.

    Attributes:
        name: the name of its function in `STEPS`.
        seed: all random choices of the step follow from it.
        mishap: one of `MISHAPS`. Without it, the mishap follows from the seed too.
    """

    name: str
    seed: int
    mishap: str = ""

    def __repr__(self):
        return f"{self.name}:{self.seed}:{self.mishap}".removesuffix(":")


def found(*, seed, setting=OLD_ROLL, nodes=1, mishap=""):
    """Return the first step of a story, which founds the organisation."""
    seed += setting
    if nodes == 3:
        seed += THREE_NODES
    return Step("found", seed, mishap)


def format_steps(steps):
    """Return a script as the command line takes it."""
    return " ".join(repr(step) for step in steps)


def parse_steps(text):
    """Read a script from the command line. Raises ValueError."""
    steps = []
    for word in text.split():
        name, seed, *mishap = word.split(":")
        step = Step(name, int(seed), *mishap)
        if step.name not in STEPS or step.mishap not in {"", *MISHAPS}:
            raise ValueError(text)
        steps.append(step)
    if not steps or steps[0].name != "found":
        raise ValueError(text)
    return steps
