"""A member's persistent state: the write-ahead log, the snapshot and its identity.

| File in the data folder | Holds | Modules |
|---|---|---|
| `journal-*` | Raft's log, term and vote | `wal`, `wal_format`, `wal_recovery` |
| `snapshot` | The state as of one entry | `snapshots` |
| `member.json` | Whose disk this is, and the peers that it has met | `identity`, `data_dir` |

All of them reach their files through `disk`. `check` inspects a folder for `quorate-node check`.
"""
