"""How long a trustee's machine takes to open a layer, without the audit before it.

PYTHONPATH=tests .venv/bin/python benchmarks/opening.py [--ballots 100000]
"""

import argparse
import os
import time

from quorate_proto.signing import merkle
from quorate_record.crypto import hpke
from quorate_record.crypto.onion import LayerInput, open_layer
from support.trust.stages import DEFINITION_READ, desk_of


def main() -> None:
    """Seal random ballots for the first trustee of a small election, and open them."""
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("--ballots", type=int, default=100_000)
    asked = arguments.parse_args()
    given = [_ballot() for _ in range(asked.ballots)]
    worked = time.process_time()
    opened = open_layer(DEFINITION_READ, 1, 1, desk_of(1).keys.opening, given)
    merkle.root(each.box for each in given)
    merkle.root(opened.entries)
    print(f"{len(opened.entries):,} ballots: {time.process_time() - worked:.1f} s of one core")


def _ballot() -> LayerInput:
    d, key = DEFINITION_READ, os.urandom(32)
    info, inner = hpke.ballot_info(d.e, 1, 1, key), os.urandom(d.entry_bytes(1))
    return LayerInput(hpke.seal(d.trustees[0].opening_key, info, inner, os.urandom(32)), key)


if __name__ == "__main__":
    main()
