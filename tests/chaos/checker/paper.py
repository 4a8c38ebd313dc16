"""Plain elections with paper ballots.

1. Of a member's mark and their online ballot, exactly one succeeds: `mark-and-ballot`,
   `neither-mark-nor-ballot`.
2. Every node has exactly the acknowledged marks: `marks-differ`.
3. Every node's result has each acknowledged ballot and paper once: `papers-miscounted`.
"""

from collections.abc import Iterator

from chaos.full_records import FullRun, PaperElection
from quorate_operations.chaos.run.records import Violation

_ONE_SUCCEEDS = {("DONE", "ON_PAPER"), ("HAS_CAST", "COUNTED")}


def check_paper(run: FullRun) -> Iterator[Violation]:
    """Compare what officers and phones were told with what every node has in the end."""
    for election in run.paper:
        for rule, what in _judge(election):
            yield Violation(rule, f"{election.name}: {what}")


def _judge(election: PaperElection) -> Iterator[tuple[str, str]]:
    for number, told in election.races.items():
        if told not in _ONE_SUCCEEDS:
            rule = "mark-and-ballot" if told == ("DONE", "COUNTED") else "neither-mark-nor-ballot"
            yield rule, f"the mark and the ballot of number {number} were told {told}"
    marks = tuple(number for number, (mark, _) in election.races.items() if mark == "DONE")
    online = sum(ballot == "COUNTED" for _, ballot in election.races.values())
    stated = {"ballots": election.papers, "late_marks": 0, "marks": len(marks)}
    due = (online, election.papers, 0), stated
    for node, final in election.finals.items():
        if final.marks != marks:
            yield "marks-differ", f"{node} has {final.marks}, and {marks} were acknowledged"
        if (found := (final.counts, final.stated)) != due:
            yield "papers-miscounted", f"{node} has {found}, and {due} were acknowledged"
