"""The job that deletes a desk's copies of the keys that are no longer needed. Every desk runs it.

Rule 1. A key is deleted only on evidence from the cluster. A key that it does not know may be a
        draft's or another cluster's, and stays.
Rule 2. An election's key goes when the result is confirmed, annulled or deleted. A meeting's goes
        when it has ended, and every secret vote is published or annulled.
Rule 3. The key of a discarded draft or a deleted meeting goes when the store says so, unless a
        restore has brought the election or the meeting back.
Rule 4. A suggested passphrase goes with its key, or when any desk has made its draft's key.
Rule 5. A restore annuls open elections, and may be a drill. So a shared folder keeps its keys until
        an officer has put it into service.
Rule 6. An electorate's secret goes with its ballots, which a retention period may have deleted.
"""

import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

from quorate_client import Client, LocalError, MeetingState, NotFound, SealedStage
from quorate_office import sharing
from quorate_office.jobs.runner import Job, Runner
from quorate_office.meetings.secret import uncounted_votes
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.electorates.upkeep import delete_spent_secrets
from quorate_office.sealed.election_files import FILE_SUFFIX
from quorate_office.sealed.election_key import ElectionKey, stored_ids
from quorate_office.sealed.key_records import abandoned_ids
from quorate_office.sealed.passphrase import forget_passphrases, has_passphrases
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.store.database import Store

LOOK_EVERY_S = 5
SECRETS_EVERY_S = 600
_PAGE_SIZE = 1000
_IN_SERVICE = {sharing.State.LOCAL, sharing.State.CURRENT}
_OVER = {SealedStage.FINAL, SealedStage.ANNULLED}


def schedule(runner: Runner, folder: Path, connect: Callable[[], Client]) -> Job:
    """Keep deleting a folder's keys as their elections and meetings end."""
    return runner.every("keys", LOOK_EVERY_S, KeySweeper(folder, connect).sweep)


class KeySweeper:
    """Deletes one folder's keys. It reads other elections and ended meetings only once."""

    def __init__(self, folder: Path, connect: Callable[[], Client]) -> None:
        self._folder = folder
        self._connect = connect
        self._ids = dict[bytes | str, bytes]()  # by an election's hash or a meeting's name
        self._secrets_due = 0.0

    def sweep(self) -> None:
        """Delete what is due. Without a key or a secret in the folder, the cluster is not asked."""
        self._forget_used_passphrases()
        self._sweep_keys()
        if time.monotonic() >= self._secrets_due:
            self._secrets_due = time.monotonic() + SECRETS_EVERY_S
            self._sweep_secrets()

    def _sweep_secrets(self) -> None:
        with Store(self._folder, create=False) as store:
            has_secrets = bool(store.query("SELECT 1 FROM electorates LIMIT 1"))
        if has_secrets and sharing.status(self._folder).state in _IN_SERVICE:
            with self._connect() as client:
                delete_spent_secrets(client, codes_in(self._folder))

    def _sweep_keys(self) -> None:
        here = stored_ids(self._folder)
        if not here or sharing.status(self._folder).state not in _IN_SERVICE:
            return
        abandoned = abandoned_ids(self._folder) & here  # before the cluster's lists are read
        with self._connect() as client:
            is_over = dict(self._elections(client, here))
            if here - is_over.keys() and client.get_roll_head().takes_details:
                is_over.update(self._meetings(client, here))
        for each in here:
            if is_over.get(each, each in abandoned):
                forget_passphrases(self._folder, each.hex())
                ElectionKey.at(self._folder, each).delete()

    def _elections(self, client: Client, here: set[bytes]) -> Iterator[tuple[bytes, bool]]:
        for listed in client.list_elections(page_size=_PAGE_SIZE):
            e = listed.sealed
            if e and not listed.meeting and (e not in self._ids or self._ids[e] in here):
                election = client.get_sealed_election(listed.name, e=e)
                self._ids[e] = election.definition.election_id
                yield self._ids[e], election.stage in _OVER or listed.HasField("delete_time")

    def _meetings(self, client: Client, here: set[bytes]) -> Iterator[tuple[bytes, bool]]:
        for listed in client.list_meetings():
            if listed.state != MeetingState.ENDED:
                self._ids.pop(listed.name, None)  # the name may have been used again
            elif listed.name in self._ids and self._ids[listed.name] not in here:
                continue
            with suppress(NotFound):
                meeting = client.get_meeting(listed.name)
                meeting_id = meeting.terms.meeting_id
                if has_ended := meeting.state == MeetingState.ENDED:
                    self._ids[listed.name] = meeting_id
                if meeting_id in here:
                    yield meeting_id, has_ended and not uncounted_votes(client, meeting)

    def _forget_used_passphrases(self) -> None:
        for file in self._folder.glob(f"*{FILE_SUFFIX}"):
            with suppress(LocalError):  # the draft's own page reports it
                if has_passphrases(self._folder, file.name) and SetupFolder(file).own_keys():
                    forget_passphrases(self._folder, file.name)
