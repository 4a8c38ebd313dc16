"""Guards of the election state that only faults of the cluster put to the test."""

from collections.abc import Generator
from unittest.mock import patch

from quorate_replication.state.audit_log import Withdrawals
from simulation.mutation import always, mutation


@mutation("a withdrawn election does not come back with the request that had created it")
def withdrawn_comes_back() -> Generator[None]:
    with patch.object(Withdrawals, "created", always(value=False)):
        yield
