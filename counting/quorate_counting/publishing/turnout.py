"""The wording of an election's turnout, and of how its votes were given."""

from collections.abc import Iterator
from dataclasses import replace

from quorate_counting.publishing.percentages import percentage
from quorate_counting.publishing.publication import PaperCount, Publication
from quorate_counting.publishing.sentences import Translate, format_weight, untranslated


def describe_turnout(
    publication: Publication, gettext: Translate = untranslated, *, with_missing: bool = True
) -> list[str]:
    """Return the turnout by heads, by weight if a rule uses weights, and `describe_counting`."""
    counting = describe_counting(publication, gettext, with_missing=with_missing)
    return [*_turnout(publication, gettext), *counting]


def _turnout(publication: Publication, gettext: Translate) -> Iterator[str]:
    definition = publication.definition
    voted = publication.voted
    electorate = publication.electorate
    weight = publication.voted_weight
    if not electorate or not electorate.voters:
        one = gettext("{} ballot was cast.")
        several = gettext("{} ballots were cast.")
        if not definition.by_hands:
            yield (one if voted == 1 else several).format(voted)
        return
    quorums = [each.quorum.threshold for each in definition.questions if each.quorum]

    def turnout(sentence: str, part: int, whole: int, unit: str = "") -> str:
        figures = (format_weight(each, unit, gettext) for each in (part, whole))
        return sentence.format(*figures, percentage(part, whole, quorums, gettext))

    if publication.has_heads:
        yield turnout(gettext("{} of {} voters voted ({})."), voted, electorate.voters)
    if publication.has_weights and weight is not None and electorate.weight:
        sentence = gettext("By weight, that is {} of {} ({}).")
        if definition.weight_unit:
            sentence = gettext("{} of {} shares voted ({}).")
        elif not publication.has_heads:
            sentence = gettext("A weight of {} of {} voted ({}).")
        yield turnout(sentence, weight, electorate.weight, definition.weight_unit)


def describe_counting(
    publication: Publication, gettext: Translate = untranslated, *, with_missing: bool = True
) -> list[str]:
    """Return the sentences on a show of hands, a roll call and paper ballots; often none.

    Turn `with_missing` off beside a verdict that already states the marks without a paper.
    """
    if publication.definition.by_hands:
        return [gettext("The vote was taken by show of hands.")]
    paper = publication.paper
    is_meetings = bool(publication.heading)
    sentences: list[str] = []
    if paper and (paper.marks or not is_meetings):
        stated = paper if with_missing else replace(paper, marks=paper.ballots, uncounted=0)
        sentences += describe_paper(stated, gettext)
    if publication.definition.roll_call:
        sentences.append(gettext("This was a roll call: the minutes say who voted how."))
    return sentences


def describe_paper(paper: PaperCount, gettext: Translate = untranslated) -> Iterator[str]:
    """Yield the number of paper ballots, and of late marks and missing papers if there are any."""
    one = gettext("1 ballot was on paper.")
    several = gettext("{} ballots were on paper.")
    yield (one if paper.ballots == 1 else several).format(paper.ballots)
    if paper.late_marks:
        one = gettext("1 voter was marked for paper after online voting had ended.")
        several = gettext("{} voters were marked for paper after online voting had ended.")
        yield (one if paper.late_marks == 1 else several).format(paper.late_marks)
    if paper.uncounted:
        one = gettext("1 voter was marked for paper, but their paper was not counted in time.")
        several = gettext(
            "{} voters were marked for paper, but their papers were not counted in time."
        )
        yield (one if paper.uncounted == 1 else several).format(paper.uncounted)
    elif paper.missing:
        one = gettext("1 voter was marked for paper, but their paper is missing.")
        several = gettext("{} voters were marked for paper, but their papers are missing.")
        yield (one if paper.missing == 1 else several).format(paper.missing)
