"""Meeting other members: what is said of this one, who is welcome, and what is learned from it.

Rule 1: who calls must have all that it has acknowledged and that is committed. One that lacks some
of it runs on an older copy of its folder: it could elect a leader that lacks it, too.
Rule 2: a former leader remembers what was acknowledged to it, as long as it runs.
"""

from dataclasses import replace

from quorate_replication.raft.members.addresses import AddressBook, Where
from quorate_replication.raft.members.rosters import Rosters
from quorate_replication.raft.skeleton.core import RaftCore
from quorate_replication.roster import UNTOLD
from quorate_replication.storage.member.membership import Membership
from quorate_replication.wire.messages import Hello, Refusal, Standing, TurnedAway, Welcome


class Meeting:
    """One member's part in greetings; see `wire.greeting.Greeter`.

    Args:
        raft: its Raft core.
        rosters: who the members are.
        membership: who this one is, and whom it knows.
        addresses: where they are.
        own_address: where the others find this one.
        reads: the newest format that its program reads.
    """

    def __init__(  # noqa: PLR0913 - each is a different thing to know
        self,
        raft: RaftCore,
        rosters: Rosters,
        membership: Membership,
        *,
        addresses: AddressBook,
        own_address: str,
        reads: int,
    ) -> None:
        self._raft = raft
        self._rosters = rosters
        self._membership = membership
        self._addresses = addresses
        self._own_address = own_address
        self._reads = reads
        self._stale = True
        self._promised: dict[str, int] = {}

    def hello(self, peer: str, *, up_to_date: bool) -> Hello:
        """Return what this member says when it dials that peer."""
        hello = self._membership.hello(peer, up_to_date=up_to_date)
        if not hello.format or self._reads == UNTOLD:  # in the words of an older program
            return replace(hello, format=0)
        return replace(
            hello,
            format=self._reads,
            roster=self._rosters.current.number,
            log_end=self._raft.log[-1].index,
            address=self._own_address,
        )

    def greet(self, hello: Hello) -> Welcome | TurnedAway:
        """Answer a caller. Raises DiskFailure."""
        if hello.standing is Standing.REPLACING:
            self._promised.pop(hello.name, None)  # another disk promised it
        elif self._lacks_promised(hello):
            return TurnedAway(Refusal.OTHER_START)
        answer = self._membership.greet(hello, self._rosters.current, self._rosters.applied)
        if isinstance(answer, Welcome):
            self._stale |= self._addresses.heard(hello.name, hello.roster, hello.address)
        return answer

    def welcomed(self, peer: str, welcome: Welcome) -> bool:
        """Take a peer's answer; False: it is not who we know, hang up. Raises DiskFailure."""
        return self._membership.welcomed(peer, welcome, self._rosters.current)

    def roster_changed(self) -> None:
        """Another roster is in effect, or is applied."""
        self._stale = True

    def whom(self) -> Where | None:
        """Return whom to dial, and where; None if that may not have changed since the last call."""
        if not self._stale:
            return None
        self._stale = False
        return self._addresses.whom(self._rosters)

    def acknowledged(self, peer: str, next_index: int) -> None:
        """Remember what a follower has, of what is committed (rule 2)."""
        has = min(next_index - 1, self._raft.commit_index)
        if has > self._promised.get(peer, 0):
            self._promised[peer] = has

    def _lacks_promised(self, hello: Hello) -> bool:
        if not hello.format or not self._membership.knows(hello.name, hello.incarnation):
            return False
        return hello.log_end < self._promised.get(hello.name, 0)
