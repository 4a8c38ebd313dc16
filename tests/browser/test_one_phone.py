"""Members without a phone of their own: a couple, a holder of many proxies, paper and hands."""

import secrets
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from playwright.sync_api import Browser, Page, expect

from quorate_client import ActionOutcome, Client, Hands, MeetingTerms, VoteDraft
from quorate_counting.rules import Majority
from quorate_office.letters.describing import election_from_cluster
from quorate_office.meetings import door, secret
from quorate_office.meetings.changes import create_meeting
from quorate_office.meetings.guests import add_guest
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.votes import draft_of, motion
from quorate_office.roll.credentials import CODES_FILE, open_codes
from quorate_office.roll.directory import Directory
from quorate_office.votes.lookup import look_up
from quorate_proto.signing.codes import make_code
from support.clubs import electorates
from support.nodes.cluster import eventually
from support.pages import Council
from support.pages.accessibility import barriers
from support.pages.pictures import save_picture
from support.pages.window import Window
from support.processes import programs
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]

AWAY = [f"Owner {number}" for number in range(1, 41)]
LONG = "The owners resolve to renew the roof" + ", with every tile and gutter" * 6 + ", by May."
PAPER = f'{electorates.USUAL}\npaper = "2d"'


class Club:
    def __init__(self, site: Council, folder: Path) -> None:
        self.site, self.folder, self.office = site, folder, site.office
        names = ["Mia", "Tom", "Hal", *AWAY]
        self.office(lambda client: electorates.import_members(client, folder, names))

    def meet(self, name: str) -> None:
        terms = MeetingTerms(secrets.token_bytes(16), "Owners' meeting", ("members",))
        terms = replace(terms, codes="election", paper=True, max_proxies=40)

        def begin(client: Client) -> None:
            letters = open_codes(self.folder / CODES_FILE)
            create_meeting(client, letters, terms, [name])
            old = client.get_meeting(name).terms
            assert client.put_meeting(name, replace(old, weight_unit="0.01"), replaces=old.digest)
            secret.prepare(client, self.folder, name)
            assert client.begin_meeting(name)
            self.codes = electorates.codes_of(client, self.folder, name)
            self.numbers = {each: letters[each].number for each in self.codes}

        self.name = name
        self.office(begin)

    def admit(self, *names: str) -> None:
        for number in map(self.numbers.get, names):
            assert self.office(lambda client, n=number: client.set_attendance(self.name, n))

    def give_proxy(self, member: str, holder: str) -> int:
        numbers, code = (self.numbers[member], self.numbers[holder]), self.codes[holder]
        return self.office(lambda it: it.give_proxy(self.name, *numbers, holder_code=code)).card

    def prepare(self, draft: VoteDraft) -> str:
        return self.office(lambda client: client.put_vote(self.name, draft)).name

    def open(self, vote: str) -> None:
        assert self.office(lambda client: client.open_vote(self.name, vote))

    def open_secret(self, text: str) -> str:
        vote = self.prepare(draft_of(motion(text), secret=True))
        assert self.office(lambda it: secret.open_secret_vote(it, self.folder, self.name, vote))
        return vote

    def mark(self, election: str, number: int, *, is_sealed: bool = False) -> None:
        key = Ed25519PrivateKey.generate().public_key().public_bytes_raw() if is_sealed else b""
        marked = self.office(lambda client: client.mark_paper(election, number, key=key))
        assert marked.outcome == ActionOutcome.DONE

    def count(self, election: str) -> None:
        """Open the ballots of a secret election whose key the officer holds."""
        assert self.run("election", "open", election, "--yes").returncode == 0

    def run(self, *words: str):
        return programs.run("quorate", *words, cwd=self.folder)

    def link(self, page: Page, member: str) -> None:
        page.goto(f"{self.site.site_urls[0]}/?link=1&meeting={self.name}#code={self.codes[member]}")
        expect(page.locator(".who")).to_contain_text(member)
        page.wait_for_selector("#meeting[data-state]")


@pytest.fixture(scope="module")
def club(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Club]:
    folder = tmp_path_factory.mktemp("club")
    with Council(folder, 1) as site:
        yield Club(site, folder)


@pytest.fixture
def window(chromium: Browser, club: Club) -> Iterator[Window]:
    window = Window(chromium, club.site.site_urls[0])
    with window.context:
        yield window


def press(page: Page, button: str) -> None:
    page.get_by_role("button", name=button, exact=True).click()


