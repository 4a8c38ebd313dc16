"""Guards of the election state that only faults of the cluster put to the test."""

from collections.abc import Generator
from unittest.mock import patch

from quorate_replication.state.audit_log import Withdrawals
from quorate_replication.state.commands import electorates, paper, voting
from quorate_replication.state.office_store import OfficeStore
from quorate_replication.state.outcome import Outcome
from simulation.mutation import always, mutation


@mutation("a withdrawn election does not come back with the request that had created it")
def withdrawn_comes_back() -> Generator[None]:
    with patch.object(Withdrawals, "created", always(value=False)):
        yield


@mutation("a meeting's vote takes only the ballots of its entitled set")
def entitled_set_ignored() -> Generator[None]:
    with patch.object(voting, "_weight_of", always(1)):
        yield


@mutation("an entry that has a ballot keeps its keys")
def ballot_of_entry_ignored() -> Generator[None]:
    with patch.object(electorates, "_has_ballot", always(value=False)):
        yield


@mutation("an entry that has a ballot gets no mark for paper")
def ballot_of_marked_ignored() -> Generator[None]:
    with patch.object(paper, "_check_voter", always(Outcome.ACCEPTED)):
        yield


@mutation("a repeated commit to the store gets its first answer")
def commits_forgotten() -> Generator[None]:
    with patch.object(OfficeStore, "has_committed", always(value=False)):
        yield


@mutation("only a lease's holder renews it, and commits under its fence")
def holder_ignored() -> Generator[None]:
    with patch.object(OfficeStore, "_holds", always(value=True)):
        yield
