"""The election state machine: it holds all replicated data. Start reading at `machine.py`.

Rule 1. State changes only in `Elections.apply`, one batch at a time, in log order.
Rule 2. The same batches give the same state and the same outcomes: no clock, randomness or
        I/O, and no dependence on hash seeds, Python versions or iteration order.
Rule 3. Nothing raises: every command that decodes is accepted or gets a named rejection.
Rule 4. Requests are idempotent: their ids are stored, so a repeat gets the first answer.
Rule 5. Who voted (participation) and what was voted (tally) are kept apart.
"""
