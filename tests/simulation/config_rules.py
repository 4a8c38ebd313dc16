"""What must hold of configs at every step, judged by a member's log alone.

To break one of these loses a ballot only if several more things go wrong at certain moments, which
rng hardly ever arrange. So the breach itself is the violation (Ongaro's dissertation, chapter 4).
"""

from collections.abc import Iterator

from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.raft.membership import CONFIG_ENTRY
from quorate_replication.raft.pysyncobj.core import RaftCore
from simulation.checker import Applied


def against_appending(
    raft: RaftCore, config: ClusterConfig, *, needs_majority: bool
) -> Iterator[str]:
    """Say why a leader must not append a config now."""
    committed, *later = raft.log[raft.commit_index - raft.log[0].index :]
    if any(entry.command.startswith(CONFIG_ENTRY) for entry in later):
        yield "appended a config before the one before it was committed"
    if committed.term != raft.term:
        yield "appended a config before an entry of its own term was committed"
    reached = sum(name == raft.name or raft.is_connected(name) for name in config.voters)
    if needs_majority and 2 * reached <= len(config.voters):
        yield "appended a config of which it reaches no majority"


def against_following(raft: RaftCore, config: ClusterConfig, applied: Applied) -> Iterator[str]:
    """Say so if a member goes by a config that is neither in its log nor was ever committed."""
    if not config.number:
        return
    command = CONFIG_ENTRY + config.encode()
    if any(entry.command == command for entry in reversed(raft.log)):
        return
    if not any(entry == config for _, entry in applied.entries.values()):
        yield f"goes by config {config.number}, which was dropped from its log"
