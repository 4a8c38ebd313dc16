"""Fixes for PySyncObj 0.3.17's log handling, applied between the transport and its handler.

PySyncObj deletes, acknowledges and commits more than an AppendEntries justifies. `LogFixes` leaves
the library unchanged, and rewrites the messages that go into it and come out of it.

A message *proves* the part of the follower's log that it shows to match the leader's: everything
up to its previous entry, and its own entries. For example, a follower holds entries 1 to 9, and a
delayed message brings 5 and 6 again. It proves 1 to 6. So 7 to 9 are kept, but this message neither
acknowledges nor commits them.

A *gap* means that the follower lacks a message's previous entry. It replies with `reset`, and with
the index from which the leader is to send again.

Rule 1: nothing that a message does not contradict is deleted (Raft figure 2, AppendEntries 3).
Rule 2: an acknowledgement claims only what its message proved, counts only in its own term, and
only as far as the leader's log goes.
Rule 3: a message commits only what it proved.
Rule 4: what is committed is never contradicted; a leader that does so stops the node.
Rule 5: a gap is filled once: from the follower's own commit index on, not again for each message
that reveals it.
Rule 6: after any acknowledgement, the leader continues with the entries that follow it. SyncObj
ignores a repeated one, and the leader would then offer the follower a needless snapshot for ever.
"""

from dataclasses import replace

from quorate_replication.errors import FailStop
from quorate_replication.raft.pysyncobj.core import RaftCore, has_entry
from quorate_replication.transport.messages import AppendEntries, AppendReply


class LogFixes:
    """Corrects the messages into and out of `SyncObj`'s log handling.

    A gap that is being filled is not requested again for `resend_after_s`.
    """

    def __init__(self, raft: RaftCore, resend_after_s: float) -> None:
        self._raft = raft
        self._resend_after_s = resend_after_s
        self._proven_index: int | None = None  # set while SyncObj handles an AppendEntries
        self._resent: dict[str, tuple[int, float]] = {}  # each follower's last gap, and its time
        self.leader_commit: int | None = None
        """The commit index in the last AppendEntries, or None before the first one.

        SyncObj gets only the proven part of it.
        """

    # ------------------------------------------------------------------ a follower's side

    def append(self, peer: str, message: AppendEntries) -> None:
        """Pass SyncObj the new entries of a message of the current or a newer term."""
        self.leader_commit = message.commit_index
        log = self._raft.log
        if not has_entry(log, message.previous_index, message.previous_term):
            self._reject(peer, message)
            return

        # SyncObj deletes everything after the previous entry (against rule 1). So the entries that
        # the log holds already are cut from the message, and its previous entry moves past them.
        known_count = self._count_known(message)
        proven_index = message.previous_index + known_count
        new_entries = message.entries[known_count:]
        if new_entries:
            self._check_no_conflict(proven_index)
            previous = log[proven_index - log[0].index]
            proven_index = new_entries[-1].index
        else:
            previous = log[-1]  # nothing is new, and nothing follows the last entry to be deleted

        commit_index = self.commit_only_proven(message, proven_index)
        trimmed = AppendEntries(
            message.term, commit_index, previous.index, previous.term, new_entries
        )
        self._handle(peer, trimmed, proven_index)

    def reply(self, message: AppendReply) -> AppendReply:
        """Limit SyncObj's reply to the entries that are proven to match."""
        if message.reset:
            # Ask for everything after our commit index. What is committed matches any leader.
            return replace(message, next_index=self._raft.commit_index + 1)
        proven_index = self._proven_index
        if message.success and proven_index is not None and message.next_index > proven_index + 1:
            return replace(message, next_index=proven_index + 1)
        return message

    def _handle(self, peer: str, message: AppendEntries, proven_index: int) -> None:
        self._proven_index = proven_index
        try:
            self._raft.handle(peer, message)
        finally:
            self._proven_index = None

    def _reject(self, peer: str, message: AppendEntries) -> None:
        """Let SyncObj accept the leader, and reply that there is a gap."""
        log = self._raft.log
        if log[0].index <= message.previous_index <= self._raft.commit_index:
            raise FailStop(
                f"the leader {peer} contradicts entry {message.previous_index}, which is committed"
            )
        # SyncObj reports a gap, and deletes nothing, if the previous entry is beyond its log.
        beyond_log = replace(message, entries=(), commit_index=0, previous_index=log[-1].index + 1)
        self._raft.handle(peer, beyond_log)

    def _count_known(self, message: AppendEntries) -> int:
        """Return how many of the message's first entries the log holds already."""
        log = self._raft.log
        known_count = 0
        for entry in message.entries:
            if not has_entry(log, entry.index, entry.term):
                break
            known_count += 1
        return known_count

    def _check_no_conflict(self, proven_index: int) -> None:
        """Raise FailStop if the entry after `proven_index` is committed and would be replaced."""
        if proven_index < self._raft.commit_index and proven_index < self._raft.log[-1].index:
            raise FailStop(f"the leader contradicts entry {proven_index + 1}, which is committed")

    def commit_only_proven(self, message: AppendEntries, proven_index: int) -> int:
        """Return the commit index to pass to SyncObj (rule 3)."""
        return min(message.commit_index, proven_index)

    # ------------------------------------------------------------------ a leader's side

    def acknowledged(self, peer: str, message: AppendReply) -> None:
        """Let SyncObj count an acknowledgement of the current term."""
        end_of_log = self._raft.log[-1].index + 1
        if message.next_index > end_of_log:  # rule 2
            message = replace(message, next_index=end_of_log)
        if message.reset and self._just_resent(peer, message.next_index):
            # Other messages that were in flight reveal the same gap (rule 5). Without its flags,
            # this reply only shows that the follower is alive.
            message = replace(message, reset=False, success=False)
        previous_next_index = self._raft.next_index(peer)
        if message.counts:
            self._raft.handle(peer, message)
        elif message.success or message.reset:
            # The follower's disk does not count towards a commit yet, so SyncObj must not see the
            # reply. The follower is sent entries as usual, but its match index stays 0.
            self._raft.set_next_index(peer, message.next_index)
        if not message.reset and self._raft.next_index(peer) < previous_next_index:
            self._raft.set_next_index(peer, previous_next_index)  # an acknowledgement never rewinds
        if message.success and self._raft.next_index(peer) < message.next_index:  # rule 6
            self._raft.set_next_index(peer, message.next_index)

    def connected(self, peer: str) -> None:
        """Fill gaps at once on a new connection, since messages in flight were lost."""
        self._resent.pop(peer, None)

    def _just_resent(self, peer: str, index: int) -> bool:
        """Return whether this gap is being filled already. If not, note that it is from now on."""
        now = self._raft.now()
        if peer in self._resent:
            gap_index, resent_at = self._resent[peer]
            if gap_index == index and now - resent_at < self._resend_after_s:
                return True
        self._resent[peer] = (index, now)
        return False
