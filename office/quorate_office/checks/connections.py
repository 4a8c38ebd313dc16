"""Which outside servers a check may contact, and why a connection to one has failed."""

import os
import socket
import ssl

from quorate_common.messages import Message
from quorate_office.mail.replies import clean_reply

UNCHECKED_DOMAINS = "QUORATE_UNCHECKED_DOMAINS"
"""The environment variable with the domains that no check contacts, separated by commas."""

# OpenSSL's X509_V_ERR_* numbers.
_CERTIFICATE_EXPIRED = 10
_HOSTNAME_MISMATCH = 62
_IP_ADDRESS_MISMATCH = 64


def is_exempt(host: str) -> bool:
    """Return whether the operator has switched off the checks of a host, or of its domain."""
    domains = os.environ.get(UNCHECKED_DOMAINS, "").lower().replace(",", " ").split()
    return any(f".{host}".endswith(f".{domain}") for domain in domains)


def describe_failure(host: str, error: BaseException) -> Message:
    """Return why a connection has failed, in words for an officer."""
    if isinstance(error, socket.gaierror):
        text = f"the name {host} was not found; check its spelling and your internet connection"
        return Message(text, code="check-no-name", host=host)
    if isinstance(error, ConnectionRefusedError):
        text = f"{host} refused the connection; nothing is running at that port"
        return Message(text, code="check-refused", host=host)
    # smtplib wraps a timeout in an error of its own.
    if isinstance(error, TimeoutError) or isinstance(error.__context__, TimeoutError):
        text = f"the connection to {host} timed out; the server may be off, or behind a firewall"
        return Message(text, code="check-timeout", host=host)
    if isinstance(error, ssl.SSLError):
        return _describe_tls_failure(host, error)
    reason = clean_reply(getattr(error, "strerror", "") or str(error))
    text = f"the connection to {host} failed: {reason}"
    return Message(text, code="check-broken", host=host, reason=reason)


def _describe_tls_failure(host: str, error: ssl.SSLError) -> Message:
    if not isinstance(error, ssl.SSLCertVerificationError):
        text = (
            f"no encrypted connection to {host} is possible; it may have no certificate yet, or "
            "the port is wrong"
        )
        return Message(text, code="check-no-tls", host=host)
    whose = f"the certificate of {host}"
    verify_code = getattr(error, "verify_code", 0)
    if verify_code == _CERTIFICATE_EXPIRED:
        return Message(f"{whose} has expired", code="check-expired", host=host)
    if verify_code in {_HOSTNAME_MISMATCH, _IP_ADDRESS_MISMATCH}:
        text = f"{whose} is for another name"
        return Message(text, code="check-other-name", host=host)
    text = f"{whose} is not from a trusted issuer"
    return Message(text, code="check-untrusted", host=host)
