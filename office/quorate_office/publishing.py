"""Prepares a finished election's results and ballots for publication.

`quorate_counting.publishing` renders the results as JSON, CSV or HTML. `write_certificate` writes
the document that officers sign. `write_ballots` exports the ballots for other counting programs, if
the definition allows it.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import replace
from datetime import UTC, tzinfo
from pathlib import Path
from typing import cast

from quorate_client import (
    Client,
    ElectionDetails,
    GetResultsOutcome,
    LocalError,
    Results,
    SealedElection,
    SealedStage,
)
from quorate_client.sealed.withheld import apply_doubts
from quorate_client.sync import download_record
from quorate_client.validation import from_microseconds
from quorate_counting.answers import SPOILT, Answer, pack
from quorate_counting.definition import Definition
from quorate_counting.formats import BallotSet, Candidate, write_abif, write_blt
from quorate_counting.publishing.certificate import MAX_ORGANISATION_LENGTH, certificate
from quorate_counting.publishing.export import write_certificate_page
from quorate_counting.publishing.publication import Corrections, Publication
from quorate_counting.publishing.sentences import (
    Translate,
    capitalized,
    format_weight,
    untranslated,
)
from quorate_counting.publishing.sentences import outcome as describe_outcome
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_counting.rules import Headcount
from quorate_counting.slate import Slate
from quorate_office.i18n import SOURCE_LANGUAGE, format_time, translations
from quorate_office.paper_tellers import tellers_of
from quorate_proto.signing.encoding import from_json
from quorate_proto.v1.election_pb2 import Election
from quorate_record.audit.audit import audit
from quorate_record.audit.reader import Record
from quorate_record.formats import archive, ballots
from quorate_record.formats.definition import needs_weights
from quorate_record.formats.tally import Outcome, is_weighted

_PAGE_SIZE = 1000


def find_publication(
    client: Client, name: str, *, language: str = SOURCE_LANGUAGE
) -> Publication | None:
    """Return an election's result, if it is published. Raises LocalError."""
    results = client.get_results(name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return None
    return fetch_publication(client, name, results, language=language)


def fetch_publication(
    client: Client, name: str, results: Results, *, language: str = SOURCE_LANGUAGE
) -> Publication:
    """Return AVAILABLE results together with their election's details. Raises LocalError.

    `language` is that of the sentences about a sealed election.
    """
    if not results.result:
        return read_publication(name, results, None)
    details = client.get_election_details(name)
    election_hash = details.election.sealed
    if not election_hash:
        return read_publication(name, results, details)
    sealed = client.get_sealed_election(name, e=election_hash)
    return read_publication(
        name, results, details, describe_sealed(sealed, language), sealed=sealed
    )


def read_publication(
    name: str,
    results: Results,
    now: ElectionDetails | None,
    about_sealed: Iterable[str] = (),
    *,
    sealed: SealedElection | None = None,
) -> Publication:
    """Build a publication from a node's AVAILABLE results. Raises LocalError.

    `now` is ignored if the results have only counts, as from a node of version 0.1 or with an end
    after the year 2255. `about_sealed` has the sentences of `describe_sealed`. A sealed election
    needs `sealed`, fetched after the results: only that says which ballots are withheld.
    """
    if now is None or not results.result:
        choices = [count.choice for count in results.counts]
        plain = Definition.of_one_choice(name, choices, (), 0)
        return Publication.from_counts(name, plain, [count.count for count in results.counts])
    election = now.election
    try:
        publication = Publication.read(
            name,
            now.definition,
            results.result,
            committed=bool(election.definition_hash or election.sealed),
            casting_votes=results.casting_votes,
        )
    except (ValueError, KeyError) as error:
        reason = "this program can't read the result; a newer quorate may"
        raise LocalError(f"{name}: {reason}") from error
    turnout = election.turnout
    if publication.electorate is None and turnout.eligible:
        electorate = Headcount(turnout.eligible, turnout.eligible_weight)
        publication = replace(publication, electorate=electorate, voted_weight=turnout.voted_weight)
    if election.sealed and not needs_weights(now.definition.questions):
        # Such an election's list of ballots may have every ballot at weight 1.
        publication = replace(publication, voted_weight=None)
    publication = apply_doubts(publication, now, sealed)
    return replace(
        publication,
        about_sealed=tuple(about_sealed),
        opened_us=max(election.open_time.ToMicroseconds(), election.announce_time.ToMicroseconds()),
        closed_us=election.end_time.ToMicroseconds(),
        corrections=_read_corrections(election),
        heading=election.title if election.meeting else "",
    )


def with_tellers(client: Client, folder: Path, publication: Publication) -> Publication:
    """Add who counted the paper ballots, if the officer's folder knows. Raises LocalError."""
    if not publication.paper or not publication.paper.ballots:
        return publication
    return replace(publication, tellers=tellers_of(folder, client.get_election(publication.name)))


def _read_corrections(election: Election) -> Corrections:
    """Return an election's corrections. A chair's closing of a meeting's vote is not one."""
    corrections = election.corrections
    # Without the field `disputed_marks`, any dispute may concern a mark for paper.
    may_dispute_marks = corrections.disputed > 0 and election.paper.marks > 0
    knows_marks = corrections.HasField("disputed_marks") or not may_dispute_marks
    return Corrections(
        added=corrections.added,
        rekeyed=corrections.rekeyed,
        disputed=Headcount(corrections.disputed, corrections.disputed_weight),
        disputed_marks=corrections.disputed_marks if knows_marks else None,
        notices=tuple(
            (notice.text, notice.time.ToMicroseconds()) for notice in corrections.notices
        ),
        extensions_us=tuple(new_end.ToMicroseconds() for new_end in corrections.extensions),
        closed_early=corrections.closed_early and not election.meeting,
        restored_to_us=election.restore.data_time.ToMicroseconds(),
    )


def write_certificate(
    publication: Publication,
    *,
    organisation: str = "",
    language: str = SOURCE_LANGUAGE,
    zone: tzinfo | None = UTC,
) -> bytes:
    """Return a result's certificate as a page to print and sign. Raises ValueError.

    Args:
        publication: the result, from `fetch_publication`.
        organisation: the body that voted. Without it, the certificate has a line to fill in.
        language: one of `quorate_office.i18n.LANGUAGES`.
        zone: the time zone of the dates. None is this machine's.
    """
    if len(organisation) > MAX_ORGANISATION_LENGTH:
        raise ValueError(f"organisation: must be at most {MAX_ORGANISATION_LENGTH} characters")

    def show_time(microseconds: int) -> str:
        return format_time(from_microseconds(microseconds).astimezone(zone), language)

    words = certificate(publication, organisation, show_time, translations(language).gettext)
    return write_certificate_page(words, language)


def write_ballots(
    client: Client, publication: Publication, question_id: str, *, in_abif: bool
) -> bytes:
    """Return the ballots of a question, as ABIF or BLT.

    Those of a sealed election come from its public record, which is audited first. Withdrawn
    candidates are struck from the ballots, as in the count.
    Raises PermissionDenied where they are not published, and LocalError for scores in BLT.
    """
    counted = {question.id: (question, result) for question, result in publication.counted}
    question, result = counted[question_id]
    profile = Counter[bytes]()  # the number of votes for each packed answer
    for answer, votes in _answers(client, publication.name, question_id):
        profile[pack(question, answer)] += votes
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
    if definition.weight_unit and definition.is_weighted(question):
        title += f" (each vote is a share of {definition.weight_unit})"
    return title


def _answers(client: Client, name: str, question_id: str) -> Iterator[tuple[Answer, int]]:
    """Yield the counted answers to a question, each with its number of votes."""
    election_hash = client.get_election_details(name).election.sealed
    if not election_hash:
        for entry in client.list_answers(name, question_id, page_size=_PAGE_SIZE):
            yield cast("Answer", from_json(entry.answer)), entry.count
        return
    record = _audited_record(client, name, election_hash)
    definition = record.definition
    index = [question.id for question in definition.questions].index(question_id)
    last_layer = len(definition.trustees)  # its lists have the fully opened ballots
    for weight in record.weights():
        for opened in record.lists[last_layer, weight]:
            vote = ballots.read(definition, opened)
            answer = vote.answers[index] if isinstance(vote, ballots.Vote) else SPOILT
            if not isinstance(answer, int):  # invalid ballots and spoilt answers are not counted
                yield answer, weight if is_weighted(definition.questions[index]) else 1


def _audited_record(client: Client, name: str, election_hash: bytes) -> Record:
    """Fetch the record of a counted sealed election. Raises LocalError unless its audit passes."""
    content = download_record(client, election_hash)
    try:
        report, record = audit(archive.read(content), e=election_hash)
    except ValueError as error:
        raise LocalError(f"{name}: the election's record can't be read: {error}") from error
    if record is None or not report.is_good:
        raise LocalError(
            f"{name}: the election's record fails its audit, so no ballots were written. To see"
            " why, use `quorate record fetch` and then `quorate audit`"
        )
    if record.outcome is None:
        raise LocalError(f"{name}: this node's record does not have the result yet; try again")
    return record


def describe_sealed(election: SealedElection, language: str = SOURCE_LANGUAGE) -> Iterator[str]:
    """Yield the sentences below a sealed election's published result. Raises ValueError.

    They are its fingerprint, who held the keys, any irregularities, and whether the result is
    final.
    """
    definition = election.definition
    # The English sentences are also in the JSON and CSV exports, whose numbers programs read.
    translate = untranslated if language == SOURCE_LANGUAGE else translations(language).gettext
    yield translate("Secret ballot {}").format(election.fingerprint)
    if definition.key_holder:
        yield translate("An election officer held the key to the ballots.")
    else:
        names = ", ".join(trustee.name for trustee in definition.trustees)
        yield translate("Trustees: {}.").format(names)
    yield from describe_irregularities(election, translate)
    if election.stage == SealedStage.FINAL and definition.key_holder:
        yield translate("The result is final.")
    elif election.stage == SealedStage.FINAL:
        yield translate("Officers have confirmed it: it is final.")
    elif definition.complaints_s:
        until = format_time(from_microseconds(election.response.complaints_until_us), language)
        yield translate("Provisional: complaints may come until {}.").format(until)
    elif not definition.key_holder:
        yield translate("Provisional: an officer has yet to confirm the result.")


def describe_irregularities(
    election: SealedElection, translate: Translate = untranslated
) -> Iterator[str]:
    """Yield sentences on a counted election's ballots that did not count. Raises ValueError."""
    response = election.response
    outcome = Outcome.read(response.outcome)
    if response.unopened:
        yield translate("Ballots that did not open, and don't count: {:,}.").format(
            response.unopened
        )
    if response.copies:
        yield translate("Copies of other ballots, which don't count: {:,}.").format(response.copies)
    if response.contested:
        missing = translate("Ballots with a receipt that are missing from the board: {:,}.")
        yield missing.format(response.contested)
    if len(outcome.invalid) == 1:
        yield translate("1 ballot was invalid, and not counted.")
    elif outcome.invalid:
        yield translate("{:,} ballots were invalid, and not counted.").format(len(outcome.invalid))
    if outcome.duplicates:
        several = translate("Trackers that are there more than once, and count each time: {}.")
        yield several.format(len(outcome.duplicates))
    if outcome.withheld:
        definition = election.definition
        unit = definition.weight_unit if needs_weights(definition.questions) else ""
        weights = [format_weight(weight, unit, translate) for weight in outcome.withheld]
        has_commas = any("," in weight for weight in weights)
        separator = "; " if unit or has_commas else ", "
        few = translate("So few ballots had weight {} that they stay unopened, and don't count.")
        yield few.format(separator.join(weights))
