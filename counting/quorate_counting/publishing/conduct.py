"""How a vote was run: the last part of every result. All documents take their lines from here.

Rule 1. A fact has one line, also if it holds in several parts of a set or votes of a meeting.
Rule 2. What is ordinary has no line. The invitations always have one.
Rule 3. A line that rests on the desk's word names the desk as its source. If a document cannot know
        a figure, it says so, and never gives zero instead.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import chain
from typing import NamedTuple

from quorate_counting.publishing.code_count import (
    NoCount,
    describe_holders,
    describe_recipient,
    describe_total,
)
from quorate_counting.publishing.corrections import describe_corrections
from quorate_counting.publishing.desk_facts import DeskFacts, Invitations
from quorate_counting.publishing.parts import Part, Phrasing, count_members, merge_sentences
from quorate_counting.publishing.publication import Corrections, PaperCount, Publication
from quorate_counting.publishing.sentences import Translate, decimal
from quorate_counting.publishing.turnout import (
    describe_all_voted,
    describe_paper,
    describe_withheld,
)
from quorate_counting.rules import Headcount

_NEVER_COUNTED = frozenset({NoCount.NO_DESK, NoCount.OWN_COMPUTER})


class MemberChanges(NamedTuple):
    """How often a meeting's codes were replaced, and how its members changed after it began."""

    replaced: int = 0
    added: int = 0
    removed: int = 0
    reweighted: int = 0


NO_CHANGES = MemberChanges()


class Conduct(NamedTuple):
    """How a vote was run, in words.

    Attributes:
        grave: the lines that no reader may miss. They come first.
        other: the other lines.
        caveats: the small print, which holds for every vote of this kind.
    """

    heading: str
    grave: Sequence[str]
    other: Sequence[str]
    caveats: Sequence[str]

    @property
    def lines(self) -> list[str]:
        """All lines above the small print."""
        return [*self.grave, *self.other]


def describe_conduct(
    parts: Sequence[Part],
    facts: DeskFacts,
    phrasing: Phrasing,
    member_changes: MemberChanges = NO_CHANGES,
) -> Conduct:
    """Return how an election, a set or a meeting was run."""
    gettext = phrasing.gettext
    standing = [(part.label, part.publication) for part in parts if part.publication]
    publications = [publication for _, publication in standing]
    is_set = any(part.is_in_set for part in parts)
    common = _find_common(parts)
    with_figures = [("", _add_up(publications, common))] if is_set and standing else standing

    def for_each(
        labelled: Sequence[tuple[str, Publication]],
        describe: Callable[[Publication, Phrasing], Iterator[str]],
    ) -> list[str]:
        sentences = [
            (label, list(describe(publication, phrasing))) for label, publication in labelled
        ]
        # A figure of each vote of a meeting must not be read as one of the whole meeting.
        is_meeting = len(parts) > 1 and not is_set
        return merge_sentences(sentences, gettext, total=0 if is_meeting else len(labelled))

    has_recusal = any(publication.definition.recusal for publication in publications)
    invitations = _describe_invitations(facts, phrasing, has_recusal=has_recusal)
    has_uninvited = facts.invitations is not None and facts.invitations.neither > 0
    grave = [invitations] if has_uninvited else []
    grave += _describe_codes(facts, phrasing)
    grave += _describe_two_districts(facts, gettext)
    grave += _describe_annulments(parts, phrasing)
    grave += for_each(standing, _describe_restore)
    grave += for_each(with_figures, _describe_disputes)

    other = [] if has_uninvited else [invitations]
    if is_set:
        other += _describe_moves(publications, common.added, facts, gettext)
    other += for_each(with_figures, _describe_late_changes)
    other += _describe_member_changes(member_changes, gettext)
    other += for_each(with_figures, _describe_paper)
    other += for_each(standing, _describe_events)

    caveats = list(dict.fromkeys(chain.from_iterable(map(_describe_secrecy, publications))))
    if not all(publication.definition.by_hands for publication in publications):
        if facts.code_count.total in _NEVER_COUNTED:
            caveats.append(describe_total(facts.code_count, gettext))
        caveats.append(describe_holders(facts.code_count, gettext))
    return Conduct(gettext("How the vote was run"), grave, other, caveats)


