"""Snapshots: the whole state, the same bytes for the same state, and nothing else loads."""

from collections.abc import Iterator
from hashlib import sha256
from itertools import permutations
from typing import Any

import pytest

from quorate_proto.internal import snapshot_pb2 as pb
from quorate_replication.cluster_config import ClusterConfig, ClusterMember
from quorate_replication.state import limits
from quorate_replication.state.collections import SortedMap
from quorate_replication.state.limits import (
    PARTICIPANTS_PER_RECORD,
    SNAPSHOT_VERSION,
    SnapshotError,
)
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import (
    MAX_RECORD_BYTES,
    STEP_BYTES,
    SnapshotLoader,
    digest,
    dump,
    load,
    load_steps,
)
from support.state.actions import CHAIR, define, written
from support.state.meeting_state import TERMS, motion
from support.state.state_commands import (
    END,
    HOUR,
    KEY,
    NOON,
    SECOND,
    Machine,
    cast,
    create,
    extend,
    register,
    set_creators,
    unregister,
    withdraw,
)


@pytest.fixture(scope="module")
def machine() -> Machine:
    """Something of everything; tests of this module only read it."""
    machine = Machine()
    machine.given(
        register("ann", request_id=b"r1"),
        register("bob", "guests", request_id=b"r2"),
        register("Zoë", request_id=b"r3"),
        register("ann", "staff", request_id=b"r4"),
        unregister("bob", request_id=b"r5"),
        create("ann", choices=["yes", "no"], version=2, request_id=b"c1"),
        create("Zoë", "past", end_us=NOON - HOUR, request_id=b"c2"),
        extend("ann", END + 2, version=2, request_id=b"x2"),
        extend("ann", END + 3, version=2, request_id=b"x1"),
        cast("ann", "yes", version=2, request_id=b"b1"),
        cast("Zoë", "no", request_id=b"b2"),
        create("Zoë", "void", request_id=b"c3"),
        cast("Zoë", "no", election="void", request_id=b"b3"),
        withdraw("void", request_id=b"w1"),
        create("Zoë", "never", request_id=b"c4"),
        withdraw("never", request_id=b"w2"),
        set_creators("staff", request_id=b"s1"),
    )
    machine.do(cast("Zoë", "no", election="budget", request_id=b"b4"), at_us=END + 3)
    machine.read(NOON + SECOND, "n2")
    return machine


@pytest.fixture(scope="module")
def stream(machine: Machine) -> bytes:
    return b"".join(dump(machine.state))


def framed(content: bytes) -> bytes:
    return len(content).to_bytes(4, "little") + content


def sealed(*records: pb.SnapshotRecord) -> bytes:
    """Return the stream of these records, with the footer that belongs to them."""
    body = b"".join(framed(record.SerializeToString()) for record in records)
    footer = pb.SnapshotFooter(records=len(records), digest=sha256(body).digest())
    return body + framed(pb.SnapshotRecord(footer=footer).SerializeToString())


HEADER = pb.SnapshotRecord(header=pb.SnapshotHeader(version=SNAPSHOT_VERSION))


# ------------------------------------------------------------------ there and back


def test_a_loaded_state_is_the_dumped_one(machine: Machine, stream: bytes) -> None:
    loaded = load([stream])
    assert loaded.clock == machine.state.clock
    assert loaded.elections == machine.state.elections
    assert list(loaded.roll) == list(machine.state.roll)
    assert loaded.in_order() == machine.state.in_order()
    assert loaded.next_end_us() == machine.state.next_end_us() == END + 3


def test_a_loaded_state_dumps_the_same_bytes(stream: bytes) -> None:
    assert b"".join(dump(load([stream]))) == stream


def test_an_empty_state_comes_back_empty() -> None:
    assert digest(load(dump(Elections()))) == digest(Elections())


def test_digest_is_the_hash_of_the_snapshots_records(machine: Machine, stream: bytes) -> None:
    *records, footer = dump(machine.state)
    assert digest(machine.state) == sha256(b"".join(records)).digest()
    assert footer[4:] == stream[-len(footer) + 4 :]
    assert digest(machine.state) in footer


@pytest.mark.long
def test_a_large_state_is_loaded_in_many_steps() -> None:
    state = Elections()
    for number in range(5000):
        state.roll.register(b"1", f"{number}", "staff", KEY)
    loaded: list[Elections] = []

    def job() -> Iterator[None]:
        loaded.append((yield from load_steps(dump(state))))

    steps = sum(1 for _ in job())
    assert steps >= sum(map(len, dump(state))) // (2 * STEP_BYTES) > 1
    assert digest(loaded[0]) == digest(state)


