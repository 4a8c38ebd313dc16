"""Faster startup: importing without the garbage collector saves a quarter of the time."""

import gc
import sys
from collections.abc import Generator
from contextlib import contextmanager


@contextmanager
def importing() -> Generator[None]:
    """Pause garbage collection during imports, and exempt their objects from later collections.

    Modules live until the process ends, so searching them for garbage is wasted work.
    """
    modules_before = len(sys.modules)
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        # Frozen garbage is never freed, so freeze only if something was imported.
        if len(sys.modules) > modules_before:
            gc.freeze()
        if was_enabled:
            gc.enable()
