"""Candidates' photos and long statements on real nodes."""

import time
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path

import grpc
import pytest

from quorate_client import ActionOutcome, Client, InvalidRequest, NotFound, Profile
from quorate_counting.definition import Definition
from quorate_counting.details import ChoiceDetails
from quorate_counting.questions import Question
from quorate_operations.recovery.recover import restore
from quorate_proto.v1.attachment_pb2 import PutAttachmentRequest
from quorate_proto.v1.attachment_pb2_grpc import AttachmentServiceStub
from support.nodes.cluster import LocalCluster, eventually
from support.samples.photos import portrait

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    with LocalCluster(tmp_path_factory.mktemp("attachments") / "cluster") as running:
        yield running


def naming(photo: str = "", statement_file: str = "") -> Definition:
    details = (ChoiceDetails(photo=photo, statement_file=statement_file), ChoiceDetails())
    question = Question("chair", "Who?", ("Ann", "Ben"), "plurality", details=details)
    return Definition("Chair", (question,), ("members",), int((time.time() + 3600) * 1e6))


def voter_at(cluster: LocalCluster, name: str) -> Client:
    profile = Profile.load(cluster.folder)
    nodes = tuple(node for node in profile.nodes if node.name == name)
    return Client(replace(profile, nodes=nodes, officers={}))


def test_a_draft_needs_its_files_and_the_public_gets_only_named_ones(cluster: LocalCluster) -> None:
    with Client(cluster.folder) as officer, voter_at(cluster, "n1") as voter:
        with pytest.raises(InvalidRequest, match="does not have the photo of 'Ann'"):
            officer.put_draft("first", naming(photo="0" * 64))
        drawing = officer.put_attachment(b"<svg/>")  # a text
        with pytest.raises(InvalidRequest, match="another kind of file"):
            officer.put_draft("first", naming(photo=drawing))
        with pytest.raises(InvalidRequest, match="JPEG, PNG or WebP"):
            officer.put_attachment(b"GIF89a\xff")
        assert officer.get_attachment(drawing) == b"<svg/>"
        with pytest.raises(NotFound):
            voter.get_attachment(drawing)
        assert not officer.list_drafts()


@pytest.mark.parametrize("role", [None, "operator"])
def test_only_a_registrar_uploads(cluster: LocalCluster, role: str | None) -> None:
    opened = cluster.officer_channel("n1", role) if role else cluster.channel("n1")
    with opened as channel, pytest.raises(grpc.RpcError) as refused:
        AttachmentServiceStub(channel).PutAttachment(PutAttachmentRequest(content=b"text"))
    assert refused.value.code() == grpc.StatusCode.PERMISSION_DENIED


def test_files_reach_an_absent_node_are_repaired_and_survive_a_restore(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    files = [portrait("teal"), b"A long statement. " * 1000]
    cluster.kill("n3")
    with Client(cluster.folder) as officer:
        digests = [officer.put_attachment(content) for content in files]
        for name in ("n1", "n2"):
            assert all((cluster.data(name) / "records" / each).exists() for each in digests)
        definition = naming(*digests)
        assert officer.put_draft("chair", definition).outcome == ActionOutcome.DONE
        assert officer.announce_election("chair", definition).outcome == ActionOutcome.DONE
        cluster.start("n3")
        copies = [cluster.data("n3") / "records" / each for each in digests]
        eventually(lambda: all(copy.exists() for copy in copies), "n3 has the files")
        copies[0].write_bytes(b"rot")
        with voter_at(cluster, "n3") as voter:
            assert voter.get_attachment(digests[0]) == files[0]
        assert copies[0].read_bytes() == files[0]
        backup = officer.backup(tmp_path / "backup")
    make = partial(restore, backup.path, key=cluster.folder / "backup.key")
    new = LocalCluster(tmp_path / "new", nodes=1, make=make)
    with new, voter_at(new, "n1") as voter:
        assert [voter.get_attachment(each) for each in digests] == files
