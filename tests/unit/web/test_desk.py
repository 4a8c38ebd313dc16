"""The officer's desk: who gets in, what a form means, and that nothing is done twice."""

import os
import re
import socket
import stat
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import cast
from unittest.mock import AsyncMock

import pytest
import time_machine
from starlette.responses import Response
from starlette.testclient import TestClient

from quorate_client import (
    ActionOutcome,
    AuditLogEntry,
    GetResultsOutcome,
    NotDone,
    PutRollBatchOutcome,
    Results,
    SealedTerms,
    Unknown,
    Unsupported,
)
from quorate_counting.answers import pack
from quorate_counting.counter import count
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_counting.registry import METHODS
from quorate_counting.rules import Majority
from quorate_office.election_toml import read_election_file
from quorate_office.elections.runoff import default_name
from quorate_office.jobs.continuous_checks import Monitor
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CodeList
from quorate_office.sealed import announcing
from quorate_office.sealed.setup_folder import SetupFolder, Step
from quorate_office.terms import with_usual_access
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeStatus
from quorate_proto.v1.election_pb2 import ElectionState
from quorate_proto.v1.roll_pb2 import Voter
from quorate_record import evidence
from quorate_record.evidence import LayerEvidence
from quorate_record.trustees.decrypt import AuditedRecord
from quorate_record.trustees.key_recovery import offer_takeover
from quorate_web.desk import auth
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from quorate_web.desk.continuous_checks import monitor_of
from quorate_web.desk.elections import election_form
from quorate_web.desk.fields import FormError
from quorate_web.desk.refusals import ACTION_ERRORS, ROLL_ERRORS
from quorate_web.desk.state import MAX_RESPONSES
from quorate_web.server.session import Cookies, Session, encode_session
from quorate_web.server.settings import Settings
from support.fakes.fake_admin_cluster import OfficeStandIn
from support.nodes.cluster import eventually
from support.pages.election_form import shown
from support.samples.photos import portrait
from support.sealed import SealedElection
from support.services.mail_server import MailServer
from support.state.actions import FEE
from support.trust import member
from support.trust.stages import DEFINITION_READ, E, desk_of, stage

LOCAL = "127.0.0.1"
HERE = f"http://{LOCAL}"
ENDS_US = int(datetime(2030, 6, 1, 20, tzinfo=UTC).timestamp()) * 1_000_000
LUNCH = Definition(
    "Lunch", (Question("q1", "What?", ("soup", "pie"), "plurality"),), ("g",), ENDS_US
)
BDI = "</?bdi[^>]*>"
ALERTS = "/settings/alerts"
LIST = "name,group\nAda,members\nBob,members\n"


@pytest.fixture
def cluster() -> OfficeStandIn:
    return OfficeStandIn()


@pytest.fixture
def key() -> DeskSecret:
    return DeskSecret()


@pytest.fixture
def stranger(cluster: OfficeStandIn, key: DeskSecret, tmp_path: Path) -> Iterator[TestClient]:
    """Return somebody else's browser on this machine."""
    with TestClient(make_desk(cluster.office(tmp_path), key), HERE) as browser:
        browser.headers["Origin"] = HERE
        yield browser


@pytest.fixture
def desk(stranger: TestClient, key: DeskSecret) -> TestClient:
    """Return the officer's browser."""
    assert stranger.post("/open", data={"secret": key.secret}).status_code == 200
    return stranger


def test_nobody_gets_in_without_the_secret(stranger: TestClient, key: DeskSecret) -> None:
    for path in ("/", "/log.json", "/roll.csv", "/draft/new", "/nothing"):
        assert stranger.get(path).status_code == 403
    assert stranger.post("/draft/announce", data={"name": "x"}).status_code == 403
    assert stranger.post("/open", data={"secret": "x"}).status_code == 403
    assert stranger.get("/").status_code == 403
    link = f"{HERE}:1234/#{key.secret}"
    assert "Your first election" in stranger.post("/open", data={"secret": link}).text


@pytest.mark.long
def test_the_first_page_warns_when_backups_have_stopped(desk, cluster) -> None:
    cluster.nodes = [node := NodeStatus(reachable=True, ready=True)]
    node.last_backup.time.FromSeconds(1000)
    node.last_backup.interval.FromSeconds(3600)
    for hours, is_shown in {2: False, 3: True}.items():
        node.clock.FromSeconds(1000 + hours * 3600)
        assert ("Your backups have stopped" in desk.get("/").text) == is_shown


@pytest.mark.long
def test_the_first_page_names_a_dead_node_and_says_if_nobody_is_told(desk, cluster) -> None:
    cluster.nodes = [NodeStatus(name=name, reachable=True, ready=True) for name in ("n1", "n2")]
    assert "Nobody gets an e-mail" not in desk.get("/").text
    cluster.nodes.append(NodeStatus(name="n3"))
    page = desk.get("/").text
    assert "Server n3 does not answer." in page
    assert "Nobody gets an e-mail" in page


@pytest.mark.long
def test_the_first_page_does_not_wait_for_a_node_that_is_known_to_be_down(
    desk, cluster, monkeypatch
):
    cluster.nodes = [NodeStatus(name=name, reachable=True, ready=True) for name in ("n1", "n2")]
    cluster.nodes.append(NodeStatus(name="n3"))
    survey_nodes = AsyncMock(wraps=cluster.survey_nodes)
    monkeypatch.setattr(cluster, "survey_nodes", survey_nodes)
    monkeypatch.setattr(Monitor, "_ask_nodes", lambda _: list(cluster.nodes))
    monitor_of(desk.app.state.site).check()

    assert "Server n3 does not answer." in desk.get("/").text
    survey_nodes.assert_not_awaited()

    # Another node goes missing, and may only be cut off from its peers.
    cluster.nodes[1:] = [NodeStatus(name="n2"), NodeStatus(name="n3", reachable=True, ready=True)]
    page = desk.get("/").text
    assert "Server n2 does not answer." in page
    assert "Server n3 does not answer." not in page
    survey_nodes.assert_awaited_once()