def _describe_invitations(facts: DeskFacts, phrasing: Phrasing, *, has_recusal: bool) -> str:
    gettext = phrasing.gettext
    if not facts.is_from_desk:
        return gettext(
            "This copy does not say how many members were invited. Ask the officers for theirs."
        )
    if facts.invitations is None:
        return gettext("The officers' desk does not know how many members were invited.")
    return " ".join(_count_invitations(facts.invitations, phrasing, has_recusal=has_recusal))


def _count_invitations(
    invitations: Invitations, phrasing: Phrasing, *, has_recusal: bool
) -> Iterator[str]:
    gettext = phrasing.gettext
    figures = {
        "mailed": decimal(invitations.mailed, 0, gettext),
        "printed": decimal(invitations.printed, 0, gettext),
        "neither": decimal(invitations.neither, 0, gettext),
        "total": decimal(invitations.members, 0, gettext),
    }
    sentence = gettext("The officers' desk reports that every member was invited.")
    if invitations.neither == 1:
        sentence = gettext("1 of {total} members was not invited, the officers' desk reports.")
    elif invitations.neither:
        sentence = gettext(
            "{neither} of {total} members were not invited, the officers' desk reports."
        )
    elif invitations.exported:
        sentence = gettext("The officers' desk does not know whether every member was invited.")
    elif has_recusal:
        sentence = gettext(
            "The officers' desk reports that the directors without a conflict were invited."
        )
    yield sentence.format(**figures)
    if invitations.mailed or invitations.printed:
        yield gettext("By e-mail: {mailed}. By printed letter: {printed}.").format(**figures)
    if invitations.exported:
        sentence = gettext("Codes saved in a file, to be sent by other means: {}.")
        yield sentence.format(decimal(invitations.exported, 0, gettext))
    if invitations.neither and invitations.has_sign_in:
        yield gettext("Members could also sign in without an invitation.")
    if invitations.last_first_us:
        time = phrasing.format_time(invitations.last_first_us)
        yield gettext("The last member was first invited on {time}.").format(time=time)


def _describe_codes(facts: DeskFacts, phrasing: Phrasing) -> Iterator[str]:
    """Yield the codes that a hosted desk showed or redirected, or why it could not count them."""
    gettext = phrasing.gettext
    count = facts.code_count
    if count.total != 0 and count.total not in _NEVER_COUNTED:
        recipients = [
            describe_recipient(recipient, gettext, phrasing.name) for recipient in count.recipients
        ]
        yield " ".join([describe_total(count, gettext), *recipients])


def _describe_two_districts(facts: DeskFacts, gettext: Translate) -> Iterator[str]:
    if members := facts.in_two_districts:
        singular = gettext("1 member could vote in two districts, the officers' desk reports.")
        plural = gettext("{} members could vote in two districts, the officers' desk reports.")
        yield (singular if members == 1 else plural).format(members)


def _describe_annulments(parts: Sequence[Part], phrasing: Phrasing) -> Iterator[str]:
    """Yield a line for each part that was annulled after its count."""
    for part in parts:
        if part.annulment and part.annulment.was_counted:
            sentences = [(part.label, [" ".join(part.annulment.describe_count(*phrasing))])]
            yield from merge_sentences(sentences, phrasing.gettext, total=len(parts))


def _only(publication: Publication, corrections: Corrections, phrasing: Phrasing) -> Iterator[str]:
    """Yield the sentences on some of a publication's corrections."""
    yield from describe_corrections(replace(publication, corrections=corrections), *phrasing)


def _describe_restore(publication: Publication, phrasing: Phrasing) -> Iterator[str]:
    restore = Corrections(restored_to_us=publication.corrections.restored_to_us)
    return _only(publication, restore, phrasing)


def _describe_disputes(publication: Publication, phrasing: Phrasing) -> Iterator[str]:
    corrections = publication.corrections
    disputes = Corrections(disputed=corrections.disputed, disputed_marks=corrections.disputed_marks)
    return _only(publication, disputes, phrasing)


def _describe_late_changes(publication: Publication, phrasing: Phrasing) -> Iterator[str]:
    """Yield the latecomers and the replaced codes."""
    corrections = publication.corrections
    changes = Corrections(
        added=corrections.added,
        rekeyed=corrections.rekeyed,
        may_be_blocked=corrections.may_be_blocked,
    )
    return _only(publication, changes, phrasing)


