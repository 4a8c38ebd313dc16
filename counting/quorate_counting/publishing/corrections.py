"""The wording of an election's corrections: what officers have changed since its announcement.

They may have added members, replaced codes, moved the end or put a notice on the ballot. A restore
from a backup, and ballots that members dispute, are reported too. `publication.Corrections` has the
facts, and `doubts.py` explains disputes and paper marks.

A remark comes after the result and changes nothing, so it is shown apart from the rest.
"""

from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from itertools import pairwise

from quorate_counting.definition import Definition
from quorate_counting.display import isolated
from quorate_counting.doubts import Doubts, Effect, assess
from quorate_counting.publishing.publication import Corrections, Publication
from quorate_counting.publishing.sentences import (
    CountWording,
    Translate,
    format_weight,
    untranslated,
)
from quorate_counting.questions import Question
from quorate_counting.result import Result

FormatTime = Callable[[int], str]
"""A function that formats a time, given in microseconds since 1970 UTC."""


def describe_corrections(
    publication: Publication,
    gettext: Translate = untranslated,
    format_time: FormatTime | None = None,
    name: Translate = isolated,
) -> list[str]:
    """Return a sentence for each kind of correction, and for each notice; often none.

    The sentences have times only with `format_time`. `name` formats a notice's text for use in a
    sentence. Whether disputed ballots matter to a question is for `describe_dispute` to say.
    """
    corrections = publication.corrections
    sentences = [*_describe_restore(corrections, gettext, format_time)]
    sentences += _describe_counts(corrections, publication.definition, gettext)
    sentences += _describe_times(publication, gettext, format_time)
    for text, at_us in corrections.notices:
        notice = name(" ".join(text.split()))
        if format_time:
            sentence = gettext("Notice on the ballot since {time}: “{text}”")
            sentences.append(sentence.format(time=format_time(at_us), text=notice))
        else:
            sentences.append(gettext("Notice on the ballot: “{text}”").format(text=notice))
    return sentences


def describe_remarks(
    publication: Publication,
    gettext: Translate = untranslated,
    format_time: FormatTime | None = None,
    name: Translate = isolated,
) -> list[str]:
    """Return a sentence for each remark, and then one on the count; usually none at all.

    `name` formats a remark's text, and its officer's name, for use in a sentence. Without
    `format_time`, times are in UTC.
    """
    sentences = list[str]()
    for remark in publication.corrections.remarks:
        signature = (format_time or format_utc)(remark.at_us)
        if remark.officer:
            signature = f"{name(remark.officer)}, {signature}"
        sentence = gettext("Remark by an election officer after the result ({signature}): “{text}”")
        text = name(" ".join(remark.text.split()))
        sentences.append(sentence.format(signature=signature, text=text))
    if sentences:
        sentences.append(gettext("A remark does not change the count."))
    return sentences


def format_utc(time_us: int) -> str:
    """Format a time for a document that has no time zone."""
    time = datetime.fromtimestamp(0, UTC) + timedelta(microseconds=time_us)
    return f"{time:%Y-%m-%d %H:%M} UTC"


def _describe_counts(
    corrections: Corrections, definition: Definition, gettext: Translate
) -> Iterator[str]:
    """Yield how many members were added, codes replaced, and ballots disputed."""
    if corrections.added:
        singular = gettext("1 member was added after the announcement.")
        plural = gettext("{} members were added after the announcement.")
        yield (singular if corrections.added == 1 else plural).format(corrections.added)
    if corrections.rekeyed:
        singular = gettext("1 code was replaced before it had been used to vote.")
        plural = gettext("{} codes were replaced before they had been used to vote.")
        if corrections.may_be_blocked:  # the nodes cannot tell the two apart
            plural = gettext(
                "Unused codes that were replaced, or blocked because their member changed groups: "
                "{}."
            )
            singular = plural
        yield (singular if corrections.rekeyed == 1 else plural).format(corrections.rekeyed)
    if corrections.disputed.voters:
        yield from _describe_disputes(corrections, gettext)
        if definition.uses_weights:
            weight = format_weight(corrections.disputed.weight, definition.weight_unit, gettext)
            yield gettext("The disputed weight is {}.").format(weight)


def _describe_disputes(corrections: Corrections, gettext: Translate) -> Iterator[str]:
    """Yield the numbers of disputed ballots and marks, or their sum if only that is known."""
    if corrections.disputed_marks is None:
        yield gettext("Ballots or paper marks that members dispute: {}.").format(
            corrections.disputed.voters
        )
        return
    if ballots := corrections.disputed.voters - corrections.disputed_marks:
        singular = gettext("1 ballot is disputed: the member says that somebody else cast it.")
        plural = gettext("{} ballots are disputed: the members say that somebody else cast them.")
        yield (singular if ballots == 1 else plural).format(ballots)
    if marks := corrections.disputed_marks:
        singular = gettext(
            "1 paper mark is disputed: the member says that they did not ask to vote on paper. "
            "A marked member cannot vote online."
        )
        plural = gettext(
            "{} paper marks are disputed: the members say that they did not ask to vote on "
            "paper. A marked member cannot vote online."
        )
        yield (singular if marks == 1 else plural).format(marks)