@pytest.mark.long
def test_alerts_are_tested_and_the_heartbeat_is_never_shown(desk, tmp_path) -> None:
    with MailServer() as server:
        Organisation("Club", mail=MailAccount(server.url, sender="vote@example.org")).save(tmp_path)
        assert "Alerts go to: vote@example.org" in re.sub(BDI, "", desk.get(ALERTS).text)
        form = {"alerts_to": "a@example.org, b@example.org", "do": "test"}
        assert "the test was sent" in desk.post(ALERTS, data=form).text
        server.script["RCPT", "a@example.org"].append("550 5.1.1 no such user")
        assert "no such user" in desk.post(ALERTS, data=form).text
    assert server.recipients == ["a@example.org", "b@example.org", "b@example.org"]
    for to, status in {"nobody": 422, "": 200}.items():
        page = desk.post(ALERTS, data={"alerts_to": to, "heartbeat": f"{HERE}/unguessable"})
        assert (page.status_code, "unguessable" in page.text) == (status, False)
    assert "Stop the heartbeat" in desk.post(ALERTS, data={"do": "save"}).text
    assert "Stop the heartbeat" not in desk.post(ALERTS, data={"remove_heartbeat": "yes"}).text


def test_cookie_is_refused_on_a_connection_of_another_user(
    desk: TestClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    with socket.create_server((LOCAL, 0)) as server:
        port = server.getsockname()[1]
        with socket.create_connection((LOCAL, port)) as client:
            assert auth.socket_owner(client.getsockname()[1], port) in {None, os.getuid()}

    def connect() -> TestClient:
        """Return a new connection from the same port."""
        address = (LOCAL, port)
        return TestClient(desk.app, str(desk.base_url), cookies=desk.cookies, client=address)

    assert connect().get("/").status_code == 200

    def another(_: int, __: int) -> int:
        return os.getuid() + 1

    monkeypatch.setattr(auth, "socket_owner", another)
    assert connect().get("/").status_code == 403


def test_csrf_and_dns_rebinding_are_refused(desk: TestClient) -> None:
    elsewhere = {"Origin": "http://127.0.0.1:81", "Sec-Fetch-Site": "same-site"}
    assert desk.post("/draft/discard", headers=elsewhere).status_code == 403
    assert desk.get("/", headers={"Host": "evil.example"}).status_code == 421


def test_a_voter_who_has_logged_in_on_the_same_machine_is_not_the_officer(desk: TestClient) -> None:
    voter = Session("Ada", b"token", datetime.now(UTC) + timedelta(hours=1))
    Cookies(Settings(cluster=Path("cluster.toml"))).set_json(
        answer := Response(), "quorate", encode_session(voter)
    )
    name, _, value = answer.headers["Set-Cookie"].partition(";")[0].partition("=")
    desk.cookies.set(name, value)  # browsers send it to every port
    for path in ("/", "/roll", "/about", "/check", "/small-print"):
        page = desk.get(path)
        assert page.status_code == 200
        assert "/logout" not in page.text


def test_a_definition_round_trips_through_the_form() -> None:
    several = tuple(
        Question(
            f"q{number}",
            "Which?\nOr none?",
            ("a", "b", "c"),
            method.removesuffix("/1"),
            min=2,
            max=3,
            blank=number % 2 == 0,
            grades=("bad", "fair", "good") if METHODS[method].scale == "grades" else (),
            top=7 if METHODS[method].scale == "top" else 5,
            ties="none",
            votes=4 if METHODS[method].cumulative else 0,
        )
        for number, method in enumerate(METHODS, 1)
        if not METHODS[method].one_choice
    )
    flags = dict.fromkeys(election_form.FLAGS, True)
    opens_us = ENDS_US - 60_000_000
    whole = Definition(
        "All", several, ("a", "b"), ENDS_US, opens_us, "officers", codes="election", **flags
    )
    for definition in (whole, LUNCH):
        filled = election_form.fields_of("x", definition, "Europe/Berlin")
        written, _ = election_form.read_form(filled)
        assert written.definition == definition
    assert election_form.METHOD_NAMES.keys() == {method.removesuffix("/1") for method in METHODS}


STATUTES = """
name = "agm"
title = "Annual meeting"
description = "Welcome.\\n\\nRead **all** of it."
groups = ["g"]
ends = 2030-06-01T23:59:59Z
sealed = false
quorum = { more_than = "1/3", by = "both" }
[[questions]]
id = "fee"
text = "Raise the fee?"
method = "motion"
majority = { at_least = "2/3", of = "entitled" }
weighted = false
[[questions]]
text = "Sell the boat?"
method = "motion"
choices = ["Aye", "Nay"]
casting_vote = true
[[questions]]
text = "Which statute?"
method = "schulze"
choices = ["Stay", "A = B", "C"]
default_option = "Stay"
ratios = { "A = B" = "3:1" }
option_quorum = 48
no_opinion = true
ties = "reverse-ballot-order"
[[questions]]
text = "Who?"
description = "Two years."
choices = ["Ann", "Ben"]
seats = 3
majority = { more_than = "1/2", of = "valid+invalid" }
runoff = false
none_of_the_above = "Re-open nominations"
shuffle = true
details.Ben = { statement = "LONG", link = "https://example.org/ben", photo = "ben.png" }
[[questions]]
text = "Auditors?"
method = "yes-no-abstain"
choices = ["Cyn"]
[[questions]]
text = "Which list?"
method = "dhondt"
choices = ["Red", "Blue"]
seats = 7
list_sizes = [7, 3]
threshold = { at_least = "5/100" }
""".replace("LONG", "x" * 1500)


@pytest.mark.long
@pytest.mark.parametrize("more", ["", "quorum = false", "quorum = { at_least = 20 }"])
def test_definition_from_a_file_keeps_every_setting_at_the_desk(
    desk: TestClient, cluster: OfficeStandIn, tmp_path: Path, more: str
) -> None:
    (tmp_path / "ben.png").write_bytes(portrait("blue"))
    (file := tmp_path / "agm.toml").write_text(STATUTES + more)
    stated = read_election_file(file)
    cluster.drafts["agm"], cluster.attachments = stated.definition, dict(stated.attachments)
    filled = {**shown(desk.get("/draft/edit?name=agm").text), "do": ["save"]}
    page = desk.post("/draft/write", data=filled | {"name": ["copy"]}).text
    assert cluster.drafts["copy"] == stated.definition
    assert "the motion needs at least two thirds of the votes of everybody entitled" in page

    cluster.attachments = {}
    sealing = STATUTES.replace('title = "Annual meeting"', 'trustees = ["Ada"]')
    file.write_text(sealing.replace("sealed = false", "") + more)
    stated = with_usual_access(read_election_file(file))  # the desk writes the defaults out
    preview = desk.get("/ballot?name=agm.toml").text
    assert "x" * 1500 in preview
    assert desk.get(re.findall(r'src="(/attachments/.*?)"', preview)[0]).status_code == 200
    filled = {**shown(desk.get("/sealed/edit?file=agm.toml").text), "do": ["save"]}
    assert "The quorum cannot be reached" in desk.post("/draft/write", data=filled).text
    assert read_election_file(file) == stated
    assert read_election_file(file).attachments == stated.attachments


@pytest.mark.long
def test_a_motion_needs_only_its_text(desk: TestClient, cluster: OfficeStandIn) -> None:
    typed = {"title": "Fee", "name": "fee", "groups": "g", "sealed": "no", "do": "save"}
    typed |= {"q0.text": "Raise it?", "q0.method": "motion"}
    page = desk.post("/draft/write", data={**shown(desk.get("/draft/new").text), **typed}).text
    [question] = cluster.drafts["fee"].questions
    assert question == Question("q1", "Raise it?", ("Yes", "No", "Abstain"), "motion")
    assert "In a tie, the motion is rejected." in page


@pytest.mark.long
def test_a_photo_survives_errors_and_follows_its_candidate(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "do": ["details-0"]}
    filled = {**shown(desk.post("/draft/write", data=filled).text), "do": ["save"]}
    assert filled["q0.c1_choice"] == ["pie"]
    files = {"q0.c0_upload": ("a.svg", b"<svg/>"), "q0.c1_upload": ("b.png", portrait("red"))}
    page = desk.post("/draft/write", data=filled, files=files).text
    assert re.findall(r'id="flaw-(.*?)">This is not a JPEG', page) == ["q0.c0_upload"]
    [source] = set(re.findall(r'<img src="(.*?)"', page))
    assert desk.get(source).headers["Content-Type"] == "image/jpeg"

    filled = {**shown(page), "do": ["save"]}
    page = desk.post("/draft/write", data=filled | {"q0.choices": ["tart\nsoup"]}).text
    assert re.findall(r'id="flaw-(.*?)">This is not one of the choices', page) == ["q0.c1_choice"]
    desk.post("/draft/write", data={**shown(page), "do": "save", "q0.c1_choice": "tart"})
    tart, soup = cluster.drafts["lunch"].questions[0].details
    assert ([tart.photo], soup.photo) == (list(cluster.attachments), "")

    filled = {**shown(desk.get("/draft/edit?name=lunch").text), "do": ["save"]}
    desk.post("/draft/write", data=filled | {"q0.c0_remove": ["yes"]})
    assert cluster.drafts["lunch"].questions[0].details == ()


def test_a_new_question_gets_an_id_that_no_other_has() -> None:
    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "q0.id": ["q2"]}
    found, _ = election_form.read_form(filled | {"q1.text": ["Tea?"], "q1.method": ["motion"]})
    assert [each.id for each in found.definition.questions] == ["q2", "q3"]


