"""The adapter for PySyncObj, the Raft library whose core this package uses.

- `subclass` runs the library's `SyncObj` on our log and our transport.
- `core` adds `RaftCore`, the typed interface that the rest of `raft` uses.
- `fixes` corrects the library's handling of entries and acknowledgements.

"Upstream" means the library's own code. A name such as `_SyncObj__raftState` is the library's
private `self.__raftState`, as Python spells it outside that class. `docs/internals/replication.md`
lists the library's defects.
"""
