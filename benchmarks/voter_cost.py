"""The three rows of `make bench PARTS=voters` that have a goal for voters with scripts.

PYTHONPATH=tests:benchmarks python -P benchmarks/voter_cost.py [--rounds 3]
"""

import argparse
import tempfile
from pathlib import Path

from beside_etcd import etcd, voters
from beside_etcd.load import Load
from beside_etcd.voters_report import voters_table


def main() -> None:
    """Print a table in Markdown."""
    parser = argparse.ArgumentParser(description="What a voter costs, in etcd writes.")
    parser.add_argument("--rounds", type=int, default=3)
    count = parser.parse_args().rounds
    with tempfile.TemporaryDirectory() as name:
        folder, has_etcd = Path(name), not etcd.why_not()
        found = voters.rounds(Load(folder), folder, count, has_etcd=has_etcd, kinds=voters.GOALS)
    print(voters_table(found))


if __name__ == "__main__":
    main()
