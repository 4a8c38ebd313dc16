"""Builds the run-off of an election in which candidates missed the majority, or are tied.

The run-off is an election of its own, with the same voters, rules and description. It has one
question for each that needs a run-off: see `runoff_question`. A sealed election's run-off
is sealed too, with the same trustees, who make new keys for it.

The repeat of questions that are undecided is an election of its own too.
"""

from collections.abc import Iterable
from dataclasses import replace
from datetime import datetime

from quorate_client import LocalError, SealedElection, SealedTerms, WrittenElection, validation
from quorate_client.errors import local_error
from quorate_counting.decision import runoff_candidates, runoff_question, with_candidates
from quorate_counting.definition import MEMBERS, PUBLIC, Definition, DefinitionError
from quorate_counting.people import listed_question, worded_like
from quorate_counting.publishing.publication import Publication
from quorate_counting.questions import Question
from quorate_counting.result import Result
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.letters.wording import Wording
from quorate_office.nominations.declarations import without_declarations
from quorate_office.refusal import require_reviewed
from quorate_record.formats.definition import Definition as SealedDefinition
from quorate_record.formats.meeting_vote import MIN_BALLOTS


def needs_runoff(publication: Publication) -> bool:
    """Return whether any question of a result has gone to a run-off.

    An election has one run-off for all its questions, so that waits for a review of write-ins.
    """
    if publication.awaits_review:
        return False
    return any(runoff_candidates(question, result) for question, result in publication.counted)


def require_runoff(publication: Publication) -> None:
    """Raise LocalError unless a question has gone to a run-off."""
    require_reviewed(publication)
    if not needs_runoff(publication):
        text = f"no question of {publication.name} needs a run-off"
        raise local_error(text, code="no-runoff", name=publication.name)


def default_name(election: str, language: str = SOURCE_LANGUAGE, *, is_sealed: bool = False) -> str:
    """Return a name for an election's run-off. Members read a sealed one's name as its title."""
    if is_sealed and language != SOURCE_LANGUAGE:  # with plain spaces, for officers to type
        return " ".join(Wording(language).plain("runoff.title", title=election).split())
    return f"{election} run-off" if " " in election else f"{election}-runoff"


def runoff_questions(counted: Iterable[tuple[Question, Result]]) -> tuple[Question, ...]:
    """Return the run-off of each question that needs one."""
    questions = list[Question]()
    for question, result in counted:
        if not runoff_candidates(question, result):
            continue
        runoff = runoff_question(question, result)
        questions.append(worded_like(listed_question(question, result), runoff))
    return tuple(questions)


def plan_runoff(  # noqa: PLR0913 - what an officer may choose
    publication: Publication,
    *,
    name: str,
    ends: datetime,
    title: str = "",
    sealed: SealedElection | None = None,
    language: str = SOURCE_LANGUAGE,
) -> WrittenElection:
    """Return the run-off, which opens when it is announced. Raises LocalError.

    Args:
        publication: the first round's result.
        name: the run-off's name.
        ends: when it ends.
        title: the default follows the first round's. A sealed election's title is its name.
        sealed: the first round, if it was sealed.
        language: that of the default title.
    """
    require_runoff(publication)
    first = publication.definition
    if not title:
        # An election without a title of its own passes none on, if its name will do in English.
        needs_title = first.title != publication.name or language != SOURCE_LANGUAGE
        title = Wording(language).plain("runoff.title", title=first.title) if needs_title else name
    definition = replace(first, title=title, questions=runoff_questions(publication.counted))
    return plan_further_vote(name, definition, ends, sealed)


def plan_further_vote(
    name: str, definition: Definition, ends: datetime, sealed: SealedElection | None
) -> WrittenElection:
    """Return a vote that follows another, and opens when it is announced. Raises LocalError.

    `definition` is the first vote's, with a new title and new questions.
    """
    ends_us = validation.timestamp(ends, "ends").ToMicroseconds()
    description = without_declarations(definition.description)
    definition = replace(definition, description=description, opens_us=0, ends_us=ends_us)
    terms = None
    if sealed is not None:
        definition = _with_sealed_settings(replace(definition, title=name), sealed.definition)
        terms = inherited_terms(sealed.definition)
    try:
        Definition.from_json(definition.as_json())  # validates it
    except DefinitionError as error:
        raise LocalError(f"{name}: {error}") from None
    return WrittenElection(name, definition, terms)


def _with_sealed_settings(definition: Definition, first: SealedDefinition) -> Definition:
    """Return a run-off with the settings of its sealed first round, as a file would have them."""
    definition = replace(definition, turnout="everyone", weight_unit=first.weight_unit)
    if not first.codes:
        return definition
    return replace(
        definition,
        audience=MEMBERS if first.audience else PUBLIC,
        codes=first.codes,
        latecomers=first.latecomers,
        officers_see_voters=first.officers_see_voters,
        paper_s=first.paper_s,
    )


def questions_to_repeat(publication: Publication) -> tuple[Question, ...]:
    """Return the undecided questions, without candidates who withdrew, unless all did."""
    questions = list[Question]()
    # Not `publication.counted`: a repeat lists the same candidates, and no accepted write-ins.
    for question, result in zip(publication.definition.questions, publication.results, strict=True):
        if result.decision != "undecided":
            continue
        standing = [choice for choice in question.candidates if choice not in result.withdrawn]
        questions.append(with_candidates(question, standing or question.candidates))
    return tuple(questions)


def inherited_terms(first: SealedDefinition) -> SealedTerms:
    """Return the settings of a sealed election's run-off or repeat.

    Among equal weights, a key holder has chosen no rule for rare ones. That rule is left open
    again, since the new voters' weights may differ.
    """
    terms = sealed_terms(first)
    has_several_weights = len(first.classes) > 1
    if has_several_weights or not first.key_holder:
        return terms
    usual = SealedTerms.held_by_officer()
    if terms.small == "withhold":
        terms = replace(terms, small=usual.small)
    if terms.min_class == MIN_BALLOTS:
        terms = replace(terms, min_class=usual.min_class)
    return terms


def sealed_terms(definition: SealedDefinition) -> SealedTerms:
    """Return the settings of a sealed election, without the page's hash, which may be outdated."""
    names = tuple(trustee.name for trustee in definition.trustees)
    return SealedTerms(
        trustees=() if definition.key_holder else names,
        key_holder=definition.key_holder,
        auditors=definition.auditors,
        complaints=definition.complaints_s,
        late_roll=definition.late_roll,
        min_cast=definition.min_cast,
        min_class=definition.min_class,
        opening_days=definition.opening_days,
        reissues=None if definition.codes else definition.reissues,
        small=definition.small,
        wait_board=definition.wait_board_s,
        wait_last=definition.wait_last_s,
    )
