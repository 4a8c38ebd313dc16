"""The rules for which officer of a hosted desk may save the key of an election or a meeting.

A key reveals every vote. So:

Rule 1. Only the officer who made or restored the key can save it.
Rule 2. They must still have a passkey of that time. A colleague can reset their account, or remove
        it and invite the same name, but gets no key that way.
"""

from dataclasses import replace
from pathlib import Path

from quorate_client import Client
from quorate_client.acting import acting_officer
from quorate_common.messages import Message
from quorate_office.accounts.store import AccountStore
from quorate_office.sealed.election_key import ElectionKey, KeyMaker
from quorate_proto.signing.encoding import to_base64
from quorate_record.meetings import MeetingTerms


def objection_to_saving(
    client: Client, folder: Path, key: ElectionKey, terms: MeetingTerms | None = None
) -> Message | None:
    """Return why the acting officer may not save a key. A meeting's key comes with its `terms`."""
    maker = key.read_maker() or _maker_in_log(client, key, terms)
    if maker is None:
        return Message(
            "this desk does not know who made this key, so nobody can save it here; use the "
            "backup that you have, or ask the server's operator",
            code="key-maker-unknown",
        )
    if maker.name != acting_officer():
        text = f"only {maker.name}, who made this key, can save a backup of it"
        return Message(text, code="key-of-other", name=maker.name)
    officer = AccountStore(folder).current().named(maker.name)
    if officer is None or all(passkey.created > maker.at for passkey in officer.passkeys):
        return Message(
            "your passkeys were replaced after this key was made, so you cannot save it here; use "
            "the backup that you have, or ask the server's operator",
            code="key-older-than-passkeys",
        )
    return None


def _maker_in_log(client: Client, key: ElectionKey, terms: MeetingTerms | None) -> KeyMaker | None:
    """Return who first used a key of version 0.3, which recorded no maker."""
    election_id = key.read().election_id
    if terms is None:
        action_name = "freeze"
        fields = {"id": election_id}
    else:
        action_name = "meeting"
        fields = {"replaces": replace(terms, charter=b"").digest, "terms": terms.digest}
    wanted = {name: to_base64(value) for name, value in fields.items()}
    for action in client.read_audit_log().actions:
        if action.what == action_name and wanted.items() <= action.object.items():
            return KeyMaker(action.officer, action.at) if action.officer else None
    return None
