"""A meeting's key and charter, which are made before members get their links.

The key signs each secret vote for the chair. *Tellers* are the trustees who decrypt the ballots; a
meeting without tellers uses this key for that too. The *charter* is the part of the terms that
names the chair's key and the trustees.

Rule 1: on this machine only its file mode protects the key, so that a vote needs no passphrase.
Rule 2: its backup is encrypted under six words. Restoring it lets another machine take over.
        The desk keeps the backup that it made or restored, so one passphrase fits every copy.
Rule 3: the charter is set once. Tellers make their keys on the trustee's page, through the relay.
Rule 4: a hosted desk makes a kept key, to which rules 1 and 2 do not apply. It lies here under the
        store's passphrase, and its only backup is the spare: the same file. So no officer can get
        it under words of their choice.
"""

from collections.abc import Generator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from quorate_client import ActionOutcome, Client, NotDone, NotFound
from quorate_client.errors import local_error
from quorate_client.files.io import read_file, write_file, writing
from quorate_office.meetings.advance_rules import require_room_for_tellers
from quorate_office.relay.links import Contact, Contacts
from quorate_office.sealed.election_key import (
    ElectionKey,
    WantedKey,
    check_passphrase,
    parse_backup,
    read_backup,
    relocked,
    unlock_backup,
    unlock_file,
    with_passphrase,
)
from quorate_office.sealed.kept_passphrases import keeps_passphrases, kept_passphrase
from quorate_office.sealed.passphrase import forget_passphrases
from quorate_office.sharing import is_shared, share_for_kept_key
from quorate_office.store.database import Store
from quorate_office.store.documents import Documents
from quorate_office.store.schema.documents import TELLERS
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import MAX_NAME_BYTES, Trustee
from quorate_record.formats.meeting_vote import MAX_TELLERS
from quorate_record.meetings import MeetingTerms
from quorate_record.trustees.files import Draft, PublicKeys
from quorate_record.trustees.keystore import KeyFile
from quorate_record.trustees.session import TrusteeSession


class Teller(NamedTuple):
    """A teller, their link to the trustee's page, and their public keys once they exist."""

    name: str
    link: str
    keys: Trustee | None


def charter_of(terms: MeetingTerms) -> Charter:
    """Return a meeting's charter. Raises LocalError if it has none."""
    if not terms.charter:
        text = "this meeting is not set up for secret votes; do that first"
        raise local_error(text, code="meeting-no-charter")
    try:
        return Charter.read(terms.charter)
    except ValueError as error:
        raise local_error(f"{error}; a newer quorate may know it", code="charter-unknown") from None


def needs_key(folder: Path, terms: MeetingTerms) -> bool:
    """Return whether the meeting has secret votes, and its key is not on this machine."""
    key = ElectionKey.at(folder, terms.meeting_id)
    return bool(terms.charter) and not key.holds(charter_of(terms).chair)


def is_kept(folder: Path, terms: MeetingTerms) -> bool:
    """Return whether the store has the passphrase of the meeting's key, which may be elsewhere."""
    return bool(terms.charter) and bool(kept_passphrase(folder, charter_of(terms).chair))


@contextmanager
def unlock(folder: Path, terms: MeetingTerms) -> Generator[TrusteeSession]:
    """Yield the meeting's private keys. Raises LocalError."""
    with _require_key(folder, terms).unlock() as session:
        yield session


def _require_key(folder: Path, terms: MeetingTerms) -> ElectionKey:
    """Return the meeting's key. Raises LocalError without a charter, or if the key is elsewhere."""
    charter_of(terms)
    if needs_key(folder, terms):
        raise local_error(
            "the meeting's key is not on this computer; restore it from its backup",
            code="meeting-key-missing",
        )
    return ElectionKey.at(folder, terms.meeting_id)