def _describe_paper(publication: Publication, phrasing: Phrasing) -> Iterator[str]:
    paper = publication.paper
    if paper is None or not paper.marks:
        return
    if any(result.papers for result in publication.results):  # its figures have the absent papers
        paper = replace(paper, marks=paper.ballots, uncounted=0)
    yield " ".join(describe_paper(paper, phrasing.gettext))


def _describe_events(publication: Publication, phrasing: Phrasing) -> Iterator[str]:
    """Yield a changed end, the notices on the ballot, and secret ballots that did not count."""
    corrections = publication.corrections
    events = Corrections(
        notices=corrections.notices,
        extensions_us=corrections.extensions_us,
        closed_early=corrections.closed_early,
    )
    yield from _only(publication, events, phrasing)
    if publication.all_voted:
        yield describe_all_voted(publication, phrasing.gettext)
    yield from publication.irregularities
    if weights := publication.withheld_weights:
        yield describe_withheld(weights, publication.definition.weight_unit, phrasing.gettext)


def _describe_secrecy(publication: Publication) -> Iterator[str]:
    """Yield who held a secret ballot's keys, and that its result is final."""
    yield from publication.about_sealed[1:2]
    if publication.finality == "final":
        yield publication.about_sealed[-1]


def _describe_member_changes(changes: MemberChanges, gettext: Translate) -> Iterator[str]:
    sentences = (
        (gettext("Codes replaced: {}."), changes.replaced),
        (gettext("Members added after the meeting began: {}."), changes.added),
        (gettext("Members removed after the meeting began: {}."), changes.removed),
        (gettext("Weights changed after the meeting began: {}."), changes.reweighted),
    )
    for sentence, count in sentences:
        if count:
            yield sentence.format(decimal(count, 0, gettext))


def _find_common(parts: Sequence[Part]) -> Corrections:
    """Return the corrections of a set's common questions, if it has any.

    A change of districts leaves those alone. So their added members are latecomers, and none of
    their codes was only blocked.
    """
    common = [part.publication for part in parts if part.publication and not part.district]
    return common[0].corrections if common else Corrections()


def _describe_moves(
    publications: Sequence[Publication], latecomers: int, facts: DeskFacts, gettext: Translate
) -> Iterator[str]:
    """Yield a set's other added members. The nodes cannot tell whether they had a district."""
    added = count_members(publications, lambda publication: publication.corrections.added)
    others = added - latecomers - facts.in_two_districts
    if others <= 0:
        return
    sentences = [
        gettext("Members who joined a district after the announcement: {}.").format(
            decimal(others, 0, gettext)
        )
    ]
    if not facts.is_from_desk:
        sentences.append(
            gettext("This copy does not say whether any of them could vote in two districts.")
        )
    yield " ".join(sentences)


def _add_up(publications: Sequence[Publication], common: Corrections) -> Publication:
    """Return one publication with the corrections and paper of a set. A member counts once."""

    def total(count: Callable[[Publication], int]) -> int:
        return count_members(publications, count)

    def total_paper(count: Callable[[PaperCount], int]) -> int:
        return total(lambda part: count(part.paper) if part.paper else 0)

    rekeyed = total(lambda part: part.corrections.rekeyed)
    knows_marks = all(part.corrections.disputed_marks is not None for part in publications)
    corrections = Corrections(
        added=common.added,
        rekeyed=rekeyed,
        may_be_blocked=rekeyed > common.rekeyed,
        disputed=Headcount(
            total(lambda part: part.corrections.disputed.voters),
            total(lambda part: part.corrections.disputed.weight),
        ),
        disputed_marks=(
            total(lambda part: part.corrections.disputed_marks or 0) if knows_marks else None
        ),
    )
    paper = PaperCount(
        ballots=total_paper(lambda paper: paper.ballots),
        marks=total_paper(lambda paper: paper.marks),
        late_marks=total_paper(lambda paper: paper.late_marks),
        uncounted=total_paper(lambda paper: paper.uncounted),
    )
    return replace(publications[0], corrections=corrections, paper=paper)
