"""Whatever the state machine lets happen to a sealed election, both audits find nothing wrong.

And a node that goes on from snapshots, at any time, has the same state after every entry.
"""

from collections.abc import Callable, Mapping
from random import Random

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import digest, from_base64, to_base64, to_json
from quorate_proto.signing.roll import Act, Add, Change, Reissue, Remove
from quorate_record.audit.audit import audit
from quorate_record.formats import archive, signed_messages
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest as digest_of
from quorate_replication.state.snapshot import dump, load
from support import second_reader
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS
from support.sealed.people import signing_key
from support.state.state_commands import HOUR


class Twin:
    """Another node, which is told the same, and begins again from a snapshot now and then."""

    def __init__(self, state: Elections, random: Random) -> None:
        self.state, self._random = load(dump(state)), random
        self._first, self._apply = state, state.apply

    def apply(self, batch: pb.Batch) -> list[Outcome]:
        """Let both apply a batch."""
        if self._random.random() < 0.2:
            self.state = load(dump(self.state))
        outcomes = self._apply(batch)
        assert self.state.apply(batch) == outcomes, batch
        assert digest_of(self.state) == digest_of(self._first), batch
        assert self.state.cast == self._first.cast
        return outcomes


class Life:
    """An election to which anybody does anything at any time."""

    def __init__(self, random: Random) -> None:
        self.random = random
        self.town = SealedElection(trustees=3, reissues=1)
        self.town.begin()
        state = self.town.state
        state.apply = Twin(state, random).apply  # type: ignore[method-assign]
        self.losses: list[tuple[int, bytes]] = []
        self.done: list[str] = []

    @property
    def step(self) -> str:
        steps = self.town.held.step_hashes() or [bytes(32)]
        return to_base64(self.random.choice([steps[-1], *steps]))

    def any_act(self) -> None:
        """Do something, which may be refused."""
        name = self.random.choice(sorted(ACTS))
        outcome = self.town.do(ACTS[name](self), at_us=self.town.now_us)
        self.done.append(f"{name}: {outcome.name}")
        if name == "roll" and outcome is Outcome.ACCEPTED:
            self.town.taken()

    def check(self) -> None:
        e = self.town.definition.e
        written = b"".join(archive.write(e, self.town.files()))
        report, _ = audit(archive.read(written), e=e)
        assert report.is_good, (report.findings, self.done)
        assert not second_reader.wrong(written), (second_reader.wrong(written), self.done)


def _roll(life: Life) -> pb.Command:
    town, random = life.town, life.random
    number = random.randint(1, 9)
    login, ballot = digest(random.randbytes(8)), digest(random.randbytes(8))
    acts: list[Act] = [
        Remove(number),
        Change(number, "members", random.choice([1, 3])),
        Reissue(number, random.choice([2, 2, 3]), login, ballot),
        Add(random.randint(1, 99), "members", random.choice([1, 2, 3]), login, ballot, login),
    ]
    act = random.choice(acts)
    names = [f"late {random.random()}"] if isinstance(act, Add) else []
    return town.roll_batch(act, names=names)


def _lost(life: Life) -> pb.Command:
    town, layer, by = life.town, life.random.randint(1, 3), life.random.randint(1, 3)
    step = life.step
    action_id = life.random.randbytes(16)
    message = signed_messages.lost(town.definition.e, layer, by, from_base64(step), action_id)
    signature = to_base64(town.trustees[by - 1].signing.sign(message))
    life.losses.append((layer, action_id))
    election = to_base64(town.definition.e)
    said = {"by": by, "election": election, "layer": layer, "signature": signature, "step": step}
    return town.act_under(action_id, "lost", said)


def _here(life: Life) -> pb.Command:
    layer, lost = life.random.choice(life.losses or [(1, bytes(16))])
    e = life.town.definition.e
    signature = life.town.trustees[layer - 1].signing.sign(signed_messages.here(e, layer, lost))
    said = {"layer": layer, "lost": to_base64(lost), "signature": to_base64(signature)}
    return note(life, "here", said)


