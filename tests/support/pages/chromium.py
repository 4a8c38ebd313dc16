"""The Chromium that is installed, and how tests start it.

The headless shell has the same engine as the full browser, without windows, settings and error
pages. A new context costs it a third of the CPU time.
"""

import os
import shutil
from typing import Any

import pytest

from support.pages.https import CHROMIUM_ARGS

HEADLESS_SHELL = shutil.which("chromium-headless-shell")
FULL_BROWSER = shutil.which("chromium") or shutil.which("google-chrome")


def launch_options(program: str | None) -> dict[str, Any]:
    """Return Playwright's options for a browser. Skip the test if it is not installed."""
    if program is None:
        pytest.skip("needs a browser: Debian's package chromium")
    sandbox = [] if os.geteuid() else ["--no-sandbox"]  # root has none
    return {"executable_path": program, "args": [*sandbox, "--disable-gpu", *CHROMIUM_ARGS]}
