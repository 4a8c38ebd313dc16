"""What only the officers' store knows about how a vote was run.

These facts are the desk's own word. They are in no record, and no count depends on them.
`conduct.py` puts them into words, and `report.py` lists the declarations among the outcomes.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from quorate_counting.publishing.code_count import NO_DESK, CodeCount


class Invitations(NamedTuple):
    """How the members of a vote were invited. Each counts once, also in a set.

    Attributes:
        mailed: those whose invitation a mail server took, and did not return.
        printed: the others for whom a letter was printed.
        neither: the rest, without the `exported`.
        last_first_us: when the last of them was first invited, in microseconds since 1970 UTC;
            0 if nobody was.
        exported: those without mail or letter whose code was saved in a file, as for a mail merge.
            The desk does not know whether it was sent. The four figures add up to all members.
        has_sign_in: members could also get their link by signing in, and at least one did. So
            those in `neither` may have had access all the same.
    """

    mailed: int
    printed: int
    neither: int
    last_first_us: int
    exported: int = 0
    has_sign_in: bool = False

    @property
    def members(self) -> int:
        """The number of all members."""
        return self.mailed + self.printed + self.exported + self.neither


class Declaration(NamedTuple):
    """An office that was filled without a vote, or left vacant.

    Attributes:
        text: its question, on one line.
        elected: no more names than `seats`. None of them if it is vacant.
        refused: how many nominees the officers have refused.
        withdrawn: how many had accepted, and then withdrew.
        declined: how many never accepted.
        groups: its district. Empty if the office is for all voters.
        question: its question as the draft had it, in JSON. A new vote on a seat needs its rules.
        item: its number on a meeting's agenda.
    """

    text: str
    elected: Sequence[str]
    seats: int = 1
    refused: int = 0
    withdrawn: int = 0
    declined: int = 0
    groups: Sequence[str] = ()
    question: str = ""
    item: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class DeskFacts:
    """The desk's facts on one vote. Those on a set cover all its parts.

    Attributes:
        is_from_desk: the document's maker has the officers' store. The voting site has not.
        invitations: None if the store cannot know.
        in_two_districts: the members who could vote in two districts of a set.
        declarations: the offices that were decided without a vote.
    """

    is_from_desk: bool = True
    invitations: Invitations | None = None
    code_count: CodeCount = NO_DESK
    in_two_districts: int = 0
    declarations: Sequence[Declaration] = ()


NO_FACTS = DeskFacts(is_from_desk=False)
