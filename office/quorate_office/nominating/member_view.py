"""What one member sees of a call. It keeps to the package's rule 2."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from quorate_counting.questions import Question
from quorate_office.nominating.answers import max_statement_bytes
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.filling import preview
from quorate_office.nominations.records import Nomination
from quorate_office.roll.directory import Member


class Candidacy(NamedTuple):
    """The member's own nomination, without its proposals.

    `preview` is the question with the member as its only choice.
    """

    nomination: Nomination
    preview: Question
    is_open: bool
    missing_seconders: int


class Named(NamedTuple):
    """A name as the member wrote it, and the reason if an officer has refused it."""

    question: str
    written: str
    reason: str
    office: int
    can_take_back: bool


@dataclass(frozen=True)
class MemberView:
    """A member's page. `offices` has the text of each one that they can nominate for now."""

    title: str
    member_name: str
    deadline_us: int
    is_open: bool
    seconders: int
    offices: dict[int, str]
    candidacies: Sequence[Candidacy]
    named: Sequence[Named]
    takes_photos: bool
    max_statement_bytes: int

    def candidacy(self, nomination_id: str) -> Candidacy | None:
        """Return one of the member's own nominations."""
        for candidacy in self.candidacies:
            if candidacy.nomination.id == nomination_id:
                return candidacy
        return None


def read_member_view(live: LiveCall, member: Member) -> MemberView:
    """Return what a member sees."""
    candidacies = list[Candidacy]()
    timed_names = list[tuple[int, Named]]()
    for nomination in live.nominations():
        office = nomination.office
        question = live.question(office)
        if question is None:
            continue
        is_open = live.is_open and office in live.editable_offices
        if nomination.login == member.login_id:
            candidacy = Candidacy(
                nomination._replace(proposals=()),
                preview(live, nomination, question),
                is_open=is_open and not nomination.reason,
                missing_seconders=nomination.missing_seconders(live.call),
            )
            candidacies.append(candidacy)
        for proposal in nomination.proposals:
            if proposal.login == member.login_id and proposal.written:
                named = Named(
                    live.text(office),
                    proposal.written,
                    proposal.reason,
                    office,
                    can_take_back=is_open and not proposal.reason,
                )
                timed_names.append((proposal.at_us, named))
    offices = live.offices_of(member) if live.is_open else []
    return MemberView(
        title=live.ballot.title,
        member_name=member.display_name,
        deadline_us=live.call.deadline_us,
        is_open=live.is_open,
        seconders=live.call.seconders,
        offices={office: live.text(office) for office in offices},
        candidacies=sorted(candidacies, key=lambda candidacy: candidacy.nomination.office),
        # The nominations' order would show which member a name was matched with.
        named=[named for _, named in sorted(timed_names)],
        takes_photos=live.ballot.has_attachments,
        max_statement_bytes=max_statement_bytes(live.ballot),
    )
