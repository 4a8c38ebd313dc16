"""A trustee's opening is accepted only if it passes the auditor's checks."""

import asyncio
import json
from collections.abc import Mapping
from pathlib import Path

import grpc
import pytest

from quorate_node.errors import Refusal
from quorate_node.sealed.record.uploads import Opened
from quorate_proto.signing.encoding import to_json
from quorate_record.formats import archive
from support import trust
from support.fakes.record_node import keeper
from support.state.replay import Replay


class Closed:
    """An election whose board stands."""

    def __init__(self, folder: Path) -> None:
        self.replay = Replay()
        self.keeper = keeper(folder, self.replay)
        for stage in self.replay.stages():
            if stage == "board":
                return

    def hand_in(self, layer: int, altered: Mapping[str, bytes] | None = None) -> bytes:
        opened = [self._of(layer, weight, altered or {}) for weight in (1, 3)]
        return asyncio.run(self.keeper.openings.accept(self.replay.e, layer, opened))

    def _of(self, layer: int, weight: int, altered: Mapping[str, bytes]) -> Opened:
        files = (archive.list_name(layer, weight), archive.account_name(layer, weight))
        contents = (altered.get(name, trust.member(name)) for name in files)
        return Opened(weight, *(self.keeper.store.put([each]) for each in contents))


@pytest.fixture
def closed(tmp_path: Path) -> Closed:
    return Closed(tmp_path)


def test_each_layer_is_accepted_once_and_in_order(closed: Closed) -> None:
    with pytest.raises(Refusal, match="turn of layer 1"):
        closed.hand_in(2)
    step = closed.hand_in(1)
    assert closed.hand_in(1) == step
    name = archive.account_name(1, 1)
    with pytest.raises(Refusal, match="was accepted first") as refused:
        closed.hand_in(1, {name: trust.member(name) + b" "})
    assert refused.value.code is grpc.StatusCode.ALREADY_EXISTS


def test_an_unsigned_opening_is_refused_with_a_reason(closed: Closed) -> None:
    name = archive.list_name(1, 3)
    entries = trust.member(name)
    with pytest.raises(Refusal, match=r"layer-1/weight-3\.list is not the list that was signed"):
        closed.hand_in(1, {name: entries[:-1] + bytes([entries[-1] ^ 1])})
    name = archive.account_name(1, 3)
    account = json.loads(trust.member(name))
    with pytest.raises(Refusal, match="is not signed by its trustee"):
        closed.hand_in(1, {name: to_json(account | {"taken": account["taken"] + 1})})
    with pytest.raises(Refusal, match=r"layer-1/weight-3\.json"):
        closed.hand_in(1, {name: b"{}"})


def test_a_substitute_needs_a_declared_key_loss(closed: Closed) -> None:
    closed.hand_in(1)
    with pytest.raises(Refusal, match="without a loss that was declared"):
        closed.hand_in(2)  # trustee 3 did, with help: and no officer has said yet that she may
