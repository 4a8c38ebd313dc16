"""A new cluster from a backup: the same roll, elections and results, and nothing else of the old.

It has another id, another CA and another secret. So the two can't be taken for one another: no node
of the one talks to the other's, and no voter's signature or token for the one is good at the other.
"""

import tempfile
from dataclasses import dataclass
from pathlib import Path

from quorate_client.errors import LocalError
from quorate_client.files.backup_file import Backup, read_backup
from quorate_client.profile import Profile
from quorate_client.sync import Client
from quorate_operations.provision import Beginning, NewCluster, Plan, provision
from quorate_operations.provision.folder import check_target
from quorate_operations.recovery.contents import Contents, Newer, compare, look_into


@dataclass(frozen=True, slots=True)
class Restored:
    """The new cluster, and what it begins with."""

    cluster: NewCluster
    backup: Backup
    contents: Contents


def restore(file: Path, directory: Path, plan: Plan) -> Restored:
    """Make the cluster of `plan` in `directory` from a backup.

    Raises LocalError if the backup is damaged or newer than this program, or the folder can't be
    used; then nothing was made.
    """
    check_target(directory.absolute())  # before the work of reading it all
    backup = read_backup(file)
    contents = look_into(backup)
    header = backup.header
    beginning = Beginning(
        index=header.index,
        term=header.term,
        sha256=backup.sha256,
        state=b"".join(backup.state()),
        files=tuple(backup.files()),
        authorities=header.authorities,
    )
    return Restored(provision(directory, plan, beginning), backup, contents)


def newer_than(backup: Backup, contents: Contents, profile: Profile) -> Newer:
    """Ask the old cluster what it has that a backup lacks.

    Raises LocalError if it is another cluster, and what `Client.backup` raises.
    """
    its_own = backup.header.cluster_id
    if profile.cluster_id and its_own not in (profile.cluster_id, *profile.former_ids):
        raise LocalError(
            f"{backup.path} is a backup of another cluster ({its_own}) than the one to compare it"
            f" with ({profile.cluster_id})"
        )
    with tempfile.TemporaryDirectory() as scratch, Client(profile) as client:
        now = client.backup(Path(scratch) / "now.backup")
        running = now.header.cluster_id  # another one if the endpoints were given by hand
        if its_own not in (running, *profile.former_ids):
            raise LocalError(f"{backup.path} is a backup of another cluster than the one that runs")
        return compare(contents, look_into(now))
