"""A meeting's votes in words, each with the chair's next step."""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from quorate_client import Meeting, MeetingVote, SealedElection, SealedStage
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.display import visible
from quorate_counting.publishing.corrections import describe_corrections, describe_remarks
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.rule_wording import (
    describe_reading,
    describe_rules,
    describe_tie_rule,
    describe_vote_limits,
)
from quorate_counting.publishing.sections import Section, sections
from quorate_counting.publishing.sentences import Translate, display_names
from quorate_counting.questions import Question
from quorate_office.elections.runoff import needs_runoff
from quorate_office.meetings import guards, votes, weighting
from quorate_office.meetings.amendments import Outcome, outcome_of
from quorate_office.publishing import describe_irregularities
from quorate_office.votes.advance import advance_definition, as_item
from quorate_office.votes.agenda_numbers import amended_number, vote_numbers


class CountedVote(NamedTuple):
    """The result of a meeting's vote, and its sealed election if it was secret."""

    publication: Publication
    sealed: SealedElection | None


class OwnElection(NamedTuple):
    """What only the election of an item knows, once voting has opened with the notice.

    Attributes:
        entitled: the number of its voters.
        withdrawn: the candidates who have withdrawn, as indexes of the choices, by question id.
        lacks_backup: its key is at this desk, and no backup of it was saved.
    """

    entitled: int
    withdrawn: Mapping[str, Collection[int]]
    lacks_backup: bool


class Item(NamedTuple):
    """A vote as the chair and the hall see it.

    Attributes:
        number: on the agenda, such as "2a".
        label: what its title says beyond the wording, such as "Run-off".
        lacks_quorum: too few attended when it opened, so it cannot decide anything.
        counted_by: by weight or by heads; empty if no member has a weight.
        irregularities: sentences on corrections, secret ballots that did not count, and remarks.
        tied: the motions that wait for the casting vote.
        awaits_review: it is undecided until an officer has reviewed its write-ins.
        may_review: it has write-ins that can still be reviewed, even if they change nothing.
        needs_repeat: withheld or uncounted ballots left it undecided, and it has not been repeated.
        has_rare_weights: some were withheld for their weight, so a repeat could count them.
        amends: the number of the motion that it amends, or "".
        as_amendment: what its result means, if it is an amendment.
        advance: the state of its own election, once that has opened with the notice.
    """

    number: str
    vote: MeetingVote
    label: str
    rules: Sequence[str]
    lacks_quorum: bool
    counted_by: str
    sorts_by_weight: bool
    outcomes: Sequence[Section] = ()
    irregularities: Sequence[str] = ()
    tied: Sequence[Question] = ()
    needs_runoff: bool = False
    needs_repeat: bool = False
    has_rare_weights: bool = False
    awaits_review: bool = False
    may_review: bool = False
    amends: str = ""
    as_amendment: Outcome = Outcome.UNDECIDED
    advance: OwnElection | None = None


def describe_notes(counted: CountedVote, gettext: Translate) -> list[str]:
    """Return plain sentences on a vote's corrections, ballots that did not count, and remarks."""
    publication, sealed = counted
    uncounted = describe_irregularities(sealed, gettext) if sealed else ()
    remarks = describe_remarks(publication, gettext, name=visible)
    return [*describe_corrections(publication, gettext, name=str), *uncounted, *remarks]


def describe_vote(
    meeting: Meeting, vote: MeetingVote, counted: CountedVote | None, gettext: Translate
) -> Item:
    """Return a vote with its rules, and with what its result leaves to do."""
    numbers = vote_numbers(meeting)
    item = Item(
        number=numbers[vote.name],
        vote=vote,
        label=_label(vote),
        rules=_describe_all_rules(meeting, vote, gettext),
        lacks_quorum=guards.lacks_quorum(meeting, vote),
        counted_by=weighting.describe_weighting(meeting, vote, gettext),
        sorts_by_weight=weighting.sorts_by_weight(meeting, vote.draft),
        amends=amended_number(meeting, vote.name),
    )
    if counted is None:
        return item

    counted = counted._replace(publication=as_item(counted.publication, meeting))
    publication, sealed = counted
    tied = [
        question
        for question, result in publication.counted
        if awaits_casting_vote(question, result)
    ]
    is_undecided_by_withholding = any(
        result.withheld and result.decision == "undecided" for result in publication.results
    )
    has_weight_classes = sealed is not None and len(sealed.definition.classes) > 1
    stays_undecided = bool(publication.undecided) and not publication.awaits_review
    return item._replace(
        outcomes=sections(publication, gettext),
        irregularities=describe_notes(counted, gettext),
        tied=tied,
        as_amendment=outcome_of(publication),
        needs_runoff=needs_runoff(publication) and votes.runoff_name(vote.name) not in numbers,
        has_rare_weights=is_undecided_by_withholding and has_weight_classes,
        needs_repeat=stays_undecided and votes.repeat_name(vote.name) not in numbers,
        awaits_review=publication.awaits_review and may_review(vote, counted),
        may_review=may_review(vote, counted),
    )


def may_review(vote: MeetingVote, counted: CountedVote) -> bool:
    """Return whether a vote has write-ins that an officer can still review."""
    publication, sealed = counted
    is_confirmed = sealed is not None and sealed.stage is SealedStage.FINAL
    return publication.has_unreviewed and not is_confirmed and not vote.deleted


def _label(vote: MeetingVote) -> str:
    """Return the title without the question that it repeats: "Run-off: Who?" gives "Run-off"."""
    if len(vote.draft.questions) != 1:
        return vote.draft.title
    [question] = vote.draft.questions
    return vote.draft.title.removesuffix(votes.title_for(question.text)).rstrip(": ")


def _describe_all_rules(meeting: Meeting, vote: MeetingVote, gettext: Translate) -> list[str]:
    sentences = list[str]()
    questions = vote.draft.questions
    if vote.draft.in_advance:  # its quorum is not that of the hall
        questions = advance_definition(vote.draft, meeting.terms).questions
    for question in questions:
        sentences += describe_vote_limits(question, gettext)
        sentences += describe_rules(
            question,
            weighted=vote.draft.weighted if question.weighted is None else question.weighted,
            gettext=gettext,
            weight_unit=meeting.terms.weight_unit,
            names=display_names(question, gettext),
        )
        sentences += describe_tie_rule(question, gettext)
        sentences += describe_reading(question, gettext)
    return sentences
