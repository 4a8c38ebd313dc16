"""Electorates: the signed lists of voters of single elections and meetings.

An electorate is made from the roll, and has one *entry* for each voter. Its codes are either the
members' lasting ones, or election codes that are derived from a secret and work nowhere else.

`writing` makes an electorate, `announced` reads and changes one, and `secret` derives its codes.
`upkeep` makes all open electorates follow a change of a member. `export` writes their files.
`sets` joins the electorates of a set's parts.
"""
