"""The clusters that a run creates for itself, and the means to break them.

`base.Cluster` is the interface. `processes` implements it on this machine, with relays, disks and
clocks that can fail. `compose` implements it with containers.
"""
