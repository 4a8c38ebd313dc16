"""The counting process also serves a running node of release 0.2, whose package was upgraded."""

import json
import subprocess
import sys

from quorate_counting.definition import Definition
from quorate_node.counting.child import LENGTH
from quorate_proto.internal.snapshot_pb2 import ProfileChunk, ProfileEntry
from quorate_proto.signing.encoding import to_json


def test_the_child_counts_with_only_the_number_of_ballots_as_release_0_2_sends_it():
    definition = Definition.of_one_choice("Chair", ["Ann", "Ben"], ["members"], 1)
    answers = ProfileChunk(question=0, entries=[ProfileEntry(packed=b"\1", weight=3)])
    parts = [to_json(definition.as_json()), b"3", answers.SerializeToString()]

    done = subprocess.run(
        [sys.executable, "-m", "quorate_node.counting.child"],
        input=b"".join(LENGTH.pack(len(part)) + part for part in parts),
        capture_output=True,
        check=True,
    )

    result = json.loads(done.stdout)
    assert (result["voted"], result["questions"][0]["counts"]) == (3, [0, 3])
