"""Replication errors, for one call and for the whole node.

ClusterError             one call failed
├── NotCommitted         definite: it is in no log, or can never be committed
│   └── Overloaded       definite: refused before it was proposed
└── OutcomeUnknown       indefinite: it may yet be committed; safe to retry with the same id

FailStop                 the node must exit at once; the others continue without it
├── DiskFailure          a write or sync failed
├── DataDisplaced        its folder or a file was moved, deleted or replaced
├── ResourceExhausted    no file descriptor or memory is left for the write-ahead log
├── RejectedByCluster    peers know it with another disk, or use a newer format
└── Removed              it is no longer a member

EngineStartError         the node cannot start; nothing was changed
└── RemovedError         it is no longer a member
"""

import errno

from quorate_common.files.pinning import DisplacedError

_EXHAUSTION_ERRNOS = {errno.EMFILE, errno.ENFILE, errno.ENOMEM, errno.ENOBUFS}


class ClusterError(Exception):
    """The cluster did not answer a proposal or a read in time."""


class NotCommitted(ClusterError):  # noqa: N818 - a documented name
    """Definite: the request was not applied."""


class Overloaded(NotCommitted):
    """Definite: too many requests are already waiting."""


class OutcomeUnknown(ClusterError):  # noqa: N818 - a documented name
    """Indefinite: the request may be applied, now or later. Retry with the same request id."""


class FailStop(Exception):  # noqa: N818 - the standard term
    """The node must stop at once: continuing could lose or repeat entries, or diverge.

    The Raft thread catches it at its entry points and ends the process.
    """

    exit_status = 70
    """The process's exit status (sysexits: EX_SOFTWARE)."""


class DiskFailure(FailStop):
    """A write or a sync failed. What was acknowledged is on disk; nothing else is promised."""

    exit_status = 74
    """sysexits: EX_IOERR."""


class DataDisplaced(FailStop):
    """The next start would not find what this node writes. `path` is where it would look."""

    exit_status = 6
    """`quorate-node`'s status for a problem that needs an operator."""

    def __init__(self, error: DisplacedError) -> None:
        super().__init__(
            f"{error.path} {error.what_happened} while the node ran, so a restart would not find"
            " new ballots. Put the node's data back, or start the node where it now is. A copy"
            " made while the node ran may lack the last ballots: if the original still exists,"
            " use that. Stop a node before you move its files"
        )
        self.path = error.path


class ResourceExhausted(FailStop):
    """The write-ahead log ran out of descriptors or memory. The disk is fine.

    Other work that hits the same limit is postponed instead (`is_resource_exhaustion`).
    """

    exit_status = 75
    """sysexits: EX_TEMPFAIL."""


class EngineStartError(Exception):
    """The engine can't start: the address is taken, the data can't be read."""


class RemovedError(EngineStartError):
    """This node was removed from its cluster."""


class RejectedByCluster(FailStop):
    """The other members reject this one permanently."""

    exit_status = 6
    """`quorate-node`'s status for a problem on this machine."""


class Removed(FailStop):
    """This member was removed from the cluster. Nothing is wrong."""

    exit_status = 72
    """The same status as when a removed node is started again."""


def is_resource_exhaustion(error: BaseException | None) -> bool:
    """Return whether the error is a lack of descriptors or memory."""
    if isinstance(error, MemoryError):
        return True
    return isinstance(error, OSError) and error.errno in _EXHAUSTION_ERRNOS


def disk_failure(action: str, path: object, error: OSError) -> FailStop:
    """Return the fail-stop error for a failed write or sync."""
    if isinstance(error, DisplacedError):
        return DataDisplaced(error)
    error_class = ResourceExhausted if is_resource_exhaustion(error) else DiskFailure
    return error_class(describe_disk_error(action, path, error))


def describe_disk_error(action: str, path: object, error: OSError) -> str:
    """Return a message that says what failed and what to do."""
    failure = f"cannot {action} {path}: {error.strerror or error}. "
    if is_resource_exhaustion(error):
        return (
            f"{failure}The disk and its data are fine: this machine ran out of file"
            " descriptors or memory. Start the node again; give it more (ulimit -n, its memory"
            " limit) if this comes back"
        )
    return (
        f"{failure}Free space or replace the disk, then start the node again; nothing that was"
        " acknowledged is lost"
    )


def as_fail_stop(error: Exception, folder: object) -> FailStop:
    """Convert any unexpected error into the reason for a fail-stop."""
    if isinstance(error, FailStop):
        return error
    if isinstance(error, OSError):
        return disk_failure("write to or read from", error.filename or folder, error)
    if is_resource_exhaustion(error):
        return ResourceExhausted("this machine has no memory left for the node; start it again")
    return FailStop(f"internal error: {error!r}")
