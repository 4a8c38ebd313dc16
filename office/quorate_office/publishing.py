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
    now = client.get_election_details(name)
    sealed = now.election.sealed
    election = client.get_sealed_election(name, e=sealed) if sealed else None
    about_sealed = describe_sealed(election, language) if election else ()
    return read_publication(name, results, now, about_sealed, sealed=election)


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
    committed = bool(now.election.definition_hash or now.election.sealed)
    try:
        found = Publication.read(
            name,
            now.definition,
            results.result,
            committed=committed,
            casting_votes=results.casting_votes,
        )
    except (ValueError, KeyError) as error:
        reason = "this program can't read the result; a newer quorate may"
        raise LocalError(f"{name}: {reason}") from error
    if found.electorate is None and (turnout := now.election.turnout).eligible:
        electorate = Headcount(turnout.eligible, turnout.eligible_weight)
        found = replace(found, electorate=electorate, voted_weight=turnout.voted_weight)
    if now.election.sealed and not needs_weights(now.definition.questions):
        found = replace(found, voted_weight=None)  # such a board may have every ballot at weight 1
    found = apply_doubts(found, now, sealed)
    starts = (now.election.open_time, now.election.announce_time)
    return replace(
        found,
        about_sealed=tuple(about_sealed),
        opened_us=max(each.ToMicroseconds() for each in starts),
        closed_us=now.election.end_time.ToMicroseconds(),
        corrections=_read_corrections(now.election),
        heading=now.election.title if now.election.meeting else "",
    )


def with_tellers(client: Client, folder: Path, publication: Publication) -> Publication:
    """Add who counted the paper ballots, if the officer's folder knows. Raises LocalError."""
    if not publication.paper or not publication.paper.ballots:
        return publication
    return replace(publication, tellers=tellers_of(folder, client.get_election(publication.name)))


def _read_corrections(election: Election) -> Corrections:
    """Return an election's corrections. That the chair closes a meeting's vote is none."""
    made = election.corrections
    knows_marks = made.HasField("disputed_marks") or not (made.disputed and election.paper.marks)
    return Corrections(
        added=made.added,
        rekeyed=made.rekeyed,
        disputed=Headcount(made.disputed, made.disputed_weight),
        disputed_marks=made.disputed_marks if knows_marks else None,
        notices=tuple((each.text, each.time.ToMicroseconds()) for each in made.notices),
        extensions_us=tuple(each.ToMicroseconds() for each in made.extensions),
        closed_early=made.closed_early and not election.meeting,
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
    questions = {question.id: (question, result) for question, result in publication.counted}
    (question, result), profile = questions[question_id], Counter[bytes]()
    for answer, votes in _answers(client, publication.name, question_id):
        profile[pack(question, answer)] += votes
    title = publication.title
    if len(questions) > 1:
        title = f"{title}: {' '.join(question.text.split())}"
    if result.decision == "undecided":
        title = f"{title} ({capitalized(describe_outcome(question, result))})"
    if (unit := publication.definition.weight_unit) and publication.definition.is_weighted(
        question
    ):
        title = f"{title} (each vote is a share of {unit})"
    slate = Slate(replace(question, none_of_the_above=""), result.withdrawn)
    standing, void = slate.translate(profile)
    candidates = tuple(
        Candidate(name, withdrawn=choice in result.withdrawn)
        for choice, name in enumerate(question.choices)
    )
    emptied = {b"": void} if void else {}
    held = BallotSet(title, slate.question, candidates, {**standing, **emptied})
    if in_abif:
        return write_abif(held)
    try:
        return write_blt(held)
    except ValueError as error:
        raise LocalError(f"{question_id}: {error}; abif takes both") from error


def _answers(client: Client, name: str, question_id: str) -> Iterator[tuple[Answer, int]]:
    """Yield the counted answers to a question, each with its number of votes."""
    e = client.get_election_details(name).election.sealed
    if not e:
        for entry in client.list_answers(name, question_id, page_size=1000):
            yield cast("Answer", from_json(entry.answer)), entry.count
        return
    record = _audited_record(client, name, e)
    definition = record.definition
    index = [question.id for question in definition.questions].index(question_id)
    for weight in record.weights():
        for opened in record.lists[len(definition.trustees), weight]:
            vote = ballots.read(definition, opened)
            answer = vote.answers[index] if isinstance(vote, ballots.Vote) else SPOILT
            if not isinstance(answer, int):  # invalid ballots and spoilt answers are not counted
                yield answer, weight if is_weighted(definition.questions[index]) else 1


def _audited_record(client: Client, name: str, e: bytes) -> Record:
    """Fetch the record of a counted sealed election. Raises LocalError unless its audit passes."""
    content = download_record(client, e)
    try:
        report, record = audit(archive.read(content), e=e)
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
    translate = translations(language).gettext
    yield translate("Secret ballot {}").format(election.fingerprint)
    if definition.key_holder:
        yield translate("An election officer held the key to the ballots.")
    else:
        yield translate("Trustees: {}.").format(", ".join(of.name for of in definition.trustees))
    yield from describe_irregularities(election, translate)
    if election.stage == SealedStage.FINAL:
        confirmed = translate("Officers have confirmed it: it is final.")
        yield translate("The result is final.") if definition.key_holder else confirmed
    elif definition.complaints_s:
        until = from_microseconds(election.response.complaints_until_us)
        shown = format_time(until, language)
        yield translate("Provisional: complaints may come until {}.").format(shown)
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
        unit = election.definition.weight_unit * needs_weights(election.definition.questions)
        weights = ("; " if unit else ", ").join(
            format_weight(each, unit, translate) for each in outcome.withheld
        )
        few = translate("So few ballots had weight {} that they stay unopened, and don't count.")
        yield few.format(weights)
