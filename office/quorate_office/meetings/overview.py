"""A meeting's votes in words, each with the chair's next step."""

from collections.abc import Sequence
from typing import NamedTuple

from quorate_client import (
    Meeting,
    MeetingVote,
    SealedElection,
)
from quorate_counting.decision import awaits_casting_vote
from quorate_counting.publishing.corrections import describe_corrections
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.rule_wording import (
    describe_reading,
    describe_rules,
    describe_tie_rule,
)
from quorate_counting.publishing.sections import Section, sections
from quorate_counting.publishing.sentences import Translate, display_names
from quorate_counting.questions import Question
from quorate_office.agenda_numbers import vote_numbers
from quorate_office.elections.runoff import needs_runoff
from quorate_office.meetings import guards, votes, weighting
from quorate_office.publishing import describe_irregularities


class CountedVote(NamedTuple):
    """The result of a meeting's vote, and its sealed election if it was secret."""

    publication: Publication
    sealed: SealedElection | None


class Item(NamedTuple):
    """A vote as the chair and the hall see it.

    Attributes:
        number: on the agenda, such as "2a".
        label: what its title says beyond the wording, such as "Run-off".
        lacks_quorum: too few attended when it opened, so it cannot decide anything.
        counted_by: by weight or by heads; empty if no member has a weight.
        irregularities: sentences on corrections, and on secret ballots that did not count.
        tied: the motions that wait for the casting vote.
        needs_repeat: withheld or uncounted ballots left it undecided, and it has not been repeated.
        has_rare_weights: some were withheld for their weight, so a repeat could count them.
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


def describe_remarks(counted: CountedVote, gettext: Translate) -> list[str]:
    """Return plain sentences on a vote's corrections, and on ballots that did not count."""
    publication, sealed = counted
    uncounted = describe_irregularities(sealed, gettext) if sealed else ()
    return [*describe_corrections(publication, gettext, name=str), *uncounted]


def describe_vote(
    meeting: Meeting, vote: MeetingVote, counted: CountedVote | None, gettext: Translate
) -> Item:
    """Return a vote with its rules, and with what its result leaves to do."""
    names = vote_numbers(meeting)
    rules = [
        sentence
        for each in vote.draft.questions
        for sentence in describe_rules(
            each,
            weighted=vote.draft.weighted if each.weighted is None else each.weighted,
            gettext=gettext,
            weight_unit=meeting.terms.weight_unit,
            names=display_names(each, gettext),
        )
        + describe_tie_rule(each, gettext)
        + describe_reading(each, gettext)
    ]
    label = vote.draft.title
    if len(vote.draft.questions) == 1:
        label = label.removesuffix(votes.title_for(vote.draft.questions[0].text)).rstrip(": ")
    item = Item(
        names[vote.name],
        vote,
        label,
        rules,
        guards.lacks_quorum(meeting, vote),
        weighting.describe_weighting(meeting, vote, gettext),
        weighting.sorts_by_weight(meeting, vote.draft),
    )
    if counted is None:
        return item
    publication, sealed = counted
    withholds = any(it.withheld and it.decision == "undecided" for it in publication.results)
    return item._replace(
        outcomes=sections(publication, gettext),
        irregularities=describe_remarks(counted, gettext),
        tied=[each[0] for each in publication.counted if awaits_casting_vote(*each)],
        needs_runoff=needs_runoff(publication) and votes.runoff_name(vote.name) not in names,
        has_rare_weights=bool(withholds and sealed and sealed.definition.classes[1:]),
        needs_repeat=bool(publication.undecided) and votes.repeat_name(vote.name) not in names,
    )
