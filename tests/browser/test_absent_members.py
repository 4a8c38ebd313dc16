"""Twelve owners with shares, five of them absent: an amendment, an excluded holder, a dead desk."""

import json
import re
from collections import Counter

import pytest
from playwright.sync_api import expect

from support.clubs.electorates import USUAL
from support.nodes.cluster import eventually
from support.pages.accessibility import barriers
from support.pages.campus import Campus
from support.pages.hosted_desk import enrol
from support.pages.pictures import save_picture
from support.pages.window import DESKTOP, Window, next_page
from support.processes.programs import kill_group
from support.services.mail_server import text_of

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

SHARES = {"Ada": 131, "Ben": 97, "Cyd": 64, "Dan": 58, "Eve": 83, "Fay": 49, "Gus": 72}
SHARES |= {"Hal": 118, "Ida": 91, "Jon": 77, "Kim": 106, "Lea": 54}
ROOF, LIFT, FEE, COLOUR = "Repair the roof?", "Build a lift?", "Pay Ben a fee?", "Which colour?"
AGENDA = f"""\
name = "agm"
title = "Owners' meeting"
groups = ["members"]
weighted = true
max_proxies = 3
self_check_in = true
quorum = {{ more_than = "1/2", by = "weight", counts = "represented" }}
{USUAL}
"""
AGENDA += "".join(f'[[questions]]\ntext = "{it}"\nmethod = "motion"\n' for it in (ROOF, LIFT, FEE))
AGENDA += f'[[questions]]\ntext = "{COLOUR}"\nmethod = "irv"\nchoices = ["Red", "Blue", "Grey"]\n'
FORMS = {
    "Hal": ("", "Yes", "Yes", "No"),
    "Ida": ("Ada", "No", "No", "Yes"),
    "Jon": ("my neighbour Ben", "No", "Yes", "Yes"),
    "Kim": ("Tom Tenant", "Abstain", "No instruction", "No"),
    "Lea": ("Ada", "No instruction", "No instruction", "No"),
}
HOLD_INSTRUCTIONS = """if (!sessionStorage.wasHeld) {
  sessionStorage.wasHeld = true;
  sessionStorage.removeItem("quorate-instructions");
  const [real, held] = [fetch, new Promise((resolve) => (window.release = resolve))];
  window.fetch = (url, options) => String(url).includes("/proxy/")
    ? held.then(() => real(url, { ...options, signal: null })) : real(url, options);
}"""
PHONE = {"width": 375, "height": 667}


@pytest.fixture
def house(tmp_path):
    with Campus(tmp_path) as it:
        folder = it.start().folder / "desk1"
        rows = "".join(f"{name},{name.lower()}@house.example,{n}\n" for name, n in SHARES.items())
        (folder / "members.csv").write_text(f"name,email,weight\n{rows}")
        (folder / "agm.toml").write_text(AGENDA)
        it.run("roll import members.csv --codes letters.csv --yes")
        sender = f"--from vote@house.example --smtp {it.mail.url} --rate 0"
        it.run(f"organisation set --name 'Elm House' --contact Olga --url {it.site} {sender}")
        it.run("meeting create agm.toml")
        it.run("meeting add agm 'Dismiss the caretaker?' --secret --one-vote-each")
        it.run("mail invite agm --yes")
        yield it
        assert not [each for each in (*it.secrets, "Traceback") if each in it.logs()]


def press(page, button):
    with next_page(page):
        page.get_by_role("button", name=button).click()


def sees(page, text, picture=""):
    expect(page.locator("body")).to_contain_text(text, use_inner_text=True)
    size = "phone" if page.viewport_size == PHONE else "desktop"
    assert not picture or not barriers(page, f"absent/{picture}", size)


def fill_in(page, holder, *answers):
    page.get_by_label("The chair of the meeting").set_checked(not holder)
    page.fill("#holder", holder)
    for text, answer in zip((ROOF, LIFT, FEE), answers, strict=True):
        page.get_by_role("group", name=text, exact=True).get_by_label(answer, exact=True).check()


def cast(page, total, **answers):
    """Press the card's button, after giving these owners' rows their answers."""
    for name, answer in answers.items():
        row = page.locator(f".row[data-name='{'' if name == 'own' else name}']")
        row.get_by_label(answer, exact=True).check()
    page.locator(".ballot button.main").click()
    outcome = f"Ballots cast: {total} of {total}." if total > 1 else "The ballot is counted."
    expect(page.locator(".ballot .cast.done").last).to_have_text(outcome)


