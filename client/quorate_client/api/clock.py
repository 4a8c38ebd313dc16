"""The cluster clock, by which elections open and end."""

from quorate_client.api.admin import AdminApi
from quorate_client.errors import InvalidRequest
from quorate_client.models import ActionResult
from quorate_common.data_format import DataFormat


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
