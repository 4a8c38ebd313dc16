"""The rules and limits of the officers' store in the state machine."""

import random
from itertools import count

import pytest

from quorate_common.data_format import DataFormat
from quorate_proto import store_limits
from quorate_proto.internal import command_pb2 as commands
from quorate_proto.internal import snapshot_pb2
from quorate_proto.v1 import store_pb2 as pb
from quorate_replication.state import collections, office_store, snapshot
from quorate_replication.state.limits import SnapshotError
from quorate_replication.state.machine import Elections
from quorate_replication.state.office_store import OfficeStore
from quorate_replication.state.outcome import Outcome

ADA, BEA, CYN = b"a" * 16, b"b" * 16, b"c" * 16
DONE, NOT_HELD = Outcome.ACCEPTED, Outcome.LEASE_NOT_HELD
SECOND_US = 10**6


def changes(values, **fields):
    records = [pb.StoreRecord(id=record_id, value=value) for record_id, value in values.items()]
    return pb.StoreChanges(records=records, **fields).SerializeToString()


class Cluster:
    """The state of three members. Only n1 proposes commands."""

    def __init__(self):
        self.state, self.now_us, self._ids = Elections(), SECOND_US, count()
        self.state.clock.set_members(("n1", "n2", "n3"))

    @property
    def store(self):
        return self.state.office

    def apply(self, version=DataFormat.V6, **request):
        command = commands.Command(**{kind: of.SerializeToString() for kind, of in request.items()})
        batch = commands.Batch(
            version=version, proposer="n1", clock_us=self.now_us, commands=[command]
        )
        return self.state.apply(batch)[0]

    def wait(self, seconds):
        self.now_us += seconds * SECOND_US
        for member in ("n1", "n2"):
            self.state.apply(commands.Batch(proposer=member, clock_us=self.now_us))

    def commit(self, content=b"", **fields):
        usual = {
            "request_id": next(self._ids).to_bytes(16),
            "revision": self.store.summary.revision,
            "head": b"head",
        }
        return self.apply(commit_records=pb.CommitRecordsRequest(changes=content, **usual | fields))

    def upload(self, request_id, number, content):
        part = pb.PutCommitPartRequest(request_id=request_id, number=number, content=content)
        return self.apply(put_commit_part=part)

    def lease(self, holder, seconds, name="jobs", **fields):
        lease = pb.StoreLease(name=name, holder=holder)
        return self.apply(
            put_lease=pb.PutLeaseRequest(lease=lease, duration_ms=1000 * seconds, **fields)
        )

    def changed(self, after=0):
        return {change[:16]: change[16:] for change in self.store.page(after).changes}

    def reload(self):
        before = snapshot.digest(self.state), self.store.size
        self.state = snapshot.load(snapshot.dump(self.state))
        assert (snapshot.digest(self.state), self.store.size) == before


@pytest.fixture
def cluster():
    return Cluster()


def test_a_commit_needs_the_current_revision_and_is_applied_once(cluster, monkeypatch):
    monkeypatch.setattr(office_store, "REMEMBERED_COMMITS", 2)
    fence = pb.StoreLease(name="jobs", holder=ADA)
    first = {"request_id": ADA, "revision": 0, "purge": True, "fences": [fence]}
    cluster.lease(ADA, 8)
    assert cluster.commit(changes({ADA: b"1", BEA: b"2"}), **first) is DONE
    cluster.lease(ADA, 0)
    assert cluster.commit(changes({ADA: b"stale"}), revision=0) is Outcome.REVISION_DIFFERS
    assert cluster.commit(changes({ADA: b"3"})) is DONE
    cluster.reload()
    assert cluster.commit(changes({ADA: b"1", BEA: b"2"}), **first) is DONE
    assert (cluster.store.summary.revision, cluster.state.forgetting.counter) == (5, 1)
    assert list(cluster.changed().items()) == [(BEA, b"2"), (ADA, b"3")]
    assert (cluster.changed(3), cluster.changed(5), cluster.changed(99)) == ({ADA: b"3"}, {}, {})
    assert cluster.commit() is DONE
    assert cluster.commit(request_id=ADA, revision=0) is Outcome.REVISION_DIFFERS


