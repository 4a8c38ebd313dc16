"""What a meeting's mail or letter reports beyond an invitation: its changes, or its results."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from quorate_office.letters.agenda import AgendaItem
from quorate_office.letters.editions import Edition
from quorate_office.letters.mailing import Mailing
from quorate_office.letters.meeting_changes import Passage, describe_changes
from quorate_office.letters.meeting_results import MeetingResults, describe_results
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.letters.wording import Wording


@dataclass(frozen=True)
class News:
    """The news of one mailing.

    Attributes:
        edition: the meeting as it is now.
        outdated: the edition that each member was last sent, by login id, if it has changed since.
            It is None if the store does not have that edition.
        lapsed: by login id, the votes for which a member's instruction no longer holds.
        results: every item with its outcome, for that kind of mailing.
    """

    edition: Edition
    outdated: Mapping[str, Edition | None] = field(default_factory=dict[str, Edition | None])
    lapsed: Mapping[str, Collection[str]] = field(default_factory=dict[str, Collection[str]])
    results: MeetingResults = field(default_factory=MeetingResults)

    def newly_lapsed(self, login: str) -> list[AgendaItem]:
        """Return a member's lapsed items, except those whose present wording they were sent."""
        old = self.outdated.get(login)
        items: list[AgendaItem] = []
        for name, item in self.edition.agenda.items():
            earlier = old.agenda.get(name) if old else None
            is_known = earlier and wording_digest(earlier.draft) == wording_digest(item.draft)
            if name in self.lapsed.get(login, ()) and not is_known:
                items.append(item)
        return items


class NewsWriter:
    """Writes the news in one language. A text that many members share is made only once."""

    def __init__(self, news: News | None, mailing: Mailing, language: str) -> None:
        self._news = news
        self._mailing = mailing
        self._language = language
        self._text = Wording(language).plain
        self._results = describe_results(news.results, mailing, language) if news else []
        self._changes: dict[str, list[Passage]] = {}  # by the digest of the outdated edition

    def passages(self, login: str, proxy_link: str = "") -> list[Passage]:
        """Return what is new to a member. At `proxy_link`, they can give new instructions."""
        news = self._news
        if news is None or login not in news.outdated:
            return self._results
        old = news.outdated[login]
        digest = old.digest if old else ""
        if digest not in self._changes:
            zone = self._mailing.zone
            self._changes[digest] = describe_changes(
                old, news.edition, self._language, zone, self._mailing.conventions
            )
        lapsed = news.newly_lapsed(login)
        if not (lapsed and self._mailing.allows_proxies):
            return self._changes[digest]
        return [*self._changes[digest], self._ask_again(lapsed, proxy_link)]

    def preface(self, kind: str, passages: Sequence[Passage]) -> list[str]:
        """Return the sentence that introduces changes, in a mailing with another purpose."""
        is_needed = passages and kind in {"invitation", "reminder"}
        return [self._text("meeting.changed")] if is_needed else []

    def _ask_again(self, lapsed: Sequence[AgendaItem], proxy_link: str) -> Passage:
        lines = [
            self._text("lapsed.text"),
            *(f"{item.number}. {item.wording(is_whole=False)}" for item in lapsed),
            self._text("lapsed.holder"),
        ]
        if not proxy_link:
            lines.append(self._text("lapsed.paper"))
        return Passage(self._text("lapsed.heading"), lines, proxy_link, self._text("lapsed.open"))