def prepare(client: Client, folder: Path, meeting: str) -> Charter:
    """Make the meeting's key and set its charter, unless it has one. Raises LocalError.

    The trustees are the tellers who were invited from this folder, or else this machine alone.
    """
    current = client.get_meeting(meeting)
    terms = current.terms
    if terms.charter:
        return charter_of(terms)
    invited = list_tellers(client, folder, terms)
    if invited:
        require_room_for_tellers(current)
    waiting = ", ".join(teller.name for teller in invited if teller.keys is None)
    if waiting:
        raise local_error(
            f"these tellers have not made their keys yet: {waiting}",
            code="tellers-not-ready",
            names=waiting,
        )
    key = ElectionKey.at(folder, terms.meeting_id)
    draft = Draft(terms.meeting_id, meeting, (client.officer_name(),))
    if keeps_passphrases(client):
        share_for_kept_key(client, folder)
        key.create_kept(draft)
    else:
        key.create(draft, "")
    chair = key.read().trustee
    trustees = tuple(teller.keys for teller in invited if teller.keys) or (chair,)
    charter = client.make_charter(terms.meeting_id, chair.signing_key, trustees)
    changed = replace(terms, charter=charter.written)
    result = client.put_meeting(meeting, changed, replaces=terms.digest)
    if result.outcome is not ActionOutcome.DONE:
        raise NotDone(f"secret votes were not set up ({result.outcome}); try again")
    return charter


def key_backup(folder: Path, terms: MeetingTerms, words: str = "") -> tuple[bytes, str]:
    """Return a backup of the key, and the six words that it is encrypted under. Raises LocalError.

    Without `words`, new ones are drawn. A kept key's backup is its spare, which has no words.
    """
    key = _require_key(folder, terms)
    if key.is_kept:
        return key.read().written, ""
    backup, words = with_passphrase(key.read(), words)
    return backup.written, words


def kept_backup(folder: Path, terms: MeetingTerms) -> KeyFile | None:
    """Return the backup that was kept or restored here. Raises LocalError."""
    file = _backup_file(folder, terms)
    return read_backup(read_file(file)) if file.exists() else None


def lacks_backup(folder: Path, terms: MeetingTerms) -> bool:
    """Return whether a desk that shares its data has the key, and knows of no backup."""
    is_here = bool(terms.charter) and not needs_key(folder, terms)
    return is_shared(folder) and is_here and not _backup_file(folder, terms).exists()


def keep_backup(folder: Path, terms: MeetingTerms, words: str) -> KeyFile:
    """Return the kept backup, which is made if there is none. Raises LocalError for other words."""
    if not is_kept(folder, terms):
        check_passphrase(words)
        if existing := kept_backup(folder, terms):
            unlock_file(existing, words)
            return existing
    backup, _ = key_backup(folder, terms, words)
    write_file(_backup_file(folder, terms), backup)
    forget_passphrases(folder, terms.meeting_id.hex())
    return read_backup(backup)


def forget_backup(folder: Path, terms: MeetingTerms) -> None:
    """Let the next backup have a new passphrase. Raises LocalError."""
    file = _backup_file(folder, terms)
    with writing(file):
        file.unlink(missing_ok=True)
    forget_passphrases(folder, terms.meeting_id.hex())


def _backup_file(folder: Path, terms: MeetingTerms) -> Path:
    return ElectionKey.at(folder, terms.meeting_id).backup_path


def restore_key(folder: Path, terms: MeetingTerms, backup: bytes, words: str) -> None:
    """Put the meeting's key on this machine, from its file or its sheet. Raises LocalError."""
    wanted = WantedKey(terms.meeting_id, charter_of(terms).chair, terms.title, "chair")
    kept = kept_passphrase(folder, wanted.signing_key)
    file, seed = unlock_backup(parse_backup(backup), wanted, kept or words)
    key = ElectionKey.at(folder, terms.meeting_id)
    key.make_folder(is_restore=True)
    key.write(file.written if kept else relocked(file, seed, "").written)
    write_file(_backup_file(folder, terms), file.written)


