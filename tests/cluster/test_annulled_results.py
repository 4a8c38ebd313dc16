"""What members and officers read about a vote that was annulled after its count."""

from email import message_from_bytes, policy
from pathlib import Path

import pytest

from quorate_counting.publishing.sentences import untranslated
from quorate_office.mail import Kind, Mailer, Request
from quorate_office.organisation.settings import Organisation
from quorate_office.results.annulments import find_annulment
from support.clubs.board import YES, Board
from support.clubs.invited import MEMBERS, MOTION, USUAL, invited_club
from support.nodes.cluster import LocalCluster, eventually
from support.pages.counting_desk import HostedOffice
from support.pages.scriptless_officer import officer_at_desk
from support.services.mail_server import text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

COUNTED = "It had been counted when an election officer annulled it"
ADOPTED = "The annulled result: Adopted"


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    with invited_club(tmp_path_factory.mktemp("club")) as running:
        yield running


def vote_on_motion(club, name, settings=USUAL, answers=("Yes", "Yes", "No"), question=MOTION):
    club.announce(name, settings, question, title=name)
    club.invite(name)
    for member, answer in zip(("Ada", "Bo", "Cal"), answers, strict=False):
        club.vote(name, member, answer)
    club.run(f"election close {name} --yes")


def annul(club, name):
    club.run(f"election annul {name} --reason 'A mistake' --yes")


def sentences_on(club, name):
    annulled = find_annulment(club.client, name)
    return " ".join(annulled.describe_count(untranslated, lambda _: "TIME", name=str))


def read_everywhere(club, name):
    """Return what each page, mail, letter and command says, by its name."""
    member = club.visitor(name, "Ada")
    texts = {
        "ballot": club.open_link(member, name).text,
        "result": member.get(f"/result?name={name}").text,
        "mail": club.mail("cancellation", name)["Di"],
        "show": club.run(f"election show {name}"),
        "command": club.run(f"election result {name}", exit_code=3),
    }
    with officer_at_desk(Path.cwd()) as desk:
        texts["desk"] = desk.open(f"/election?name={name}")
        desk.open(f"/letters?election={name}&who=everybody")
        desk.press("Prepare the letters")
        texts["letter"] = desk.follow("Open the letters")
    return {place: " ".join(text.split()) for place, text in texts.items()}


def test_published_outcome_is_told_everywhere_and_outlasts_the_deletion(club):
    vote_on_motion(club, "boat")
    club.await_result("boat")
    annul(club, "boat")
    for place, text in read_everywhere(club, "boat").items():
        assert COUNTED in text, place
        assert ADOPTED in text, place
    assert "Adopted" not in club.outsider().get("/result?name=boat").text

    before = sentences_on(club, "boat")
    rule = "More than half of yes and no votes were needed, that is 2."
    assert before == f"{COUNTED} (no name was recorded, TIME). {ADOPTED}: 2 yes, 1 no. {rule}"
    club.run("election delete boat --yes")
    assert sentences_on(club, "boat") == before


@pytest.mark.extended
def test_unpublished_outcome_is_told_to_nobody(club):
    vote_on_motion(club, "kept", f"{USUAL}\npublish_by_hand = true")
    eventually(
        lambda: club.client.get_results("kept").outcome.name == "NOT_PUBLISHED", "it is counted"
    )
    annul(club, "kept")
    for place, text in read_everywhere(club, "kept").items():
        assert COUNTED in text, place
        assert "Its result was never published." in text, place
        assert "Adopted" not in text, place
    assert not club.client.get_results("kept").annulment.HasField("result")


@pytest.mark.extended
def test_election_annulled_while_open_claims_no_count(club):
    club.announce("open", question=MOTION)
    club.invite("open")
    club.vote("open", "Ada", "Yes")
    annul(club, "open")
    assert sentences_on(club, "open") == ""


@pytest.mark.extended
def test_unsigned_call_keeps_the_outcome_with_its_casting_vote(club):
    vote_on_motion(club, "tie", answers=("Yes", "No"), question=f"{MOTION}\ncasting_vote = true")
    club.await_result("tie")
    club.client.submit_action("casting-vote", {"name": "tie", "question": "q1", "vote": "yes"})
    club.client.withdraw_election("tie", reason="A mistake")
    assert ADOPTED in sentences_on(club, "tie")


@pytest.mark.extended
def test_secret_ballot_keeps_its_outcome(club):
    club.announce("secret", USUAL + '\nkey_holder = "officer"', MOTION, title="secret")
    club.invite("secret")
    fingerprint = club.client.get_sealed_election("secret").fingerprint
    for member in MEMBERS:
        club.vote("secret", member, f"Yes --fingerprint {fingerprint} --ballot {member}.ballot")
    club.run("election close secret --yes")
    club.run("election open secret --yes")
    club.run("election publish secret")
    annul(club, "secret")
    assert ADOPTED in club.mail("cancellation", "secret")["Ada"]


@pytest.mark.extended
def test_meetings_vote_keeps_its_outcome(club):
    club.plan("agm")
    club.run("meeting begin agm --yes")
    club.run("meeting check-in agm Ada Bo")
    club.run("meeting hands agm 1 --for 2 --against 0 --yes")
    [vote] = club.client.get_meeting("agm").votes
    club.await_result(vote.name)
    club.run("meeting annul agm 1 --reason 'A mistake' --yes")
    assert ADOPTED in sentences_on(club, vote.name)


@pytest.mark.extended
def test_district_that_is_annulled_after_its_count_is_in_its_sets_documents(tmp_path):
    cluster = tmp_path / "cluster"
    folder = tmp_path / "desk"
    folder.mkdir()
    with LocalCluster(cluster, nodes=1), HostedOffice(cluster, folder) as office:
        office.import_list("Ann,ann@club.example,North,", "Ben,ben@club.example,South,")
        office.announce_set("fleet", "North", "South")
        mailer = Mailer(folder, Organisation.load(folder))
        mailer.send(office.client, Request("fleet", Kind.INVITATION))
        parts = office.client.find_set("fleet").parts
        [north] = [part.name for part in parts if len(part.groups) == 1]
        Board(office.client, folder, ()).vote(north, {"Ann": YES})
        office.close_election("fleet")
        office.ada.post("/election/annul", data={"name": north, "reason": "Why not", "sure": "yes"})

        texts = [office.read(path, "fleet") for path in ("/election", "/result", "/certificate")]
        texts.append(office.read("/election", north))
        for name, kind in (("fleet", Kind.RESULTS), (north, Kind.CANCELLATION)):
            mailer.send(office.client, Request(name, kind))
            _, content = office.mail_server.mails[-1]
            mail = message_from_bytes(content, policy=policy.default)
            texts.append(" ".join(text_of(mail).split()))
    for index, text in enumerate(texts):
        assert f"{COUNTED} (Ada, " in text, index
        assert ADOPTED in text, index
