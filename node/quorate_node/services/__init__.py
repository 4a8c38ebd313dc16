"""The gRPC services of a node: the course's and the native ones.

A handler checks the caller's role, converts the request, calls `application/` and converts the
answer. `server.py` builds the servers, and `common.py` has what the handlers share.

The names for health checks are here, with no imports, so that the health command starts quickly.
"""

LIVENESS = ""
"""The process is running."""

READINESS = "quorate.v1.BallotService"
"""The node should get ballots now."""
