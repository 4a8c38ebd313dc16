"""The desk's preview of a secret ballot has the sentences that the booth shows to voters."""

import html
import json
import re
from collections import Counter

import pytest
from starlette.testclient import TestClient

from quorate_office.organisation.settings import Organisation
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from quorate_web.desk.elections import trial_ballot
from quorate_web.i18n.update import BOOTH
from support.fakes.fake_admin_cluster import OfficeStandIn

pytestmark = pytest.mark.long

HERE = "http://127.0.0.1"
FILE = """
name = "Congress"
groups = ["North", "South"]
ends = 2090-01-01T00:00:00Z
{settings}

[[questions]]
text = "Who shall chair?"
choices = ["Ann", "Ben"]
method = "irv"

[[questions]]
text = "Who shall be the delegate?"
choices = ["Cyn", "Dan"]
{second}
"""
PLACEHOLDER_OR_PLURAL = re.compile(r"\{(?:[^{}]|\{[^{}]*\})*\}")
HELD = 'key_holder = "officer"\n'
EQUAL = {1: 30}
CASES = [
    (HELD + "paper = true\nclose_by_hand = true\nofficers_see_voters = true", "", EQUAL),
    ('trustees = ["Tia"]\nwait_board = 0\nwait_last = 0', "", EQUAL),
    ('trustees = ["Tia", "Tom", "Tess"]\nweighted = true', "", {3: 30, 5: 20}),
    (HELD + "weighted = true", "weighted = false", {3: 30, 5: 20}),
    (HELD + 'weighted = false\nquorum = { at_least = "1/3", by = "weight" }', "", {1: 9, 5: 2}),
]


@pytest.fixture
def preview(tmp_path, monkeypatch):
    """Returns the text of a draft's preview, among members with these weights."""
    key = DeskSecret()
    Organisation(sign_in="Club login").save(tmp_path)
    with TestClient(make_desk(OfficeStandIn().office(tmp_path), key), HERE) as browser:
        browser.headers["Origin"] = HERE
        browser.post("/open", data={"secret": key.secret})

        def read(settings, second="", weights=EQUAL, **query):
            async def count_holders(*_):
                return Counter(weights)

            monkeypatch.setattr(trial_ballot, "count_holders", count_holders)
            (tmp_path / "congress.toml").write_text(FILE.format(settings=settings, second=second))
            page = browser.get("/ballot", params={"name": "congress.toml"} | query).text
            return " ".join(html.unescape(re.sub("<[^>]*>", "", page)).split())

        yield read


@pytest.mark.parametrize("language", ["en", "nl"])
def test_every_notice_of_the_booth_is_on_some_preview(preview, language):
    booth_texts = json.loads((BOOTH / f"locales/{language}.json").read_text("utf-8"))
    notices = (BOOTH / "ui/notices.js").read_text("utf-8")
    keys = {*re.findall(r'"((?:risk|about|compare)\.[\w-]+)"', notices), "how.rank"}
    previews = " ".join(preview(*case, language=language) for case in CASES)
    assert len(keys) > 15
    for key in keys:
        words = PLACEHOLDER_OR_PLURAL.split(booth_texts[key])
        assert re.search("[^.]+".join(map(re.escape, words)), previews), key


def test_preview_has_only_the_notices_of_its_own_terms(preview):
    text = preview('trustees = ["Tia", "Tom", "Tess"]')
    assert "2 trustees together could read your vote" in text
    assert "Members can sign in with Club login" in text
    for absent in ("an officer or whoever", "on paper", "end voting early", "by shares"):
        assert absent not in text


def test_preview_of_a_part_says_which_of_a_groups_ballots_it_is(preview):
    part = {"second": 'groups = ["North"]', "name": "congress.toml/1"}
    assert "Ballot 1 of 2" in preview(HELD, group="North", **part)
    assert "Ballot 1 of" not in preview(HELD, group="South", **part)
