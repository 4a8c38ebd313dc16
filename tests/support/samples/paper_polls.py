"""Polls that await paper ballots, without a cluster."""

from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_office.paper import Poll
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.office_pb2 import PaperMark


def asking(name, method="plurality", **more):
    choices = {} if method == "motion" else {"choices": ["Ann", "Ben", "Cy"]}
    fields = {"id": name, "text": f"Who is {name}?", "method": method}
    return Question.from_json(fields | choices | more)


def poll_of(questions, marks, language="en"):
    """Return a poll on these questions, in which `marks` voters are marked for paper."""
    definition = Definition(title="t", groups=("g",), questions=tuple(questions), ends_us=1)
    poll = Poll(None, None, Vote.of_election(Election()), definition)
    vars(poll)["marks"] = [PaperMark(number=number, weight=1) for number in range(marks)]
    vars(poll)["language"] = language
    return poll
