"""Checks of an installation, named for when they run.

- `continuous` runs in the background of every desk, and mails alerts.
- `before_opening` runs when an officer is about to open a vote.
- `on_demand` runs when somebody asks, at the desk or through `quorate doctor`.

The other modules each know one subject, such as the voting site or the certificates. These checks
share them with `quorate doctor` and `quorate status`.
"""
