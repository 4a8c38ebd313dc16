"""Lets `python -m quorate_cli` run `quorate`, even if the script is not on the PATH."""

import sys

from quorate_cli.main import main

if __name__ == "__main__":
    sys.exit(main())
