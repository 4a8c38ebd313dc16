"""Makes the `CountWording` of a published question."""

from quorate_counting.display import isolated
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import (
    CountWording,
    Translate,
    display_names,
    untranslated,
)
from quorate_counting.questions import Question
from quorate_counting.result import Result


def wording(  # noqa: PLR0913 - the last three are optional
    publication: Publication,
    question: Question,
    result: Result,
    gettext: Translate = untranslated,
    name: Translate = isolated,
    *,
    neutral: bool = True,
) -> CountWording:
    """Return the wording of one question, with weights as shares if the election has a unit."""
    return CountWording(
        question,
        result,
        [name(choice_name) for choice_name in display_names(question, gettext)],
        gettext=gettext,
        name=name,
        neutral=neutral,
        weighted=publication.definition.is_weighted(question),
        weight_unit=publication.definition.weight_unit,
        paper=bool(publication.paper and publication.paper.ballots),
        has_had_runoff=publication.has_had_runoff,
    )
