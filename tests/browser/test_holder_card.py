"""The card on which a proxy holder casts their own ballot and those of two owners."""

from dataclasses import replace
from urllib.parse import urlencode

import pytest
from playwright.sync_api import expect

from quorate_client import RollChange
from quorate_counting import Question
from quorate_office.meetings import secret
from quorate_proto.signing.roll import Change
from support.pages import Council
from support.pages.accessibility import barriers
from support.pages.meeting import ROOF, Assembly, Stream
from support.pages.pictures import save_picture
from support.pages.window import Window

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SMALL_PHONE = {"width": 375, "height": 667}
BUDGET = replace(ROOF, text="Shall the budget for the coming year be adopted as proposed?")
BOARD = Question.from_json(
    {"id": "board", "text": "Who shall be directors?", "method": "approval", "seats": 2, "max": 2}
    | {"choices": ["Ann Archer", "Ben Bold", "Cyd Cole"]}
)
CAST = "Cast 3 ballots"
EITHER_KIND = pytest.mark.parametrize("is_secret", [False, True], ids=["ordinary", "secret"])


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with Council(tmp_path_factory.mktemp("site"), 45) as council:
        shares = [RollChange(Change(number, "staff", 300 + number), "") for number in range(1, 46)]
        assert council.office(lambda client: client.change_roll(shares))
        yield council


@pytest.fixture(scope="module")
def onlookers(site):
    """A secret vote needs three people in the hall."""
    return [site.someone(), site.someone()]


class Holder:
    """A member with two proxies, whose phone shows the meeting."""

    def __init__(self, chromium, site, folder, onlookers):
        self.site = site
        self.folder = folder
        self.meeting = Assembly(site)
        self.member = site.someone()
        charter = site.office(lambda client: secret.prepare(client, folder, self.meeting.name))
        self.meeting.admit(self.member, *onlookers)
        self.owners = sorted([site.someone(), site.someone()], key=lambda owner: owner.name)
        self.cards = [self.meeting.give_proxy(owner, self.member) for owner in self.owners]
        self.window = Window(chromium, self.member.site_url, viewport=SMALL_PHONE)
        self.page = self.window.page
        query = urlencode({"link": 1, "meeting": self.meeting.name})
        fragment = urlencode({"code": self.member.code, "m": charter.fingerprint.replace("-", "")})
        self.page.goto(f"{self.member.site_url}/?{query}#{fragment}")
        self.page.wait_for_selector("#meeting[data-state]")
        self.rows = self.page.locator(".ballot .row")
        self.buttons = self.page.locator(".ballot").get_by_role("button")
        self.total = self.page.locator(".total")

    def open(self, question, *, is_secret=False):
        if not is_secret:
            return self.meeting.open(question, weighted=True)
        vote = self.meeting.prepare(question, secret=True, weighted=True, count_every_ballot=True)
        name = self.meeting.name
        assert self.site.office(
            lambda client: secret.open_secret_vote(client, self.folder, name, vote)
        )
        return vote

    def answer(self, *answers):
        for index, answer in enumerate(answers):
            self.rows.nth(index).get_by_label(answer, exact=True).check()

    def press(self, button):
        self.page.get_by_role("button", name=button).click()


@pytest.fixture
def holder(chromium, site, tmp_path, onlookers):
    holder = Holder(chromium, site, tmp_path, onlookers)
    yield holder
    holder.window.context.close()