@pytest.mark.parametrize("size", [1, 2, 3, 7, 64, 10**6])
def test_a_stream_may_be_cut_into_any_chunks(stream: bytes, size: int) -> None:
    chunks = [stream[start : start + size] for start in range(0, len(stream), size)]
    assert b"".join(dump(load([b"", *chunks, b""]))) == stream


def test_participation_of_any_size_is_cut_into_records_and_put_together() -> None:
    for voters in (PARTICIPANTS_PER_RECORD, PARTICIPANTS_PER_RECORD + 1):
        machine = Machine()
        machine.given(register("ann"), create("ann"), create("ann", "next"))
        for number in range(voters):
            machine.election().count(f"voter {number}", "yes", b"%d" % number)
        machine.given(cast("ann", election="next"))
        machine.restart()
        assert len(machine.election().participation) == voters
        assert set(machine.election("next").participation) == {"ann"}


def test_the_largest_records_that_the_limits_allow_can_be_loaded() -> None:
    machine = Machine()
    machine.given(register("ann"))
    longest = [f"{number:0{limits.MAX_NAME_BYTES}}" for number in range(PARTICIPANTS_PER_RECORD)]
    groups, choices = longest[: limits.MAX_GROUPS], longest[: limits.MAX_CHOICES]
    machine.batch(create("ann", groups=groups, choices=choices), version=1)
    for number in range(limits.MAX_EXTENSIONS_V1):
        request_id = f"{number:0{limits.MAX_REQUEST_ID_BYTES}}".encode()
        machine.batch(extend("ann", END + 1 + number, request_id=request_id), version=1)
    for name in longest:
        machine.election().count(name, choices[0], b"r" * limits.MAX_REQUEST_ID_BYTES)
    machine.restart()
    assert max(map(len, dump(machine.state))) < MAX_RECORD_BYTES


def test_every_part_of_the_state_shows_in_the_digest(machine: Machine) -> None:
    def variants() -> Iterator[Elections]:
        for change in (
            register("new"),
            register("ann"),
            unregister("ann"),
            create("Zoë", "new"),
            create("Zoë", "new", end_us=NOON),
            extend("ann", END + 4, version=2),
            withdraw(),
            withdraw("past"),
            set_creators(),
        ):
            changed = Machine()
            changed.state = load(dump(machine.state))
            assert changed.do(change).is_acceptance
            yield changed.state
        for member in ("n1", "n2", "n3"):
            changed = Machine()
            changed.state = load(dump(machine.state))
            changed.read(NOON + 5 * SECOND, member)
            yield changed.state
        moved = load(dump(machine.state))
        moved.elections["budget"].box.tally = [0, 2]
        yield moved
        stayed = load(dump(machine.state))
        stayed.elections["budget"].participation = SortedMap[bytes]()
        yield stayed

    digests = [digest(machine.state), *map(digest, variants())]
    assert len(set(digests)) == len(digests)


# ------------------------------------------------------------------ secrecy


def test_a_snapshot_does_not_reveal_the_order_of_casting() -> None:
    ballots = [
        cast("ann", "yes", request_id=b"1"),
        cast("bob", "no", request_id=b"2"),
        cast("cyd", "no", request_id=b"3"),
        cast("dan", "yes", request_id=b"4"),
    ]
    streams: set[bytes] = set()
    for order in permutations(ballots):
        machine = Machine()
        machine.given(*(register(name, request_id=b"r") for name in ("ann", "bob", "cyd", "dan")))
        machine.given(create("ann", request_id=b"c"), *order)
        streams.add(b"".join(dump(machine.state)))
    assert len(streams) == 1


def test_a_snapshot_does_not_reveal_who_chose_what() -> None:
    streams: set[bytes] = set()
    for ann, bob in (("yes", "no"), ("no", "yes")):
        machine = Machine()
        machine.given(register("ann", request_id=b"r"), register("bob", request_id=b"r"))
        machine.given(create("ann", request_id=b"c"))
        machine.given(cast("ann", ann, request_id=b"1"), cast("bob", bob, request_id=b"2"))
        streams.add(b"".join(dump(machine.state)))
    assert len(streams) == 1


# ------------------------------------------------------------------ damage