def test_a_time_that_daylight_saving_skips_is_refused() -> None:
    with pytest.raises(FormError):
        election_form.read_timestamp("ends", "2030-03-31T02:30", "Europe/Berlin")
    assert election_form.read_timestamp("ends", "2030-03-31T03:30", "Europe/Berlin").endswith(
        "+02:00"
    )
    with pytest.raises(FormError):
        election_form.read_timestamp("ends", "2030-03-31T03:30", "Europe/Nowhere")


@pytest.mark.long
def test_adding_and_removing_questions_without_a_script_keeps_the_form(desk: TestClient) -> None:
    filled = {**shown(desk.get("/draft/new").text), "q0.text": ["Who?"], "title": ["<b>"]}
    more = desk.post("/draft/write", data={**filled, "do": "add"}).text
    filled = {**shown(more), "q1.text": ["What?"]}
    assert filled["q0.text"] == ["Who?"]
    assert filled["title"] == ["&lt;b&gt;"]
    less = shown(desk.post("/draft/write", data={**filled, "do": "drop-0"}).text)
    assert less["q0.text"] == ["What?"]
    assert "q1.text" not in less


WRONG = {
    "sealed": ("", "Choose how secret the ballots must be."),
    "title": ("x" * 1001, "Title: This is too long: it has 1001 bytes, and 1000 are allowed."),
    "name": ("x" * 257, "Short name: This is too long: it has 257 bytes, and 256 are allowed."),
    "groups": ("", "Groups that may vote: Choose at least one group."),
    "opens": ("2031-01-01T00:00", "Opens: Voting must open before it ends."),
    "ends": ("2029-01-01T00:00", "Ends: The end has passed: nobody could vote."),
    "q0.text": (" ", "Question 1, Wording: Fill in this field."),
    "q0.choices": ("a\na", "Question 1, Candidates or options: a: This appears twice."),
    "q0.seats": ("0", "Question 1, Seats: Enter a whole number from 1 to 200."),
    "quorum": ("4/3", "Quorum: Enter a share above 0 and up to 1, such as 2/3."),
    "q0.majority": (
        "0.6",
        "Question 1, Majority needed: Enter an exact fraction such as 2/3, or a whole percentage.",
    ),
    "q0.default_option": (
        "None",
        (
            "Question 1, Default option: This counting method does not have this option. Clear it, "
            "or choose another method."
        ),
    ),
    "q0.min": ("x", "Question 1, A voter chooses at least: Enter a whole number."),
}


