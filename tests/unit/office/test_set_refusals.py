"""The refusals that keep a set's parts in step. The cluster is a stand-in."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from quorate_client import ElectionSet
from quorate_office import election_sets
from quorate_office.refusal import Refused
from quorate_proto.v1.election_pb2 import Election
from quorate_record.election_sets import Part, SetTerms

COMMON = Part("congress (all)", b"a" * 16, bytes(32))
NORTH = Part("congress (north)", b"n" * 16, bytes(32))
CONGRESS = ElectionSet("congress", SetTerms(b"s" * 16, "Congress", (COMMON, NORTH)), parts=())


def test_step_for_the_whole_set_is_refused_for_one_part():
    client = Mock()
    client.get_election.return_value = Election(name=NORTH.name, part_of="congress")
    client.find_set.return_value = CONGRESS
    with pytest.raises(Refused, match="this is a part of congress"):
        election_sets.find_undivided(client, NORTH.name)


def test_set_is_refused_while_a_part_is_not_announced():
    election_sets.require_announced(CONGRESS)
    with pytest.raises(Refused, match="1 of its 2 ballots are missing"):
        election_sets.require_announced(replace(CONGRESS, unannounced=(NORTH.name,)))
