"""No bytes and no batch make the state machine raise, or make a state that cannot be saved."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from hypothesis.strategies import DrawFn

from quorate_common.data_format import LATEST_FORMAT
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_json
from quorate_proto.signing.roll import Change, Reissue, Remove
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.limits import SnapshotError, is_name
from quorate_replication.state.machine import Elections, decode_batch
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest, dump, load
from support.clubs.registrar import Registrar, Written, add, enter_signer, keys, replace_keys
from support.state.actions import act, announce, define, draft, erase, written

from .strategies import (
    CHOICES,
    ELECTIONS,
    GROUPS,
    MEMBERS,
    NOON,
    SPAN,
    VOTERS,
    beginning,
    commands,
    memberships,
    with_tokens,
)

BOARD = define(groups=tuple(sorted(GROUPS)), ends_us=NOON + SPAN, revote=True)
OFTEN = settings(max_examples=3 * settings().max_examples)


def inhabited() -> Elections:
    """Return a state with members, voters, an open and a closed election, and a ballot."""
    state = Elections()
    assert set(state.apply(beginning(members=3))) == {Outcome.ACCEPTED}
    ann = pb.Bearer(voter_name=VOTERS[0], key_version=1)
    ballot = pb.CastBallot(
        request_id=b"1", bearer=ann, election_name=ELECTIONS[0], choice=CHOICES[0]
    )
    past = pb.CreateElection(
        request_id=b"2", bearer=ann, name=ELECTIONS[1], groups=GROUPS, choices=CHOICES, end_us=0
    )
    wishes = [pb.Command(cast_ballot=ballot), pb.Command(create_election=past)]
    batch = pb.Batch(version=LATEST_FORMAT, proposer=MEMBERS[1], clock_us=NOON, commands=wishes)
    assert set(state.apply(batch)) == {Outcome.ACCEPTED}
    first = Registrar().batch(add("signed", 1), names=["signed"])
    wishes = [enter_signer(), first, replace_keys("signed", 1, 2), draft(BOARD), announce(BOARD)]
    batch = pb.Batch(version=LATEST_FORMAT, proposer=MEMBERS[1], clock_us=NOON, commands=wishes)
    assert set(state.apply(batch)) == {Outcome.ACCEPTED}
    return state


def check_totality(entry: bytes) -> None:
    """Decode and apply, twice; whatever came of it can be saved, loaded and read."""
    state = inhabited()
    for _ in range(2):
        batch = decode_batch(entry)
        if batch is None:
            return
        outcomes = state.apply(batch)
        assert len(outcomes) == len(batch.commands)
        assert all(isinstance(outcome, Outcome) for outcome in outcomes)
    loaded = load(dump(state))
    assert digest(loaded) == digest(state)
    assert loaded.next_end_us() == state.next_end_us()
    for election in state.page("", 100).records:
        if not isinstance(election.box, ContestBox):
            assert sum(election.box.tally) == len(election.participation)
        else:
            for profile in election.box.profiles:
                assert sum(profile.values()) == election.box.weight
        state.is_closed(election)
    state.roll.page("", 100)


# ------------------------------------------------------------------ what may come

texts = st.one_of(
    st.sampled_from((*VOTERS, *ELECTIONS, *GROUPS, *CHOICES, *MEMBERS)),
    st.text(),
    st.sampled_from(
        ["", "\0", "x" * 256, "x" * 257, "é" * 5000, "\U0010ffff", "\ufffe", "e\u0301"]
    ),
)
octets = st.one_of(st.sampled_from([b"1", b"2", b"3", b"k" * 32]), st.binary(max_size=70))
int64s = st.one_of(
    st.sampled_from([-(2**63), 2**63 - 1, 0, -1, NOON, NOON + SPAN // 2, NOON + SPAN]),
    st.integers(-(2**63), 2**63 - 1),
)
bearers = st.builds(
    pb.Bearer,
    voter_name=texts,
    key_version=st.one_of(st.sampled_from([0, 1, 2**64 - 1]), st.integers(0, 2**64 - 1)),
)
anything = st.one_of(
    st.builds(pb.Command),
    st.builds(
        pb.Command, set_members=st.builds(pb.SetMembers, members=st.lists(texts, max_size=20))
    ),
    st.builds(
        pb.Command,
        register_voter=st.builds(
            pb.RegisterVoter, request_id=octets, name=texts, group=texts, public_key=octets
        ),
    ),
    st.builds(
        pb.Command, unregister_voter=st.builds(pb.UnregisterVoter, request_id=octets, name=texts)
    ),
    st.builds(
        pb.Command,
        create_election=st.builds(
            pb.CreateElection,
            request_id=octets,
            bearer=bearers,
            name=texts,
            groups=st.lists(texts, max_size=5),
            choices=st.lists(texts, max_size=5),
            end_us=int64s,
        ),
    ),
    st.builds(
        pb.Command,
        extend_election=st.builds(
            pb.ExtendElection, request_id=octets, bearer=bearers, name=texts, end_us=int64s
        ),
    ),
    st.builds(
        pb.Command,
        cast_ballot=st.builds(
            pb.CastBallot, request_id=octets, bearer=bearers, election_name=texts, choice=texts
        ),
    ),
    st.builds(
        pb.Command,
        withdraw_election=st.builds(
            pb.WithdrawElection, request_id=octets, name=texts, reason=texts
        ),
    ),
    st.builds(
        pb.Command,
        set_creators=st.builds(
            pb.SetCreators, request_id=octets, groups=st.lists(texts, max_size=5)
        ),
    ),
)
members = st.dictionaries(
    st.sampled_from(["name", "ends", "definition", "replaces", "reason", "to", "groups", "x"]),
    st.one_of(st.booleans(), st.integers(-9, 2**53 - 1), texts, st.lists(texts, max_size=2)),
)
acts = st.builds(
    pb.Act,
    id=st.one_of(st.integers(1, 9).map(lambda number: number.to_bytes(16)), octets),
    what=st.one_of(st.sampled_from(["draft", "announce", "extend", "annul", "take-over"]), texts),
    object=st.one_of(members.map(to_json), octets),
    signature=st.just(b"s" * 70) | octets,
    attachment=st.just(written(BOARD)) | octets,
    by=st.just(b"b" * 16) | octets,
)
orders = st.one_of(
    st.integers(0, 2**53 - 1).map(lambda ends: act("extend", ends=ends, name="board")),
    texts.filter(is_name).map(lambda name: draft(BOARD, name)),
    texts.filter(is_name).map(lambda name: announce(BOARD, name)),
    st.sampled_from(["board", *ELECTIONS]).map(lambda name: act("annul", name=name, reason="x")),
    st.sampled_from(["board", *ELECTIONS]).map(lambda name: act("delete", name=name)),
    st.sampled_from([0, 1, 2**53 - 1]).map(lambda seconds: act("retention", seconds=seconds)),
    st.sampled_from(["board", *ELECTIONS]).map(
        lambda name: pb.Command(expire_election=pb.ExpireElection(name=name))
    ),
    st.sampled_from(VOTERS).map(lambda to: act("take-over", name=ELECTIONS[0], to=to)),
    st.sampled_from(VOTERS).map(erase),
    st.sampled_from([0, NOON]).map(lambda at: act("restore-done", restored=at)),
    st.builds(act, st.just("clock-back")),
    st.sampled_from([0, NOON, 2**53 - 1]).map(lambda end: act("reopen", ends=end, name="board")),
    st.builds(
        pb.Command,
        note_restore=st.builds(pb.NoteRestore, to_us=int64s, at_us=int64s, open_until_us=int64s),
    ),
)
votes = st.recursive(st.integers(-2, 9) | st.booleans(), lambda some: st.lists(some, max_size=3))
answers = st.builds(
    pb.CastBallot,
    request_id=octets,
    bearer=st.just(pb.Bearer(voter_name=VOTERS[0], key_version=1)) | bearers,
    election_name=st.just("board") | texts,
    vote=votes.map(to_json) | octets,
)
anything = st.one_of(
    anything,
    st.builds(pb.Command, act=acts),
    orders,
    st.builds(pb.Command, cast_ballot=answers),
    st.builds(
        pb.Command,
        record_result=st.builds(pb.RecordResult, name=st.just("board") | texts, digest=octets),
    ),
    st.builds(pb.Command, set_creators=st.builds(pb.SetCreators, request_id=octets), by=octets),
)
extreme_batches = st.builds(
    pb.Batch,
    version=st.integers(0, 2**32 - 1),
    proposer=texts,
    clock_us=int64s,
    commands=st.lists(anything, max_size=5),
)


@st.composite
def valid_entries(draw: DrawFn) -> bytes:
    wishes = draw(st.lists(st.one_of(commands, memberships), max_size=4))
    ready = [with_tokens(wish, lambda _: 1) for wish in wishes]
    batch = pb.Batch(
        version=LATEST_FORMAT,
        proposer=draw(st.sampled_from(MEMBERS)),
        clock_us=NOON + draw(st.integers(-5, 5)),
        commands=ready,
    )
    return batch.SerializeToString()


@st.composite
def mutated(draw: DrawFn, originals: st.SearchStrategy[bytes]) -> bytes:
    """Change, insert and leave out bytes of an original here and there."""
    content = bytearray(draw(originals))
    for _ in range(draw(st.integers(1, 4))):
        start = draw(st.integers(0, len(content)))
        left_out = draw(st.integers(0, 3))
        content[start : start + left_out] = draw(st.binary(max_size=3))
    return bytes(content)


ACTS = [
    add("ann", 2).write(),
    Change(1, "staff", 5).write(),
    Reissue(1, 3, *keys("ann")).write(),
    Remove(1).write(),
]

# ------------------------------------------------------------------ what must not happen


@pytest.mark.long
@OFTEN
@given(entry=st.binary(max_size=200))
def test_no_bytes_make_it_raise(entry: bytes) -> None:
    check_totality(entry)


@pytest.mark.long
@OFTEN
@given(entry=mutated(valid_entries()))
def test_no_mutated_batch_makes_it_raise(entry: bytes) -> None:
    check_totality(entry)


@pytest.mark.long
@OFTEN
@given(batch=extreme_batches)
def test_no_extreme_batch_makes_it_raise(batch: pb.Batch) -> None:
    check_totality(batch.SerializeToString())


@pytest.mark.long
@given(
    acts=st.lists(mutated(st.sampled_from(ACTS)).map(Written), min_size=1, max_size=3),
    names=st.lists(texts, max_size=3),
)
def test_nothing_that_a_registrar_signs_makes_it_raise(
    acts: list[Written], names: list[str]
) -> None:
    first = Registrar()
    first.batch(add("signed", 1))
    first.taken()
    batch = first.batch(*acts, names=names)
    check_totality(pb.Batch(version=LATEST_FORMAT, commands=[batch]).SerializeToString())


@pytest.mark.long
@given(entries=st.lists(extreme_batches.map(pb.Batch.SerializeToString), max_size=4).map(b"".join))
def test_no_concatenated_batches_make_it_raise(entries: bytes) -> None:
    check_totality(entries)


INTACT = b"".join(dump(inhabited()))


@OFTEN
@given(stream=st.one_of(st.binary(max_size=200), mutated(st.just(INTACT))))
def test_no_bytes_load_as_a_state_that_they_are_not(stream: bytes) -> None:
    try:
        loaded = load([stream])
    except SnapshotError:
        return
    assert b"".join(dump(loaded)) == stream
