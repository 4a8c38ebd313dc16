"""The one shape of a result: its outcomes, its figures, and how the vote was run.

Pages, certificates, minutes, mail, letters and the register all lay out a `Report`. Only a warning
that an outcome may be wrong, or an officer's later remark, stands before the outcomes.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate_counting.publishing.conduct import NO_CHANGES, Conduct, MemberChanges, describe_conduct
from quorate_counting.publishing.corrections import describe_remarks
from quorate_counting.publishing.desk_facts import NO_FACTS, Declaration, DeskFacts
from quorate_counting.publishing.headline import Headline
from quorate_counting.publishing.other_rounds import RoundNote
from quorate_counting.publishing.parts import Part, Phrasing, merge_sentences
from quorate_counting.publishing.sections import Section, sections
from quorate_counting.publishing.sentences import Translate
from quorate_counting.publishing.several_offices import FilledOffice, describe_several_offices

NO_PART = -1
"""The `Outcome.part` of an office that was declared without a vote."""
_ELLIPSIS = "…"


class NamedVotes(NamedTuple):
    """Who voted how in one question of a roll call.

    Attributes:
        lines: each answer, with those who gave it.
        note: why there are no lines.
    """

    heading: str
    lines: Sequence[tuple[str, str]]
    note: str = ""


class Outcome(NamedTuple):
    """One entry of the list of outcomes.

    Attributes:
        part: the index of its part, or NO_PART.
        question: its index in that part. None for a part without a result.
        district: see `Part`. For a part without a result, its label.
        text: the question. It is empty if the report's title has it already.
    """

    part: int
    question: int | None
    district: str
    text: str
    headline: Headline


class Figures(NamedTuple):
    """The figures of one part. `part` is its index, and `named_votes` are one for each section."""

    part: int
    label: str
    sections: Sequence[Section]
    named_votes: Sequence[NamedVotes] = ()

    @property
    def common_rules(self) -> list[str]:
        """The rules that all of several questions have, such as a quorum."""
        first, *others = self.sections
        shared = [rule for rule in first.rules if all(rule in other.rules for other in others)]
        return shared if others else []


@dataclass(frozen=True, slots=True, kw_only=True)
class Report:
    """A result in words.

    Attributes:
        warnings: why an outcome may be wrong.
        remarks: what officers have added after the result. A named winner may have declined.
        next_steps: what follows the outcomes: other rounds, and that a result is provisional.
        figures: those of each part that has a result.
        labels: the headings, by key.
    """

    title: str
    parts: Sequence[Part]
    warnings: Sequence[str]
    remarks: Sequence[str]
    outcomes: Sequence[Outcome]
    next_steps: Sequence[RoundNote]
    figures: Sequence[Figures]
    conduct: Conduct
    labels: Mapping[str, str]

    def with_named_votes(self, named_votes: Sequence[NamedVotes]) -> "Report":
        """Return the report of a roll call with its names. A roll call is never a set."""
        if not named_votes:
            return self
        [figures] = self.figures
        return replace(self, figures=[figures._replace(named_votes=named_votes)])


def report(
    title: str,
    parts: Sequence[Part],
    phrasing: Phrasing,
    facts: DeskFacts = NO_FACTS,
    member_changes: MemberChanges = NO_CHANGES,
) -> Report:
    """Return the report of an election, a set or a meeting."""
    gettext = phrasing.gettext
    figures = [
        Figures(index, part.label, sections(part.publication, gettext, phrasing.name))
        for index, part in enumerate(parts)
        if part.publication
    ]
    outcomes = _list_outcomes(parts, figures, phrasing)
    outcomes += [declared_outcome(declaration, phrasing) for declaration in facts.declarations]
    several_offices = describe_several_winners(parts, facts.declarations, phrasing)
    if len(outcomes) == len(parts) == 1 and not parts[0].label:
        title, outcomes[0] = _with_wording_once(title, outcomes[0], gettext)
    return Report(
        title=title,
        parts=parts,
        warnings=_list_warnings(figures, phrasing),
        remarks=_list_remarks(parts, phrasing),
        outcomes=outcomes,
        next_steps=[*map(RoundNote, several_offices), *_list_next_steps(parts, figures, gettext)],
        figures=figures,
        conduct=describe_conduct(parts, facts, phrasing, member_changes),
        labels={"outcomes": gettext("Outcomes"), "figures": gettext("The figures")},
    )


def _list_outcomes(
    parts: Sequence[Part], figures: Sequence[Figures], phrasing: Phrasing
) -> list[Outcome]:
    gettext = phrasing.gettext
    sections_of = {counted.part: counted.sections for counted in figures}
    outcomes = list[Outcome]()
    for index, part in enumerate(parts):
        if part.annulment:
            reason = part.annulment.describe_reason(gettext, phrasing.name)
            annulled = Headline(gettext("Annulled"), "warning", notes=[reason] if reason else [])
            outcomes.append(Outcome(index, None, part.label, "", annulled))
        elif part.publication is None:
            awaited = Headline(gettext("No result yet"), "dash")
            outcomes.append(Outcome(index, None, part.label, "", awaited))
        stated_quorums = set[str]()  # all questions of an election usually miss the same quorum
        for question, section in enumerate(sections_of.get(index, ())):
            notes = [note for note in section.headline.notes if note not in stated_quorums]
            stated_quorums.update(section.quorum)
            headline = replace(section.headline, notes=notes)
            outcomes.append(Outcome(index, question, part.district, section.text, headline))
    return outcomes


def declared_outcome(declaration: Declaration, phrasing: Phrasing) -> Outcome:
    """Return the outcome of an office that was filled without a vote, or left vacant."""
    gettext = phrasing.gettext
    notes = [gettext("Declared without a vote.")]
    vacant_seats = declaration.seats - len(declaration.elected)
    if vacant_seats and declaration.seats > 1:
        notes.append(gettext("Vacant seats: {}.").format(vacant_seats))
    departed = gettext("Nominees refused: {refused}. Withdrawn: {withdrawn}.")
    notes.append(departed.format(refused=declaration.refused, withdrawn=declaration.withdrawn))
    if declaration.declined:
        notes.append(gettext("Declined to stand: {}.").format(declaration.declined))

    if declaration.elected:
        names = [phrasing.name(name) for name in declaration.elected]
        headline = Headline(gettext("Elected unopposed"), "check", names, notes)
    else:
        headline = Headline(gettext("Vacant"), "dash", notes=notes)
    text = f"{declaration.item}. {declaration.text}" if declaration.item else declaration.text
    return Outcome(NO_PART, None, _district_of(declaration, phrasing), text, headline)


def _district_of(declaration: Declaration, phrasing: Phrasing) -> str:
    return phrasing.name(", ".join(declaration.groups)) if declaration.groups else ""


def describe_several_winners(
    parts: Sequence[Part], declarations: Sequence[Declaration], phrasing: Phrasing
) -> list[str]:
    """Return the sentences on people who hold several offices, by a vote or without one."""
    declared = list[FilledOffice]()
    for declaration in declarations:
        place = _district_of(declaration, phrasing)
        if declaration.item:
            place = phrasing.gettext("Item {}").format(declaration.item)
        declared.append(FilledOffice(declaration.text, declaration.elected, place))
    return describe_several_offices(parts, phrasing, declared)


def _with_wording_once(title: str, outcome: Outcome, gettext: Translate) -> tuple[str, Outcome]:
    """Return a title and an only outcome that do not repeat each other, as a decision's would."""
    wording = " ".join(outcome.text.split())
    if wording == title:
        return title, outcome._replace(text="")
    if title.endswith(_ELLIPSIS) and wording.startswith(title.removesuffix(_ELLIPSIS)):
        return gettext("Decision"), outcome
    return title, outcome


