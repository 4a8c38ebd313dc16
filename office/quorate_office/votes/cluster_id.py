"""The id by which the officers' store notices that the cluster was restored."""

from quorate_client import Client

_AFTER_ALL_RECORDS = 2**63
"""No revision of the cluster's store is higher, so a read from here returns only the header."""


def cluster_id(client: Client) -> str:
    """Return the cluster's id, which changes with a restore."""
    return client.read_records(_AFTER_ALL_RECORDS).cluster_id
