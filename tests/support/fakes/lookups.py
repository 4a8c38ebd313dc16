"""Lets a mocked client answer the lookup of a name."""

from quorate_client import ElectionDetails, NotFound


def hold(client, *elections, definition=None):
    """Make the client's cluster have these elections, and no other."""
    by_name = {election.name: election for election in elections}

    def get_election(name, **_):
        if name not in by_name:
            raise NotFound("no such election")
        return by_name[name]

    def get_election_details(name, **_):
        return ElectionDetails(get_election(name), definition, None)

    client.get_election.side_effect = get_election
    client.get_election_details.side_effect = get_election_details
    client.find_set.return_value = None
    return client
