"""The electorate of an announced election, by heads and by weight, against a plain account of it.

Voters join, leave, return and change group or weight before, during and after the vote. A second
node restarts from a snapshot at any time, and must hold the same bytes.
"""

from itertools import count

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_proto.signing.roll import Add, Change, Remove
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest, dump, load
from support.clubs.registrar import Registrar, enter_signer, keys
from support.state.actions import CHAIR, act, announce, define, draft, vote
from support.state.state_commands import NOON, SECOND, Machine

OPENS, ENDS = NOON + 4 * SECOND, NOON + 20 * SECOND
GROUPS = ("board", "staff")

names = st.sampled_from(["ann", "bob", "cyn"])
entries = st.tuples(st.just("put"), names, st.sampled_from([*GROUPS, "guests"]), st.integers(1, 3))
steps = st.one_of(
    entries,
    entries,
    st.tuples(st.sampled_from(["remove", "vote"]), names),
    st.tuples(st.just("wait"), st.integers(2, 6)),
    st.tuples(st.sampled_from(["restart", "restart", "freeze", "close"])),
)


class TwoNodes(Machine):
    def __init__(self):
        self.other = None
        super().__init__()
        self.other = load(dump(self.state))
        self.registrar, self.numbers = Registrar(), count(1)
        self.given(enter_signer())

    def batch(self, *commands, **how):
        outcomes = super().batch(*commands, **how)
        if self.other is not None:
            first, self.state = self.state, self.other
            assert super().batch(*commands, **how) == outcomes
            self.state = first
            assert digest(self.other) == digest(first)
        return outcomes

    def sign(self, change, *added):
        self.given(self.registrar.batch(change, names=added))
        self.registrar.taken()

    def put(self, name, group, weight):
        if (voter := self.state.roll.get(name)) is not None:
            self.sign(Change(voter.number, group, weight))
        else:
            number = next(self.numbers)
            self.sign(Add(number, group, weight, *keys(f"{name} {number}"), bytes(32)), name)


@pytest.mark.long
@given(first=st.lists(entries, max_size=4), later=st.lists(steps, min_size=10, max_size=30))
def test_the_electorate_is_everybody_entitled_while_open_at_their_greatest_weight(first, later):
    nodes, now_us, closed = TwoNodes(), NOON, False
    roll, electorate, frozen = {}, {}, []
    nodes.read(NOON)
    definition = define(
        CHAIR, groups=GROUPS, opens_us=OPENS, ends_us=ENDS, weighted=True, close_by_hand=True
    )
    assert nodes.batch(draft(definition), announce(definition)) == [Outcome.ACCEPTED] * 2
    for step in (*first, *later):
        match step:
            case ("put", name, group, weight):
                nodes.put(name, group, weight)
                roll[name] = weight if group in GROUPS else 0
            case ("remove", name) if name in roll:
                nodes.sign(Remove(nodes.state.roll.get(name).number))
                del roll[name]
            case ("vote", name) if name in roll:
                ballot = vote(name, [0])
                ballot.cast_ballot.bearer.key_version = nodes.state.roll.get(name).key_version
                nodes.do(ballot, at_us=now_us)
            case ("wait", seconds):
                now_us += seconds * SECOND
                nodes.read(now_us)
            case ("close",) if not closed:
                assert nodes.do(act("close", name="board"), at_us=now_us) is Outcome.ACCEPTED
                closed = True
            case ("restart",):
                nodes.restart()
            case ("freeze",):
                frozen.append((nodes.state.freeze(), digest(nodes.state)))
        closed = closed or now_us >= ENDS
        if not closed:
            before = electorate if now_us >= OPENS else {}
            now = {name: max(weight, before.get(name, 0)) for name, weight in roll.items()}
            electorate = {name: weight for name, weight in (before | now).items() if weight}
        election = nodes.election("board")
        size = nodes.state.eligible.size(election)
        assert size == (len(electorate), sum(electorate.values()))
        assert election.voted.voters <= size.voters
        assert election.voted.weight <= size.weight
    assert all(digest(state) == then for state, then in frozen)
