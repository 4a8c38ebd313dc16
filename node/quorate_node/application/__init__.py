"""The application layer: what a node does for its callers, independent of the gRPC APIs.

The handlers in `services/` call `voting.Application`, which leads to the other modules here.
They reach the replicated state (`state`, of the class `Elections`) through a `Replica`:

- `propose` writes a command to the Raft log, and returns the state machine's `Outcome`.
- `read` runs a query on this node's state, which may be stale.
- `read_latest` first waits until this node has every acknowledged write (a "read barrier").
- `peek` runs a query at once, while the state may be changing. Its answer is only a hint.

`docs/glossary.md` has the words of the domain.
"""
