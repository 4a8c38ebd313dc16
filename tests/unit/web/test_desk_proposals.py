"""What the desk proposes for a member list, and how it keeps the ticks for a committee."""

import pytest
from starlette.testclient import TestClient

from quorate_office.organisation.settings import Organisation
from quorate_office.roll.inspection import inspect_member_list
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from support.fakes.fake_admin_cluster import OfficeStandIn
from support.nodes.cluster import eventually
from support.pages.scriptless_officer import DeskPage

HERE = "http://127.0.0.1"
OWNERS = "Name,District,Shares\nAda Ash,North,315\nBob Birch,South,1000\nCy Cedar,South,1\n"


@pytest.fixture
def desk(tmp_path):
    key = DeskSecret()
    app = make_desk(OfficeStandIn().office(tmp_path), key)
    with TestClient(app, HERE, headers={"Origin": HERE}) as browser:
        browser.cookies.set(key.cookie, key.value)
        yield browser


def form_of(response, action):
    return next(form for form in DeskPage(response.text).forms if form.action == action)


def upload(desk, content):
    """Return the form of the columns."""
    response = desk.post("/roll/upload", files={"file": ("members.csv", content)})
    return form_of(response, "/roll/look")


def begin(desk, preview, **fields):
    desk.post("/roll/begin", data=form_of(preview, "/roll/begin").filled(fields))
    eventually(lambda: desk.get("/roll/progress/now").json()["over"], "the import has ended")


@pytest.mark.parametrize(
    ("headings", "group"),
    [
        ("District,Town", "District"),
        ("Ort,Wahlbezirk", "Wahlbezirk"),
        ("Circonscription,Ville", "Circonscription"),
        ("Distrito,Ciudad", "Distrito"),
        ("Distrito,Grupo", "Grupo"),
        ("District,Group", None),
    ],
)
def test_district_is_suggested_unless_a_column_is_called_group(tmp_path, headings, group):
    content = f"Name,{headings}\nAda Ash,North,East\nBob Birch,South,West\n"
    overview = inspect_member_list(content.encode(), tmp_path / "members.csv")
    assert overview.suggested.get("group") == ([group] if group else None)


@pytest.mark.long
def test_import_proposes_the_district_and_the_word_and_shows_the_total(desk, tmp_path):
    columns = upload(desk, OWNERS)
    assert columns.fields["column-group"] == ["District"]
    preview = desk.post("/roll/look", data=columns.filled({}))
    assert "adds up to 1,316." in " ".join(DeskPage(preview.text).text.split())
    start = form_of(preview, "/roll/begin")
    assert start.fields["shares_word"] == ["shares"]
    refusal = desk.post("/roll/begin", data=start.filled({"shares_word": "<b>"}))
    assert "letters, digits, spaces or hyphens" in refusal.text
    assert "Ada Ash" not in desk.get("/roll").text

    begin(desk, preview)
    assert Organisation.load(tmp_path).shares_word == "shares"
    members = desk.get("/roll").text
    assert "Shares" in members
    assert "Number of votes" not in members

    columns = upload(desk, "Name,District,Units\nDi Dale,South,2\n")
    preview = desk.post("/roll/look", data=columns.filled({"column-weight": "Units"}))
    assert "shares_word" not in form_of(preview, "/roll/begin").offered


@pytest.mark.long
def test_column_with_the_present_groups_goes_before_a_district(desk):
    first = "Name,Group\nAda Ash,North\nBob Birch,South\n"
    begin(desk, desk.post("/roll/look", files={"file": ("members.csv", first)}))
    columns = upload(desk, "Name,District,Area\nAda Ash,X,North\nBob Birch,Y,South\n")
    assert columns.fields["column-group"] == ["Area"]


@pytest.mark.long
def test_officer_can_decline_the_word(desk, tmp_path):
    begin(desk, desk.post("/roll/look", data=upload(desk, OWNERS).filled({})), shares_word="")
    assert Organisation.load(tmp_path).shares_word == ""
