"""Prepares a finished election's results and ballots for publication.

`results/` fetches the results, and `quorate_counting.publishing` renders them as JSON, CSV or
HTML. `write_certificate` writes the document that officers sign. `write_ballots` exports the
ballots for other counting programs, if the definition allows it.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, tzinfo
from pathlib import Path
from typing import cast

from quorate_client import (
    Client,
    LocalError,
)
from quorate_client.sync import download_record
from quorate_counting.answers import SPOILT, Answer, pack
from quorate_counting.formats import BallotSet, Candidate, write_abif, write_blt
from quorate_counting.publishing.certificate import MAX_ORGANISATION_LENGTH, Certificate
from quorate_counting.publishing.desk_facts import NO_FACTS, DeskFacts
from quorate_counting.publishing.export import write_certificate_page
from quorate_counting.publishing.parts import PartResult
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import (
    capitalized,
)
from quorate_counting.publishing.sentences import outcome as describe_outcome
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.slate import Slate
from quorate_counting.write_ins import answer_with_votes, reviewed_votes
from quorate_office.i18n import (
    SOURCE_LANGUAGE,
    USUAL_CONVENTIONS,
    Conventions,
    Edge,
    format_time,
    translations,
)
from quorate_office.refusal import require_reviewed
from quorate_office.results.accepted_names import accepted_names
from quorate_office.results.decisions import DecisionLabel, with_label
from quorate_office.results.fetching import (
    describe_irregularities,
    describe_sealed,
    fetch_publication,
    find_publication,
    read_publication,
)
from quorate_office.results.named_votes import describe_roll_call
from quorate_office.results.reports import certify, phrasing_for, report_on
from quorate_office.results.roll_call import RollCall
from quorate_office.results.tellers import tellers_of
from quorate_office.votes.vote import Vote
from quorate_proto.signing.encoding import FieldReader, from_json, to_base64
from quorate_record.audit.audit import audit
from quorate_record.audit.reader import Record
from quorate_record.formats import archive, ballots
from quorate_record.formats.definition import is_weighted
from quorate_record.write_in_review import Accepted, accepted_in, read_review

__all__ = [
    "describe_irregularities",
    "describe_sealed",
    "fetch_publication",
    "find_publication",
    "read_publication",
    "with_tellers",
    "word_certificate",
    "write_ballots",
    "write_certificate",
]

_PAGE_SIZE = 1000


def with_tellers(client: Client, folder: Path, publication: PartResult) -> PartResult:
    """Add who counted the paper ballots, if the officer's folder knows. Raises LocalError."""
    if not isinstance(publication, Publication):
        return publication
    if not publication.paper or not publication.paper.ballots:
        return publication
    return replace(publication, tellers=tellers_of(folder, client.get_election(publication.name)))


def write_certificate(  # noqa: PLR0913 - all but the result are optional
    publication: Publication,
    *,
    organisation: str = "",
    language: str = SOURCE_LANGUAGE,
    zone: tzinfo | None = UTC,
    facts: DeskFacts = NO_FACTS,
    roll_call: RollCall | None = None,
    conventions: Conventions = USUAL_CONVENTIONS,
    decision: DecisionLabel | None = None,
) -> bytes:
    """Return a result's certificate as a page to print and sign. Raises ValueError.

    Args:
        publication: the result, from `fetch_publication`.
        organisation: the body that voted. Without it, the certificate has a line to fill in.
        language: one of `quorate_office.i18n.LANGUAGES`.
        zone: the time zone of the dates. None is this machine's.
        facts: what the officers' store knows, from `desk_facts.read_desk_facts`.
        roll_call: who voted how, from `named_votes.find_roll_call`.
        conventions: the organisation's.
        decision: a decision's number and committee, from `decisions.describe_decision`.
    """
    words = word_certificate(
        None,
        [publication],
        organisation=organisation,
        language=language,
        zone=zone,
        facts=facts,
        roll_call=roll_call,
        conventions=conventions,
        decision=decision,
    )
    return write_certificate_page(words, language)


def word_certificate(  # noqa: PLR0913 - as `write_certificate`
    vote: Vote | None,
    results: Sequence[PartResult],
    *,
    organisation: str,
    language: str,
    zone: tzinfo | None,
    facts: DeskFacts,
    roll_call: RollCall | None,
    conventions: Conventions,
    decision: DecisionLabel | None = None,
) -> Certificate:
    """Return the words of `write_certificate`, also for the parts of a set. Raises ValueError."""
    if len(organisation) > MAX_ORGANISATION_LENGTH:
        raise ValueError(f"organisation: must be at most {MAX_ORGANISATION_LENGTH} characters")

    def show_time(at: datetime, edge: Edge) -> str:
        return format_time(at.astimezone(zone), language, region=conventions.region, edge=edge)

    gettext = translations(language, conventions).gettext
    phrasing = phrasing_for(results, gettext, show_time)
    report = report_on(vote, results, phrasing, facts)
    if isinstance(results[0], Publication):
        report = report.with_named_votes(describe_roll_call(roll_call, results[0], gettext))
    return with_label(certify(vote, report, organisation, phrasing), decision, gettext)


