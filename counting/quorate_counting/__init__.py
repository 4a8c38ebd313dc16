"""Ballots and counting methods: valid answers, their encoding, and who is elected.

Counting is pure and deterministic: it uses integers only, and no clock, randomness, files or
network. This package imports no other Quorate package, so nodes and auditors count with the same
code.

Start with `questions.py` and `answers.py`. `registry.py` declares the methods, and `count` runs
their counters in `methods/`. `rules.py` has quorums and majorities, and `decision.py` applies them.
`formats/` reads and writes ballot files; `publishing/` writes results. Both read the words in
`vocabulary/`, which no count does.
"""

from quorate_counting.answers import Answer, Profile, check, pack, unpack
from quorate_counting.counter import count
from quorate_counting.decision import Context
from quorate_counting.details import ChoiceDetails
from quorate_counting.questions import Question, QuestionError
from quorate_counting.result import Result, Round, Tie
from quorate_counting.rules import Headcount, Majority, Quorum, Threshold

__all__ = [
    "Answer",
    "ChoiceDetails",
    "Context",
    "Headcount",
    "Majority",
    "Profile",
    "Question",
    "QuestionError",
    "Quorum",
    "Result",
    "Round",
    "Threshold",
    "Tie",
    "check",
    "count",
    "pack",
    "unpack",
]
