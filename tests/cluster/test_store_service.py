"""The officers' store on real nodes: roles, leases, failover, purges and restores."""

import os
from contextlib import suppress
from dataclasses import replace
from functools import partial
from hashlib import sha256

import grpc
import httpx2
import pytest

from quorate_client import Client, InvalidRequest, Profile
from quorate_client.purging import wait_for_purge
from quorate_office.organisation.settings import FILE_NAME, Organisation
from quorate_operations.recovery.recover import restore
from quorate_proto.store_limits import MAX_PART_BYTES, MAX_RECORD_BYTES
from quorate_proto.v1 import store_pb2 as pb
from quorate_proto.v1.store_pb2_grpc import StoreServiceStub
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.processes import programs

pytestmark = [pytest.mark.cluster, pytest.mark.long]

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


def test_a_web_server_shows_the_public_record_and_leaves_the_desks_folder_alone(
    cluster, client, tmp_path
):
    def publish(settings, logo=b""):
        record = pb.Branding(settings=settings, logo=logo).SerializeToString()
        assert client.commit_records(prepare(client, {}, public_record=record)) == DONE

    def wait_until_shown(name):
        def is_shown():
            with suppress(httpx2.TransportError):
                return name in httpx2.get(f"{site}/about").text

        eventually(is_shown, f"the site shows {name}")

    (desk := tmp_path / "desk").mkdir()
    Organisation("Old Club").save(desk)
    before = (desk / FILE_NAME).read_bytes()
    publish(b"not TOML")
    site, config, log = f"http://127.0.0.1:{free_ports(1)}", tmp_path / "web.toml", tmp_path / "log"
    config.write_text(f'cluster = "{cluster.folder}"\nlisten = "{site.removeprefix("http://")}"')
    server = programs.start(
        "quorate-web", "--config", str(config), "--desk-folder", str(desk), log=log
    )
    try:
        wait_until_shown("Old Club")
        eventually(lambda: "in the cluster are not used" in log.read_text(), "a warning")
        publish(Organisation("New Club", "logo.svg", colour="#006030").public_settings, b"<svg/>")
        wait_until_shown("New Club")
        logo = httpx2.get(f"{site}/looks/logo")
        assert (logo.content, logo.headers["content-type"]) == (b"<svg/>", "image/svg+xml")
        assert "#006030" in httpx2.get(f"{site}/looks/colours.css").text
    finally:
        server.kill()
        server.wait()
    assert (desk / FILE_NAME).read_bytes() == before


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


def test_a_restored_cluster_has_the_store_under_a_new_id_without_leases_or_parts(
    cluster, client, tmp_path
):
    first = prepare(client, {BEA: b"kept"}, public_record=b"public", recovery_key=b"key")
    assert client.commit_records(first) == DONE
    assert client.put_lease("mail", ADA, 60_000)
    unfinished = prepare(client, {ADA: bytes(MAX_PART_BYTES)})
    client.backup(backup := tmp_path / "now.backup")
    make = partial(restore, backup, key=cluster.folder / "backup.key")
    with (
        LocalCluster(tmp_path / "new", nodes=1, make=make) as restored,
        Client(restored.folder) as other,
    ):
        old, new = client.read_records(), other.read_records()
        assert old.cluster_id != new.cluster_id == Profile.load(restored.folder).cluster_id
        old.ClearField("leases")
        old.cluster_id = new.cluster_id
        assert (new, new.recovery_key) == (old, b"key")
        assert read_all(other) == read_all(client)
        assert other.get_public_record() == b"public"
        assert other.put_lease("mail", BEA, 60_000)
        assert other.commit_records(unfinished) == pb.COMMIT_OUTCOME_PARTS_MISSING