@pytest.mark.long
@pytest.mark.parametrize("field", WRONG)
def test_an_error_is_shown_at_its_field_accessibly(desk: TestClient, field: str) -> None:
    value, told = WRONG[field]
    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "do": ["save"], field: [value]}
    answer = desk.post("/draft/write", data=filled)
    assert answer.status_code == 422
    page = re.sub(BDI, "", answer.text)
    assert re.findall(rf'<a href="#{field}">(.*?)</a>', page) == [told]
    [tag] = re.findall(rf'<(?:input|textarea|fieldset) [^>]*id="{field}"[^>]*>', page)
    assert re.search(rf'aria-describedby="[^"]*\bflaw-{field}"', tag)
    assert f'id="flaw-{field}"' in page
    hidden = re.findall('<details class="fold">.*?</details>', page, re.DOTALL)
    assert not any(tag in part for part in hidden)


@pytest.mark.long
@pytest.mark.parametrize("field", WRONG)
def test_a_german_page_shows_errors_in_german(desk: TestClient, field: str) -> None:
    value, told = WRONG[field]
    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "do": ["save"], field: [value]}
    page = desk.post("/draft/write", data=filled, headers={"Accept-Language": "de"}).text
    assert '<span lang="en"' not in page
    assert told.rpartition(": ")[2] not in page


