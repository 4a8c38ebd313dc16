"""A stand-in for the nodes' side of a shared store."""

from quorate_client import Unknown
from quorate_office.store.replication.office_key import OfficeKey
from quorate_proto.v1 import store_pb2 as pb

KEY = OfficeKey.generate()


class FakeNodes:
    """The cluster's store. A test may change its fields, as dishonest nodes could."""

    def __init__(self):
        self.revision = 0
        self.head = b""
        self.changes = []  # each record with the revision of its commit
        self.outcome = pb.COMMIT_OUTCOME_DONE

    def read_records(self, after):
        newer = {record.id: record for revision, record in self.changes if revision > after}
        return pb.ReadRecordsResponse(
            records=newer.values(), revision=self.revision, head=self.head, cluster_id="c1"
        )

    def commit_records(self, request):
        if self.outcome is None:
            raise Unknown("no answer", request.request_id)
        if request.revision != self.revision:
            return pb.COMMIT_OUTCOME_CONFLICT
        if self.outcome == pb.COMMIT_OUTCOME_DONE:
            committed = pb.StoreChanges.FromString(request.changes).records
            self.revision += 1 + len(committed)
            self.changes += [(self.revision, record) for record in committed]
            self.head = request.head
        return self.outcome

    def change_head(self, **fields):
        self.head = KEY.seal_head(KEY.open_head(self.head)._replace(**fields))
