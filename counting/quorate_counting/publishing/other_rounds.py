"""The sentences that link a result to its run-offs, and a run-off to the round before it."""

from typing import NamedTuple
from urllib.parse import quote, urlencode

from quorate_counting.display import isolated
from quorate_counting.publishing.publication import OtherRound, Publication
from quorate_counting.publishing.question_wording import wording
from quorate_counting.publishing.sentences import Translate, untranslated
from quorate_counting.publishing.verdict import verdict


class RoundNote(NamedTuple):
    """What a result says about another round.

    Attributes:
        name: the name of that round's election. Empty if it is annulled, and so has no result.
        link: its address, or "".
        label: the text of the link.
    """

    text: str
    name: str = ""
    link: str = ""
    label: str = ""


def describe_rounds(
    publication: Publication, gettext: Translate = untranslated, name: Translate = isolated
) -> list[RoundNote]:
    """Return a note for the round before and for each later one; usually none."""
    notes = list[RoundNote]()
    if earlier := publication.earlier_round:
        text = gettext("This is the run-off of “{title}”.").format(title=name(earlier.title))
        link = _link(publication.result_page, earlier)
        notes.append(RoundNote(text, earlier.name, link, gettext("See the round before")))
    for runoff in publication.later_rounds:
        text = _describe_runoff(runoff, gettext, name)
        if runoff.stage == "annulled":
            notes.append(RoundNote(text))
        else:
            link = _link(publication.result_page, runoff)
            notes.append(RoundNote(text, runoff.name, link, gettext("See the run-off")))
    return notes


def _link(result_page: str, other: OtherRound) -> str:
    if not result_page:
        return ""
    address = f"{result_page}?{urlencode({'name': other.name}, quote_via=quote)}"
    return f"{address}#t={other.read_token}" if other.read_token else address


def _describe_runoff(runoff: OtherRound, gettext: Translate, name: Translate) -> str:
    title = name(runoff.title)
    if runoff.publication is not None:
        sentence = gettext("Result of the run-off “{title}”: {outcome}")
        if runoff.stage == "provisional":
            sentence = gettext("Provisional result of the run-off “{title}”: {outcome}")
        return sentence.format(title=title, outcome=_outcomes(runoff.publication, gettext, name))
    sentences = {
        "announced": gettext("The run-off “{title}” is announced. Voting has not begun."),
        "open": gettext("Voting in the run-off “{title}” is open."),
        "annulled": gettext("The run-off “{title}” was annulled: “{reason}”"),
    }
    over = gettext("Voting in the run-off “{title}” is over. It has no result yet.")
    reason = name(" ".join(runoff.annulled_because.split()))
    return sentences.get(runoff.stage, over).format(title=title, reason=reason)


def _outcomes(publication: Publication, gettext: Translate, name: Translate) -> str:
    """Return each question's outcome, after its text if there are several."""
    parts = list[str]()
    for question, result in publication.counted:
        if len(publication.results) > 1:
            parts.append(name(" ".join(question.text.split())) + " –")  # noqa: RUF001 - a dash
        parts.append(verdict(wording(publication, question, result, gettext, name)).headline)
    return " ".join(parts)