@pytest.mark.long
def test_a_late_trustee_or_a_lost_key_does_not_block_the_opening(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    record = stage(1)
    cluster.open_ballots(DEFINITION_READ, record)
    name = DEFINITION_READ.title
    tess, tom, tina = (trustee.name for trustee in DEFINITION_READ.trustees)
    page = desk.get("/election", params={"name": name}).text
    assert f"<option>{tom}</option>" in page
    about = {"name": name, "sure": "yes"}

    case = AuditedRecord.read(record, DEFINITION_READ)
    takes = offer_takeover(desk_of(3), case, 2)
    files = {"takes": ("tina.takes.json", takes.written)}
    wrong = desk.post("/sealed/lost", data={**about, "owner": tess}, files=files)
    assert (wrong.status_code, cluster.acts) == (422, {})
    unsure = desk.post("/sealed/lost", data={"name": name, "owner": tom}, files=files)
    assert (unsure.status_code, cluster.acts) == (422, {})
    told = desk.post("/sealed/lost", data={**about, "owner": tom}, files=files).text
    assert tina in told
    assert cluster.acts == {takes.action_id: ("lost", takes.payload)}

    assert desk.post("/sealed/lengthen", data={"name": name, "days": "0"}).status_code == 422
    desk.post("/sealed/lengthen", data={"name": name, "days": "14"})
    known = LayerEvidence(E, 1, 1, *[bytes(32)] * 3)
    files = {"evidence": ("dropped.json", evidence.write(known))}
    assert desk.post("/sealed/in-spite", data=about, files=files).status_code == 200
    (_, lengthened), (_, let_go) = list(cluster.acts.values())[1:]
    assert lengthened == {"election": to_base64(E), "opening_days": 14}
    listed, step = [to_base64(evidence.evidence_hash(known))], to_base64(case.steps[-1])
    assert let_go == {"election": to_base64(E), "evidence": listed, "layer": 2, "step": step}


@pytest.mark.long
def test_draft_is_previewed_as_a_ballot_and_announced_as_previewed(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "do": ["save"], "id": ["1"]}
    draft = desk.post("/draft/write", data=filled).text
    assert cluster.drafts["lunch"] == LUNCH
    assert shown(desk.get("/draft/edit?name=lunch").text)["q0.choices"] == ["soup\npie"]
    assert "a slip" in draft
    preview = desk.get("/ballot?name=lunch").text
    assert "What?" in preview
    assert 'href="/draft?name=lunch">Back to your desk' in preview
    assert "soup" in desk.post("/review", data={"election": "lunch", "q0": "0"}).text
    assert "nothing was cast" in desk.post("/cast").text
    [seen] = set(re.findall(r'name="hash" value="([^"]*)"', draft))
    act = {"name": "lunch", "hash": seen, "id": "2"}
    assert desk.post("/draft/announce", data=act).status_code == 422  # the box is not ticked
    assert "1,234" in desk.post("/draft/announce", data=act | {"sure": "yes"}).text
    assert cluster.elections["lunch"] == LUNCH


@pytest.mark.long
def test_reloading_a_response_or_changing_its_language_submits_nothing(
    desk: TestClient, cluster: OfficeStandIn, tmp_path: Path
) -> None:
    plan = desk.post("/roll/look", files={"file": ("members.csv", LIST)})
    answers = [plan]
    desk.post("/roll/begin", data={"plan": re.findall(r'name="plan" value="(\w+)"', plan.text)[0]})
    eventually(lambda: desk.get("/roll/progress/now").json()["over"], "it is over")
    about = {"organisation": "Club", "contact": "Ida", "entrances": "https://vote.example.org"}
    answers.append(desk.post("/voter/save", data={"name": "Ada", "display_name": ""}))
    answers.append(desk.post("/letters", data=about))
    answers.append(desk.post("/voter/strike", data={"name": "Bob", "id": "2", "sure": "yes"}))
    answers.append(desk.post("/election/close", data={"name": "none", "sure": "yes"}))
    files = {path: path.read_bytes() for path in tmp_path.rglob("*.*") if path.is_file()}
    for answer in answers:
        assert answer.request.method == "GET"
        assert desk.get(answer.url).text == answer.text
        [german] = re.findall(r'<a href="([^"]*)" hreflang="de"', answer.text)
        told = desk.get(german.replace("&amp;", "&"))
        assert told.status_code == answer.status_code
        assert '<html lang="de">' in told.text
        desk.cookies.delete("language")
    assert files == {path: path.read_bytes() for path in tmp_path.rglob("*.*") if path.is_file()}
    assert cluster.voters.keys() == {"Ada"}
    for _ in range(MAX_RESPONSES):
        desk.post("/roll/begin", data={"plan": "0"})
    assert desk.get(plan.url).status_code == 404  # they are kept for a while


@pytest.mark.long
def test_a_form_makes_one_new_code_however_often_it_is_sent(
    desk: TestClient, cluster: OfficeStandIn, tmp_path: Path
) -> None:
    letters = CodeList(tmp_path / "letters.csv")
    letters.issue("Ada", "members", 1, with_code=True)
    letters.save()
    cluster.voters["Ada"] = Voter(name="Ada", group="members", weight=1, number=7, key_pairs=1)
    form = desk.get("/voter?name=Ada").text
    [begun] = re.findall(r'action="/voter/reissue">(.*?)</form>', form, re.DOTALL)
    filled = dict(re.findall(r'name="(\w+)" value="([^"]*)"', begun))
    for _ in range(2):
        assert "has a new code" in desk.post("/voter/reissue", data=filled).text
        assert cluster.voters["Ada"].key_pairs == 2
    cluster.voters["Ada"].public_key = b"of another registrar's letter"
    assert desk.post("/voter/reissue", data=filled).status_code == 409


@pytest.mark.long
def test_a_draft_can_be_saved_again_from_its_first_form(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "do": ["save"]}
    for _ in range(2):  # pressed twice
        assert "a slip" in desk.post("/draft/write", data=filled).text
    mended = filled | {"title": ["Dinner"], "replaces": ["!"]}
    refused = desk.post("/draft/write", data=mended)
    assert refused.status_code == 409
    assert 'href="/draft?name=lunch"' in refused.text
    assert cluster.drafts["lunch"] == LUNCH
    again = {**shown(refused.text), "sealed": ["no"], "do": ["save"]}
    assert again["title"] == ["Dinner"]
    assert desk.post("/draft/write", data=again).status_code == 200
    assert cluster.drafts["lunch"].title == "Dinner"
    cluster.outcome = ActionOutcome.NAME_TAKEN
    refused = desk.post("/draft/write", data=filled | {"name": ["tea"]})
    assert re.findall(r'<a href="#name">(.*?)</a>', refused.text) == [
        "Short name: There is an election of that name already."
    ]
    assert shown(refused.text)["q0.choices"] == ["soup\npie"]


@pytest.mark.long
def test_no_field_can_break_a_page(desk: TestClient, cluster: OfficeStandIn) -> None:
    cluster.drafts["lunch"] = cluster.elections["lunch"] = LUNCH
    for seen in ("", "a", "???", "é", "abcd"):
        for path in ("/draft/announce", "/draft/discard"):
            data = {"name": "lunch", "hash": seen, "sure": "yes"}
            assert desk.post(path, data=data).status_code == 409
    for ends, zone in (
        ("9999-12-31T23:59", "America/New_York"),
        ("0001-01-01T00:00", "Asia/Tokyo"),
    ):
        data = {"name": "lunch", "ends": ends, "zone": zone}
        assert desk.post("/election/extend", data=data).status_code == 422
        filled = {**election_form.fields_of("tea", LUNCH, "UTC"), "do": "save", "ends": ends}
        assert desk.post("/draft/write", data=filled | {"zone": zone}).status_code == 422


@pytest.mark.long
def test_election_with_a_very_distant_end_breaks_no_page(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    last_us = int(datetime(9999, 12, 31, 23, 59, tzinfo=UTC).timestamp()) * 1_000_000
    # Voters' own elections may end later than an officer's definition.
    members = {name: getattr(LUNCH, name) for name in LUNCH.__slots__} | {"ends_us": last_us}
    cluster.elections["lunch"] = cast("Definition", SimpleNamespace(**members))
    for path in ("/", "/election?name=lunch", "/turnout", "/letters"):
        assert desk.get(path).status_code == 200


@pytest.mark.long
def test_form_for_a_new_end_keeps_its_values_after_an_error(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    cluster.elections["lunch"] = LUNCH
    wrong = {"name": "lunch", "ends": "2031-02-03T04:05", "zone": "Berlin"}
    page = desk.post("/election/extend", data=wrong).text
    assert re.findall(r'<input id="ends".*? value="(.*?)"', page) == ["2031-02-03T04:05"]
    assert re.findall(r'name="zone" value="(.*?)"', page) == ["Berlin"]


@pytest.mark.parametrize("year", ["0027", "2720"])
def test_a_new_end_out_of_range_is_a_form_error(
    desk: TestClient, cluster: OfficeStandIn, year: str
) -> None:
    cluster.elections["lunch"] = LUNCH
    wrong = {"name": "lunch", "ends": f"{year}-02-03T04:05", "zone": "UTC"}
    answer = desk.post("/election/extend", data=wrong)
    assert answer.status_code == 422
    assert "That time is too far away." in answer.text
    assert not cluster.acts


def test_a_german_page_shows_warnings_in_german(desk: TestClient, cluster: OfficeStandIn) -> None:
    cluster.drafts["lunch"] = LUNCH
    cluster.slips = ["nobody on the roll is in the group staff"]
    cluster.warning_codes = [{"code": "group-empty", "params": {"group": "staff"}}]
    page = desk.get("/draft?name=lunch", headers={"Accept-Language": "de"}).text
    assert "Kein Mitglied gehört zur Gruppe staff" in re.sub(BDI, "", page)


def test_a_result_that_is_being_counted_can_be_published_in_a_moment(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    cluster.elections["lunch"], cluster.outcome = LUNCH, ActionOutcome.ELECTION_OPEN
    data = {"name": "lunch", "id": "1"}
    assert "Tick the box" in desk.post("/election/publish", data=data).text
    told = desk.post("/election/publish", data=data | {"sure": "yes"}).text
    assert "being counted" in told
    [path] = re.findall(r'<form method="post" action="([^"]*)"', told)
    again = dict(re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', told))
    cluster.outcome = ActionOutcome.DONE
    assert desk.post(path, data=again).status_code == 200
    assert list(cluster.acts.values()) == [("publish", "lunch")]


@pytest.mark.long
def test_an_ended_election_says_counting_and_then_its_result(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    cluster.elections["lunch"], cluster.state = LUNCH, ElectionState.ELECTION_STATE_CLOSED
    cluster.results = Results(GetResultsOutcome.COUNTING, ())
    page = desk.get("/election?name=lunch").text
    assert "The ballots are being counted" in page
    assert "data-refresh" in page
    assert desk.get("/certificate?name=lunch").url.path == "/election"
    poll = "/election/now?name=lunch"
    assert not desk.get(poll).json()["over"]

    counted = b'{"questions":[{"blank":0,"counts":[1,2],"id":"q1"}],"voted":3}'
    cluster.results = Results(GetResultsOutcome.AVAILABLE, (), "", counted)
    assert desk.get(poll).json()["over"]
    page = desk.get("/election?name=lunch").text
    assert re.search("<strong>Elected</strong>.*?<bdi[^>]*>pie</bdi>", page, re.DOTALL)
    assert 'href="/result?name=lunch"' in page
    assert "data-refresh" not in page
    assert 'href="/certificate?name=lunch"' in page
    page = desk.get("/certificate?name=lunch&organisation=<Hill>").text
    assert '<dd><bdi translate="no">&lt;Hill&gt;</bdi></dd>' in page
    assert ".certificate" in desk.get("/looks/result.css").text


@pytest.mark.long
@pytest.mark.parametrize(
    ("sealed", "field", "value"),
    [
        *(("yes", flag, "yes") for flag in ("export", "publish_by_hand", "revote")),
        ("yes", "turnout", "everyone"),
        ("no", "trustees", "Ada"),
        ("no", "complaints", "1d"),
    ],
)
def test_a_rule_that_the_election_cannot_have_is_refused_and_not_dropped(
    desk: TestClient, tmp_path: Path, sealed: str, field: str, value: str
) -> None:
    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "do": ["save"], "sealed": [sealed]}
    filled |= {"trustees": ["Ada" if sealed == "yes" else ""], field: [value]}
    answer = desk.post("/draft/write", data=filled)
    assert answer.status_code == 422
    assert "secret ballot" in re.findall(rf'id="flaw-{field}">(.*?)</span>', answer.text)[0]
    assert shown(answer.text)[field] == [value]
    assert not list(tmp_path.glob("*.toml"))


@pytest.mark.long
@pytest.mark.parametrize("weighting", ["weighted", "q0.weighted"])
def test_only_weighted_ballots_with_trustees_need_a_choice_on_rare_weights(
    desk, tmp_path, weighting
):
    def save(fields):
        answer = desk.post("/draft/write", data=fields, follow_redirects=False)
        assert answer.status_code == 303
        terms = read_election_file(tmp_path / "Lunch.toml").sealed
        return terms.small, terms.min_class

    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "do": "save", "sealed": "officer"}
    filled |= {"turnout": "", weighting: "yes"}
    held, _ = election_form.read_form(
        {name: [value] if isinstance(value, str) else value for name, value in filled.items()}
    )
    assert held.sealed == SealedTerms.held_by_officer()
    filled |= {"sealed": "yes", "trustees": "Ada\nBea"}
    refused = desk.post("/draft/write", data=filled)
    assert 'id="flaw-small"' in refused.text
    assert not re.search('name="small"[^>]* checked', refused.text)
    assert save(filled | {"small": "accept"}) == ("accept", 1)
    form = desk.get("/sealed/edit?file=Lunch.toml").text
    assert re.search('name="small" value="accept"[^>]* checked', form)
    again = {**shown(form), "do": "save", "sealed": "yes", "small": "accept", weighting: "yes"}
    assert save(again | {weighting: ""}) == ("withhold", 20)
    assert save(again | {"small": "withhold"}) == ("withhold", 20)


@pytest.mark.long
def test_the_form_asks_how_ballots_count_once_members_have_weights(desk, tmp_path):
    asked = 'type="radio" name="weighted"'
    assert asked not in desk.get("/draft/new").text
    desk.post("/voter/save", data={"display_name": "Ada", "group": "g", "weight": "40"})
    assert asked in desk.get("/draft/new").text.partition("More settings")[0]

    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "do": "save", "sealed": "officer"}
    desk.post("/draft/write", data=filled | {"weighted": "no"}, follow_redirects=False)
    definition = read_election_file(tmp_path / "Lunch.toml").definition
    assert (definition.states_weighting, definition.uses_weights) == (True, False)
    again = shown(desk.get("/sealed/edit?file=Lunch.toml").text)
    assert again["weighted"] == ["no"]
    changed = again | {"sealed": ["officer"], "weighted": ["yes"], "small": ["accept"]}
    assert election_form.read_form(changed)[0].definition.uses_weights


@pytest.mark.long
def test_a_sealed_election_is_saved_as_a_file_and_overwrites_no_other(
    desk: TestClient, tmp_path: Path
) -> None:
    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "do": ["save"]}
    filled |= {"sealed": ["yes"], "trustees": ["Ada\nBea"], "min_class": ["5"]}
    assert "Invite the trustees" in desk.post("/draft/write", data=filled).text
    assert "Invite the trustees" in desk.post("/draft/write", data=filled).text  # pressed twice
    file = tmp_path / "Lunch.toml"
    file.write_text("wait_board = 0\nmin_cast = 3\n" + file.read_text())
    refused = desk.post("/draft/write", data=filled)
    assert refused.status_code == 409
    assert re.findall(r'<a href="#title">(.*?)</a>', refused.text)
    assert "/sealed?file=Lunch.toml" in refused.text
    assert file.read_text().startswith("wait_board = 0")
    (tmp_path / "Tea.toml").write_text("[another.program]")
    refused = desk.post("/draft/write", data=filled | {"title": ["Tea"]})
    assert "This name is taken by the file" in refused.text
    assert shown(refused.text)["file"] == [""]
    again = shown(desk.get("/sealed/edit?file=Lunch.toml").text)
    assert (again["trustees"], again["wait_board"]) == (["Ada\nBea"], ["0"])
    assert again["complaints"] == ["1w"]
    change = {**again, "sealed": "yes", "do": "save", "trustees": "Ada", "wait_last": "1d12h"}
    saved = desk.post("/draft/write", data=change).text
    assert "Make the draft" in saved
    assert "With fewer than 3 ballots, none is counted" in saved
    written = read_election_file(file).sealed
    assert written is not None
    assert (written.trustees, written.min_cast, written.min_class) == (("Ada",), 3, 5)
    assert (written.wait_board, written.wait_last) == (0, 36 * 3600)
    assert "What?" in desk.get("/ballot?name=Lunch.toml").text
    step = {"file": "Lunch.toml", "step": "DRAFT"}
    assert "Missing: Ada" in re.sub("<.*?>", "", desk.post("/sealed/go-on", data=step).text)
    for name in ("../Lunch.toml", "/etc/passwd", "other.toml"):
        assert desk.get("/sealed", params={"file": name}).status_code == 422


def miss_the_majority(cluster: OfficeStandIn) -> str:
    """Publish a sealed election with 4, 3 and 2 votes, and return its name."""
    name = DEFINITION_READ.title
    cluster.open_ballots(DEFINITION_READ, stage(1))
    question = Question("q1", "Who?", ("Ann", "Ben", "Cyn"), "plurality", majority=Majority())
    cluster.elections[name] = Definition(name, (question,), ("g",), ENDS_US)
    cluster.state = ElectionState.ELECTION_STATE_PUBLISHED
    result = count(question, {pack(question, (n,)): 4 - n for n in range(3)}, b"")
    counted = to_json({"questions": [result.as_json(question)], "voted": 9})
    cluster.results = Results(GetResultsOutcome.AVAILABLE, (), "", counted)
    cluster.sealed.response.outcome = member("outcome.json")
    return name


@pytest.mark.long
@pytest.mark.parametrize("is_english", [True, False])
def test_a_sealed_runoff_is_offered_in_french_and_found_by_either_name(
    desk: TestClient, cluster: OfficeStandIn, tmp_path: Path, *, is_english: bool
) -> None:
    Organisation("Club", language="fr").save(tmp_path)
    name = miss_the_majority(cluster)
    page, french = desk.get("/election", params={"name": name}).text, f"{name} : second tour"
    assert f'value="{french}"' in page
    assert "Hold another run-off" not in page
    cluster.elections[held := default_name(name) if is_english else french] = cluster.elections[
        name
    ]
    assert "Hold another run-off" in (page := desk.get("/election", params={"name": name}).text)
    assert held in re.search("<dt>Run-off</dt>.*", page)[0]


def test_a_result_with_trustees_is_called_a_secret_ballot(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    name = miss_the_majority(cluster)
    for path in ("/result", "/certificate"):
        page = desk.get(path, params={"name": name}).text
        assert f"Secret ballot {cluster.sealed.fingerprint}" in page
        assert "Sealed" not in page


@pytest.mark.long
def test_withheld_ballots_lead_to_a_repeat_and_to_no_runoff(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    name = miss_the_majority(cluster)
    cluster.sealed.response.withheld_ballots = cluster.sealed.response.withheld_weight = 2
    page = desk.get("/election", params={"name": name}).text
    assert "No decision" in page
    assert "Prepare the run-off" not in page
    [link] = re.findall(r'href="([^"]+)">Repeat this vote', page)
    form = desk.get(link.replace("&amp;", "&")).text
    assert f'value="Repeat: {name}"' in form
    assert "Ann\nBen\nCyn" in form


@pytest.mark.long
def test_no_casting_vote_decides_a_tie_that_withheld_ballots_could_break(
    desk: TestClient, cluster: OfficeStandIn, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def get_undecided(_: str) -> list[str]:
        return [FEE.id]

    cluster.elections["fee"] = Definition("Fee", (FEE,), ("g",), ENDS_US)
    monkeypatch.setattr(cluster, "get_undecided", get_undecided, raising=False)
    form = {"name": "fee", "question": FEE.id, "vote": "yes", "sure": "yes"}
    refused = desk.post("/election/casting-vote", data=form)
    assert refused.status_code == 422
    assert "withheld ballots could break the tie" in refused.text


@pytest.mark.long
def test_a_sealed_runoff_starts_a_setup_with_the_same_trustees(
    desk: TestClient, cluster: OfficeStandIn, tmp_path: Path
) -> None:
    name = miss_the_majority(cluster)
    assert "Prepare the run-off" in desk.get("/election", params={"name": name}).text
    form = {"name": name, "runoff_name": "Again", "runoff_ends": "2030-02-01T20:00", "zone": "UTC"}
    for wrong in ({"runoff_name": "a\u200b"}, {"runoff_ends": "2029-02-01T20:00"}):
        assert desk.post("/election/runoff", data=form | wrong).status_code == 422
    for _ in range(2):  # pressed twice
        page = desk.post("/election/runoff", data=form).text
        assert "Make the draft" in page
        assert "Check before you open" in page
    planned = read_election_file(tmp_path / "Again.toml")
    assert planned.definition.questions[0].choices == ("Ann", "Ben")
    assert planned.sealed is not None
    assert planned.sealed.trustees == tuple(each.name for each in DEFINITION_READ.trustees)


def test_action_that_needs_a_newer_format_asks_for_the_upgrade(desk, cluster):
    cluster.elections["lunch"] = LUNCH
    cluster.error = Unsupported("this needs data format 9")
    form = {"name": "lunch", "id": "1", "reason": "a mistake", "sure": "yes"}
    page = desk.post("/election/annul", data=form).text
    assert "finish the upgrade" in page
    assert "does not answer" not in page


def test_after_an_unknown_outcome_the_button_repeats_the_same_action(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    cluster.elections["lunch"] = LUNCH
    cluster.error = Unknown("?", b"")
    act = {"name": "lunch", "id": "1", "reason": "a slip", "sure": "yes"}
    told = desk.post("/election/annul", data=act)
    assert told.status_code == 503
    again = dict(re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', told.text))
    assert again == act
    assert "is annulled" in desk.post("/election/annul", data=again).text
    assert list(cluster.acts.values()) == [("annul", ("lunch", "a slip"))]


@pytest.mark.long
def test_an_import_writes_codes_only_to_the_officers_folder(
    desk: TestClient, cluster: OfficeStandIn, tmp_path: Path
) -> None:
    file = {"file": ("members.csv", LIST)}
    wrong = desk.post("/roll/look", files={"file": ("members.csv", f"{LIST}Ada,members\n")})
    assert wrong.status_code == 422
    assert "Line 4:" in wrong.text
    plan = desk.post("/roll/look", files=file).text
    assert not cluster.voters
    [wanted] = re.findall(r'name="plan" value="(\w+)"', plan)
    assert desk.post("/roll/begin", data={"plan": "0"}).status_code == 409
    pages = [plan, desk.post("/roll/begin", data={"plan": wanted}).text]
    eventually(lambda: desk.get("/roll/progress/now").json()["over"], "it is over")
    pages += [desk.get(path).text for path in ("/roll/progress", "/roll?q=a", "/voter?name=Ada")]
    assert cluster.voters.keys() == {"Ada", "Bob"}
    letters = CodeList(tmp_path / "letters.csv")
    assert stat.S_IMODE(letters.path.stat().st_mode) == 0o600
    for name in cluster.voters:
        letter = letters.get(name)
        assert letter is not None
        assert not any(letter.code[:5] in page or letter.salt in page for page in pages)
    about = {"organisation": "Club", "contact": "Ida", "entrances": "https://vote.example.org"}
    refused = desk.post("/letters", data=about | {"entrances": "https://club.example/vote"})
    assert (refused.status_code, "has a path" in refused.text) == (422, True)
    told = desk.post("/letters", data=about).text
    [printed] = tmp_path.glob("letters-*/letters.html")
    assert str(printed.parent) in told
    assert stat.S_IMODE(printed.parent.stat().st_mode) == 0o700
    with time_machine.travel(0, tick=False):  # a double click
        assert [desk.post("/letters", data=about).status_code for _ in range(2)] == [200, 200]
    assert "Ada" in desk.get("/letters/print?folder=letters-19700101-000000-2").text
    assert "Ada" in desk.get("/roll.csv").text
    assert desk.post("/voter/strike", data={"name": "Ada"}).status_code == 422
    desk.post("/voter/strike", data={"name": "Ada", "sure": "yes"})
    assert cluster.voters.keys() == {"Bob"}


def test_an_interrupted_import_says_how_to_resume(desk: TestClient, cluster: OfficeStandIn) -> None:
    plan = desk.post("/roll/look", files={"file": ("members.csv", LIST)}).text
    cluster.error = NotDone("the cluster was not reached")
    desk.post("/roll/begin", data={"plan": re.findall(r'name="plan" value="(\w+)"', plan)[0]})
    eventually(lambda: desk.get("/roll/progress/now").json()["over"], "it is over")
    assert "with the same codes" in desk.get("/roll/progress").text


def test_turnout_goes_by_the_clusters_clock(desk: TestClient, cluster: OfficeStandIn) -> None:
    cluster.elections["lunch"] = LUNCH
    assert "151 days, 8 hours" in desk.get("/turnout").text
    now = desk.get("/turnout/now?name=lunch").json()
    assert now["texts"]["voted-0"] == "1,234"
    assert not now["over"]
    assert desk.get("/turnout/now").json()["over"]  # the page lists other elections


def test_the_audit_log_shows_each_action_and_its_errors(
    desk: TestClient, cluster: OfficeStandIn
) -> None:
    at, said = datetime(2030, 1, 1, tzinfo=UTC), {"name": "100 %s", "reason": "<i>"}
    cluster.actions = [
        AuditLogEntry(at, "Ida", "annul", said, signed=True),
        AuditLogEntry(at, "Ida", "extend", said | {"ends": ENDS_US}, signed=True, error="forged"),
        AuditLogEntry(at, "", "newer %(act)s", said, signed=False),
    ]
    page = re.sub(BDI, "", desk.get("/log").text)
    for words in ("annulled 100 %s: &lt;i&gt;", "1 June 2030", "forged", "cannot be verified"):
        assert words in page
    assert not desk.get("/log.json").json()["proven"]


def test_every_refused_outcome_has_a_message() -> None:
    for outcome in set(ActionOutcome) - {ActionOutcome.DONE, ActionOutcome.ANNULLED}:
        assert outcome in ACTION_ERRORS
    for change in set(PutRollBatchOutcome) - {PutRollBatchOutcome.DONE}:
        assert change in ROLL_ERRORS


@pytest.mark.long
def test_announcing_a_sealed_election_warns_of_receipt_keys_without_a_copy(
    desk, cluster, monkeypatch
):
    election = SealedElection()
    election.begin()
    definition = election.definition
    nodes = [
        NodeStatus(name=node.name, receipt_key=node.key, receipt_key_exported=node.name == "n1")
        for node in definition.nodes
    ]

    async def cluster_status():
        return GetClusterStatusResponse(nodes=nodes)

    filled = {**election_form.fields_of("lunch", LUNCH, "UTC"), "do": ["save"]}
    desk.post("/draft/write", data=filled | {"sealed": ["yes"], "trustees": ["Ada\nBea"]})
    monkeypatch.setattr(cluster, "cluster_status", cluster_status, raising=False)
    monkeypatch.setattr(SetupFolder, "definition", lambda _: definition)
    monkeypatch.setattr(announcing, "setup_status", lambda *_: (Step.ANNOUNCE, []))
    page = re.sub("<.*?>", "", desk.get("/sealed?file=Lunch.toml").text)
    assert "export the keys of: n2, n3" in page
