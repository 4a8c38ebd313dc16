"""Shares an officer's folder with other desks, through the cluster. Everything raises LocalError.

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

from quorate_client import LocalError, Profile, QuorateError
from quorate_client.errors import local_error
from quorate_client.files.io import read_file, write_file, writing
from quorate_common import age
from quorate_common.address import is_ipv6, is_local_url, parse_address
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_common.logs import once_a_minute
from quorate_office.cluster_choice import using_cluster
from quorate_office.organisation.settings import Organisation, change_settings
from quorate_office.roll.credentials import CODES_FILE, CodeList, Letter
from quorate_office.roll.stored_codes import StoredCodes
from quorate_office.store.database import READ_TIMEOUT_S, STORE_FILE, Store
from quorate_office.store.locks import is_leased_elsewhere, is_shared, lease, retrying
from quorate_office.store.released import take_up_files
from quorate_office.store.replication import errors, rows
from quorate_office.store.replication.connection import State, connection_of
from quorate_office.store.replication.errors import (
    LeaseLostError,
    StoreConflictError,
    StoreOutcomeUnknownError,
    StoreUnavailableError,
)
from quorate_office.store.replication.leases import Lease
from quorate_office.store.replication.office_key import (
    KEY_FILE,
    MAX_KEY_FILE_BYTES,
    Head,
    OfficeKey,
    load_key,
    parse_key,
)
from quorate_office.store.replication.replica import Amendment, no_office
from quorate_office.store.schema import TABLES
from quorate_office.store.schema.documents import SETTINGS_FILE
from quorate_office.store.schema.electorates import ELECTORATES, KEEP_SECRET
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
    "mark_if_new",
    "new_handover",
    "nodes_are_elsewhere",
    "put_into_service",
    "recover_handover",
    "refresh",
    "retrying",
    "share",
    "share_if_new",
    "status",
    "unshared_lists",
    "using_cluster",
]

RECIPIENT_FILE = "backup.pub"
POLL_S = 0.5
FILES_EVERY_S = 2.0
_TO_SHARE = ".share-when-possible"

log = logging.getLogger(__name__)


class Status(NamedTuple):
    """How a folder stands to its cluster.

    Attributes:
        state: as of the last call to the cluster.
        is_recoverable: the cluster has the office key, encrypted to a `backup.pub`.
        own_changed: for a copy that has diverged, when it last changed.
        cluster_changed: when the cluster's store last changed.
    """

    state: State
    is_recoverable: bool = False
    own_changed: datetime | None = None
    cluster_changed: datetime | None = None


def status(folder: Path) -> Status:
    """Return what this process has last seen. It does not ask the cluster."""
    if not is_shared(folder):
        return Status(State.LOCAL)
    connection = connection_of(folder)
    theirs = connection.head or Head()
    own = connection.diverged if connection.state == State.DIVERGED else None
    return Status(connection.state, bool(theirs.recipient), _time(own), _time(theirs))


def nodes_are_elsewhere(profile: Profile, *, on_a_server: bool = False) -> bool:
    """Return whether a majority of the nodes would outlast this computer, as their addresses show.

    A desk `on_a_server` counts as running beside the largest group of nodes.
    """
    hosts = Counter(parse_address(node.client)[0] for node in profile.nodes)
    here = sum(count for host, count in hosts.items() if _is_this_computer(host))
    return 2 * max(here, *(hosts.values() if on_a_server else [0])) < len(profile.nodes)


def _is_this_computer(host: str) -> bool:
    with suppress(ValueError, OSError):  # only an address of this computer can be bound
        with socket.socket(socket.AF_INET6 if is_ipv6(host) else socket.AF_INET) as probe:
            probe.bind((str(ip_address(host)), 0))
        return True
    own = socket.gethostname().lower().partition(".")[0]
    return is_local_url(f"//{host}") or host.lower().partition(".")[0] == own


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
    """Read the cluster's changes, take up edited files, and write the code list's.

    A cluster that does not answer, or does not fit, is a `State` and no error.
    """
    if is_shared(folder):
        with Store(folder, catch_up=False) as store:
            if _read(store):
                _follow_files(store)
                _note_cluster(folder)
                CodeList(folder / CODES_FILE, live=True, store=store).flush()
    return status(folder)


def share(folder: Path, cluster: Path, *, replace: bool = False) -> Status:
    """Turn replication on. It is safe to repeat.

    With `replace`, this folder replaces any office that the cluster has, under a new key. The
    other desks keep their copies, and have to join again.
    """
    with _reaching(folder, cluster), Store(folder) as store:
        is_behind = replace and is_shared(folder) and not _read(store)
        if is_behind and status(folder).state not in {State.DIVERGED, State.FOREIGN}:
            store.catch_up()  # the other desks' last changes must not be lost
        if replace or not is_shared(folder):
            if _first_page(folder, cluster).revision and not replace:
                raise _exists()
            take_up_files(store, TABLES)
            CodeList(folder / CODES_FILE, live=True, store=store)
            _install(folder, cluster, OfficeKey.generate())
            try:
                store.choose(own=True) if replace else store.catch_up()
            except LocalError as error:
                if not replace and not isinstance(error, StoreOutcomeUnknownError):
                    _unshare_unless_published(store, error)
                raise
        store.catch_up()
        return catch_up(folder)


def share_if_new(folder: Path, cluster: Path) -> None:
    """Share a folder that has no data yet: now, or while `following` once the cluster answers.

    It stays as it is if the cluster has an office already. A key that was copied in gets the
    cluster's path, for commands in that folder.
    """
    if (key := load_key(folder)) and not key.cluster:
        write_file(folder / KEY_FILE, key.written(cluster.absolute()))
    mark_if_new(folder)
    _share_if_due(folder, cluster)


def mark_if_new(folder: Path) -> None:
    """Have a folder without data shared when its desk starts, even if it gets accounts first."""
    is_new = not any((folder / name).exists() for name in (STORE_FILE, CODES_FILE, SETTINGS_FILE))
    if is_new and not is_shared(folder) and not (folder / "officers.json").exists():
        write_file(folder / _TO_SHARE, b"")


def handover(folder: Path) -> bytes:
    """Return the file with which another desk joins. It has the office key."""
    return _key(folder).written()


def new_handover() -> bytes:
    """Return the file of a new office key. As `office.key`, it founds the office or joins it."""
    return OfficeKey.generate().written()


def recover_handover(recovery_key: bytes, identities: Sequence[age.Identity]) -> bytes:
    """Return the handover file from the cluster's encrypted copy (rule 2)."""
    for identity in identities if recovery_key else ():
        with suppress(age.AgeError):
            return parse_key(b"".join(age.decrypt(identity, io.BytesIO(recovery_key)))).written()
    problem = (
        "the cluster has no office key that this backup.key opens; ask an officer for a file from "
        "`quorate desk share`"
    )
    raise local_error(problem, code="recovery-key-missing")


