"""Absent members' voting instructions, and when a rewording makes them lapse.

`meetings.proxy_requests` stores them. They are read here, since mail needs them too.
"""
