"""Drives the trustees' page in a browser, against an in-memory relay that the test controls."""

import json
from pathlib import Path

from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from playwright.sync_api import Browser, Page, Route, expect

import quorate_web
from quorate_proto.signing.encoding import from_base64, from_json, tag, to_base64, to_json
from quorate_record.crypto.onion import derive
from quorate_record.formats.definition import Definition
from quorate_record.formats.trustee_page import build
from quorate_record.trustees.files import Accepted, Draft
from support.pages.window import TIMEOUT_MS
from support.sealed import SealedElection

PACKAGE = Path(quorate_web.__file__).parent
SITE = "https://vote.example.invalid"
PASSWORD = "0123456789ABCDEFGHJKMNPQR"  # noqa: S105 - of backups that tests make


def backup_file(seed: bytes, election_id: bytes) -> bytes:
    """Return a backup under PASSWORD, as the specification describes it."""
    salt = bytes(16)
    key = derive(PASSWORD.encode(), salt, tag("trustee-backup"))
    sealed = AESGCM(key).encrypt(bytes(12), seed, election_id)
    fields = {"election": election_id, "salt": salt, "sealed": sealed}
    encoded = {name: to_base64(value) for name, value in fields.items()}
    return to_json({**encoded, "kind": "trustee-backup", "version": 1})


def seed_in(backup: bytes, password: str) -> bytes:
    """Decrypt a backup file, and return the trustee's seed."""
    fields = json.loads(backup)
    election_id = from_base64(fields["election"])
    salt = from_base64(fields["salt"])
    sealed = from_base64(fields["sealed"])
    key = derive(password.encode(), salt, tag("trustee-backup"))
    return AESGCM(key).decrypt(bytes(12), sealed, election_id)


class BrowserTrustee:
    """One trustee's browser. `clicks` counts the buttons pressed."""

    def __init__(self, browser: Browser, link: str, locale: str = "en-GB") -> None:
        self.link = link
        self.clicks = 0
        self.errors: list[str] = []
        self.context = browser.new_context(locale=locale)
        self.context.set_default_timeout(TIMEOUT_MS)
        self.context.on("weberror", lambda error: self.errors.append(str(error.error)))
        self.page: Page = self.context.new_page()

    def visit(self, heading: str) -> None:
        """Close the tab, follow the link in a new one, and await a heading."""
        self.page.close()
        self.page = self.context.new_page()
        self.page.goto(self.link)
        self.sees(heading)

    def sees(self, heading: str) -> None:
        expect(self.page.locator("h1")).to_contain_text(heading)

    def reads(self, text: str) -> None:
        expect(self.page.locator("main")).to_contain_text(text)

    def press(self, button: str, then: str = "") -> None:
        self.clicks += 1
        self.page.get_by_role("button", name=button).click()
        if then:
            self.sees(then)

    def code(self) -> str:
        """Return the characters that the page shows in a box, in groups between dashes."""
        return "-".join(self.page.locator(".code-box dd").inner_text().split())

    def save_backup(self) -> tuple[bytes, str]:
        """Return the backup file and its password."""
        password = self.code()
        with self.page.expect_download() as download:
            self.press("Save the backup file", "Test your backup")
        return download.value.path().read_bytes(), password

    def choose(self, label: str, content: bytes) -> None:
        self.page.get_by_label(label).set_input_files(
            {"name": "file.json", "mimeType": "application/json", "buffer": content}
        )

    def enter_backup(self, backup: bytes, password: str) -> None:
        self.choose("Backup file", backup)
        self.page.get_by_label("Backup password").fill(password)

    def make_key(self) -> tuple[bytes, str]:
        """Do the first round, and return the backup file and its password."""
        self.visit("Make your key")
        self.press("Make my key", "Back up your key")
        backup = self.save_backup()
        self.enter_backup(*backup)
        self.press("Test my backup", "Your key is ready")
        return backup


class MemoryRelay:
    """Answers the page's requests inside the browser. `received` is all that pages have sent."""

    def __init__(self, draft: Draft) -> None:
        self.files = [draft.written]
        self.definition: Definition | None = None
        self.record = b""
        self.received: list[bytes] = []
        self.openings: list[bytes] = []
        self.is_down = False
        self.is_closed = False
        self._page = build(PACKAGE).content

    @classmethod
    def of(cls, election: SealedElection) -> "MemoryRelay":
        """Return the relay of an election that all trustees have accepted."""
        definition = election.definition
        names = tuple(trustee.name for trustee in definition.trustees)
        relay = cls(Draft(definition.election_id, definition.title, names))
        relay.definition = definition
        relay.files += [Accepted(definition.e, accept).written for accept in election.accepts]
        return relay

    def trustee(self, browser: Browser, number: int, locale: str = "en-GB") -> BrowserTrustee:
        trustee = BrowserTrustee(browser, f"{SITE}/trustee/#token-of-trustee-{number}", locale)
        trustee.context.route(f"{SITE}/**", self._answer)
        return trustee

    def sent(self, kind: str) -> list[bytes]:
        return [file for file in self.files if from_json(file)["kind"] == kind]

    def _answer(self, route: Route) -> None:
        request = route.request
        headers = {"Access-Control-Allow-Origin": "*"}
        path = request.url.removeprefix(f"{SITE}/trustee/")
        body = request.post_data_buffer
        if not path.startswith("relay/"):
            route.fulfill(body=self._page, content_type="text/html")
        elif body and self.is_down:
            route.fulfill(status=503, headers=headers)
        elif body:
            self.received.append(body)
            if path == "relay/opening":
                self.openings.append(body)
            else:
                self.files.append(body)
            route.fulfill(status=204, headers=headers)
        elif path == "relay/record?copy=members":
            route.fulfill(body=self.record, headers=headers)
        else:
            listed = {
                "trustee": int(request.headers["authorization"][-1]),
                "files": list(map(to_base64, self.files)),
                "definition": to_base64(self.definition.written) if self.definition else "",
                "record": bool(self.record),
                "closed": self.is_closed,
            }
            route.fulfill(json=listed, headers=headers)
