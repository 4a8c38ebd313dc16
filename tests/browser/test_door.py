"""A hosted desk in Chromium: a helper's phone at the door, and a computer at the projector."""

import re
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest
from playwright.sync_api import expect

from quorate_client import Client
from quorate_office.accounts.address import invitation_link
from quorate_office.accounts.store import AccountStore
from quorate_office.meetings.codes import creating
from quorate_office.printing.qr_code import qr_svg
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.csv_import import Entry
from quorate_office.roll.plan import Plan
from quorate_record.meetings import MeetingTerms
from support.nodes.cluster import LocalCluster, eventually, free_ports
from support.pages.accessibility import barriers
from support.pages.hosted_desk import enrol
from support.pages.window import DESKTOP, Window
from support.processes import programs

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CAMERA = """([path, modules]) => {
  navigator.mediaDevices.getUserMedia = async (wish) => {
    window.wish = wish;
    const canvas = Object.assign(document.createElement("canvas"), { width: 1280, height: 720 });
    const context = canvas.getContext("2d"), grain = context.createImageData(1280, 720);
    grain.data.forEach((_, at) => (grain.data[at] = at % 4 == 3 ? 255 : 170 + 50 * Math.random()));
    setInterval(() => {
      context.putImageData(grain, 0, 0);
      context.setTransform(new DOMMatrix().translate(480, 180).rotate(8).scale(360 / modules));
      context.stroke(new Path2D(path));
    }, 100);
    return canvas.captureStream();
  };
  const send = fetch;
  window.fetch = (url, options) => {
    if (url == "/meeting/frame") window.frameBytes = options.body.get("frame").size;
    return send(url, options);
  };
}"""
"""A grainy picture with a QR code, askew and half as high as the picture."""
DETECTOR = """(rawValue) => {
  window.BarcodeDetector = class {
    static getSupportedFormats = async () => ["qr_code"];
    detect = async () => [{ rawValue }];
  };
}"""


@pytest.fixture(scope="module")
def ada(tmp_path_factory, chromium):
    """An administrator's window, at a desk whose meeting has begun."""
    folder, port = tmp_path_factory.mktemp("door"), free_ports(1)
    url, store = f"http://localhost:{port}", AccountStore(folder)
    words = ["--public-url", url, "--listen", f"127.0.0.1:{port}", "--site", "https://vote.example"]
    with LocalCluster(folder / "cluster", nodes=1), ThreadPoolExecutor(1) as thread:
        thread.submit(begin_meeting, folder).result()  # Playwright has an event loop in this one
        with store.changing() as accounts:
            link = invitation_link(url, accounts.invite("Ada", None)[1])
        with programs.desk(*words, cwd=folder):
            window = Window(chromium, url, viewport=DESKTOP)
            eventually(lambda: is_listening(port), "the desk listens")
            enrol(window.page, link)
            yield window


def begin_meeting(folder):
    letters, names = open_codes(folder / "letters.csv"), ["Hans Müller", "Eva Strauß", "Jo Lee"]
    terms = MeetingTerms(b"a" * 16, "Owners", ("owners",), max_proxies=2, codes="election")
    with Client(folder / "cluster") as client, creating(client, letters, terms):
        RollUpdater(client, letters).apply(Plan(new=[Entry(0, it, "owners", 3) for it in names]))
        assert client.put_meeting("agm", terms)
        assert client.begin_meeting("agm")


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def scan(page, link):
    svg = qr_svg(link)
    drawn = [re.search(' d="(.*?)"', svg)[1], int(re.search(r'viewBox="0 0 (\d+)', svg)[1])]
    page.evaluate(CAMERA, drawn)
    page.click("#camera")


def test_a_helper_runs_the_door_on_a_phone(ada, chromium):
    page = ada.open("/settings/officers")
    form = page.locator("form[action$='/invite']")
    form.locator("#invitee").fill("Ben")
    for choice in ("[value=door]", "[name=shows_codes]", "[name=adds_members]"):
        form.locator(choice).check()
    found = barriers(page, "roles", "desktop")
    ada.press("form[action$='/invite'] button")
    ben = Window(chromium, ada.site_url)
    enrol(phone := ben.page, page.inner_text("#link"))
    ben.press(".elections a")
    ben.press("a[href^='/meeting/add']")
    phone.fill("#display_name", "Hans Mueller")
    phone.fill("#weight", "2")
    ben.press("form[action='/meeting/add'] button")
    found += barriers(phone, "look-alike", "phone")
    ben.press("form[action='/meeting/add'] button")
    found += barriers(phone, "added", "phone")
    ben.press("text=Show their code")
    found += barriers(phone, "shown code", "phone")
    ben.press("#hide")
    ben.press(".page-tabs >> text=Proxies")
    phone.fill("#member", "strauss")
    phone.fill("#holder", "Gus Lawyer")
    phone.check("#guest")
    ben.press("form[action='/meeting/proxy'] button")
    found += barriers(phone, "guest", "phone")
    ben.press(".page-tabs >> text=Door")
    ben.press("[name=member]:has-text('Gus Lawyer')")
    link = phone.inner_text("#shown-code .code.hint")
    ben.press("#hide")

    phone.evaluate("delete window.BarcodeDetector")
    scan(phone, link)
    expect(phone.locator("#notice")).to_contain_text("Gus Lawyer is checked in")
    assert phone.evaluate("wish.video.facingMode") == "environment"
    assert phone.evaluate("frameBytes") < 30_000
    found += barriers(phone, "scanning", "phone")
    phone.click("#camera")
    ben.press("[name=leaves]:has-text('Gus Lawyer')")
    phone.evaluate(DETECTOR, link)
    scan(phone, link)
    expect(phone.locator("#notice")).to_contain_text("Gus Lawyer is checked in")
    assert phone.evaluate("window.frameBytes") is None
    assert (found, ben.complaints) == ([], [])
    ben.context.close()


def test_the_projector_needs_no_session_and_goes_dark_when_its_link_is_cancelled(ada, chromium):
    def press(action):
        ada.open("/meeting?name=agm").click("summary:text('Link for the projector')")
        ada.press(f"form[action$='/projector/{action}'] button")

    press("link")
    link, hall = ada.page.inner_text("#link"), Window(chromium, ada.site_url, viewport=DESKTOP)
    hall.page.goto(link)
    expect(hall.page.locator("#screen")).to_contain_text("Owners")
    press("revoke")
    expect(hall.page.locator("main")).to_contain_text("does not work any more")
    token = link.partition("#")[2]
    assert not [each.url for each in hall.sent if token in each.url.partition("#")[0]]
    assert not hall.complaints
