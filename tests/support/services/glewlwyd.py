"""Debian's Glewlwyd: a real OpenID Connect provider on loopback, with its login page."""

import json
import secrets
import shutil
import sqlite3
import subprocess
from collections.abc import Generator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Any, Self

import httpx2
import pytest
from joserfc.jwk import RSAKey
from playwright.sync_api import Page

from support.nodes.cluster import eventually, free_ports
from support.processes.programs import kill_group

CLIENT_ID = "quorate"
_SCHEMA = Path("/usr/share/dbconfig-common/data/glewlwyd/install/sqlite3")
_SHARE = Path("/usr/share/glewlwyd")
_ADMIN = {"username": "admin", "password": "password"}  # the schema's initial account
_CHEAP_HASHES = """
UPDATE g_user_module_instance
SET gumi_parameters = json_set(gumi_parameters, '$.pbkdf2-iterations', 1)
"""
_CONFIG = """\
port={port}
bind_address="127.0.0.1"
external_url="{url}"
login_url="login.html"
api_prefix="api"
static_files_path="{folder}/webapp/"
log_mode="console"
log_level="INFO"
cookie_secure=0
session_expiration=2419200
session_key="GLEWLWYD2_SESSION_ID"
admin_scope="g_admin"
profile_scope="g_profile"
user_module_path="/usr/lib/glewlwyd/user"
client_module_path="/usr/lib/glewlwyd/client"
user_auth_scheme_module_path="/usr/lib/glewlwyd/scheme"
plugin_module_path="/usr/lib/glewlwyd/plugin"
hash_algorithm="SHA512"
database={{ type="sqlite3" path="{folder}/glewlwyd.sqlite" }}
static_files_mime_types=(
  {{ extension=".html" mime_type="text/html" }},
  {{ extension=".css" mime_type="text/css" }},
  {{ extension=".js" mime_type="application/javascript" }},
  {{ extension=".json" mime_type="application/json" }}
)
"""
_AS_INSTALLED = {
    "jwt-type": "rsa",
    "jwt-key-size": "256",
    "jwks-show": True,
    "access-token-duration": 3600,
    "refresh-token-duration": 1209600,
    "code-duration": 600,
    "refresh-token-rolling": True,
    "allow-non-oidc": False,
    "auth-type-code-enabled": True,
    "auth-type-token-enabled": True,
    "auth-type-id-token-enabled": True,
    "auth-type-none-enabled": True,
    "auth-type-client-enabled": True,
    "auth-type-refresh-enabled": True,
    "auth-type-password-enabled": False,
    "secret-type": "pairwise",
    "name-claim": "on-demand",
    "email-claim": "no",
    "allowed-scope": ["openid"],
    "pkce-allowed": False,
}
"""The defaults of Glewlwyd's administration page for a new OpenID Connect plugin."""
_TYPE_AND_PRESS = """fields => {
  for (const [id, text] of Object.entries(fields)) {
    document.getElementById(id).select();
    document.execCommand("insertText", false, text);
  }
  document.getElementById("loginbut").click();
}"""
USER_NAMES = {
    "claims": [{"name": "preferred_username", "user-property": "username", "mandatory": True}]
}
ADDRESSES = {"email-claim": "mandatory"}


