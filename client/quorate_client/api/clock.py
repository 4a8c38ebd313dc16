"""The cluster clock, by which elections open and end."""

from datetime import UTC, datetime, timedelta

from quorate_client.api.admin import AdminApi
from quorate_client.errors import InvalidRequest
from quorate_client.models import ActionResult, ElectionState
from quorate_common.data_format import DataFormat
from quorate_proto.v1.election_pb2 import Election

_ENDED = (ElectionState.CLOSED, ElectionState.PUBLISHED)
_CLOCKS_DIFFER = timedelta(seconds=10)  # the node that closed it is not the one that gave `now`


def has_ended_early(election: Election, now: datetime) -> bool:
    """Return whether an election is closed although its end has not come."""
    return election.state in _ENDED and election.end_time.ToDatetime(UTC) - now > _CLOCKS_DIFFER


class ClockApi(AdminApi):
    """A node's `cluster_clock_ahead` in `cluster_status` shows whether that clock is wrong."""

    async def set_clock_back(self, *, act_id: bytes | None = None) -> ActionResult:
        """Set the cluster clock back to what a majority of the nodes reads now (registrar).

        Correct the nodes' clocks first. Elections that the wrong time has opened or closed stay
        so. The outcome is ACT_REFUSED if the cluster clock is not ahead.
        """
        try:
            return await self.submit_action("clock-back", {}, act_id=act_id)
        except InvalidRequest:  # an older node does not know the action
            await self._check_format(DataFormat.V8)
            raise
