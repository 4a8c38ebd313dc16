"""Reads a proxy form's instructions from a command line, such as `2=No`."""

from collections import defaultdict
from collections.abc import Sequence

from quorate_client import LocalError, Meeting
from quorate_counting.answers import SPOILT, Answer
from quorate_office.instructions.instruction import Instruction
from quorate_office.meetings.absence import instruct, instructable
from quorate_office.meetings.votes import find_vote
from quorate_office.paper.typed import read_answer


def read_instructions(meeting: Meeting, entries: Sequence[str]) -> dict[str, Instruction]:
    """Return the instructions by vote. Raises LocalError.

    An entry is `VOTE=ANSWER`, with the answer as tellers type it from a paper ballot. A vote with
    several questions takes an entry for each, in their order. An empty answer gives no instruction.
    """
    open_to_instructions = {vote.name: vote for vote in instructable(meeting)}
    answers_by_vote = defaultdict[str, list[Answer | None]](list)
    for entry in entries:
        which, equals_sign, text = entry.partition("=")
        if not equals_sign:
            raise LocalError("write an instruction as VOTE=ANSWER, such as 2=No")
        vote = find_vote(meeting, which.strip())
        if vote.name not in open_to_instructions:
            raise LocalError(
                f"vote {which} takes no instruction, since it is secret, is held in advance, or "
                "has opened; leave it out"
            )
        answers = answers_by_vote[vote.name]
        if len(answers) == len(vote.draft.questions):
            raise LocalError(f"vote {which} has more instructions than questions; remove one")
        question = vote.draft.questions[len(answers)]
        answer = read_answer(question, text) if text.strip() else None
        if answer == SPOILT:
            raise LocalError(f"the instruction for vote {which} is no answer; leave it out")
        answers.append(answer)

    instructions = dict[str, Instruction]()
    for name, answers in answers_by_vote.items():
        vote = open_to_instructions[name]
        unanswered = len(vote.draft.questions) - len(answers)
        if any(answer is not None for answer in answers):
            instructions[name] = instruct(vote, [*answers, *[None] * unanswered])
    return instructions
