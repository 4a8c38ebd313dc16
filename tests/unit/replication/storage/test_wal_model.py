"""The journal against a plain list, through restarts, on a real folder."""

import tempfile
from pathlib import Path

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, precondition, rule

from quorate_replication.storage.disk import OsDisk
from quorate_replication.storage.wal import WriteAheadLog
from quorate_replication.storage.wal_recovery import NO_OP
from quorate_replication.transport.messages import Entry

NAMES = st.sampled_from(["n1", "n2", "né3"])


class WalMachine(RuleBasedStateMachine):
    """Does to a list what it does to a journal."""

    def __init__(self) -> None:
        super().__init__()
        self.folder = tempfile.TemporaryDirectory()
        self.log: list[Entry] = []
        self.term = 0
        self.vote: str | None = None
        self.committed = 0
        self.snapshot_index = 0

    @initialize(segment_bytes=st.sampled_from([1, 200, 1_000, 1 << 20]))
    def begin(self, segment_bytes: int) -> None:
        self.segment_bytes = segment_bytes
        self.journal = self.open()

    def open(self) -> WriteAheadLog:
        return WriteAheadLog.open(OsDisk(Path(self.folder.name)), segment_bytes=self.segment_bytes)

    @property
    def last(self) -> int:
        return self.log[-1].index if self.log else 0

    @rule(commands=st.lists(st.binary(max_size=100), max_size=5), newer=st.booleans())
    def append(self, commands: list[bytes], newer: bool) -> None:
        term = (self.log[-1].term if self.log else 1) + newer
        for command in commands:
            entry = Entry(command, self.last + 1, term)
            self.log.append(entry)
            self.journal.append(entry)

    @precondition(lambda self: self.log)
    @rule(back=st.integers(0, 8))
    def truncate(self, back: int) -> None:
        index = max(self.last - back, self.committed + 1, self.log[0].index)
        del self.log[index - self.log[0].index :]
        self.journal.truncate_from(index)

    @precondition(lambda self: self.log)
    @rule(ahead=st.integers(0, 20))
    def commit(self, ahead: int) -> None:
        self.committed = min(self.committed + ahead, self.last)
        self.journal.note_commit(self.committed)

    @precondition(lambda self: self.committed and self.log[0].index <= self.committed)
    @rule(back=st.integers(0, 8))
    def cut(self, back: int) -> None:
        index = max(self.committed - back, self.log[0].index)
        del self.log[: index - self.log[0].index]
        self.snapshot_index = index
        self.journal.compact(index)

    @rule(ahead=st.integers(0, 1000), term=st.integers(1, 9))
    def reset(self, ahead: int, term: int) -> None:
        self.committed = self.committed + ahead + 1
        self.log = [Entry(NO_OP, self.committed, term)]
        self.journal.reset(self.committed, term)

    @rule(ahead=st.integers(1, 3), name=st.none() | NAMES)
    def vote_in_a_newer_term(self, ahead: int, name: str | None) -> None:
        self.term += ahead
        self.vote = name
        self.journal.save_vote(self.term, name)

    @rule()
    def sync(self) -> None:
        self.journal.sync()

    @rule()
    def mark(self) -> None:
        self.journal.mark()

    @rule()
    def restart(self) -> None:
        self.journal.close()
        self.journal = self.open()
        first = self.log[0].index if self.log else 1
        assert self.journal.first_index <= first
        if self.journal.first_index == self.snapshot_index:
            # The snapshot holds this entry, so its segment may be gone and leave a sentinel.
            sentinel = Entry(NO_OP, first, self.log[0].term)
            if self.journal.log[0] == sentinel:
                self.log[0] = sentinel
        if self.log and self.journal.first_index < first:
            self.journal.compact(first)  # as `align` does

    @invariant()
    def is_the_list(self) -> None:
        if not hasattr(self, "journal"):
            return
        wal = self.journal
        assert wal.log == self.log
        assert (wal.term, wal.voted_for) == (self.term, self.vote)
        assert wal.commit_index == self.committed
        assert wal.content_bytes == sum(len(entry.command) for entry in self.log)
        assert wal.last_index == self.last
        for entry in self.log[:1] + self.log[-1:]:
            assert wal.term_at(entry.index) == entry.term
        assert wal.term_at(self.last + 1) is None

    def teardown(self) -> None:
        if hasattr(self, "journal"):
            self.journal.close()
        self.folder.cleanup()


TestWalAgainstAList = WalMachine.TestCase


def test_the_last_entry_of_a_snapshot_comes_back_without_its_command():
    machine = WalMachine()
    try:
        machine.begin(segment_bytes=1)
        machine.append([b"a ballot"], newer=False)
        machine.sync()
        machine.append([b"the next"], newer=False)
        machine.commit(ahead=1)
        machine.cut(back=0)
        machine.restart()
        machine.is_the_list()
        assert machine.journal.log == [Entry(NO_OP, 1, 1), Entry(b"the next", 2, 1)]
    finally:
        machine.teardown()
