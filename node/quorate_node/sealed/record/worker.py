"""The child process for work on all ballots of an election, at low priority.

It reads a task as JSON from standard input, accesses the node's blobs by hash, and writes its
result as JSON to standard output. For small work the node calls `TASKS` in a thread instead.
"""

import json
import os
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from quorate_counting import Headcount
from quorate_node.sealed.record.blobs import Blob, BlobStore
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_proto.signing.merkle import MerkleTree
from quorate_proto.signing.roll import signer_of
from quorate_record.audit.audit import audit
from quorate_record.audit.layers import check_next_layer, step_hashes
from quorate_record.audit.officers import Officers
from quorate_record.audit.reader import Record
from quorate_record.formats import archive, signed_messages, tally
from quorate_record.formats.ballots import BoardRow
from quorate_record.formats.definition import Definition
from quorate_record.formats.signed_messages import Head
from quorate_record.formats.tally import split_entries
from quorate_replication.storage.disk import OsDisk

NICE = 10
Json = Mapping[str, Any]


def main() -> None:
    """Run the task on standard input."""
    with suppress(OSError):  # a sandbox may forbid it
        os.nice(NICE)
    with suppress(OSError):  # out of memory, kill this process rather than the node
        Path("/proc/self/oom_score_adj").write_text("1000", "ascii")
    task: Json = json.load(sys.stdin)
    json.dump(TASKS[task["task"]](task, BlobStore(OsDisk(Path(task["folder"])))), sys.stdout)


def make_board(task: Json, store: BlobStore) -> Json:
    """Build the board from the validly signed `rows` of election `e`."""
    e = from_base64(task["e"])
    tree = MerkleTree()

    def good() -> Iterator[bytes]:
        for written in store.lines(from_base64(task["rows"])):
            row = BoardRow.read(written)
            if is_signed(row.key, signed_messages.ballot(e, row.key, row.ballot), row.signature):
                tree.append(written)
                yield written + b"\n"

    return _named(store.put(good())) | {"count": tree.count, "root": to_base64(tree.root)}


def count_outcome(task: Json, store: BlobStore) -> Json:
    """Count the outcome from `definition`, `board`, `lists` (by weight), `actions` and `step`.

    `electorate` and `withdrawn` are as in `tally.Circumstances`. A running node of release 0.2,
    whose package was upgraded, sends neither, and its elections need neither.
    """
    definition = Definition.read(task["definition"].encode())
    record = board_record(definition, store.lines(from_base64(task["board"])))
    layers = len(definition.trustees)
    lists = {
        int(weight): split_entries(store.read(from_base64(file)), definition.entry_bytes(layers))
        for weight, file in task["lists"].items()
    }
    actions = Head(task["actions"]["count"], from_base64(task["actions"]["root"]))
    standing = (actions, from_base64(task["step"]))
    electorate = Headcount(*task.get("electorate", ()))
    withdrawn = task.get("withdrawn", {})
    given = tally.Circumstances(electorate, record.voted(), withdrawn, record.withheld())
    counted = tally.tally(definition, lists, given, standing)
    return _named(store.put([counted.written]))


def verify_opening(task: Json, store: BlobStore) -> Json:
    """Verify a `layer`. `files` has the record so far, and the layer's files."""
    files = {name: store.read(from_base64(file)) for name, file in task["files"].items()}
    problems, step = check_next_layer(files, task["layer"])
    return {"flaws": problems, "step": to_base64(step)}


def unpack_record(task: Json, store: BlobStore) -> Json:
    """Audit a `record` of election `e`, and store its layers and its outcome.

    Returns the first problem, or the step `board` and a file with all of it as an `Adoption`.
    """
    e = from_base64(task["e"])
    try:
        report, record = audit(archive.read(store.read(from_base64(task["record"]))), e=e)
    except ValueError as error:
        return {"error": f"is not a record: {error}"}
    if report.is_other:
        return {"error": "is the record of another election"}
    if record is None or report.findings:
        return {"error": "fails the audit; see `quorate audit`"}
    whole = pb.Adoption(rows=[row.written for row in record.actions])
    steps = step_hashes(record)
    for der in map(from_base64, json.loads(record.files[archive.CERTIFICATES])["officers"]):
        officer = record.officers.known[signer_of(der)]
        whole.signers.add(certificate=der, key=officer.key, roles=sorted(officer.roles))
    for layer, step in enumerate(steps[1:], 1):
        put = whole.steps.add(election=e, layer=layer, step=step)
        for weight in record.weights():
            of = put.files.add(weight=weight)
            of.list, of.list_size = store.put([record.files[archive.list_name(layer, weight)]])
            account = record.files[archive.account_name(layer, weight)]
            of.account, of.account_size = store.put([account])
    outcome = store.put([record.files[archive.OUTCOME]]).sha256 if record.outcome else b""
    for kind, subject, signed in (
        (pb.Attest.KIND_OUTCOME, outcome, record.outcome_signed),
        (pb.Attest.KIND_FINAL, b"", record.final),
    ):
        for node, given in () if signed is None else signed.nodes:
            whole.attests.add(election=e, kind=kind, node=node, subject=subject, signature=given)
    board = to_base64(steps[0]) if steps else ""
    return _named(store.put([whole.SerializeToString()])) | {"board": board}


def board_record(definition: Definition, board: Iterable[bytes]) -> Record:
    """Return a partial record that says which weights are opened and which are withheld.

    It leaves out the ballots themselves, to save memory.
    """
    rows = [BoardRow.read(row)._replace(ballot=b"", signature=b"") for row in board]
    nobody = Officers(b"", {})
    return Record(files={}, definition=definition, officers=nobody, roll=(), actions=(), rows=rows)


def _named(file: Blob) -> dict[str, object]:
    return {"file": to_base64(file.sha256), "size": file.size}


TASKS: Mapping[str, Callable[[Json, BlobStore], Json]] = {
    "board": make_board,
    "opening": verify_opening,
    "outcome": count_outcome,
    "record": unpack_record,
}

if __name__ == "__main__":
    main()
