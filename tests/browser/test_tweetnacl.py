"""TweetNaCl.js is loaded only where WebCrypto refuses, and its absence is never blamed on data."""

import pytest
from playwright.sync_api import expect

from quorate_record.formats.trustee_page import build
from quorate_record.trustees.files import Draft
from support.browsers.booth import WITHOUT_CURVES, Booth, BoothError, serving
from support.browsers.tweetnacl import ADDRESS, LIBRARY, needs_library
from support.pages.trustee import PACKAGE, MemoryRelay
from support.sealed.memory_cluster import ELECTION_ID

pytestmark = pytest.mark.long

CHECK = "await t.checkBrowser();"
SECRET = bytes(range(32))
NOT_SENT = "the server did not send it"


@pytest.fixture(scope="module")
def address():
    with serving(PACKAGE / "booth") as address:
        yield address


@pytest.fixture
def page(chromium):
    with chromium.new_page() as page:
        yield page


@pytest.fixture
def saved_page(tmp_path):
    file = tmp_path / "saved.html"
    file.write_bytes(build(PACKAGE).content)
    return file.as_uri()


@pytest.fixture
def old_trustee(chromium):
    """A trustee whose browser lacks the curves."""
    trustee = MemoryRelay(Draft(ELECTION_ID, "Board", ("Ada", "Bea"))).trustee(chromium, 1)
    trustee.context.add_init_script(WITHOUT_CURVES)
    yield trustee
    trustee.context.close()


def serve_library(context, content):
    headers = {"Access-Control-Allow-Origin": "*"}
    context.route(ADDRESS, lambda route: route.fulfill(body=content, headers=headers))


def test_current_browser_never_asks_for_the_library_even_for_a_low_order_point(page, address):
    asked = []
    page.on("request", lambda request: asked.append(request.url))
    booth = Booth(page, address)
    booth.run(CHECK)
    refusal = booth.run(
        """const exchange = await t.createExchange(given.secret);
        return exchange(new Uint8Array(32)).catch((error) => error.name);""",
        secret=SECRET,
    )
    assert refusal == "OperationError"
    assert [url for url in asked if "nacl-fast" in url] == []


def test_missing_library_is_no_verdict_on_a_signature(page, address):
    page.route(ADDRESS, lambda route: route.fulfill(status=404))
    booth = Booth(page, address)
    booth.run("kept.signer = await t.createSigner(given.secret);", secret=SECRET)
    booth.run("kept.signature = await kept.signer.sign(given.secret);", secret=SECRET)
    booth.run(WITHOUT_CURVES)
    outcome = booth.run(
        """return t.isSigned(kept.signer.publicKey, given.secret, kept.signature)
          .catch((error) => [error.constructor.name, error instanceof t.CodedError]);""",
        secret=SECRET,
    )
    assert outcome == ["LibraryMissing", False]


@needs_library
def test_old_browser_is_told_of_the_missing_library_and_tries_again(page, address):
    page.route(ADDRESS, lambda route: route.abort())
    booth = Booth(page, address)
    booth.run(WITHOUT_CURVES)
    with pytest.raises(BoothError, match=r"browser-library: .* Safari 18\.4"):
        booth.run(CHECK)
    page.unroute(ADDRESS)
    assert booth.run(f"{CHECK} return typeof nacl.scalarMult;") == "function"


@needs_library
def test_saved_trustee_page_asks_for_the_link_and_gets_the_library_there(old_trustee, saved_page):
    serve_library(old_trustee.context, LIBRARY)
    old_trustee.page.goto(saved_page)
    old_trustee.page.get_by_role("textbox").fill(old_trustee.link)
    old_trustee.page.get_by_role("textbox").press("Enter")
    old_trustee.sees("Make your key")
    old_trustee.press("Make my key", "Back up your key")
    assert old_trustee.errors == []


@needs_library
def test_saved_trustee_page_runs_no_other_library_and_waits_for_the_right_one(
    old_trustee, saved_page
):
    page = old_trustee.page
    page.clock.install()
    serve_library(old_trustee.context, LIBRARY + b"self.spy = true;")
    page.goto(f"{saved_page}#{old_trustee.link}")
    expect(page.locator("main")).to_contain_text(NOT_SENT)
    assert page.evaluate("[self.spy, self.nacl]") == [None, None]

    serve_library(old_trustee.context, LIBRARY)
    page.clock.fast_forward(5000)
    old_trustee.sees("Make your key")
