"""Shares an officer's folder with other desks, through the cluster. Everything raises LocalError.

The *office* is the data that all desks share. A desk *joins* it with a *handover* file, which has
the office key. `store.replication` does the work; this module has the officers' steps.

Rule 1. A folder is shared if it has `office.key`. Its store then follows the cluster's by itself,
        so an interrupted `share` or `join` is finished by the next command.
Rule 2. The cluster keeps the key encrypted to `backup.pub`, from the officer's folder or the
        cluster's. So a node's backup and `backup.key` restore the office.
Rule 3. Files that people edit are taken up by `catch_up`, which a desk calls all the time.
"""

import dataclasses
import io
import logging
import socket
import time
from collections import Counter
from collections.abc import Generator, Sequence
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from ipaddress import ip_address
from pathlib import Path
from threading import Event, Thread
from typing import NamedTuple

from quorate_client import Client, LocalError, Profile, QuorateError
from quorate_client.errors import local_error
from quorate_client.files.io import read_file, write_file, writing
from quorate_common import age
from quorate_common.address import is_ipv6, is_local_url, parse_address
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_common.logs import once_a_minute
from quorate_office.folder.cluster_choice import KEY_FILE, using_cluster
from quorate_office.organisation.settings import Organisation, change_settings
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CODES_FILE, CodeList
from quorate_office.roll.stored_codes import StoredCodes
from quorate_office.store.database import READ_TIMEOUT_S, STORE_FILE, Store
from quorate_office.store.documents import take_up_files
from quorate_office.store.locks import is_leased_elsewhere, is_shared, lease, retrying
from quorate_office.store.replication import errors, rows
from quorate_office.store.replication.connection import State, connection_of
from quorate_office.store.replication.errors import (
    LeaseLostError,
    StoreConflictError,
    StoreOutcomeUnknownError,
    StoreUnavailableError,
    StoreVersionError,
)
from quorate_office.store.replication.leases import Lease
from quorate_office.store.replication.office_key import (
    MAX_KEY_FILE_BYTES,
    Head,
    OfficeKey,
    load_key,
    parse_key,
)
from quorate_office.store.replication.replica import Amendment, no_office
from quorate_office.store.schema import MIGRATIONS, RESCUED, TABLES
from quorate_office.store.schema.documents import SETTINGS_FILE
from quorate_office.store.schema.members import CODES
from quorate_proto.v1.store_pb2 import ReadRecordsResponse

__all__ = [
    "KEY_FILE",
    "MAX_KEY_FILE_BYTES",
    "Lease",
    "LeaseLostError",
    "State",
    "Status",
    "StoreConflictError",
    "StoreOutcomeUnknownError",
    "StoreUnavailableError",
    "StoreVersionError",
    "catch_up",
    "choose_copy",
    "count_erasures",
    "derive_secret",
    "following",
    "handover",
    "is_leased_elsewhere",
    "is_shared",
    "join",
    "lease",
    "mark_for_sharing",
    "mark_if_new",
    "migrate_for_desk",
    "nodes_are_elsewhere",
    "put_into_service",
    "recover_handover",
    "refresh",
    "retrying",
    "share",
    "share_for_kept_key",
    "share_if_new",
    "status",
    "unshared_lists",
    "using_cluster",
]

RECIPIENT_FILE = "backup.pub"
POLL_S = 0.5
FILES_EVERY_S = 2.0
_ACCOUNTS_FILE = "officers.json"
_TO_SHARE = ".share-when-possible"
"""A marker file in a folder, until the cluster answers and the folder is shared."""
_STUCK = {State.DIVERGED, State.FOREIGN, State.REFUSED}
"""The states that only an officer can end."""

log = logging.getLogger(__name__)


class Status(NamedTuple):
    """The relation of a folder's store to its cluster's.

    Attributes:
        state: the state as of the last call to the cluster.
        is_recoverable: the cluster has the office key, encrypted to a `backup.pub`.
        own_changed: for a copy that has diverged, when it last changed.
        cluster_changed: when the cluster's store last changed.
    """

    state: State
    is_recoverable: bool = False
    own_changed: datetime | None = None
    cluster_changed: datetime | None = None


