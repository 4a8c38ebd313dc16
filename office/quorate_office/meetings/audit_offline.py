"""The audit of what officers enter in a meeting's vote: hands, paper, and a roll call's names.

A *mark* records that somebody was given a paper ballot.

Rule 1: a show of hands has the totals that an officer signed, and no more than were entitled.
Rule 2: an officer has signed each mark for paper, for somebody who was entitled, and only once.
Rule 3: there are no more papers than marks, and as many as the officer signed when finishing.
Rule 4: a roll call names each ballot's member once, and its answers add up to the result,
        with the write-ins that an officer has accepted.

Nothing here shows that hands were counted truly, or what the papers say.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, cast

from quorate_client import AuditLogEntry, Client, Meeting, MeetingVote, VoteState
from quorate_counting.answers import SPOILT, SPOILT_PACKED, check, pack
from quorate_counting.counter import count
from quorate_counting.decision import Context
from quorate_counting.publishing.publication import Publication
from quorate_counting.result import Result
from quorate_counting.write_ins import CountInput, recount
from quorate_office.publishing import find_publication
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64
from quorate_proto.v1.meeting_pb2 import RollCallVote
from quorate_record.meetings import EntitledSet
from quorate_record.offline_votes import Hands
from quorate_record.write_in_review import Accepted, accepted_in, read_review

_AFTER_OPENING = {"paper", "paper-done", "write-ins"}


def offline_problems(
    client: Client,
    meeting: Meeting,
    vote: MeetingVote,
    entitled: EntitledSet,
    signed: Sequence[AuditLogEntry],
) -> Iterator[str]:
    """Yield each violation of the rules in an opened vote. `signed` was read after `meeting`."""
    rows = _since_opening(meeting, vote, signed)
    if not rows or vote.state == VoteState.ANNULLED:
        return
    is_hands = bool(vote.hands_us) or rows[0].what == "meeting-hands"
    publication = None
    if vote.state == VoteState.PUBLISHED and (is_hands or vote.draft.roll_call):
        publication = find_publication(client, vote.name)
    if is_hands:
        yield from hands_problems(vote, entitled, rows[0], publication)
    yield from paper_problems(vote, entitled, rows)
    if publication and vote.draft.roll_call:
        yield from roll_call_problems(publication, entitled, rows, client.list_roll_call(vote.name))


def _since_opening(
    meeting: Meeting, vote: MeetingVote, signed: Sequence[AuditLogEntry]
) -> list[AuditLogEntry]:
    """Return the vote's last opening, and then the rows about its paper and its write-ins."""
    rows = list[AuditLogEntry]()
    meeting_id = to_base64(meeting.terms.meeting_id)
    for row in signed:
        if row.what in {"meeting-open", "meeting-hands"}:
            if row.object.get("meeting") == meeting_id and row.object.get("vote") == vote.name:
                rows = [row]
        elif rows and row.what in _AFTER_OPENING and row.object.get("name") == vote.name:
            rows.append(row)
    return rows


def hands_problems(
    vote: MeetingVote, entitled: EntitledSet, row: AuditLogEntry, publication: Publication | None
) -> Iterator[str]:
    """Yield each violation of rule 1. `row` opened the vote."""
    if row.what != "meeting-hands" or not vote.hands_us:
        yield "the audit log and the nodes disagree on whether it was a show of hands"
        return
    if vote.draft.secret or vote.draft.roll_call:
        yield "it was a show of hands, although it is secret or a roll call"
    if row.object.get("held") != vote.opened_us:
        yield "the show of hands has another time than the officer signed"
    hands = FieldReader(dict(row.object)).inner("hands", Hands.read)
    for measure, totals, most in zip(hands._fields, hands, entitled.presence.voting, strict=True):
        if sum(totals) > most:
            yield f"the {measure} of the show of hands add up to {sum(totals)}, of {most} entitled"
    if publication is None:
        return
    for question, result in publication.counted:
        totals = hands.weights if publication.definition.is_weighted(question) else hands.heads
        heads_differ = result.heads and (*result.heads.counts, result.heads.blank) != hands.heads
        if (*result.counts, result.blank) != totals or heads_differ:
            yield "the result has other totals than the show of hands that the officer signed"


