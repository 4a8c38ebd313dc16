"""Membership: who this member is, on which disk, and whom of the others it knows.

Each data folder is an *incarnation*: 16 random bytes, made with it. A member whose disk was wiped
has forgotten its votes; under its old name it could vote twice in one term, and let a commit rest
on entries that it no longer has. So:

Rule 1: an incarnation that is not the one known under a name is turned away, unless it says that
it is new there; then it is the one that is known from now on. It says so until every other member
has met it: one that was down meanwhile must not turn it away later.
Rule 2: of one incarnation only the latest start that is known may speak, and those that follow it.
Each tells the random bytes of those before it. So an older copy of the folder that is put back is
noticed, and a second one that runs, however often they were started: the start that was met is none
of theirs. Who is told so notes it, and no node starts from that folder again.
Rule 3: an empty folder founds a cluster if its marker says so, with those whom it names; without
one only if there are other members, and every one has said that it knew of no other incarnation.
Who is new in a cluster counts once it has all that was committed, the roster among it.
Rule 4: what this member learns is on disk before anything depends on it; its own start, too, is
counted there before it speaks. One that crashes in between has used up a number, and no more.
Rule 5: who the members are, the log says, and until it does, this folder. Settings only help to
find them: two lists could have two majorities, each with a leader and ballots of its own.
Rule 6: a disk that counts has its seat for good. If the log gives that name a new one, it is for
another disk: this one was taken for lost, and ends, though it never had to greet anybody again.
"""

from dataclasses import replace as changed

from quorate_replication.errors import EngineStartError, disk_failure, what_failed
from quorate_replication.roster import FORMAT, Roster
from quorate_replication.storage.disk import Disk
from quorate_replication.storage.files import MEMBER
from quorate_replication.storage.member import greeting, member_file
from quorate_replication.storage.member.folder import (
    NEWBORN,
    check_version,
    first_member,
    recognise,
)
from quorate_replication.storage.member.member_file import Known, Member, MemberFileError
from quorate_replication.wire.limits import MAX_FORMER
from quorate_replication.wire.messages import Hello, Refusal, Standing, TurnedAway, Welcome
from quorate_replication.wire.refusals import ending


