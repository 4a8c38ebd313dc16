"""Members' shares, such as a flat's 85/1000 of a building.

The cluster knows only whole weights. A member list with shares therefore has a *unit*, the share
that the weight 1 stands for: in the unit 1/1000, that flat has the weight 85.

`notation` parses one written share, `reading` turns it into a weight, and `column` does so for an
import. `units` stores the list's unit and passes it on to elections and meetings.
"""
