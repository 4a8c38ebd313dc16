"""`web.toml`: each error is reported in one line, and the guide explains each limit."""

import re
from pathlib import Path

import pytest

from quorate_client.errors import LocalError
from quorate_web.__main__ import main
from quorate_web.server.settings import ServerLimits, load_settings

GUIDE = Path(__file__).parents[3] / "docs/reference/limits.md"


@pytest.mark.parametrize(
    ("line", "flaw"),
    [
        ("lisen = 1", "lisen: there is no such setting"),
        ("organisation = 7", "organisation: must be a text"),
        ("behind_proxy = 'perhaps'", "behind_proxy: must be true or false"),
        ("language = 'xx'", "language: must be 'en' or 'de'"),
        ("listen = '0.0.0.0:7800'", "listen: other machines need a certificate"),
        ("listen = 'here'", "listen: "),
        ("certificate = 'web.pem'", "certificate and key must be set together"),
        (
            "trusted_proxies = ['proxy']",
            "trusted_proxies: 'proxy' is not an IP address or network",
        ),
        ("site_urls = ['vote.example.org']", "site_urls: 'vote.example.org' is not a site"),
        ("entrances = ['vote.example.org']", "entrances: 'vote.example.org' is not a site"),
        (
            "entrances = ['https://a.example']\nsite_urls = ['https://b.example']",
            "entrances is the earlier",
        ),
        ("cookie_domain = 'Vote!'", "cookie_domain: has characters that are not allowed"),
        (
            "cookie_domain = 'a.example'\nentrances = ['https://vote.b.example']",
            "cookie_domain: a site address is not within a.example",
        ),
        ("time_zone = 'Berlin'", "time_zone: there is no such time zone"),
        ("colour = '#ffff00'", "colour: is too light for white text"),
        ("logo = 'logo.bmp'", "logo: must end in"),
        ("log_format = 'xml'", "log_format: must be 'text' or 'json'"),
        ("limits.connections = 0", "limits.connections: "),
        ("listen = ", "not valid TOML"),
    ],
)
def test_an_invalid_setting_is_reported_in_one_line(
    tmp_path: Path, line: str, flaw: str, capsys: pytest.CaptureFixture[str]
) -> None:
    file = tmp_path / "web.toml"
    file.write_text(f"cluster = 'cluster.toml'\n{line}\n")
    assert main(["--config", str(file), "--check"]) == 6
    said = capsys.readouterr().err
    assert said.startswith(f"error: {file}: {flaw}"), said
    assert said.count("\n") == 1


def test_paths_are_relative_to_the_settings_file(tmp_path: Path) -> None:
    (tmp_path / "web.toml").write_text("cluster = 'c/cluster.toml'\n")
    assert load_settings(tmp_path / "web.toml").cluster == tmp_path / "c/cluster.toml"
    with pytest.raises(LocalError, match="no such file"):
        load_settings(tmp_path / "other.toml")


def test_the_guide_explains_every_limit_and_no_other() -> None:
    blocks = GUIDE.read_text().split("\n\n")
    tables = [re.findall(r"^\| `(\w+)` \|", block, re.MULTILINE) for block in blocks]
    assert list(ServerLimits.model_fields) in tables


@pytest.mark.parametrize("name", ["site_urls", "entrances"])
def test_the_site_addresses_are_read_under_both_names(name: str, tmp_path: Path) -> None:
    file = tmp_path / "web.toml"
    file.write_text(f"cluster = 'cluster.toml'\n{name} = ['https://vote.example.org/']")
    assert load_settings(file).urls == ("https://vote.example.org",)
