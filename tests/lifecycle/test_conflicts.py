"""Directors with a conflict of interest are left out of one decision, at the desk or by command."""

import csv
import re
from contextlib import closing
from datetime import timedelta

import pytest

from lifecycle.choices import Choices
from lifecycle.installation import RefusedError, wait_until
from lifecycle.officers.secretary import Secretary
from lifecycle.results import words_of
from lifecycle.steps import recovery
from lifecycle.world import World
from quorate_office.store.database import Store
from support.pages.scriptless_officer import DeskPage
from support.services.mail_server import text_of

pytestmark = pytest.mark.long

VOTERS = ("Ada Aalto", "Bert Brook", "Cleo Cruz", "Dina Dahl", "Emil Eck")
LEFT_OUT = ("Fay Fox", "Gus Gold")
DIRECTORS = VOTERS + LEFT_OUT
WORDING = "We hire the roofer."
REASON = "They own the firm."
TOOK_PART = "5 of 7 directors took part. 2 were left out because of a conflict of interest."
YES = 0
NO = 1


def address_of(name):
    return f"{name.split()[0].lower()}@club.test"


@pytest.fixture(autouse=True)
def _quick_jobs(monkeypatch):
    for name in ("POLL_S", "AUTOMATIC_POLL_S", "WATCH_S"):
        monkeypatch.setattr(f"quorate_office.jobs.mail.{name}", 0.05)
    monkeypatch.setattr("quorate_office.jobs.single_mail.POLL_S", 0.05)


@pytest.fixture
def world():
    """A club with a board of seven, whose weights differ. Gus reads German."""
    with closing(World()) as started:
        started.start(lambda _: None)
        started.is_shared = False
        rows = ["Name,Email,Weight,Language"]
        for weight, name in enumerate((*DIRECTORS, "Hugo Hahn"), 1):
            rows.append(f"{name},{address_of(name)},{weight},{'de' if name == 'Gus Gold' else ''}")
        members = started.scratch / "members.csv"
        members.write_text("\n".join(rows))
        started.installation.run("roll", "import", members, "--codes=letters.csv", "--yes")
        board = {"set": Secretary(started).open_board(), "member": DIRECTORS}
        started.installation.browser.post("/roll/set/add", data=board)
        yield started


def ask(world, rule):
    """Open a decision without Fay and Gus. Return its name, and all mails by address."""
    secretary = Secretary(world)
    ends = f"{world.now + timedelta(hours=4):%Y-%m-%dT%H:%M}"
    conflict = {"left_out": list(LEFT_OUT), "reason": REASON}
    secretary.propose(WORDING, description="See the offer.", rule=rule, ends=ends, **conflict)
    name = secretary.confirm_decision()
    return name, dict(secretary.await_mail(len(DIRECTORS)))


def vote(world, name, invitations, answers):
    for voter, answer in zip(VOTERS, answers, strict=False):
        Secretary(world).answer(name, invitations[address_of(voter)], answer)


def desk_text(world, path, **query):
    return words_of(world.installation.browser.get(path, params=query).text)


def form_at(world, path, action, **query):
    page = DeskPage(world.installation.browser.get(path, params=query).text)
    return next(form for form in page.forms if form.action == action)


def site_text(world, path, mail):
    """Return a page of the voting site, as the link in a result's mail lets one read it."""
    name, token = re.search(r"result\?name=(\S+)#t=(\S+)", text_of(mail)).groups()
    headers = {"Authorization": f"Bearer {token}"}
    _, page = world.installation.site.request(f"{path}?name={name}", None, {}, headers)
    return words_of(page)


def officers_documents(world, name):
    """Return each form of the result that has the roll call."""
    installation = world.installation
    register = installation.browser.get("/decisions.csv").content.decode("utf-8-sig")
    *_, last_row = csv.reader(register.splitlines())
    return {
        "desk": desk_text(world, "/election", name=name),
        "certificate": desk_text(world, "/certificate", name=name),
        "register": desk_text(world, "/decisions"),
        "printed register": desk_text(world, "/decisions/print"),
        "register's file": " ".join(last_row),
        "command": " ".join(installation.run("election", "result", name).split()),
        "certificate by command": words_of(installation.run("election", "certificate", name)),
    }


def stored_names(world):
    with Store(world.installation.folder) as store:
        return [name for (name,) in store.query("SELECT display_name FROM left_out ORDER BY 1")]


def test_consent_of_the_others_adopts_and_every_document_says_five_of_seven(world):
    name, mails = ask(world, "consent")
    for address, mail in mails.items():
        text = text_of(mail)
        assert "2 of the 7 directors are left out" in text
        assert REASON in text
        assert WORDING in text
        assert ("code=" in text) == (address in map(address_of, VOTERS))
    assert mails["fay@club.test"]["Subject"] == f"You are left out of a decision: {WORDING}"
    with pytest.raises(RefusedError, match="allows no more members"):
        world.installation.run("election", "admit", name, "Fay Fox", "--yes")

    vote(world, name, mails, [YES] * len(VOTERS))
    results = dict(Secretary(world).await_mail(len(DIRECTORS)))
    documents = officers_documents(world, name) | {"mail": text_of(results["fay@club.test"])}
    for source, text in documents.items():
        assert re.search(r"conflict of interest \(2\)\W+Fay Fox\W+Gus Gold", text), source
    documents["site"] = site_text(world, "/result", results["fay@club.test"])
    documents["site's certificate"] = site_text(world, "/certificate", results["fay@club.test"])
    assert "Fay Fox" not in documents["site"]
    for source, text in documents.items():
        assert "Adopted" in text, source
        assert TOOK_PART in text, source
        assert not re.search("everybody|every member", text), f"{source}: {text}"
    assert "code=" not in documents["mail"]

    # A copy is another decision.
    copy = form_at(world, "/draft/new", "/draft/write", copy=name)
    assert copy.fields["voters"] == [Secretary(world).open_board()]
    assert copy.fields["description"] == ["See the offer."]
    assert copy.fields["q0.id"] == ["q1"]
    assert not form_at(world, "/decision/new", "/decision/check").fields.get("left_out")

    world.installation.run("roll", "erase", "Fay Fox", "--yes")
    for source, text in officers_documents(world, name).items():
        assert re.search(r"interest \(2\)\W+Gus Gold\W+name erased", text), source
        assert TOOK_PART in text, source
    assert stored_names(world) == ["Gus Gold"]
    world.installation.run("election", "delete", name, "--yes")
    assert stored_names(world) == []
    assert TOOK_PART in desk_text(world, "/certificate", name=name)


