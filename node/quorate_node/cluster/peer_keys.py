"""The other members' public receipt keys, kept on disk so that they outlast a restart.

A sealed election's definition lists each node's receipt key. This node's status of the cluster has
the stored key of a member that does not answer, so that a definition can still list that member.

Rule 1: a key is stored only as its own member reported it, over their authenticated connection. The
keys are not replicated, because a dishonest leader could then put a second key of its own in place
of a silent member's, and sign as a majority.
Rule 2: a key belongs to one membership in one cluster. A replaced member's key is not used again.
Rule 3: the file is only a cache. If it is lost or damaged, the next poll fills it again.
"""

import asyncio
import json
import logging
from contextlib import suppress
from pathlib import Path

from quorate_common.files.reading import read_bytes
from quorate_replication.cluster_config import ClusterMember
from quorate_replication.storage.disk import OsDisk, replace_file

log = logging.getLogger(__name__)

NAME = "peers.json"
KEY_BYTES = 32
MAX_FILE_BYTES = 1 << 20

_Keys = dict[str, tuple[int, bytes]]
"""Each member's `ClusterMember.since` and key, by name. `since` identifies the membership."""


class PeerKeys:
    """The keys that the members of a cluster have reported to this node, stored in `folder`."""

    def __init__(self, folder: Path, cluster_id: str) -> None:
        self._folder = folder
        self._cluster_id = cluster_id
        self._keys = self._load()
        self._saved = self._keys.copy()  # as they are in the file
        self._lock = asyncio.Lock()
        self._has_warned = False

    def get(self, member: ClusterMember) -> bytes:
        """Return a member's last reported key, or b""."""
        since, key = self._keys.get(member.name, (0, b""))
        return key if since == member.since else b""

    async def put(self, member: ClusterMember, key: bytes) -> None:
        """Store the key that a member reports. After a failed write, the next call tries again."""
        if len(key) == KEY_BYTES:  # a node that is starting has none yet
            self._keys[member.name] = member.since, key
        if self._keys != self._saved:
            # A cancellation would release the lock while the thread still writes.
            await asyncio.shield(self._save())

    async def _save(self) -> None:
        """Write the keys to the file. Of several failures in a row, only the first is logged."""
        async with self._lock:
            keys = self._keys.copy()
            if keys == self._saved:
                return
            members = {name: [since, key.hex()] for name, (since, key) in keys.items()}
            content = json.dumps({"cluster": self._cluster_id, "members": members}).encode()
            try:
                await asyncio.to_thread(replace_file, OsDisk(self._folder), NAME, content)
            except OSError as error:
                if not self._has_warned:
                    log.warning("cannot write %s: %s", self._folder / NAME, error)
                self._has_warned = True
            else:
                self._saved = keys
                self._has_warned = False

    def _load(self) -> _Keys:
        """Return the keys in the file, or none if it is missing, damaged or another cluster's."""
        with suppress(OSError, ValueError, LookupError, TypeError, AttributeError):
            stored = json.loads(read_bytes(self._folder / NAME, MAX_FILE_BYTES))
            if stored["cluster"] != self._cluster_id:
                return {}
            keys: _Keys = {}
            for name, (since, key_hex) in stored["members"].items():
                key = bytes.fromhex(key_hex)
                if len(key) == KEY_BYTES:
                    keys[name] = since, key
            return keys
        return {}