def test_a_clear_leaves_earlier_readers_behind_the_horizon_and_keeps_the_keys(cluster):
    cluster.commit(changes({ADA: b"1"}, public_record=b"logo"), recovery_key=b"key")
    before = cluster.store.summary.revision
    assert cluster.commit(changes({}, clear=True)) is DONE
    cluster.reload()
    summary = cluster.store.summary
    assert before < summary.horizon <= summary.revision
    assert (cluster.changed(), cluster.store.size) == ({}, 0)
    assert (summary.public_record, summary.recovery_key) == (b"logo", b"key")


@pytest.mark.long
@pytest.mark.parametrize("seed", range(3))
def test_readers_who_page_during_commits_reach_the_same_records(cluster, monkeypatch, seed):
    monkeypatch.setattr(collections, "CHUNK_KEYS", 4)
    for name, value in {"PAGE_BYTES": 400, "MAX_TOMBSTONES": 8, "SNAPSHOT_CHUNK_BYTES": 99}.items():
        monkeypatch.setattr(office_store, name, value)
    rng, model, copy = random.Random(seed), {}, {}  # noqa: S311 - not for keys
    after = complete_at = compared = 0
    for step in range(400):
        ids = [number.to_bytes(16) for number in rng.sample(range(40), rng.randrange(4))]
        values = {each: rng.randbytes(rng.choice((0, 0, 5, 150))) for each in ids}
        clear = rng.random() < 0.02
        frozen = cluster.state.freeze()
        frozen_digest = snapshot.digest(frozen)
        assert cluster.commit(changes(values, clear=clear)) is DONE
        assert snapshot.digest(frozen) == frozen_digest
        model = values if clear else model | values
        if step % 50 == 0:
            cluster.reload()
        if rng.random() < 0.4:
            continue
        summary = cluster.store.summary
        if complete_at < summary.horizon:
            copy, after, complete_at = {}, 0, summary.revision
        copy |= cluster.changed(after)
        if not (after := cluster.store.page(after).next_after):
            after = complete_at = summary.revision
            assert {k: v for k, v in copy.items() if v} == {k: v for k, v in model.items() if v}
            compared += 1
    assert compared > 50
    assert cluster.store.summary.horizon > 0


@pytest.mark.long
def test_parts_may_be_cut_anywhere_and_outlast_a_conflict(cluster):
    values = {ADA: b"x" * 200, BEA: b"", CYN: b"y"}
    content = changes(values, clear=True, public_record=b"logo")
    for cut in range(len(content)):
        request_id = b"%016d" % cut
        assert cluster.upload(request_id, 1, content[cut : cut + 3]) is DONE
        rest = {"content": content[cut + 3 :], "request_id": request_id, "parts": 2}
        assert cluster.commit(**rest) is Outcome.PARTS_MISSING
        assert cluster.upload(request_id, 0, content[:cut]) is DONE
        assert cluster.commit(**rest, revision=10**6) is Outcome.REVISION_DIFFERS
        cluster.reload()
        assert cluster.commit(**rest) is DONE
        assert (cluster.changed(), cluster.store.summary.public_record) == (values, b"logo")
        assert cluster.upload(request_id, 0, b"late copy") is DONE
        assert cluster.store.freeze().uploads == {}


def test_uploads_have_a_quota_and_expire(cluster, monkeypatch):
    monkeypatch.setattr(office_store, "MAX_UPLOADED_BYTES", 1000)
    assert cluster.upload(ADA, 0, bytes(500)) is cluster.upload(ADA, 0, bytes(500)) is DONE
    assert cluster.upload(BEA, 0, bytes(500)) is Outcome.STORE_FULL
    cluster.wait(600)
    assert cluster.commit(request_id=ADA, parts=1) is Outcome.PARTS_MISSING
    assert cluster.upload(BEA, 0, bytes(500)) is DONE


def test_a_full_store_takes_only_commits_that_do_not_grow_it(cluster, monkeypatch):
    cluster.commit(changes({ADA: b"12", BEA: b"12"}))
    monkeypatch.setattr(office_store, "MAX_STORE_BYTES", 1)
    monkeypatch.setattr(store_limits, "MAX_COMMIT_RECORDS", 2)
    for values in ({ADA: b"123"}, {CYN: b"1"}, {ADA: b"", BEA: b"", CYN: b""}):
        assert cluster.commit(changes(values)) is Outcome.STORE_FULL
    assert cluster.changed() == {ADA: b"12", BEA: b"12"}
    assert cluster.commit(changes({ADA: b"", CYN: b"12"})) is DONE
    assert cluster.commit(changes({ADA: b"123"}, clear=True)) is DONE


