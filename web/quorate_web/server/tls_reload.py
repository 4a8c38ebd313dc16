"""TLS certificate reload. New connections use a renewed certificate; open ones keep the old."""

import asyncio
import logging
import ssl
from pathlib import Path

from cryptography import x509

from quorate_client import LocalError
from quorate_common.files.reading import read_bytes
from quorate_web.server.settings import Settings

log = logging.getLogger(__name__)

POLL_S = 5.0


class Certificate:
    """The server's certificate and key. Raises LocalError if they cannot be used.

    `context` and `names` are replaced when the files change. A context is never loaded twice:
    OpenSSL keeps one certificate for each key type, and would go on serving the old one.
    """

    def __init__(self, certificate: Path, key: Path) -> None:
        self._files = certificate, key
        self._loaded_mtimes = _mtimes(*self._files)
        try:
            self.context, self.names = _load(certificate, key)
        except (OSError, ValueError) as error:
            raise LocalError(
                f"{certificate}, {key}: {_reason(error)}; they must be PEM files, "
                "the key without a passphrase"
            ) from error

    async def watch(self) -> None:
        """Reload the files whenever they change, until cancelled."""
        warned_mtimes = self._loaded_mtimes
        while True:
            await asyncio.sleep(POLL_S)
            mtimes = _mtimes(*self._files)
            if mtimes is None or mtimes == self._loaded_mtimes:
                continue
            try:
                self.context, self.names = _load(*self._files)
            except (OSError, ValueError) as error:  # perhaps only one file is new so far
                if mtimes != warned_mtimes:
                    log.warning("the new certificate can't be used yet: %s", _reason(error))
                warned_mtimes = mtimes
            else:
                self._loaded_mtimes = mtimes
                log.info("a new certificate is used from now on")


def load_certificate(settings: Settings) -> Certificate | None:
    """Return the certificate that the settings name, if any. Raises LocalError."""
    if settings.certificate is None or settings.key is None:
        return None
    return Certificate(settings.certificate, settings.key)


def _load(certificate: Path, key: Path) -> tuple[ssl.SSLContext, frozenset[str]]:
    """Return a new context, and the certificate's host names. Raises OSError and ValueError."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    chain = read_bytes(certificate)
    read_bytes(key)  # This only checks its size: OpenSSL would read it without a limit.
    context.load_cert_chain(certificate, key, _refuse_passphrase)
    try:
        leaf = x509.load_pem_x509_certificate(chain)
        names = leaf.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except (x509.ExtensionNotFound, ValueError):  # OpenSSL reads more than this stricter parser
        return context, frozenset()
    return context, frozenset(map(str.lower, names.get_values_for_type(x509.DNSName)))


def _refuse_passphrase() -> str:
    """Fail when OpenSSL needs a passphrase. Without this callback it would ask at the terminal."""
    raise ValueError("the key has a passphrase")


def _reason(error: Exception) -> str:
    return getattr(error, "strerror", None) or str(error)


def _mtimes(*files: Path) -> tuple[int, ...] | None:
    """Return the files' modification times, or None while one is missing."""
    try:
        return tuple(file.stat().st_mtime_ns for file in files)
    except OSError:
        return None