def status(folder: Path) -> Status:
    """Return the status that this process has last seen. It does not ask the cluster."""
    if not is_shared(folder):
        return Status(State.LOCAL)
    connection = connection_of(folder)
    cluster_head = connection.head or Head()
    diverged_head = connection.diverged if connection.state == State.DIVERGED else None
    return Status(
        state=connection.state,
        is_recoverable=bool(cluster_head.recipient),
        own_changed=_time_of_change(diverged_head),
        cluster_changed=_time_of_change(cluster_head),
    )


def nodes_are_elsewhere(profile: Profile, *, on_a_server: bool = False) -> bool:
    """Return whether a majority of the nodes would outlast this computer, as their addresses show.

    A desk `on_a_server` counts as running beside the largest group of nodes.
    """
    nodes_by_host = Counter(parse_address(node.client)[0] for node in profile.nodes)
    nodes_here = sum(count for host, count in nodes_by_host.items() if _is_this_computer(host))
    if on_a_server:
        nodes_here = max(nodes_here, *nodes_by_host.values())
    return 2 * nodes_here < len(profile.nodes)


def _is_this_computer(host: str) -> bool:
    with suppress(ValueError, OSError):  # only an address of this computer can be bound
        with socket.socket(socket.AF_INET6 if is_ipv6(host) else socket.AF_INET) as probe:
            probe.bind((str(ip_address(host)), 0))
        return True
    return is_local_url(f"//{host}") or _short_name(host) == _short_name(socket.gethostname())


def _short_name(host: str) -> str:
    return host.lower().partition(".")[0]


def count_erasures(folder: Path) -> int:
    """Return a number that rises when another desk may have erased somebody."""
    return connection_of(folder).scrubs


def unshared_lists(folder: Path) -> list[str]:
    """Return the names of a folder's code lists that other desks do not get."""
    with Store(folder, create=False) as store:
        sql = "SELECT list FROM code_lists WHERE list != ? ORDER BY 1"
        return [name for (name,) in store.query(sql, (CODES_FILE,)) if (folder / name).exists()]


def refresh(folder: Path) -> None:
    """Read the other desks' changes, unless the cluster is known not to answer. It never raises."""
    if is_shared(folder) and not connection_of(folder).is_failing:
        with suppress(LocalError), Store(folder, create=False, catch_up=False) as store:
            store.catch_up(READ_TIMEOUT_S)


def catch_up(folder: Path) -> Status:
    """Read the cluster's changes, take up edited files, and write the code list's file.

    A cluster that does not answer, or does not fit, is a `State` and no error.
    """
    if is_shared(folder):
        with Store(folder, catch_up=False) as store:
            if _try_catch_up(store) and store.is_on_disk:
                _follow_files(store)
                _note_cluster(folder)
                CodeList(folder / CODES_FILE, live=True, store=store).flush()
    return status(folder)


def share(folder: Path, cluster: Path, *, replace: bool = False) -> Status:
    """Turn replication on. It is safe to repeat.

    With `replace`, this folder replaces any office that the cluster has, under a new key. The
    other desks keep their copies, and have to join again.
    """
    with _using(folder, cluster), Store(folder) as store:
        if replace and is_shared(folder) and not _try_catch_up(store):
            can_never_catch_up = status(folder).state in {State.DIVERGED, State.FOREIGN}
            if not can_never_catch_up:
                store.catch_up()  # or fail, since the other desks' last changes must not be lost
        if replace or not is_shared(folder):
            _found_office(store, cluster, replace=replace)
        store.catch_up()
        return catch_up(folder)


def _found_office(store: Store, cluster: Path, *, replace: bool) -> None:
    """Make a folder's store the cluster's, under a new key."""
    folder = store.folder
    if _read_head(folder, cluster).revision and not replace:
        raise _office_exists()
    take_up_files(store, TABLES)
    CodeList(folder / CODES_FILE, live=True, store=store)  # an empty store reads its file
    _install_key(folder, cluster, OfficeKey.generate())
    if replace:
        store.choose(own=True)
        return
    try:
        store.catch_up()  # the cluster has no office, so this copy becomes it
    except StoreOutcomeUnknownError:  # the cluster may have the records, so the key must stay
        raise
    except LocalError as error:
        _unshare_unless_published(store, error)
        raise


