"""A disk that is full: the kernel refuses to let any file of this process grow past a size."""

import resource
from collections.abc import Generator
from contextlib import contextmanager


@contextmanager
def room_for(size: int) -> Generator[None]:
    """Let writes succeed up to `size` bytes of a file, and fail from there on."""
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (size, before[1]))  # Python ignores SIGXFSZ
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)
