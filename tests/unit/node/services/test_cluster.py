"""The cluster's status for anonymous callers, and operators' requests that are refused."""

import errno
from types import SimpleNamespace

import grpc
import pytest

from quorate_common.age import AgeError
from quorate_node.auth.officers import OPERATOR
from quorate_node.cluster.membership import ChangeRefused
from quorate_node.errors import SetupError
from quorate_node.services.cluster import (
    MAX_BACKUP_INTERVAL_S,
    BackupService,
    ClusterService,
    MemberService,
)
from quorate_proto.v1 import backup_pb2, cluster_pb2, members_pb2
from support.fakes.lone_node import OFFICERS, Caller, expect_status

FULL_STATUS = cluster_pb2.NodeStatus(name="n1", ready=True, secret_fingerprint=b"fingerprint")
PUBLIC_STATUS = cluster_pb2.NodeStatus(name="n1", ready=True)
ADD = members_pb2.PUT_MEMBER_PURPOSE_ADD
NEW_MEMBER = {"name": "n4", "peer_endpoint": "n4.test:1", "client_endpoint": "n4.test:2"}


class Reporter:
    """A node that reports its own status and, in the role of the peer monitor, another's."""

    name = "n1"
    receipt_key = b"k" * 32

    async def report(self, **_):
        return FULL_STATUS

    async def statuses(self, **_):
        return [FULL_STATUS]

    def last_statuses(self):
        return [FULL_STATUS]


class RefusingAdmin:
    """Refuses every change of the membership, with the outcome number 3."""

    async def put(self, *_):
        raise ChangeRefused(3, "a change is under way")

    remove = put


@pytest.mark.parametrize(("roles", "status"), [((), PUBLIC_STATUS), ((OPERATOR,), FULL_STATUS)])
async def test_only_officers_get_more_of_a_status_than_its_routing_information(roles, status):
    service = ClusterService("c", OFFICERS, Reporter(), Reporter(), None)
    cluster = await service.GetClusterStatus(cluster_pb2.GetClusterStatusRequest(), Caller(*roles))
    assert list(cluster.nodes) == [status, status]
    node = await service.GetNodeStatus(cluster_pb2.GetNodeStatusRequest(), Caller(*roles))
    assert node.node == status


async def test_schedulers_report_with_an_invalid_time_is_refused():
    service = ClusterService("c", OFFICERS, None, None, None)
    request = cluster_pb2.ReportSchedulerRequest()
    request.off_site.time.seconds = 2**62
    status = await expect_status(service.ReportScheduler, request, Caller(OPERATOR))
    assert status.message == "a report has at most 2 KiB, and a valid time and interval"


@pytest.mark.parametrize(
    ("purpose", "changes", "message"),
    [
        (members_pb2.PUT_MEMBER_PURPOSE_UNSPECIFIED, {}, "purpose must be to add, to move or"),
        (99, {}, "purpose must be to add, to move or"),
        (ADD, {"name": "n 4"}, "a member's name is no host name's part"),
        (ADD, {"peer_endpoint": ""}, "a new member needs an address"),
        (ADD, {"client_endpoint": ""}, "a new member needs an address"),
        (ADD, {"peer_endpoint": "n4.test"}, "'n4.test' must be host:port"),
        (ADD, {"client_endpoint": "n4.test"}, "'n4.test' must be host:port"),
        (ADD, {"officer_endpoint": "n4.test"}, "'n4.test' must be host:port"),
    ],
)
async def test_invalid_member_is_refused(purpose, changes, message):
    service = MemberService(RefusingAdmin(), OFFICERS)
    request = members_pb2.PutMemberRequest(purpose=purpose, member=NEW_MEMBER | changes)
    status = await expect_status(service.PutMember, request, Caller(OPERATOR))
    assert status.code is grpc.StatusCode.INVALID_ARGUMENT
    assert message in status.message


async def test_refused_change_of_the_membership_is_answered_with_its_outcome_and_reason():
    service = MemberService(RefusingAdmin(), OFFICERS)
    addition = members_pb2.PutMemberRequest(purpose=ADD, member=NEW_MEMBER)
    removal = members_pb2.RemoveMemberRequest(name="n2")
    for response in (
        await service.PutMember(addition, Caller(OPERATOR)),
        await service.RemoveMember(removal, Caller(OPERATOR)),
    ):
        assert response.outcome == 3
        assert response.reason == "a change is under way"


def backups_failing_with(error: Exception) -> BackupService:
    def fail(*_):
        raise error

    scheduled = SimpleNamespace(
        recipient=lambda: "age1", encrypted_key=fail, record=fail, settings=b""
    )
    return BackupService("c", OFFICERS, Reporter(), None, scheduled)


@pytest.mark.parametrize("error", [SetupError("no key file"), AgeError("a bad recipient")])
async def test_receipt_key_that_cannot_be_encrypted_is_unavailable(error):
    method = backups_failing_with(error).GetReceiptKey
    status = await expect_status(method, backup_pb2.GetReceiptKeyRequest(), Caller(OPERATOR))
    assert status.code is grpc.StatusCode.UNAVAILABLE
    assert status.message == str(error)


@pytest.mark.parametrize(
    ("interval_s", "message"),
    [
        (0, "interval must be a second to 31 days"),
        (MAX_BACKUP_INTERVAL_S + 1, "interval must be a second to 31 days"),
        (MAX_BACKUP_INTERVAL_S, "cannot record the backup: No space left"),
    ],
)
async def test_backup_is_not_recorded_with_an_invalid_interval_or_a_full_disk(interval_s, message):
    method = backups_failing_with(OSError(errno.ENOSPC, "No space left")).RecordBackup
    request = backup_pb2.RecordBackupRequest(interval={"seconds": interval_s})
    status = await expect_status(method, request, Caller(OPERATOR))
    assert status.message == message
