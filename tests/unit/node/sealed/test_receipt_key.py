"""A file that holds no usable receipt key is refused, with the reason."""

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from cryptography.hazmat.primitives.serialization import NoEncryption

from quorate_node.errors import SetupError
from quorate_node.sealed.receipt_key import (
    from_pem,
    load_or_create_key,
    receipts_dir,
    to_encrypted_pem,
    to_pem,
)

KEY = Ed25519PrivateKey.from_private_bytes(bytes(32))
ENCRYPTION = "the key must be encrypted for an import, and unencrypted in the data folder"


@pytest.mark.parametrize(
    ("pem", "passphrase", "problem"),
    [
        (to_pem(KEY, NoEncryption()), "a passphrase", ENCRYPTION),
        (to_encrypted_pem(KEY, "a passphrase"), None, ENCRYPTION),
        (b"no key", None, "not a readable receipt key"),
        (to_pem(X25519PrivateKey.generate(), NoEncryption()), None, "not a receipt key (Ed25519)"),
    ],
    ids=["unencrypted export", "encrypted in the data folder", "no PEM", "another algorithm"],
)
def test_an_unusable_key_is_refused(pem, passphrase, problem):
    with pytest.raises(SetupError) as refusal:
        from_pem(pem, passphrase, "key.pem")
    assert str(refusal.value) == f"key.pem: {problem}"


def test_a_key_file_that_cannot_be_read_is_named(tmp_path):
    (receipts_dir(tmp_path) / "key.pem").mkdir()
    with pytest.raises(SetupError, match=r"cannot use .*receipts/key\.pem"):
        load_or_create_key(tmp_path)
