"""What documents say about an annulled election: why, and what its count had shown."""

from collections.abc import Callable
from typing import NamedTuple

from quorate_counting.display import isolated
from quorate_counting.publishing.headline import headline
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.question_wording import wording
from quorate_counting.publishing.sentences import CountWording, Translate
from quorate_counting.publishing.verdict import grounds, verdict

_DECIDED = frozenset({"adopted", "rejected"})


class AnnulledPart(NamedTuple):
    """An annulled election, which may be a part of a set.

    Attributes:
        reason: the officer's, if it is still known.
        was_counted: it had a result when it was annulled.
        was_published: that result had been published.
        publication: the published result, if the nodes kept it. They keep no unpublished one.
        officer: who annulled it; "" if they have no name.
        at_us: when, in microseconds since 1970 UTC; 0 if unknown.
    """

    title: str
    reason: str
    was_counted: bool = False
    was_published: bool = False
    publication: Publication | None = None
    officer: str = ""
    at_us: int = 0

    def describe(self, gettext: Translate, name: Translate = isolated) -> str:
        """Return what stands in the place of its result. `name` formats people's own texts."""
        return f"{gettext('Annulled.')} {self.describe_reason(gettext, name)}".strip()

    def describe_reason(self, gettext: Translate, name: Translate = isolated) -> str:
        """Return the sentence with the officer's reason; "" if that is no longer known."""
        if not self.reason:
            return ""
        return gettext("An election officer gave this reason: %(reason)s") % {
            "reason": name(self.reason)
        }

    def describe_count(
        self, gettext: Translate, format_time: Callable[[int], str], name: Translate = isolated
    ) -> list[str]:
        """Return sentences on who annulled it after its count, and on the outcome; usually none.

        They do not name the election. `format_time` takes microseconds since 1970 UTC.
        """
        if not self.was_counted:
            return []
        return [self._describe_act(gettext, format_time, name), *self._list_outcomes(gettext, name)]

    def _describe_act(
        self, gettext: Translate, format_time: Callable[[int], str], name: Translate
    ) -> str:
        if not self.at_us:
            return gettext("It had been counted when an election officer annulled it.")
        officer = name(self.officer) if self.officer else gettext("no name was recorded")
        signature = f"{officer}, {format_time(self.at_us)}"
        sentence = gettext(
            "It had been counted when an election officer annulled it ({signature})."
        )
        return sentence.format(signature=signature)

    def _list_outcomes(self, gettext: Translate, name: Translate) -> list[str]:
        if not self.was_published:
            return [gettext("Its result was never published.")]
        publication = self.publication
        if publication is None:
            return [gettext("Its result had been published, and is not known here.")]

        sentences = list[str]()
        for question, result in publication.counted:
            outcome = _describe_outcome(wording(publication, question, result, gettext, name))
            sentence = gettext("The annulled result: {outcome}")
            if len(publication.results) > 1:
                sentence = gettext("The annulled result of “{question}”: {outcome}")
            text = name(" ".join(question.text.split()))
            sentences.append(sentence.format(question=text, outcome=outcome))
        return sentences


def _describe_outcome(words: CountWording) -> str:
    """Return an outcome that no longer holds: it says neither "is elected" nor what comes next."""
    if words.question.counting_method.is_motion and words.result.decision in _DECIDED:
        return " ".join([verdict(words).headline, *grounds(words)])
    return headline(words).as_text(words.gettext) + "."
