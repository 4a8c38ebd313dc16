"""A voter's check: their ballot in each layer, and evidence against a trustee who lost it."""

import hmac
from base64 import b32encode
from typing import Any

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from support.second_reader.basis import (
    WrongError,
    b64,
    fits,
    jcs,
    leaf,
    must,
    parse,
    raw,
    sha,
    tag,
    u,
)
from support.second_reader.ending import Record, files_of

KEM = b"KEM" + u(16, 32)
SUITE = b"HPKE" + u(16, 32) + u(16, 1) + u(16, 1)
EVIDENCE = {
    "after": "b", "before": "b", "election": 32, "ephemeral": 32, "kind": "s", "layer": "p",
    "weight": "p",
}  # fmt: skip


def hkdf(secret: bytes, salt: bytes, info: bytes) -> bytes:
    return hmac.digest(hmac.digest(salt, secret, "sha256"), info + b"\1", "sha256")


def seal(public_key: bytes, info: bytes, plaintext: bytes, ephemeral: bytes) -> bytes:
    """Encrypt by HPKE in base mode (RFC 9180, sections 4.1 and 5.1)."""

    def derive(suite: bytes, salt: bytes, secret: bytes, label: bytes, size: int = 32) -> bytes:
        labelled = b"HPKE-v1" + suite
        return hkdf(labelled + secret, salt, u(16, size) + labelled + label)[:size]

    private = X25519PrivateKey.from_private_bytes(ephemeral)
    enc = private.public_key().public_bytes_raw()
    exchanged = private.exchange(X25519PublicKey.from_public_bytes(public_key))
    shared = derive(KEM, b"", b"eae_prk" + exchanged, b"shared_secret" + enc + public_key)
    context = b"\0"
    for hashed in (b"psk_id_hash", b"info_hash" + info):
        context += hmac.digest(b"", b"HPKE-v1" + SUITE + hashed, "sha256")
    key = derive(SUITE, shared, b"secret", b"key" + context, 16)
    nonce = derive(SUITE, shared, b"secret", b"base_nonce" + context, 12)
    return enc + AESGCM(key).encrypt(nonce, plaintext, None)


def complaint(archive: bytes, number: int, seed: bytes, vote: Any) -> bytes | None:
    """Return `layer` evidence if an opened layer of a valid record lacks this voter's ballot."""
    record = Openings(files_of(archive))
    record.check()
    [row] = [row for row in record.ballots if row["number"] == number]
    key = raw(row["key"])
    weight = row["weight"]
    secret = hkdf(seed, record.e, tag("tracker-secret"))
    tracker = b32encode(sha(tag("tracker") + record.e + key + secret)[:20]).decode()
    after = jcs({"tracker": tracker, "vote": vote}).ljust(record.d["padded"])
    evidence = None
    for j in range(record.n, 0, -1):
        ephemeral = hkdf(seed, record.e, tag("ephemeral") + u(8, j) + sha(after))
        before = record.sealed(j, weight, key, after, ephemeral)
        if record.lacks(j, weight, after):
            data = {"after": after, "before": before, "election": record.e, "ephemeral": ephemeral}
            written = {name: b64(value) for name, value in data.items()}
            evidence = jcs(written | {"kind": "layer", "layer": j, "weight": weight})
        after = before
    must(after == raw(row["ballot"]), "the board has another ballot")
    return evidence


def convicted(archive: bytes, evidence: bytes) -> int | None:
    """Return the number of the trustee whom `layer` evidence convicts, by a valid record."""
    try:
        record = Openings(files_of(archive))
        record.check()
        return record.judge(parse(evidence))
    except WrongError:
        return None


class Openings(Record):
    """A record in which single ballots are looked up."""

    def sealed(self, j: int, weight: int, key: bytes, entry: bytes, ephemeral: bytes) -> bytes:
        info = tag("sealed-ballot") + self.e + u(64, weight) + u(8, j) + (key if j == 1 else b"")
        return seal(raw(self.d["trustees"][j - 1]["opening_key"]), info, entry, ephemeral)

    def lacks(self, j: int, weight: int, entry: bytes) -> bool:
        return (j, weight) in self.leaves and leaf(entry) not in self.leaves[j, weight]

    def judge(self, said: Any) -> int:
        fits(said, EVIDENCE, "evidence")
        must(said["kind"] == "layer" and raw(said["election"]) == self.e, "other evidence")
        j = said["layer"]
        weight = said["weight"]
        after = raw(said["after"])
        before = raw(said["before"])
        must(self.lacks(j, weight, after), "nothing is missing")
        if j == 1:
            rows = [row for row in self.ballots if row["weight"] == weight]
            keys = [raw(row["key"]) for row in rows if row["ballot"] == said["before"]]
        else:
            keys = [] if self.lacks(j - 1, weight, before) else [b""]
        sealed = [self.sealed(j, weight, key, after, raw(said["ephemeral"])) for key in keys]
        must(before in sealed, "no input of this layer")
        return int(self.accounts[j, weight]["by"])
