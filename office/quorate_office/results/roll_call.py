"""Who voted how in an election that is a roll call, for its officers.

The nodes keep each answer under the number of an entry in the election's electorate, and the entry
has the name. Erasing a member drops the name and keeps the answer. Deleting the ballots drops both.
"""

from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple, cast

from quorate_client import Client, ElectionState, NotFound
from quorate_counting.answers import Answer
from quorate_counting.display import isolated
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import Translate, untranslated
from quorate_counting.rules import Recusal
from quorate_office.results.accepted_names import accepted_names
from quorate_office.results.answer_lines import AnswerLine, answer_line
from quorate_office.results.login_ids import LoginIdFinder
from quorate_office.roll.electorates.secret import find_secret
from quorate_office.roll.left_out import read_left_out
from quorate_proto.signing.encoding import from_json
from quorate_proto.signing.folding import fold
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.meeting_pb2 import RollCallVote
from quorate_proto.v1.roll_pb2 import Voter
from quorate_record.write_in_review import Accepted

_CLOSED_STATES = (ElectionState.CLOSED, ElectionState.PUBLISHED)


class Entry(NamedTuple):
    """A voter of a roll call. An erased member has no login id, no name, and the weight 0.

    Attributes:
        answers: one for each question, or None if they did not vote. A number is a spoilt answer.
        shown_login_id: what stands beside the name, if that alone could mislead; see `login_ids`.
    """

    login_id: str
    display_name: str
    weight: int
    answers: Sequence[Answer | int] | None
    is_erased: bool = False
    on_paper: bool = False
    shown_login_id: str = ""


@dataclass(frozen=True, slots=True)
class RollCall:
    """The whole electorate of a closed roll call, by name, with erased members last.

    Attributes:
        is_deleted: the names were deleted with the ballots, so there are no entries.
        accepted: the names that a review has accepted for the spellings of write-ins.
        left_out: the directors with a conflict. Only the store of the officers knows them.
    """

    entries: tuple[Entry, ...] = ()
    is_deleted: bool = False
    accepted: Accepted = field(default_factory=dict[str, dict[str, str]])
    left_out: tuple[Entry, ...] = ()

    @property
    def absent(self) -> list[Entry]:
        """Those who did not vote."""
        return [entry for entry in self.entries if entry.answers is None]

    def by_answer(
        self,
        publication: Publication,
        question_index: int,
        gettext: Translate = untranslated,
        quote: Translate = isolated,
    ) -> list[tuple[str, list[Entry]]]:
        """Return each answer to a question in words, with who gave it.

        Those who did not vote follow, and then those who were left out.
        """
        question = publication.definition.questions[question_index]
        name_by_spelling = self.accepted.get(question.id)
        voters = defaultdict[AnswerLine, list[Entry]](list)
        for entry in self.entries:
            answer = None if entry.answers is None else entry.answers[question_index]
            line = answer_line(question, answer, name_by_spelling, gettext, quote)
            voters[line].append(entry)
        lines = [(line.label, voters[line]) for line in sorted(voters)]
        if self.left_out:
            lines.append((gettext("Left out for a conflict of interest"), list(self.left_out)))
        return lines


def read_roll_call(
    client: Client, name: str, finder: LoginIdFinder | None = None
) -> RollCall | None:
    """Return an election's roll call (any officer). Raises NotFound.

    It is None until the close, for an annulled election, a meeting's vote, and any other election.
    Pass a `finder` that has the officers' code list, if there is one.
    """
    details = client.get_election_details(name, as_officer=True)
    election = details.election
    if not _has_roll_call(election):
        return None
    if election.HasField("delete_time"):
        return RollCall(is_deleted=True)

    votes = {vote.member: vote for vote in client.list_roll_call(name)}
    entries = list[Entry]()
    with suppress(NotFound):  # the ballots may have been deleted just now
        for voter in client.list_entries(election.electorate):
            entries.append(_entry(voter, votes.pop(voter.number, None)))
    finder = finder or LoginIdFinder(client, None)
    entries = _by_name(entries, finder)

    if len(entries) < election.turnout.eligible or votes:
        if client.get_election(name, as_officer=True).HasField("delete_time"):
            return RollCall(is_deleted=True)
        # No list has the entry of an erased member.
        entries += [_entry(None, vote) for vote in votes.values()]
        entries += [_entry(None, None)] * (election.turnout.eligible - len(entries))
    if recusal := details.definition.recusal:
        return RollCall(tuple(entries), left_out=_read_left_out(election, recusal, finder))
    if not any(question.write_ins for question in details.definition.questions):
        return RollCall(tuple(entries))
    return RollCall(tuple(entries), accepted=accepted_names(client.read_audit_log(), name))


def _by_name(entries: Sequence[Entry], finder: LoginIdFinder) -> list[Entry]:
    """Return the entries in order, with their login ids where a name could mislead."""
    shown = finder.find([(entry.login_id, entry.display_name) for entry in entries])
    completed = [entry._replace(shown_login_id=shown.get(entry.login_id, "")) for entry in entries]
    return sorted(completed, key=lambda entry: (fold(entry.display_name), entry.login_id))


def _read_left_out(
    election: Election, recusal: Recusal, finder: LoginIdFinder
) -> tuple[Entry, ...]:
    """Return those left out, or nobody if the decision was opened in another folder."""
    codes = finder.codes
    if codes is None or find_secret(codes, election.electorate) is None:
        return ()
    names = read_left_out(codes.store, election.electorate)
    entries = [Entry(login, name, weight=1, answers=None) for login, name in names.items()]
    erased = [_entry(None, None)] * (recusal.left_out - len(entries))
    return (*_by_name(entries, finder), *erased)


def _has_roll_call(election: Election) -> bool:
    if not election.roll_call or election.meeting:
        return False
    return election.state in _CLOSED_STATES and not (election.paper.awaited or election.held)


def _entry(voter: Voter | None, vote: RollCallVote | None) -> Entry:
    answers = None if vote is None else cast("Sequence[Answer | int]", from_json(vote.vote))
    on_paper = vote is not None and vote.on_paper
    if voter is None:
        return Entry("", "", weight=0, answers=answers, is_erased=True, on_paper=on_paper)
    display_name = voter.display_name or voter.name
    return Entry(voter.name, display_name, voter.weight or 1, answers, on_paper=on_paper)
