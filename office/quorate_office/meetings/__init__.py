"""The officers' tools for a general meeting, which the desk and the command line share.

A meeting has *terms* (its settings) and an agenda. A vote is a *draft* until it opens, and an
election of the same name from then on. Opening fixes its *entitled set*: the members who are
present, and those whose proxy a present person holds. A *holder* casts the absent member's ballot
with a *voting card*, which is a further entry on the roll. The cluster knows members and cards
only by their numbers.

| Task | Modules |
|---|---|
| Preparing | `changes`, `meeting_toml`, `file_import`, `agenda`, `weighting`, `settings_overview` |
| Inheriting | `roll_calls`, `copying`, `rehearsal` |
| Keys and codes | `meeting_key`, `codes` |
| Absent members | `absence`, `proxy_requests`, `request_overview`, `rewording` |
| The door | `members`, `door`, `door_lists`, `guests`, `walk_ins` |
| Chairing | `chairing`, `votes`, `secret`, `hands`, `guards`, `doubts` |
| The chair's page | `overview`, `chair_overview` |
| Changing a vote | `amendments`, `withdrawals`, `printed_papers` |
| Afterwards | `minutes`, `attendance`, `participants`, `audit` |

A change that the cluster refuses raises `refusals.MeetingRefused`. A step that the chair must
confirm raises `doubts.DoubtError`.
"""
