"""Cryptographic primitives: the standards' test vectors, and malicious keys and signatures."""

import hmac
from collections.abc import Iterator
from contextlib import suppress

import pytest
import rfc8785
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.hmac import HMAC
from cryptography.hazmat.primitives.hpke import AEAD, KDF, KEM, Suite
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from quorate_proto.signing.ed25519 import is_of_small_order, is_signed
from quorate_proto.signing.encoding import from_json, to_json
from quorate_record.crypto import hpke
from quorate_record.crypto.onion import derive
from quorate_record.formats.x25519 import is_low_order, is_public_key
from support import trust
from support.forgery import edwards
from support.vectors import exchanges, signatures, symmetric

unhex = bytes.fromhex


def test_sealing_is_that_of_rfc_9180_appendix_a_1() -> None:
    public = unhex("3948cfe0ad1ddb695d780e59077195da6c56506b027329794ab02bca80815c4d")
    private = unhex("4612c550263fc8ad58375df3f557aac531d26850903e55a9f23f21d8534e8ac8")
    ephemeral = unhex("52c4a758a802cd8b936eceea314432798d5baf2d7e9235dc084ab1b9cfa2f736")
    info, plain = b"Ode on a Grecian Urn", b"Beauty is truth, truth beauty"

    enc, key, nonce = hpke.key_schedule(public, info, ephemeral)

    assert enc.hex() == "37fda3567bdbd628e88668c3c8d7e97d1d1253b6d4ea6d44c150f741f1bf4431"
    assert key.hex() == "4531685d41d65f03dc48f6b8302c05b0"
    assert nonce.hex() == "56d890e5accaaf011cff4b7d"
    sealed = AESGCM(key).encrypt(nonce, plain, b"Count-0")
    assert sealed.hex() == (
        "f938558b5d72f1a23810b4be2ab4f84331acc02fc97babc53a52ae8218a355a96d8770ac83d07bea87e13c512a"
    )
    box = hpke.seal(public, info, plain, ephemeral)
    assert hpke.unseal(hpke.private_key(private), info, box) == plain


@pytest.mark.parametrize("length", [0, 1, 15, 16, 64, 4096])
def test_hpke_interoperates_with_the_library_in_both_directions(length: int) -> None:
    private = X25519PrivateKey.from_private_bytes(bytes(range(32)))
    public = private.public_key()
    suite = Suite(KEM.X25519, KDF.HKDF_SHA256, AEAD.AES_128_GCM)
    plain, info = bytes(length), b"for this"

    ours = hpke.seal(public.public_bytes_raw(), info, plain, b"e" * 32)
    theirs = suite.encrypt(plain, public, info)

    assert suite.decrypt(ours, private, info) == plain
    assert hpke.unseal(private, info, theirs) == plain
    assert hpke.unseal(private, b"for that", theirs) is None
    assert len(ours) == len(theirs) == length + 48


def test_a_box_whose_ephemeral_key_is_of_low_order_does_not_open() -> None:
    private = X25519PrivateKey.from_private_bytes(bytes(range(32)))
    for enc in (bytes(32), b"\1" + bytes(31), b"\xec" + b"\xff" * 30 + b"\x7f"):
        assert hpke.unseal(private, b"", enc + bytes(32)) is None
    assert hpke.unseal(private, b"", b"short") is None


def test_keys_are_derived_as_in_rfc_5869() -> None:
    seed, salt = b"\x0b" * 22, bytes(range(13))
    assert derive(seed, salt, bytes(range(0xF0, 0xFA))).hex() == (
        "3cb25f25faacd57a90434f64d0362f2a2d2d0a90cf1a5a4c5db02d56ecc4c5bf"
    )
    assert derive(seed, b"", b"").hex() == (
        "8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d"
    )


RFC_8032 = """
9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60
:e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e06522490155
5fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b
c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7
af82:6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac
18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a
"""
"""Section 7.1, tests 1 and 3: secret key, message, signature."""


