"""The client's transport: how a request reaches the cluster, whichever nodes are down.

Start with the first two modules, which do the retries and the failover.

    call.py           `Call.run` sends one request to node after node, until one responds.
    retry_policy.py   Decides which node is next, how long to wait, and when to give up.
    streams.py        Failover for streaming calls.
    fan_out.py        Sends one request to all nodes at once.
    routes.py         The nodes' addresses, kept up to date from their responses.
    channels.py       One gRPC connection for each address.
    batching.py       Lets concurrent requests to one node share a stream.
    tls.py            Loads and checks certificates.
    diagnosis.py      Finds out why a connection failed.
    trace.py          Records which nodes a call went to.
"""