def invite_tellers(  # noqa: PLR0913 - the tellers, and where their links lead
    client: Client,
    folder: Path,
    meeting: str,
    names: Sequence[str],
    site: str,
    *,
    renew: bool = False,
) -> list[Teller]:
    """Make a link for each teller, in the order in which they open ballots. Raises LocalError.

    `site` is the address of the voting site. The same tellers keep their links, unless `renew` is
    set. Otherwise the links made before stop working. With no `names`, there are no tellers.
    """
    current = client.get_meeting(meeting)
    terms = current.terms
    if names:
        require_room_for_tellers(current)
    names = [" ".join(name.split()) for name in names]
    contacts = _read_contacts(folder, terms)
    if renew or not names or list(contacts.trustees) != names:
        contacts = _new_contacts(terms, names, site)
        with Store(folder) as store:
            Documents(store, TELLERS).put(_contacts_name(terms), contacts.written)
    if not terms.charter:
        _put_relay(client, meeting, terms, contacts)
    return list_tellers(client, folder, terms)


def _new_contacts(terms: MeetingTerms, names: Sequence[str], site: str) -> Contacts:
    if terms.charter:
        text = "the tellers cannot change any more, because members' links name them"
        raise local_error(text, code="tellers-fixed")
    is_usable = all(0 < len(name.encode()) <= MAX_NAME_BYTES for name in names)
    if len(names) > MAX_TELLERS or len(set(names)) < len(names) or not is_usable:
        raise local_error(
            f"name at most {MAX_TELLERS} different tellers, in {MAX_NAME_BYTES} bytes each",
            code="tellers-invalid",
            most=MAX_TELLERS,
        )
    return Contacts(
        f"{site.rstrip('/')}/", terms.meeting_id.hex(), {name: Contact() for name in names}
    )


def list_tellers(client: Client, folder: Path, terms: MeetingTerms) -> list[Teller]:
    """Return the tellers who were invited from this folder. Raises LocalError."""
    contacts = _read_contacts(folder, terms)
    if not contacts.trustees:
        return []
    public_keys: dict[str, Trustee] = {}
    with suppress(NotFound):  # the invitation was interrupted; making new links repeats it
        for file in client.get_relay(contacts.tokens[0]).files:
            with suppress(ValueError):  # the relay also has files of other kinds
                trustee = PublicKeys.read(file.content).trustee
                public_keys[trustee.name] = trustee
    return [Teller(name, contacts.link(name), public_keys.get(name)) for name in contacts.trustees]


def retire(client: Client, folder: Path, meeting: str, terms: MeetingTerms) -> None:
    """Delete the meeting's key from this machine, and close the tellers' relay."""
    contacts = _read_contacts(folder, terms)
    if contacts.trustees:
        _put_relay(client, meeting, terms, contacts, closed=True)
    with Store(folder, create=False) as store:
        Documents(store, TELLERS).delete(_contacts_name(terms))
    forget_backup(folder, terms)
    ElectionKey.at(folder, terms.meeting_id).delete()


def _put_relay(
    client: Client, meeting: str, terms: MeetingTerms, contacts: Contacts, *, closed: bool = False
) -> None:
    """Store the relay through which the tellers exchange their files."""
    # Web servers find the meeting's votes by the id and the name in this draft.
    draft = Draft(terms.meeting_id, meeting, tuple(contacts.trustees))
    client.put_relay(terms.meeting_id, contacts.tokens, draft=draft.written, closed=closed)


def _read_contacts(folder: Path, terms: MeetingTerms) -> Contacts:
    name = _contacts_name(terms)
    with Store(folder, create=False) as store:
        content = Documents(store, TELLERS).get(name)
    contacts = Contacts.read(content, folder / name)
    contacts.lead_to(contacts.site, folder)
    return contacts


def _contacts_name(terms: MeetingTerms) -> str:
    return f"keys/{terms.meeting_id.hex()}.tellers"
