"""Choosing the address, and checking the certificate, with which a hall's phones reach the site.

A hall is the room of a meeting, whose members vote over its local network (`quorate start --lan`).

Rule 1: only this machine's interfaces are read. Nothing is sent and no name is resolved, because a
hall's network may have no internet, no default route and no DNS.
Rule 2: plain HTTP is never served at a public address.
"""

import re
import socket
import ssl
import struct
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from cryptography import x509

from quorate_client import LocalError
from quorate_client.files.io import read_file
from quorate_office.network.lan import is_lan_address
from quorate_operations.hostnames import is_loopback, parse_ip, validate_host

if sys.platform != "win32":  # its command line imports this module for the help
    import fcntl

# The ioctls of netdevice(7), and where their results lie in a `struct ifreq`.
_SIOCGIFFLAGS = 0x8913
_SIOCGIFADDR = 0x8915
_FLAGS_OFFSET = 16
_ADDRESS_BYTES = slice(20, 24)
_CONNECTED = 0x1 | 0x2 | 0x40
"""IFF_UP, IFF_BROADCAST and IFF_RUNNING. Loopback and most VPNs' tunnels have no broadcast."""
_VIRTUAL = re.compile(
    r"br-[0-9a-f]{12}$|docker|podman|cni|flannel|virbr|lx[cd]br|incusbr|mpqemubr|waydroid"
    r"|vboxnet|vmnet|tap|tun|wg|zt|ham|vpn|tailscale"
)
"""How the interfaces of containers, virtual machines and VPNs are named."""
_LINK_LOCAL = "169.254."


@dataclass(frozen=True, slots=True)
class Interface:
    """A connection to a network, with this machine's IPv4 address there."""

    name: str
    address: str
    has_default_route: bool = False

    def __str__(self) -> str:
        return f"{self.address} ({self.name})"


@dataclass(frozen=True, slots=True)
class LanOptions:
    """The officer's options for a hall. `tls` has the files of a certificate and its key."""

    address: str | None = None
    tls: tuple[Path, Path] | None = None
    name: str | None = None


@dataclass(frozen=True, slots=True)
class LanSite:
    """The site for a hall: the `address` it listens on, and the `host` in its links.

    `others` are this machine's local networks that were not chosen.
    """

    address: str
    host: str
    tls: tuple[Path, Path] | None = None
    others: Sequence[Interface] = ()

    def url(self, port: int) -> str:
        """Return the site's address."""
        scheme = "https" if self.tls else "http"
        return f"{scheme}://{self.host}:{port}"


def plan_site(options: LanOptions, former_address: str = "") -> LanSite:
    """Return the site for these options. Raises LocalError.

    Printed letters may have the `former_address`, so it is kept if this machine still has it.
    """
    others = list[Interface]()
    if options.address is None:
        chosen, *others = rank_interfaces(list(interfaces()), former_address)
        address = chosen.address
    else:
        address = _check_address(options.address, is_encrypted=options.tls is not None)
    if options.tls is None:
        return LanSite(address, address, None, others)
    certificate_file, key_file = (file.absolute() for file in options.tls)
    certificate = _read_certificate(certificate_file, key_file)
    host = _choose_host(certificate, certificate_file, address, options.name)
    return LanSite(address, host, (certificate_file, key_file), others)


def rank_interfaces(connected: Sequence[Interface], former_address: str = "") -> list[Interface]:
    """Return the local networks, first the one that phones are likeliest in. Raises LocalError."""

    def unlikelihood(interface: Interface) -> tuple[bool, ...]:
        return (
            interface.address != former_address,
            interface.address.startswith(_LINK_LOCAL),
            not interface.name.startswith("wl"),  # Wi-Fi, which may be this machine's own hotspot
            not interface.has_default_route,
        )

    real = [interface for interface in connected if not _VIRTUAL.match(interface.name)]
    local = [interface for interface in real if is_lan_address(interface.address)]
    if local:
        return sorted(local, key=unlikelihood)
    if real:
        raise _public_address(str(real[0]))
    raise LocalError(
        "this computer is not on a local network; join the hall's Wi-Fi and start again, or name "
        "its address there with --lan-address"
    )


def interfaces() -> Iterator[Interface]:
    """Yield this machine's connected interfaces that have an IPv4 address."""
    routed = _names_with_default_route()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        for _, name in socket.if_nameindex():
            request = struct.pack("40s", name.encode())  # struct ifreq
            try:
                flags_reply = fcntl.ioctl(probe, _SIOCGIFFLAGS, request)
                address_reply = fcntl.ioctl(probe, _SIOCGIFADDR, request)
            except OSError:  # it has no address
                continue
            (flags,) = struct.unpack_from("H", flags_reply, _FLAGS_OFFSET)
            if flags & _CONNECTED == _CONNECTED:
                address = socket.inet_ntoa(address_reply[_ADDRESS_BYTES])
                yield Interface(name, address, has_default_route=name in routed)


