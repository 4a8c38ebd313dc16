"""An officer who starts a secret ballot at the desk, in a browser."""

from playwright.sync_api import expect

NODES_MS = 90_000


def start_secret_ballot(window, title, backup):
    """Go from the template to an open election, and return the key's passphrase."""
    page, opening = window.open("/draft/new?template=person"), "form[action='/secret/announce']"
    for field, text in {"title": title, "q0.text": "Who?", "q0.choices": "Ann\nBen"}.items():
        page.fill(f"[name='{field}']", text)
    early = page.get_by_role("checkbox", name="Officers may end it early")
    page.check("[name=sealed][value=yes]")
    expect(early).not_to_be_checked()
    page.check("[name=sealed][value=officer]")
    expect(early).to_be_checked()
    window.press("#election .save button")
    words = page.inner_text("#suggested")

    def announce(passphrase):
        page.fill("#passphrase", passphrase)
        page.check(f"{opening} [name=sure]")
        window.press(f"{opening} button")

    window.press("#written-down")
    expect(page.get_by_role("alert")).to_contain_text("Save the backup first")
    with page.expect_download() as saved:
        page.click("form[action='/secret/backup'] button")
    saved.value.save_as(backup)
    window.press("#written-down")
    expect(page.locator("main")).to_contain_text("The member list is frozen")
    announce("six other words than the right")
    expect(page.get_by_role("alert")).to_contain_text("not the passphrase")
    announce(words)
    expect(page.locator("#next-step")).to_have_text("Invite the members", timeout=NODES_MS)
    return words
