"""The limits of `quorate.v1.StoreService`, in which desks keep their encrypted data on the nodes.

They are here because both desks and nodes need them.
"""

RECORD_ID_BYTES = 16
REQUEST_ID_BYTES = 16
HOLDER_BYTES = 16

MAX_STORE_BYTES = 256 << 20
MAX_RECORD_BYTES = 2 << 20
MAX_PART_BYTES = 240 << 10
"""The size of an uploaded part, or of a commit's `changes`. Each must fit into one log entry."""
MAX_PARTS = 1000
MAX_COMMIT_RECORDS = 500_000
"""Limited because a node applies a commit in one step, and does nothing else meanwhile."""
MAX_HEAD_BYTES = 1024
MAX_RECOVERY_KEY_BYTES = 4 << 10
MAX_PUBLIC_RECORD_BYTES = 300 << 10

MAX_LEASES = 64
MAX_LEASE_NAME_BYTES = 64
MAX_LEASE_MS = 60_000
