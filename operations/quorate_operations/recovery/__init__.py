"""After a disaster: a new cluster from a backup, or from what is left of the old one's disks.

Both end in the same: new data folders that begin with a state (`provision.layout.Beginning`), under
a new cluster id, so that no node of the old cluster is a member of the new one.
"""

from quorate_operations.recovery.anew import Recovered, begin_anew
from quorate_operations.recovery.contents import Contents, ElectionInside, Newer, compare, look_into
from quorate_operations.recovery.disks import Disk
from quorate_operations.recovery.found import Survey
from quorate_operations.recovery.restoring import Restored, newer_than, restore
from quorate_operations.recovery.survey import survey

__all__ = [
    "Contents",
    "Disk",
    "ElectionInside",
    "Newer",
    "Recovered",
    "Restored",
    "Survey",
    "begin_anew",
    "compare",
    "look_into",
    "newer_than",
    "restore",
    "survey",
]
