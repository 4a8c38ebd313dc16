"""Raft consensus, built on PySyncObj's core and independent of the state machine.

`node` is one member without a thread, socket or clock. `driver` runs it in an event loop, and
`thread` runs that in its own thread with a real disk and network. Only `pysyncobj` knows PySyncObj.

Words that the modules share:

- A *member* is a server of the cluster, and its *peers* are the other members.
- A *voter* is a member that belongs to quorums. A *learner* only receives the log.
- A member *counts* if its disk may be relied on for votes and commits. An empty or replaced disk
  does not count at first, because it may have forgotten a vote or an entry (`storage.identity`).
- A *sync* makes the log durable on this member's disk. It blocks the Raft thread.
- A *step* is one call of `RaftNode.step`, which syncs and then does everything that is due.
  A *quick step* does only what entries need.

"The dissertation" is Diego Ongaro's "Consensus: Bridging Theory and Practice". "Rule 2" in a
comment means that rule in the docstring of the class, or else of the module.
"""
