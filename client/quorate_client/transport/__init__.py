"""The client's transport: how a request reaches the cluster, whichever nodes are down.

Start with the first two modules, which do the retries and the failover.

    call.py           `Call.run` sends one request to node after node, until one responds.
    retry_policy.py   Decides which node is next, how long to wait, and when to give up.
    streams.py        Carries out the same policy for streaming calls.
    probes.py         Finds out in the background when a failed node is back.
    fan_out.py        Sends one request to all nodes at once.
    routes.py         The nodes' addresses, kept up to date from their responses.
    channels.py       One gRPC connection for each address.
    batching.py       Lets concurrent requests to one node share a stream.
    tls.py            Loads and checks certificates.
    diagnosis.py      Finds out why a connection failed.
    trace.py          Records which nodes a call went to.

These words are used throughout:

- An *endpoint* is a node's address, as HOST:PORT. The *profile* (`cluster.toml`) lists them.
- An *attempt* is one request to one endpoint. A *round* makes an attempt at every endpoint.
- To *hedge* is to start an attempt at another endpoint while the first is still silent.
- A failure is *definite* if the request was certainly not applied, and otherwise *indefinite*.
  Callers get NotDone for the first and Unknown for the second.
- A *rejection* is an error that every node would give, so that no other node is tried.
"""