def test_absent_owners_are_represented_as_they_instructed(chromium, house, pictures):  # noqa: PLR0915 - one meeting
    def mails(name):
        return "\n".join(map(text_of, house.mail.to(f"{name.lower()}@house.example")))

    def phone(text, label):
        house.note_secrets(link := re.search(rf"{label}\s*(https\S+)", text)[1])
        return Window(chromium, "", viewport=PHONE).open(link)

    def close(**voters):
        sums = Counter({it: sum(map(SHARES.get, names.split())) for it, names in voters.items()})
        assert f"{sums['yes']} yes, {sums['no']} no" in house.run("meeting close agm --yes")

    for name in ("Hal", "Ida", "Jon", "Kim"):
        page = phone(mails(name), "I cannot come:")
        fill_in(page, *FORMS[name])
        page.get_by_label("Blue").select_option("1")
        sees(page, "A secret vote takes no instruction", "form" * (name == "Hal"))
        press(page, "Send the request")
        sees(page, "We have your request", "confirmation" * (name == "Hal"))
        page.wait_for_function("() => !sessionStorage.getItem('quorate-answers')")
        assert "code" not in page.url

    officer = Window(chromium, house.desk, viewport=DESKTOP)
    enrol(officer.page, json.loads(house.run("desk invite --json --folder ."))["link"], "Olga")
    desk = officer.open("/meeting/request?name=agm")
    desk.fill("#member", "Lea")
    fill_in(desk, *FORMS["Lea"])
    sees(desk, "Type in a paper form", "typed")
    press(desk, "Save the form")
    sees(desk, "Ada holds the proxy of Lea")
    sees(officer.open("/meeting?name=agm"), "Requests for a proxy that wait: 4", "chair")
    desk.get_by_role("link", name="Decide now").click()
    sees(desk, re.compile(rf"Ida →.*Ada · {ROOF[:-1]}\? No", re.DOTALL), "list")
    assert desk.inner_text("main").count("This person is no member") == 1
    desk.set_viewport_size(PHONE)
    sees(desk, "The form says: my neighbour Ben", "list")
    desk.set_viewport_size(DESKTOP)
    desk.fill("#chair", "Ada")
    for button in ("Accept all without a warning", "Accept : Jon", "Accept as a guest"):
        press(desk, button)
    attending = sum(map(SHARES.get, ("Ada", "Ben", *FORMS)))
    sees(desk, f"7 of 12. Their weight: {attending} of 1,000.", "accepted")
    sees(desk, "Quorum reached")
    eventually(lambda: "Tom Tenant holds your proxy" in mails("Kim"), "Kim is told")
    desk.get_by_role("link", name=re.compile("Change.*Kim")).click()
    sees(desk, "Refuse the request", "change")
    sees(officer.open("/meeting/instructions?name=agm"), "For Hal")
    desk.pdf(path=pictures / "instructions.pdf")
    sees(officer.open("/meeting/proxy-form?name=agm"), "I authorise the person", "blank")
    house.run("letters letters.csv --election agm --only Lea --output post")
    desk.goto(next((house.folder / "desk1/post").glob("*.html")).as_uri())
    printed = desk.pdf(path=pictures / "proxy-letter.pdf", prefer_css_page_size=True)
    assert b"/Count 2" in printed

    page = Window(chromium, house.portal, viewport=PHONE).open("/proxy?meeting=agm")
    for code, text in (("typo", "a typo"), (re.search("Your code: (.*)", mails("Lea"))[1], "Ada")):
        page.fill("#code", code)
        press(page, "Continue")
        sees(page, text, "code" * (code == "typo"))
    ida = phone(mails("Ida"), "Open the meeting:")
    expect(ida.locator("#meeting")).to_have_attribute("data-state", "waiting")
    sees(ida, re.compile(rf"Your instructions\s+{ROOF[:-1]}\?\s+Instruction: No"), "own")
    ida.get_by_role("link", name="I cannot come").click()
    sees(ida, "Your request is accepted")

    house.run("meeting reword agm 1 'Replace the roof?' --new-meaning")
    sees(phone(mails("Hal"), "I cannot come:"), f"Earlier wording: {ROOF}", "outdated")
    house.run(f"meeting reword agm 1 '{ROOF}' --new-meaning")  # the instructions count again

    house.run("meeting begin agm")
    house.run("meeting check-in agm Ada Ben Cyd Dan Eve Fay Gus 'Tom Tenant'")
    ada, ben = (phone(mails(name), "Open the meeting:") for name in ("Ada", "Ben"))
    tom = phone(house.run("meeting link agm 'Tom Tenant'"), "")
    sees(ada, "You hold proxies")
    ada.add_init_script(HOLD_INSTRUCTIONS)
    ada.reload()
    house.run("meeting open agm")
    sees(ada, "Looking for instructions")
    ada.locator(".for-all").get_by_label("Yes").check()
    ada.get_by_role("button", name="Cast 4 ballots").click()
    ada.evaluate("release()")
    sees(ada, "Instructions have just arrived, so nothing was cast yet")
    expect(ada.locator("[data-name=Ida]")).to_contain_text("Instruction: No")
    sees(ada, "Cast 4 ballots", "holder")
    expect(ada.get_by_text("the result can reveal how you voted")).to_have_count(0)
    cast(ada, 4)  # her own and Lea's have the answer for all

    ben.get_by_role("button", name="Cast 2 ballots").click()
    sees(ben, "No ballot was cast", "own-uncast")
    ben.locator(".proxy").get_by_label("Yes").check()
    ben.locator(".row").first.get_by_label("Yes").check()
    ben.get_by_role("button", name="Cast 2 ballots").click()
    sees(ben, "Jon has instructed you: No. Do you want to cast another answer?", "against")
    ben.get_by_role("button", name="Back to the instruction").click()
    cast(ben, 2, own="No")

    tom.get_by_label("No", exact=True).check()
    tom.get_by_role("button", name="Cast for Kim").click()
    tom.get_by_role("button", name="Cast against the instruction").click()
    sees(tom, "The ballot is counted.")
    close(yes="Ada Lea Hal", no="Ben Ida Jon Kim")

    for place, field, text in ((2, "q0.text", "Build a stair lift?"), (3, "excluded", "Ben")):
        officer.open(f"/meeting/vote?name=agm&vote=agm-{place}")
        desk.locator(f'[name="{field}"]').evaluate("(it, text) => (it.value = text)", text)
        if field == "q0.text":
            desk.get_by_label("Yes, the meaning changes").check()
            sees(desk, "instructions for this wording: 3", "meaning")
        with next_page(desk):
            desk.click("button[value=save]")
    house.run("meeting open agm")
    sees(ben, "The instruction was: Yes", "amended")
    expect(ben.locator("#meeting :checked")).to_have_count(0)
    ben.locator(".row").first.get_by_label("No", exact=True).check()
    ben.get_by_role("button", name="Cast 2 ballots").click()
    expect(ben.locator(".proxy")).to_contain_text("Choose your answer first.")
    cast(ben, 2, Jon="No")
    expect(ada.locator(".instruction:visible")).to_contain_text(["was: Yes", "was: No"])
    sees(ada, f"Earlier wording: {LIFT}", "amended-all")
    assert ada.inner_text("main").count("The wording has changed") == 1
    ada.locator(".for-all").get_by_label("Yes").check()
    cast(ada, 4)
    close(yes="Ada Hal Ida Lea", no="Ben Jon")

    kill_group(house.desks[1])
    house.run("meeting check-in agm Ida")
    house.run("meeting open agm --yes")
    sees(ben, "You are excluded")
    ada.reload()
    sees(ada, "may be out of date. Ask", "stale")
    for button in ("Cast 3 ballots", "Cast only the answered ballots"):
        ada.get_by_role("button", name=button).click()
    sees(ada, "Ballots cast: 2 of 3. Still to cast: Your own ballot")
    tom = phone(house.run("meeting link agm 'Tom Tenant'"), "")  # another phone
    sees(tom, "Instructions could not be loaded", "no-portal")
    cast(tom, 1, Kim="No")
    cast(phone(mails("Ida"), "Open the meeting:"), 1, own="Yes")
    close(yes="Ida", no="Hal Lea Kim")

    house.start_desk(1)
    house.run("meeting open agm")
    sees(tom, "Instruction: 1. Blue")
    cast(tom, 1)
    assert "Blue" in house.run("meeting close agm --yes")
    house.run("meeting repeat agm agm-4")
    sees(ada, "Instructions for the earlier vote", "repeat")
    stored = "sessionStorage.getItem('quorate-instructions')"
    assert ada.evaluate(stored)
    press(ada, "Log out")
    assert not ada.evaluate(stored)
    house.run("meeting close agm --yes")
    house.run("meeting end agm --yes")
    minutes = officer.open("/meeting/minutes?name=agm").inner_text("body")
    assert re.findall(r"came with instructions: (\d+)", minutes) == ["4", "3", "1"]
    assert minutes.count("It is not recorded whether the holders followed") == 3


def test_a_card_with_two_instructions_fits_a_small_phone_in_german_too(chromium, house):
    house.run("meeting proxy agm Hal --to Ada --instruct 1=Abstain")
    house.run("meeting proxy agm Ida --to Ada --instruct 1=No")
    house.run("meeting begin agm")
    house.run("meeting check-in agm Ada")
    house.run("meeting open agm --yes")
    link = re.search(r"https\S+", house.run("meeting link agm Ada"))[0]
    house.note_secrets(link)
    for locale, label in (("en-GB", "Cast 3 ballots"), ("de-DE", "3 Stimmzettel abgeben")):
        page = Window(chromium, "", viewport=PHONE, locale=locale).open(link)
        expect(page.locator(".row :checked")).to_have_count(2)
        save_picture(page, f"phone/absent/card-{locale}")
        expect(page.get_by_role("button", name=label)).to_be_in_viewport(ratio=1)
        assert page.evaluate("scrollY") == 0
