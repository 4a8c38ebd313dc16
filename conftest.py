"""Refuses to start pytest, in one line, if a package that the tests need is missing.

pytest loads this before `tests/conftest.py`, whose imports would end in a traceback.
"""

import sys
from importlib.util import find_spec

PACKAGE_BY_MODULE = {
    "quorate_node": "quorate",
    "xdist": "pytest-xdist",
    "pytest_asyncio": "pytest-asyncio",
    "pytest_timeout": "pytest-timeout",
    "hypothesis": "hypothesis",
}

missing = [package for module, package in PACKAGE_BY_MODULE.items() if find_spec(module) is None]
if missing:
    sys.exit(f"error: the tests need {', '.join(missing)}; run `make venv`, then .venv/bin/pytest")