def write_ballots(
    client: Client, publication: Publication, question_id: str, *, in_abif: bool
) -> bytes:
    """Return the ballots of a question, as ABIF or BLT.

    Those of a sealed election come from its full record, which is audited first. Withdrawn
    candidates are struck from the ballots, as in the count. Accepted write-ins become candidates,
    and no spelling is written.
    Raises PermissionDenied where they are not published, and LocalError for scores in BLT and for
    write-ins that wait for their review.
    """
    counted = {question.id: (question, result) for question, result in publication.counted}
    question, result = counted[question_id]
    election_hash = client.get_election_details(publication.name).election.sealed
    record = _audited_record(client, publication.name, election_hash) if election_hash else None
    if result.write_ins and result.write_ins.could_change:
        require_reviewed(publication)
    accepted: Mapping[str, str] = {}
    if result.write_ins and result.write_ins.is_reviewed:
        accepted = _accepted_spellings(client, publication.name, record)[question_id]
    profile = Counter[bytes]()  # the number of votes for each packed answer
    for answer, votes in _answers(client, publication.name, question_id, record):
        reviewed = (
            _with_accepted_names(question, answer, accepted) if question.write_ins else answer
        )
        profile[pack(question, reviewed)] += votes
    slate = Slate(replace(question, none_of_the_above=""), result.withdrawn)
    standing, void_votes = slate.translate(profile)
    answers = dict(standing)
    if void_votes:  # they named only withdrawn candidates, and are written as empty ballots
        answers[b""] = void_votes
    candidates = tuple(
        Candidate(name, withdrawn=choice in result.withdrawn)
        for choice, name in enumerate(question.choices)
    )
    title = _ballots_title(publication, question, result)
    ballot_set = BallotSet(title, slate.question, candidates, answers)
    if in_abif:
        return write_abif(ballot_set)
    try:
        return write_blt(ballot_set)
    except ValueError as error:
        raise LocalError(f"{question_id}: {error}; abif takes both") from error


def _ballots_title(publication: Publication, question: Question, result: Result) -> str:
    """Return the title of exported ballots, with what a reader must know to count them."""
    definition = publication.definition
    title = publication.title
    if len(definition.questions) > 1:
        title += f": {' '.join(question.text.split())}"
    if result.decision == "undecided":
        title += f" ({capitalized(describe_outcome(question, result))})"
    if result.unreviewed:
        title += " (without its write-ins, which nobody has reviewed)"
    if definition.weight_unit and definition.is_weighted(question):
        title += f" (each vote is a share of {definition.weight_unit})"
    return title


def _accepted_spellings(client: Client, name: str, record: Record | None) -> Accepted:
    """Return the review of write-ins: from a sealed `record`, or else from the audit log."""
    accepted: Accepted = {}
    if record is None:
        accepted = accepted_names(client.read_audit_log(), name)
    else:
        election_hash = to_base64(record.definition.e)
        for row in record.actions:
            if row.what == "write-ins" and row.payload.get("election") == election_hash:
                accepted = accepted_in(read_review(FieldReader(row.payload)))
    if not accepted:
        raise LocalError(f"{name}: this node does not have the review of write-ins yet; try again")
    return accepted


def _with_accepted_names(question: Question, answer: Answer, accepted: Mapping[str, str]) -> Answer:
    """Return an answer with a choice for each accepted spelling, and without the other ones."""
    return answer_with_votes(question, reviewed_votes(question, answer, accepted))


def _answers(
    client: Client, name: str, question_id: str, record: Record | None
) -> Iterator[tuple[Answer, int]]:
    """Yield the counted answers to a question with their votes. A sealed `record` has them."""
    if record is None:
        for entry in client.list_answers(name, question_id, page_size=_PAGE_SIZE):
            yield cast("Answer", from_json(entry.answer)), entry.count
        return
    definition = record.definition
    index = [question.id for question in definition.questions].index(question_id)
    last_layer = len(definition.trustees)  # its lists have the fully opened ballots
    for weight in record.weights():
        for opened in record.lists[last_layer, weight]:
            vote = ballots.read_vote(definition, opened)
            answer = vote.answers[index] if isinstance(vote, ballots.OpenedVote) else SPOILT
            if not isinstance(answer, int):  # invalid ballots and spoilt answers are not counted
                yield answer, weight if is_weighted(definition.questions[index]) else 1


def _audited_record(client: Client, name: str, election_hash: bytes) -> Record:
    """Fetch the record of a counted sealed election. Raises LocalError unless its audit passes."""
    content = download_record(client, election_hash, full=True)
    try:
        report, record = audit(archive.read(content), e=election_hash)
    except ValueError as error:
        raise LocalError(f"{name}: the election's record can't be read: {error}") from error
    if record is None or not report.is_good:
        raise LocalError(
            f"{name}: the election's record fails its audit, so no ballots were written. To see"
            " why, use `quorate record fetch --full` and then `quorate audit`"
        )
    if record.outcome is None:
        raise LocalError(f"{name}: this node's record does not have the result yet; try again")
    return record
