"""The officers' store on real nodes: roles, leases, failover, purges and restores."""

import os
from dataclasses import replace
from hashlib import sha256

import grpc
import pytest

from quorate_client import Client, InvalidRequest, Profile
from quorate_client.purging import wait_for_purge
from quorate_proto.store_limits import MAX_PART_BYTES, MAX_RECORD_BYTES
from quorate_proto.v1 import store_pb2 as pb
from quorate_proto.v1.store_pb2_grpc import StoreServiceStub
from support.cluster import LocalCluster, eventually

pytestmark = pytest.mark.cluster

DONE = pb.COMMIT_OUTCOME_DONE
ADA, BEA = b"a" * 16, b"b" * 16


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("store") / "cluster") as running:
        yield running


@pytest.fixture
def client(cluster):
    with Client(cluster.folder) as connected:
        yield connected


def prepare(client, values, *, public_record=None, **fields):
    """Upload all parts but the last, and return the commit."""
    records = [pb.StoreRecord(id=record_id, value=value) for record_id, value in values.items()]
    content = pb.StoreChanges(records=records, public_record=public_record).SerializeToString()
    *parts, last = [content[at:][:MAX_PART_BYTES] for at in range(0, len(content), MAX_PART_BYTES)]
    request_id = os.urandom(16)
    for number, part in enumerate(parts):
        assert client.put_commit_part(request_id, number, part)
    return pb.CommitRecordsRequest(
        request_id=request_id,
        revision=client.read_records(2**64 - 1).revision,
        head=b"head",
        parts=len(parts),
        changes=last,
        **fields,
    )


def read_all(client):
    pages = [client.read_records()]
    while pages[-1].next:
        pages.append(client.read_records(pages[-1].next))
    return {record.id: record.value for page in pages for record in page.records if record.value}


def test_only_registrars_use_the_store_and_anybody_reads_the_public_record(cluster, client):
    calls = {
        "ReadRecords": pb.ReadRecordsRequest(),
        "CommitRecords": prepare(client, {}, public_record=b"logo"),
        "PutCommitPart": pb.PutCommitPartRequest(request_id=ADA),
        "PutLease": pb.PutLeaseRequest(lease=pb.StoreLease(name="jobs", holder=ADA)),
    }
    name = cluster.names[0]
    with cluster.channel(name) as voter, cluster.officer_channel(name, "operator") as operator:
        for stub in map(StoreServiceStub, (voter, operator)):
            for method, request in calls.items():
                with pytest.raises(grpc.RpcError) as refused:
                    getattr(stub, method)(request, timeout=10)
                assert refused.value.code() is grpc.StatusCode.PERMISSION_DENIED
    with Client(replace(Profile.load(cluster.folder), officers={})) as anybody:
        assert anybody.get_public_record() is None
        assert client.commit_records(calls["CommitRecords"]) == DONE
        assert anybody.get_public_record() == b"logo"
        assert anybody.get_public_record(sha256(b"logo").digest()) is None
    with pytest.raises(InvalidRequest, match="different ids of 16 bytes"):
        client.commit_records(prepare(client, {b"short": b"value"}))


def test_a_lease_expires_in_an_idle_cluster_and_then_fences_its_former_holder(client):
    assert client.put_lease("jobs", ADA, 60_000)
    assert not client.put_lease("jobs", BEA, 60_000)
    assert client.put_lease("jobs", ADA, 300, renew=True)
    eventually(lambda: not client.read_records().leases, "the lease expires without a write")
    assert client.put_lease("jobs", BEA, 60_000)
    late = prepare(client, {ADA: b"late"}, fences=[pb.StoreLease(name="jobs", holder=ADA)])
    assert client.commit_records(late) == pb.COMMIT_OUTCOME_FENCED


def test_a_purge_removes_earlier_values_from_every_disk(cluster, client):
    erased, abandoned = os.urandom(32), os.urandom(32)

    def holders():
        files = (path for name in cluster.names for path in cluster.data(name).rglob("*"))
        contents = {path: path.read_bytes() for path in files if path.is_file()}
        return [path for path, has in contents.items() if erased in has or abandoned in has]

    assert client.commit_records(prepare(client, {ADA: erased})) == DONE
    assert client.put_commit_part(os.urandom(16), 0, abandoned)
    assert holders()
    assert client.commit_records(prepare(client, {ADA: b""}, purge=True)) == DONE
    assert wait_for_purge(client) == ()
    assert holders() == []


def test_a_commit_that_is_repeated_after_a_failover_is_applied_once(cluster, client):
    values = {ADA: os.urandom(MAX_RECORD_BYTES), BEA: b"small"}
    request = prepare(client, values)
    assert client.commit_records(request) == DONE
    cluster.kill(leader := cluster.leader())
    assert client.commit_records(request) == DONE
    assert client.read_records().revision == request.revision + 3
    assert read_all(client) == values
    cluster.start(leader)
    cluster.wait_ready()
    cluster.same_digest()