def add_person(page: Page) -> None:
    if "shared" not in page.get_attribute(".who", "class"):
        page.click(".who summary")
    press(page, "Add another person")
    expect(page.locator("main")).to_contain_text("The other person can now open their link")


def switch(page: Page, member: str) -> None:
    press(page, f"Switch to {member}")
    expect(page.locator(".who")).to_contain_text(f"You are {member}")


def test_a_couple_follows_the_agenda_and_takes_turns(club: Club, window: Window) -> None:
    club.meet("couple")
    club.admit("Mia", "Tom", "Hal")
    page, main = window.page, window.page.locator("main")
    club.link(page, "Mia")
    add_person(page)
    club.link(page, "Tom")
    both = replace(motion(LONG), heads_majority=Majority())
    roof = club.prepare(replace(draft_of(both, weighted=True), roll_call=True))
    fence = club.prepare(draft_of(motion("Paint the fence?")))
    expect(page.locator("#agenda > ol > li")).to_have_count(2)
    assert not barriers(page, "one-phone-agenda", "phone")

    assert club.office(lambda client: client.show_vote("couple", roof))
    expect(page.locator(".debate")).to_contain_text(LONG)
    expect(page.locator(".ballot")).to_have_count(0)
    assert not barriers(page, "one-phone-debate", "phone")
    club.open(roof)
    expect(page.locator(".roll-call")).to_contain_text("your name and your answer go into")
    expect(page.locator(".ballot")).to_contain_text("a share of 0.01")
    expect(page.locator(".ballot")).to_contain_text("By heads: more than half")
    assert not barriers(page, "one-phone-roll-call", "phone")
    page.get_by_label("No", exact=True).check()
    switch(page, "Mia")
    expect(page.locator("input:checked")).to_have_count(0)
    page.get_by_label("Yes").check()
    press(page, "Cast my ballot")
    expect(main).to_contain_text("The ballot is counted.")
    assert main.inner_text().count("The owners resolve") == 1
    switch(page, "Tom")
    expect(page.get_by_role("button", name="Cast my ballot")).to_be_visible()
    expect(page.get_by_text("Receipt")).to_have_count(0)
    club.site.close(roof)
    expect(page.locator("#agenda .outcome-line")).to_contain_text("Adopted")
    expect(page.locator(".result .chart")).to_have_count(2)  # by shares, and by heads

    assert club.office(lambda client: client.enter_hands("couple", fence, Hands((1, 2, 0, 0))))
    expect(main).to_contain_text("Result of the show of hands")
    expect(page.locator("#agenda .outcome-line")).to_contain_text(["Adopted", "Rejected"])
    save_picture(page, "phone/one-phone-hands")
    invited, _ = club.office(
        lambda client: election_from_cluster(client, look_up(client, "couple", meetings=True))
    )
    assert [each.outcomes(str)[0].partition(":")[0].split()[0] for each in invited.agenda] == [
        "Adopted",
        "Rejected",
    ]

    vote = club.open_secret("Sell the boat?")
    for member in ("Mia", "Tom"):
        switch(page, member)
        page.get_by_label("Yes").check()
        press(page, "Cast my ballot")  # without their code
        expect(main).to_contain_text("The secret ballot is cast.")
        expect(page.locator(".wording")).to_have_text("Sell the boat?")
    assert club.site.cast(vote) == 2
    press(page, "Log everybody out")
    expect(page.locator("#entrance")).to_be_visible()
    expect(page.locator(".logins")).to_have_count(0)
    assert not window.complaints


