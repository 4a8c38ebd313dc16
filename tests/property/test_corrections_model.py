"""An electorate follows a simple model through any order of corrections, ballots and restarts."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate_replication.state.commands.corrections import corrections_of
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest
from support.state.actions import act
from support.state.electorate_state import PEOPLE, Club, entry, rekey

NUMBERS = PEOPLE | {"dan": 4, "eve": 5, "flo": 6}
KINDS = ["admit", "rekey", "vote", "stale", "dispute", "restart"] * 3 + ["close"]
LATECOMERS = 2


class Model:
    def __init__(self):
        self.versions = dict.fromkeys(PEOPLE, 1)
        self.voted, self.disputed, self.closed = set(), set(), False

    def admit(self, name):
        if self.closed or name in self.versions or len(self.versions) == len(PEOPLE) + LATECOMERS:
            return False
        self.versions[name] = 1
        return True

    def rekey(self, name):
        if self.closed or name not in self.versions or name in self.voted:
            return False
        self.versions[name] += 1
        return True

    def vote(self, name):
        is_counted = not self.closed and name in self.versions and name not in self.voted
        self.voted |= {name} if is_counted else set()
        return is_counted

    def dispute(self, name):
        is_new = name in self.voted - self.disputed
        self.disputed |= {name} if is_new else set()
        return is_new

    def close(self, _):
        was_open, self.closed = not self.closed, True
        return was_open

    def stale(self, _):
        return False


def take(club, kind, name, version) -> Outcome:
    number = NUMBERS[name]
    return {
        "admit": lambda: club.change(entry(name, number), names=[name]),
        "rekey": lambda: club.change(rekey(name, number, version + 1)),
        "vote": lambda: club.vote(name, version=version),
        "stale": lambda: club.vote(name, version=version - 1),
        "dispute": lambda: club.do(act("disputed", name="board", number=number)),
        "close": lambda: club.do(act("close", name="board")),
    }[kind]()


@pytest.mark.long
@given(st.lists(st.tuples(st.sampled_from(KINDS), st.sampled_from(list(NUMBERS))), max_size=30))
def test_the_state_follows_the_model_and_leaves_frozen_views_alone(steps):
    club, model = Club(), Model()
    club.announce(latecomers=LATECOMERS, close_by_hand=True)
    for kind, name in steps:
        if kind == "restart":
            club.restart()
            continue
        frozen = club.state.freeze()
        before, outcome = digest(frozen), take(club, kind, name, model.versions.get(name, 1))
        assert outcome.is_acceptance == getattr(model, kind)(name), outcome
        assert digest(frozen) == before
    election = club.election("board")
    made, rekeyed = corrections_of(club.state, election), sum(model.versions.values())
    assert club.state.eligible.size(election).voters == len(model.versions) == made.added + 3
    assert (made.rekeyed, made.disputed) == (rekeyed - len(model.versions), len(model.disputed))
    assert set(election.participation) == model.voted
