"""`quorate count` applies a body's rules to a ballot file."""

import json
import shlex
from pathlib import Path

import pytest

from support.processes.terminal import Terminal

FILES = {
    "fee": "3 1\n15 1 0\n30 2 0\n15 3 0\n0\nNo\nYes\nAbstain\n",
    "tie": "2 1\n10 1 0\n10 2 0\n0\nYes\nNo\n",
    "shares": "2 1\n10.5 1 0\n9 2 0\n0\nYes\nNo\n",
    "chair": "3 1\n49 1 2 0\n48 2 0\n0\nAnn\nBen\nCyn\n",
    "ron": "3 3\n60 3 0\n25 1 0\n15 2 0\n0\nAnn\nBen\nRON\n",
    "debian": "3 1\n60 1 2 3 0\n10 2 1 3 0\n30 2 3 1 0\n0\nA\nB\nFurther discussion\n",
    "lists": "3 1\n53 1 0\n24 2 0\n23 3 0\n0\nRed\nGreen\nBlue\n",
}
MOTION = "fee --method motion"
MAJORITY = "chair --method plurality --majority 'more than 1/2'"
DEBIAN = "debian --method schulze --default-option 'further discussion'"
OUTCOMES = {
    f"{MOTION} --majority 2/3": "Adopted: 30 yes, 15 no. Two thirds of yes and no votes were",
    f"{MOTION} --majority '>2/3'": "Rejected: 30 yes, 15 no. More than two thirds",
    f"{MOTION} --majority-of entitled --entitled 100": "that is 51 of 100.",
    f"{MOTION} --quorum 1/3 --entitled 181": "No quorum: nothing is decided.",
    f"{MOTION} --quorum 1/3 --entitled 181 --invalid 1": "that is 61; 61 voted.",
    "tie --method motion --casting-vote pending": "The chair's casting vote will decide.",
    "tie --method motion --casting-vote yes": "Adopted by the chair's casting vote: 10 yes",
    "shares --method motion --quorum 20": "The quorum was 20.0 voters; 19.5 voted.",
    f"{MAJORITY} --invalid 2": "Ann is elected. More than half of the valid ballots",
    f"{MAJORITY} --invalid 2 --majority-of valid+invalid": "Ann and Ben go to a run-off.",
    f"{MAJORITY} --invalid 2 --majority-of ballots --runoff 0": "the seat stays vacant.",
    "chair --method irv --withdrawn Ann": "Ben is elected. Ann withdrew",
    "chair --method meek --seats 4": "1 of 4 seats stays vacant. There were fewer candidates",
    "ron --method meek --none-of-the-above RON": "Ann is elected; 2 of 3 seats stay vacant.",
    f"{DEBIAN} --ratio A=3:1": "Adopted: “B”.",
    f"{DEBIAN} --option-quorum 71": "70 ranked it above “Further discussion”, and it needed 71.",
    "lists --method sainte-lague --seats 7": "seats: Red 3, Green 2, Blue 2",
    "lists --method dhondt --seats 7 --threshold 24%": "Seats: Red 5, Green 2.",
    "lists --method dhondt --seats 7 --list-size Red=1": "Seats: Red 1, Green 3, Blue 3.",
    "tie --method plurality --ties reverse-ballot-order": "chosen: No",
}
REFUSALS = {
    f"{MOTION} --majority 1/2": (2, 'say "more than 1/2" or "at least 1/2"'),
    f"{MOTION} --majority simple": (2, 'write it like "at least 2/3"'),
    f"{MOTION} --majority 3/2": (2, "--majority: must be above 0 and at most 1"),
    f"{MOTION} --quorum 1/3": (2, "--entitled: is needed"),
    f"{MOTION} --threshold 5%": (2, "--threshold: motion has no such option"),
    f"{MOTION} --entitled 59": (6, "more votes than the 59 that were entitled"),
    f"{MOTION} --withdrawn No": (6, "a motion has no candidates"),
    f"{DEBIAN} --ratio A=1:3": (2, "--ratio: must be a ratio of at least 1:1"),
    "chair --method irv --withdrawn Dan": (6, "'Dan' is not one of its choices: 'Ann', 'Ben'"),
}


def run(terminal: Terminal, command: str, exit_code: int = 0) -> tuple[str, str]:
    words = shlex.split(command)
    Path(words[0]).write_text(FILES[words[0]])
    return terminal.run("count", *words, exit_code=exit_code)


@pytest.mark.parametrize("command", OUTCOMES)
def test_the_first_line_is_the_outcome_by_the_rules(terminal: Terminal, command: str) -> None:
    assert OUTCOMES[command] in run(terminal, command)[0].splitlines()[0]


@pytest.mark.parametrize("command", REFUSALS)
def test_a_rule_that_cannot_apply_counts_nothing(terminal: Terminal, command: str) -> None:
    exit_code, message = REFUSALS[command]
    out, err = run(terminal, command, exit_code)
    assert out == ""
    assert message in err


def test_json_has_the_rule_and_the_decision(terminal: Terminal) -> None:
    line = json.loads(run(terminal, f"{MOTION} --majority 2/3 --json")[0])
    assert line["question"]["majority"] == {"at_least": "2/3"}
    assert (line["result"]["decision"], line["result"]["needed"]) == ("adopted", 30)
