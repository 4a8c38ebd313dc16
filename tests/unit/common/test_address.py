"""Parsing and formatting of `host:port`."""

import re

import pytest

from quorate_common.address import format_address, parse_address, split_address, strip_port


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


@pytest.mark.parametrize(
    ("address", "problem"),
    [
        ("https://n1:7000/path", "write n1:7000"),
        ("https://n1", "no scheme, no path"),
        ("::1:7000", "write [::1]:7000"),
        ("::1", "write [::1]:PORT"),
        ("n1", "the port is missing"),
        ("[::1]", "the port is missing"),
        ("n1:0", "ports are 1 to 65535"),
        ("n1:65536", "ports are 1 to 65535"),
        ("n1:http", "ports are 1 to 65535"),
        ("n 1:7000", "is not a host name or IP address"),
        ("10.0.1:7000", "is not a host name or IP address"),
        ("[n1]:7000", "is not a host name or IP address"),
        pytest.param("a." * 127 + "a:7000", "is not a host name or IP address", id="too long"),
    ],
)
def test_a_users_invalid_address_is_refused_with_what_is_wrong(address, problem):
    with pytest.raises(ValueError, match=f"is not host:port: .*{re.escape(problem)}$"):
        parse_address(address)