@pytest.mark.long
def test_every_stream_that_was_cut_off_is_refused(stream: bytes) -> None:
    for length in range(len(stream)):
        with pytest.raises(SnapshotError):
            load([stream[:length]])


def test_every_stream_that_lost_its_beginning_is_refused(stream: bytes) -> None:
    for start in range(1, len(stream)):
        with pytest.raises(SnapshotError):
            load([stream[start:]])


@pytest.mark.long
def test_a_flipped_bit_in_any_byte_is_refused(stream: bytes) -> None:
    for position in range(len(stream)):
        damaged = bytearray(stream)
        damaged[position] ^= 1 << position % 8
        with pytest.raises(SnapshotError):
            load([bytes(damaged)])


@pytest.mark.long
def test_every_byte_that_was_zeroed_doubled_or_left_out_is_refused(stream: bytes) -> None:
    for position in range(len(stream)):
        before, byte, after = stream[:position], stream[position], stream[position + 1 :]
        zeroed = [] if byte == 0 else [before + b"\0" + after]
        for damaged in (*zeroed, before + after, before + bytes([byte, byte]) + after):
            if damaged != stream:
                with pytest.raises(SnapshotError):
                    load([damaged])


def test_records_in_another_order_or_number_are_refused(machine: Machine) -> None:
    frames = list(dump(machine.state))
    for position in range(len(frames)):
        with pytest.raises(SnapshotError):
            load(frames[:position] + frames[position + 1 :])
        with pytest.raises(SnapshotError):
            load([*frames[:position], frames[position], *frames[position:]])
    for position in range(len(frames) - 1):
        swapped = list(frames)
        swapped[position : position + 2] = reversed(frames[position : position + 2])
        with pytest.raises(SnapshotError):
            load(swapped)


def test_anything_after_the_footer_is_refused(stream: bytes) -> None:
    for more in (b"\0", b"\0\0\0\0", stream):
        with pytest.raises(SnapshotError):
            load([stream, more])


def test_empty_stream_is_refused() -> None:
    for chunks in ([], [b""], [b"", b""]):
        with pytest.raises(SnapshotError, match="damaged or cut off"):
            load(chunks)


# ------------------------------------------------------------------ what is sealed and still wrong


def test_stream_with_only_a_header_and_its_footer_loads() -> None:
    assert len(load([sealed(HEADER)]).roll) == 0


def test_a_newer_version_is_refused_by_number() -> None:
    newer = pb.SnapshotRecord(header=pb.SnapshotHeader(version=SNAPSHOT_VERSION + 1))
    with pytest.raises(SnapshotError, match=f"version {SNAPSHOT_VERSION + 1} is newer"):
        load([sealed(newer)])


@pytest.mark.parametrize(
    ("records", "why"),
    [
        ([pb.SnapshotRecord(clock=pb.ClockState())], "its one header"),
        ([HEADER, HEADER], "its one header"),
        ([HEADER, pb.SnapshotRecord()], "an unknown kind"),
        (
            [HEADER, pb.SnapshotRecord(participation=pb.ParticipationChunk())],
            "participation that follows no election",
        ),
        (
            [
                HEADER,
                pb.SnapshotRecord(
                    voter=pb.VoterState(
                        name="ann", public_key=KEY, answers=[pb.Answer(request_id=b"1", outcome=9)]
                    )
                ),
            ],
            "an unknown outcome",
        ),
    ],
)
def test_invalid_records_are_refused_even_under_a_valid_footer(
    records: list[pb.SnapshotRecord], why: str
) -> None:
    with pytest.raises(SnapshotError, match=why):
        load([sealed(*records)])


def voter(name: str) -> pb.SnapshotRecord:
    return pb.SnapshotRecord(voter=pb.VoterState(name=name))


def election(name: str) -> pb.SnapshotRecord:
    return pb.SnapshotRecord(election=pb.ElectionState(name=name))


def ballots(*names: str) -> pb.SnapshotRecord:
    participants = [pb.Participant(voter_name=name, request_id=b"1") for name in names]
    return pb.SnapshotRecord(participation=pb.ParticipationChunk(participants=participants))


CLOCK = pb.SnapshotRecord(clock=pb.ClockState())


