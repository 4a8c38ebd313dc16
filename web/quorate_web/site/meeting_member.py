"""One member's place in a meeting, worked out from the snapshot that all phones share.

The nodes are asked about a member when a page or a stream starts. After that, a new proxy needs
a call, for the names of the two members.
"""

from typing import NamedTuple

from quorate_client import MyMeeting, VoteState
from quorate_web.server.live_meetings import Snapshot


class Ballot(NamedTuple):
    """A ballot of the open vote. `card` is 0 and `name` is empty for the member's own."""

    card: int
    name: str
    weight: int
    voted: bool
    on_paper: bool = False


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
    """What the nodes have said about a member."""

    def __init__(self, mine: MyMeeting) -> None:
        self._names: dict[int, str] = {}
        self._take(mine)
        self._asked_for = {(member, mine.number) for member in self._names}

    def update(self, mine: MyMeeting, snapshot: Snapshot) -> None:
        """Take an answer that is at least as new as the snapshot."""
        self._take(mine)
        self._asked_for = self._links(snapshot)

    def _take(self, mine: MyMeeting) -> None:
        self.mine = mine
        self._names |= {each.member: each.display_name for each in mine.holds}
        self._names |= {each.member: each.display_name for each in mine.ballots}

    @property
    def takes_part(self) -> bool:
        """Whether they are in the meeting's groups, or were when the current vote was opened."""
        return self.mine.is_member or bool(self.mine.ballots)

    def lacks_names(self, snapshot: Snapshot) -> bool:
        """Return whether the snapshot has a proxy of this member that `update` has not seen."""
        return not self._links(snapshot) <= self._asked_for

    def is_ahead_of(self, snapshot: Snapshot) -> bool:
        """Return whether the nodes' answer shows a change that the snapshot lacks."""
        mine = self.mine
        vote = snapshot.vote
        held = {proxy.card for proxy in snapshot.holds.get(mine.number, ())}
        return (
            mine.present != (mine.number in snapshot.meeting.present)
            or held != {each.card for each in mine.holds}
            or any(
                each.on_paper and (each.card or mine.number) not in snapshot.meeting.on_paper
                for each in mine.ballots
            )
            or bool(mine.ballots and (vote is None or vote.name != mine.vote))
        )

    def standing(self, snapshot: Snapshot) -> Standing:
        """Return the member's standing. A vote that is newer than `mine` has no ballot yet."""
        mine = self.mine
        vote = snapshot.vote
        number = self.mine.number
        present = number in snapshot.meeting.present
        names = (self._names.get(each.member, "") for each in snapshot.holds.get(number, ()))
        standing = Standing(
            present,
            mine.represented_by if number in snapshot.holders else "",
            tuple(sorted(names, key=str.casefold)),
            0 if present or snapshot.meeting.terms.self_check_in else number,
            is_guest=mine.is_guest,
        )
        if vote is None or vote.state != VoteState.OPEN:
            return standing
        voted = {each.card for each in mine.ballots if each.voted and mine.vote == vote.name}
        weight_of = snapshot.weight_of
        marked = snapshot.meeting.on_paper
        own = number in snapshot.voters
        ballots = [Ballot(0, "", weight_of(number), 0 in voted, number in marked)] if own else []
        held = [
            Ballot(
                card, self._names.get(member, ""), weight_of(card), card in voted, card in marked
            )
            for member, _, card in snapshot.cards.get(number, ())
        ]
        ballots += sorted(held, key=lambda each: each.name.casefold())
        barred = ""
        if number in vote.draft.excluded:
            barred = "excluded"
        elif mine.is_guest:
            barred = "" if ballots else "guest"
        elif not own:
            barred = "represented" if number in snapshot.counted else "absent"
        is_shuffled = any(question.shuffle for question in vote.draft.questions)
        seed = f"{vote.name}\0{mine.name}" if is_shuffled and ballots else ""
        return standing._replace(ballots=tuple(ballots), barred=barred, seed=seed)

    def _links(self, snapshot: Snapshot) -> set[tuple[int, int]]:
        """Return each proxy that this member gives or holds, as its member and its holder."""
        number = self.mine.number
        held = (*snapshot.holds.get(number, ()), *snapshot.cards.get(number, ()))
        given = [(number, snapshot.holders[number])] if number in snapshot.holders else []
        return {*given, *((each.member, number) for each in held)}
