"""Admission control: limits on connections, concurrent calls, message sizes and waiting times.

Each listener has its own limits, so officers never wait behind voters or anonymous clients.

A listener is one gRPC port: the voters' or the officers'. `services/server.py` gives each the
interceptor of `interceptor.py`, which is the place to start reading. `limits.py` has the numbers.
"""
