"""A meeting against a plain account of it: nobody is counted twice, in person or by proxy.

The chair's opening is delayed behind other commands, old commands are repeated, and a second node
restarts from a snapshot at any time.
"""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest, dump, load
from support.state.meeting_state import Hall, ballot, check_in, motion

MEMBERS = range(1, 5)
members = st.sampled_from(MEMBERS)
steps = st.one_of(
    st.tuples(st.sampled_from(["arrive", "arrive", "leave", "revoke"]), members),
    st.tuples(st.just("proxy"), members, members),
    st.tuples(st.just("repeat"), st.integers(0, 20)),
    st.tuples(st.just("restart")),
)
phases = st.lists(steps, max_size=6)
votes = st.tuples(phases, st.sets(members, max_size=1), phases, phases)


class Model(Hall):
    def __init__(self):
        self.other = None
        super().__init__(len(MEMBERS), max_proxies=1)
        self.other = load(dump(self.state))
        self.there, self.holder, self.cards, self.sent = set(), {}, {}, []
        self.revocations = 0

    def batch(self, *commands, **how):
        outcomes = super().batch(*commands, **how)
        if self.other is not None:
            first, self.state = self.state, self.other
            assert super().batch(*commands, **how) == outcomes
            self.state = first
        return outcomes

    def step(self, kind, member=0, holder=0):
        if kind == "restart":
            self.other = load(dump(self.other))
        elif kind == "repeat":
            self.given(*self.sent[member : member + 1])
        elif kind == "proxy":
            busy = {*self.holder, *self.holder.values()}  # the limit is one
            is_allowed = member != holder and not {member, holder} & busy
            assert (self.proxy(member, holder) is Outcome.ACCEPTED) == is_allowed
            if is_allowed:
                self.holder[member], self.cards[self.card_of(member)] = holder, member
        elif kind != "revoke":
            self.sent.append(check_in(member, present=kind == "arrive"))
            self.given(self.sent[-1])
            if kind == "arrive" and member not in self.there:
                self.holder.pop(member, None)
            (self.there.add if kind == "arrive" else self.there.discard)(member)
        elif self.holder.pop(member, None):
            self.revocations += 1
            self.given(self.act("meeting-revoke", member=member, card=self.card_of(member)))

    def casters(self, excluded):
        """Return who casts for whom."""
        here, away = self.there - excluded, self.holder.keys() - self.there - excluded
        return {n: n for n in here} | {n: self.holder[n] for n in away if self.holder[n] in here}


@pytest.mark.long
@given(st.lists(votes, min_size=1, max_size=2))
@settings(max_examples=settings().max_examples // 2, deadline=None)
def test_each_member_has_at_most_one_ballot_and_the_right_person_casts_it(agenda):
    hall = Model()
    hall.step("arrive", 1)
    for number, (before, excluded, racing, during) in enumerate(agenda):
        for step in before:
            hall.step(*step)
        hall.given(hall.put_vote(name := f"vote-{number}", motion(excluded)))
        opening, expected = hall.opening(name), hall.casters(excluded)
        revocations = hall.revocations
        for step in racing:
            hall.step(*step)
        if hall.revocations > revocations:
            assert hall.do(opening) is Outcome.ATTENDANCE_DIFFERS
            opening, expected = hall.opening(name), hall.casters(excluded)
        assert hall.do(opening) is (Outcome.ACCEPTED if expected else Outcome.NOBODY_ENTITLED)
        for step in during:
            hall.step(*step)
        tries = [(voter, card) for voter in MEMBERS for card in (0, *hall.cards)] * 2
        outcomes = hall.batch(*(ballot(voter, name, card=card) for voter, card in tries))
        counted = [
            (hall.cards.get(card, voter), voter)
            for (voter, card), outcome in zip(tries, outcomes, strict=True)
            if outcome is Outcome.ACCEPTED
        ]
        assert sorted(counted) == sorted(expected.items())
        if expected:
            assert hall.close(name)["counts"][0] == len(expected)
        assert digest(hall.other) == digest(hall.state)
