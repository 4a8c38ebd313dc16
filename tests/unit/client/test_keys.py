"""Voters' key files."""

import stat
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, generate_private_key
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption,
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
)

from quorate_client import LocalError
from quorate_client.keys import (
    FORMER_REGISTRAR_KEY,
    OfficerKey,
    load_former_key,
    load_officer_key,
    load_private_key,
    load_public_key,
    write_key_files,
)


def test_a_new_key_can_be_read_back_from_both_files(tmp_path: Path) -> None:
    public_key = write_key_files(tmp_path / "alice.pem")
    assert load_private_key(tmp_path / "alice.pem").public_key() == public_key
    assert load_public_key(tmp_path / "alice.pem") == public_key
    assert load_public_key(tmp_path / "alice.pem.pub") == public_key


def test_a_private_key_is_readable_by_its_owner_alone(tmp_path: Path) -> None:
    write_key_files(tmp_path / "alice.pem")
    assert stat.S_IMODE((tmp_path / "alice.pem").stat().st_mode) == 0o600


@pytest.mark.parametrize("taken", ["alice.pem", "alice.pem.pub"])
def test_an_existing_file_is_never_overwritten(tmp_path: Path, taken: str) -> None:
    (tmp_path / taken).write_text("precious")
    with pytest.raises(LocalError, match="already exists"):
        write_key_files(tmp_path / "alice.pem")
    assert [path.name for path in tmp_path.iterdir()] == [taken]
    assert (tmp_path / taken).read_text() == "precious"


def test_a_public_key_cannot_sign(tmp_path: Path) -> None:
    write_key_files(tmp_path / "alice.pem")
    with pytest.raises(LocalError, match="a public key"):
        load_private_key(tmp_path / "alice.pem.pub")


def test_a_key_of_another_kind_is_refused(tmp_path: Path) -> None:
    key = generate_private_key(SECP256R1())
    private, public = tmp_path / "ec.pem", tmp_path / "ec.pub"
    private.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    public.write_bytes(
        key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    )
    with pytest.raises(LocalError, match="not an Ed25519 key"):
        load_private_key(private)
    with pytest.raises(LocalError, match="not an Ed25519 key"):
        load_public_key(public)


def test_an_encrypted_key_is_refused(tmp_path: Path) -> None:
    pem = Ed25519PrivateKey.generate().private_bytes(
        Encoding.PEM, PrivateFormat.PKCS8, BestAvailableEncryption(b"secret")
    )
    (tmp_path / "key.pem").write_bytes(pem)
    with pytest.raises(LocalError, match="encrypted"):
        load_private_key(tmp_path / "key.pem")


def test_a_file_without_a_key_is_refused(tmp_path: Path) -> None:
    (tmp_path / "key.pem").write_text("hello")
    with pytest.raises(LocalError, match="not a private key"):
        load_private_key(tmp_path / "key.pem")
    with pytest.raises(LocalError, match="not a key"):
        load_public_key(tmp_path / "key.pem")
    with pytest.raises(LocalError, match="no such key file"):
        load_public_key(tmp_path / "missing.pem")
    with pytest.raises(LocalError, match="cannot be read"):
        load_private_key(tmp_path)


def test_a_public_key_for_which_anyone_can_sign_is_refused(tmp_path: Path) -> None:
    anybodys = Ed25519PublicKey.from_public_bytes(bytes([1]) + bytes(31))
    path = tmp_path / "mallory.pub"
    path.write_bytes(anybodys.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo))
    with pytest.raises(LocalError, match="not a usable voter key"):
        load_public_key(path)


def encode_private(key):
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())


def test_officers_key_needs_that_role_in_the_profile(registrar_profile):
    with pytest.raises(LocalError, match="this needs the operator's certificate"):
        load_officer_key(registrar_profile, "operator")


@pytest.mark.parametrize(
    ("file", "content", "message"),
    [
        ("certificate", b"not PEM", "not the key of"),
        ("key", b"not PEM", "not the key of"),
        ("key", encode_private(Ed25519PrivateKey.generate()), "not a P-256 key"),
    ],
    ids=["damaged certificate", "damaged key", "a voter's key"],
)
def test_unusable_officers_file_is_refused(registrar_profile, file, content, message):
    getattr(registrar_profile.officers["registrar"], file).write_bytes(content)
    with pytest.raises(LocalError, match=message):
        load_officer_key(registrar_profile, "registrar")


def test_former_registrars_key_is_found_by_its_public_point(registrar_profile, tmp_path):
    other, wanted = (OfficerKey(b"", generate_private_key(SECP256R1())) for _ in range(2))
    assert load_former_key(registrar_profile, wanted.point) is None  # there is no such file
    keys = [Ed25519PrivateKey.generate(), other.key, wanted.key]
    (tmp_path / FORMER_REGISTRAR_KEY).write_bytes(b"".join(map(encode_private, keys)))
    assert load_former_key(registrar_profile, wanted.point).point == wanted.point
    assert load_former_key(registrar_profile, b"another point") is None


def test_damaged_former_registrars_key_is_refused(registrar_profile, tmp_path):
    (tmp_path / FORMER_REGISTRAR_KEY).write_text("-----BEGIN X-----\nAAAA\n-----END X-----\n")
    with pytest.raises(LocalError, match="is damaged; ask the operator"):
        load_former_key(registrar_profile, b"a point")