def share_if_new(folder: Path, cluster: Path) -> None:
    """Share a folder that has no data yet: now, or while `following` once the cluster answers.

    It stays as it is if the cluster has an office already. A key that was copied in gets the
    cluster's path, for commands in that folder.
    """
    key = load_key(folder)
    if key and not key.cluster:
        write_file(folder / KEY_FILE, key.written(cluster.absolute()))
    mark_if_new(folder)
    _share_if_due(folder, cluster)


def share_for_kept_key(client: Client, folder: Path) -> None:
    """Share a hosted desk's folder before it makes a key, unless the cluster has another office."""
    ca_file = client.profile.ca_file
    cluster = connection_of(folder).followed or (ca_file.parent if ca_file else None)
    if cluster is not None and not is_shared(folder):
        _share_unless_taken(folder, cluster)


def _share_unless_taken(folder: Path, cluster: Path) -> None:
    try:
        share(folder, cluster)
    except LocalError as error:
        if getattr(error.args[0], "code", "") != "share-exists":
            raise
        log.warning("this desk is not shared: %s", error)


def mark_if_new(folder: Path) -> None:
    """Have a folder without data shared when its desk starts, even if it gets accounts first."""
    data_files = (STORE_FILE, CODES_FILE, SETTINGS_FILE, _ACCOUNTS_FILE)
    is_new = not any((folder / name).exists() for name in data_files)
    if is_new:
        mark_for_sharing(folder)


def mark_for_sharing(folder: Path) -> None:
    """Have a folder shared when its hosted desk starts."""
    if not is_shared(folder):
        write_file(folder / _TO_SHARE, b"")


def handover(folder: Path) -> bytes:
    """Return the file with which another desk joins. It has the office key."""
    return _require_key(folder).written()


def recover_handover(recovery_key: bytes, identities: Sequence[age.Identity]) -> bytes:
    """Return the handover file from the cluster's encrypted copy (rule 2)."""
    if recovery_key:
        for identity in identities:
            with suppress(age.AgeError):
                key_file = b"".join(age.decrypt(identity, io.BytesIO(recovery_key)))
                return parse_key(key_file).written()
    problem = (
        "the cluster has no office key that this backup.key opens; ask an officer for a file from "
        "`quorate desk share`"
    )
    raise local_error(problem, code="recovery-key-missing")


def derive_secret(folder: Path, purpose: str) -> bytes:
    """Return a key for one purpose, which all desks of a shared folder's office have."""
    return _require_key(folder).derive(f"for {purpose}")


def join(folder: Path, cluster: Path, handover: bytes) -> Status:
    """Fill a folder that has no data yet from the cluster. It is safe to repeat."""
    key = parse_key(handover)
    present_key = load_key(folder)
    is_in_the_way = not present_key.is_same(key) if present_key else _has_data(folder)
    if is_in_the_way:
        problem = f"{folder}: has members or settings of its own; join in an empty folder"
        raise local_error(problem, code="join-not-empty")
    page = _read_head(folder, cluster)
    if not page.revision:
        raise no_office()
    if key.open_head(page.head) is None:
        raise errors.foreign(folder)
    with writing(folder):
        folder.mkdir(PRIVATE_FOLDER, parents=True, exist_ok=True)
    if present_key:
        write_file(folder / KEY_FILE, key.written(cluster.absolute()))
    else:
        _install_key(folder, cluster, key)
    with _using(folder, cluster), Store(folder) as store:
        store.catch_up()
        return catch_up(folder)


def choose_copy(folder: Path, *, own: bool) -> Status:
    """Replace the cluster's store by a diverged copy, or the reverse, and put it into service.

    The roll stays as it is. So a code that only the cluster's store had is kept, if it is valid.
    So are the rows of the `RESCUED` tables, from either.
    """
    with Store(folder) as store:
        _require_key(folder)
        try:
            store.catch_up()
        except LocalError:
            if status(folder).state != State.DIVERGED:
                raise
            _resolve_divergence(store, own=own)
    return put_into_service(folder)


def _resolve_divergence(store: Store, *, own: bool) -> None:
    codes = StoredCodes(store, store.folder / CODES_FILE)
    # The cluster's rows are read before they are replaced. `choose` itself rescues this copy's.
    replica = store.replica() if own else None
    discarded_codes = replica.read_rows(CODES) if replica else []
    discarded_rows = {table: replica.read_rows(table) for table in RESCUED} if replica else {}
    retrying(lambda: store.choose(own=own))
    with store.transaction() as database:
        for table, table_rows in discarded_rows.items():
            database.executemany(RESCUED[table], table_rows)
    codes.offer([Letter(*entry) for _list, *entry in discarded_codes])


