"""Statements, photos, a shuffle and a withdrawal, on the plain page and in the booth."""

from pathlib import Path
from urllib.parse import quote

import pytest
from playwright.sync_api import Browser, Page, expect

from quorate_client import ActionOutcome, Client, VoterKey
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats.definition import format_fingerprint
from quorate_record.voters.ballot_file import BallotFile
from support.browsers import booth_voter
from support.nodes.cluster import eventually
from support.pages import Council
from support.pages.accessibility import barriers
from support.pages.window import Window
from support.samples.informed import DESCRIPTION, FILES, LONG_HASH, QUESTIONS
from support.sealed.on_nodes import hold

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SEALED = "Sealed meeting"
VOTE = ([0], [4], [[0], [2], [1], [3]], [2, -1], [1], [], [])


def upload(client: Client) -> None:
    for content in FILES.values():
        client.put_attachment(content)


def withdraw_dan(council: Council, election: str) -> None:
    done = council.office(lambda client: client.withdraw_candidate(election, "board", "Dan"))
    assert done.outcome == ActionOutcome.DONE


def order(page: Page) -> list[str]:
    return page.locator("#question-1 label").all_inner_texts()


def read_and_fill_in(page: Page, picture: str) -> None:
    """Check what both ballots show, and give the answers of VOTE."""
    chair, board = page.locator("#question-1"), page.locator("#question-2")
    expect(page.get_by_role("link", name="the report")).to_have_attribute("target", "_blank")
    expect(page.locator("#question-0")).to_contain_text("at least two thirds of yes and no votes")
    for name in ("Ann", "Ben"):
        chair.get_by_text(f"About {name}").click()
    expect(chair).to_contain_text("Mend the jetty.")
    expect(chair).to_contain_text("<script>alert(1)</script>")
    expect(chair.locator(".photo")).to_have_js_property("naturalWidth", 60)
    assert order(page)[-2:] == ["None of the above", "No answer (blank)"]
    expect(board).to_contain_text("Dan has withdrawn and cannot be chosen.")
    expect(board).to_contain_text("Rank exactly 3.")
    for field, value in (("q0", 0), ("q1", 4), ("q3.0", 2), ("q4", 1)):
        page.check(f"[name='{field}'][value='{value}']")
    for name in ("Ann", "Cyn", "Ben"):
        board.get_by_role("button", name=f"Next rank: {name}").click()
    assert not barriers(page, picture)
    page.get_by_role("button", name="Check my ballot").click()
    expect(page.locator(".answer").nth(3)).to_contain_text("Ann: YesBen: Abstain")


def test_plain_ballot_shows_the_description_statements_and_withdrawals(
    council: Council, chromium: Browser
) -> None:
    council.office(upload)
    name = council.announce(*QUESTIONS, description=DESCRIPTION)
    withdraw_dan(council, name)
    window = Window(chromium, council.site_urls[0])
    page = window.open(f"/?next={name}")
    window.log_in(council.someone())
    read_and_fill_in(page, "informed ballot")
    window.press("text=Cast my ballot")
    assert council.cast(name) == 1
    assert not window.complaints
    window.context.close()


@pytest.mark.extended
def test_secret_ballot_shows_the_description_statements_and_withdrawals(
    council: Council, chromium: Browser, tmp_path: Path
) -> None:
    def announce(client: Client) -> bytes:
        upload(client)
        nobody = dict[str, VoterKey]()
        terms = {"questions": QUESTIONS, "description": DESCRIPTION}
        return hold(client, SEALED, nobody, {}, seconds=3600, **terms).definition.e

    e = format_fingerprint(council.office(announce))
    withdraw_dan(council, SEALED)
    name, code = next(iter(council.codes.items()))
    letter = {"name": name, "code": code, "number": "1", "e": e}

    misled = booth_voter.Visitor(chromium, council.site_urls[0], **letter)
    misled.page.route(f"**/attachments/{LONG_HASH}*", lambda route: route.fulfill(body="Forged"))
    misled.press("Go to my ballot")
    misled.sees("The statement could not be loaded")
    misled.page.get_by_text("Is that wrong?").click()
    misled.press("Show all candidates")
    misled.sees("Rank exactly 4.")
    first = order(misled.page)
    misled.page.context.close()

    voter = booth_voter.Visitor(chromium, council.site_urls[0], **letter)
    voter.press("Go to my ballot")
    voter.sees("Mend the jetty.")
    assert order(voter.page) == first
    read_and_fill_in(voter.page, "informed booth")
    voter.choose_language("Deutsch")
    voter.sees("Ann: JaBen: Enthaltung")
    voter.choose_language("English")
    voter.press("Cast my ballot")
    voter.sees("Your ballot is cast")
    assert BallotFile.read(voter.save_ballot(tmp_path / "ballot").read_bytes()).answers == VOTE
    assert not voter.complaints
    voter.page.context.close()