@pytest.mark.parametrize(
    "records",
    [
        [voter("b"), voter("a")],
        [voter("a"), voter("a")],
        [election("b"), election("a")],
        [election("a"), election("a")],
        [election("a"), ballots("b", "a")],
        [election("a"), ballots("a", "a")],
        [election("a"), ballots("b"), ballots("a")],
        [election("a"), ballots("a"), ballots("a")],
    ],
)
def test_names_that_are_out_of_order_or_doubled_are_refused(
    records: list[pb.SnapshotRecord],
) -> None:
    with pytest.raises(SnapshotError, match="not in sorted order"):
        load([sealed(HEADER, *records)])


def test_the_order_of_names_restarts_with_each_election() -> None:
    loaded = load([sealed(HEADER, election("a"), ballots("b"), election("b"), ballots("a"))])
    assert [list(each.participation) for each in loaded.in_order()] == [["b"], ["a"]]


@pytest.mark.parametrize(
    "records", [[voter("a"), CLOCK], [election("a"), voter("a")], [CLOCK, CLOCK]]
)
def test_record_in_the_section_of_another_kind_is_refused(records: list[pb.SnapshotRecord]) -> None:
    with pytest.raises(SnapshotError, match="record is out of order"):
        load([sealed(HEADER, *records)])


def test_unknown_fields_are_dropped_on_loading() -> None:
    known = pb.VoterState(name="ann")
    strange = pb.VoterState.FromString(known.SerializeToString() + bytes([0xFA, 0x01, 1, 7]))
    loaded = load([sealed(HEADER, pb.SnapshotRecord(voter=strange))])
    assert digest(loaded) == digest(load([sealed(HEADER, voter("ann"))]))


def test_a_record_that_does_not_decode_is_refused() -> None:
    with pytest.raises(SnapshotError, match="record 1 does not decode"):
        load([framed(HEADER.SerializeToString()), framed(b"\xff")])


def test_a_record_that_claims_to_be_huge_is_refused_before_it_is_read() -> None:
    def endless() -> Iterator[bytes]:
        yield MAX_RECORD_BYTES.to_bytes(4, "little")
        pytest.fail("read on")

    with pytest.raises(SnapshotError, match="longer than the limit"):
        load(endless())


def test_a_snapshot_error_is_a_value_error() -> None:
    assert issubclass(SnapshotError, ValueError)


def test_voting_continues_after_a_restart(machine: Machine) -> None:
    again = Machine()
    again.state = load(dump(machine.state))
    assert again.do(cast("Zoë", "yes")) is Outcome.ALREADY_CAST
    assert again.do(cast("Zoë", "yes", request_id=b"b2")) is Outcome.ACCEPTED
    again.given(register("dan"))
    assert again.do(cast("dan", "yes")) is Outcome.ACCEPTED
    assert again.election().box.tally == [2, 1]


OLD = bytes.fromhex(
    "040000000a020802280000001226088080808080808080800112026e3112026e3212026e331a0d0a026e3110"
    "81c8b0f9ffa299033c0000001a3a0a03616e6e120573746166661a206b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b"
    "6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b2001280132060a02723110013d0000001a3b0a03626f621206677565"
    "7374731a206b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b2001280132060a"
    "02723210013c0000001a3a0a03637964120573746166661a206b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b6b"
    "6b6b6b6b6b6b6b6b6b6b6b6b6b2001280132060a02723310014300000022410a066275646765741203616e6e"
    "1a026331220573746166662a037965732a026e6f320201003881c8b0f9ffa299034a0d0a0278311081c8b0f9"
    "ffa29903520278320d0000002a0b0a090a03616e6e120262310d0000003a0b0a090a03637964120262322600"
    "0000322408081220d68c99972dd5fe78f794148cc23b30fa11023257ff52573e2f40749a1ba4bf71"
)
"""By the program of version 2: Ann's election until `END + 1`, in which she has voted. Cyd's ballot
and another extension of Ann's were late by one clock."""


def test_snapshot_of_version_2_loads_and_voting_continues() -> None:
    machine = Machine()
    machine.state = load([OLD])
    assert machine.election().box.choices == ("yes", "no")
    assert machine.election().box.tally == [1, 0]
    assert machine.do(cast("ann", request_id=b"b1")) is Outcome.ACCEPTED
    assert machine.do(cast("cyd", "no", request_id=b"b2")) is Outcome.ELECTION_CLOSED
    assert machine.do(extend("ann", END + 5, request_id=b"x2")) is Outcome.ELECTION_CLOSED
    assert machine.do(extend("ann", END + 1, request_id=b"x1")) is Outcome.ACCEPTED
    assert machine.do(register("ann", request_id=b"r1")) is Outcome.ACCEPTED
    machine.restart()