@pytest.mark.extended
def test_a_holder_casts_forty_proxies_at_once_through_a_lost_network(
    club: Club, window: Window
) -> None:
    club.meet("holder")
    club.admit("Hal", "Mia", "Tom")
    cards = [club.give_proxy(member, "Hal") for member in AWAY]
    page = window.page
    card = page.locator(".ballot")
    for_all = card.locator(".for-all")
    club.link(page, "Hal")
    vote = club.prepare(draft_of(motion(LONG)))
    club.open(vote)
    press(page, "Cast 41 ballots")
    expect(card).to_contain_text("Choose your answer first.")
    card.locator(f"[data-card='{cards[0]}']").get_by_label("No", exact=True).check()
    club.mark(vote, cards[1])
    expect(page.locator(".on-paper")).to_contain_text("this ballot is cast on paper")
    expect(card.get_by_role("button")).to_have_text("Cast 40 ballots")
    assert page.inner_text("main").count("The owners resolve") == 1
    assert not barriers(page, "one-phone-for-all", "phone")

    sent = list[object]()

    def lose_answers(route) -> None:
        sent.append(route.fetch())
        return route.abort() if len(sent) < 3 else route.fulfill(response=sent[-1])

    page.route("**/meeting/cast*", lose_answers)
    for_all.get_by_label("Yes").check()
    press(page, "Cast 40 ballots")
    expect(card).to_contain_text("Ballots cast: 40 of 40.")
    expect(page.locator(".row .cast.done")).to_have_count(40)
    save_picture(page, "phone/one-phone-all-cast")
    club.site.close(vote)
    expect(page.locator("#meeting")).to_contain_text("The count waits for the paper ballots")
    club.office(lambda client: client.finish_paper(vote, marks=1, papers=0))
    expect(page.locator(".verdict")).to_contain_text("Adopted")
    assert club.site.results(vote)[0].counts[:2] == (39, 1)

    page.evaluate("localStorage.clear()")  # so the code is typed, and must be looked up only once
    page.reload()
    vote = club.open_secret("Sell the boat?")
    for_all.get_by_label("Yes").check()
    card.get_by_label("Your code").fill(club.codes["Hal"])
    expect(card).to_contain_text("The tellers know those papers")
    assert not barriers(page, "one-phone-secret-for-all", "phone")
    press(page, "Cast 41 ballots")
    expect(card).to_contain_text("Ballots cast: 41 of 41.")
    assert club.site.cast(vote) == 41


@pytest.mark.extended
def test_a_guest_has_only_the_ballots_of_their_proxies(club: Club, window: Window) -> None:
    club.meet("guest")
    club.admit("Hal", "Mia", "Tom")

    def invite(client: Client) -> str:
        directory = Directory(client, open_codes(club.folder / CODES_FILE))
        meeting = client.get_meeting("guest")
        guest = add_guest(directory, meeting, "Gus")
        for name in AWAY[:2]:
            door.give_proxy(
                directory, "guest", MeetingMembers(directory, meeting.terms).find(name), guest
            )
        return door.valid_letter(directory, meeting, guest).code

    page, club.codes["Gus"] = window.page, club.office(invite)
    club.link(page, "Gus")
    expect(page.locator("#meeting")).to_contain_text("You are here as a proxy holder")
    press(page, "Check in")
    expect(page.locator("#meeting")).to_contain_text("You are checked in")
    vote = club.open_secret("Sell the boat?")
    expect(page.locator(".ballot h3")).to_contain_text([f"For {name}" for name in AWAY[:2]])
    for row in page.locator(".row").all():
        row.get_by_label("Yes").check()
    assert not barriers(page, "one-phone-guest", "phone")
    press(page, "Cast 2 ballots")
    expect(page.locator(".ballot")).to_contain_text("Ballots cast: 2 of 2.")
    expect(page.locator("#meeting > .note")).to_have_count(0)
    assert club.site.cast(vote) == 2


@pytest.mark.extended
def test_a_couple_takes_turns_in_the_booth_and_neither_sees_the_other_vote(
    club: Club, window: Window
) -> None:
    kind = f"{electorates.HELD}\nmin_cast = 2"
    codes = club.office(lambda client: electorates.announce(client, club.folder, "chair", kind))
    first = window.open(f"/booth/?link=1#code={codes['Mia']}")
    first.get_by_label("Ben").check()
    window.page = window.context.new_page()
    add_person(window.open(f"/booth/?link=1#code={codes['Mia']}"))
    page = window.open(f"/booth/?link=1#code={codes['Tom']}")
    expect(first.locator("h1")).to_have_text("Somebody else is using this browser now")
    assert not barriers(first, "one-phone-paused", "phone")
    for member, choice in (("Mia", "Ben"), ("Tom", "Ann")):
        switch(page, member)
        expect(page.locator("input:checked")).to_have_count(0)
        page.get_by_label(choice).check()
        press(page, "Check my ballot")
        press(page, "Cast my ballot")
        expect(page.locator("h1")).to_have_text("Your ballot is cast")
    assert club.site.cast("chair") == 2
    statuses = set[int]()
    page.on("response", lambda response: statuses.add(response.status))
    for member in ("Mia", "Tom") * 6:  # more than a name may try to log in at once
        switch(page, member)
    assert 429 not in statuses  # the site's second server would hide it
    switch(page, "Mia")
    expect(page.locator("main")).to_contain_text("this page hides how you voted")
    expect(page.get_by_text("Save my ballot file")).to_have_count(0)
    assert not barriers(page, "one-phone-booth", "phone")
    club.site.close("chair")
    club.count("chair")
    press(page, "Check again")
    expect(page.locator("main")).to_contain_text("Your vote was counted")
    assert "Ben" not in page.content()
    window.open(f"/booth/?link=1#code={codes['Mia']}")
    expect(page.get_by_text("Show how I voted")).to_be_visible()
    expect(page.get_by_text("Save my ballot file")).to_have_count(1)
    press(page, "Log everybody out")
    for each in (first, page):
        expect(each.locator("main")).to_contain_text("Vote: who are you?")
    assert page.evaluate("Object.keys(localStorage).filter((it) => !it.includes('ballot'))") == []


