"""The simulated cluster as `support.clubs.store_desks` needs it."""

from contextlib import suppress

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.store_limits import RECORD_ID_BYTES
from quorate_proto.v1 import store_pb2
from quorate_replication.errors import NotCommitted, OutcomeUnknown
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from simulation import facts
from simulation.client_requests import Requests
from simulation.rpc import Lost
from support.clubs.store_desks import CONFLICT, DONE, REFUSED, Request, StoreFinal

_COMMANDS = {
    store_pb2.CommitRecordsRequest: "commit_records",
    store_pb2.PutCommitPartRequest: "put_commit_part",
    store_pb2.PutLeaseRequest: "put_lease",
}
_ANSWERS = {
    None: None,
    Outcome.MALFORMED: None,  # an older format is in use
    Outcome.ACCEPTED: DONE,
    Outcome.REVISION_DIFFERS: CONFLICT,
}


class SimulatedStore:
    """Asks any node once."""

    def __init__(self, requests: Requests) -> None:
        self._requests = requests

    @property
    def is_over(self) -> bool:
        return self._requests.over

    def now(self) -> float:
        return self._requests.now_us() / 1e6

    async def revision(self) -> int | None:
        with suppress(NotCommitted, OutcomeUnknown, Lost):
            return await self._requests.see(lambda state: state.office.summary.revision)
        return None

    async def send(self, request: Request) -> str | None:
        content = request.SerializeToString()
        command = pb.Command(**{_COMMANDS[type(request)]: content})
        return _ANSWERS.get(await self._requests.attempt(command, content, facts.PASSING), REFUSED)


def store_final(state: Elections) -> StoreFinal:
    """Return a node's store, which fits into one page."""
    changes = state.office.page(0).changes
    records = tuple((change[:RECORD_ID_BYTES], change[RECORD_ID_BYTES:]) for change in changes)
    return StoreFinal(state.office.summary.revision, records)
