"""Counted questions that show every kind of outcome, without a cluster."""

import re
from collections import Counter
from dataclasses import replace

import rfc8785

from quorate_counting import Context, Headcount, Question, count, pack
from quorate_counting.definition import Definition
from quorate_counting.publishing.publication import Publication

PEOPLE = ["Ann", "Ben", "Cyn", "Dan"]
ELECTORATE = Headcount(100, 120)
HALF = {"more_than": "1/2"}
TWO_THIRDS = {"at_least": "2/3"}


def counted(method, votes, *, withdrawn=(), **fields):
    """Return a question and its result. A key of `votes` has a digit for each choice or score."""
    choices = {} if method == "motion" else {"choices": PEOPLE}
    text = "Raise the fee to 75 euros?" if method == "motion" else "Who shall serve on the board?"
    question = Question.from_json({"id": "q", "text": text, "method": method, **choices, **fields})
    profile = Counter()
    for digits, times in votes.items():
        answer = [[int(digit)] if question.kind == "ranking" else int(digit) for digit in digits]
        profile[pack(question, answer)] += times
    context = Context(entitled=ELECTORATE, withdrawn=withdrawn)
    return question, count(question, profile, b"lot", context)


def published(*pairs, title="Annual general meeting 2031", **facts):
    """Return the publication of counted questions."""
    questions = []
    results = []
    for index, (question, result) in enumerate(pairs):
        renamed = replace(question, id=f"q{index}")
        questions.append(renamed)
        results.append(result.as_json(renamed))
    voted = max(result.valid + result.blank + result.void for _, result in pairs)
    content = rfc8785.dumps({"definition": "A" * 43, "questions": results, "voted": voted})
    definition = Definition(title, tuple(questions), ("members",), 1_930_000_000_000_000)
    publication = Publication.read(
        "agm", definition, content, committed=True, electorate=ELECTORATE, **facts
    )
    return replace(publication, opened_us=1_929_400_000_000_000)


_RANKINGS = {"012": 44, "102": 12, "123": 7, "231": 16, "321": 11, "3": 4}
_SCORES = {"5310": 20, "0452": 25, "1425": 10}
EXAMPLES = {
    "adopted": counted("motion", {"0": 30, "1": 15, "2": 15}, majority=TWO_THIRDS),
    "rejected": counted(
        "motion", {"0": 30, "1": 15, "2": 15}, majority=TWO_THIRDS | {"of": "ballots"}
    ),
    "tie rejects": counted("motion", {"0": 10, "1": 10}),
    "tied": counted("motion", {"0": 10, "1": 10}, casting_vote=True),
    "no quorum": counted("motion", {"0": 33}, quorum={"at_least": "1/3"}),
    "quorum": counted("plurality", {"0": 30, "1": 20, "": 4}, quorum={"at_least": 50}),
    "run-off": counted("plurality", {"0": 45, "1": 30, "2": 25}, majority=HALF),
    "tied run-off": counted("plurality", {"0": 50, "1": 25, "2": 25}, majority=HALF),
    "none of the above": counted("plurality", {"0": 20, "4": 30}, none_of_the_above=True),
    "too few": counted("approval", {"0123": 9}, seats=5),
    "withdrawn": counted("irv", _RANKINGS, withdrawn=[1]),
    "yes or no": counted(
        "yes-no-abstain", {"2222": 12, "2221": 8, "2201": 6, "2001": 4, "0000": 10}, seats=4
    ),
    "re-open": counted(
        "scottish-stv", {"4": 60, "0": 25, "1": 15}, seats=3, none_of_the_above="RON"
    ),
    "ratio": counted(
        "schulze",
        {"012": 60, "102": 10, "120": 30},
        choices=["Merge", "Cooperate"],
        text="Shall we merge with the Valley Club?",
        default_option="No change",
        ratios={"Merge": "3:1"},
    ),
    "lists": counted(
        "dhondt",
        {"0": 51, "1": 23, "2": 22, "3": 4},
        choices=["Red", "Green", "Blue", "Grey"],
        seats=7,
        threshold={"at_least": "5/100"},
    ),
    "plurality": counted("plurality", {"0": 12, "1": 12, "2": 7}),
    "irv": counted("irv", _RANKINGS),
    "meek": counted("meek", _RANKINGS, seats=2),
    "schulze": counted("schulze", _RANKINGS),
    "star": counted("star/2", _SCORES),
    "grades": counted(
        "majority-judgment",
        {"3210": 20, "0231": 25, "1323": 10},
        grades=["poor", "fair", "good", "best"],
    ),
    "no votes": counted("meek", {"": 3}, seats=2),
}


def as_sentence(page):
    """Return a page or a mail, with an outcome's word and its first note joined as in a verdict."""

    def join(match):
        return f"{match[1]}: {match[2].lower()}"

    return re.sub(r"(No decision)(?:</strong></p>\s*<p>|\n)(\w)", join, page)
