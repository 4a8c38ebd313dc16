"""Puts into words how a meeting differs between two editions, for members.

An edition is a set of facts, such as its time or one item's wording. Each fact is some lines of
text, and has changed if these have. So nothing counts as a change that members cannot read.
"""

from collections.abc import Iterator, Sequence
from datetime import tzinfo
from typing import NamedTuple

from quorate_counting.publishing.markdown import to_text
from quorate_counting.publishing.rule_wording import (
    describe_quorum,
    describe_rules,
    describe_tie_rule,
    describe_vote_limits,
)
from quorate_counting.publishing.sentences import capitalized, display_names, method
from quorate_counting.questions import Question
from quorate_office.i18n import USUAL_CONVENTIONS, Conventions, format_time, translations
from quorate_office.letters.agenda import AgendaItem, needed_majority, one_line
from quorate_office.letters.editions import Edition
from quorate_office.letters.mailing import local_time
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.letters.wording import Wording
from quorate_record.meetings import MeetingTerms, VoteDraft

_NOTHING = "\N{EN DASH}"


class Passage(NamedTuple):
    """A heading and its lines, in a mail or a letter. Only a mail shows the link.

    Attributes:
        lead: stands in large type between the heading and the lines.
        grave: the lines that nobody may miss. They stand first, and in bold.
        has_blocks: each of the `lines` is a paragraph of several.
    """

    heading: str
    lines: Sequence[str]
    link: str = ""
    link_label: str = ""
    lead: str = ""
    grave: Sequence[str] = ()
    small_print: str = ""
    has_blocks: bool = False

    @property
    def text(self) -> str:
        """The passage as plain text, without its link."""
        if self.has_blocks:
            return "\n\n".join([self.heading, *self.lines])
        grave = [f"(!) {line}" for line in self.grave]
        text = "\n".join(filter(None, (self.heading, self.lead, *grave, *self.lines)))
        return f"{text}\n\n{self.small_print}" if self.small_print else text


class _Fact(NamedTuple):
    """One thing that an edition states. Of rules, only those that differ are shown."""

    label: str
    lines: Sequence[str]
    is_rules: bool = False


def describe_changes(
    old: Edition | None,
    new: Edition,
    language: str,
    zone: tzinfo | None = None,
    conventions: Conventions = USUAL_CONVENTIONS,
) -> list[Passage]:
    """Return each difference with what held before and what holds now. Often there is none.

    If it is not known what the reader was told, `old` is None, and all of `new` is returned.
    """
    describer = _Describer(language, zone, conventions)
    return list(describer.whole(new) if old is None else describer.changes(old, new))


