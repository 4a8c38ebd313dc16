"""The exercise's vote creator: log in, create an election, and with --wait print its result."""

import argparse
import time

from google.protobuf.timestamp_pb2 import Timestamp

from course import Cluster, load_or_register, log_in, report, run, show_result
from quorate_proto import voting_pb2 as voting

CREATE_ELECTION = {
    0: "election created successfully",
    1: "invalid authentication token",
    2: "missing groups or choices",
    3: "another error, such as an election name that is taken",
}


def main() -> int:
    """Return 0 if the election was created."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", help="your name as a voter")
    parser.add_argument("election", help="the name of the new election")
    parser.add_argument("choices", nargs="*", help="the choices on the ballot")
    parser.add_argument("--group", default="students", help="who may vote (default: students)")
    parser.add_argument("--seconds", type=int, default=60, help="time to vote (default: 60)")
    parser.add_argument("--wait", action="store_true", help="print the result, as in the exercise")
    args = parser.parse_args()

    cluster = Cluster()
    key = load_or_register(cluster, args.name, args.group)
    token = log_in(cluster, args.name, key)
    election = voting.Election(
        name=args.election,
        groups=[args.group],
        choices=args.choices,
        end_date=Timestamp(seconds=int(time.time()) + args.seconds),
        token=token,
    )
    status = cluster.call(lambda stub: stub.CreateElection, election)
    report("CreateElection", status.code, CREATE_ELECTION)
    if status.code != 0:
        return 1
    end = time.localtime(election.end_date.seconds)
    print(f"Voting ends at {time.strftime('%X', end)}.", flush=True)
    if args.wait:
        show_result(cluster, voting.ElectionName(name=args.election), "the election")
    return 0


if __name__ == "__main__":
    run(main)
