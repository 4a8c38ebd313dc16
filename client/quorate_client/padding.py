"""The common length of an election's secret ballots."""

import math
from collections.abc import Sequence
from dataclasses import replace

from quorate_client.errors import local_error
from quorate_counting.questions import Question
from quorate_record.formats.definition import MAX_PADDED, PADDED_STEP, max_ballot_bytes


def padded_length(questions: Sequence[Question]) -> int:
    """Return the length to which every ballot is padded, so that its length reveals no vote.

    Raises LocalError if the longest ballot would not fit.
    """
    longest = max_ballot_bytes(questions)
    if longest <= MAX_PADDED:
        return math.ceil(longest / PADDED_STEP) * PADDED_STEP

    without_write_ins = [replace(question, write_ins=False) for question in questions]
    if max_ballot_bytes(without_write_ins) <= MAX_PADDED:
        fields = sum(question.max_write_ins for question in questions)
        raise local_error(
            f"a secret ballot has no room for {fields} write-ins, one for each seat; allow them in "
            "fewer questions, or hold two elections",
            code="write-ins-do-not-fit",
            count=fields,
        )
    raise local_error(
        f"a ballot can have {longest} bytes, and {MAX_PADDED} are allowed: ask fewer "
        "questions, or give them fewer choices",
        code="ballot-too-long",
    )