def paper_problems(
    vote: MeetingVote, entitled: EntitledSet, rows: Sequence[AuditLogEntry]
) -> Iterator[str]:
    """Yield each violation of rules 2 and 3."""
    marks = Counter(row.object.get("number") for row in rows if row.what == "paper")
    for number, times in marks.items():
        if number not in entitled.voters:
            yield f"number {number} is marked for paper, and was not entitled"
        if times > 1:
            yield f"number {number} is marked for paper more than once"
    # Until the vote is over, the log may have marks that are newer than `vote`.
    is_over = vote.state != VoteState.OPEN and not vote.awaits_paper
    if vote.paper_marks > len(marks) or (is_over and vote.paper_marks < len(marks)):
        yield f"it has {vote.paper_marks} marks for paper, and officers have signed {len(marks)}"
    if vote.paper_ballots > vote.paper_marks:
        yield f"it has {vote.paper_ballots} papers for {vote.paper_marks} marks"
    if not is_over:
        return
    for row in rows:
        stated = row.object.get("marks"), row.object.get("papers")
        if row.what == "paper-done" and stated != (vote.paper_marks, vote.paper_ballots):
            yield "it has other numbers of marks and papers than the officer signed when finishing"


def roll_call_problems(
    publication: Publication,
    entitled: EntitledSet,
    rows: Sequence[AuditLogEntry],
    votes: Iterable[RollCallVote],
) -> Iterator[str]:
    """Yield each violation of rule 4."""
    named_votes = list(votes)
    voters = entitled.voters
    named = Counter(vote.member for vote in named_votes)
    if strangers := sorted(named - Counter(voters.values())):
        yield f"the roll call names number {strangers[0]} twice, or without being entitled"
        return
    marks = {row.object.get("number") for row in rows if row.what == "paper"}
    marked = {member for number, member in voters.items() if number in marks}
    for vote in named_votes:
        if vote.on_paper != (vote.member in marked):
            yield f"the roll call and the marks disagree on whether {vote.member} voted on paper"
    accepted: Accepted = {}
    for row in rows:
        if row.what == "write-ins":
            accepted = accepted_in(read_review(FieldReader(dict(row.object))))
    adds_up = _adds_up(publication, entitled, named_votes, accepted)
    if len(named_votes) != publication.voted or not adds_up:
        yield "the roll call's answers do not add up to the result"


def _adds_up(
    publication: Publication,
    entitled: EntitledSet,
    votes: Sequence[RollCallVote],
    accepted: Accepted,
) -> bool:
    """Return whether counting the roll call's answers gives the published results."""
    ballots = [(cast("list[Any]", from_json(vote.vote)), vote.member) for vote in votes]
    if any(len(answers) != len(publication.results) for answers, _ in ballots):
        return False
    for index, question in enumerate(publication.definition.questions):
        result = publication.results[index]
        heads = Counter[bytes]()
        weights = Counter[bytes]()
        for answers, member in ballots:
            answer = answers[index]
            if answer == SPOILT:
                packed = SPOILT_PACKED
            elif check(question, answer):  # it returns the problem of an invalid answer
                return False
            else:
                packed = pack(question, answer)
            heads[packed] += 1
            weights[packed] += entitled.weights.get(member, 1)
        weighted = publication.definition.is_weighted(question)
        context = Context(
            weighted=weighted, withdrawn=result.withdrawn, presence=entitled.presence, heads=heads
        )
        lot = bytes.fromhex(publication.definition_hash)
        count_input = CountInput(question, weights if weighted else heads, lot, context)
        if not _gives(count_input, accepted, result):
            return False
    return True


def _gives(count_input: CountInput, accepted: Accepted, result: Result) -> bool:
    """Return whether a question's answers, after any review, have the figures of this result."""
    question_id = count_input.question.id
    if question_id not in accepted:
        return _totals(count(*count_input)) == _totals(result)
    try:
        return _totals(recount(count_input, accepted[question_id])) == _totals(result)
    except ValueError:  # the review does not fit these answers
        return False


def _totals(result: Result) -> object:
    """Return the figures of a result, for comparing."""
    written = result.write_ins.as_json() if result.write_ins else None
    figures = result.counts, result.blank, result.void, result.pairs, result.grades, result.heads
    return figures, written
