"""Importing a program's modules without the garbage collector, which saves a quarter of a start."""

import gc
import sys
from collections.abc import Generator
from contextlib import contextmanager


@contextmanager
def importing() -> Generator[None]:
    """Pause garbage collection for a block of imports, and exempt what they made from later ones.

    Modules live until the process ends, so every search through them is wasted.
    """
    modules = len(sys.modules)
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if len(sys.modules) > modules:  # frozen garbage is never freed, so not at every call
            gc.freeze()
        if was_enabled:
            gc.enable()
