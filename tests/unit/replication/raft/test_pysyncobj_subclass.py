"""The adapter refuses an untested PySyncObj, and messages that are not PySyncObj's to handle."""

import pytest

from quorate_replication.errors import EngineStartError
from quorate_replication.raft.pysyncobj import subclass
from quorate_replication.transport.messages import PreVote
from support.raft.single_raft_node import MakeLone


def test_another_version_of_pysyncobj_is_refused(
    lone: MakeLone, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(subclass, "VERSION", "0.3.18")
    with pytest.raises(EngineStartError, match=r"PySyncObj 0\.3\.18 is installed, but only"):
        lone()


def test_a_message_of_our_own_is_not_translated_for_pysyncobj() -> None:
    with pytest.raises(AssertionError, match="PySyncObj knows no PreVote"):
        subclass.to_syncobj(PreVote(1))


def test_pysyncobj_may_not_send_entries_itself() -> None:
    with pytest.raises(AssertionError, match="PySyncObj must not send append_entries"):
        subclass.from_syncobj({"type": "append_entries"}, term=1)
