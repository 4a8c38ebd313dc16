"""TLS to servers outside the cluster, such as mail servers and voting sites."""

import ssl


def system_context() -> ssl.SSLContext:
    """Return a client context that verifies certificates with the operating system's trust store.

    OpenSSL's own store is empty in python.org's build for macOS.
    """
    import truststore  # noqa: PLC0415 - it loads the system's libraries, which few commands need

    context = truststore.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.set_default_verify_paths()  # SSL_CERT_FILE also counts on macOS and Windows
    return context


def unverified_context() -> ssl.SSLContext:
    """Return a client context that accepts any certificate. Send no secret through it."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context
