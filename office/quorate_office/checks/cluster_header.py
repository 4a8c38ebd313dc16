"""The header that a voting site sends and `voting_site` checks.

It has a module of its own, since importing `voting_site` would make the site load all mail code.
"""

CLUSTER_HEADER = "Quorate-Cluster"
"""The header in which a site names its cluster: the id that the roll has, in hex."""
