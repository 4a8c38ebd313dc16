"""Raft consensus, built on PySyncObj's core and independent of the state machine.

`node` is one member without a thread, socket or clock. `driver` runs it in an event loop, and
`thread` runs that in its own thread with a real disk and network. Only `pysyncobj` knows PySyncObj.
"""
