"""The election state machine: it holds all replicated data. Start reading at `machine.py`.

Every node applies the same log of commands to its own copy, and so holds the same data. The node
that receives a request is its proposer. It puts the command into a batch, which is one log entry,
together with a reading of its own clock.

A batch also names its data format (`batch.version`), and is applied by that format's rules, so an
old log always gives the same state. `quorate_common.data_format` lists the formats.

`store.py` holds the data, `commands/` changes it, and `snapshot.py` saves and loads it.
`docs/glossary.md` defines the words of elections and meetings.

Rule 1. State changes only in `Elections.apply`, one batch at a time, in log order.
Rule 2. The same batches give the same state and the same outcomes: no clock, randomness or
        I/O, and no dependence on hash seeds, Python versions or iteration order.
Rule 3. Nothing raises: every command that decodes is accepted or gets a named rejection.
Rule 4. Requests are idempotent: their ids are stored, so a repeat gets the first answer.
Rule 5. Who voted (participation) and what was voted (tally) are kept apart.
"""
