"""One member's place in a meeting, worked out from the snapshot that all phones share.

The nodes are asked about a member when a page or a stream starts. After that, a new proxy needs
a call, for the names of the two members.
"""

from typing import NamedTuple

from quorate_client import MeetingVote, MyMeeting, VoteState
from quorate_web.server.live_meetings import Snapshot


class Ballot(NamedTuple):
    """A ballot of the open vote. `card` is 0 and `name` is empty for the member's own."""

    card: int
    name: str
    weight: int
    voted: bool
    on_paper: bool = False

    @property
    def is_pending(self) -> bool:
        """Whether it is still to be cast on the phone."""
        return not (self.voted or self.on_paper)


class Standing(NamedTuple):
    """All that is personal on a member's page. Members with equal standings share a rendering.

    Attributes:
        represented_by: the name of the member who holds this member's proxy.
        holds: the names of the members whose proxies this member holds.
        door_number: the member's roll number, while they must show it at the door; else 0.
        barred: why the member has no ballot of their own in the open vote: "excluded",
            "represented" or "absent". It is "guest" for a guest who has no ballot at all.
        is_guest: they hold proxies, and are no member.
        seed: shuffles the candidates, where a question asks for that.
    """

    present: bool
    represented_by: str
    holds: tuple[str, ...]
    door_number: int
    ballots: tuple[Ballot, ...] = ()
    barred: str = ""
    seed: str = ""
    is_guest: bool = False


class Member:
    """A member as the nodes last described them, in `mine`."""

    def __init__(self, mine: MyMeeting) -> None:
        self._names: dict[int, str] = {}
        self._remember(mine)
        self._known_proxies = {(member, mine.number) for member in self._names}

    def update(self, mine: MyMeeting, snapshot: Snapshot) -> None:
        """Take an answer that is at least as new as the snapshot."""
        self._remember(mine)
        self._known_proxies = self._proxies_in(snapshot)

    def _remember(self, mine: MyMeeting) -> None:
        self.mine = mine
        self._names |= {proxy.member: proxy.display_name for proxy in mine.holds}
        self._names |= {ballot.member: ballot.display_name for ballot in mine.ballots}

    @property
    def takes_part(self) -> bool:
        """Whether they are in the meeting's groups, or were when the current vote was opened."""
        return self.mine.is_member or bool(self.mine.ballots)

    def lacks_names(self, snapshot: Snapshot) -> bool:
        """Return whether the snapshot has a proxy of this member that `update` has not seen."""
        return not self._proxies_in(snapshot).issubset(self._known_proxies)

    def is_ahead_of(self, snapshot: Snapshot) -> bool:
        """Return whether the nodes' answer shows a change that the snapshot lacks."""
        mine = self.mine
        if mine.present != (mine.number in snapshot.meeting.present):
            return True
        cards_in_snapshot = {proxy.card for proxy in snapshot.holds.get(mine.number, ())}
        if cards_in_snapshot != {proxy.card for proxy in mine.holds}:
            return True
        on_paper = {ballot.card or mine.number for ballot in mine.ballots if ballot.on_paper}
        if not on_paper.issubset(snapshot.meeting.on_paper):
            return True
        vote = snapshot.vote
        return bool(mine.ballots) and (vote is None or vote.name != mine.vote)

    def standing(self, snapshot: Snapshot) -> Standing:
        """Return the member's standing."""
        mine = self.mine
        number = mine.number
        present = number in snapshot.meeting.present
        represented = [self._name_of(proxy.member) for proxy in snapshot.holds.get(number, ())]
        standing = Standing(
            present=present,
            represented_by=mine.represented_by if number in snapshot.holders else "",
            holds=tuple(sorted(represented, key=str.casefold)),
            door_number=0 if present or snapshot.meeting.terms.self_check_in else number,
            is_guest=mine.is_guest,
        )
        vote = snapshot.vote
        if vote is None or vote.state != VoteState.OPEN:
            return standing
        ballots = self._ballots(snapshot, vote)
        is_shuffled = any(question.shuffle for question in vote.draft.questions)
        return standing._replace(
            ballots=ballots,
            barred=self._why_barred(snapshot, vote, ballots),
            seed=f"{vote.name}\0{mine.name}" if is_shuffled and ballots else "",
        )

    def _ballots(self, snapshot: Snapshot, vote: MeetingVote) -> tuple[Ballot, ...]:
        """Return the member's own ballot in the open vote, and then their proxies' by name."""
        number = self.mine.number
        on_paper = snapshot.meeting.on_paper
        cast_cards = set[int]()
        if self.mine.vote == vote.name:  # in a vote that is newer than `mine`, none is cast yet
            cast_cards = {ballot.card for ballot in self.mine.ballots if ballot.voted}

        ballots = [
            Ballot(
                card=proxy.card,
                name=self._name_of(proxy.member),
                weight=snapshot.weight_of(proxy.card),
                voted=proxy.card in cast_cards,
                on_paper=proxy.card in on_paper,
            )
            for proxy in snapshot.cards.get(number, ())
        ]
        ballots.sort(key=lambda ballot: ballot.name.casefold())
        if number in snapshot.voters:
            own_ballot = Ballot(
                card=0,
                name="",
                weight=snapshot.weight_of(number),
                voted=0 in cast_cards,
                on_paper=number in on_paper,
            )
            ballots.insert(0, own_ballot)
        return tuple(ballots)

    def _why_barred(
        self, snapshot: Snapshot, vote: MeetingVote, ballots: tuple[Ballot, ...]
    ) -> str:
        """Return the value of `Standing.barred`."""
        number = self.mine.number
        if number in vote.draft.excluded:
            return "excluded"
        if self.mine.is_guest:
            return "" if ballots else "guest"
        if number in snapshot.voters:
            return ""
        return "represented" if number in snapshot.counted else "absent"

    def _name_of(self, member: int) -> str:
        return self._names.get(member, "")

    def _proxies_in(self, snapshot: Snapshot) -> set[tuple[int, int]]:
        """Return each proxy that this member gives or holds, as its member and its holder."""
        number = self.mine.number
        held = [*snapshot.holds.get(number, ()), *snapshot.cards.get(number, ())]
        proxies = {(proxy.member, number) for proxy in held}
        if number in snapshot.holders:
            proxies.add((number, snapshot.holders[number]))
        return proxies
