"""Admission control: limits on connections, concurrent calls, message sizes and waiting times.

Each listener has its own limits, so officers never wait behind voters or anonymous clients.
"""