class Glewlwyd:
    """A provider with the client `CLIENT_ID`. `plugin` changes the settings of its OIDC plugin."""

    def __init__(self, folder: Path, redirect_address: str, plugin: dict[str, Any]) -> None:
        self.folder = folder
        self._redirect_address = redirect_address
        self._port = free_ports(1)
        self.url = f"http://127.0.0.1:{self._port}"
        self.issuer = f"{self.url}/api/oidc"
        self.secret = secrets.token_urlsafe(24)
        self._plugin = _AS_INSTALLED | {"iss": self.issuer} | _new_key() | plugin

    def __enter__(self) -> Self:
        if shutil.which("glewlwyd") is None:
            pytest.skip("needs Debian's package glewlwyd")
        self._install()
        self.start()
        try:
            plugin = {"module": "oidc", "name": "oidc", "parameters": self._plugin}
            self._administer("POST", "mod/plugin/", plugin)
            client = {
                "client_id": CLIENT_ID,
                "name": "Quorate",
                "enabled": True,
                "scope": [],
                "confidential": True,
                "client_secret": self.secret,
                "redirect_uri": [self._redirect_address],
                "authorization_type": ["code"],
                "token_endpoint_auth_method": ["client_secret_basic"],
            }
            self._administer("POST", "client/", client)
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _install(self) -> None:
        """Copy the pages, since Glewlwyd follows no links out of their folder."""
        webapp = self.folder / "webapp"
        broken = shutil.ignore_patterns("config.json", "*.map")
        shutil.copytree(_SHARE / "webapp", webapp, ignore=broken)
        shutil.copy(_SHARE / "templates/config.json", webapp)
        config = _CONFIG.format(port=self._port, url=self.url, folder=self.folder)
        (self.folder / "glewlwyd.conf").write_text(config)
        with closing(sqlite3.connect(self.folder / "glewlwyd.sqlite")) as database:
            database.executescript(f"PRAGMA synchronous = OFF; {_SCHEMA.read_text()}")
            database.executescript(_CHEAP_HASHES)

    def start(self, *prefix: str) -> None:
        """Start it, also after `stop`. `prefix` is a command that runs it, such as `faketime`."""
        with (self.folder / "glewlwyd.log").open("ab") as log:
            command = [*prefix, "glewlwyd", f"--config-file={self.folder}/glewlwyd.conf"]
            self._process = subprocess.Popen(command, stdout=log, stderr=log, process_group=0)
        eventually(self._answers, "Glewlwyd listens")

    def _answers(self) -> bool:
        assert self._process.poll() is None, (self.folder / "glewlwyd.log").read_text()
        with suppress(httpx2.TransportError):
            return httpx2.get(f"{self.url}/config", verify=False).is_success
        return False

    def stop(self) -> None:
        """Kill the provider."""
        kill_group(self._process)

    def authorize(self, url: str, name: str) -> str:
        """Do what the login page does for a user. Return where the browser is sent back to."""
        with self._logged_in({"username": name, "password": _password(name)}) as user:
            user.put(f"auth/grant/{CLIENT_ID}", json={"scope": "openid"}).raise_for_status()
            return user.get(f"{url}&g_continue").headers["Location"]

    def add_user(self, name: str, address: str = "") -> None:
        """Add a user."""
        self._administer("POST", "user/", _user(name, address) | {"password": _password(name)})

    def set_address(self, name: str, address: str) -> None:
        """Change a user's mail address."""
        self._administer("PUT", f"user/{name}", _user(name, address))

    def configure(self, plugin: dict[str, Any]) -> None:
        """Change settings of the OIDC plugin."""
        self._plugin |= plugin
        self._administer("PUT", "mod/plugin/oidc", {"parameters": self._plugin})
        self._administer("PUT", "mod/plugin/oidc/reset")

    def rotate(self, *, publishes: bool = True) -> None:
        """Sign with a new key, and publish it in place of the former one, or not at all."""
        former = httpx2.get(f"{self.issuer}/jwks", verify=False).text
        self.configure(_new_key() | {"jwks-public": "" if publishes else former})

    def _administer(self, method: str, path: str, body: object = None) -> None:
        with self._logged_in(_ADMIN) as admin:
            answer = admin.request(method, path, json=body)
            assert answer.is_success, answer.text

    @contextmanager
    def _logged_in(self, user: dict[str, str]) -> Generator[httpx2.Client]:
        with httpx2.Client(base_url=f"{self.url}/api/", verify=False, timeout=60) as client:
            client.post("auth/", json=user).raise_for_status()
            yield client


def log_in(page: Page, name: str) -> None:
    """Go through the login page.

    While it loads, each answer from the provider empties the password and puts the last user's
    name back. So typing and pressing happen in one script, which no answer can interrupt.
    """
    page.wait_for_selector("#username:enabled")
    with page.expect_response("**/api/auth/") as answer:
        page.evaluate(_TYPE_AND_PRESS, {"username": name, "password": _password(name)})
    assert answer.value.ok, f"Glewlwyd refuses the password of {name}"
    page.get_by_role("button", name="Continue").click()


def _password(name: str) -> str:
    return f"correct horse {name}"


def _user(name: str, address: str) -> dict[str, Any]:
    scopes = ["openid", "g_profile"]
    return {"username": name, "name": name.title(), "email": address, "scope": scopes}


def _new_key() -> dict[str, str]:
    key = RSAKey.generate_key(2048, {"alg": "RS256"}, auto_kid=True)
    return {"jwks-private": json.dumps({"keys": [key.as_dict(private=True)]})}
