"""Fault injection for a running cluster: kill, pause and partition, and their undoing.

Rule 1: only this cluster is touched: its node processes, the containers of its Compose project, and
the packets between its peer addresses.
Rule 2: no state is kept. Faults are read from the system (stopped processes, firewall rules,
container states), so any later process can heal them after a crash.
Rule 3: healing is idempotent and undoes every pause and partition. It restarts killed containers,
but no local processes. `start` restarts both.
"""
