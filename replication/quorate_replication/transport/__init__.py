"""Connections between members, over mutual TLS.

Each member dials every peer and sends on that connection (`dialer`). It receives on the connections
that its peers dial (`listener`). `tcp` joins the two halves into the `Network` of `interface`.
`messages` defines what is sent, and `codec` its bytes.
"""
