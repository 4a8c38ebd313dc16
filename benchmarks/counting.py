"""How long the rules take, beside one plain walk over the same ballots in Python.

`python benchmarks/counting.py [BALLOTS]`: rankings are all different, which is the worst that piles
of equal papers can meet. Each figure is the median of three runs, on one core.
"""

import platform
import random
import statistics
import sys
import time
from collections.abc import Callable, Mapping
from functools import partial

from quorate_counting import Question, count

RUNS = 3
WARDS = 100


def seconds(run: Callable[[], object]) -> float:
    """Return the median of the processor time that something takes."""
    times: list[float] = []
    for _ in range(RUNS):
        begin = time.process_time()
        run()
        times.append(time.process_time() - begin)
    return statistics.median(times)


def walk(profile: Mapping[bytes, int]) -> int:
    """Look once at each choice of each ballot."""
    seen = 0
    for packed, weight in profile.items():
        for number in packed:
            seen += number * weight
    return seen


def question(method: str, choices: int, seats: int) -> Question:
    """Make a question by any rule."""
    names = tuple(map(str, range(choices)))
    grades = ("bad", "poor", "fair", "good", "best") if method.startswith("majority") else ()
    return Question("q", "?", names, method, 1, choices, seats, grades=grades)


def fill_in(asked: Question, ballots: int, rng: random.Random) -> dict[bytes, int]:
    """Make ballots; rankings name half of the choices or more."""
    choices = len(asked.choices)
    profile: dict[bytes, int] = {}
    for _ in range(ballots):
        if asked.kind == "scoring":
            packed = bytes(rng.choices(range(1, asked.best + 2), k=choices))
        else:
            packed = bytes(rng.sample(range(choices), rng.randint((choices + 1) // 2, choices)))
        if asked.kind == "choosing":
            packed = bytes(sorted(packed))
        profile[packed] = profile.get(packed, 0) + 1
    return profile


def ward(rng: random.Random) -> dict[bytes, int]:
    """Make papers as a Scottish ward has them, most with two to four preferences."""
    profile: dict[bytes, int] = {}
    for _ in range(rng.randint(4000, 10_000)):
        packed = bytes(rng.sample(range(8), rng.choice((1, 2, 2, 3, 3, 3, 4, 4, 5, 8))))
        profile[packed] = profile.get(packed, 0) + 1
    return profile


def main() -> None:
    """Measure and print."""
    ballots = int(sys.argv[1]) if len(sys.argv) > 1 else 100_000
    rng = random.Random(1)  # noqa: S311 - the same ballots each time
    print(f"{platform.machine()}, Python {platform.python_version()}, {ballots:,} ballots")
    for method, choices, seats in (
        ("plurality", 10, 1),
        ("approval", 20, 5),
        ("irv", 20, 1),
        ("scottish-stv", 20, 5),
        ("meek", 30, 10),
        ("schulze", 40, 1),
        ("score", 40, 1),
        ("star", 40, 1),
        ("majority-judgment", 40, 1),
    ):
        asked = question(method, choices, seats)
        profile = fill_in(asked, ballots, rng)
        took = seconds(partial(count, asked, profile, b""))
        beside = seconds(partial(walk, profile))
        print(f"{method:18}{choices:3} choices{took:8.2f} s, {took / beside:5.1f} walks")
    wards = [ward(rng) for _ in range(WARDS)]
    asked = question("scottish-stv", 8, 4)
    took = seconds(lambda: [count(asked, profile, b"") for profile in wards])
    beside = seconds(lambda: [walk(profile) for profile in wards])
    print(f"a Scottish ward{took / WARDS * 1000:21.1f} ms, {took / beside:4.1f} walks")


if __name__ == "__main__":
    main()
