"""Paper ballots, for the desk and the command line. docs/internals/paper.md has the design.

An officer marks a member, who then votes on paper and no longer online. After online voting, two
tellers enter the papers, which must match the marks. A `Poll` is the election or vote in question.

`printing` makes ballot papers and return slips. `marking` finds members and marks them, and
`notices` mails them. `typed` and `sheet` read what tellers enter, and `counting` sends it.
`sheet_reader` reads a sheet without a poll, so `quorate count` uses it too.
`overviews` has the queries of the desk's pages.
"""

from quorate_office.paper.poll import Poll

__all__ = ["Poll"]
