"""How near the state is to the limits that an organisation approaches over the years."""

from quorate_proto import store_limits
from quorate_replication.state import limits
from quorate_replication.state.audit_log import UNSIGNED_DIVISOR
from quorate_replication.state.store import StateStore


def used_percent(state: StateStore) -> dict[str, int]:
    """Return `NodeStatus.used_percent`. Of several limits with one name, the fullest counts."""
    electorates = list(state.electorates)
    entries = sum(len(electorate.roll) for electorate in electorates)
    entry_bytes = sum(electorate.log.size_bytes for electorate in electorates)
    used_and_most = {
        "store": [(state.office.size, store_limits.MAX_STORE_BYTES)],
        "electorates": [(entries, limits.MAX_ENTRIES), (entry_bytes, limits.MAX_ROLL_LOG_BYTES)],
        "audit_log": [  # changes of the member list stop first, when unsigned calls do
            (len(state.audit_log), limits.MAX_AUDIT_ROWS // UNSIGNED_DIVISOR),
            (state.audit_log.size_bytes, limits.MAX_AUDIT_LOG_BYTES // UNSIGNED_DIVISOR),
        ],
        "elections": [
            (state.quotas.elections, limits.MAX_ELECTIONS),
            (state.quotas.text_bytes, limits.MAX_TEXT_BYTES),
            (len(state.sets), limits.MAX_SETS),
            (len(state.meetings.by_name), limits.MAX_MEETINGS),
            (state.meetings.size_bytes, limits.MAX_MEETINGS_BYTES),
        ],
        "roll": [
            (len(state.roll), limits.MAX_ROLL_NAMES),
            (state.signed.log.size_bytes, limits.MAX_ROLL_LOG_BYTES),
        ],
    }
    return {
        name: min(max(100 * used // most for used, most in pairs), 100)
        for name, pairs in used_and_most.items()
    }
