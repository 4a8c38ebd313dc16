"""Tells each reader of a result mail whether a ballot stands in their name.

A member who stayed away is the only one who can notice that somebody voted with their code. Where
officers may not see who has voted, the mail says how to look.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from quorate_client import Client
from quorate_office.letters.meeting_results import ItemResult
from quorate_office.letters.wording import Wording
from quorate_office.roll.roll_copy import in_pages
from quorate_proto.v1.election_pb2 import Election


@dataclass(frozen=True, slots=True, kw_only=True)
class Participation:
    """What officers know about who has voted. Voters are given by their login ids.

    Attributes:
        voted: an election's voters who have a ballot, or None if officers may not know.
        on_paper: an election's voters who are marked for paper.
        by_item: for each item of a meeting whose voters officers may know, those with a ballot.
        has_hidden_items: officers may not know the voters of some item of a meeting.
    """

    voted: frozenset[str] | None = None
    on_paper: frozenset[str] = frozenset()
    by_item: Mapping[str, frozenset[str]] = field(default_factory=dict[str, frozenset[str]])
    has_hidden_items: bool = False

    def about_election(self, login: str, wording: Wording) -> str:
        """Return the paragraph for one reader of an election's result."""
        if login in self.on_paper:
            return wording.plain("mail.ballot.paper")
        if self.voted is None:
            return wording.plain("mail.ballot.look")
        return wording.plain("mail.ballot.cast" if login in self.voted else "mail.ballot.none")

    def about_meeting(self, login: str, wording: Wording) -> str:
        """Return the paragraph for one reader of a meeting's results. It may be empty."""
        items = [number for number, voters in self.by_item.items() if login in voters]
        sentences: list[str] = []
        if items:
            sentences.append(wording.plain("meeting.ballot.cast", items=", ".join(items)))
        elif self.by_item:
            key = "meeting.ballot.none" if self.has_hidden_items else "mail.ballot.none"
            sentences.append(wording.plain(key))
        if self.has_hidden_items:
            sentences.append(wording.plain("mail.ballot.look"))
        return " ".join(sentences)


def meeting_participation(client: Client, name: str, items: Sequence[ItemResult]) -> Participation:
    """Return who has a ballot in a meeting's counted votes, cast in person or by their proxy."""
    terms = client.get_meeting(name).terms
    electorate = terms.meeting_id if terms.has_electorate else b""
    by_item: dict[str, frozenset[str]] = {}
    has_hidden_items = False
    for item in items:
        vote = item.vote
        if item.publication is None or vote.hands_us or vote.deleted:
            continue
        if vote.draft.secret and not terms.officers_see_voters:
            has_hidden_items = True
        elif vote.has_own_election:
            own_electorate = client.get_election(vote.election).electorate
            voters = client.list_entries(own_electorate, voted_in=vote.election)
            by_item[item.number] = frozenset(entry.name for entry in voters)
        else:
            by_item[item.number] = _members_with_ballot(client, electorate, name, vote.name)
    return Participation(by_item=by_item, has_hidden_items=has_hidden_items)


def _members_with_ballot(
    client: Client, electorate: bytes, meeting: str, vote: str
) -> frozenset[str]:
    logins = {entry.name for entry in client.list_entries(electorate, voted_in=vote)}
    member_by_card = {
        proxy.card: proxy.member for proxy in client.get_entitled(meeting, vote).proxies
    }
    represented: list[int] = []
    for cards in in_pages(member_by_card):
        used_cards = client.list_entries(electorate, numbers=cards, voted_in=vote)
        represented += [member_by_card[card.number] for card in used_cards]
    return logins_of(client, electorate, represented).union(logins)


def marked_for_paper(client: Client, parts: Iterable[Election]) -> frozenset[str]:
    """Return the login ids of those who vote on paper in any of these elections."""
    logins = set[str]()
    for part in parts:
        if part.HasField("paper"):
            numbers = (mark.number for mark in client.list_paper_marks(part.name))
            logins |= logins_of(client, part.electorate, numbers)
    return frozenset(logins)


def logins_of(client: Client, electorate: bytes, numbers: Iterable[int]) -> frozenset[str]:
    """Return the login ids of an electorate's entries with these numbers."""
    logins: set[str] = set()
    for page in in_pages(numbers):
        logins.update(entry.name for entry in client.list_entries(electorate, numbers=page))
    return frozenset(logins)