def test_signatures_are_those_of_rfc_8032() -> None:
    lines = RFC_8032.split()
    for secret, message_and_r, rest in zip(lines[::3], lines[1::3], lines[2::3], strict=True):
        message, r = message_and_r.split(":")
        key, signature = Ed25519PrivateKey.from_private_bytes(unhex(secret)), unhex(r + rest)
        assert key.sign(unhex(message)) == signature
        assert is_signed(key.public_key().public_bytes_raw(), unhex(message), signature)


def test_canonical_json_is_that_of_rfc_8785() -> None:
    """Section 3.2.3: names are sorted as UTF-16, not as UTF-8."""
    names = {"\u20ac": 1, "\r": 2, "\ufb33": 3, "1": 4, "\U0001f600": 5, "\x80": 6, "\xf6": 7}
    written = to_json(names)
    assert [written.index(b":%d" % n) for n in (2, 4, 6, 7, 1, 5, 3)] == sorted(
        written.index(b":%d" % n) for n in range(1, 8)
    )
    assert (
        to_json("\x0f\n'A'B\"\\\\\"/\u20ac$") == '"\\u000f\\n\'A\'B\\"\\\\\\\\\\"/\u20ac$"'.encode()
    )


def test_canonical_json_is_that_of_the_library_for_rfc_8785() -> None:
    letters = "".join(map(chr, range(0x300))) + "\u2028\ufeff\U0001f600"
    values: dict[str, object] = {
        "text": letters,
        "~": [True, False, 0, -1, 2**53 - 1, 1 - 2**53],
        "": {},
        "A": (),
    }
    others: tuple[object, ...] = (letters, values, [[values]], {'\x7f"\\\n': 1, "a": 2, "B": 3})
    for value in (*letters, *others):
        assert to_json(value) == rfc8785.dumps(value)  # type: ignore[arg-type]


@pytest.mark.parametrize(
    "spelling",
    [b"1.0", b"1e0", b"-0", b"01", b" 1", b"null", b"9007199254740992", b'{"b":1,"a":1}',
     b'{"a":1,"a":1}', b'"\\u0041"', b'"\\/"', b'"\\ud800"', b"NaN", b'{"a": 1}', b"\xef\xbb\xbf1",
     b'"\xff"', b"[" * 17 + b"]" * 17, b""],
)  # fmt: skip
def test_only_canonical_json_is_accepted(spelling: bytes) -> None:
    with pytest.raises(ValueError, match="canonical JSON"):
        from_json(spelling)


# ---------------------------------------------------------------------- edge cases


def library_verifies(case: signatures.Signature) -> bool:
    try:
        Ed25519PublicKey.from_public_bytes(case.key).verify(case.signature, case.message)
    except InvalidSignature:
        return False
    return True


def test_ed25519_edge_cases_get_the_verdicts_of_rfc_8032() -> None:
    for cases, verdict in ((signatures.valid(), True), (signatures.invalid(), False)):
        for case in cases:
            assert library_verifies(case) is verdict, case.name
            assert is_signed(case.key, case.message, case.signature) is verdict, case.name


def test_a_point_of_small_order_is_refused_although_the_equation_holds() -> None:
    for case in signatures.of_small_order():
        assert not is_signed(case.key, case.message, case.signature), case.name
        is_canonical = edwards.encode(edwards.decode(case.key)) == case.key
        if is_canonical:  # libraries differ on the other keys
            assert library_verifies(case), case.name


def test_x25519_edge_cases_give_the_secrets_of_rfc_7748() -> None:
    """A low-order key gives a zero shared secret: the library refuses, and so do we."""
    for case in exchanges.cases():
        try:
            point = X25519PublicKey.from_public_bytes(case.point)
            shared = hpke.private_key(case.secret).exchange(point)
        except ValueError:
            shared = None
        assert shared == case.shared, case.name
        assert is_low_order(case.point) is (shared is None), case.name
        is_canonical = int.from_bytes(case.point, "little") < edwards.P
        assert is_public_key(case.point) is (is_canonical and shared is not None), case.name


def test_hkdf_edge_cases_give_the_outputs_of_rfc_5869() -> None:
    for name, seed, salt, info, output in symmetric.derivations():
        assert HKDF(SHA256(), len(output), salt, info).derive(seed) == output, name
        assert derive(seed, salt, info) == symmetric.hkdf(seed, salt, info, 32), name
    with pytest.raises(ValueError, match=str(symmetric.MAX_DERIVED_BYTES)):
        HKDF(SHA256(), symmetric.MAX_DERIVED_BYTES + 1, b"", b"")


