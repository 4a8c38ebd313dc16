"""An officer imports a list with shares, and states paper and a double majority at the desk."""

import pytest
from playwright.sync_api import expect

from support.nodes.cluster import LocalCluster
from support.pages.officer import open_desk
from support.pages.window import DESKTOP, Window

pytestmark = [pytest.mark.cluster, pytest.mark.long]

OWNERS = b"Name;Miteigentumsanteil\nAnn Adler;125,500\nBen Adler;300\nCyn;500\nAnn Adler;74,500\n"


@pytest.fixture
def desk(chromium, tmp_path):
    with LocalCluster(tmp_path / "cluster", nodes=1), open_desk(tmp_path) as link:
        window = Window(chromium, link.partition("/#")[0], viewport=DESKTOP)
        window.page.goto(link)
        window.page.wait_for_selector("nav")
        yield window
        window.context.close()


def test_the_desk_keeps_shares_paper_and_both_majorities(desk):
    page = desk.open("/roll/import")
    main = page.locator("main")

    def press(button, shown):
        page.get_by_role("button", name=button).last.click()
        expect(main).to_contain_text(shown)

    page.set_input_files("#file", {"name": "a.csv", "mimeType": "text/csv", "buffer": OWNERS})
    page.evaluate("document.querySelector('#file')?.form.submit()")
    press("See what would change", "What does the share 125,500 mean?")
    press("It has three decimals", "Do some owners have several lines?")
    press("Add up each owner's lines", "The shares add up to 1,000.")
    expect(main).to_contain_text("The lines 2, 5 of Ann Adler are added up to 200.000.")
    expect(page.locator("#shares_word")).to_have_value("miteigentumsanteil")
    page.fill("#shares_word", "")  # so the texts below are the usual ones
    press("Import 3 members", "Your members are imported")

    desk.open("/voter?name=Cyn")
    expect(page.locator("#weight")).to_have_value("500.000")
    page.fill("#weight", "1/3")
    press("Save changes", "never rounded")
    page.fill("#weight", "499,5")
    press("Save changes", "saved")
    desk.open("/roll")
    expect(main).to_contain_text("The shares add up to 999.500.")

    desk.open("/draft/new?template=motion")
    page.fill("#title", "Roof")
    page.fill("[name='q0.text']", "Repair the roof?")
    page.check("[name=sealed][value=no]")
    page.check("[name=weighted][value=no]")
    expect(page.locator("#ballot-preview")).to_contain_text("Repair the roof?")
    expect(page.locator("#paper_days")).to_be_hidden()
    page.check("#paper")
    page.fill("#paper_days", "91")
    page.check("[name='q0.heads']")
    page.fill("[name='q0.heads_majority']", "2/3")
    press("Save and check", "from 1 to 90")
    page.fill("#paper_days", "3")
    press("Save and check", "needs a vote that is counted by weight")
    page.check("[name=weighted][value=yes]")
    press("Save and check", "Papers are counted until")
    desk.open("/draft/edit?name=roof")
    expect(page.locator("#paper_days")).to_have_value("3")
    expect(page.locator("[name='q0.heads_majority']")).to_have_value("2/3")

    desk.open("/meeting/settings")
    page.fill("#title", "Owners")
    page.check("[name=weighted][value=yes]")
    page.check("[name=proxies][value=no]")
    page.check("#paper")
    press("Create the meeting", "Owners")
    desk.open("/meeting/settings?name=owners")
    expect(page.locator("#paper")).to_be_checked()
    assert not desk.complaints
