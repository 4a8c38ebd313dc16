# ruff: noqa: E501 - a row of the table is one line
"""The table of kinds and verbs.

A cell with "+" works. Any other is refused, and names the sentence of the manual that says so.
`kinds.py` makes each kind, and `verbs.py` plays each verb. One vote goes down its whole column.
"""

from typing import NamedTuple

WORKS = "+"
_TABLE = """
verb          ordinary   secret  trustees  ordinary-set  secret-set  decision   conflict   meeting    secret-meeting  advance    secret-advance  run-off    secret-run-off  district-run-off  unopposed  unopposed-secret  unopposed-set
preview       +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
invite        +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
document      +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
admit         +          +       +         +             +           +          left-out   +          +               +          +               +          +               +                 +          +                 +
replace-code  +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
letter        +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
remind        +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
extend        +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
paper         +          +       +         +             +           no-paper   no-paper   +          +               +          +               +          +               +                 +          +                 +
close         +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
count         +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
result        +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
csv           +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
html          +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
json          +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
voters        +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
record        no-record  +       +         no-record     +           no-record  no-record  no-record  +               no-record  +               no-record  +               no-record         no-record  +                 +
certificate   +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
audit         no-record  +       +         no-record     +           no-record  no-record  no-record  +               no-record  +               no-record  +               no-record         no-record  +                 +
run-off       +          +       +         +             +           motion     motion     +          +               +          +               +          +               +                 +          +                 +
fill-seat     +          +       +         +             +           no-seat    no-seat    +          +               +          +               +          +               +                 +          +                 +
remark        +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
copy          +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
annul         +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
erase         +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
delete        +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
log           +          +       +         +             +           +          +          +          +               +          +               +          +               +                 +          +                 +
"""


class Refusal(NamedTuple):
    """The page of the manual, and its words from which a refusal follows."""

    page: str
    words: str


REFUSALS = {
    "no-record": Refusal(
        "reference/cli/record.md",
        "Download a sealed election's record as one file.",
    ),
    "no-paper": Refusal(
        "reference/election-file.md",
        "The last voter's ballot closes the election. The ballot says so. Not with `paper`",
    ),
    "no-seat": Refusal(
        "guides/offices.md",
        "Motions, party lists and choices such as a venue have no seat to fill again.",
    ),
    "left-out": Refusal(
        "guides/board-decisions.md",
        "Once it is open, nobody else can be left out, and nobody can be added.",
    ),
    "motion": Refusal(
        "guides/motions-and-quorum.md",
        "If too few candidates reach the required majority, the best of the others go to a [run-off]",
    ),
}


def _read_table():
    heading, *lines = _TABLE.strip().splitlines()
    _, *kinds = heading.split()
    table = {kind: {} for kind in kinds}
    for line in lines:
        verb, *cells = line.split()
        for kind, cell in zip(kinds, cells, strict=True):
            table[kind][verb] = cell
    return table


TABLE = _read_table()
"""By kind, and then by verb, each cell."""