class _Describer:
    def __init__(self, language: str, zone: tzinfo | None, conventions: Conventions) -> None:
        self._language = language
        self._zone = zone
        self._text = Wording(language).plain
        self._gettext = translations(language, conventions).gettext
        self._region = conventions.region

    def whole(self, edition: Edition) -> Iterator[Passage]:
        for fact in self._terms(edition.terms):
            if fact.lines:
                yield Passage(fact.label, fact.lines)
        for item in edition.agenda.values():
            yield Passage(self._text("change.item", number=item.number), self._whole_item(item))

    def changes(self, old: Edition, new: Edition) -> Iterator[Passage]:
        yield from self._compare(self._terms(old.terms), self._terms(new.terms))
        old_names = _match_items(old, new)
        for name, item in new.agenda.items():
            if name in old_names:
                earlier = old.agenda[old_names[name]]
                yield from self._compare(
                    self._item(earlier.draft, item.number), self._item(item.draft, item.number)
                )
                yield from self._new_election(earlier, item)
            else:
                heading = self._text("change.added", number=item.number)
                yield Passage(heading, self._whole_item(item))
        kept = set(old_names.values())
        removed = [item for name, item in old.agenda.items() if name not in kept]
        if removed:
            lines = [item.wording(is_whole=False) for item in removed]
            yield Passage(self._text("change.removed"), lines)
        yield from self._new_order(old, new, old_names)

    def _compare(self, old: Sequence[_Fact], new: Sequence[_Fact]) -> Iterator[Passage]:
        for old_fact, new_fact in zip(old, new, strict=True):
            before = old_fact.lines
            now = new_fact.lines
            if new_fact.is_rules:
                before = [rule for rule in old_fact.lines if rule not in new_fact.lines]
                now = [rule for rule in new_fact.lines if rule not in old_fact.lines]
            if " ".join(before).split() != " ".join(now).split():
                lines = [
                    self._text("change.before", text="\n".join(before) or _NOTHING),
                    self._text("change.now", text="\n".join(now) or _NOTHING),
                ]
                yield Passage(new_fact.label, lines)

    def _new_election(self, old: AgendaItem, new: AgendaItem) -> Iterator[Passage]:
        """Yield that an item's voting in advance has opened, or that its election is annulled."""
        if old.draft.election != new.draft.election:
            key = "change.advance_annulled" if old.draft.election else "change.advance_open"
            yield Passage(self._text("change.item", number=new.number), [self._text(key)])

    def _new_order(
        self, old: Edition, new: Edition, old_names: dict[str, str]
    ) -> Iterator[Passage]:
        """Yield the whole agenda, if an item that stays has another place or number."""
        staying = [name for name in new.agenda if name in old_names]
        old_numbers = {name: old.agenda[old_names[name]].number for name in staying}
        numbers_before = [
            item.number for name, item in old.agenda.items() if name in old_names.values()
        ]
        is_reordered = list(old_numbers.values()) != numbers_before
        is_renumbered = any(new.agenda[name].number != old_numbers[name] for name in staying)
        if not (is_reordered or is_renumbered):
            return
        lines: list[str] = []
        for name, item in new.agenda.items():
            line = f"{item.number}. {item.wording(is_whole=False)}"
            old_number = old_numbers.get(name, item.number)
            if old_number != item.number:
                line = self._text("change.renumbered", item=line, number=old_number)
            lines.append(line)
        yield Passage(self._text("change.order"), lines)

    def _terms(self, terms: MeetingTerms) -> list[_Fact]:
        starts: list[str] = []
        if terms.starts_us:
            local = local_time(terms.starts_us, self._zone)
            starts.append(format_time(local, self._language, region=self._region))
        return [
            _Fact(self._text("change.title"), [one_line(terms.title)]),
            _Fact(self._text("change.time"), starts),
            _Fact(self._text("change.notes"), _lines(terms.description)),
            _Fact(self._gettext("Quorum"), self._quorum(terms)),
            _Fact(self._gettext("Proxies"), [self._proxies(terms)]),
            _Fact(self._text("change.rules"), list(self._ways_to_vote(terms)), is_rules=True),
        ]

    def _quorum(self, terms: MeetingTerms) -> list[str]:
        if terms.quorum is None:
            return []
        return describe_quorum(terms.quorum, gettext=self._gettext, weight_unit=terms.weight_unit)

    def _proxies(self, terms: MeetingTerms) -> str:
        gettext = self._gettext
        if not terms.max_proxies:
            return gettext("Proxies are not allowed.")
        return gettext("The most proxies that a member may hold: {}.").format(terms.max_proxies)

    def _ways_to_vote(self, terms: MeetingTerms) -> Iterator[str]:
        yield self._text("change.anywhere" if terms.self_check_in else "change.at_door")
        if terms.paper:
            yield self._text("meeting.paper")

    def _item(self, draft: VoteDraft, number: str) -> list[_Fact]:
        choices = [line for question in draft.questions for line in self._choices(question)]
        rules = list(self._vote_rules(draft))
        return [
            _Fact(self._text("change.wording", number=number), _wording(draft)),
            _Fact(self._text("change.choices", number=number), choices),
            _Fact(self._text("change.item_rules", number=number), rules, is_rules=True),
        ]

    def _whole_item(self, item: AgendaItem) -> list[str]:
        """Return an item's wording, candidates and majority, and any unusual way to vote on it."""
        draft = item.draft
        lines = _wording(draft)
        for question in draft.questions:
            if not question.counting_method.is_motion:
                lines += self._choices(question)
            lines += needed_majority(question, self._gettext)
        if draft.in_advance:
            lines.append(self._text("meeting.in_advance"))
        if draft.secret or draft.roll_call or not draft.questions:
            lines.append(self._kind_of_vote(draft))
        return lines

    def _choices(self, question: Question) -> Iterator[str]:
        """Yield the candidates or options, and then their statements and links."""
        names = [one_line(name) for name in display_names(question, self._gettext)]
        yield ", ".join(names)
        colon = self._text("colon")
        for name, details in zip(names, question.details, strict=False):
            if about := one_line(f"{to_text(details.statement)} {details.link}"):
                yield f"{name}{colon} {about}"

    def _kind_of_vote(self, draft: VoteDraft) -> str:
        if not draft.questions:
            return self._text("meeting.without_vote")
        if draft.secret:
            return self._gettext("Secret vote")
        return self._gettext("Roll call") if draft.roll_call else self._text("change.open_vote")

    def _vote_rules(self, draft: VoteDraft) -> Iterator[str]:
        gettext = self._gettext
        yield self._kind_of_vote(draft)
        if draft.in_advance:
            yield self._text("meeting.in_advance")
        for question in draft.questions:
            is_weighted = draft.weighted if question.weighted is None else question.weighted
            yield capitalized(method(question, gettext))
            if not question.counting_method.is_motion:
                yield self._text("change.seats", seats=str(question.seats))
                yield self._text("change.marks", least=str(question.min), most=str(question.max))
            yield from describe_vote_limits(question, gettext)
            yield from map(one_line, question.grades)
            names = display_names(question, gettext)
            rules = describe_rules(question, weighted=is_weighted, gettext=gettext, names=names)
            yield from map(one_line, rules)
            yield from describe_tie_rule(question, gettext)


def _match_items(old: Edition, new: Edition) -> dict[str, str]:
    """Return the old name of each new item that was there before.

    A meeting's file names its items by position, so a moved one is found by its wording.
    """
    old_wordings = {name: wording_digest(item.draft) for name, item in old.agenda.items()}
    old_names: dict[str, str] = {}
    for name, item in new.agenda.items():
        wording = wording_digest(item.draft)
        same = [old_name for old_name in old_wordings if old_wordings[old_name] == wording]
        if same:
            old_names[name] = name if name in same else same[0]
            del old_wordings[old_names[name]]
    reworded = [name for name in new.agenda if name not in old_names and name in old_wordings]
    return old_names | {name: name for name in reworded}


def _wording(draft: VoteDraft) -> list[str]:
    lines = [AgendaItem(draft).wording(is_whole=True), *_lines(draft.description)]
    for question in draft.questions:
        lines += _lines(question.description)
    return lines


def _lines(markdown: str) -> list[str]:
    return [line for line in to_text(markdown).splitlines() if line]