def _seen(life: Life) -> pb.Command:
    step, e = life.step, life.town.definition.e
    message = signed_messages.seen(e, from_base64(step), life.town.now_us)
    signature = to_base64(signing_key("auditor", 1).sign(message))
    said = {"auditor": 1, "signature": signature, "step": step, "time": life.town.now_us}
    return note(life, "seen", said)


def note(life: Life, what: str, said: Mapping[str, object]) -> pb.Command:
    written = to_json({**said, "election": to_base64(life.town.definition.e)})
    return pb.Command(put_note=pb.PutNote(what=what, object=written))


def _go_on(life: Life) -> pb.Command:
    layer = life.random.randint(1, 4)
    return life.town.about("go-on", evidence=[], layer=layer, step=life.step)


def _forged(life: Life) -> pb.Command:
    """Return a ballot by a proposer who has not looked at its signature."""
    town, name = life.town, life.random.choice(sorted(life.town.voters))
    ballot = town.seal(name, [life.random.randrange(3)]).cast
    return town.casting(name, ballot, life.random.randbytes(64))


def _word(life: Life) -> pb.Command:
    """Return what the third node alone has signed, of a board or an outcome of its own."""
    kind = life.random.choice([pb.Attest.KIND_BOARD, pb.Attest.KIND_OUTCOME])
    subject = life.random.randbytes(40 if kind == pb.Attest.KIND_BOARD else 32)
    signature = life.town.nodes[2].sign(life.town.held.message(kind, subject) or b"")
    e = life.town.definition.e
    word = pb.Attest(election=e, kind=kind, node=3, subject=subject, signature=signature)
    return pb.Command(attest=word)


def _ballot(life: Life) -> pb.Command:
    town, name = life.town, life.random.choice(sorted(life.town.voters))
    return town.casting(name, town.seal(name, [life.random.randrange(3)]).cast)


ACTS: dict[str, Callable[[Life], pb.Command]] = {
    "ballot": _ballot,
    "extend": lambda life: life.town.about("extend", ends=ENDS + life.random.randint(-1, 3) * HOUR),
    "forged": _forged,
    "freeze": lambda life: life.town.act(
        "freeze", id=to_base64(life.random.randbytes(16)), roll=head_of(life)
    ),
    "go-on": _go_on,
    "here": _here,
    "lengthen": lambda life: life.town.about("lengthen", opening_days=life.random.randint(5, 20)),
    "lost": _lost,
    "node": lambda life: note(life, "restored", {"node": life.random.randint(1, 4)}),
    "outcome": lambda life: life.town.about("outcome", hash=to_base64(bytes(32))),
    "page": lambda life: life.town.about("page", hash=to_base64(life.random.randbytes(32))),
    "roll": _roll,
    "seen": _seen,
    "thaw": lambda life: life.town.act("thaw", id=to_base64(life.town.definition.election_id)),
    "word": _word,
}


def head_of(life: Life) -> dict[str, object]:
    log = life.town.state.signed.log
    return {"count": len(log.rows), "root": to_base64(log.root)}


@pytest.mark.long
@given(rng=st.integers(0, 2**32))
@example(rng=13746147)  # nothing to open, and a key is lost and found after the board
@settings(max_examples=max(settings().max_examples // 5, 5), deadline=None)
def test_every_history_that_the_state_accepts_passes_both_audits(rng: int) -> None:
    life = Life(Random(rng))  # noqa: S311 - a test's
    town = life.town

    def acts() -> None:
        for _ in range(life.random.randint(0, 6)):
            life.any_act()

    acts()
    town.wait(max(town.now_us, ENDS - HOUR // 2))
    acts()
    life.check()
    town.wait(ENDS + 4 * HOUR)
    acts()
    town.close()
    for layer in (1, 2, 3):
        acts()
        life.check()
        town.open(layer)
    acts()
    life.check()
    town.count()
    acts()
    town.confirm()
    life.check()
