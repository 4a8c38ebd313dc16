"""The signed roll against its rules said a second time: a list of what was done, looked through."""

from collections.abc import Iterator
from dataclasses import dataclass

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.roll import Act, Add, Change, Reissue, Remove
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest
from support.clubs.registrar import Registrar, enter_signer, public, replace_keys
from support.state.state_commands import Machine

NUMBERS, NAMES, GROUPS = (
    st.integers(1, 5),
    st.sampled_from(["ann", "an", "Zoë"]),
    ("staff", "board"),
)
SEEDS = st.sampled_from([f"key {number}" for number in range(12)])
KEYS = st.tuples(SEEDS.map(public), SEEDS.map(public))
SEED_OF = {public(f"key {number}"): f"key {number}" for number in range(12)}


@dataclass(frozen=True)
class Done:
    """An act that was done, of whom; `own`: keys that the voter made."""

    act: Act
    name: str
    own: bool = False


@st.composite
def changes(draw: st.DrawFn) -> tuple[Act, str]:
    number, name = draw(NUMBERS), draw(NAMES)
    group, weight = draw(st.sampled_from(GROUPS)), draw(st.integers(1, 3))
    login, ballot = draw(KEYS)
    acts: list[Act] = [
        Add(number, group, weight, login, ballot, bytes(32)),
        Change(number, group, weight),
        Reissue(number, draw(st.integers(1, 4)), login, ballot),
        Remove(number),
    ]
    return draw(st.sampled_from(acts)), name


class SignedRollAgainstModel(RuleBasedStateMachine):
    def __init__(self) -> None:
        super().__init__()
        self.machine, self.registrar = Machine(), Registrar()
        self.machine.given(enter_signer())
        self.done: list[Done] = []
        self.taken: list[pb.Command] = []

    # ------------------------------------------------------------------ questions to the list

    def of(self, number: int) -> list[Done]:
        return [done for done in self.done if done.act.number == number]

    def stands(self, number: int) -> bool:
        history = self.of(number)
        return bool(history) and not isinstance(history[-1].act, Remove)

    def names(self) -> dict[str, int]:
        return {d.name: d.act.number for d in self.done if self.stands(d.act.number)}

    def pairs(self, number: int) -> list[Done]:
        return [done for done in self.of(number) if isinstance(done.act, Add | Reissue)]

    def keys(self) -> Iterator[bytes]:
        for done in self.done:
            if isinstance(done.act, Add | Reissue):
                yield from (done.act.login_key, done.act.ballot_key)

    def may(self, act: Act, name: str) -> bool:
        if isinstance(act, Add | Reissue):
            pair = {act.login_key, act.ballot_key}
            if len(pair) < 2 or pair & set(self.keys()):
                return False
        if isinstance(act, Add):
            return not self.of(act.number) and name not in self.names()
        if not self.stands(act.number):
            return False
        if isinstance(act, Reissue):
            pairs = self.pairs(act.number)
            return not pairs[-1].own and act.version == len(pairs) + 1
        return True

    def may_all(self, wishes: list[tuple[Act, str]]) -> bool:
        numbers = [act.number for act, _ in wishes]
        new = [name for act, name in wishes if isinstance(act, Add)]
        keys = [
            key
            for act, _ in wishes
            if isinstance(act, Add | Reissue)
            for key in (act.login_key, act.ballot_key)
        ]
        once = all(len(set(each)) == len(each) for each in (numbers, new, keys))
        return once and all(self.may(act, name) for act, name in wishes)

    # ------------------------------------------------------------------ what happens

    @rule(wishes=st.lists(changes(), min_size=1, max_size=3))
    def a_registrar_signs(self, wishes: list[tuple[Act, str]]) -> None:
        names = [name for act, name in wishes if isinstance(act, Add)]
        batch = self.registrar.batch(*(act for act, _ in wishes), names=names)
        expected = self.may_all(wishes)
        assert (self.machine.do(batch) is Outcome.ACCEPTED) == expected
        if expected:
            self.registrar.taken()
            self.taken.append(batch)
            for act, name in wishes:
                known = name if isinstance(act, Add) else self.of(act.number)[0].name
                self.done.append(Done(act, known))

    @rule(number=NUMBERS, version=st.integers(1, 4), new=KEYS, stranger=st.booleans())
    def a_voter_makes_her_own_keys(
        self, number: int, version: int, new: tuple[bytes, bytes], *, stranger: bool
    ) -> None:
        pairs = self.pairs(number)
        present = pairs[-1].act if pairs else None
        old = "key 0"
        if isinstance(present, Add | Reissue):
            old = SEED_OF[present.login_key if stranger else present.ballot_key]
        wish = replace_keys("", number, version, old=old, new=(SEED_OF[new[0]], SEED_OF[new[1]]))
        act = Reissue(number, version, *new)
        fresh = len(set(new)) == 2 and not set(new) & set(self.keys())
        expected = self.stands(number) and version == len(pairs) + 1 and fresh and not stranger
        again = (
            self.stands(number)
            and isinstance(present, Add | Reissue)
            and (version, new) == (len(pairs), (present.login_key, present.ballot_key))
        )
        assert (self.machine.do(wish) is Outcome.ACCEPTED) == (expected or again)
        if expected:
            self.done.append(Done(act, self.of(number)[0].name, own=True))

    @precondition(lambda self: self.taken)
    @rule(which=st.integers(0))
    def a_batch_is_repeated(self, which: int) -> None:
        before = digest(self.machine.state)
        again = self.taken[which % len(self.taken)]
        assert self.machine.do(again) is Outcome.ACCEPTED
        assert digest(self.machine.state) == before

    @rule()
    def a_node_goes_on_from_a_snapshot(self) -> None:
        self.machine.restart()

    # ------------------------------------------------------------------ what always holds

    @invariant()
    def the_roll_is_the_models(self) -> None:
        roll = {v.name: v for v in self.machine.state.roll.page("", 99).records}
        assert {name: voter.number for name, voter in roll.items()} == self.names()
        for voter in roll.values():
            last = self.pairs(voter.number)[-1]
            said = [d.act for d in self.of(voter.number) if isinstance(d.act, Add | Change)][-1]
            assert (voter.group, voter.weight) == (said.group, said.weight)
            assert isinstance(last.act, Add | Reissue)
            assert (voter.public_key, voter.ballot_key) == (last.act.login_key, last.act.ballot_key)
            assert (voter.pairs, voter.own_keys) == (len(self.pairs(voter.number)), last.own)


TestSignedRollAgainstModel = pytest.mark.long(SignedRollAgainstModel.TestCase)
