"""The signed log survives a crash at any step, and reports damage."""

from collections.abc import Callable
from random import Random

import pytest

from quorate_node.sealed import signed_log
from quorate_node.sealed.signed_log import LOST, SignedLog
from quorate_replication.state.ballot_box.sealed import AcceptedBallot
from support.disks.crashing_disk import Crash, CrashingDisk

E, OTHER = b"E" * 32, b"F" * 32
BOARD = 2


def _ballot(number: int, e: bytes = E) -> AcceptedBallot:
    return AcceptedBallot(e, number, bytes([number]) * 32, bytes([number]) * 100, b"s" * 64)


def _sign(disk: CrashingDisk, signed: Callable[[object], None]) -> None:
    """Remember and sign, in several elections; `signed` hears of what would be out."""
    memory = SignedLog(disk)
    memory.begin([OTHER])
    for number in range(1, 6):
        batch = [_ballot(number), _ballot(number, OTHER)]
        memory.append(batch)
        signed(batch[0])
        signed(batch[1])
    signed(("board", memory.record_statement(BOARD, E, b"this one")))
    memory.close()


def _check(disk: CrashingDisk, signed: list[object]) -> None:
    memory = SignedLog(disk)
    assert not memory.damaged
    assert memory.lost in ([], [OTHER])
    known = [*memory.ballots(E), *memory.ballots(OTHER)]
    for each in signed:
        if isinstance(each, AcceptedBallot):
            assert each in known
            assert memory.contains(each)
        else:
            assert memory.record_statement(BOARD, E, b"another") == b"this one"
    memory.append([_ballot(9)])
    memory.close()
    assert _ballot(9) in SignedLog(disk).ballots(E)


@pytest.mark.parametrize("seed", range(10))
def test_signed_data_survives_a_power_cut_at_any_step(seed: int) -> None:
    whole = CrashingDisk()
    _sign(whole, lambda _: None)
    for step in range(len(whole.operations)):
        disk, signed = CrashingDisk(), list[object]()
        disk.crash_at = step
        with pytest.raises(Crash):
            _sign(disk, signed.append)
        _check(disk.after_kill(), signed)
        _check(disk.after_power_cut(Random(seed)), signed)  # noqa: S311 - not for secrets


def test_a_ballot_is_written_once_however_often_it_is_signed() -> None:
    disk = CrashingDisk()
    memory = SignedLog(disk)
    memory.append([_ballot(1), _ballot(1)])
    size = len(disk.files[E.hex()].data)
    memory.append([_ballot(1)])
    memory.release(E)
    memory.append([_ballot(1)])
    assert len(disk.files[E.hex()].data) == size
    assert list(memory.ballots(E)) == [_ballot(1)]


def test_damage_beyond_a_torn_write_is_reported_as_a_loss() -> None:
    disk = CrashingDisk()
    memory = SignedLog(disk)
    memory.begin([])
    memory.append(_ballot(number % 250 + 1)._replace(number=number) for number in range(9000))
    disk.files[E.hex()].data[500] ^= 1
    again = SignedLog(disk)
    assert again.lost == []
    assert not again.contains(_ballot(200))
    assert again.lost == [E]
    assert SignedLog(disk).lost == [E]


def test_a_missing_file_of_ballots_is_reported_as_a_loss() -> None:
    disk = CrashingDisk()
    SignedLog(disk).append([_ballot(1), _ballot(1, OTHER)])
    disk.remove(E.hex())
    again = SignedLog(disk)
    again.append([_ballot(2), _ballot(2, OTHER)])
    assert again.lost == [E]


def test_damaged_statements_are_not_mistaken_for_a_torn_write() -> None:
    disk = CrashingDisk()
    memory = SignedLog(disk)
    for number in range(50):
        memory.record_statement(LOST, bytes([number]), b"")
    disk.files["statements"].data[20] ^= 1
    assert SignedLog(disk).damaged


def test_reading_in_chunks_returns_every_ballot() -> None:
    disk = CrashingDisk()
    many = [_ballot(1)._replace(number=number, ballot=bytes(4001)) for number in range(600)]
    SignedLog(disk).append(many)
    again = SignedLog(disk)
    assert (list(again.ballots(E)), again.count(E), again.lost) == (many, len(many), [])


def test_a_deleted_elections_ballots_do_not_return_when_the_raft_log_is_replayed() -> None:
    disk = CrashingDisk()
    memory = SignedLog(disk)
    memory.append([_ballot(1), _ballot(1, OTHER)])
    memory.delete(E)
    memory.close()
    memory = SignedLog(disk)
    assert not memory.append([_ballot(1), _ballot(2, OTHER)])
    assert (memory.count(E), list(memory.ballots(E)), memory.count(OTHER)) == (0, [], 2)
    assert E.hex() not in disk.names()


def test_try_append_gives_up_while_another_write_holds_the_lock(monkeypatch) -> None:
    monkeypatch.setattr(signed_log, "LOCK_TIMEOUT_S", 0)
    memory = SignedLog(CrashingDisk())
    memory.append([_ballot(1)])

    def ballots_read_under_the_lock():
        assert not memory.try_append(E, [_ballot(2)])
        yield _ballot(3)

    memory.append(ballots_read_under_the_lock())
    assert list(memory.ballots(E)) == [_ballot(1), _ballot(3)]
    assert memory.try_append(E, [_ballot(2)])


def test_a_sealed_log_confirms_its_ballots_but_takes_no_new_one() -> None:
    memory = SignedLog(CrashingDisk())
    memory.append([_ballot(1)])
    memory.seal(E)
    assert memory.append([_ballot(1)])
    assert not memory.append([_ballot(1), _ballot(2)])
    assert list(memory.ballots(E)) == [_ballot(1)]


def test_looking_up_a_deleted_elections_ballot_creates_no_file() -> None:
    disk = CrashingDisk()
    memory = SignedLog(disk)
    memory.delete(E)
    assert not memory.contains(_ballot(1))
    assert E.hex() not in disk.names()


def test_a_tail_of_zeros_holds_no_ballots() -> None:
    disk = CrashingDisk()
    SignedLog(disk).append([_ballot(1)])
    disk.files[E.hex()].data.extend(bytes(64))
    assert list(SignedLog(disk).ballots(E)) == [_ballot(1)]
