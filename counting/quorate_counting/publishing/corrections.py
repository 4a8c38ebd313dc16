"""The wording of what officers have changed since an announcement."""

from collections.abc import Callable, Iterator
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
"""Takes microseconds since 1970 UTC."""


def describe_corrections(
    publication: Publication,
    gettext: Translate = untranslated,
    format_time: FormatTime | None = None,
    name: Translate = isolated,
) -> list[str]:
    """Return a sentence for each kind of correction, and for each notice; often none.

    Only with `format_time` do they have times. `name` formats a notice's text, as in `sections`.
    `describe_dispute` compares the disputed ballots with the margin.
    """
    made = publication.corrections
    sentences = [*_restore(made, gettext, format_time)]
    sentences += _counts(made, publication.definition, gettext)
    sentences += _times(publication, gettext, format_time)
    for text, at_us in made.notices:
        sentence = gettext("Notice on the ballot: “{text}”")
        if format_time:
            sentence = gettext("Notice on the ballot since {time}: “{text}”")
        time = format_time(at_us) if format_time else ""
        sentences.append(sentence.format(time=time, text=name(" ".join(text.split()))))
    return sentences


def _counts(made: Corrections, definition: Definition, gettext: Translate) -> Iterator[str]:
    if made.added:
        one = gettext("1 member was added after the announcement.")
        several = gettext("{} members were added after the announcement.")
        yield (one if made.added == 1 else several).format(made.added)
    if made.rekeyed:
        one = gettext("1 code was replaced before it had been used to vote.")
        several = gettext("{} codes were replaced before they had been used to vote.")
        yield (one if made.rekeyed == 1 else several).format(made.rekeyed)
    if made.disputed.voters:
        yield from _disputes(made, gettext)
        if definition.uses_weights:
            weight = format_weight(made.disputed.weight, definition.weight_unit, gettext)
            yield gettext("The disputed weight is {}.").format(weight)


def _disputes(made: Corrections, gettext: Translate) -> Iterator[str]:
    if made.disputed_marks is None:
        yield gettext("Ballots or paper marks that members dispute: {}.").format(
            made.disputed.voters
        )
        return
    if ballots := made.disputed.voters - made.disputed_marks:
        one = gettext("1 ballot is disputed: the member says that somebody else cast it.")
        several = gettext("{} ballots are disputed: the members say that somebody else cast them.")
        yield (one if ballots == 1 else several).format(ballots)
    if marks := made.disputed_marks:
        one = gettext(
            "1 paper mark is disputed: the member says that they did not ask to vote on paper. "
            "A marked member cannot vote online."
        )
        several = gettext(
            "{} paper marks are disputed: the members say that they did not ask to vote on "
            "paper. A marked member cannot vote online."
        )
        yield (one if marks == 1 else several).format(marks)


def _restore(
    made: Corrections, gettext: Translate, format_time: FormatTime | None
) -> Iterator[str]:
    if made.restored_to_us and format_time:
        yield gettext(
            "The servers were restored to the state of {}. Later ballots count only if they were "
            "cast again."
        ).format(format_time(made.restored_to_us))
    elif made.restored_to_us:
        yield gettext(
            "The servers were restored to an earlier state. Ballots that this lost count only if "
            "they were cast again."
        )


def _times(
    publication: Publication, gettext: Translate, format_time: FormatTime | None
) -> Iterator[str]:
    made = publication.corrections
    announced_us = publication.definition.ends_us
    if made.extensions_us and format_time:
        ends = (announced_us, *made.extensions_us)
        for before, after in pairwise(map(format_time, ends)):
            yield gettext("The end of voting was moved from {} to {}.").format(before, after)
    elif made.extensions_us:
        yield gettext("Voting was extended.")
    if made.closed_early and format_time:
        planned = format_time((announced_us, *made.extensions_us)[-1])
        yield gettext("An officer ended the voting early. It was to run until {}.").format(planned)
    elif made.closed_early:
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
    effect = _effect(publication, question, result)
    return describe_effect(words, effect, of_marks=publication.corrections.disputed_marks != 0)


def describe_effect(words: CountWording, effect: Effect, *, of_marks: bool) -> str:
    """Return what disputes mean for a question. A disputed mark need not have a ballot."""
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
    """Return the questions whose outcome disputed ballots may have changed."""
    counted = publication.counted if publication.corrections.disputed.voters else ()
    return [it[0] for it in counted if _effect(publication, *it).could_change is not False]


def _effect(publication: Publication, question: Question, result: Result) -> Effect:
    made = publication.corrections
    marks = made.disputed.voters if made.disputed_marks is None else made.disputed_marks
    doubts = Doubts(disputed=made.disputed, disputed_marks=marks)
    weighted = publication.definition.is_weighted(question)
    return assess(question, result, doubts, weighted=weighted).disputes


def corrections_json(publication: Publication) -> dict[str, object]:
    """Return the corrections for programs. Times are microseconds since 1970 UTC."""
    made = publication.corrections
    effects = {each.id: _effect(publication, each, of) for each, of in publication.counted}
    optional = {"disputed_marks": made.disputed_marks, "restored_to": made.restored_to_us}
    return {
        "added": made.added,
        "rekeyed": made.rekeyed,
        "disputed": made.disputed.voters,
        "disputed_weight": made.disputed.weight,
        "disputed_could_change": {
            question_id: effect.could_change if made.disputed.voters else False
            for question_id, effect in effects.items()
        },
        "notices": [{"text": text, "at": at_us} for text, at_us in made.notices],
        "extensions": list(made.extensions_us),
        "closed_early": made.closed_early,
    } | {name: value for name, value in optional.items() if value}
