"""Show every status code of the exercise with its cause. Each call goes to the next node."""

import secrets
import time

import grpc
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from google.protobuf.timestamp_pb2 import Timestamp

from course import Cluster, log_in, run
from quorate_proto import voting_pb2 as voting

OPEN_S = 10
GROUP = "students"
CHOICES = ["soup", "pizza"]
FORGED_TOKEN = voting.AuthToken(value=b"forged")


class Tour:
    """Makes the exercise's calls, and compares each code with the one that the exercise demands."""

    def __init__(self) -> None:
        self.cluster = Cluster()
        self.wrong_answers = 0

    def expect(self, call: str, code: int | str, expected: int | str, cause: str) -> None:
        """Print an answer with its cause, and move on to the next node."""
        verdict = ""
        if code != expected:
            verdict = f"  WRONG: expected {expected}"
            self.wrong_answers += 1
        print(f"{self.cluster.address}  {call + ':':<16} {code}  {cause}{verdict}", flush=True)
        self.cluster.next_node()

    def register(self, voter: voting.Voter, expected: int, cause: str) -> None:
        """Call RegisterVoter."""
        status = self.cluster.call(lambda stub: stub.RegisterVoter, voter)
        self.expect("RegisterVoter", status.code, expected, cause)

    def unregister(self, name: str, expected: int, cause: str) -> None:
        """Call UnregisterVoter."""
        status = self.cluster.call(lambda stub: stub.UnregisterVoter, voting.VoterName(name=name))
        self.expect("UnregisterVoter", status.code, expected, cause)

    def create(self, election: voting.Election, expected: int, cause: str) -> None:
        """Call CreateElection."""
        status = self.cluster.call(lambda stub: stub.CreateElection, election)
        self.expect("CreateElection", status.code, expected, cause)

    def cast(self, vote: voting.Vote, expected: int, cause: str) -> None:
        """Call CastVote."""
        status = self.cluster.call(lambda stub: stub.CastVote, vote)
        self.expect("CastVote", status.code, expected, cause)

    def get_result(self, election: str, expected: int, cause: str) -> None:
        """Call GetResult, and print any counts."""
        result = self.cluster.call(lambda stub: stub.GetResult, voting.ElectionName(name=election))
        self.expect("GetResult", result.status, expected, cause)
        for count in result.counts:
            print(f"  {count.choice_name}: {count.count}")


def show_registration(tour: Tour, name: str, group: str) -> voting.AuthToken:
    """Register a new voter, and return their token."""
    key = Ed25519PrivateKey.generate()
    voter = voting.Voter(name=name, group=group, public_key=key.public_key().public_bytes_raw())
    tour.register(voter, 0, f"{name} is new, in the group {group}")
    return log_in(tour.cluster, name, key)


def show_roll_errors(tour: Tour, name: str) -> None:
    """Show the other answers of RegisterVoter, UnregisterVoter and Auth, for a registered voter."""
    new_key = Ed25519PrivateKey.generate().public_key().public_bytes_raw()
    tour.register(
        voting.Voter(name=name, group=GROUP, public_key=new_key),
        1,
        "the name exists, and now has the new key",
    )
    tour.register(
        voting.Voter(name=name, group=GROUP, public_key=b"short"), 2, "the key is not 32 bytes long"
    )

    answer = "OK"
    try:
        log_in(tour.cluster, name, Ed25519PrivateKey.generate())
    except grpc.RpcError as error:
        answer = error.code().name
    tour.expect("Auth", answer, "UNAUTHENTICATED", "another key signed the challenge")

    tour.unregister(name, 0, f"{name} leaves the roll")
    tour.unregister(name, 1, "nobody has this name")
    print("UnregisterVoter's code 2, an undefined error, has no cause in Quorate.")


def show_creation(tour: Tour, name: str, token: voting.AuthToken) -> None:
    """Show the answers of CreateElection. The election is open afterwards."""

    def election(token: voting.AuthToken, choices: list[str]) -> voting.Election:
        end = Timestamp(seconds=int(time.time()) + OPEN_S)
        return voting.Election(
            name=name, groups=[GROUP], choices=choices, end_date=end, token=token
        )

    tour.create(election(FORGED_TOKEN, CHOICES), 1, "the token is forged")
    tour.create(election(token, []), 2, "there are no choices")
    tour.create(election(token, CHOICES), 0, f"{name} is open for {OPEN_S} seconds")
    tour.create(election(token, CHOICES), 3, "the name is taken")


def show_voting(
    tour: Tour, election: str, student: voting.AuthToken, guest: voting.AuthToken
) -> None:
    """Show the answers of CastVote and GetResult, before and after the election's end."""

    def vote(choice: str, token: voting.AuthToken, name: str = election) -> voting.Vote:
        return voting.Vote(election_name=name, choice_name=choice, token=token)

    tour.cast(vote("soup", FORGED_TOKEN), 1, "the token is forged")
    tour.cast(vote("soup", student, f"not {election}"), 2, "no election has this name")
    tour.cast(vote("soup", guest), 3, f"only {GROUP} may vote")
    tour.cast(vote("salad", student), 5, "salad is not on the ballot")
    tour.cast(vote("pizza", student), 0, "a student votes for pizza")
    tour.cast(vote("soup", student), 4, "the same student votes again")
    tour.get_result(f"not {election}", 1, "no election has this name")
    tour.get_result(election, 2, "the election is still ongoing")

    print("Waiting for the end.", flush=True)
    tour.cluster.wait_for_result(voting.ElectionName(name=election))
    tour.cast(vote("soup", student), 2, "the election has ended")
    tour.get_result(election, 0, "the result is available")


def main() -> int:
    """Return 0 if every answer was the one that the exercise demands."""
    tour = Tour()
    suffix = secrets.token_hex(2)  # names stay taken, so each run needs new ones
    election = f"Lunch-{suffix}"

    student = show_registration(tour, f"alice-{suffix}", GROUP)
    guest = show_registration(tour, f"bob-{suffix}", "guests")
    show_creation(tour, election, student)
    show_voting(tour, election, student, guest)
    show_roll_errors(tour, f"bob-{suffix}")
    return 1 if tour.wrong_answers else 0


if __name__ == "__main__":
    run(main)
