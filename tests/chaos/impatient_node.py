"""The real node, but it counts a sealed election without a silent node after seconds, not a minute.

python -m chaos.impatient_node --config node.toml
"""

import sys
from unittest import mock

from quorate_node.__main__ import main
from quorate_node.sealed import attestation

COMPARE_TIMEOUT_S = 3.0

if __name__ == "__main__":
    with mock.patch.object(attestation, "COMPARE_TIMEOUT_S", COMPARE_TIMEOUT_S):
        sys.exit(main())
