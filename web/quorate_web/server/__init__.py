"""The server code that the voting site and the desk share.

It has connections, middleware, the client of the cluster, rendering and translations.
"""
