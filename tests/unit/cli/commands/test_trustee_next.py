"""What `quorate trustee next` does with evidence in the trustee's folder."""
# ruff: noqa: SLF001 - the whole command needs a cluster

from types import SimpleNamespace

import pytest

from quorate_cli.commands.trustee import relayed
from quorate_record import evidence

VOTERS = evidence.write(evidence.LayerEvidence(bytes(32), 3, 1, b"box", b"the vote", bytes(32)))
DEPOSIT = evidence.write(evidence.DepositEvidence(2, (bytes(32), bytes(32))))
VIEW = SimpleNamespace(number=1, closed=False, is_announced=True, files=(), parsed=lambda _: [])


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "board.evidence.json").write_bytes(VOTERS)  # as the booth names it
    (tmp_path / "evidence.json").write_bytes(VOTERS)  # as `quorate verify` suggests
    (tmp_path / "ada.evidence.json").write_bytes(DEPOSIT)


def test_a_voters_evidence_is_not_sent():
    sent = []
    assert relayed._send_missing(SimpleNamespace(send=sent.append), VIEW) == ["ada.evidence.json"]
    assert sent == [DEPOSIT]


def test_all_evidence_is_checked_before_opening(monkeypatch):
    record = SimpleNamespace(is_over=False, turn=1, loss=lambda _: None)
    monkeypatch.setattr(relayed, "read_audited_record", lambda *_: record)
    monkeypatch.setattr(relayed.opening, "open_", lambda _, *, evidence_files, **__: evidence_files)
    options = relayed._Options(None, yes=True, as_json=False)
    known = relayed._opening_step(VIEW, SimpleNamespace(trustees="abc"), options)()
    assert list(map(str, known)) == ["ada.evidence.json", "board.evidence.json", "evidence.json"]
