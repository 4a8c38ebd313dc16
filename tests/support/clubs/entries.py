"""Electorates on real nodes, written through the client alone. Entries are numbered from 1."""

import secrets
from collections.abc import Iterable, Sequence
from dataclasses import replace

from quorate_client import Client, RollChange, SealedStage, VoterKey
from quorate_client.models import SealedTerms, WrittenElection
from quorate_counting.definition import Definition as Asked
from quorate_proto.signing.codes import derive_lookup, make_code, read_code
from quorate_proto.signing.encoding import digest
from quorate_proto.signing.roll import Add, Reissue, hash_name
from quorate_proto.v1.roll_pb2 import VoterDetails
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats.signed_messages import Head
from support.sealed.on_nodes import TRUSTEES, Announced, accepted, set_peers

SALT = b"salt" * 4
Change = tuple[RollChange, VoterDetails]


class Entries:
    """The codes and keys of an electorate, and the changes that write it."""

    def __init__(self, cluster: bytes, names: Sequence[str], electorate_id: bytes = b"") -> None:
        self.cluster = cluster
        self.id = electorate_id or secrets.token_bytes(16)
        self.numbers = {name: number for number, name in enumerate(names, 1)}

    def code(self, name: str, version: int = 1) -> str:
        return make_code(digest(self.id + f"{name} {version}".encode())[:16])

    def login_code(self, name: str, version: int) -> str:
        """Return the code from which the entry's keys derive."""
        return self.code(name, version)

    def key(self, name: str, version: int = 1) -> VoterKey:
        key = VoterKey.from_code(name, self.login_code(name, version), self.cluster)
        return replace(key, electorate=self.id)

    def change(self, name: str, version: int = 1) -> Change:
        """Return the addition of an entry, or from version 2 on its new keys."""
        number = self.numbers.setdefault(name, len(self.numbers) + 1)
        keys = self.key(name, version).public_pair
        if version == 1:
            act = Add(number, "member", 1, *keys, hash_name(name, number, SALT))
        else:
            act = Reissue(number, version, *keys)
        lookup = derive_lookup(read_code(self.code(name, version)))
        details = VoterDetails(number=number, code_lookup=lookup, key_pairs=version, salt=SALT)
        return RollChange(act, name), details

    def additions(self) -> list[Change]:
        return [self.change(name) for name in self.numbers]


def write(client: Client, names: Sequence[str], electorate_id: bytes = b"") -> tuple[Entries, Head]:
    """Write an electorate of these names. Return its entries and the head of its log."""
    entries = Entries(client.get_roll_head().cluster, names, electorate_id)
    assert apply(client, entries, entries.additions()) == "DONE"
    head = client.get_roll_head(electorate=entries.id)
    return entries, Head(head.rows, head.root)


def apply(client: Client, entries: Entries, changes: Iterable[Change]) -> str:
    """Apply changes to an electorate, and return the outcome's name."""
    return client.change_electorate(entries.id, changes).outcome.name


def announce_plain(client: Client, name: str, asked: Asked, names: Sequence[str]) -> Entries:
    entries, head = write(client, names)
    assert client.put_draft(name, asked)
    assert client.announce_election(name, asked, electorate=(entries.id, head))
    return entries


def announce_sealed(
    client: Client, asked: Asked, names: Sequence[str]
) -> tuple[Announced, Entries]:
    """Open a sealed election, whose name is its title."""
    entries, head = write(client, names)
    terms = SealedTerms(TRUSTEES, min_cast=1, min_class=1, wait_board=0, wait_last=0, complaints=0)
    trustees = tuple(derive_keys(secrets.token_bytes(32), entries.id) for _ in TRUSTEES)
    read_token = secrets.token_bytes(32)
    preview = client.define_sealed(
        WrittenElection(asked.title, asked, terms),
        entries.id,
        {name: keys.public(name) for name, keys in zip(TRUSTEES, trustees, strict=True)},
        voters={(asked.groups[0], 1): len(names)},
        read_token=read_token,
    )
    definition = replace(preview, roll=head)
    accepts, checked = accepted(definition, trustees)
    assert client.announce_sealed(definition, accepts, checked, read_token=read_token)
    set_peers(client, asked.title, SealedStage.OPEN)
    voters = {name: entries.key(name) for name in names}
    return Announced(definition, voters, entries.numbers, trustees), entries
