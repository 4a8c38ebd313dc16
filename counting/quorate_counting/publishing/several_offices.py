"""The sentences on people who have won more than one office. Some bylaws allow that."""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from quorate_counting.people import winners_of
from quorate_counting.publishing.parts import Part, Phrasing
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import join_names
from quorate_counting.rounds import is_named_after
from quorate_counting.same_person import in_several_offices

_MAX_TEXT_CHARS = 80


class FilledOffice(NamedTuple):
    """An office with its winners, whether they were voted in or declared.

    Attributes:
        place: its district or its item on the agenda, formatted for use in a sentence.
        losers: the other candidates. They may be the winners' namesakes.
    """

    text: str
    winners: Sequence[str]
    place: str = ""
    losers: Sequence[str] = ()


def describe_several_offices(
    parts: Sequence[Part], phrasing: Phrasing, declared: Iterable[FilledOffice] = ()
) -> list[str]:
    """Return a sentence for each such person, and then one on namesakes; usually none at all."""
    gettext = phrasing.gettext
    offices = [*_list_offices(parts), *declared]
    candidates = [[*office.winners, *office.losers] for office in offices]
    winners = [office.winners for office in offices]
    sentences = list[str]()
    for name, indexes in in_several_offices(candidates, winners).items():
        labels = [_label(offices[index], phrasing) for index in indexes]
        sentence = gettext("{name} has won more than one office: {offices}.")
        sentences.append(
            sentence.format(name=phrasing.name(name), offices=join_names(labels, gettext))
        )
    if sentences:
        sentences.append(gettext("This goes by the names alone, and changes no outcome."))
    return sentences


def shortened(text: str) -> str:
    """Return the beginning of a question's text, on one line."""
    line = " ".join(text.split())
    return line if len(line) <= _MAX_TEXT_CHARS else f"{line[: _MAX_TEXT_CHARS - 1].rstrip()}…"


def _label(office: FilledOffice, phrasing: Phrasing) -> str:
    label = phrasing.gettext("“{}”").format(phrasing.name(shortened(office.text)))
    return f"{label} ({office.place})" if office.place else label


def _list_offices(parts: Sequence[Part]) -> Iterator[FilledOffice]:
    """Yield the offices of all parts and their run-offs."""
    own_names = {part.publication.name for part in parts if part.publication}
    for index, part in enumerate(parts):
        if part.publication is None:
            continue
        place = part.district if part.is_in_set else part.label
        for office in _offices_of(part.publication, place):
            if part.is_in_set or not _is_repeated(part.publication, office, parts[index + 1 :]):
                yield office
        for runoff in part.publication.later_rounds:
            if runoff.publication and runoff.name not in own_names:
                yield from _offices_of(runoff.publication, place)


def _offices_of(publication: Publication, place: str) -> Iterator[FilledOffice]:
    for question, result in publication.counted:
        if winners := winners_of(question, result):
            losers = [name for name in question.choices if name not in winners]
            yield FilledOffice(question.text, winners, place, losers)


def _is_repeated(first: Publication, office: FilledOffice, later: Sequence[Part]) -> bool:
    """Return whether a meeting has voted on the same seats again, with a winner of before."""
    for part in later:
        repeat = part.publication
        if repeat and is_named_after((repeat.name, repeat.title), (first.name, first.title)):
            for other in _offices_of(repeat, ""):
                if other.text == office.text and not set(other.winners).isdisjoint(office.winners):
                    return True
    return False
