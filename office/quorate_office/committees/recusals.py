"""Leaves directors with a conflict of interest out of one decision.

Rule 1. Fewer than half of the committee can be left out, and only with a reason.
Rule 2. The other directors are the whole electorate, and nobody can be added to it. So "everybody's
        consent" needs only their votes, and voting ends once they have all voted.
Rule 3. A majority of all still needs the yes votes of more than half of the whole committee.
Rule 4. A copy is another decision. It is for the whole committee, by the rule that was chosen.

`roll.left_out` keeps their names, and `mail.left_out` writes to them.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import NamedTuple

from quorate_common.messages import Message
from quorate_counting.definition import Definition
from quorate_counting.rules import MORE_THAN_HALF, Majority, Recusal
from quorate_office.letters.recusals import without_recusal_note
from quorate_office.organisation.mail_account import SettingError, check_line
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.left_out import read_left_out
from quorate_office.roll.member_sets import MemberSet
from quorate_office.roll.named_voters import election_voters
from quorate_proto.v1.election_pb2 import Election

MAX_REASON_CHARS = 300
_MAJORITY_OF_ALL = Majority(MORE_THAN_HALF, "entitled")
_USUAL_QUESTION_ID = "q1"


class Seats(NamedTuple):
    """A committee, divided for one decision."""

    voters: Sequence[Member]
    left_out: Sequence[Member]

    @property
    def recusal(self) -> Recusal | None:
        """The numbers that the definition states, if anybody is left out."""
        size = len(self.voters) + len(self.left_out)
        return Recusal(len(self.voters), size) if self.left_out else None


def divide(committee: MemberSet, logins: Collection[str], reason: str) -> Seats:
    """Apply rule 1 to these login ids. Raises SettingError, for "left_out" or "reason"."""
    voters = [member for member in committee.members if member.login_id not in logins]
    left_out = [member for member in committee.members if member.login_id in logins]
    if strangers := set(logins) - {member.login_id for member in left_out}:
        name = min(strangers)
        problem = f"{name} is not in {committee.name}; leave out only its members"
        message = Message(problem, code="left-out-stranger", name=name, committee=committee.name)
        raise SettingError("left_out", message)

    seats = Seats(voters, left_out)
    recusal = seats.recusal
    if recusal is None:
        if reason:  # the officer has probably forgotten the name
            problem = "there is a reason, but nobody is left out; choose who, or remove the reason"
            raise SettingError("left_out", Message(problem, code="left-out-nobody"))
        return seats
    if not recusal.is_allowed:
        most = (recusal.size - 1) // 2
        problem = (
            f"only fewer than half of a committee can be left out, here at most {most} of "
            f"{recusal.size}; your bylaws say who decides instead"
        )
        message = Message(problem, code="left-out-too-many", most=most, size=recusal.size)
        raise SettingError("left_out", message)
    if not reason:
        problem = "enter the reason for leaving them out"
        raise SettingError("reason", Message(problem, code="left-out-no-reason"))
    check_line("reason", reason, MAX_REASON_CHARS)
    return seats


def with_recusal(definition: Definition, recusal: Recusal) -> Definition:
    """Apply rules 2 and 3 to a decision on one motion."""
    [motion] = definition.questions
    motion = replace(motion, id=recusal.question_id)
    if motion.majority == _MAJORITY_OF_ALL:
        motion = replace(motion, majority=recusal.majority_of_all)
    return replace(definition, questions=(motion,), latecomers=0)


def for_whole_committee(definition: Definition) -> Definition:
    """Apply rule 4. A definition without a recusal stays as it is."""
    recusal = definition.recusal
    if recusal is None:
        return definition
    motion, *other_questions = definition.questions
    motion = replace(motion, id=_USUAL_QUESTION_ID)
    if motion.majority == recusal.majority_of_all:
        motion = replace(motion, majority=_MAJORITY_OF_ALL)
    return replace(
        definition,
        questions=(motion, *other_questions),
        latecomers=None,
        description=without_recusal_note(definition.description),
    )


def whole_committee(directory: Directory, decision: Election) -> list[str]:
    """Return the login ids for rule 4: the voters and those left out, if they are still members."""
    voters = [voter.login for voter in election_voters(directory.client, decision.name)]
    left_out = read_left_out(directory.store, decision.electorate)
    return voters + [login for login in left_out if directory.get(login)]
