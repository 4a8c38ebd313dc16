"""Whole elections with 1, 2, 3 and 7 trustees; some lose their keys."""

from collections.abc import Sequence
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_record.audit.audit import audit
from quorate_record.formats import signed_messages
from quorate_record.formats.archive import read, write
from quorate_record.formats.signed_messages import Signer
from quorate_record.trustees.decrypt import (
    SECOND_US,
    AuditedRecord,
    DecryptionContext,
    LayerKey,
    begin,
    open_ballots,
    require_ready,
)
from quorate_record.trustees.files import AllAccepted
from quorate_record.trustees.key_recovery import offer_takeover, recover_key, release_shares
from quorate_record.trustees.session import (
    MADE,
    RefusedError,
    SigningLog,
    TooEarlyError,
    TrusteeSession,
    accept,
    check,
)
from support.sealed import SealedElection
from support.sealed.memory_cluster import ELECTION_ID
from support.sealed.people import public, signing_key
from support.suite.levels import first_in_gate


class Company:
    """An election whose trustees do everything with the tools that they have."""

    def __init__(self, trustees: int, **changes: Any) -> None:
        self.election = SealedElection(trustees=trustees, **changes)
        self.election.begin()
        self.definition = self.election.definition
        self.desks = [
            TrusteeSession(keys, ELECTION_ID, SigningLog()) for keys in self.election.trustees
        ]
        for desk in self.desks:
            desk.signing_log.record_once(MADE, b"")
        accepts = tuple(accept(desk, self.definition).accept for desk in self.desks)
        assert accepts == tuple(self.election.accepts)
        everything = AllAccepted(self.definition.e, accepts)
        assert [check(desk, everything).checked for desk in self.desks] == self.election.checked

    def vote(self) -> None:
        for name, number in self.election.numbers.items():
            self.election.cast(name, [number % 3])
        self.election.close()

    def case(self) -> AuditedRecord:
        """Return the record as it is now."""
        files = read(b"".join(write(self.definition.e, self.election.files())))
        return AuditedRecord.read(files, self.definition)

    def visit(self, trustee: int) -> DecryptionContext:
        return DecryptionContext(self.desks[trustee - 1], self.case(), self.election.now_us)

    def wait(self) -> None:
        self.election.wait(self.election.now_us + 60 * SECOND_US)

    def open(self, layer: int) -> None:
        """Open a trustee's own layer, after the wait if there is one."""
        try:
            require_ready(self.visit(layer), layer)
        except TooEarlyError:
            self.wait()
        require_ready(self.visit(layer), layer)
        self._open(self.visit(layer), LayerKey(layer, self.desks[layer - 1].keys.opening))

    def lose(self, layer: int, by: int) -> None:
        """Let an officer declare a key lost; `by` opens in its owner's place."""
        taken = offer_takeover(self.desks[by - 1], self.case(), layer)
        self.election.give(self.election.act_under(taken.action_id, "lost", taken.payload))

    def open_for(self, layer: int, by: int, helpers: Sequence[int]) -> None:
        """Open a layer whose owner has lost the key, after the wait."""
        with pytest.raises(TooEarlyError):
            recover_key(self.visit(by), [])
        for each in helpers:
            with pytest.raises(TooEarlyError):
                release_shares(self.visit(each))
        self.wait()
        visit = self.visit(by)
        means = recover_key(visit, [release_shares(self.visit(each)) for each in helpers])
        assert means.layer == layer
        self._open(visit, means)

    def _open(self, visit: DecryptionContext, means: LayerKey) -> None:
        begin(visit, means.layer)
        self.election.hand_in(means.layer, open_ballots(visit, means))

    def see(self, auditor: int, key: Ed25519PrivateKey, time_us: int) -> None:
        """Let an auditor witness the last step."""
        e, step = self.definition.e, self.case().steps[-1]
        said = {
            "auditor": auditor,
            "election": to_base64(e),
            "signature": to_base64(key.sign(signed_messages.seen(e, step, time_us))),
            "step": to_base64(step),
            "time": time_us,
        }
        note = pb.PutNote(what="seen", object=to_json(said))
        self.election.give(pb.Command(put_note=note))

    def result(self) -> list[str]:
        """Count, confirm, and return what an audit finds wrong."""
        self.election.count()
        self.election.confirm()
        files = read(b"".join(write(self.definition.e, self.election.files())))
        report, _ = audit(files, e=self.definition.e)
        return [f"{found.where} {found.what}" for found in report.findings]


