"""Paper ballots, for the desk and the command line. docs/internals/paper.md has the design.

`printing` makes ballot papers and return slips. `marking` finds members and marks them, and
`notices` mails them. `typed` and `sheet` read what tellers enter, and `counting` sends it.
"""

from quorate_office.paper.poll import Poll

__all__ = ["Poll"]
