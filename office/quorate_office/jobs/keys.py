"""The job that deletes a desk's copies of the keys that are no longer needed. Every desk runs it.

Rule 1. A key is deleted only on evidence from the cluster. A key that it does not know may be a
        draft's or another cluster's, and stays.
Rule 2. An election's key goes when the result is confirmed, annulled or deleted. A meeting's goes
        when it has ended, and every secret vote is published or annulled. A set's goes with that
        of its last part.
Rule 3. The key of a discarded draft or a deleted meeting goes when the store says so, unless a
        restore has brought the election or the meeting back.
Rule 4. A suggested passphrase goes with its key, or when any desk has made its draft's key.
        A kept one goes when its key is due, also if no desk has that key any more.
Rule 5. A restore annuls open elections, and may be a drill. So a shared folder keeps its keys until
        an officer has put it into service.
Rule 6. An electorate's secret goes with its ballots, which a retention period may have deleted.
"""

import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

from quorate_client import Client, LocalError, MeetingState, NotFound
from quorate_office import sharing
from quorate_office.jobs.runner import Job, Runner
from quorate_office.meetings.secret import uncounted_votes
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.electorates.upkeep import delete_spent_secrets
from quorate_office.sealed.election_key import ElectionKey, stored_ids
from quorate_office.sealed.kept_passphrases import kept_ids
from quorate_office.sealed.key_holder import is_key_spent
from quorate_office.sealed.key_records import abandoned_ids
from quorate_office.sealed.passphrase import forget_passphrases, has_passphrases
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.sealed.setups import require_sealed
from quorate_office.store.database import Store
from quorate_office.votes.draft_files import FILE_SUFFIX
from quorate_office.votes.lookup import as_votes
from quorate_office.votes.vote import Vote

LOOK_EVERY_S = 5
SECRETS_EVERY_S = 600
_PAGE_SIZE = 1000
_IN_SERVICE = {sharing.State.LOCAL, sharing.State.CURRENT}


def schedule(runner: Runner, folder: Path, connect: Callable[[], Client]) -> Job:
    """Keep deleting a folder's keys as their elections and meetings end."""
    return runner.every("keys", LOOK_EVERY_S, KeySweeper(folder, connect).sweep)


class KeySweeper:
    """Deletes one folder's keys. It reads other elections and ended meetings only once."""

    def __init__(self, folder: Path, connect: Callable[[], Client]) -> None:
        self._folder = folder
        self._connect = connect
        self._key_ids = dict[bytes | str, bytes]()  # by an election's hash or a meeting's name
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
        local_ids = stored_ids(self._folder) | kept_ids(self._folder)
        if not local_ids or sharing.status(self._folder).state not in _IN_SERVICE:
            return
        abandoned = abandoned_ids(self._folder) & local_ids  # before the cluster's lists are read
        with self._connect() as client:
            is_over = dict(self._elections(client, local_ids))
            may_be_meetings = local_ids - is_over.keys()
            if may_be_meetings:
                is_over.update(self._meetings(client, local_ids))
        for key_id in local_ids:
            # The cluster's word comes first, by rule 3.
            if is_over.get(key_id, key_id in abandoned):
                forget_passphrases(self._folder, key_id.hex())
                ElectionKey.at(self._folder, key_id).delete()

    def _elections(self, client: Client, local_ids: set[bytes]) -> Iterator[tuple[bytes, bool]]:
        """Yield the key's id of each sealed election that may be ours, and whether it is over."""
        listed = client.list_elections(page_size=_PAGE_SIZE, past_decisions=False)
        sealed = [election for election in listed if election.sealed and not election.meeting]
        ours = [election for election in sealed if not self._is_foreign(election.sealed, local_ids)]
        for vote in as_votes(client, ours):
            key_id = _key_id(client, vote)
            self._key_ids.update((part.sealed, key_id) for part in vote.parts)
            yield key_id, is_key_spent(client, vote)

    def _meetings(self, client: Client, local_ids: set[bytes]) -> Iterator[tuple[bytes, bool]]:
        """Yield the id of each meeting whose key is here, and whether it is over."""
        for listed in client.list_meetings():
            if listed.state != MeetingState.ENDED:
                self._key_ids.pop(listed.name, None)  # the name may have been used again
            elif self._is_foreign(listed.name, local_ids):
                continue
            with suppress(NotFound):
                meeting = client.get_meeting(listed.name)
                meeting_id = meeting.terms.meeting_id
                has_ended = meeting.state == MeetingState.ENDED
                if has_ended:
                    self._key_ids[listed.name] = meeting_id
                if meeting_id in local_ids:
                    yield meeting_id, has_ended and not uncounted_votes(client, meeting)

    def _is_foreign(self, subject: bytes | str, local_ids: set[bytes]) -> bool:
        """Return whether an election or a meeting was read before, and its key is not here."""
        return subject in self._key_ids and self._key_ids[subject] not in local_ids

    def _forget_used_passphrases(self) -> None:
        for file in self._folder.glob(f"*{FILE_SUFFIX}"):
            with suppress(LocalError):  # the draft's own page reports it
                if has_passphrases(self._folder, file.name) and SetupFolder(file).own_keys():
                    forget_passphrases(self._folder, file.name)


def _key_id(client: Client, vote: Vote) -> bytes:
    """Return the id that a secret ballot's key has here. With trustees, there is no such key."""
    if vote.election_set is not None:
        return vote.election_set.terms.set_id
    return require_sealed(client, vote.leading).definition.election_id