class Membership:
    """This member, durably.

    Open it before the journal, which makes files where none were, and greet nobody before that
    is open: who knows others must have a journal.
    """

    def __init__(self, disk: Disk, member: Member) -> None:
        """Use `open`."""
        self._disk = disk
        self._member = member
        self._welcomed_by: set[str] = set()
        self._run = bytes(member_file.INCARNATION_BYTES)
        self._reads: dict[str, int] = {}  # which format's greeting each was last heard in

    @classmethod
    def open(  # noqa: PLR0913 - each is a setting of its own
        cls,
        disk: Disk,
        *,
        cluster_id: str,
        name: str,
        listed: Roster,
        fresh_incarnation: bytes,
        replace: bool,
    ) -> "Membership":
        """Read who this member is, or let it begin. Raises EngineStartError.

        `listed` are the members in the settings. `fresh_incarnation` and `replace` are for an empty
        folder only.
        """
        try:
            names = set(disk.names())
            check_version(disk, names)
            if MEMBER in names:
                member = recognise(
                    disk, names, cluster_id=cluster_id, name=name, listed=listed, replace=replace
                )
            else:
                member = first_member(
                    disk,
                    names,
                    cluster_id=cluster_id,
                    name=name,
                    listed=listed,
                    incarnation=fresh_incarnation,
                    replace=replace,
                )
                member_file.write(disk, member)
            if NEWBORN in names:
                disk.remove(NEWBORN)  # born only once
                disk.sync_folder()
        except MemberFileError as flaw:
            raise EngineStartError(str(flaw)) from flaw
        except OSError as flaw:
            raise EngineStartError(what_failed("use", f"{disk.path}/{MEMBER}", flaw)) from flaw
        return cls(disk, member)

    def begin(self, run: bytes) -> None:
        """Count this start, before the member speaks; `run` is 16 random bytes. Raises OSError."""
        runs = (*self._member.runs, run)[-MAX_FORMER:]
        member = changed(self._member, starts=self._member.starts + 1, runs=runs, journal_end=None)
        member_file.write(self._disk, member)
        self._member, self._run = member, run

    def end(self, journal_end: tuple[str, int]) -> None:
        """Keep where the journal ends, after the last that the member did. Raises OSError."""
        member_file.write(self._disk, changed(self._member, journal_end=journal_end))

    # ------------------------------------------------------------------ this member

    @property
    def journal_end(self) -> tuple[str, int] | None:
        """Where the journal ended when the node was last stopped; None after a crash."""
        return self._member.journal_end

    @property
    def standing(self) -> Standing:
        """Whether this member votes and counts, and why not."""
        return self._member.standing

    @property
    def counts(self) -> bool:
        """Whether this member may vote, and its copies count towards a commit."""
        return self.standing.counts

    @property
    def incarnation(self) -> bytes:
        """Of this member's disk."""
        return self._member.incarnation

    @property
    def roster(self) -> Roster:
        """The newest that was committed here, or what the cluster began with."""
        return self._member.roster

    def settle(self, roster: Roster) -> None:
        """Keep a roster that is committed, unless a later one is: a start applies them again.

        Raises DiskFailure, and Removed (rule 6).
        """
        kept, name = self._member.roster, self._member.name
        if roster == kept or roster.number < kept.number:
            return
        ours, now = kept.get(name), roster.get(name)
        if self.counts and ours is not None and now is not None and now.since > ours.since:
            self.turned_away(Refusal.REMOVED)
            raise ending(Refusal.REMOVED, "the log", name, self._disk.path)
        self._save(changed(self._member, roster=roster))

    def allow(self, newest: int) -> None:
        """Keep, before the log is synced, which format is in it. Raises DiskFailure."""
        if newest > self._member.version:
            self._save(changed(self._member, log_format=newest))

    def caught_up(self) -> None:
        """A member with a new disk has all that was committed: it counts from now on.

        Raises DiskFailure.
        """
        if self.standing is Standing.REPLACING and self.roster.number:
            standing = Standing.VOTER if self._all_know_us(self.roster) else Standing.REPLACED
            self._save(self._member.standing_as(standing))

    def turned_away(self, refusal: Refusal) -> None:
        """Keep what another has said of this disk, if no later start changes it.

        Raises DiskFailure.
        """
        if refusal in _LASTING:
            self._save(self._member.standing_as(_LASTING[refusal]))

    # ------------------------------------------------------------------ the others

    @property
    def has_met(self) -> bool:
        """Whether this member has ever spoken with another: then it has a journal."""
        return bool(self._member.known)

    def hello(self, peer: str = "", *, up_to_date: bool = False) -> Hello:
        """Return what this member says when it dials that peer, in words that it knows.

        Those that it was last heard in, unless it says that it is `up_to_date`: an updated peer
        that was greeted in old words would answer in kind, and neither would ever learn better.
        """
        reads = FORMAT if up_to_date else self._reads.get(peer, FORMAT)
        return greeting.hello_of(self._member, self._run, peer, reads)

    def answers(self, peer: str) -> bool:
        """Tell whether that peer's program knows questions beside Raft."""
        return self._reads.get(peer, FORMAT) >= greeting.STARTS

    def reads(self, peer: str) -> int:
        """Return the newest format that a peer has said that it reads; 0: it was not heard yet."""
        return self._reads.get(peer, 0)

    def knows(self, peer: str, incarnation: bytes) -> bool:
        """Tell whether that peer was met with that disk."""
        known = self._member.known.get(peer)
        return known is not None and known.incarnation == incarnation

    def greet(self, hello: Hello, current: Roster, applied: Roster) -> Welcome | TurnedAway:
        """Answer a caller, by the roster in effect and the newest that is applied.

        Raises DiskFailure.
        """
        refusal = greeting.refusal_of(self._member, hello, current, applied)
        if refusal is not None:
            return TurnedAway(refusal)
        self._reads[hello.name] = greeting.format_of(hello)
        if not self._accept(hello.name, hello.incarnation, hello.standing):
            return TurnedAway(Refusal.OTHER_INCARNATION)
        if not self._is_latest(hello):
            return TurnedAway(Refusal.OTHER_START if hello.starts else Refusal.OTHER_INCARNATION)
        return Welcome(self._member.incarnation, self.standing)

    def welcomed(self, peer: str, welcome: Welcome, current: Roster) -> bool:
        """Take a peer's answer; False: it is not who we know, hang up. Raises DiskFailure."""
        if not self._accept(peer, welcome.incarnation, welcome.standing):
            return False
        self._welcomed_by.add(peer)
        known = self._member.known[peer]
        if known.answered != self._run:
            self._save(self._member.met(peer, changed(known, answered=self._run)))
        waiting = self.standing in (Standing.ASKING, Standing.REPLACED)
        if waiting and self._all_know_us(current):
            self._save(self._member.standing_as(Standing.VOTER))
        return True

    def _all_know_us(self, roster: Roster) -> bool:
        return self._welcomed_by >= set(roster.names) - {self._member.name}

    def _accept(self, peer: str, incarnation: bytes, standing: Standing) -> bool:
        known = self._member.known.get(peer)
        if known is not None and known.incarnation == incarnation:
            return True
        if known is not None and not standing.is_new_disk:
            return False
        self._save(self._member.met(peer, Known(incarnation)))
        return True

    def _is_latest(self, hello: Hello) -> bool:
        """Tell whether it follows the latest known start of that disk, and remember it (rule 2)."""
        known = self._member.known[hello.name]
        if (hello.starts, hello.run) == (known.starts, known.run):
            return True
        if hello.starts <= known.starts:
            return False
        if known.starts and hello.former and known.run not in hello.former:
            return False
        self._save(self._member.met(hello.name, changed(known, starts=hello.starts, run=hello.run)))
        return True

    def _save(self, member: Member) -> None:
        try:
            member_file.write(self._disk, member)
        except OSError as error:
            raise disk_failure("write", f"{self._disk.path}/{MEMBER}", error) from error
        self._member = member


_LASTING = {Refusal.REMOVED: Standing.REMOVED, Refusal.OTHER_START: Standing.OUTDATED}
