"""The installed version of Quorate.

Looking it up is slow. It has its own module so that the health check need not import it.
"""

from importlib.metadata import version

VERSION = version("quorate")
