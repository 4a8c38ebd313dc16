"""The exercise's voter: log in, cast a vote, and wait for the result."""

import argparse
import time

from course import Cluster, load_or_register, log_in, report, run
from quorate_proto import voting_pb2 as voting

CAST_VOTE = {
    0: "successful vote",
    1: "invalid authentication token",
    2: "no election has this name, or it has ended",
    3: "the voter's group is not allowed in the election",
    4: "a previous vote has been cast",
    5: "another error, such as a choice that is not on the ballot",
}
GET_RESULT = {
    0: "the result is available",
    1: "no election has this name",
    2: "the election is still ongoing",
}
ONGOING = 2


def main() -> int:
    """Return 0 if this vote was counted."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", help="your name as a voter")
    parser.add_argument("election", help="the name of the election")
    parser.add_argument("choice", help="one of its choices")
    parser.add_argument("--group", default="students", help="of a new voter (default: students)")
    args = parser.parse_args()

    cluster = Cluster()
    key = load_or_register(cluster, args.name, args.group)
    token = log_in(cluster, args.name, key)
    vote = voting.Vote(election_name=args.election, choice_name=args.choice, token=token)
    status = cluster.call(lambda stub: stub.CastVote, vote)
    report("CastVote", status.code, CAST_VOTE)
    if status.code in (0, 2, 4):  # after the others, you may want to correct the vote in time
        show_result(cluster, voting.ElectionName(name=args.election))
    return 0 if status.code == 0 else 1


def show_result(cluster: Cluster, election: voting.ElectionName) -> None:
    """Wait for the end of an election, and print its counts."""
    result = cluster.call(lambda stub: stub.GetResult, election)
    if result.status == ONGOING:
        report("GetResult", result.status, GET_RESULT)
        print("Waiting for the end. Ctrl-C stops the wait, and your vote stays.", flush=True)
    while result.status == ONGOING:
        time.sleep(1)
        result = cluster.call(lambda stub: stub.GetResult, election)
    report("GetResult", result.status, GET_RESULT)
    for each in result.counts:
        print(f"  {each.choice_name}: {each.count}")


if __name__ == "__main__":
    run(main)
