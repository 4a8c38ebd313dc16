"""The commands that clients propose, as they are on the wire.

There is one group, one set of choices and one key: who asks what, when and through whom is what
a run is about. Every bearer has the first version of its key.
"""

from collections.abc import Callable, Iterable

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_json

GROUP, CHOICES = "staff", ("yes", "no", "abstain")
Cast = Callable[[str, str, str, bytes], pb.Command]
"""Makes a ballot from the election's name, the voter, their choice and the request's id."""
KEY = bytes(32)


def set_members(names: Iterable[str]) -> pb.Command:
    """Return the command that says who the members are."""
    return pb.Command(set_members=pb.SetMembers(members=names))


def register(name: str, request_id: bytes) -> pb.Command:
    """Return the command that registers a voter, or gives her a new key."""
    command = pb.RegisterVoter(request_id=request_id, name=name, group=GROUP, public_key=KEY)
    return pb.Command(register_voter=command)


def create(creator: str, name: str, end_us: int, request_id: bytes) -> pb.Command:
    """Return the command that creates an election; `end_us` is wall-clock time."""
    command = pb.CreateElection(
        request_id=request_id,
        bearer=_bearer(creator),
        name=name,
        groups=[GROUP],
        choices=CHOICES,
        end_us=end_us,
    )
    return pb.Command(create_election=command)


def extend(creator: str, name: str, end_us: int, request_id: bytes) -> pb.Command:
    """Return the command that moves an election's end; `end_us` is wall-clock time."""
    command = pb.ExtendElection(
        request_id=request_id, bearer=_bearer(creator), name=name, end_us=end_us
    )
    return pb.Command(extend_election=command)


def withdraw(name: str, request_id: bytes) -> pb.Command:
    """Return the command that takes an election back."""
    command = pb.WithdrawElection(request_id=request_id, name=name, reason="a slip")
    return pb.Command(withdraw_election=command)


def cast(election: str, voter: str, choice: str, request_id: bytes) -> pb.Command:
    """Return the command that casts a ballot."""
    command = pb.CastBallot(
        request_id=request_id,
        bearer=_bearer(voter),
        election_name=election,
        choice=choice,
    )
    return pb.Command(cast_ballot=command)


def vote(election: str, voter: str, choice: str, request_id: bytes) -> pb.Command:
    """Return the command that answers two questions, the second by a ranking."""
    number = CHOICES.index(choice)
    command = pb.CastBallot(
        request_id=request_id,
        bearer=_bearer(voter),
        election_name=election,
        vote=b"[[%d],[[%d]]]" % (number, number),
    )
    return pb.Command(cast_ballot=command)


def spelling_of(choice: str) -> str:
    """Return what a voter writes in who prefers this choice."""
    return f"{choice}!"


def answers_by_bylaws(choice: str) -> list[list[object]]:
    """Return the answers that give a choice the only yes and two votes, and write it in."""
    number = CHOICES.index(choice)
    grades = [2 if other == choice else 0 for other in CHOICES]
    votes = [0] * len(CHOICES)
    votes[number] = 2
    votes[number - 1] = 1
    spelling = spelling_of(choice)
    return [grades, votes, [spelling], [[spelling, 2]]]


def vote_by_bylaws(election: str, voter: str, choice: str, request_id: bytes) -> pb.Command:
    """Return the command that casts `answers_by_bylaws`."""
    command = pb.CastBallot(
        request_id=request_id,
        bearer=_bearer(voter),
        election_name=election,
        vote=to_json(answers_by_bylaws(choice)),
    )
    return pb.Command(cast_ballot=command)


def _bearer(name: str) -> pb.Bearer:
    return pb.Bearer(voter_name=name, key_version=1)