def _list_warnings(figures: Sequence[Figures], phrasing: Phrasing) -> list[str]:
    labelled = list[tuple[str, Sequence[str]]]()
    for counted in figures:
        for section in counted.sections:
            label = f"“{phrasing.name(' '.join(section.text.split()))}”"
            if counted.label:
                label += f" ({counted.label})"
            labelled.append((label, section.warnings))
    return merge_sentences(labelled, phrasing.gettext, total=len(labelled))


def _list_remarks(parts: Sequence[Part], phrasing: Phrasing) -> list[str]:
    labelled = list[tuple[str, Sequence[str]]]()
    closing = list[str]()
    for part in parts:
        if sentences := describe_remarks(part.publication, *phrasing) if part.publication else []:
            labelled.append((part.label, sentences[:-1]))
            closing = sentences[-1:]
    return merge_sentences(labelled, phrasing.gettext, total=len(parts)) + closing


def _list_next_steps(
    parts: Sequence[Part], figures: Sequence[Figures], gettext: Translate
) -> list[RoundNote]:
    notes = [note for counted in figures for note in counted.sections[0].other_rounds]
    provisional = [
        (part.label, part.publication.about_sealed[-1:])
        for part in parts
        if part.publication and part.publication.finality == "provisional"
    ]
    sentences = merge_sentences(provisional, gettext, total=len(figures))
    return [*dict.fromkeys(notes), *map(RoundNote, sentences)]
