"""The registrar's work on members, where it spans the roll, sign-in and the current elections.

`changes` adds, edits and removes a member. `overview` has the queries for the desk's member pages.
"""
