"""The pages for nominations under `quorate start`: no barrier, and nothing too wide."""

import json
import re

import pytest
from playwright.sync_api import expect

from quorate_operations.supervisor import shut_down
from quorate_operations.workspace import PORT_COUNT
from support.nodes.cluster import TIMEOUT_S, eventually, free_ports
from support.pages.accessibility import barriers
from support.pages.window import DESKTOP, Window
from support.processes import programs
from support.samples.photos import portrait
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]

MEMBERS = "name,email\nAnn Archer,ann@example.org\nBen Bold,ben@example.org\nOtto Post,\n"
OPEN_FOLDS = "document.querySelectorAll('main details').forEach((fold) => (fold.open = true))"


@pytest.fixture
def mail_server():
    with MailServer() as server:
        yield server


@pytest.fixture
def desk_link(tmp_path, mail_server):
    log = tmp_path / "start.log"
    flags = ["--port", str(free_ports(PORT_COUNT)), "--no-browser", "--json"]
    process = programs.start("quorate", "start", tmp_path, *flags, log=log)
    try:
        eventually(lambda: '"opened"' in log.read_text() or process.poll(), "it has started")
        [opened] = [line for line in log.read_text().splitlines() if '"opened"' in line]
        (tmp_path / "members.csv").write_text(MEMBERS)
        sender = f"--from vote@example.org --smtp {mail_server.url} --rate 0"
        for command in (
            "roll import members.csv --codes letters.csv --yes",
            f"organisation set --name Club --contact Olga {sender}",
        ):
            done = programs.run("quorate", *command.split(), cwd=tmp_path)
            assert done.returncode == 0, done.stderr
        yield json.loads(opened)["link"]
    finally:
        shut_down(tmp_path / "cluster")
        process.wait(TIMEOUT_S)


def check(window, state):
    window.page.evaluate(OPEN_FOLDS)
    assert not barriers(window.page, f"nominations/{state}"), state
    assert window.page.locator("h1").count() == 1, state


def send_call(desk):
    page = desk.open("/draft/new?template=person")
    page.fill("[name=title]", "Board")
    page.fill("[name='q0.text']", "Who shall chair?")
    desk.press("#election .save button")
    page.get_by_label("Members will nominate the candidates").check()
    desk.press("#election .save button")
    desk.press("a.button:has-text('Nominations')")
    check(desk, "call")
    desk.press("text=Send the call")


def nominate(phone):
    page = phone.page
    phone.press("text=Nominate this person")
    check(phone, "name missing")
    page.fill("#written", "Ben Boldt")
    phone.press("text=Nominate this person")
    phone.press("text=Nominate myself")
    page.fill("#statement", "I sail.")
    photo = {"name": "ann.jpg", "mimeType": "image/jpeg", "buffer": portrait("red")}
    page.set_input_files("#photo", photo)
    phone.press("text=Save and see the preview")
    expect(page.locator("img.photo")).not_to_have_js_property("naturalWidth", 0)
    check(phone, "preview")
    phone.press("text=Change my entry")
    check(phone, "entry")
    page.goto(page.url.replace("code=", "code=X"))
    check(phone, "wrong link")


def test_no_page_for_nominations_keeps_anybody_out(chromium, desk_link, mail_server):
    desk = Window(chromium, desk_link.partition("/#")[0], viewport=DESKTOP)
    desk.page.goto(desk_link)
    desk.page.wait_for_selector(".sidebar nav")
    send_call(desk)
    list_url = desk.page.url

    eventually(lambda: mail_server.to("ann@example.org"), "Ann has the call")
    [mail] = mail_server.to("ann@example.org")
    phone = Window(chromium, "")
    phone.open(re.search(r"http\S+", text_of(mail))[0])
    nominate(phone)

    eventually(lambda: "still to send" not in desk.page.reload().text(), "the mail is out")
    check(desk, "list")
    for link in ("Ann Archer", "Ben Boldt", "Print the record"):
        desk.page.goto(list_url)
        desk.press(f"a:has-text('{link}')")
        check(desk, link)
    assert not desk.complaints + phone.complaints


def test_a_name_and_a_statement_survive_a_reload_and_back_in_webkit(
    chromium, webkit, desk_link, mail_server
):
    desk = Window(chromium, desk_link.partition("/#")[0], viewport=DESKTOP)
    desk.page.goto(desk_link)
    desk.page.wait_for_selector(".sidebar nav")
    send_call(desk)

    def open_call(address):
        [mail, *_] = eventually(lambda: mail_server.to(address), "the call has arrived")
        webkit.driver.get(re.search(r"http\S+", text_of(mail))[0])

    def has(field, text):
        script = "return document.querySelector(arguments[0]).value === arguments[1]"
        webkit.wait_for(script, field, text)

    open_call("ann@example.org")
    webkit.type("#written", "Otto Post")
    webkit.move("reload")
    has("#written", "Otto Post")
    open_call("ben@example.org")
    webkit.sees("Ben Bold")
    has("#written", "")
    webkit.move("back")
    has("#written", "Otto Post")
    webkit.press("Nominate this person")
    webkit.sees("We have your nomination")
    has("#written", "")

    webkit.press("Nominate myself")
    webkit.type("#statement", "I sail.")
    webkit.press("Deutsch")
    webkit.sees("Ihre Kandidatur")
    has("#statement", "I sail.")
    webkit.press("English")
    webkit.press("Back to the nominations")
    webkit.press("Change my entry")
    has("#statement", "I sail.")
    webkit.press("Save and see the preview")
    webkit.sees("I sail.")


def test_a_statement_stays_in_the_tab_until_the_desk_has_saved_it(chromium, desk_link, mail_server):
    desk = Window(chromium, desk_link.partition("/#")[0], viewport=DESKTOP)
    desk.page.goto(desk_link)
    desk.page.wait_for_selector(".sidebar nav")
    send_call(desk)
    [mail] = eventually(lambda: mail_server.to("ann@example.org"), "Ann has the call")
    phone = Window(chromium, "")
    page = phone.open(re.search(r"http\S+", text_of(mail))[0])
    phone.press("text=Nominate myself")
    form_url = page.url
    page.fill("#statement", "I sail.")
    page.wait_for_function("() => sessionStorage.getItem('quorate-answers')")

    page.route("**/nominate/answer?*", lambda route: route.fulfill(status=502, body="Bad gateway"))
    phone.press("text=Save and see the preview")
    page.unroute_all()
    page.goto(form_url)
    expect(page.locator("#statement")).to_have_value("I sail.")

    phone.press("text=Save and see the preview")
    expect(page.locator("#state")).to_have_text("Your answer is saved.")
    page.wait_for_function("() => !sessionStorage.getItem('quorate-answers')")
