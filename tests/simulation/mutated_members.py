"""Guards of changes of members: when a roster counts, what may follow it, who can read it."""

from collections.abc import Generator
from typing import Any
from unittest.mock import patch

from quorate_replication.raft.members.changes import Changes
from quorate_replication.raft.members.rosters import Rosters
from quorate_replication.roster import FORMAT
from quorate_replication.storage.member import greeting
from quorate_replication.storage.member.membership import Membership
from simulation.mutation import always, mutation


@mutation("a roster is in effect from when it is appended")
def roster_in_effect_when_applied() -> Generator[None]:
    def applied(self: Any) -> Any:
        return self.applied

    with patch.object(Rosters, "current", property(applied)):
        yield


@mutation("a roster that is dropped from the log is in effect no more")
def dropped_roster_stays() -> Generator[None]:
    with patch.object(Rosters, "dropped_from", always(None)):
        yield


@mutation("one change at a time")
def changes_overlap() -> Generator[None]:
    with patch.object(Rosters, "is_settled", property(always(value=True))):
        yield


@mutation("no change before an entry of the leader's own term is committed")
def change_in_unproven_term() -> Generator[None]:
    def may(self: Any) -> bool:
        return bool(self._raft.leads and self._rosters.is_settled)

    with patch.object(Changes, "_may_change", may):
        yield


@mutation("a format is switched on once all members read it")
def format_unasked() -> Generator[None]:
    with patch.object(Changes, "_read_by_all", always(FORMAT)):
        yield


@mutation("who says that it is up to date is greeted so, however it was last heard")
def greeted_as_last_heard() -> Generator[None]:
    really = Membership.hello

    def hello(self: Any, peer: str, **_told: bool) -> Any:
        return really(self, peer)

    with patch.object(Membership, "hello", hello):
        yield


@mutation("a change must leave a majority that works")
def change_without_majority() -> Generator[None]:
    with patch.object(Changes, "_works", always(value=True)):
        yield


@mutation("who was removed has no place any more")
def removed_stay_welcome() -> Generator[None]:
    with patch.object(greeting, "refusal_of", always(None)):
        yield
