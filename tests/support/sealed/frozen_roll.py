"""Leaves a secret ballot's setup as versions up to 0.7 did: on a frozen roll, with no electorate.

No step makes such a setup any more, but one that exists must still be announced and finished.
"""

from quorate_client import ActionOutcome, Client
from quorate_office.election_toml import read_election_file
from quorate_office.sealed import announcing
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_record.formats.definition import Definition


def freeze_roll(client: Client, setup: SetupFolder, passphrase: str = "") -> Definition:
    """Freeze the roll, and write the definition. Trustees must have made their keys."""
    written = read_election_file(setup.file)
    if written.sealed.key_holder:
        announcing.create_key(client, setup, written, passphrase)
    draft = setup.draft()
    definition = client.define_sealed(written, draft.election_id, setup.keys(draft))
    for content in written.attachments.values():
        client.put_attachment(content)
    assert client.freeze_roll(definition).outcome == ActionOutcome.DONE
    setup.put(setup.definition_file, definition.written)
    return definition
