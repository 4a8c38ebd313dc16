"""Enrols an officer at a hosted desk and signs them in, with Chromium's virtual authenticator."""

from typing import Any

from playwright.sync_api import Page

from support.pages.window import next_page


class Authenticator:
    """A device that keeps passkeys and verifies its user at once. It belongs to one tab.

    A tab has at most one whose `transport` is "internal"; a security key's is "usb".
    """

    def __init__(self, page: Page, transport: str = "internal") -> None:
        self._devtools = page.context.new_cdp_session(page)
        self._devtools.send("WebAuthn.enable", {"enableUI": False})
        options = {
            "protocol": "ctap2",
            "transport": transport,
            "hasResidentKey": True,
            "hasUserVerification": True,
            "isUserVerified": True,
        }
        self._id = self._devtools.send("WebAuthn.addVirtualAuthenticator", {"options": options})

    def passkeys(self) -> list[dict[str, Any]]:
        return self._devtools.send("WebAuthn.getCredentials", self._id)["credentials"]

    def verifies_user(self, succeeds: bool) -> None:
        self._devtools.send("WebAuthn.setUserVerified", self._id | {"isUserVerified": succeeds})

    def lose(self) -> None:
        self._devtools.send("WebAuthn.removeVirtualAuthenticator", self._id)


def enrol(page: Page, link: str, name: str = "") -> Authenticator:
    """Open an invitation with a new authenticator, and end signed in at the desk's home page.

    `name` is typed if the link asks for one. Chromium offers no passkeys on a page whose
    certificate it does not trust, unless it runs with `--ignore-certificate-errors`.
    """
    authenticator = Authenticator(page)
    page.goto(link)
    page.wait_for_selector("#enrol")
    if name:
        page.fill("#name", name)
    with next_page(page):
        page.click("#enrol button")
    page.wait_for_selector(".signed-in")
    return authenticator


def sign_in(page: Page, url: str) -> None:
    """Open a page of the desk without a session, and sign in with the tab's authenticator."""
    page.goto(url)
    with next_page(page):
        page.click("#sign-in button")
    page.wait_for_selector(".signed-in")


def sign_out(page: Page) -> None:
    with next_page(page):
        page.click(".signed-in button")
    page.wait_for_selector("#sign-in")
