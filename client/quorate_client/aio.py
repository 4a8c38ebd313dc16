"""The asynchronous client, composed of the method groups in `api/` and `sealed/`."""

from quorate_client.api.attachments import AttachmentApi
from quorate_client.api.clock import ClockApi
from quorate_client.api.cluster import ClusterApi
from quorate_client.api.deletion import DeletionApi
from quorate_client.api.electorates import ElectorateApi
from quorate_client.api.erasure import ErasureApi
from quorate_client.api.meetings import MeetingsApi
from quorate_client.api.paper import PaperApi
from quorate_client.api.store import StoreApi
from quorate_client.sealed.relay import RelayApi
from quorate_client.sealed.setup import SealedAdminApi
from quorate_client.sealed.withheld import WithheldApi
from quorate_client.validation import new_request_id

__all__ = ["AsyncClient", "new_request_id"]


class AsyncClient(
    WithheldApi,
    SealedAdminApi,
    ElectorateApi,
    PaperApi,
    DeletionApi,
    ClockApi,
    ErasureApi,
    MeetingsApi,
    ClusterApi,
    AttachmentApi,
    RelayApi,
    StoreApi,
):
    """An asynchronous client of a cluster. Use it with `async with`.

    Every method fails over between the nodes. A rejection, such as a closed election, is returned
    as an outcome. A failure raises a `QuorateError`. Arguments are checked before anything is sent.
    Times are timezone-aware datetimes.

    A `request_id` or `act_id` is an idempotency key, generated if you give none. After `Unknown`,
    repeat the call with the error's `request_id`: it takes effect at most once.

    Args:
        profile: the cluster's profile, or the folder that contains its `cluster.toml`.
        timeout_s: the limit for a whole call, including failover.
        attempt_timeout_s: the limit for one attempt at one node.
    """
