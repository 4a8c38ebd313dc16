"""A passkey in software, and a browser that uses it, for tests of the hosted desk without Chromium.

It follows https://www.w3.org/TR/webauthn-3/#sctn-authenticator-data.
"""

import json
import secrets
from hashlib import sha256
from typing import Any

import cbor2
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from httpx2 import Response
from starlette.applications import Starlette
from starlette.testclient import TestClient
from webauthn.helpers import bytes_to_base64url

OFFICERS = "/settings/officers"
PRESENT = 0x01
VERIFIED = 0x04
HAS_CREDENTIAL = 0x40


class SoftPasskey:
    """Like a synced passkey, it has no signature counter. Change `origin` or `flags` to cheat."""

    def __init__(self, origin: str) -> None:
        self.origin = origin
        self.flags = PRESENT | VERIFIED
        self.count = 0
        self._id = secrets.token_bytes(16)
        self.key = Ed25519PrivateKey.generate()
        self.id = bytes_to_base64url(self._id)

    def create(self, options: dict[str, Any]) -> str:
        """Return the credential that `navigator.credentials.create` would, as JSON."""
        # A COSE key: type OKP, algorithm EdDSA, curve Ed25519, and the public bytes.
        public_key = cbor2.dumps({1: 1, 3: -8, -1: 6, -2: self.key.public_key().public_bytes_raw()})
        data = self._data(options["rp"]["id"], self.flags | HAS_CREDENTIAL)
        data += bytes(16) + len(self._id).to_bytes(2) + self._id + public_key
        attestation = cbor2.dumps({"fmt": "none", "attStmt": {}, "authData": data})
        client = self._client_data("create", options)
        return self._answer(clientDataJSON=client, attestationObject=attestation)

    def get(self, options: dict[str, Any]) -> str:
        """Return the assertion that `navigator.credentials.get` would, as JSON."""
        client = self._client_data("get", options)
        data = self._data(options["rpId"], self.flags)
        signature = self.key.sign(data + sha256(client).digest())
        return self._answer(clientDataJSON=client, authenticatorData=data, signature=signature)

    def _data(self, host: str, flags: int) -> bytes:
        return sha256(host.encode()).digest() + bytes([flags]) + self.count.to_bytes(4)

    def _client_data(self, kind: str, options: dict[str, Any]) -> bytes:
        fields = {"type": f"webauthn.{kind}", "challenge": options["challenge"]}
        return json.dumps(fields | {"origin": self.origin}).encode()

    def _answer(self, **response: bytes) -> str:
        encoded = {name: bytes_to_base64url(value) for name, value in response.items()}
        return json.dumps(
            {"id": self.id, "rawId": self.id, "type": "public-key", "response": encoded}
        )


class DeskBrowser(TestClient):
    """A browser at a hosted desk. It does what the pages' scripts do."""

    def __init__(self, app: Starlette, address: str = "192.0.2.1") -> None:
        origin = app.state.access.party.origin
        super().__init__(app, origin, headers={"Origin": origin}, client=(address, 1))
        self.passkey = SoftPasskey(origin)

    @property
    def is_signed_in(self) -> bool:
        return self.get("/session").status_code == 200

    def enrolment(self, token: str, name: str = "") -> dict[str, str]:
        """Return the form that accepts an invitation."""
        fields = {"token": token, "name": name}
        options = self.post("/invitation/options", data=fields).raise_for_status().json()
        return fields | {"credential": self.passkey.create(options)}

    def enrol(self, token: str, name: str = "") -> Response:
        return self.post("/invitation", data=self.enrolment(token, name))

    def sign_in_form(self) -> dict[str, str]:
        return {"credential": self.passkey.get(self.post("/sign-in/options").json())}

    def sign_in(self) -> Response:
        return self.post("/sign-in", data=self.sign_in_form())

    def confirmation(self, action: str) -> str:
        options = self.post(f"{OFFICERS}/options", data={"path": f"{OFFICERS}/{action}"})
        return self.passkey.get(options.json())

    def confirm(self, action: str, **fields: str) -> Response:
        """Send a form of the officers' page."""
        form = {"credential": self.confirmation(action)} | fields
        return self.post(f"{OFFICERS}/{action}", data=form)


def invite(app: Starlette, name: str | None) -> str:
    """Return the token of a new invitation."""
    with app.state.access.store.changing() as accounts:
        return accounts.invite(name, None)[1]


def signed_in_client(app: Starlette, name: str) -> DeskBrowser:
    """Return the browser of a new officer."""
    browser = DeskBrowser(app)
    browser.enrol(invite(app, name)).raise_for_status()
    return browser
