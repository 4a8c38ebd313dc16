"""The installed version, as `quorate --version` prints it."""

from importlib.metadata import version

VERSION_LINE = f"quorate {version('quorate')}"