def test_a_lease_has_one_holder_until_a_majority_of_clocks_has_passed_its_end(cluster):
    fences = [pb.StoreLease(name="jobs", holder=ADA)]
    cluster.wait(0)
    cluster.now_us += 3600 * SECOND_US  # an idle hour, in which the cluster clock stood still
    assert cluster.lease(ADA, 8, renew=True) is cluster.commit(fences=fences) is NOT_HELD
    assert cluster.lease(ADA, 8) is DONE
    cluster.wait(7)
    cluster.lease(BEA, 0)
    cluster.now_us += 2 * SECOND_US
    assert cluster.lease(BEA, 8) is NOT_HELD
    cluster.wait(0)
    cluster.reload()
    assert cluster.store.running_leases(cluster.state.clock.now_us) == {}
    assert cluster.commit(fences=fences) is cluster.lease(ADA, 8, renew=True) is DONE
    cluster.wait(8)
    assert cluster.lease(BEA, 8) is DONE
    assert cluster.commit(fences=fences) is cluster.lease(ADA, 8, renew=True) is NOT_HELD
    cluster.lease(BEA, 0)
    assert cluster.lease(CYN, 8) is DONE


def test_at_the_limit_a_new_lease_evicts_only_expired_ones(cluster):
    for number in range(store_limits.MAX_LEASES):
        assert cluster.lease(ADA, 1 if number else 60, name=str(number)) is DONE
    assert cluster.lease(BEA, 8) is NOT_HELD
    cluster.wait(1)
    assert cluster.lease(BEA, 8) is DONE
    assert cluster.store.leases.keys() == {"0", "jobs"}


@pytest.mark.parametrize(
    "fields",
    [
        {"content": changes({b"short": b"1"})},
        {"content": changes({ADA: b"1"}) * 2},
        {"content": changes({ADA: b"1"})[:-1]},
        {"content": b"\xff" * 40},
        {"head": b""},
        {"request_id": b"short"},
        {"recovery_key": bytes(store_limits.MAX_RECOVERY_KEY_BYTES + 1)},
        {"fences": [pb.StoreLease(name="jobs")]},
    ],
)
def test_a_malformed_commit_changes_nothing(cluster, fields):
    assert cluster.commit(**fields) is Outcome.MALFORMED
    assert list(cluster.store.freeze().records()) == []


def test_the_store_needs_format_6(cluster):
    request = pb.PutLeaseRequest(lease=pb.StoreLease(name="jobs", holder=ADA), duration_ms=1)
    assert cluster.apply(DataFormat.V5, put_lease=request) is Outcome.MALFORMED
    assert cluster.apply(put_lease=request) is DONE


@pytest.mark.parametrize(
    ("revisions", "entries"),
    [([3, 2], [ADA, BEA]), ([2, 9], [ADA, BEA]), ([2, 3], [ADA, ADA]), ([2], [b"short"])],
)
def test_a_damaged_snapshot_is_refused(revisions, entries):
    store = OfficeStore()
    store.load(snapshot_pb2.SnapshotRecord(store={"revision": 3}))
    chunk = snapshot_pb2.StoreChunk(revisions=revisions, changes=entries)
    with pytest.raises(SnapshotError, match="the store"):
        store.load(snapshot_pb2.SnapshotRecord(store_chunk=chunk))


