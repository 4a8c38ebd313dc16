"""An officer in her browser, on a real node: from a list of voters to a published result."""

import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import httpx2
import pytest

from quorate_client import Client
from quorate_record.formats import archive
from quorate_record.trustees.decrypt import AuditedRecord
from quorate_record.trustees.key_recovery import offer_takeover
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster, eventually
from support.pages.officer import open_desk
from support.samples.photos import portrait
from support.sealed.on_nodes import at_desk, await_trustees

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def folder(tmp_path: Path) -> Iterator[Path]:
    """Return the officer's folder, with a cluster beside her files."""
    with LocalCluster(tmp_path / "cluster", nodes=1, voters_create=False):
        yield tmp_path


@pytest.fixture
def desk(folder: Path) -> Iterator[httpx2.Client]:
    """Return her browser, before the desk that she has started in a terminal."""
    with open_desk(folder) as link:
        here, _, secret = link.partition("/#")
        with httpx2.Client(
            base_url=here, headers={"Origin": here}, follow_redirects=True, timeout=60
        ) as browser:
            assert browser.get("/roll.csv").status_code == 403
            assert browser.post("/open", data={"secret": secret}).status_code == 200
            yield browser


def hidden(page: str, name: str) -> str:
    """Return a field that a form sends along."""
    return str(re.findall(rf'name="{name}" value="([^"]*)"', page)[0])


def test_an_officer_needs_nothing_but_her_browser(folder: Path, desk: httpx2.Client) -> None:
    members = "name,group\nAda Lovelace,members\nGrace Hopper,members\n"
    plan = desk.post("/roll/look", files={"file": ("members.csv", members)}).text
    desk.post("/roll/begin", data={"plan": hidden(plan, "plan")})
    eventually(lambda: desk.get("/roll/progress/now").json()["over"], "the roll is changed")
    assert "Your members are imported" in desk.get("/roll/progress").text
    desk.post("/voter/reissue", data={"name": "Ada Lovelace"})

    ends = datetime.now(UTC) + timedelta(days=1)
    form = {
        "id": "1",
        "do": "save",
        "name": "board",
        "title": "Board 2030",
        "groups": "members",
        "ends": ends.strftime("%Y-%m-%dT%H:%M"),
        "zone": "UTC",
        "sealed": "no",
        "close_by_hand": "yes",
        "publish_by_hand": "yes",
        "q0.text": "Who shall chair?",
        "q0.choices": "Ann\nBen",
    }
    draft = desk.post("/draft/write", data=form).text
    assert "Ann" in desk.get("/ballot", params={"name": "board"}).text
    act = {"id": "2", "name": "board", "hash": hidden(draft, "hash"), "sure": "yes"}
    for _ in range(2):  # pressed twice, announced once
        assert "Board 2030" in desk.post("/draft/announce", data=act).text

    with Client(folder / "cluster") as client:
        codes = codes_of(client, folder, "board")
        ada = client.voter_by_code("Ada Lovelace", codes["Ada Lovelace"])
        client.cast_vote("board", [[1]], by=ada)
    now = desk.get("/turnout/now", params={"name": "board"}).json()["texts"]
    assert (now["voted-0"], now["eligible-0"]) == ("1", "2")

    about = {"name": "board", "sure": "yes"}
    later = {"ends": (ends + timedelta(days=1)).strftime("%Y-%m-%dT%H:%M"), "zone": "UTC"}
    assert desk.post("/election/extend", data=about | later | {"id": "3"}).status_code == 200
    anyway = {"anyway": "yes"}  # nobody is invited
    assert desk.post("/election/close", data=about | {"id": "4"} | anyway).status_code == 200

    def published() -> bool:
        return desk.post("/election/publish", data=about | {"id": "5"}).status_code == 200

    eventually(published, "it is counted, and published")
    assert "Ben" in desk.get("/result", params={"name": "board"}).text
    log = desk.get("/log.json").json()
    assert log["proven"]
    assert [row["what"] for row in log["actions"] if row["object"].get("name") == "board"] == [
        "draft",
        "announce",
        "extend",
        "close",
        "count",
        "publish",
    ]