def derive_secret(folder: Path, purpose: str) -> bytes:
    """Return a key for one purpose, which all desks of a shared folder's office have."""
    return _key(folder).derive(f"for {purpose}")


def join(folder: Path, cluster: Path, handover: bytes) -> Status:
    """Fill a folder that has no data yet from the cluster. It is safe to repeat."""
    key = parse_key(handover)
    own = load_key(folder)
    if not (own and own.is_same(key)) and (own or _has_data(folder)):
        problem = f"{folder}: has members or settings of its own; join in an empty folder"
        raise local_error(problem, code="join-not-empty")
    page = _first_page(folder, cluster)
    if not page.revision:
        raise no_office()
    if key.open_head(page.head) is None:
        raise errors.foreign(folder)
    with writing(folder):
        folder.mkdir(PRIVATE_FOLDER, parents=True, exist_ok=True)
    if own:
        write_file(folder / KEY_FILE, key.written(cluster.absolute()))
    else:
        _install(folder, cluster, key)
    with _reaching(folder, cluster), Store(folder) as store:
        store.catch_up()
        return catch_up(folder)


def choose_copy(folder: Path, *, own: bool) -> Status:
    """Replace the cluster's store by a diverged copy, or the reverse, and put it into service.

    The roll stays as it is. So a code that only the cluster's store had is kept, if it is valid.
    So are the secrets of electorates, from either.
    """
    with Store(folder) as store:
        _key(folder)
        try:
            store.catch_up()
        except LocalError:
            if status(folder).state != State.DIVERGED:
                raise
            codes = StoredCodes(store, folder / CODES_FILE)
            discarded = _codes_in_cluster(store) if own else []
            replica = store.replica() if own else None
            secrets = replica.read_rows(ELECTORATES) if replica else []
            retrying(lambda: store.choose(own=own))
            for secret in secrets:
                store.query(KEEP_SECRET, secret)
            codes.offer(discarded)
    return put_into_service(folder)


def put_into_service(folder: Path) -> Status:
    """Let the desks of a restored cluster run their jobs."""
    with Store(folder) as store:
        _key(folder)
        store.catch_up()
        if status(folder).state == State.RESTORED:
            store.amend(Amendment(lambda head: head._replace(in_service=head.cluster)))
    return catch_up(folder)


@contextmanager
def following(folder: Path, cluster: Path, site: str = "") -> Generator[None]:
    """Keep a desk's copy current in the background, also if it is shared only later.

    Other desks get `site`, the voting site that runs beside this one, unless the settings have one.
    """
    stop = Event()
    thread = Thread(
        target=_follow, args=(folder, cluster, site, stop), name="following", daemon=True
    )
    with _reaching(folder, cluster):
        refresh(folder)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join(POLL_S)


def _follow(folder: Path, cluster: Path, site: str, stop: Event) -> None:
    warnings = once_a_minute(__name__)
    files_at = 0.0
    store: Store | None = None
    while not stop.is_set():
        try:
            _share_if_due(folder, cluster)
            if is_shared(folder):
                store = store or Store(folder)
                if _read(store) and time.monotonic() >= files_at:
                    files_at = time.monotonic() + FILES_EVERY_S
                    _follow_files(store)
                    _pass_on_site(folder, site)
        except QuorateError as error:
            store = None
            warnings.warning(f"shared folder: {error}")
        except Exception:
            log.exception("following the cluster failed")
        is_stuck = status(folder).state in {State.DIVERGED, State.FOREIGN, State.REFUSED}
        stop.wait(FILES_EVERY_S if is_stuck else POLL_S)


