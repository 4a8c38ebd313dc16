"""The election state machine, and the Raft layer that replicates and persists it.

`state` is pure: it turns batches of commands into outcomes. `raft`, `storage` and `transport` make
every member apply the same batches, and know nothing of elections. `machine_adapter` connects the
two. A node uses `Replica` to propose commands, read the state and report on the cluster.

This package imports `quorate_record` and the packages below it. Start with `state/machine.py`, then
`replica.py`.
"""

from quorate_replication.engine import Engine, EngineStatus, Role
from quorate_replication.errors import ClusterError, NotCommitted, OutcomeUnknown, Overloaded
from quorate_replication.replica import Replica
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome

__all__ = [
    "ClusterError",
    "Elections",
    "Engine",
    "EngineStatus",
    "NotCommitted",
    "Outcome",
    "OutcomeUnknown",
    "Overloaded",
    "Replica",
    "Role",
]
