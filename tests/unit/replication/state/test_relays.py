"""The rules and limits of relays in the state machine."""

import pytest

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_record.trustees.relay import MAX_FILE_BYTES
from quorate_replication.state import snapshot
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.relays import MAX_RELAYS, Relays

ID, ADA, BEA, NEW = bytes(16), b"a" * 32, b"b" * 32, b"n" * 32


def apply(state, version=DataFormat.V5, **command):
    return state.apply(pb.Batch(version=version, commands=[pb.Command(**command)]))[0]


def put(state, *links, **fields):
    return apply(state, put_relay=pb.PutRelay(election_id=ID, links=links, **fields))


def send(state, link, name="trustee-keys", content=b"first"):
    return apply(state, put_relay_file=pb.PutRelayFile(link=link, name=name, content=content))


def senders(state):
    return [trustee for relay in state.relays.freeze() for trustee, _ in relay.files]


@pytest.fixture
def state():
    made = Elections()
    assert put(made, ADA, BEA, draft=b"draft") is Outcome.ACCEPTED
    assert send(made, ADA) is send(made, BEA) is Outcome.ACCEPTED
    return made


def test_keys_are_sent_once_and_other_files_are_replaced(state):
    assert send(state, ADA) is Outcome.ACCEPTED
    assert send(state, ADA, content=b"second") is Outcome.KEY_TAKEN
    assert send(state, ADA, "help-2") is send(state, ADA, "help-2", b"second") is Outcome.ACCEPTED
    assert state.relays.find(ADA)[0].files[1, "help-2"] == b"second"
    assert send(state, ADA, "accept", bytes(MAX_FILE_BYTES + 1)) is Outcome.MALFORMED


@pytest.mark.parametrize(("definition", "left"), [(b"", [2]), (b"frozen", [1, 2])])
def test_a_new_link_ends_the_old_one_and_drops_its_files_until_the_freeze(state, definition, left):
    put(state, NEW, BEA, definition=definition)
    assert send(state, ADA) is Outcome.INVALID_TOKEN
    assert senders(state) == left


def test_a_closed_relay_holds_no_files(state):
    put(state, ADA, BEA, closed=True)
    assert not send(state, ADA).is_acceptance
    assert senders(state) == []


def test_a_snapshot_has_the_relay_as_it_was_when_frozen(state):
    before, frames = state.relays.freeze(), snapshot.dump(state)
    send(state, ADA, "accept")
    assert snapshot.load(frames).relays.freeze() == before


def test_an_older_format_has_no_relays():
    command = pb.PutRelay(election_id=ID, links=[ADA])
    assert apply(Elections(), DataFormat.V4, put_relay=command) is Outcome.MALFORMED


def test_at_the_limit_only_a_finished_election_gives_way():
    over = set()
    relays = Relays(over.__contains__)
    *first, last = (
        pb.PutRelay(election_id=n.to_bytes(16), links=[n.to_bytes(32)])
        for n in range(MAX_RELAYS + 1)
    )
    assert {relays.put(each) for each in first} == {Outcome.ACCEPTED}
    assert relays.put(last) is Outcome.TOO_MANY_DRAFTS
    over.add(first[7].election_id)
    assert relays.put(last) is Outcome.ACCEPTED
    assert relays.find(first[7].links[0]) is None
