"""The exercise's voter: log in and cast a vote. Without --no-wait, also wait for the result."""

import argparse

from course import Cluster, load_or_register, log_in, report, run, show_result
from quorate_proto import voting_pb2 as voting

CAST_VOTE = {
    0: "successful vote",
    1: "invalid authentication token",
    2: "no election has this name, or it has ended",
    3: "the voter's group is not allowed in the election",
    4: "a previous vote has been cast",
    5: "another error, such as a choice that is not on the ballot",
}
# After any other code, the voter may want to correct the vote before the election ends.
CODES_WITH_A_RESULT = (0, 2, 4)


def main() -> int:
    """Return 0 if this vote was counted."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", help="your name as a voter")
    parser.add_argument("election", help="the name of the election")
    parser.add_argument("choice", help="one of its choices")
    parser.add_argument("--group", default="students", help="of a new voter (default: students)")
    parser.add_argument("--no-wait", action="store_true", help="only vote, as in the exercise")
    args = parser.parse_args()

    cluster = Cluster()
    key = load_or_register(cluster, args.name, args.group)
    token = log_in(cluster, args.name, key)
    vote = voting.Vote(election_name=args.election, choice_name=args.choice, token=token)
    status = cluster.call(lambda stub: stub.CastVote, vote)
    report("CastVote", status.code, CAST_VOTE)
    if not args.no_wait and status.code in CODES_WITH_A_RESULT:
        show_result(cluster, voting.ElectionName(name=args.election), "your vote")
    return 0 if status.code == 0 else 1


if __name__ == "__main__":
    run(main)
