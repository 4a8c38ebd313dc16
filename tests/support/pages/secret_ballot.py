"""An officer who starts a secret ballot at the desk, in a browser."""

import csv

from playwright.sync_api import expect

NODES_MS = 90_000


def start_secret_ballot(window, title, backup, *, weighted=False):
    """Go from the template to an open election, and return any passphrase that the desk shows."""
    page = window.open("/draft/new?template=person&options=all")
    for field, text in {"title": title, "q0.text": "Who?", "q0.choices": "Ann\nBen"}.items():
        page.fill(f"[name='{field}']", text)
    early = page.get_by_role("checkbox", name="Officers may end it early")
    page.check("[name=sealed][value=yes]")
    expect(early).not_to_be_checked()
    page.check("[name=sealed][value=officer]")
    expect(early).to_be_checked()
    if weighted:
        page.check("[name=weighted][value=yes]")
    window.press("#election .save button")
    if page.locator("form[data-then]").count():
        return open_hosted_draft(window, backup)
    return open_draft(window, backup)


def open_hosted_draft(window, spare):
    """Save the spare and open the election, with a hosted desk's one button."""
    page = window.page
    with page.expect_download() as saved:
        window.press("form[action='/secret/backup'] button")
    saved.value.save_as(spare)
    _await_invitations(window)


def open_draft(window, backup):
    """Go from a secret ballot's draft to an open election, and return the key's passphrase."""
    page = window.page
    opening = "form[action='/secret/announce']"
    words = page.inner_text("#suggested")

    def announce(passphrase):
        page.fill("#passphrase", passphrase)
        window.press(f"{opening} button")

    expect(page.locator("#check")).to_be_visible()
    expect(page.locator("main")).not_to_contain_text("lasting code")
    window.press("#written-down")
    expect(page.get_by_role("alert")).to_contain_text("Save the backup first")
    with page.expect_download() as saved:
        page.click("form[action='/secret/backup'] button")
    saved.value.save_as(backup)
    window.press("#written-down")
    expect(page.locator("#check, #preflight, #suggested")).to_have_count(0)  # none is shown twice
    announce("six other words than the right")
    expect(page.get_by_role("alert")).to_contain_text("not the passphrase")
    announce(words)
    _await_invitations(window)
    return words


def _await_invitations(window):
    page = window.page
    if "/mail" in page.url:  # unless the servers are still signing
        window.press("#opened")
    expect(page.locator("#next-step")).to_have_text("Invite the members", timeout=NODES_MS)


def links_of_letters(window, title):
    """Print an election's letters, and return the link on each by the member's name."""
    page = window.open(f"/letters?election={title}")
    page.evaluate("for (const details of document.querySelectorAll('details')) details.open = true")
    for field, text in {"organisation": "Club", "contact": "Ida"}.items():
        page.fill(f"#{field}", text)
    page.check("[name=who][value=everybody]")
    window.press("form[action='/letters'] button")
    with page.expect_download() as saved:
        page.click("a[href^='/letters/table']")
    rows = csv.DictReader(saved.value.path().read_text("utf-8-sig").splitlines())
    return {row["name"]: row["link"] for row in rows}
