"""Polls that await paper ballots, without a cluster."""

from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_office.paper import Poll
from quorate_office.paper.sheet import Sheet, read_papers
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


def read_sheet(poll: Poll, content: bytes, file: str, sheet: str = "", missing: int = 0) -> Sheet:
    """Return a file's papers, as `read_papers` does, without the readings."""
    return read_papers(poll, content, file, sheet=sheet, missing=missing)[0]
