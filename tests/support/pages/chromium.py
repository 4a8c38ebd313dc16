"""The Chromium that is installed, and how tests start it.

The headless shell has the same engine as the full browser, without windows, settings and error
pages. A new context costs it a third of the CPU time.
"""

import os
import shutil
from pathlib import Path
from typing import Any

import pytest

from support.pages.https import CHROMIUM_ARGS

HEADLESS_SHELL = shutil.which("chromium-headless-shell")
FULL_BROWSER = shutil.which("chromium") or shutil.which("google-chrome")
_LAUNCHER = Path(__file__).with_name("launcher.py")
_FRUGAL = (
    "--disable-gpu",
    "--disable-software-rasterizer",
    "--in-process-gpu",
    "--ignore-certificate-errors",  # the context's option alone takes a second handshake
    # Each window of the full browser would load two pages for its address bar.
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess",
)


def launch_options(program: str | None) -> dict[str, Any]:
    """Return Playwright's options for a browser. Skip the test if it is not installed."""
    if program is None:
        pytest.skip("needs a browser: Debian's package chromium")
    sandbox = ["--no-sandbox"] if os.geteuid() == 0 else []  # Chromium's sandbox refuses root
    return {
        "executable_path": _LAUNCHER,
        "env": os.environ | {"TEST_BROWSER": program},
        "args": [*sandbox, *_FRUGAL, *CHROMIUM_ARGS],
    }
