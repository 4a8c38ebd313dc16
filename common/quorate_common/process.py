"""Resource limits and umask of a server process, set before it opens anything."""

import os
import resource


def prepare_process() -> None:
    """Raise the file descriptor limit, disable core dumps, and make new files private.

    The usual soft limit of 1,024 descriptors would let a few idle connections lock everybody out. A
    core dump would contain secrets, tallies or voters' input.
    """
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    os.umask(0o077)
