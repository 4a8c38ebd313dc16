"""The wording of an election's turnout, and of how its votes were given."""

from collections.abc import Iterator, Sequence

from quorate_counting.publishing.percentages import percentage
from quorate_counting.publishing.publication import PaperCount, Publication
from quorate_counting.publishing.sentences import Translate, format_weight, untranslated


def describe_turnout(publication: Publication, gettext: Translate = untranslated) -> list[str]:
    """Return the turnout by heads, by weight if a rule uses weights, and `describe_counting`."""
    counting = describe_counting(publication, gettext)
    return [*_describe_participation(publication, gettext), *counting]


def _describe_participation(publication: Publication, gettext: Translate) -> Iterator[str]:
    """Yield how many voted: as a share of the electorate, if that is known."""
    definition = publication.definition
    voted = publication.voted
    electorate = publication.electorate
    weight = publication.voted_weight
    if not electorate or not electorate.voters:
        singular = gettext("{} ballot was cast.")
        plural = gettext("{} ballots were cast.")
        if not definition.by_hands:
            yield (singular if voted == 1 else plural).format(voted)
        return

    quorums = [question.quorum.threshold for question in definition.questions if question.quorum]

    def fill_in(sentence: str, part: int, whole: int, unit: str = "") -> str:
        return sentence.format(
            format_weight(part, unit, gettext),
            format_weight(whole, unit, gettext),
            percentage(part, whole, quorums, gettext),
        )

    if definition.recusal:
        sentence = gettext("{} of the {} directors without a conflict voted.")
        yield sentence.format(voted, electorate.voters)
    elif publication.has_heads:
        yield fill_in(gettext("{} of {} voters voted ({})."), voted, electorate.voters)
    if publication.has_weights and weight is not None and electorate.weight:
        sentence = gettext("By weight, that is {} of {} ({}).")
        if definition.weight_unit:
            sentence = gettext("{} of {} shares voted ({}).")
        elif not publication.has_heads:
            sentence = gettext("A weight of {} of {} voted ({}).")
        yield fill_in(sentence, weight, electorate.weight, definition.weight_unit)


def describe_counting(publication: Publication, gettext: Translate = untranslated) -> list[str]:
    """Return the sentences on a show of hands, a roll call, paper and the close; often none.

    A voter is "marked" when it is recorded that they vote on paper.
    """
    if publication.definition.by_hands:
        return [gettext("The vote was taken by show of hands.")]
    paper = publication.paper
    is_meeting_vote = bool(publication.heading)
    sentences: list[str] = []
    # A meeting's vote mentions paper only if somebody was marked for it.
    if paper and (paper.marks or not is_meeting_vote):
        sentences += describe_paper(paper, gettext)
    if publication.definition.roll_call:
        if is_meeting_vote or not publication.definition.codes:
            sentences.append(gettext("This was a roll call: the minutes say who voted how."))
        else:
            sentences.append(gettext("This was a roll call: each name stands beside its vote."))
    if publication.all_voted:
        sentences.append(describe_all_voted(publication, gettext))
    return sentences


def describe_all_voted(publication: Publication, gettext: Translate) -> str:
    """Return that the last voter's ballot has closed the election."""
    if publication.definition.recusal:
        return gettext("Voting closed when the last director without a conflict had voted.")
    return gettext("Voting closed when everybody had voted.")


def describe_withheld(weights: Sequence[int], unit: str, gettext: Translate) -> str:
    """Return that the secret ballots with these weights stay unopened."""
    written = [format_weight(weight, unit, gettext) for weight in weights]
    has_commas = any("," in weight for weight in written)
    separator = "; " if unit or has_commas else ", "
    sentence = gettext("So few ballots had weight {} that they stay unopened, and don't count.")
    return sentence.format(separator.join(written))


def describe_paper(paper: PaperCount, gettext: Translate = untranslated) -> Iterator[str]:
    """Yield the number of paper ballots, and of late marks and missing papers if there are any."""
    singular = gettext("1 ballot was on paper.")
    plural = gettext("{} ballots were on paper.")
    yield (singular if paper.ballots == 1 else plural).format(paper.ballots)
    if paper.late_marks:
        singular = gettext("1 voter was marked for paper after online voting had ended.")
        plural = gettext("{} voters were marked for paper after online voting had ended.")
        yield (singular if paper.late_marks == 1 else plural).format(paper.late_marks)
    if paper.uncounted:
        singular = gettext("1 voter was marked for paper, but their paper was not counted in time.")
        plural = gettext(
            "{} voters were marked for paper, but their papers were not counted in time."
        )
        yield (singular if paper.uncounted == 1 else plural).format(paper.uncounted)
    elif paper.missing:
        singular = gettext("1 voter was marked for paper, but their paper is missing.")
        plural = gettext("{} voters were marked for paper, but their papers are missing.")
        yield (singular if paper.missing == 1 else plural).format(paper.missing)
