"""`quorate up` and `quorate down`: supervising the nodes of one folder on this machine.

Start with `up`. It checks the folder (`before_start`), and then runs the nodes (`run`) and the web
servers (`services`), reporting `events`. While it runs, `new_nodes` and `start_requests` start
further nodes. From another process, `restart` restarts a node, and `down` stops everything.
"""

from quorate_operations.supervisor.down import Shutdown, shut_down, stop_leftovers
from quorate_operations.supervisor.run import Supervisor
from quorate_operations.supervisor.up import run_up

__all__ = ["Shutdown", "Supervisor", "run_up", "shut_down", "stop_leftovers"]
