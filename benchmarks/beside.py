"""Any benchmark beside an earlier commit, with the ratio of each figure.

    PYTHONPATH=tests python -P benchmarks/beside.py [--rounds 3] 18a21604 counting.py [ARGUMENTS]

The commit and this checkout take turns, and both use today's libraries. The commit runs its own
copy of the benchmark, or today's if it has none. Two lines of output are compared if they begin
with the same words and have as many figures. The figures shown are the medians of the rounds.
"""

import argparse
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path
from statistics import median
from typing import NamedTuple

from support.processes.former_program import REPOSITORY, FormerProgram, why_not

_FIGURE = re.compile(r"(?<![\w.,])\d+(?:,\d{3})*(?:\.\d+)?(?!\w|\.\d)")


class Line(NamedTuple):
    """A line of a benchmark's output."""

    words: list[str]
    """The texts before, between and after the figures."""
    figures: list[float]

    def text(self, figures: list[str]) -> str:
        """Return the line with other figures."""
        parts = zip(self.words, [*figures, ""], strict=True)
        return " ".join("".join(words + figure for words, figure in parts).split())


Key = tuple[str, int, int]
"""The text before a line's first figure, its number of figures, and how many such came before."""
Output = dict[Key, Line]


def read_output(text: str) -> Output:
    """Return the lines that have figures."""
    output: Output = {}
    seen = Counter[tuple[str, int]]()
    for row in text.splitlines():
        figures = [float(figure.replace(",", "")) for figure in _FIGURE.findall(row)]
        if figures:
            line = Line(_FIGURE.split(row), figures)
            kind = line.words[0].strip(), len(figures)
            output[*kind, seen[kind]] = line
            seen[kind] += 1
    return output


def compare(ours: list[Output], theirs: list[Output], commit: str) -> list[str]:
    """Return three rows for each line that all runs have: ours, the commit's, and the ratios."""
    rows = []
    for key, line in ours[0].items():
        if not all(key in output for output in ours + theirs):
            continue
        new = _medians(ours, key)
        old = _medians(theirs, key)
        pairs = zip(new, old, strict=True)
        ratios = [f"{one / other:.2f}" if other else "-" for one, other in pairs]
        rows.append(f"{'now':<10}{line.text([f'{figure:g}' for figure in new])}")
        rows.append(f"{commit:<10.9}{theirs[0][key].text([f'{figure:g}' for figure in old])}")
        rows.append(f"{'ratio':<10}{line.text(ratios)}\n")
    return rows


def _medians(rounds: list[Output], key: Key) -> list[float]:
    columns = zip(*(output[key].figures for output in rounds), strict=True)
    return [median(column) for column in columns]


def _run(checkout: Path, packages: list[str], benchmark: str, arguments: list[str]) -> Output:
    """Run a checkout's benchmark. Its output goes to standard error, to show the progress."""
    script = checkout / "benchmarks" / benchmark
    if not script.exists():
        script = REPOSITORY / "benchmarks" / benchmark
    paths = [*packages, str(checkout / "tests"), str(script.parent)]
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(paths)}
    command = [sys.executable, "-P", str(script), *arguments]
    ran = subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True, check=False)
    print(f"{script}:\n{ran.stdout}", file=sys.stderr)
    if ran.returncode:
        sys.exit(f"{script} has failed with status {ran.returncode}")
    return read_output(ran.stdout)


def main() -> None:
    """Run both in turn, and print the comparison."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("commit")
    parser.add_argument("benchmark", help="a file in benchmarks/")
    parser.add_argument("arguments", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    benchmark = options.benchmark.removeprefix("benchmarks/")
    if problem := why_not(options.commit):
        parser.error(problem)
    if not (REPOSITORY / "benchmarks" / benchmark).is_file():
        parser.error(f"benchmarks/ has no {benchmark}")
    if options.rounds < 1:
        parser.error("it needs at least 1 round")

    ours: list[Output] = []
    theirs: list[Output] = []
    with tempfile.TemporaryDirectory(prefix="quorate-beside-") as scratch:
        checkout = Path(scratch) / options.commit.replace("/", "-")
        packages = [FormerProgram(checkout, options.commit, whole=True).environment["PYTHONPATH"]]
        # Otherwise the commit's processes would pay for compiling, and ours would not.
        for folder in (checkout, REPOSITORY):
            compile_all = [sys.executable, "-m", "compileall", "-qq", "-x", r"/\.", str(folder)]
            subprocess.run(compile_all, check=False)
        for _ in range(options.rounds):
            theirs.append(_run(checkout, packages, benchmark, options.arguments))
            ours.append(_run(REPOSITORY, [], benchmark, options.arguments))
    print(*compare(ours, theirs, options.commit), sep="\n")


if __name__ == "__main__":
    main()
