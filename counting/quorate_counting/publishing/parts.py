"""The parts of a result: an election alone, the ballots of a set, or the votes of a meeting."""

from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from quorate_counting.display import isolated
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.corrections import FormatTime, format_utc
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import Translate, capitalized, untranslated


class Phrasing(NamedTuple):
    """How a document writes texts, times, and people's own words."""

    gettext: Translate = untranslated
    format_time: FormatTime = format_utc
    name: Translate = isolated


class Part(NamedTuple):
    """One part. It has a `publication`, an `annulment`, or neither while its result is awaited.

    Attributes:
        label: tells it from the other parts, and is formatted for use in a sentence.
        district: its label, if it is a part of a set that is not for everybody.
    """

    label: str = ""
    district: str = ""
    is_in_set: bool = False
    publication: Publication | None = None
    annulment: AnnulledPart | None = None


class AwaitedPart(NamedTuple):
    """A part of a set whose result is not published yet."""

    title: str
    name: str


PartResult = Publication | AnnulledPart | AwaitedPart


def label_parts(results: Sequence[PartResult], set_title: str, name: Translate) -> list[Part]:
    """Return the parts of a set, or without `set_title` an election as its own only part."""
    parts = list[Part]()
    for result in results:
        publication = result if isinstance(result, Publication) else None
        annulment = result if isinstance(result, AnnulledPart) else None
        part = Part(publication=publication, annulment=annulment)
        if set_title:
            label, is_district = _read_label(result, set_title)
            district = name(label) if is_district else ""
            part = part._replace(label=name(label), district=district, is_in_set=True)
        parts.append(part)
    return parts


def _read_label(result: PartResult, set_title: str) -> tuple[str, bool]:
    """Return a part's label, and whether it is a district's.

    A part's title is that of its set with a label in brackets: its groups, a number if their names
    are too long, or the organisation's words for the common questions.
    """
    label = result.title
    if label.startswith(f"{set_title} ("):
        label = label.removeprefix(f"{set_title} (").removesuffix(")")
    if not isinstance(result, Publication):
        return label, True
    groups = result.definition.groups
    if label.startswith("#"):
        return ", ".join(groups), True
    if all(group in label for group in groups):
        return label, True
    return capitalized(label), False


def merge_sentences(
    labelled: Iterable[tuple[str, Sequence[str]]], gettext: Translate, *, total: int
) -> list[str]:
    """Return each sentence once. Unless all `total` parts have it, their labels stand before it."""
    labels_of = dict[str, list[str]]()
    for label, sentences in labelled:
        for sentence in dict.fromkeys(sentences):
            labels_of.setdefault(sentence, []).append(label)
    merged = list[str]()
    for sentence, labels in labels_of.items():
        if len(labels) == total:
            merged.append(sentence)
        else:
            merged.append(f"{gettext('; ').join(labels)}{gettext(':')} {sentence}")
    return merged


def count_members(parts: Sequence[Publication], count: Callable[[Publication], int]) -> int:
    """Add up a figure over parts that share no member: the districts, or the common part."""
    widths = [len(part.definition.groups) for part in parts]
    order = sorted(range(len(parts)), key=lambda index: (widths[index], index))
    narrowest_first = [parts[index] for index in order]
    totals = list[int]()
    for ordered in (narrowest_first, reversed(narrowest_first)):
        covered = set[str]()
        total = 0
        for part in ordered:
            if covered.isdisjoint(part.definition.groups):
                covered.update(part.definition.groups)
                total += count(part)
        totals.append(total)
    return max(totals)