@pytest.mark.extended
@pytest.mark.parametrize(("yes_votes", "outcome"), [(3, "Rejected"), (4, "Adopted")])
def test_majority_of_all_counts_the_committee_as_it_was_at_the_opening(world, yes_votes, outcome):
    name, invitations = ask(world, "all")
    browser = world.installation.browser
    board = Secretary(world).open_board()
    browser.post("/roll/set/remove", data={"set": board, "member": "Fay Fox"})
    Secretary(world).await_mail(1)
    vote(world, name, invitations, [YES] * yes_votes + [NO] * (len(VOTERS) - yes_votes))
    text = text_of(dict(Secretary(world).await_mail(len(DIRECTORS)))["fay@club.test"])
    assert f"\n{outcome}\n{TOOK_PART}" in text
    assert "More than half of the votes of all 7 directors were needed, that is 4." in text


@pytest.mark.extended
def test_only_silent_voter_is_reminded_and_did_not_take_part(world):
    name, invitations = ask(world, "consent")
    vote(world, name, invitations, [YES] * 4)
    world.clock.shift(timedelta(hours=3))
    assert [address for address, _ in Secretary(world).await_mail(1)] == ["emil@club.test"]
    world.clock.shift(timedelta(hours=2))
    text = text_of(dict(Secretary(world).await_mail(len(DIRECTORS)))["fay@club.test"])
    assert "\nRejected\n4 of 7 directors took part." in text


@pytest.mark.extended
def test_those_left_out_hear_of_an_annulment(world):
    name, _ = ask(world, "voting")
    world.installation.run("election", "annul", name, "--reason=The roof is fine.", "--yes")
    world.installation.run("mail", "cancellation", name, "--yes")
    mails = dict(Secretary(world).await_mail(len(DIRECTORS)))
    assert "The roof is fine." in text_of(mails["fay@club.test"])


@pytest.mark.extended
@pytest.mark.parametrize("has_desk", [False, True], ids=["alone", "beside a desk"])
def test_command_opens_and_mails_one_decision(world, has_desk):
    installation = world.installation
    if not has_desk:
        installation.stop_desk()
    end = f"--end={world.now + timedelta(hours=4):%Y-%m-%dT%H:%M:%SZ}"
    command = ["election", "decide", WORDING, "--rule=all", end, "--yes", f"--reason={REASON}"]
    command += ["--leave-out=Fay Fox", "--leave-out=gus@club.test"]
    with pytest.raises(RefusedError, match=r"no committee named Bord \(there are: Board\)"):
        installation.run(*command, "--committee=Bord")
    command.append("--committee=board")
    with pytest.raises(RefusedError, match="Hugo Hahn is not in Board"):
        installation.run(*command, "--leave-out=Hugo Hahn")
    installation.run(*command)
    installation.run(*command)
    [decision] = installation.client.list_elections()
    invitations = dict(Secretary(world).await_mail(len(DIRECTORS)))
    vote(world, decision.name, invitations, [YES] * len(VOTERS))
    installation.client.wait_results(decision.name)
    if not has_desk:
        installation.run("mail", "results", decision.name, "--yes")
    results = dict(Secretary(world).await_mail(len(DIRECTORS)))
    assert TOOK_PART in text_of(results["fay@club.test"])
    document = installation.run_json("election", "result", decision.name)
    assert [entry["login_id"] for entry in document["roll_call"]["left_out"]] == list(LEFT_OUT)


@pytest.mark.extended
@pytest.mark.parametrize("is_shared", [False, True], ids=["own", "shared"])
def test_decision_that_is_held_again_after_a_restore_leaves_the_same_out(world, is_shared):
    world.is_shared = is_shared
    if is_shared:
        world.share()
    name, _ = ask(world, "all")
    recovery.back_up(world, Choices("backup"))
    world.clock.shift(timedelta(hours=5))
    Secretary(world).await_mail(len(DIRECTORS))
    backup_file, _ = world.backup
    recovery.replace_installation(world, backup_file, ())
    installation = world.installation
    wait_until(lambda: installation.client.get_election(name).held, "the decision is held")
    assert stored_names(world) == list(LEFT_OUT)

    installation.client.annul_election(name, reason="Ballots were lost.")
    again = form_at(world, "/restored", "/restored/again")
    installation.browser.post("/restored/again", data=again.filled({}))
    repeat = f"repeat-{name}"
    installation.run("election", "announce", repeat, "--yes")
    installation.run("mail", "invite", repeat, "--yes")
    invitations = dict(Secretary(world).await_mail(len(DIRECTORS)))
    assert "code=" not in text_of(invitations["fay@club.test"])
    vote(world, repeat, invitations, [YES] * len(VOTERS))
    Secretary(world).await_mail(len(DIRECTORS))
    certificate = desk_text(world, "/certificate", name=repeat)
    assert TOOK_PART in certificate
    assert "Gus Gold" in certificate
