"""The record is the one that another implementation made of the same election, at every stage."""

import asyncio
from pathlib import Path
from types import SimpleNamespace
from typing import cast

import pytest

from quorate_client.profile import Node, Profile
from quorate_client.sealed import verify_election
from quorate_node.sealed.record.record_store import RecordStore
from quorate_node.services.common import Context, OfficerAuthorizer
from quorate_node.services.records import RecordService
from quorate_office.publishing import describe_sealed
from quorate_proto.v1.record_pb2 import GetSealedElectionRequest
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from support import trust
from support.fakes.record_node import keeper, record
from support.state.replay import Replay


def hand_in(node: RecordStore) -> None:
    """Store what the trustees have opened."""
    for layer in (1, 2, 3):
        for weight in (1, 3):
            for name in (archive.list_name(layer, weight), archive.account_name(layer, weight)):
                node.store.put([trust.member(name)])


def test_record_equals_that_of_another_implementation_byte_for_byte(tmp_path: Path) -> None:
    replay = Replay()
    node = keeper(tmp_path, replay)
    hand_in(node)
    for reached in replay.stages():
        if reached == "closed":
            asyncio.run(node.documents.board(replay.e))
        if reached == "layer 3":
            asyncio.run(node.documents.outcome(replay.e))
    assert record(node, replay.e) == trust.record()


def test_the_result_reports_unopened_and_duplicate_ballots(tmp_path: Path) -> None:
    replay = Replay()
    node = keeper(tmp_path, replay)
    hand_in(node)
    for reached in replay.stages():
        if reached == "layer 3":
            asyncio.run(node.documents.outcome(replay.e))
    service = RecordService(
        lambda: replay.now_us, node, OfficerAuthorizer(lab=True, is_revoked=bool)
    )
    context = cast("Context", SimpleNamespace(time_remaining=lambda: None))
    request = GetSealedElectionRequest(election=replay.e)
    reported = asyncio.run(service.GetSealedElection(request, context))
    assert (reported.unopened, reported.copies, reported.contested) == (1, 1, 0)
    output = list(
        describe_sealed(
            verify_election.parse_election(
                reported, replay.e, Profile((Node("n1", "n1:1"),), lab=True)
            )
        )
    )
    assert output[0].startswith("Secret ballot ")
    assert "Ballots that did not open, and don't count: 1." in output
    assert "Copies of other ballots, which don't count: 1." in output


@pytest.mark.long
def test_at_every_stage_an_auditor_finds_nothing_wrong(tmp_path: Path) -> None:
    replay = Replay()
    node = keeper(tmp_path, replay)
    hand_in(node)
    seen = set[bytes]()
    for stage in replay.stages():
        if stage == "layer 3":
            asyncio.run(node.documents.outcome(replay.e))
        whole = record(node, replay.e)
        assert record(node, replay.e) == whole
        seen.add(whole)
        report, book = audit(archive.read(whole), e=replay.e)
        assert book is not None
        assert report.findings == [], stage
    assert len(seen) > 7


async def test_a_backup_has_the_ca_of_an_election_that_was_only_just_announced(tmp_path):
    replay = Replay()
    node = keeper(tmp_path, replay)
    next(stage for stage in replay.stages() if replay.state.sealed(replay.e))
    ca = replay.state.sealed(replay.e).box.terms.ca
    assert f"authority-{ca.hex()}".encode() in b"".join([each async for each in node.backup()])