def test_a_weight_and_a_number_survive_a_restart() -> None:
    machine = Machine()
    machine.given(register("ann"), register("bob"))
    ann = machine.state.roll.get("ann")
    assert ann is not None
    assert (ann.weight, ann.number) == (1, 0)
    machine.state.roll.put(ann._replace(weight=1_000_000, number=7))
    machine.restart()
    assert machine.state.roll.get("ann") == ann._replace(weight=1_000_000, number=7)


def test_weight_beyond_the_limit_is_refused() -> None:
    heavy = pb.SnapshotRecord(voter=pb.VoterState(name="ann", weight=1_000_001))
    with pytest.raises(SnapshotError, match="weight"):
        load([sealed(HEADER, heavy)])


@pytest.mark.parametrize(("written_in", "version"), [(None, 3), (2, 4), (3, 4), (4, 5)])
def test_snapshot_has_the_version_that_every_node_can_read(
    written_in: int | None, version: int
) -> None:
    state = Elections()
    if written_in is not None:
        state.set_cluster_config(ClusterConfig((ClusterMember("n1"),), 1, written_in))
    (header, *_) = dump(state)
    assert pb.SnapshotRecord.FromString(header[4:]).header.version == version


MEETING = {"meeting": {"name": "agm", "terms": TERMS.written, "stage": 1}}
VOTE = {"meeting_part": {"vote": {"name": "fee", "draft": motion().written}}}
CONTEST = {"election": {"name": "a", "contest": {"definition": written(define(CHAIR))}}}
BLANK = {"packed": b"", "weight": 1}


@pytest.mark.parametrize(
    ("records", "reason"),
    [
        ([{"signer": {"certificate": b"x"}}], "a certificate that no officer signs with"),
        ([{"roll_row": b"{}"}], "not a row of the roll's log"),
        (
            [{"electorate": {"id": b"e"}}, {"electorate": {"id": b"e"}}],
            "an electorate appears twice",
        ),
        ([VOTE], "a part of no meeting"),
        ([MEETING, MEETING], "'agm' is not in sorted order"),
        ([MEETING, VOTE, VOTE], "the vote 'fee' appears twice"),
        (
            [MEETING, {"meeting_part": {"events": [{"kind": 4}]}}],
            "a proxy ends that was never given",
        ),
        ([{"election": {"name": "a"}}, {"former": {}}], "an election that keeps none"),
        (
            [{"election": {"name": "a", "eligible": {"final": True}}}, {"former": {}}],
            "an election that keeps none",
        ),
        ([{"election": {"name": "a"}}, {"answers": {}}], "answers to no question"),
        ([CONTEST, {"profile": {"question": 1}}], "answers to no question"),
        ([CONTEST, {"profile": {"entries": [BLANK, BLANK]}}], "'' is not in sorted order"),
    ],
)
def test_record_that_no_state_would_write_is_refused_with_its_reason(
    records: list[dict[str, Any]], reason: str
) -> None:
    stream = sealed(HEADER, *(pb.SnapshotRecord(**fields) for fields in records))
    with pytest.raises(SnapshotError, match=reason):
        load([stream])


def test_header_without_a_version_is_refused() -> None:
    with pytest.raises(SnapshotError, match="the header has no version"):
        load([sealed(pb.SnapshotRecord(header=pb.SnapshotHeader()))])


def test_parts_of_an_election_out_of_order_are_refused() -> None:
    late = pb.SnapshotRecord(late=pb.LateChunk())
    with pytest.raises(SnapshotError, match="participation that follows no election"):
        load([sealed(HEADER, election("a"), late, ballots("b"))])


@pytest.mark.parametrize("extra", [CLOCK, pb.SnapshotRecord(footer=pb.SnapshotFooter())])
def test_record_after_the_footer_is_named_as_the_reason(extra: pb.SnapshotRecord) -> None:
    with pytest.raises(SnapshotError, match="bytes after the footer"):
        load([sealed(HEADER) + framed(extra.SerializeToString())])


def test_footer_alone_is_refused() -> None:
    with pytest.raises(SnapshotError, match="damaged or cut off"):
        load([sealed()])


def test_loader_takes_no_footer() -> None:
    loader = SnapshotLoader()
    loader.take([HEADER])
    with pytest.raises(SnapshotError, match="an unknown kind"):
        loader.take([pb.SnapshotRecord(footer=pb.SnapshotFooter())])