def _pass_on_site(folder: Path, site: str) -> None:
    if site and not Organisation.load(folder).site:
        change_settings(folder, lambda stored: dataclasses.replace(stored, site=site))


def _read(store: Store) -> bool:
    """Read the cluster's changes, and return whether the copy is current."""
    try:
        store.catch_up(READ_TIMEOUT_S)
    except LocalError:
        if status(store.folder).state in {State.CURRENT, State.RESTORED}:
            raise
        return False
    return True


def _follow_files(store: Store) -> None:
    """Apply rules 2 and 3."""
    take_up_files(store, [each for each in TABLES if each.is_carried])
    _erase_from_other_lists(store)
    _keep_recoverable(store)
    with suppress(LocalError):  # the desk's pages report damaged settings
        Organisation.load(store.folder).publish(store.folder)


def _erase_from_other_lists(store: Store) -> None:
    """Follow another desk's erasures in the code lists that only this one has."""
    sql = """SELECT codes.list, login, is_listed FROM erased_numbers CROSS JOIN codes USING (number)
        WHERE erased_numbers.list = ?1 AND codes.list != ?1"""
    for name, login, is_listed in (found := store.query(sql, (CODES_FILE,))):
        store.query("DELETE FROM corrections WHERE list = ? AND login = ?", (name, login))
        CodeList(store.folder / name, live=True, store=store).erase(login, keeps_number=is_listed)
    if found:
        store.scrub()


def _keep_recoverable(store: Store) -> None:
    """Apply rule 2. Of two desks' `backup.pub`, the newer file wins."""
    connection = connection_of(store.folder)
    beside = connection.profile and connection.profile.ca_file
    folders = (store.folder, connection.followed, beside and beside.parent)
    files = (each / RECIPIENT_FILE for each in folders if each)
    if (path := next(filter(Path.exists, files), None)) is None or connection.head is None:
        return
    try:
        recipient = age.Recipient.parse(read_file(path))
        name, at = str(recipient), path.stat().st_mtime_ns
        if name != connection.head.recipient and at > connection.head.recipient_at:
            encrypted = age.encrypt(recipient, handover(store.folder))
            store.amend(
                Amendment(lambda head: head._replace(recipient=name, recipient_at=at), encrypted)
            )
    except (age.AgeError, OSError) as error:
        raise LocalError(f"{path}: {error}; replace it with the cluster's own") from None


def _codes_in_cluster(store: Store) -> list[Letter]:
    replica = store.replica()
    return [Letter(*row[1:]) for row in replica.read_rows(CODES)] if replica else []


def _note_cluster(folder: Path) -> None:
    """After a restore, let commands without `--cluster` find the new cluster."""
    key = _key(folder)
    profile = connection_of(folder).profile
    if profile and profile.ca_file and key.cluster:
        with suppress(LocalError):  # the noted path may be of another container
            if Profile.load(folder / key.cluster).cluster_id != profile.cluster_id:
                write_file(folder / KEY_FILE, key.written(profile.ca_file.parent.absolute()))


def _share_if_due(folder: Path, cluster: Path) -> None:
    if (marker := folder / _TO_SHARE).exists():
        try:
            share(folder, cluster)
        except LocalError as error:
            if getattr(error.args[0], "code", "") != "share-exists":
                return
            log.warning("this desk is not shared: %s", error)
        with writing(marker):
            marker.unlink(missing_ok=True)


@contextmanager
def _reaching(folder: Path, cluster: Path) -> Generator[None]:
    """Use this cluster, and read its changes only when asked to."""
    connection = connection_of(folder)
    before = connection.followed
    connection.followed = cluster
    try:
        yield
    finally:
        connection.followed = before


def _first_page(folder: Path, cluster: Path) -> ReadRecordsResponse:
    """Return the cluster's head, without any record."""
    with _reaching(folder, cluster):
        return connection_of(folder).read_head(READ_TIMEOUT_S)


def _install(folder: Path, cluster: Path, key: OfficeKey) -> None:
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
        raise _exists() from error


def _has_data(folder: Path) -> bool:
    if any((folder / name).exists() for name in (CODES_FILE, SETTINGS_FILE, "officers.json")):
        return True
    with Store(folder, create=False) as store, store.reading() as database:
        return any(rows.all_rows(database))


def _key(folder: Path) -> OfficeKey:
    if (key := load_key(folder)) is None:
        problem = f"{folder}: is not shared; `quorate desk share` or `quorate desk join` does that"
        raise local_error(problem, code="not-shared")
    return key


def _exists() -> LocalError:
    problem = (
        "this cluster has a shared office already; ask one of its officers for a file, and run "
        "`quorate desk join FILE` in an empty folder; if a wrong folder was shared, give --replace"
    )
    return local_error(problem, code="share-exists")


def _time(head: Head | None) -> datetime | None:
    return datetime.fromtimestamp(head.changed, UTC) if head and head.changed else None
