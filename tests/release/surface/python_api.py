"""Describes the Python API that a checkout's manual offers.

    python -m release.surface.python_api CHECKOUT

That prints it as JSON, for a release whose packages are on the path.
"""

import json
import sys
from pathlib import Path

from release.surface import library, returns
from release.surface.manual import Manual
from release.surface.snapshot import Items


def describe(checkout: Path) -> dict[str, Items]:
    """Return the sections `python` and `returns` of the snapshot."""
    manual = Manual(checkout)
    paths = manual.paths()
    return {
        "python": library.describe({*paths, *library.generated_modules()}),
        "returns": returns.Recorder(paths, manual.words).describe(),
    }


if __name__ == "__main__":
    json.dump(describe(Path(sys.argv[1])), sys.stdout)
