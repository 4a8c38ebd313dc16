"""Parsing and formatting of `host:port`."""

import pytest

from quorate_common.address import format_address, split_address, strip_port


@pytest.mark.parametrize(
    ("address", "parts"),
    [
        ("n1.example:7000", ("n1.example", 7000)),
        ("127.0.0.1:0", ("127.0.0.1", 0)),
        ("[::1]:65535", ("::1", 65535)),
    ],
)
def test_split_and_format_are_inverses(address, parts):
    assert split_address(address) == parts
    assert format_address(*parts) == address


@pytest.mark.parametrize("address", ["", "n1", ":7000", "n1:", "n1:x", "n1:65536", "n1:-1"])
def test_a_malformed_address_is_refused(address):
    with pytest.raises(ValueError, match="is not HOST:PORT"):
        split_address(address)


@pytest.mark.parametrize("host", ["vote.example", "[::1]"])
def test_strip_port_keeps_the_host_as_written(host):
    assert strip_port(host) == strip_port(f"{host}:443") == host