def put_into_service(folder: Path) -> Status:
    """Let the desks of a restored cluster run their jobs."""
    with Store(folder) as store:
        _require_key(folder)
        store.catch_up()
        if status(folder).state == State.RESTORED:
            store.amend(Amendment(lambda head: head._replace(in_service=head.cluster)))
    return catch_up(folder)


def migrate_for_desk(folder: Path, cluster: Path, *, is_hosted: bool) -> None:
    """Give a folder's store and its shared office this version, before a desk starts.

    It raises only StoreVersionError, since the desk's pages report every other problem.
    """
    connection = connection_of(folder)
    connection.is_hosted = is_hosted
    try:
        with _using(folder, cluster), Store(folder, create=False) as store:
            store.migrate()
            if not is_shared(folder) or connection.is_failing:
                return
            store.catch_up(READ_TIMEOUT_S)
            is_older = (connection.head or Head()).schema < len(MIGRATIONS)
            if is_older and connection.state == State.CURRENT:
                store.amend(Amendment())  # or other folders would take this desk for an older one
    except StoreVersionError:
        raise
    except LocalError:
        return


@contextmanager
def following(folder: Path, cluster: Path, site: str = "") -> Generator[None]:
    """Keep a desk's copy current in the background, also if it is shared only later.

    Other desks get `site`, the voting site that runs beside this one, unless the settings have one.
    """
    stop = Event()
    thread = Thread(
        target=_follow, args=(folder, cluster, site, stop), name="following", daemon=True
    )
    with _using(folder, cluster), connection_of(folder).idle.keeping():
        refresh(folder)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join(POLL_S)


def _follow(folder: Path, cluster: Path, site: str, stop: Event) -> None:
    warnings = once_a_minute(__name__)
    files_due_at = 0.0
    store: Store | None = None
    while not stop.is_set():
        try:
            _share_if_due(folder, cluster)
            if is_shared(folder):
                store = store or Store(folder)
                if _try_catch_up(store) and time.monotonic() >= files_due_at:
                    files_due_at = time.monotonic() + FILES_EVERY_S
                    _follow_files(store)
                    _pass_on_site(folder, site)
        except QuorateError as error:
            store = None
            warnings.warning(f"shared folder: {error}")
        except Exception:
            log.exception("following the cluster failed")
        is_stuck = status(folder).state in _STUCK
        stop.wait(FILES_EVERY_S if is_stuck else POLL_S)


def _pass_on_site(folder: Path, site: str) -> None:
    if site and not Organisation.load(folder).site:
        change_settings(folder, lambda stored: dataclasses.replace(stored, site=site))


def _try_catch_up(store: Store) -> bool:
    """Read the cluster's changes, and return whether the copy is current."""
    try:
        store.catch_up(READ_TIMEOUT_S)
    except LocalError:
        if status(store.folder).state in {State.CURRENT, State.RESTORED}:
            raise
        return False
    return True


def _follow_files(store: Store) -> None:
    """Take up edited files (rule 3), and keep the cluster's copy of the key current (rule 2)."""
    take_up_files(store, [table for table in TABLES if table.is_carried])
    _erase_from_other_lists(store)
    _keep_recoverable(store)
    with suppress(LocalError):  # the desk's pages report damaged settings
        Organisation.load(store.folder).publish(store.folder)


def _erase_from_other_lists(store: Store) -> None:
    """Follow another desk's erasures in the code lists that only this one has."""
    sql = """SELECT codes.list, login, is_listed FROM erased_numbers CROSS JOIN codes USING (number)
        WHERE erased_numbers.list = ?1 AND codes.list != ?1"""
    erased = store.query(sql, (CODES_FILE,))
    for name, login, is_listed in erased:
        store.query("DELETE FROM corrections WHERE list = ? AND login = ?", (name, login))
        CodeList(store.folder / name, live=True, store=store).erase(login, keeps_number=is_listed)
    if erased:
        store.scrub()