LEASE = pb.StoreLease(name="jobs", holder=ADA)


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"duration_ms": store_limits.MAX_LEASE_MS + 1}, "duration_ms must be at most"),
        ({"lease": pb.StoreLease(holder=ADA)}, "a lease needs a name"),
        ({"lease": pb.StoreLease(name="x" * 65, holder=ADA)}, "a lease needs a name"),
        ({"lease": pb.StoreLease(name="jobs", holder=b"short")}, "a holder of 16 bytes"),
    ],
)
def test_malformed_lease_is_rejected_with_its_reason(cluster, fields, reason):
    request = pb.PutLeaseRequest(**{"lease": LEASE, "duration_ms": 1} | fields)
    assert cluster.apply(put_lease=request) is Outcome.MALFORMED
    assert reason in office_store.lease_error(request)


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"content": bytes(store_limits.MAX_PART_BYTES + 1)}, "content must have at most"),
        ({"number": store_limits.MAX_PARTS}, "at most 1000 parts"),
        ({"request_id": b"short"}, "request_id must have 16 bytes"),
    ],
)
def test_malformed_part_is_rejected_with_its_reason(cluster, fields, reason):
    request = pb.PutCommitPartRequest(**{"request_id": ADA} | fields)
    assert cluster.apply(put_commit_part=request) is Outcome.MALFORMED
    assert reason in office_store.part_error(request)


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"head": bytes(store_limits.MAX_HEAD_BYTES + 1)}, "head must have 1 to"),
        ({"changes": bytes(store_limits.MAX_PART_BYTES + 1)}, "upload the rest as parts"),
        ({"fences": [LEASE] * (store_limits.MAX_LEASES + 1)}, "at most 64 fences"),
    ],
)
def test_commit_beyond_a_limit_is_rejected_with_its_reason(cluster, fields, reason):
    request = pb.CommitRecordsRequest(**{"request_id": ADA, "head": b"head"} | fields)
    assert cluster.apply(commit_records=request) is Outcome.MALFORMED
    assert reason in office_store.commit_error(request)


@pytest.mark.parametrize(
    ("limit", "content"),
    [
        ("MAX_RECORD_BYTES", changes({ADA: b"four"})),
        ("MAX_PUBLIC_RECORD_BYTES", changes({}, public_record=b"four")),
    ],
)
def test_record_beyond_its_limit_is_malformed(cluster, monkeypatch, limit, content):
    monkeypatch.setattr(store_limits, limit, 3)
    assert cluster.commit(content) is Outcome.MALFORMED


def test_field_that_is_longer_than_any_record_is_rejected_before_it_is_joined(cluster, monkeypatch):
    monkeypatch.setattr(store_limits, "MAX_RECORD_BYTES", 10)
    content = changes({}, public_record=bytes(40))
    cluster.upload(ADA, 0, content[:30])
    assert cluster.commit(content[30:], request_id=ADA, parts=1) is Outcome.MALFORMED


@pytest.mark.parametrize("kind", ["put_lease", "put_commit_part", "commit_records"])
def test_request_that_does_not_decode_is_malformed(cluster, kind):
    batch = commands.Batch(version=DataFormat.V6, commands=[commands.Command(**{kind: b"\xff"})])
    assert cluster.state.apply(batch) == [Outcome.MALFORMED]


def test_late_copy_of_a_part_is_not_stored_after_its_commit(cluster):
    assert cluster.commit(request_id=ADA) is cluster.upload(ADA, 0, b"part") is DONE
    assert cluster.store.freeze().uploads == {}


def test_number_of_uploads_is_limited(cluster, monkeypatch):
    monkeypatch.setattr(office_store, "MAX_UPLOADS", 1)
    assert cluster.upload(ADA, 0, b"part") is DONE
    assert cluster.upload(BEA, 0, b"part") is Outcome.STORE_FULL


def test_rejected_commit_asks_for_no_purge(cluster):
    assert cluster.commit(revision=7, purge=True) is Outcome.REVISION_DIFFERS
    assert cluster.state.forgetting.counter == 0


@pytest.mark.parametrize(
    ("chunk", "reason"),
    [
        ({"revisions": [2, 3], "changes": [BEA]}, "is incomplete"),
        ({"revisions": [2], "changes": [ADA]}, "has a record twice"),
    ],
)
def test_second_chunk_of_a_snapshot_must_be_whole_and_new(chunk, reason):
    store = OfficeStore()
    store.load(snapshot_pb2.SnapshotRecord(store={"revision": 3}))
    store.load(snapshot_pb2.SnapshotRecord(store_chunk={"revisions": [1], "changes": [ADA]}))
    with pytest.raises(SnapshotError, match=reason):
        store.load(snapshot_pb2.SnapshotRecord(store_chunk=chunk))


def test_released_lease_is_removed(cluster):
    assert cluster.lease(ADA, 8) is DONE
    assert cluster.lease(ADA, 0) is NOT_HELD
    assert cluster.store.leases == {}
