"""Reading certificates, and when they are due. `quorate status` needs no more of this package."""

from datetime import timedelta
from pathlib import Path

from cryptography import x509

from quorate_client import LocalError
from quorate_client.files.io import read_file

RENEWAL_WINDOW = timedelta(days=42)  # nodes start to warn at the same time


def read_certificates(path: Path) -> list[x509.Certificate]:
    """Read one or more certificates from a PEM file. Raises LocalError."""
    try:
        return x509.load_pem_x509_certificates(read_file(path))
    except ValueError as error:
        raise LocalError(f"{path}: not a certificate in PEM; nothing was changed") from error
