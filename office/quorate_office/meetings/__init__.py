"""The officers' tools for a meeting, which the desk and the command line share.

`chairing` begins and ends one. `members` finds members, and `door` checks them in and records their
proxies. `agenda` drafts votes, `votes` opens and closes them, and `secret` counts the secret ones.
`codes` keeps a meeting's own list of members, and replaces their codes.
`minutes` collects what happened, with the `attendance`.
`weighting` says how votes count, and `guards` which steps are mistakes.
A change that the cluster refuses raises `refusals.MeetingRefused`.
"""