def _keep_recoverable(store: Store) -> None:
    """Give the cluster the office key, encrypted to the newest of the desks' `backup.pub`."""
    path = _find_recipient_file(store.folder)
    cluster_head = connection_of(store.folder).head
    if path is None or cluster_head is None:
        return
    try:
        recipient = age.Recipient.parse(read_file(path))
        written_ns = path.stat().st_mtime_ns
        if str(recipient) == cluster_head.recipient or written_ns <= cluster_head.recipient_at:
            return

        def name_recipient(head: Head) -> Head:
            return head._replace(recipient=str(recipient), recipient_at=written_ns)

        store.amend(Amendment(name_recipient, age.encrypt(recipient, handover(store.folder))))
    except (age.AgeError, OSError) as error:
        raise LocalError(f"{path}: {error}; replace it with the cluster's own") from None


def _find_recipient_file(folder: Path) -> Path | None:
    """Return the `backup.pub` in the officer's folder, or else in the cluster's."""
    connection = connection_of(folder)
    folders = [folder]
    if connection.followed:
        folders.append(connection.followed)
    if connection.profile and connection.profile.ca_file:
        folders.append(connection.profile.ca_file.parent)
    files = [candidate / RECIPIENT_FILE for candidate in folders]
    return next((file for file in files if file.exists()), None)


def _note_cluster(folder: Path) -> None:
    """After a restore, let commands without `--cluster` find the new cluster."""
    key = _require_key(folder)
    profile = connection_of(folder).profile
    if profile and profile.ca_file and key.cluster:
        with suppress(LocalError):  # the noted path may be of another container
            if Profile.load(folder / key.cluster).cluster_id != profile.cluster_id:
                write_file(folder / KEY_FILE, key.written(profile.ca_file.parent.absolute()))


def _share_if_due(folder: Path, cluster: Path) -> None:
    """Share a folder that is marked for sharing. After a failure, the next call tries again."""
    marker = folder / _TO_SHARE
    if not marker.exists():
        return
    try:
        _share_unless_taken(folder, cluster)
    except LocalError:
        return
    with writing(marker):
        marker.unlink(missing_ok=True)


@contextmanager
def _using(folder: Path, cluster: Path) -> Generator[None]:
    """Use this cluster, and read its changes only when asked to."""
    connection = connection_of(folder)
    before = connection.followed
    connection.followed = cluster
    try:
        yield
    finally:
        connection.followed = before


def _read_head(folder: Path, cluster: Path) -> ReadRecordsResponse:
    """Return the cluster's head, without any record."""
    with _using(folder, cluster):
        return connection_of(folder).read_head(READ_TIMEOUT_S)


def _install_key(folder: Path, cluster: Path, key: OfficeKey) -> None:
    """Write the key, for a copy that has not read the cluster yet."""
    with Store(folder) as store, store.transaction(sync=False) as database:
        for table in ("office_head", "office_records"):
            database.execute(f"DELETE FROM {table}")  # noqa: S608
    write_file(folder / KEY_FILE, key.written(cluster.absolute()))
    connection_of(folder).reset()


def _unshare_unless_published(store: Store, error: LocalError) -> None:
    """Leave a folder as it was, after the cluster has refused its store."""
    state = status(store.folder).state
    if not store.query("SELECT 1 FROM office_head"):
        with writing(store.folder / KEY_FILE):
            (store.folder / KEY_FILE).unlink()
    if state == State.FOREIGN:  # another folder was quicker
        raise _office_exists() from error


def _has_data(folder: Path) -> bool:
    if any((folder / name).exists() for name in (CODES_FILE, SETTINGS_FILE, _ACCOUNTS_FILE)):
        return True
    with Store(folder, create=False) as store, store.reading() as database:
        return any(rows.all_rows(database))


def _require_key(folder: Path) -> OfficeKey:
    key = load_key(folder)
    if key is None:
        problem = f"{folder}: is not shared; `quorate desk share` or `quorate desk join` does that"
        raise local_error(problem, code="not-shared")
    return key


def _office_exists() -> LocalError:
    problem = (
        "this cluster has a shared office already; ask one of its officers for a file, and run "
        "`quorate desk join FILE` in an empty folder; if a wrong folder was shared, give --replace"
    )
    return local_error(problem, code="share-exists")


def _time_of_change(head: Head | None) -> datetime | None:
    return datetime.fromtimestamp(head.changed, UTC) if head and head.changed else None