@pytest.mark.extended
@pytest.mark.parametrize("kind", ["scripts", "no scripts", "booth"])
def test_a_withdrawal_during_the_review_shows_before_the_cast(council, chromium, kind) -> None:
    council.office(upload)
    questions, site, member = (QUESTIONS[0], QUESTIONS[2]), council.site_urls[0], council.someone()
    if kind == "booth":
        name, terms = "Late withdrawal", {"questions": questions, "seconds": 3600}
        e = council.office(lambda client: hold(client, name, {}, {}, **terms).definition.e)
        letter = {"name": member.name, "code": member.code, "e": format_fingerprint(e)}
        number = str(list(council.codes).index(member.name) + 1)
        window = booth_voter.Visitor(chromium, site, number=number, **letter)
        window.press("Go to my ballot")
    else:
        name = council.announce(*questions)
        window = Window(chromium, site, java_script_enabled=kind == "scripts")
        window.open(f"/?next={name}")
        window.log_in(member)
    page, main = window.page, window.page.locator("main")

    def press(*buttons: str) -> None:
        for each in buttons:
            page.get_by_role("button", name=each).click()

    page.check("[name=q0][value='1']")
    for rank, each in enumerate(("Cyn", "Dan", "Ann", "Ben"), 1):
        if kind == "no scripts":
            page.get_by_role("combobox", name=each).select_option(str(rank))
        else:
            press(f"Next rank: {each}")
    press("Check my ballot")
    expect(main).to_contain_text("Cast my ballot")
    withdraw_dan(council, name)
    if kind == "booth":
        status = f"{site}/sealed/now?e={to_base64(e)}"
        eventually(lambda: page.request.get(status).json()["withdrawn"], "the site knows")
    else:
        member.log_in()
        assert "Dan has withdrawn" in member.get(f"/ballot?name={quote(name)}").text
    press("Cast my ballot")
    expect(main).to_contain_text("The ballot has changed")
    expect(main).to_contain_text("Dan has withdrawn")
    assert council.cast(name) == 0
    assert kind == "no scripts" or not barriers(page, f"changed ballot, {kind}")
    press("Change")
    expect(main).to_contain_text("Rank exactly 3.")
    expect(page.locator("[name=q0][value='1']")).to_be_checked()
    press("Check my ballot")
    expect(main).to_contain_text("CynAnnBen")
    with page.expect_request("**/cast") as sent:
        press("Cast my ballot")
    expect(page.locator("h1")).to_contain_text("Your ballot is c")
    assert council.cast(name) == 1
    stale = sent.value.post_data_json | {"seen": "0"}  # as if the change had come after the cast
    again = page.request.post(sent.value.url, form=stale, headers={"Origin": site})
    assert again.json()["answers"] if kind == "booth" else again.url.endswith("/receipt")
    page.context.close()


@pytest.mark.extended
@pytest.mark.parametrize("fault", ["dead", "stalls", "casts it"])
def test_a_withdrawal_shows_although_the_first_server_fails(council, chromium, tmp_path, fault):
    council.office(upload)
    name, site, member = f"Server {fault}", council.site_urls[0], council.someone()
    terms = {"questions": (QUESTIONS[0], QUESTIONS[2]), "seconds": 3600}
    e = council.office(lambda client: hold(client, name, {}, {}, **terms).definition.e)
    number = str(list(council.codes).index(member.name) + 1)
    voter = booth_voter.Visitor(
        chromium, site, number=number, name=member.name, code=member.code, e=format_fingerprint(e)
    )
    page, main = voter.page, voter.page.locator("main")
    voter.press("Go to my ballot")
    page.check("[name=q0][value='1']")
    for each in ("Cyn", "Dan", "Ann", "Ben"):
        page.get_by_role("button", name=f"Next rank: {each}").click()
    voter.press("Check my ballot")

    def status(server):
        return page.request.get(f"{server}/sealed/now?e={to_base64(e)}").json()

    def fail(route):
        if fault == "stalls":
            return route.fulfill(json={"answers": [], "now": unchanged})
        if fault == "casts it":
            route.fetch(post_data=route.request.post_data.replace("&seen=0", ""))
        return route.abort()

    unchanged = status(site)
    withdraw_dan(council, name)
    eventually(lambda: all(status(it)["withdrawn"] for it in council.site_urls), "the sites know")
    page.route(f"{site}/sealed/cast", fail)
    page.get_by_role("button", name="Cast my ballot").click()
    expect(main).to_contain_text("The ballot has changed")
    assert council.cast(name) == (is_kept := fault == "casts it")
    page.get_by_role("button", name="Change").click()
    page.check("[name=q0][value='0']")
    voter.press("Check my ballot")
    voter.press("Cast my ballot")
    expect(page.locator("h1")).to_contain_text("Your ballot is c")
    assert ("Your changes do not" in main.inner_text()) == is_kept
    assert not is_kept or not barriers(page, "the first ballot counts")
    saved = BallotFile.read(voter.save_ballot(tmp_path / "ballot").read_bytes())
    assert (list(saved.answers[0]), council.cast(name)) == ([int(is_kept)], 1)
    page.context.close()