@pytest.mark.long
@pytest.mark.parametrize("trustees", first_in_gate([1, 2, 3, 7], 3))
def test_any_number_of_trustees_opens_an_election(trustees: int) -> None:
    company = Company(trustees)
    company.vote()
    for layer in range(1, trustees + 1):
        company.open(layer)
    assert company.result() == []


@pytest.mark.parametrize("trustees", [1, 2])
def test_a_lost_key_cannot_be_recovered_with_one_or_two_trustees(trustees: int) -> None:
    company = Company(trustees)
    company.vote()
    with pytest.raises(RefusedError, match="held again"):
        offer_takeover(company.desks[-1], company.case(), 1)


@pytest.mark.long
def test_four_of_seven_trustees_recover_three_lost_keys() -> None:
    company = Company(7)
    company.vote()
    company.lose(1, by=3)
    company.lose(4, by=5)
    company.lose(7, by=2)
    company.open_for(1, by=3, helpers=(2, 5, 6))
    for layer in (2, 3):
        company.open(layer)
    with pytest.raises(RefusedError, match="your own key is declared lost"):
        release_shares(company.visit(1))
    company.open_for(4, by=5, helpers=(2, 3, 6))
    for layer in (5, 6):
        company.open(layer)
    company.open_for(7, by=2, helpers=(3, 5, 6))
    assert company.result() == []


@pytest.mark.long
def test_a_substitute_may_lose_their_own_key() -> None:
    company = Company(5)
    company.vote()
    company.lose(1, by=2)
    company.wait()
    with pytest.raises(TooEarlyError):
        release_shares(company.visit(3))
    company.wait()
    release_shares(company.visit(3))
    with pytest.raises(RefusedError, match="declared already"):
        company.lose(1, by=4)
    company.lose(2, by=4)
    company.lose(1, by=4)
    company.open_for(1, by=4, helpers=(3, 5))
    company.open_for(2, by=4, helpers=(3, 5))


@pytest.mark.long
def test_a_substitute_may_lose_their_key_after_their_own_turn() -> None:
    company = Company(5)
    company.vote()
    company.lose(4, by=1)
    company.open(1)
    with pytest.raises(RefusedError, match="declared already"):
        company.lose(4, by=2)
    company.lose(1, by=2)
    company.lose(4, by=2)
    for layer in (2, 3):
        company.open(layer)
    company.open_for(4, by=2, helpers=(3, 5))
    company.open(5)
    assert company.result() == []


def test_two_witnesses_start_the_wait_but_never_before_the_close() -> None:
    keys = [signing_key("auditor", number) for number in (1, 2)]
    auditors = tuple(Signer(f"a{at}", public(key)) for at, key in enumerate(keys, 1))
    company = Company(3, auditors=auditors, wait_board_s=60)
    company.vote()
    closed_us = company.election.now_us
    for number, key in enumerate(keys, 1):
        company.election.wait(closed_us + 30 * SECOND_US)
        with pytest.raises(TooEarlyError) as early:
            require_ready(company.visit(1), 1)
        assert early.value.from_us == closed_us + 90 * SECOND_US
        company.see(number, key, time_us=1)
    with pytest.raises(TooEarlyError) as early:
        require_ready(company.visit(1), 1)
    assert early.value.from_us == closed_us + 60 * SECOND_US
