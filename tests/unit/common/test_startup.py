"""A block of imports costs no garbage collections, and leaves the collector as it was."""

import subprocess
import sys

PROGRAM = """
import gc
from quorate_common.startup import importing

collections = []
with importing():
    gc.callbacks.append(lambda *_: collections.append(1))
    import asyncio
    assert not collections
frozen = gc.get_freeze_count()
assert frozen and gc.isenabled()

gc.disable()
later = [[] for _ in range(1000)]
with importing():
    import asyncio
assert gc.get_freeze_count() <= frozen and not gc.isenabled()
"""


def test_only_new_imports_are_exempt_from_collections():
    subprocess.run([sys.executable, "-c", PROGRAM], check=True)
