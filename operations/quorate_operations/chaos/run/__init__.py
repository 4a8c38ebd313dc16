"""A judged fault run: voters cast ballots while nodes fail, and a checker then judges the answers.

The parts, in the order in which a run uses them:

- `cluster`: a cluster that exists only for the run, as processes or as a Compose project.
- `selection`: the kinds in `faults` that this run uses.
- `schedule`: the faults that one seed draws from those kinds.
- `workload`: the simulated voters. They record every call and its answer.
- `nemesis`: injects and undoes the scheduled faults while the workload runs.
- `checker`: judges the record.
- `report`: presents the record and the verdict.

`runner` joins these parts, and `command` sets them up for `quorate chaos run`.

A run creates its own cluster and removes it afterwards. It never reads an existing cluster's folder
or profile, so it cannot touch real elections.
"""
