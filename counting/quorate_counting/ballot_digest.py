"""A hash of an election's groups and questions, by which `rounds` recognises a run-off.

The state machine stores this hash when it removes an election, so the hash must not depend on the
vocabulary.
"""

import json
from collections.abc import Iterable
from hashlib import sha256

from quorate_counting.questions import Question


def ballot_digest(groups: Iterable[str], questions: Iterable[Question]) -> bytes:
    """Return the hash. The order of the groups and of the candidates does not matter."""
    asked = [[question.text, question.seats, sorted(question.choices)] for question in questions]
    return sha256(json.dumps([sorted(groups), asked]).encode()).digest()