def test_hmac_edge_cases_give_the_tags_of_rfc_2104_and_no_other_tag_verifies() -> None:
    for name, key, message, tag in symmetric.macs():
        assert hmac.digest(key, message, "sha256") == tag, name
        keyed = HMAC(key, SHA256())
        keyed.update(message)
        keyed.copy().verify(tag)
        for change, modified in symmetric.modified_tags(tag):
            with suppress(InvalidSignature):
                keyed.copy().verify(modified)
                pytest.fail(f"{name}: verified with the tag {change}")


def test_a_box_opens_only_with_the_tag_of_sp_800_38d() -> None:
    private = hpke.private_key(bytes(range(32)))
    enc, key, nonce = hpke.key_schedule(private.public_key().public_bytes_raw(), b"", b"e" * 32)
    cases = list(symmetric.encryptions(key, nonce))
    for name, plain, ciphertext, tag in cases:
        assert AESGCM(key).encrypt(nonce, plain, None) == ciphertext + tag, name
        assert hpke.unseal(private, b"", enc + ciphertext + tag) == plain, name
    case = next(case for case in cases if case.name == "plaintext of 16 bytes")
    for change, modified in symmetric.modified_tags(case.tag):
        assert hpke.unseal(private, b"", enc + case.ciphertext + modified) is None, change


# ---------------------------------------------------------------------- signatures made to trick


def test_anybody_could_sign_for_the_fourteen_keys_of_small_order() -> None:
    small = {unhex(each) for each in trust.vectors()["small_order"]}
    assert small == set(edwards.small_order_encodings())
    for key in small:
        assert is_of_small_order(key)
        message, signature = next(_forged(key))
        assert not is_signed(key, message, signature)


def _forged(key: bytes) -> Iterator[tuple[bytes, bytes]]:
    """Sign for a key without its secret: S = 0, and an R that cancels what is left."""
    point = edwards.decode(key)
    assert point is not None
    for at in range(100):
        message = b"ballot %d" % at
        for r in edwards.small_order_encodings():
            left = edwards.multiply(edwards.challenge(r, key, message) % 8, point)
            if edwards.encode(((edwards.P - left[0]) % edwards.P, left[1])) == r:
                yield message, r + bytes(32)


def test_ed25519_edge_cases_of_taming_the_many_eddsas_have_the_specified_results() -> None:
    """Libraries differ in these (Chalkias, Garillot, Nikolaenko 2020); nodes and auditors can't."""
    message, secret, nonce = b"a ballot", 12345, 67890
    torsion = edwards.torsion_point()
    honest = edwards.multiply(secret, edwards.BASE)
    mixed = edwards.add(honest, torsion)

    def sign(key: edwards.Point, r: edwards.Point) -> tuple[bytes, bytes]:
        k = edwards.challenge(edwards.encode(r), edwards.encode(key), message)
        s = (nonce + k * secret) % edwards.ORDER
        return edwards.encode(key), edwards.encode(r) + s.to_bytes(32, "little")

    r = edwards.multiply(nonce, edwards.BASE)
    key, signature = sign(honest, r)
    assert is_signed(key, message, signature)
    s = int.from_bytes(signature[32:], "little") + edwards.ORDER
    assert not is_signed(key, message, signature[:32] + s.to_bytes(32, "little")), "S above L"
    # With a point of small order added, an equation with cofactor holds; without it, only if the
    # challenge happens to be a multiple of 8.
    seen = set[bool]()
    for at in range(64):
        message = b"ballot %d" % at
        key, signature = sign(mixed, r)
        k = edwards.challenge(signature[:32], key, message)
        assert is_signed(key, message, signature) is (k % 8 == 0)
        seen.add(k % 8 == 0)
    assert seen == {True, False}
    key, signature = sign(honest, edwards.add(r, torsion))
    assert not is_signed(key, message, signature), "R with a point of small order"
