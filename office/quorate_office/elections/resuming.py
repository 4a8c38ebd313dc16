"""Resuming a key holder's election after a restore, when only a members' copy was saved.

That copy has hashes in place of the opened votes, and the backup may lack the votes too. The key
then opens the ballots again, and their hashes must be those of the copy.

Rule 1: only a copy that passes the audit is used. It has this key's signature for these ballots, so
opening them again reveals nothing new, and needs no entry in the signing log.
Rule 2: the votes go to the nodes alone. They are written to no file, and shown to nobody.
"""

from dataclasses import dataclass
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from quorate_client import Client, SealedStage
from quorate_client.errors import local_error
from quorate_office.sealed import key_holder
from quorate_office.sealed.election_key import ElectionKey, WantedKey, parse_backup
from quorate_office.sealed.setups import require_sealed
from quorate_office.votes.lookup import look_up
from quorate_record.crypto.onion import open_layer
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats import archive, members_copy
from quorate_record.formats.definition import Definition
from quorate_record.trustees.decrypt import AuditedRecord

_LAYER = 1
"""A key holder is the only trustee."""


@dataclass(frozen=True, slots=True)
class Reopening:
    """An election on hold that needs its key if the record is a members' copy."""

    definition: Definition
    key: ElectionKey
    wanted: WantedKey

    @property
    def lacks_key(self) -> bool:
        """Whether the key must come from a backup or a spare."""
        return not self.key.holds(self.wanted.signing_key)

    @property
    def may_need_words(self) -> bool:
        """Whether the key, or its backup if it is not here, may need a typed passphrase."""
        if self.lacks_key:
            return not self.key.has_passphrase_for(self.wanted.signing_key)
        return self.key.needs_words()

    def full_record(self, copy: bytes, backup: bytes, passphrase: str) -> bytes:
        """Return the full record of a members' copy. Raises LocalError.

        `backup` is the key's backup or spare. It is needed only if the key is not here.
        """
        files = archive.read(copy)
        try:
            audited = AuditedRecord.read(files, self.definition)
        except ValueError as error:
            raise local_error(str(error), code="record-invalid", reason=str(error)) from None
        opening_key = self._opening_key(backup, passphrase)

        del files[archive.CONTENTS]
        for weight in audited.record.weights():
            ballots = audited.layer_input(_LAYER, weight)
            opened = open_layer(self.definition, _LAYER, weight, opening_key, ballots)
            votes = b"".join(opened.entries)
            hashes = files.pop(archive.hashes_name(_LAYER, weight))
            if members_copy.hashes_of(self.definition, votes) != hashes:
                raise local_error(
                    f"{self.definition.title} stays on hold: its ballots hold other votes than "
                    "were counted; keep this record as evidence, resume without it, and then annul "
                    "the election",
                    code="restored-votes-differ",
                    name=self.definition.title,
                )
            files[archive.list_name(_LAYER, weight)] = votes
        return b"".join(archive.write(self.definition.e, files))

    def _opening_key(self, backup: bytes, passphrase: str) -> X25519PrivateKey:
        if not self.lacks_key:
            seed = self.key.private_keys(passphrase if self.key.needs_words() else "").seed
        elif backup:
            _, seed = self.key.unlock_copy(parse_backup(backup), self.wanted, passphrase)
        else:
            raise local_error(
                f"the record of {self.definition.title} has hashes in place of the votes; add the "
                "backup or the spare of its key, or use the full record",
                code="restored-needs-key",
                name=self.definition.title,
            )
        return derive_keys(seed, self.key.part_id or self.wanted.election_id).opening


def find_reopening(client: Client, folder: Path, name: str) -> Reopening | None:
    """Return None if a members' copy needs no key here, or if no key of an officer would help."""
    vote = look_up(client, name)
    election = require_sealed(client, vote.leading)
    definition = election.definition
    lacks_votes = election.stage == SealedStage.OPENING
    if not (lacks_votes and definition.key_holder and len(definition.classes) > 1):
        return None
    if definition.meeting:
        terms = client.get_meeting(vote.meeting).terms
        wanted = WantedKey.of(definition)._replace(election_id=terms.meeting_id)
        return Reopening(definition, ElectionKey.at(folder, terms.meeting_id), wanted)
    _, key = key_holder.find_held(client, folder, vote)
    return Reopening(definition, key, key_holder.wanted_key(client, vote))
