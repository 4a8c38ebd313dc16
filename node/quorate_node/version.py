"""The installed version. It is a separate module because the lookup is slow for health checks."""

from importlib.metadata import version

VERSION = version("quorate")