def test_a_meeting_is_decided_by_its_rules(folder: Path, desk: httpx2.Client) -> None:
    members = "name,group\n" + "".join(f"Member {n},members\n" for n in range(6))
    plan = desk.post("/roll/look", files={"file": ("members.csv", members)}).text
    desk.post("/roll/begin", data={"plan": hidden(plan, "plan")})
    eventually(lambda: desk.get("/roll/progress/now").json()["over"], "the roll is changed")
    ends = (datetime.now(UTC) + timedelta(days=1)).strftime("%Y-%m-%dT%H:%M")
    form = {"do": "save", "name": "agm", "title": "Meeting", "groups": "members", "sealed": "no"}
    form |= {"ends": ends, "zone": "UTC", "close_by_hand": "yes", "quorum": "7"}
    form |= {"q0.text": "Raise the fee?", "q0.choices": "Yes\nNo"}
    form |= {"q1.text": "Who shall chair?", "q1.choices": "Ann\nBen\nCyn\nDee"}
    form |= {"q1.majority": "1/2", "q1.majority_is": "more_than", "q1.c0_choice": "Ann"}
    assert "Make this question a motion" in desk.post("/draft/write", data=form).text
    form |= {"q0.method": "motion"}
    draft = desk.post("/draft/write", data=form).text
    assert "The quorum cannot be reached" in draft
    form |= {"replaces": hidden(draft, "hash"), "quorum": "2/3"}
    form |= {"q0.casting_vote": "yes", "q1.c0_statement": "Long. " * 300}
    photo = {"q1.c0_upload": ("ann.png", portrait("red"))}
    draft = desk.post("/draft/write", data=form, files=photo).text
    assert "Please check" not in draft
    about = {"name": "agm", "sure": "yes"}
    page = desk.post("/draft/announce", data=about | {"hash": hidden(draft, "hash")}).text
    assert ">Not reached yet<" in page

    assert desk.post("/election/withdraw", data={"name": "agm", "candidate": "1.3"}).is_client_error
    page = desk.post("/election/withdraw", data=about | {"candidate": "1.3"}).text
    assert re.findall(r'<option value="(1\..)"', page) == ["1.0", "1.1", "1.2"]
    with Client(folder / "cluster") as client:
        codes = codes_of(client, folder, "agm")
        for name, vote in zip(codes, (0, 0, 1, 1), strict=False):
            voter = client.voter_by_code(name, codes[name])
            client.cast_vote("agm", [[vote], [vote]], by=voter)
        assert ">Reached<" in desk.post("/election/close", data=about | {"anyway": "yes"}).text
        client.wait_results("agm")
        assert "Record the casting vote" in desk.get("/election", params={"name": "agm"}).text
        page = desk.post("/election/casting-vote", data=about | {"question": "q1", "vote": "yes"})
        assert "Record the casting vote" not in page.text
        assert client.get_results("agm").casting_votes == {"q1": True}

        assert "Check before you open" in desk.get("/election", params={"name": "agm"}).text
        again = about | {"runoff_name": "again", "runoff_ends": ends, "zone": "UTC"}
        assert desk.post("/election/runoff", data=again | {"sure": ""}).is_client_error
        assert desk.post("/election/runoff", data=again | {"runoff_name": "agm"}).is_client_error
        for _ in range(2):  # pressed twice, announced once
            assert desk.post("/election/runoff", data=again).url.params["name"] == "again"
        [question] = client.get_election_details("again").definition.questions
        assert question.choices == ("Ann", "Ben")
        assert client.get_attachment(question.details[0].statement_file).startswith(b"Long.")


@pytest.mark.extended
def test_a_trustee_opens_for_another_one_whose_key_an_officer_declares_lost(
    folder: Path, desk: httpx2.Client
) -> None:
    with Client(folder / "cluster") as client:
        held = await_trustees(client, "Board 2030", folder)
        desk.post("/sealed/lengthen", data={"name": "Board 2030", "days": "14"})
        record = archive.read(desk.get("/record", params={"name": "Board 2030"}).content)
        tina = at_desk(held.definition, held.trustees[2])
        takes = offer_takeover(tina, AuditedRecord.read(record, held.definition), 1)
        about = {"name": "Board 2030", "owner": "tess", "sure": "yes"}
        told = desk.post("/sealed/lost", data=about, files={"takes": ("tina.json", takes.written)})
        assert "tina" in told.text
        assert desk.post("/sealed/in-spite", data=about).status_code == 200
        record = archive.read(desk.get("/record", params={"name": "Board 2030"}).content)
        case = AuditedRecord.read(record, held.definition)
        loss = case.loss(1)
        assert loss is not None
        assert (loss.by, case.history.opening_days, len(case.history.overrides)) == (3, 14, 1)


def test_a_secret_ballot_can_get_a_new_key_until_it_is_announced(folder, desk) -> None:
    members = "name,email\n" + "".join(f"{name},{name}@example.org\n" for name in ("A", "B", "C"))
    plan = desk.post("/roll/look", files={"file": ("members.csv", members)}, data={"group": "g"})
    desk.post("/roll/begin", data={"plan": hidden(plan.text, "plan")})
    eventually(lambda: desk.get("/roll/progress/now").json()["over"], "the roll is changed")
    form = {"do": "save", "groups": "g", "sealed": "officer", "zone": "UTC"}
    form |= {"ends": "2099-01-01T12:00", "q0.text": "Who?", "q0.choices": "Ann\nBen"}
    form |= {"q0.method": "plurality"}

    def with_key(page):
        sent = {field: hidden(page, field) for field in ("file", "suggested")}
        address = f"/secret?file={sent['file']}"
        assert hidden(desk.get(address).text, "suggested") == sent["suggested"]
        assert 'name="passphrase"' not in page
        assert desk.post("/secret/backup", data=sent).json()["kind"] == "trustee-secret"
        asking = desk.get(address).text
        assert sent["suggested"] not in asking
        assert not any(sent["suggested"] in each.read_text() for each in folder.glob("keys/*"))
        typed = {"passphrase": sent["suggested"], "sure": "yes"}
        return typed | {field: hidden(asking, field) for field in ("file", "seen")}

    spare = with_key(desk.post("/draft/write", data=form | {"title": "Spare"}).text)
    desk.post("/secret/again", data=spare | {"discard": "yes"})
    assert not [*folder.glob("Spare*"), *folder.glob("keys/*")]

    first = with_key(desk.post("/draft/write", data=form | {"title": "Chair"}).text)
    second = with_key(desk.post("/secret/again", data=first).text)
    assert desk.post("/secret/announce", data=first).status_code == 422
    assert desk.post("/secret/announce", data=second | {"seen": "another"}).status_code == 409
    for _ in range(2):
        assert desk.post("/secret/announce", data=second).url.path == "/election"
    assert desk.post("/secret/again", data=second).status_code == 409
    assert "passphrase is right" in desk.post("/secret/key", data=second | {"name": "Chair"}).text
    assert "not the passphrase" in desk.post("/secret/key", data=first | {"name": "Chair"}).text
    [key] = folder.glob("keys/*.secret")
    assert desk.get("/secret/backup", params={"name": "Chair"}).content == key.read_bytes()
    assert desk.get("/mail", params={"election": "Chair"}).status_code == 200
