"""An officer hears of an import that died with the desk, and finishes it."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from playwright.sync_api import expect

from quorate_office import sharing
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.unfinished_import import mark_import
from support.nodes.cluster import LocalCluster
from support.pages.officer import open_desk
from support.pages.window import DESKTOP, Window
from support.processes import programs

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

MEMBERS = "Name,E-mail\n" + "".join(f"Member {n},m{n}@example.org\n" for n in range(8000))
WARNING = "The last import has not finished"


def enter(chromium, link):
    window = Window(chromium, link.partition("/#")[0], viewport=DESKTOP)
    window.page.goto(link)
    window.page.wait_for_selector("nav")
    return window


def begin_import(window):
    page = window.open("/roll/import")
    file = {"name": "a.csv", "mimeType": "text/csv", "buffer": MEMBERS.encode()}
    page.set_input_files("#file", file)
    page.click("form:has(#file) button", timeout=60_000)
    page.locator("form[action='/roll/begin'] button").click(timeout=60_000)
    return page.locator("main")


def test_a_killed_import_is_reported_until_it_is_finished(chromium, tmp_path):
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster, ThreadPoolExecutor() as thread:
        thread.submit(sharing.share, tmp_path, cluster.folder).result()
        with programs.desk("--no-browser", "--json", cwd=tmp_path) as (process, line):
            window = enter(chromium, json.loads(line)["link"])
            main = begin_import(window)
            expect(main.locator("#bar")).to_be_visible()
            expect(main.locator("#done")).not_to_have_text("0", timeout=60_000)
            process.kill()
            expect(main.get_by_text("The desk does not answer")).to_be_visible(timeout=60_000)
            window.context.close()
        with open_desk(tmp_path) as link:
            window = enter(chromium, link)
            page = window.open("/draft/new?template=motion")
            page.fill("#title", "Roof")
            page.fill("[name='q0.text']", "Repair the roof?")
            page.locator("[name=sealed]").first.check()
            page.locator("button[value=save]").last.click()
            expect(page.locator("main")).to_contain_text(WARNING, timeout=60_000)
            for _ in range(2):
                assert WARNING in window.open("/roll").inner_text("main")
                expect(begin_import(window)).to_contain_text("Show the members", timeout=120_000)
                assert WARNING not in window.open("/roll").inner_text("main")
                expect(page.locator("main")).to_contain_text("8,000")
                # As after a kill that follows the last batch.
                thread.submit(lambda: mark_import(codes_in(tmp_path), is_unfinished=True)).result()
            window.context.close()
