"""Choosing the address, and checking the certificate, with which a hall's phones reach the site.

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
from quorate_office.lan import is_lan_address
from quorate_operations.hostnames import is_loopback, parse_ip, validate_host

if sys.platform != "win32":  # its command line imports this module for the help
    import fcntl

_SIOCGIFFLAGS, _SIOCGIFADDR = 0x8913, 0x8915  # netdevice(7)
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
    """What the officer has asked for. `tls` has the files of a certificate and its key."""

    address: str | None = None
    tls: tuple[Path, Path] | None = None
    name: str | None = None


@dataclass(frozen=True, slots=True)
class LanSite:
    """Where the site listens, and the `host` in its links. `others` are the networks not chosen."""

    address: str
    host: str
    tls: tuple[Path, Path] | None = None
    others: Sequence[Interface] = ()

    def url(self, port: int) -> str:
        """Return the site's address."""
        return f"{'https' if self.tls else 'http'}://{self.host}:{port}"


def plan_site(options: LanOptions, former_address: str = "") -> LanSite:
    """Return the site for these options. Raises LocalError.

    Printed letters may have the `former_address`, so it is kept if this machine still has it.
    """
    others = list[Interface]()
    if options.address is None:
        chosen, *others = rank_interfaces(list(interfaces()), former_address)
        address = chosen.address
    else:
        address = _named_address(options.address, is_encrypted=options.tls is not None)
    if options.tls is None:
        return LanSite(address, address, None, others)
    certificate, key = (file.absolute() for file in options.tls)
    host = _host_of(_read_certificate(certificate, key), certificate, address, options.name)
    return LanSite(address, host, (certificate, key), others)


def rank_interfaces(found: Sequence[Interface], former_address: str = "") -> list[Interface]:
    """Return the local networks, first the one that phones are likeliest in. Raises LocalError."""
    real = [each for each in found if not _VIRTUAL.match(each.name)]
    if local := [each for each in real if is_lan_address(each.address)]:
        return sorted(
            local,
            key=lambda each: (
                each.address != former_address,
                each.address.startswith(_LINK_LOCAL),
                not each.name.startswith("wl"),  # Wi-Fi, which may be this machine's own hotspot
                not each.has_default_route,
            ),
        )
    if real:
        raise _public_address(str(real[0]))
    raise LocalError(
        "this computer is not on a local network; join the hall's Wi-Fi and start again, or name "
        "its address there with --lan-address"
    )


def interfaces() -> Iterator[Interface]:
    """Yield this machine's connected interfaces that have an IPv4 address."""
    routed = set[str]()
    with suppress(OSError):
        routes = map(str.split, Path("/proc/net/route").read_text().splitlines())
        routed = {name for name, destination, *_ in routes if destination == "00000000"}
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        for _, name in socket.if_nameindex():
            request = struct.pack("40s", name.encode())  # struct ifreq
            with suppress(OSError):  # it has no address
                (flags,) = struct.unpack_from("H", fcntl.ioctl(probe, _SIOCGIFFLAGS, request), 16)
                address = socket.inet_ntoa(fcntl.ioctl(probe, _SIOCGIFADDR, request)[20:24])
                if flags & _CONNECTED == _CONNECTED:
                    yield Interface(name, address, name in routed)


def has_address(address: str) -> bool:
    """Return whether an IPv4 address is one of this machine's."""
    try:
        with socket.socket() as probe:
            probe.bind((address, 0))
    except OSError:
        return False
    return True


def _named_address(text: str, *, is_encrypted: bool) -> str:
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

    chain, _ = read_file(file), read_file(key)  # OpenSSL would not say which file it cannot read
    try:
        certificate = x509.load_pem_x509_certificate(chain)
        _ = certificate.extensions
    except ValueError:
        raise LocalError(f"{file}: not a certificate in PEM, such as fullchain.pem") from None
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(file, key, refuse_passphrase)
    except ssl.SSLError as error:
        if error.reason in {"KEY_VALUES_MISMATCH", "NO_CERTIFICATE_ASSIGNED"}:
            raise LocalError(f"{key}: not the key of the first certificate in {file}") from None
        cause = error.reason or "the key must be a private key in PEM, such as privkey.pem"
        raise LocalError(f"{file}, {key}: cannot be used: {cause}") from None
    first = certificate.not_valid_before_utc
    last = certificate.not_valid_after_utc
    if (now := datetime.now(UTC)) > last:
        raise LocalError(f"{file}: expired on {last:%Y-%m-%d %H:%M} UTC; get a new certificate")
    if now < first:
        raise LocalError(
            f"{file}: not valid before {first:%Y-%m-%d %H:%M} UTC; check this computer's clock"
        )
    return certificate


def _host_of(certificate: x509.Certificate, file: Path, address: str, wanted: str | None) -> str:
    """Return `wanted` if the certificate is for it, or by default its first name for phones."""
    names = list[str]()
    with suppress(x509.ExtensionNotFound):
        listed = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        names += map(str.lower, listed.get_values_for_type(x509.DNSName))
        names += map(str, listed.get_values_for_type(x509.IPAddress))
    for host in names if wanted is None else [validate_host(wanted).lower()]:
        if parse_ip(host):
            if host == address and host in names:
                return host
        elif not ("*" in host or is_loopback(host)) and {host, _wildcard(host)} & set(names):
            return validate_host(host)
    raise LocalError(
        f"{file}: is for {', '.join(names) or 'no name (it has no subjectAltName)'}, and not for "
        f"{wanted or f'one name or {address}'}; get another certificate, or choose a name that it "
        "covers with --lan-name"
    )


def _wildcard(host: str) -> str:
    return f"*.{host.partition('.')[2]}"