def _describe_restore(
    corrections: Corrections, gettext: Translate, format_time: FormatTime | None
) -> Iterator[str]:
    if corrections.restored_to_us and format_time:
        yield gettext(
            "The servers were restored to the state of {}. Later ballots count only if they were "
            "cast again."
        ).format(format_time(corrections.restored_to_us))
    elif corrections.restored_to_us:
        yield gettext(
            "The servers were restored to an earlier state. Ballots that this lost count only if "
            "they were cast again."
        )


def _describe_times(
    publication: Publication, gettext: Translate, format_time: FormatTime | None
) -> Iterator[str]:
    """Yield how the end of voting was moved."""
    corrections = publication.corrections
    announced_us = publication.definition.ends_us
    if corrections.extensions_us and format_time:
        ends = (announced_us, *corrections.extensions_us)
        for before, after in pairwise(map(format_time, ends)):
            yield gettext("The end of voting was moved from {} to {}.").format(before, after)
    elif corrections.extensions_us:
        yield gettext("Voting was extended.")
    if corrections.closed_early and format_time:
        planned_us = corrections.extensions_us[-1] if corrections.extensions_us else announced_us
        planned = format_time(planned_us)
        yield gettext("An officer ended the voting early. It was to run until {}.").format(planned)
    elif corrections.closed_early:
        yield gettext("An officer ended the voting early.")


def describe_dispute(
    publication: Publication, question: Question, result: Result, gettext: Translate = untranslated
) -> str:
    """Return whether disputed ballots could have changed a question's outcome; "" without any."""
    if not publication.corrections.disputed.voters:
        return ""
    definition = publication.definition
    words = CountWording(
        question,
        result,
        question.choices,
        gettext=gettext,
        weighted=definition.is_weighted(question),
        weight_unit=definition.weight_unit,
    )
    effect = _assess_disputes(publication, question, result)
    return describe_effect(words, effect, of_marks=publication.corrections.disputed_marks != 0)


def describe_effect(words: CountWording, effect: Effect, *, of_marks: bool) -> str:
    """Return what disputes mean for a question.

    `of_marks` says that some disputes may be about paper marks. A mark need not have a ballot, so
    the sentence then does not claim that the disputed ballots are in the count.
    """
    gettext = words.gettext
    sentences = {
        True: gettext("Disputed ballots are in the count, and could have changed the outcome."),
        False: gettext(
            "Disputed ballots are in the count, but could not have changed the outcome."
        ),
        None: gettext(
            "Disputed ballots are in the count. The totals do not show whether they changed the "
            "outcome."
        ),
    }
    if of_marks:
        sentences = {
            True: gettext("The disputed votes could have changed the outcome."),
            False: gettext("The disputed votes could not have changed the outcome."),
            None: gettext("The totals do not show whether the disputed votes changed the outcome."),
        }
    sentence = sentences[effect.could_change]
    if effect.could_change is False and effect.margin:
        votes = words.figure(effect.margin)
        sentence += " " + gettext("At least {} votes would have had to differ.").format(votes)
    return sentence


def swayed_by_disputes(publication: Publication) -> list[Question]:
    """Return the questions for which it is not certain that the disputes changed nothing."""
    if not publication.corrections.disputed.voters:
        return []
    return [
        question
        for question, result in publication.counted
        if _assess_disputes(publication, question, result).could_change is not False
    ]


def _assess_disputes(publication: Publication, question: Question, result: Result) -> Effect:
    corrections = publication.corrections
    marks = corrections.disputed_marks
    if marks is None:  # any of them may be a mark
        marks = corrections.disputed.voters
    doubts = Doubts(disputed=corrections.disputed, disputed_marks=marks)
    weighted = publication.definition.is_weighted(question)
    return assess(question, result, doubts, weighted=weighted).disputes


def corrections_json(publication: Publication) -> dict[str, object]:
    """Return the corrections for programs. Times are microseconds since 1970 UTC."""
    corrections = publication.corrections
    could_change: dict[str, bool | None] = {}
    for question, result in publication.counted:
        if corrections.disputed.voters:
            could_change[question.id] = _assess_disputes(publication, question, result).could_change
        else:
            could_change[question.id] = False

    fields: dict[str, object] = {
        "added": corrections.added,
        "rekeyed": corrections.rekeyed,
        "disputed": corrections.disputed.voters,
        "disputed_weight": corrections.disputed.weight,
        "disputed_could_change": could_change,
        "notices": [{"text": text, "at": at_us} for text, at_us in corrections.notices],
        "extensions": list(corrections.extensions_us),
        "closed_early": corrections.closed_early,
    }
    if corrections.disputed_marks:
        fields["disputed_marks"] = corrections.disputed_marks
    if corrections.restored_to_us:
        fields["restored_to"] = corrections.restored_to_us
    if corrections.remarks:
        fields["remarks"] = [
            {"text": remark.text, "at": remark.at_us, "officer": remark.officer or None}
            for remark in corrections.remarks
        ]
    return fields