@pytest.mark.extended
@pytest.mark.parametrize("kind", [electorates.PLAIN, electorates.HELD], ids=["plain", "secret"])
def test_a_mark_for_paper_wins_the_race_and_then_replaces_the_ballot(
    club: Club, window: Window, kind: str
) -> None:
    is_sealed = kind == electorates.HELD
    name, voter = "secret" if is_sealed else "plain", AWAY[is_sealed]
    codes = club.office(lambda it: electorates.announce(it, club.folder, name, kind, PAPER))
    link = f"{'/booth/' if is_sealed else '/'}?link=1&next={name}#code={codes[voter]}"
    page = window.open(link)
    page.get_by_label("Ben").check()
    press(page, "Check my ballot")
    electorate = club.office(lambda client: client.get_election(name)).electorate
    [entry] = club.office(lambda client: list(client.list_entries(electorate, names=[voter])))
    club.mark(name, entry.number, is_sealed=is_sealed)
    press(page, "Cast my ballot")
    noted = "An officer has noted that you vote on paper"
    expect(page.locator("h1")).to_have_text(noted)
    expect(page.locator("main")).to_contain_text("was not cast")
    window.open(link)
    expect(page.locator("main")).to_contain_text("Only your paper ballot counts, so you cannot")
    assert not barriers(page, f"one-phone-paper-{name}", "phone")

    (club.folder / "code").write_text(codes[voter])
    refused = club.run("vote", name, "Ann", "--code-from", "code")
    assert (refused.returncode, noted[1:] in refused.stderr) == (3, True)

    club.site.close(name)
    waits = "The count waits for the paper ballots, at the latest until"
    if is_sealed:
        eventually(lambda: press(page, "Check again") or waits in page.inner_text("main"), waits)
        page.get_by_role("link", name="My elections").click()
    else:
        page.get_by_role("link", name="My elections", exact=True).click()
    expect(page.locator(".cards")).to_contain_text(noted)
    expect(page.locator(".cards")).to_contain_text(waits)
    expect(window.open(f"/result?name={name}").locator("main")).to_contain_text(waits)
    assert not window.complaints


@pytest.mark.parametrize(
    "kind", first_in_gate([electorates.PLAIN, electorates.HELD]), ids=["plain", "secret"]
)
def test_a_link_ends_the_other_logins_unless_the_person_was_added(
    club: Club, window: Window, kind: str
) -> None:
    path = "/booth/" if kind == electorates.HELD else "/"
    name = f"library{len(path)}"
    codes = club.office(lambda it: electorates.announce(it, club.folder, name, kind))

    def arrive(voter: str, start: str, more: str = "") -> list[str]:
        page = window.open(f"{start}?link=1&next={name}#code={codes[voter]}{more}")
        expect(page.locator(".who")).to_contain_text(voter)
        return page.get_by_role("button", name="Switch to").all_inner_texts()

    assert arrive("Mia", "/") == []
    add_person(window.page)
    assert arrive("Hal", path) == ["Switch to Mia"]
    assert arrive("Tom", path, "&name=Tom") == []
    assert "Mia" not in window.open("/").inner_text("main")
    for voter, start in (("Mia", path), ("Hal", "/"), ("Hal", path), ("Tom", path)):
        assert arrive(voter, start) == []
    for start in ("/", path):
        arrive("Tom", "/")
        page = window.open(f"{start}?link=1#name=Eve&code={make_code(bytes(16))}")
        expect(page.locator(".problem:visible")).to_have_count(1)
        assert "Tom" not in page.inner_text("main") + window.open("/").inner_text("main")
