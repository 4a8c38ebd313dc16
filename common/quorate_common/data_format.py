"""The versions of the replicated data: log entries, batches and snapshots.

Add a format for every new kind of command or stored field, and for every rule that changes an
outcome. An older node must stop at such a batch; it must not call it malformed or decide otherwise.
A batch of an older format keeps the rules that it was first applied under.

Older data is read, but no request is served below `MIN_FORMAT`. A cluster switches to a newer
format only when every member supports it (`raft.membership`).
"""

import enum


class DataFormat(enum.IntEnum):
    """The formats, oldest first."""

    V1 = 1
    V2 = 2
    """Quotas, withdrawals, creator groups, several late requests per voter, and start counts.

    Assumed for a log without a configuration entry.
    """
    V3 = 3
    """Cluster configurations in the log. Their voters determine the cluster clock."""
    V4 = 4
    """Officers' signed actions and elections, the audit log, the signed roll, and weights."""
    V5 = 5
    """Each election's electorate, decision rules, withdrawals of candidates, and casting votes.

    Also voters' display names, the lookup keys of their codes, the relay of trustees' files,
    general meetings, erasure, deletion and retention, and officers' names in the audit log.
    """
    V6 = 6
    """Sealed definitions of version 4, and the withheld totals of a deleted election.

    Also the officers' replicated store, signed electorates, and elections for members only.
    Also disputes, the chains of the audit log, and meetings' rules of weighting. No vote opens with
    the attendance from before a proxy was revoked.
    """
    V7 = 7
    """An annulled show of hands can be entered again after the end of its meeting.

    Also the totals of paper marks that a deletion keeps, and no casting vote beside uncounted ones.
    An agenda can have items without a vote.
    """
    V8 = 8
    """An officer can set the cluster clock back. Cumulative votes, limited yes votes, write-ins."""
    V9 = 9
    """Write-ins for cumulative votes or without a candidate, and sealed definitions of version 6.

    Named voters, roll calls outside meetings, and closing when all have voted.
    Its snapshots have version 9.
    """
    V10 = 10
    """The format of version 0.8. Its snapshots have version 10.

    An election that ends before a restore is dealt with is held, until it is reopened or published.
    A meeting's chair counts rare weights unless the vote's draft has `withhold_rare_weights`.
    Members get hashes in place of rare votes, and a hosted desk keeps its keys' passphrases.
    An election that is annulled keeps its published result.
    The audit log has the changes of committees, and the committee of each decision.
    Meetings and elections have documents.
    """


LATEST_FORMAT = int(max(DataFormat))
"""The newest format that this version reads and writes."""
MIN_FORMAT = int(DataFormat.V9)
"""The oldest format that this version serves requests in. Every peer must read it."""
UPGRADE_FROM_BEFORE_0_7 = (
    "to upgrade from a release before 0.7, stop all nodes, and start the new version"
)
NEEDS_FORMAT_10 = (
    "this needs data format 10, which the cluster enables once every node runs version 0.8 or "
    "newer and none holds the upgrade; finish the upgrade and try again"
)
