"""Reads a finished election's result from the cluster. `publishing.py` makes documents of it."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from datetime import datetime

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
from quorate_client.validation import from_microseconds
from quorate_counting.definition import Definition
from quorate_counting.publishing.numbers import number_format
from quorate_counting.publishing.publication import Corrections, Finality, Publication, Remark
from quorate_counting.publishing.sentences import (
    Translate,
    decimal,
    untranslated,
)
from quorate_counting.publishing.turnout import describe_withheld
from quorate_counting.rules import Headcount
from quorate_proto.v1.election_pb2 import Election
from quorate_record.formats.definition import needs_weights

FormatEnd = Callable[[datetime], str]
_ENGLISH = "en"
"""It needs no catalogue, and so not `quorate_office.i18n`, which is slow to load."""


def find_publication(
    client: Client,
    name: str,
    *,
    language: str = _ENGLISH,
    format_end: FormatEnd | None = None,
    region: str = "",
) -> Publication | None:
    """Return an election's result, if it is published. Raises LocalError."""
    results = client.get_results(name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return None
    return fetch_publication(
        client, name, results, language=language, format_end=format_end, region=region
    )


def fetch_publication(  # noqa: PLR0913 - some only choose the wording
    client: Client,
    name: str,
    results: Results,
    *,
    language: str = _ENGLISH,
    format_end: FormatEnd | None = None,
    region: str = "",
) -> Publication:
    """Return AVAILABLE results together with their election's details. Raises LocalError.

    `language`, `format_end` and `region` are for `describe_sealed`.
    """
    if not results.result:
        return read_publication(name, results, None)
    details = client.get_election_details(name)
    election_hash = details.election.sealed
    if not election_hash:
        return read_publication(name, results, details)
    sealed = client.get_sealed_election(name, e=election_hash)
    about_sealed = describe_sealed(sealed, language, format_end, region)
    return read_publication(name, results, details, about_sealed, sealed=sealed)


def read_publication(
    name: str,
    results: Results,
    now: ElectionDetails | None,
    about_sealed: Iterable[str] = (),
    *,
    sealed: SealedElection | None = None,
) -> Publication:
    """Build a publication from a node's AVAILABLE results. Raises LocalError.

    `now` is ignored if the results have only counts, as with an end after the year 2255.
    `about_sealed` has the sentences of `describe_sealed`. A sealed election needs `sealed`, fetched
    after the results: only that says which ballots are withheld.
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
            write_ins=results.write_ins,
        )
    except (ValueError, KeyError) as error:
        reason = "this program can't read the result; a newer quorate may"
        raise LocalError(f"{name}: {reason}") from error
    publication = publication.with_unlike(results.unlike_votes, at_most=results.unlike_at_most)
    publication = publication.with_excess(results.excess_votes)
    turnout = election.turnout
    if publication.electorate is None and turnout.eligible:
        electorate = Headcount(turnout.eligible, turnout.eligible_weight)
        publication = replace(publication, electorate=electorate, voted_weight=turnout.voted_weight)
    if election.sealed and not needs_weights(now.definition.questions):
        # Such an election's list of ballots may have every ballot at weight 1.
        publication = replace(publication, voted_weight=None)
    publication = apply_doubts(publication, now, sealed)
    sentences = tuple(about_sealed)
    return replace(
        publication,
        about_sealed=sentences,
        finality=_read_finality(sealed) if sealed and sentences else "",
        opened_us=max(election.open_time.ToMicroseconds(), election.announce_time.ToMicroseconds()),
        closed_us=election.end_time.ToMicroseconds(),
        corrections=_read_corrections(election),
        heading=election.title if election.meeting else "",
        all_voted=election.all_voted,
        withheld_weights=_read_withheld(publication, sealed) if sealed and sentences else (),
    )


def _read_withheld(publication: Publication, sealed: SealedElection) -> tuple[int, ...]:
    """Return `Publication.withheld_weights`. Most outcomes need not be parsed again for it."""
    from quorate_record.formats.tally import Outcome  # noqa: PLC0415 - plain results never need it

    has_withheld = any(result.withheld for result in publication.results)
    if not has_withheld or not needs_weights(sealed.definition.questions):
        return ()
    return Outcome.read(sealed.response.outcome).withheld


def _read_corrections(election: Election) -> Corrections:
    """Return an election's corrections. A chair's closing of a meeting's vote is not one."""
    corrections = election.corrections
    # Without the field `disputed_marks`, any dispute may concern a mark for paper.
    may_dispute_marks = corrections.disputed > 0 and election.paper.marks > 0
    knows_marks = corrections.HasField("disputed_marks") or not may_dispute_marks
    return Corrections(
        added=corrections.added,
        rekeyed=corrections.rekeyed,
        may_be_blocked=bool(election.part_of),
        disputed=Headcount(corrections.disputed, corrections.disputed_weight),
        disputed_marks=corrections.disputed_marks if knows_marks else None,
        notices=tuple(
            (notice.text, notice.time.ToMicroseconds()) for notice in corrections.notices
        ),
        extensions_us=tuple(new_end.ToMicroseconds() for new_end in corrections.extensions),
        closed_early=corrections.closed_early and not election.meeting,
        restored_to_us=election.restore.data_time.ToMicroseconds(),
        remarks=tuple(
            Remark(remark.text, remark.time.ToMicroseconds(), remark.officer)
            for remark in corrections.remarks
        ),
    )


def _read_finality(election: SealedElection) -> Finality:
    definition = election.definition
    if election.stage == SealedStage.FINAL:
        return "final"
    return "provisional" if definition.complaints_s or not definition.key_holder else ""


def describe_sealed(
    election: SealedElection,
    language: str = _ENGLISH,
    format_end: FormatEnd | None = None,
    region: str = "",
) -> Iterator[str]:
    """Yield the sentences below a sealed election's published result. Raises ValueError.

    They are its fingerprint, who held the keys, any irregularities, and whether the result is
    final. Without `format_end`, the end of the time for complaints is in UTC. Numbers follow
    the `region`.
    """
    definition = election.definition
    translate = _translator(language, region)
    yield translate("Secret ballot {}").format(election.fingerprint)
    if definition.key_holder:
        yield translate("An election officer held the key to the ballots.")
    else:
        names = ", ".join(trustee.name for trustee in definition.trustees)
        yield translate("Trustees: {}.").format(names)
    yield from describe_irregularities(election, translate)
    finality = _read_finality(election)
    if finality == "final" and definition.key_holder:
        yield translate("The result is final.")
    elif finality == "final":
        yield translate("Officers have confirmed it: it is final.")
    elif definition.complaints_s:
        from quorate_office.i18n import format_time  # noqa: PLC0415 - it is slow to load

        deadline = from_microseconds(election.response.complaints_until_us)
        until = format_end(deadline) if format_end else format_time(deadline, language)
        yield translate("Provisional: complaints may come until {}.").format(until)
    elif finality:
        yield translate("Provisional: an officer has yet to confirm the result.")


def _translator(language: str, region: str) -> Translate:
    if language == _ENGLISH and not region:
        # These sentences are also in the JSON and CSV exports, whose numbers programs read.
        return untranslated
    from quorate_office.i18n import Conventions, translations  # noqa: PLC0415 - slow to load

    return translations(language, Conventions(region)).gettext


def describe_irregularities(
    election: SealedElection, translate: Translate = untranslated
) -> Iterator[str]:
    """Yield sentences on a counted election's ballots that did not count. Raises ValueError."""
    from quorate_record.formats.tally import Outcome  # noqa: PLC0415 - plain results never need it

    response = election.response
    outcome = Outcome.read(response.outcome)
    marks = number_format(translate)
    invalid = len(outcome.invalid)
    several_invalid = translate("{} ballots were invalid, and not counted.")
    one_invalid = translate("1 ballot was invalid, and not counted.")
    missing = translate("Ballots with a receipt that are missing from the board: {}.")
    duplicates = translate("Trackers that are there more than once, and count each time: {}.")
    for sentence, count in (
        (translate("Ballots that did not open, and don't count: {}."), response.unopened),
        (translate("Copies of other ballots, which don't count: {}."), response.copies),
        (missing, response.contested),
        (one_invalid if invalid == 1 else several_invalid, invalid),
    ):
        if count:
            yield sentence.format(marks.grouped(str(count)))
    if outcome.duplicates:
        yield duplicates.format(decimal(len(outcome.duplicates), 0, translate))
    definition = election.definition
    if outcome.withheld == (1,) and not needs_weights(definition.questions):
        yield translate("So few ballots were cast that they stay unopened, and don't count.")
    elif outcome.withheld:
        unit = definition.weight_unit if needs_weights(definition.questions) else ""
        yield describe_withheld(outcome.withheld, unit, translate)
