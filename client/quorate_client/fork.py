"""Detects a process that was forked while gRPC ran in its parent.

Such a child has gRPC's state but none of its threads, so its calls hang or abort the process. That
goes for new clients too. gRPC's own fork support does not cover its asyncio interface.
"""

import os
import threading

from quorate_client.errors import UsageError

# Python names a thread after its function. This one polls for as long as any asyncio channel or
# call of gRPC exists, even one that only an exception still refers to.
_POLLER = "(_poll_wrapper)"


class _ForkState:
    """Flags of the whole process. A child inherits them as they were at the fork."""

    grpc_runs_in_parent = False  # set just before each fork
    has_broken_grpc = False


def has_broken_grpc() -> bool:
    """Return whether this process must not touch gRPC, not even to close a connection."""
    return _ForkState.has_broken_grpc


def check_not_forked() -> None:
    """Raise UsageError if a fork has left this process unable to use gRPC."""
    if has_broken_grpc():
        raise UsageError(
            "this process was forked while its parent had gRPC connections, such as a client's, "
            "and gRPC does not work after that; start the workers with "
            'multiprocessing.get_context("spawn"), or before the first call of any client'
        )


def _before_fork() -> None:
    names = [thread.name for thread in threading.enumerate()]
    _ForkState.grpc_runs_in_parent = any(name.endswith(_POLLER) for name in names)


def _after_fork_in_child() -> None:
    if _ForkState.grpc_runs_in_parent:
        _ForkState.has_broken_grpc = True


if hasattr(os, "register_at_fork"):  # Windows does not fork
    os.register_at_fork(before=_before_fork, after_in_child=_after_fork_in_child)
