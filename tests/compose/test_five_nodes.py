"""A cluster of five, from the file that `quorate compose --nodes 5` writes."""

from datetime import UTC, datetime, timedelta

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from compose.engine import docker, needs_engine
from quorate_client import Client, VoterKey
from quorate_proto.v1.ballot_pb2 import CastBallotOutcome

pytestmark = needs_engine

VICTIMS = ("n1", "n5")


def test_a_cluster_of_five_goes_on_without_two(new_project) -> None:
    key = Ed25519PrivateKey.generate()
    end_time = datetime.now(UTC) + timedelta(hours=1)
    with new_project(nodes=5) as project:
        project.start()
        docker("kill", *map(project.container, VICTIMS))
        with Client(project.profile) as client:
            ada = VoterKey("ada", key)
            client.register_voter("ada", group="staff", key=key.public_key())
            client.set_creator_groups(["staff"])
            client.create_election(
                "chair", groups=["staff"], choices=["Barbara"], end_time=end_time, by=ada
            )
            told = client.cast_ballot("chair", "Barbara", by=ada)
        assert told.outcome == CastBallotOutcome.CAST_BALLOT_OUTCOME_COUNTED
        docker("start", *map(project.container, VICTIMS))
        project.wait_ready()
        project.wait_same()
