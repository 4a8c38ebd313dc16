"""The CPU time of an officer's work in `whole_election.py`: import, announcement and mailings.

    PYTHONPATH=tests python -P benchmarks/beside.py 5f69ddb1 officers_work.py --members 10000

It runs the election of the checkout whose `tests` are on the path, and adds the sum to its table.
"""

import subprocess
import sys
from pathlib import Path

import support

STAGES = ("Import", "Announce", "Invite", "Remind", "Mail result")


def main() -> None:
    """Hold the election with this program's arguments."""
    checkout = Path(support.__path__[0]).parents[1]
    command = [sys.executable, str(checkout / "benchmarks" / "whole_election.py"), *sys.argv[1:]]
    ran = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    print(ran.stdout, end="")
    if ran.returncode:
        sys.exit(ran.returncode)
    cpu_s = dict[str, float]()
    for line in ran.stdout.splitlines():
        stage, *cells = (cell.strip() for cell in line.strip("|").split("|"))
        if stage in STAGES:
            cpu_s[stage] = float(cells[1])
    print(f"The officer's work, CPU: {sum(cpu_s[stage] for stage in STAGES):.1f} s")


if __name__ == "__main__":
    main()
