"""`python -m quorate_cli`: the `quorate` command of this Python, wherever its script lies."""

import sys

from quorate_cli.main import main

if __name__ == "__main__":
    sys.exit(main())
