"""A node: one server process of the cluster.

A call passes the limits in `admission`, is authenticated by `auth`, translated from gRPC by
`services`, and carried out by `application` on the replicated state. `cluster`, `counting`,
`sealed` and `monitoring` run in the background. `process` wires them together and is the place to
start reading.

This package imports common, proto, counting, record and replication, but never the client.
"""

import os

# gRPC core logs every failed handshake to standard error, bypassing our rate limit. It reads
# this variable once, on import, so it is set before anything imports grpc. Set it in the
# environment to debug gRPC.
os.environ.setdefault("GRPC_VERBOSITY", "NONE")
