"""Display names and the lookup keys of codes follow the signed roll, and survive a snapshot."""

import pytest

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state import limits, snapshot
from quorate_replication.state.outcome import Outcome
from support.clubs.registrar import SALT, Registrar, add, enter_signer, replace_keys
from support.state.state_commands import Machine

LOOKUP = b"l" * 16


def details(*voters) -> pb.Command:
    return pb.Command(put_voter_details=pb.PutVoterDetails(voters=voters))


def of(number, name="", lookup=LOOKUP) -> pb.VoterDetails:
    return pb.VoterDetails(number=number, display_name=name, code_lookup=lookup, key_pairs=1)


@pytest.fixture
def machine() -> Machine:
    machine = Machine()
    machine.given(enter_signer())
    machine.given(Registrar().batch(add("ada", 1), add("bob", 2), names=("ada", "bob")))
    return machine


def test_a_lookup_key_finds_its_first_voter_also_after_a_snapshot(machine) -> None:
    machine.given(details(of(1, "Ada King"), of(2), of(3, "Nobody")))
    for state in (machine.state, snapshot.load(snapshot.dump(machine.state))):
        assert state.roll.name_by_code(LOOKUP) == "ada"
        assert [(v.display_name, v.code_lookup) for v in state.roll] == [
            ("Ada King", LOOKUP),
            ("", b""),
        ]


def test_a_lookup_key_ends_with_its_key_pair(machine) -> None:
    for command in (details(of(1)), replace_keys("ada", 1, 2), details(of(1))):
        machine.given(command)
    assert machine.state.roll.name_by_code(LOOKUP) == ""


def test_the_checksum_follows_each_change_and_survives_a_snapshot(machine) -> None:
    seen = {machine.state.roll.checksum}
    for command in (details(of(1)), details(of(2, "Bob B", b"")), replace_keys("ada", 1, 2)):
        machine.given(command)
        assert machine.state.roll.checksum not in seen
        seen.add(machine.state.roll.checksum)
        loaded = snapshot.load(snapshot.dump(machine.state))
        assert loaded.roll.checksum == machine.state.roll.checksum


@pytest.mark.parametrize("wrong", [of(2, "x" * 257), of(2, lookup=b"short")])
def test_one_malformed_entry_refuses_all(machine, wrong) -> None:
    assert machine.do(details(of(1), wrong)) is Outcome.MALFORMED
    assert machine.state.roll.name_by_code(LOOKUP) == ""


def test_a_batch_of_an_older_format_refuses_details(machine) -> None:
    batch = pb.Batch(version=DataFormat.V4, commands=[details(of(1))])
    assert machine.state.apply(batch) == [Outcome.MALFORMED]


def test_command_needs_from_one_entry_to_the_limit(machine, monkeypatch) -> None:
    monkeypatch.setattr(limits, "MAX_ROLL_BATCH", 1)
    assert machine.do(details()) is Outcome.MALFORMED
    assert machine.do(details(of(1), of(2))) is Outcome.MALFORMED


def test_voter_of_the_roll_takes_no_salt(machine) -> None:
    assert machine.do(details(pb.VoterDetails(number=1, salt=SALT))) is Outcome.MALFORMED