@EITHER_KIND
def test_three_ballots_on_a_motion_fit_a_small_phone_with_one_button(holder, is_secret):
    page = holder.page
    vote = holder.open(BUDGET, is_secret=is_secret)
    expect(holder.buttons).to_have_text([CAST])
    expect(holder.rows).to_contain_text(["weight 3"] * 3)
    save_picture(page, f"phone/card-{is_secret}")
    last_row = holder.rows.last.bounding_box()
    button = holder.buttons.bounding_box()
    assert page.evaluate("scrollY") == 0
    assert last_row["y"] + last_row["height"] <= button["y"]
    assert button["y"] + button["height"] <= SMALL_PHONE["height"]
    assert is_secret or "reveal" not in page.inner_text("main")

    holder.answer("Yes", "No")
    holder.press(CAST)
    expect(holder.rows.last).to_contain_text("Choose your answer first.")
    assert holder.site.cast(vote) == 0
    save_picture(page, f"phone/card-refused-{is_secret}")
    holder.answer("Yes", "No", "Abstain")
    expect(holder.buttons).to_have_text([CAST])
    holder.press(CAST)
    expect(holder.total).to_have_text("Ballots cast: 3 of 3.")
    expect(holder.total).to_be_focused()
    expect(holder.buttons).to_have_count(0)
    save_picture(page, f"phone/card-cast-{is_secret}")
    assert holder.site.cast(vote) == 3
    assert not holder.window.complaints


@pytest.mark.extended
@EITHER_KIND
def test_one_invalid_row_holds_back_all_three(holder, is_secret):
    vote = holder.open(BOARD, is_secret=is_secret)
    holder.page.get_by_text("The same answer for all").click()
    holder.page.locator(".for-all").get_by_label("Ann Archer").check()
    for name in ("Ben Bold", "Cyd Cole"):
        holder.rows.last.get_by_label(name).check()
    holder.press(CAST)
    expect(holder.rows.last.locator(".flaw")).to_be_focused()
    assert holder.site.cast(vote) == 0
    assert not barriers(holder.page, f"card-election-{is_secret}", "phone", "dark")

    holder.rows.last.get_by_label("Ann Archer").uncheck()
    holder.press(CAST)
    expect(holder.total).to_have_text("Ballots cast: 3 of 3.")
    if not is_secret:
        holder.site.close(vote)
        weights = [
            300 + holder.meeting.number(person) for person in (holder.member, *holder.owners)
        ]
        assert holder.site.results(vote)[0].counts == (sum(weights[:2]), weights[2], weights[2])


@pytest.mark.extended
@EITHER_KIND
def test_a_holder_leaves_a_ballot_out_only_by_the_second_button(holder, is_secret):
    vote = holder.open(BUDGET, is_secret=is_secret)
    holder.answer("Yes", "No")
    holder.press(CAST)
    holder.press("Cast only the answered ballots")
    left_out = holder.owners[1].name
    expect(holder.total).to_have_text(f"Ballots cast: 2 of 3. Still to cast: {left_out}")
    expect(holder.buttons).to_have_text(["Cast 1 ballot"])
    assert holder.site.cast(vote) == 2
    holder.site.close(vote)
    expect(holder.total).to_have_text(f"Ballots cast: 2 of 3. Not counted: {left_out}.")
    expect(holder.buttons).to_have_count(0)


@pytest.mark.extended
def test_the_total_names_a_ballot_that_another_device_has_cast(holder):
    vote = holder.open(BUDGET)
    holder.answer("Yes", "Yes", "Yes")
    holder.meeting.enter(holder.member)
    with Stream(holder.meeting, holder.member) as other:
        other.post("/meeting/cast", vote=vote, card=holder.cards[0], id="5a" * 16, q0=1)
    holder.press(CAST)
    expect(holder.total).to_have_text(
        f"Ballots cast: 2 of 3. Not counted: {holder.owners[0].name}."
    )
    expect(holder.rows.nth(1)).to_contain_text("A ballot was cast already")


@pytest.mark.extended
def test_a_card_that_a_node_took_only_in_part_is_sent_until_all_count_once(holder):
    vote = holder.open(BUDGET)
    tries = []

    def die_half_way(route):
        tries.append(route.request.post_data)
        if len(tries) > 1:
            return route.continue_()
        route.fetch(post_data=tries[0].replace(f"cards={holder.cards[1]}", "x="))
        return route.fulfill(status=503)

    holder.page.route("**/meeting/cast-each*", die_half_way)
    holder.answer("Yes", "No", "Abstain")
    holder.press(CAST)
    expect(holder.total).to_have_text("Ballots cast: 3 of 3.")
    assert (holder.site.cast(vote), tries[0]) == (3, tries[1])
