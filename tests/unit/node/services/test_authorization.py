"""Every method for officers refuses each caller without one of its roles, before anything else."""

from types import SimpleNamespace

import grpc
import pytest

from quorate_node.auth.officers import OPERATOR, REGISTRAR
from quorate_node.services.admin import OfficeService
from quorate_node.services.attachments import AttachmentService
from quorate_node.services.cluster import BackupService, ClusterService, MemberService
from quorate_node.services.course import CourseService
from quorate_node.services.elections import ElectionService
from quorate_node.services.meetings import MeetingService
from quorate_node.services.relay import RelayService
from quorate_node.services.roll import RollService
from quorate_node.services.store import StoreService
from support.fakes.lone_node import OFFICERS, Caller, expect_status

# The services get nothing to work with, so a call that passes the check fails as INTERNAL.
NOTHING = SimpleNamespace(attachments=None, adopter=None, meetings=None)
SERVICES = {
    "Attachment": AttachmentService(None, OFFICERS),
    "Backup": BackupService("", OFFICERS, None, None, None),
    "Cluster": ClusterService("", OFFICERS, None, None, None),
    "Course": CourseService(None, OFFICERS),
    "Election": ElectionService(None, OFFICERS),
    "Meeting": MeetingService(NOTHING, OFFICERS),
    "Member": MemberService(None, OFFICERS),
    "Office": OfficeService(None, OFFICERS, NOTHING),
    "Relay": RelayService(None, OFFICERS),
    "Roll": RollService(None, OFFICERS),
    "Store": StoreService("", None, OFFICERS),
}
METHODS_BY_ROLES = {
    (REGISTRAR,): (
        "Attachment.PutAttachment",
        "Course.RegisterVoter",
        "Course.UnregisterVoter",
        "Election.SetCreators",
        "Election.WithdrawElection",
        "Meeting.CheckProxy",
        "Meeting.SetAttendance",
        "Office.Act",
        "Office.CountWriteIns",
        "Office.ListWriteIns",
        "Office.PutRecord",
        "Relay.PutRelay",
        "Roll.PlanErasure",
        "Roll.PutRollBatch",
        "Roll.PutVoterDetails",
        "Roll.RegisterVoter",
        "Roll.UnregisterVoter",
        "Store.CommitRecords",
        "Store.PutCommitPart",
        "Store.PutLease",
        "Store.ReadRecords",
    ),
    (OPERATOR,): (
        "Backup.GetBackup",
        "Backup.GetReceiptKey",
        "Backup.RecordBackup",
        "Cluster.ReportScheduler",
        "Member.ListMembers",
        "Member.PutMember",
        "Member.RemoveMember",
    ),
    (REGISTRAR, OPERATOR): (
        "Election.ListDecisions",
        "Meeting.ListAttendance",
        "Meeting.ListRollCall",
        "Office.GetDraft",
        "Office.ListActions",
        "Office.ListDrafts",
        "Office.ListFreezes",
        "Office.ListHeldElections",
        "Office.ListPaperMarks",
        "Office.ListRestores",
        "Roll.GetVoter",
        "Roll.ListElectorates",
        "Roll.ListRollLog",
        "Roll.ListVoters",
    ),
}


@pytest.mark.parametrize("roles", METHODS_BY_ROLES, ids=" or ".join)
async def test_method_for_officers_refuses_a_caller_with_only_the_other_roles(roles):
    other_roles = {REGISTRAR, OPERATOR}.difference(roles)
    needed = " or the ".join(roles)
    for full_name in METHODS_BY_ROLES[roles]:
        service_name, method_name = full_name.split(".")
        method = getattr(SERVICES[service_name], method_name)
        status = await expect_status(method, None, Caller(*other_roles))
        assert status.code is grpc.StatusCode.PERMISSION_DENIED, full_name
        assert f"this needs the certificate of the {needed}, on" in status.message, full_name
