"""Onion encryption of ballots, and one step of the decryption mix net.

A ballot has one layer for each trustee, the first trustee's outermost. All randomness derives from
one seed. With the seed and the vote, a voter can rebuild the same bytes: to resend them, to find
them in every list, and to prove what a trustee received.

A trustee decrypts one layer of all ballots of one weight:

Rule 1: an input that does not decrypt is listed unchanged as *unopened*.
Rule 2: of equal outputs, one is kept. The output is listed with its count, but the inputs are not,
so nobody learns who copied whom.
Rule 3: the outputs, sorted as bytes, are the next list. Sorting hides the order of the inputs.
"""

from base64 import b32encode
from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from quorate_proto.signing.encoding import digest, tag, u8
from quorate_record.crypto import hpke
from quorate_record.formats import ballots
from quorate_record.formats.definition import Definition

SEED_BYTES = 32
_TRACKER_BYTES = 20  # 32 characters of base32


class SealedBallot(NamedTuple):
    """A ballot with all its layers.

    `layers` runs from the ciphertext that is cast, through each trustee's output, to the plaintext.
    `ephemerals` has each layer's secret ephemeral key, which proves that layer's content.
    """

    tracker: str
    layers: tuple[bytes, ...]
    ephemerals: tuple[bytes, ...]

    @property
    def cast(self) -> bytes:
        """The bytes that go to the cluster."""
        return self.layers[0]


def seal_ballot(
    definition: Definition, weight: int, ballot_key: bytes, answers: Sequence[object], seed: bytes
) -> SealedBallot:
    """Encrypt a voter's ballot.

    `ballot_key` is the voter's public key, `answers` has one for each question (see
    `quorate_counting.answers`), and `seed` is 32 fresh random bytes.
    """
    tracker = tracker_of(definition.e, ballot_key, seed)
    layers = [ballots.write(tracker, answers, definition.padded)]
    ephemerals: list[bytes] = []
    # Encrypt from the inside out, so `layers[0]` is always the outermost layer so far.
    for layer in range(len(definition.trustees), 0, -1):
        content = layers[0]
        # The key depends on the content, so one seed never encrypts two contents with one key.
        ephemeral = derive(seed, definition.e, tag("ephemeral") + u8(layer) + digest(content))
        info = hpke.ballot_info(definition.e, weight, layer, ballot_key)
        opening_key = definition.trustees[layer - 1].opening_key
        layers.insert(0, hpke.seal(opening_key, info, content, ephemeral))
        ephemerals.insert(0, ephemeral)
    return SealedBallot(tracker, tuple(layers), tuple(ephemerals))


def tracker_of(e: bytes, ballot_key: bytes, seed: bytes) -> str:
    """Return the tracker, by which a voter finds their vote in the last list.

    `e` is the election hash.
    """
    secret = derive(seed, e, tag("tracker-secret"))
    tracker_hash = digest(tag("tracker") + e + ballot_key + secret)
    return b32encode(tracker_hash[:_TRACKER_BYTES]).decode()


def derive(seed: bytes, salt: bytes, label: bytes) -> bytes:
    """Derive 32 secret bytes from a seed with HKDF (RFC 5869)."""
    return HKDF(algorithm=SHA256(), length=32, salt=salt, info=label).derive(seed)


class LayerInput(NamedTuple):
    """A ballot that a trustee receives. `ballot_key` is the voter's, in the first layer only."""

    box: bytes
    ballot_key: bytes = b""


class LayerOutput(NamedTuple):
    """A decrypted layer. `entries` is the next list; `copies` has each duplicate's count."""

    entries: tuple[bytes, ...]
    unopened: tuple[bytes, ...]
    copies: tuple[tuple[bytes, int], ...]

    @property
    def surplus(self) -> int:
        """The number of duplicates that were dropped."""
        return sum(count - 1 for _, count in self.copies)


def open_layer(  # noqa: PLR0913 - a layer depends on all of these
    definition: Definition,
    layer: int,
    weight: int,
    key: X25519PrivateKey,
    inputs: Sequence[LayerInput],
    *,
    progress: Callable[[], object] = lambda: None,
) -> LayerOutput:
    """Decrypt one layer of the ballots of one weight (rules 1 to 3).

    Layers are numbered from 1. `progress` is called after each ballot.
    """
    outputs: Counter[bytes] = Counter()
    unopened: list[bytes] = []
    length = definition.entry_bytes(layer)
    # Only the first layer is bound to each voter's key. In the others all ballots share one `info`.
    shared_info = None if layer == 1 else hpke.ballot_info(definition.e, weight, layer, b"")
    for box, ballot_key in inputs:
        info = shared_info or hpke.ballot_info(definition.e, weight, layer, ballot_key)
        inner = hpke.unseal(key, info, box)
        if inner is None or len(inner) != length:
            unopened.append(box)
        else:
            outputs[inner] += 1
        progress()

    entries = tuple(sorted(outputs))
    copies = tuple((entry, outputs[entry]) for entry in entries if outputs[entry] > 1)
    return LayerOutput(entries, tuple(sorted(unopened)), copies)
