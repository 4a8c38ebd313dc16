"""Pebble, the test CA of Let's Encrypt, on the desk of a network of machines."""

import json

from support.hosts.machines import Network
from support.pages.https import write_certificate

NAME = "ca.example.org"
DIRECTORY = f"https://{NAME}:14000/dir"
ROOTS = "/root/pebble/roots.pem"
"""On the desk: the roots of the directory's own certificate, and of those that it issues."""
TOOLS = ("pebble", "pebble-challtestsrv")

_OWN_RESOLVER = "127.0.0.1:8053"
_START = f"""\
cd pebble
pebble-challtestsrv -http01 '' -https01 '' -tlsalpn01 '' -defaultIPv6 '' >dns.log 2>&1 &
PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 \\
    pebble -config config.json -dnsserver "$RESOLVER" >pebble.log 2>&1 &
curl --retry 60 --retry-delay 1 --retry-connrefused -fsS --cacert web.pem \\
    https://{NAME}:15000/roots/0 | cat web.pem - >{ROOTS}
"""


def start(network: Network, validity_s: int = 90 * 86400, resolver: str = _OWN_RESOLVER) -> None:
    """Start the CA. Unless a `resolver` is named, it has a DNS server of its own: see `direct`."""
    folder = network.desk.files / "root/pebble"
    folder.mkdir()
    write_certificate(folder, [NAME])
    settings = {
        "listenAddress": "0.0.0.0:14000",
        "managementListenAddress": "0.0.0.0:15000",
        "certificate": "web.pem",
        "privateKey": "web.key",
        "httpPort": 80,
        "tlsPort": 443,
        "certificateValidityPeriod": validity_s,
    }
    (folder / "config.json").write_text(json.dumps({"pebble": settings}))
    network.point(NAME, "10.0.0.254")
    network.desk.run(_START, RESOLVER=resolver)


def direct(network: Network, domain: str, machine: str) -> None:
    """Make the CA send all challenges for a name to one machine."""
    record = json.dumps({"host": domain, "addresses": [network.addresses[machine]]})
    post = "curl --retry 60 --retry-delay 1 --retry-connrefused -fsS --data"
    network.desk.run(
        f"{post} '{record}' 127.0.0.1:8055/clear-a\n{post} '{record}' 127.0.0.1:8055/add-a\n"
    )
