"""Decides whether a store may be migrated, which locks the desks of older versions out for good.

Rule 1. Only a change, or the start of a desk, migrates. A reader gets a migrated copy in memory.
Rule 2. No store is migrated while the folder's cluster holds an upgrade. The hold is known from the
        cluster's folder, and from the nodes if they answer.
Rule 3. No store is migrated while another program has its file open. Every released desk keeps it
        open, and a reader of this version has an older file open only to copy it.
Rule 4. The first commit of this version to a shared office marks that as newer, which locks older
        desks out too. So rule 2 applies to that commit, and it is also refused while a desk of
        another folder runs the office's background jobs.
Rule 5. A hosted desk does not wait for other folders' desks. Its operator cannot stop those, and
        they are upgraded after the server.
Rule 6. The user can override all refusals: see `migration_choice`.
"""

import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from quorate_client import LocalError, Profile, QuorateError
from quorate_client.pool import POOL
from quorate_common.data_format import LATEST_FORMAT
from quorate_common.messages import Message
from quorate_common.migration_choice import OPTION, is_migration_forced
from quorate_common.upgrade_hold import holds_in_cluster_folder
from quorate_office.folder.cluster_choice import chosen_cluster
from quorate_office.store.replication import leases
from quorate_office.store.replication.connection import Connection, connection_of
from quorate_office.store.replication.errors import StoreVersionError
from quorate_office.store.replication.office_key import load_key
from quorate_office.store.schema import MIGRATIONS

STATUS_TIMEOUT_S = 4.0
RELEASE_DELAY_S = 2.5
"""The time within which the nodes' status shows that a hold was released."""
IN_USE_TIMEOUT_S = 2.0
"""A program that has the file open for this long is no reader that merely copies it."""
DESK_START_S = 1.5
"""A desk of 0.7 keeps the file open only from a second after its start."""
_POLL_S = 0.05
_LEASE_POLL_S = 0.5
_EXPIRY_DELAY_S = 3.0
_USUAL_CLUSTER_FOLDER = "cluster"
_OVERRIDE = f"{OPTION} migrates it all the same, but the desk then cannot go back to that version"


def check_file(path: Path, is_used_by_older: Callable[[], bool]) -> None:
    """Raise StoreVersionError unless a store's file may be migrated now (rules 2 and 3)."""
    if is_migration_forced():
        return
    check_hold(path.parent)
    _await_unused(path, is_used_by_older)
    time.sleep(DESK_START_S)
    _await_unused(path, is_used_by_older)


def _await_unused(path: Path, is_used_by_older: Callable[[], bool]) -> None:
    deadline = time.monotonic() + IN_USE_TIMEOUT_S
    while is_used_by_older():
        if time.monotonic() >= deadline:
            raise _older_desk(path.parent)
        time.sleep(_POLL_S)


def check_office(connection: Connection) -> None:
    """Raise StoreVersionError unless a shared office may be migrated now (rules 4 and 5)."""
    if is_migration_forced():
        return
    check_hold(connection.folder)
    if connection.is_hosted:
        return
    # A desk that was killed, or stopped together with the nodes, keeps its lease until it expires.
    deadline = time.monotonic() + leases.JOBS_S + _EXPIRY_DELAY_S
    while leases.is_held_elsewhere(connection, leases.JOBS):
        if time.monotonic() >= deadline:
            raise _older_desk(connection.folder)
        time.sleep(_LEASE_POLL_S)
        with suppress(QuorateError):  # the nodes may still be starting
            connection.note_leases(connection.read_head(STATUS_TIMEOUT_S))


def check_office_if_older(connection: Connection) -> None:
    """Like `check_office`, if the nodes say that the office has an older version."""
    key = load_key(connection.folder)
    try:
        page = connection.read_head(STATUS_TIMEOUT_S)
    except QuorateError:  # then no commit is possible, and a later one is checked again
        return
    connection.note_leases(page)
    head = key.open_head(page.head) if key else None
    if head is not None and head.schema < len(MIGRATIONS):
        check_office(connection)


def check_hold(folder: Path) -> None:
    """Raise StoreVersionError while a folder's cluster holds an upgrade (rule 2)."""
    if is_migration_forced() or not _is_held(folder):
        return
    folder = folder.absolute()
    problem = (
        f"this would migrate the store in {folder}, but the cluster holds an upgrade; use the "
        f"previous version of Quorate, or release the hold; {_OVERRIDE}"
    )
    raise StoreVersionError(Message(problem, code="store-held", folder=folder))


def _older_desk(folder: Path) -> StoreVersionError:
    folder = folder.absolute()
    problem = (
        f"this would migrate the store in {folder}, but a desk of an older version uses it; use "
        f"that version of Quorate, or stop that desk and upgrade it; {_OVERRIDE}"
    )
    return StoreVersionError(Message(problem, code="store-older-desk", folder=folder))


def _is_held(folder: Path) -> bool:
    """Return whether any cluster that a folder may belong to holds an upgrade (rule 2)."""
    cluster_folders, profiles = _find_clusters(folder)
    for cluster_folder in cluster_folders:
        holds = holds_in_cluster_folder(cluster_folder)
        if any(hold.max_format < LATEST_FORMAT for hold in holds):
            return True
    for profile in profiles:
        if _reports_hold(profile):
            time.sleep(RELEASE_DELAY_S)
            return _reports_hold(profile)
    return False


def _find_clusters(folder: Path) -> tuple[list[Path], list[Profile]]:
    """Return the folders and profiles of the desk's, the command's and the folder's own cluster."""
    cluster_folders = [folder / _USUAL_CLUSTER_FOLDER]
    if followed := connection_of(folder).followed:
        cluster_folders.append(followed)
    key = load_key(folder)
    if key and key.cluster:
        cluster_folders.append(folder / key.cluster)

    profiles = list[Profile]()
    for cluster_folder in cluster_folders:
        with suppress(LocalError):  # not every folder has a cluster beside it
            profiles.append(Profile.load(cluster_folder))
    load_chosen = chosen_cluster()
    with suppress(LocalError):  # the command may name none
        if load_chosen and (chosen := load_chosen()):
            profiles.append(chosen)
            if chosen.ca_file:
                cluster_folders.append(chosen.ca_file.parent)

    # Only officers are told of a hold.
    by_cluster = {profile.cluster_id: profile for profile in profiles if profile.has_officer_key()}
    return cluster_folders, list(by_cluster.values())


def _reports_hold(profile: Profile) -> bool:
    try:
        status = POOL.call(
            profile, lambda client: client.cluster_status(), timeout_s=STATUS_TIMEOUT_S
        )
    except QuorateError:  # a folder must stay usable without its cluster
        return False
    is_too_late = any(node.format >= LATEST_FORMAT for node in status.nodes)
    holds = [node.hold for node in status.nodes if node.HasField("hold")]
    return not is_too_late and any(hold.max_format < LATEST_FORMAT for hold in holds)
