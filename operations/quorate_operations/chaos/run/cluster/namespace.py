"""Private network and mount namespaces, in which root's faults cannot affect the machine.

The firewall rules and the mounts in them vanish with their last process, even if it is killed.
"""

import os
import subprocess
import sys
from functools import cache
from pathlib import Path

from quorate_operations.chaos.run.tools import last_line_of, why_not_as_root

_TOOLS = ("unshare", "ip", "iptables", "iptables-restore")
_UNSHARE = ("unshare", "--net", "--mount", "--propagation", "private", "--")
_PROBE_SCRIPT = (
    "ip link set lo up && iptables -A INPUT -p tcp -m multiport --ports 1,2"
    " -m statistic --mode random --probability 0.5 -j DROP"
)
_START_SCRIPT = 'ip link set lo up && exec "$0" "$@"'
_OUTER_NETWORK_VARIABLE = "QUORATE_CHAOS_LEFT_NETWORK"  # the id of the namespace that was left


def enter() -> None:
    """Restart this program in private namespaces. Do nothing if that is impossible or done.

    Call this before anything is printed or started.
    """
    if is_private() or _why_impossible():
        return
    os.environ[_OUTER_NETWORK_VARIABLE] = _network_id()
    this_program = [sys.executable, *sys.orig_argv[1:]]
    command = [*_UNSHARE, "sh", "-c", _START_SCRIPT, *this_program]
    os.execvp(command[0], command)  # noqa: S606  the script is a constant


def is_private() -> bool:
    """Return whether this process, or its parent, has entered private namespaces."""
    outer_network = os.environ.get(_OUTER_NETWORK_VARIABLE)
    return outer_network is not None and outer_network != _network_id()


def why_not() -> str:
    """Return why this process cannot drop packets, or "" if it can."""
    if reason := _why_impossible():
        return reason
    return "" if is_private() else "the network is shared: namespace.enter() was not called"


def _network_id() -> str:
    return str(Path("/proc/self/ns/net").readlink())


@cache
def _why_impossible() -> str:
    if reason := why_not_as_root(_TOOLS):
        return reason
    command = [*_UNSHARE, "sh", "-c", _PROBE_SCRIPT]
    probe = subprocess.run(command, capture_output=True, check=False)  # noqa: S603  a constant
    if probe.returncode:
        return f"no private network with iptables here: {last_line_of(probe.stderr)}"
    return ""
