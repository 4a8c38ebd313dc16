"""`python -m quorate_cli`: the `quorate` command of this Python, wherever its script lies."""

import sys

from quorate_cli.main import main

sys.exit(main())
