"""Handlers of the commands in a batch. Each changes the state and returns an outcome.

`machine.py` calls them, directly or through the tables of signed actions in `officers.py`.
These names recur:

- `act` is an officer's signed action as it stands in the log. `act.what` is its name, `act.object`
  its signed JSON, and `act.attachment` a document that comes with it.
- `action` is that JSON parsed, and `row` is the row that it leaves in the audit log.
- `terms` is the parsed definition of an election, or the rules of a meeting.
- `reading_us` is `batch.clock_us`, the clock of the node that proposed the command.
- `number` is a voter number, and `entry` a voter or voting card of a roll or an electorate.
"""
