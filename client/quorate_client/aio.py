"""The asynchronous client, composed of the groups of calls in `api/` and `sealed/`.

A group only builds requests and reads responses: see `cast_ballot` in `api/voting.py`. The retries
and the failover are in `Call.run` of `transport/call.py`, which follows the rules of
`transport/retry_policy.py`.
"""

from quorate_client.api.admin import AdminApi
from quorate_client.api.attachments import AttachmentApi
from quorate_client.api.audit_log import AuditLogApi
from quorate_client.api.clock import ClockApi
from quorate_client.api.cluster import ClusterApi
from quorate_client.api.decisions import DecisionsApi
from quorate_client.api.deletion import DeletionApi
from quorate_client.api.elections import ElectionsApi
from quorate_client.api.electorates import ElectorateApi
from quorate_client.api.erasure import ErasureApi
from quorate_client.api.meetings import MeetingsApi
from quorate_client.api.paper import PaperApi
from quorate_client.api.roll import RollApi
from quorate_client.api.status import StatusApi
from quorate_client.api.store import StoreApi
from quorate_client.api.voting import VotingApi
from quorate_client.sealed.ballots import SealedVotingApi
from quorate_client.sealed.relay import RelayApi
from quorate_client.sealed.setup import SealedAdminApi
from quorate_client.sealed.undecided import WithheldApi
from quorate_client.validation import new_request_id

__all__ = ["AsyncClient", "new_request_id"]


# Every group is listed. A group that calls another's methods inherits it, and so must come first.
class AsyncClient(
    # Voters
    VotingApi,
    WithheldApi,
    DecisionsApi,  # for officers, but it must come before ElectionsApi
    ElectionsApi,
    SealedVotingApi,
    MeetingsApi,
    # Officers
    SealedAdminApi,
    PaperApi,
    ElectorateApi,
    DeletionApi,
    ErasureApi,
    ClockApi,
    AttachmentApi,
    RelayApi,
    StoreApi,
    AuditLogApi,
    RollApi,
    AdminApi,
    # Operators
    ClusterApi,
    StatusApi,
):
    """An asynchronous client of a cluster. Use it with `async with`.

    Every method fails over between the nodes. A rejection, such as a closed election, is returned
    as an outcome. A failure raises a `QuorateError`. Arguments are checked before anything is sent.
    Times are timezone-aware datetimes.

    A `request_id` or `action_id` is an idempotency key, generated if you give none. Older methods
    call the latter `act_id`. After `Unknown`, repeat the call with the error's `request_id`: it
    takes effect at most once.

    A role in parentheses, such as "(registrar)", names the officer whose certificate a method needs
    in the profile. A parameter named `e` is the hash of a sealed election's definition.

    Args:
        profile: the cluster's profile, or the folder that contains its `cluster.toml`.
        timeout_s: the limit for a whole call, including failover.
        attempt_timeout_s: the limit for one attempt at one node.
    """
