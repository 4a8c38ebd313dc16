"""The officers' tools for a meeting, which the desk and the command line share.

`attendance` finds members, and says who is there and who holds whose proxy. `votes` drafts, opens
and closes votes, and `secret` holds the key of the secret ones. `minutes` collects what happened.
`weighting` says how votes count, and `guards` which steps are mistakes.
A change that the cluster refuses raises `refusals.MeetingRefused`.
"""