def _names_with_default_route() -> set[str]:
    try:
        lines = Path("/proc/net/route").read_text().splitlines()
    except OSError:
        return set()
    routes = [line.split() for line in lines]
    return {name for name, destination, *_ in routes if destination == "00000000"}


def has_address(address: str) -> bool:
    """Return whether an IPv4 address is one of this machine's."""
    try:
        with socket.socket() as probe:
            probe.bind((address, 0))
    except OSError:
        return False
    return True


def _check_address(text: str, *, is_encrypted: bool) -> str:
    """Return the address that the officer named, if the site may listen there (rule 2)."""
    parsed = parse_ip(text)
    is_usable = parsed is not None and (is_lan_address(text) or parsed.is_global)
    if not is_usable or ":" in text or not has_address(text):
        known = ", ".join(map(str, interfaces())) or "none"
        raise LocalError(
            f"--lan-address: {text!r:.80} is not an IPv4 address of this computer on a network; "
            f"it has {known}"
        )
    if not (is_encrypted or is_lan_address(text)):
        raise _public_address(text)
    return text


def _public_address(address: str) -> LocalError:
    return LocalError(
        f"{address} is a public address, where the whole internet would reach the voting site; "
        "join a local network, or name that address with --lan-address and add --certificate and "
        "--key, or see docs/operations/going-public.md"
    )


def _read_certificate(file: Path, key: Path) -> x509.Certificate:
    """Return the site's certificate, if it is valid now and OpenSSL takes it with the key."""

    def refuse_passphrase() -> str:
        raise LocalError(f"{key}: the key has a passphrase; remove it with `openssl pkey`")

    # Both files are read here, because OpenSSL would not say which one it cannot read.
    chain = read_file(file)
    read_file(key)
    try:
        certificate = x509.load_pem_x509_certificate(chain)
        _ = certificate.extensions  # they are parsed only on access
    except ValueError:
        raise LocalError(f"{file}: not a certificate in PEM, such as fullchain.pem") from None
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(file, key, refuse_passphrase)
    except ssl.SSLError as error:
        if error.reason in {"KEY_VALUES_MISMATCH", "NO_CERTIFICATE_ASSIGNED"}:
            raise LocalError(f"{key}: not the key of the first certificate in {file}") from None
        cause = error.reason or "the key must be a private key in PEM, such as privkey.pem"
        raise LocalError(f"{file}, {key}: cannot be used: {cause}") from None
    _check_validity(certificate, file)
    return certificate


def _check_validity(certificate: x509.Certificate, file: Path) -> None:
    start = certificate.not_valid_before_utc
    end = certificate.not_valid_after_utc
    now = datetime.now(UTC)
    if now > end:
        raise LocalError(f"{file}: expired on {end:%Y-%m-%d %H:%M} UTC; get a new certificate")
    if now < start:
        raise LocalError(
            f"{file}: not valid before {start:%Y-%m-%d %H:%M} UTC; check this computer's clock"
        )


def _choose_host(
    certificate: x509.Certificate, file: Path, address: str, wanted: str | None
) -> str:
    """Return `wanted` if the certificate is for it, or by default its first name for phones."""
    names = _names_in(certificate)
    candidates = names if wanted is None else [validate_host(wanted).lower()]
    for host in candidates:
        if parse_ip(host):
            if host == address and host in names:
                return host
        elif "*" not in host and not is_loopback(host) and _covers(names, host):
            return validate_host(host)
    covered = ", ".join(names) or "no name (it has no subjectAltName)"
    needed = wanted or f"one name or {address}"
    raise LocalError(
        f"{file}: is for {covered}, and not for {needed}; get another certificate, or choose a"
        " name that it covers with --lan-name"
    )


def _names_in(certificate: x509.Certificate) -> list[str]:
    """Return a certificate's DNS names, in lower case, and then its IP addresses."""
    names = list[str]()
    with suppress(x509.ExtensionNotFound):
        listed = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        names += map(str.lower, listed.get_values_for_type(x509.DNSName))
        names += map(str, listed.get_values_for_type(x509.IPAddress))
    return names


def _covers(names: Sequence[str], host: str) -> bool:
    """Return whether a certificate's `names` have a DNS name, as it is or by a wildcard."""
    _, _, parent_domain = host.partition(".")
    return host in names or f"*.{parent_domain}" in names
