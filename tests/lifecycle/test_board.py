"""A board decides by e-mail: its set, the short form, and the mail that a desk sends by itself."""

from contextlib import closing
from datetime import timedelta
from email import message_from_bytes

import pytest

from lifecycle.choices import Choices
from lifecycle.installation import RefusedError, wait_until
from lifecycle.officers.secretary import Secretary
from lifecycle.script import ELECTORATES, Step, found
from lifecycle.steps import recovery
from lifecycle.story import play
from lifecycle.world import World
from quorate_client import ElectionState
from quorate_office.mail import Mailer
from quorate_office.mail.automatic import has_waiting_mail
from support.pages.scriptless_officer import DeskPage
from support.services.mail_server import text_of

pytestmark = pytest.mark.long

STEPS = [
    found(seed=20, setting=ELECTORATES, mishap="none"),
    Step("name_board", seed=1, mishap="repeated"),
    Step("decide_by_mail", seed=1, mishap="repeated"),
    Step("import_list", seed=1, mishap="none"),
    Step("remove_member", seed=1, mishap="none"),
    Step("erase", seed=1, mishap="none"),
    Step("restore", seed=1, mishap="none"),
    Step("decide_by_mail", seed=2, mishap="none"),
]
MEMBERS = """\
Name,Email,Group,Weight
Ada Aalto,ada@club.test,north,9
Bert Brook,bert@club.test,north,1
Cleo Cruz,cleo@club.test,south,1
Dina Dahl,,south,1
"""
DIRECTORS = ("Ada Aalto", "Bert Brook", "Cleo Cruz")
WORDING = "We buy the boat <Ondine> for 9,000 euros, and " + "paint it, " * 20 + "once.\nAt once."
YES = 0


@pytest.fixture(autouse=True)
def _quick_jobs(monkeypatch):
    for name in ("POLL_S", "AUTOMATIC_POLL_S", "WATCH_S"):
        monkeypatch.setattr(f"quorate_office.jobs.mail.{name}", 0.05)


@pytest.fixture
def world():
    with closing(World()) as started:
        started.start(lambda _: None)
        started.is_shared = False
        members = started.scratch / "members.csv"
        members.write_text(MEMBERS)
        started.installation.run("roll", "import", members, "--codes=letters.csv", "--yes")
        for login in DIRECTORS:
            Secretary(started).appoint(login)
        yield started


def ask(world, rule="consent", **fields):
    """Open a decision that ends in four hours. Return its name, and the invitations."""
    secretary = Secretary(world)
    ends = world.now + timedelta(hours=4)
    secretary.propose(WORDING, rule=rule, ends=f"{ends:%Y-%m-%dT%H:%M}", **fields)
    name = secretary.confirm_decision()
    return name, dict(secretary.await_mail(len(DIRECTORS)))


def form_at(world, path, action, **query):
    page = DeskPage(world.installation.browser.get(path, params=query).text)
    return next(form for form in page.forms if form.action == action)


def await_end(world, name):
    client = world.installation.client
    wait_until(lambda: client.get_election(name).state == ElectionState.PUBLISHED, "it has ended")


def assert_no_more_mail(world):
    folder = world.installation.folder
    wait_until(lambda: not has_waiting_mail(folder), "the desk has looked at all its mail")
    Secretary(world).await_mail(0)


def test_board_keeps_deciding_through_imports_erasure_and_a_restore():
    story = play(STEPS)
    assert not story.failure, story.failure.report()
    assert story.taken == STEPS


@pytest.mark.extended
@pytest.mark.parametrize("seed", range(1, 7))
def test_killed_desk_opens_one_decision_and_mails_it(seed):
    story = play([*STEPS[:2], Step("decide_by_mail", seed=seed, mishap="killed")])
    assert not story.failure, story.failure.report()


def test_silent_director_is_reminded_once_and_denies_consent(world):
    secretary = Secretary(world)
    name, invitations = ask(world, description="See the **survey**.")
    text = text_of(invitations["cleo@club.test"])
    assert WORDING in text
    assert "See the survey." in text
    assert "&lt;Ondine&gt;" in text_of(invitations["cleo@club.test"], "html")

    # The same form once more leads to the open decision, and remembers the choices.
    remembered = form_at(world, "/decision/new", "/decision/check")
    assert remembered.fields["rule"] == ["consent"]
    secretary.propose(WORDING, description="See the **survey**.")
    assert [election.name for election in world.installation.client.list_elections()] == [name]

    secretary.answer(name, invitations["ada@club.test"], YES)
    secretary.answer(name, invitations["bert@club.test"], YES)
    world.clock.shift(timedelta(hours=3))
    [(address, reminder)] = secretary.await_mail(1)
    assert address == "cleo@club.test"
    assert WORDING in text_of(reminder)
    world.clock.shift(timedelta(hours=2))
    for _, result in secretary.await_mail(len(DIRECTORS)):
        assert "\nRejected\n" in text_of(result)
        assert "Yes: 2\nNo: 0" in text_of(result)
        assert "that is 3 of 3." in text_of(result)
    assert_no_more_mail(world)


def test_nothing_opens_unless_every_director_can_be_mailed(world):
    secretary = Secretary(world)
    browser = world.installation.browser
    with pytest.raises(RefusedError, match="Enter the wording"):
        secretary.propose(" ", rule="all")
    with pytest.raises(RefusedError, match="has passed"):
        secretary.propose(WORDING, ends="2001-01-01T10:00", rule="all")
    set_id = secretary.open_board()
    refusal = browser.post("/roll/set/add", data={"set": set_id, "member": "Nobody"})
    assert "is not on the member list" in refusal.text

    secretary.propose(WORDING, rule="all")
    browser.post("/roll/set/remove", data={"set": set_id, "member": "Cleo Cruz"})
    with pytest.raises(RefusedError, match="Check them again"):
        secretary.confirm_decision()
    secretary.appoint("Dina Dahl")
    with pytest.raises(RefusedError, match=r"no usable e-mail address for .?Dina Dahl"):
        secretary.propose(WORDING, rule="all")
    world.installation.run("roll", "remove", "Ada Aalto", "Bert Brook", "Dina Dahl")
    with pytest.raises(RefusedError, match="has no members"):
        secretary.propose(WORDING, rule="all")

    secretary.appoint("Cleo Cruz")
    (world.installation.folder / "organisation.toml").write_text('name = "Club"\n')
    with pytest.raises(RefusedError, match="Set up the mail account first"):
        secretary.propose(WORDING, rule="all")
    assert not list(world.installation.client.list_elections())
    assert not list(world.installation.client.list_drafts())
    assert not has_waiting_mail(world.installation.folder)
    received = [message_from_bytes(content) for _, content in world.post.server.mails]
    assert {mail["Subject"] for mail in received} <= {"You were taken out of Board"}


@pytest.mark.extended
def test_desk_that_was_off_sends_the_result_and_no_reminder(world):
    name, _ = ask(world)
    world.installation.stop_desk()
    world.clock.shift(timedelta(hours=5))
    await_end(world, name)
    world.installation.start_desk()
    for _, mail in Secretary(world).await_mail(len(DIRECTORS)):
        assert mail["Subject"].startswith("Result")
    world.installation.start_desk()
    assert_no_more_mail(world)


@pytest.mark.extended
def test_result_waits_for_a_later_end_and_an_annulled_decision_has_none(world):
    name, _ = ask(world)
    later = world.now + timedelta(hours=8)
    world.installation.client.extend_as_officer(name, end_time=later)
    world.clock.shift(timedelta(hours=5))
    for _, mail in Secretary(world).await_mail(len(DIRECTORS)):
        assert mail["Subject"].startswith("Reminder")
    assert has_waiting_mail(world.installation.folder)
    world.installation.client.annul_election(name, reason="The boat is sold.")
    assert_no_more_mail(world)
    page = world.installation.browser.get("/election", params={"name": name})
    assert "kind=cancellation" in page.text


@pytest.mark.extended
@pytest.mark.parametrize("is_shared", [False, True], ids=["own", "shared"])
@pytest.mark.parametrize("has_ended", [False, True], ids=["open", "ended"])
def test_restore_repeats_no_mail(world, is_shared, has_ended):
    world.is_shared = is_shared
    if is_shared:
        world.share()
    name, _ = ask(world)
    recovery.back_up(world, Choices("backup"))
    world.clock.shift(timedelta(hours=3))
    Secretary(world).await_mail(len(DIRECTORS))
    if has_ended:
        world.clock.shift(timedelta(hours=2))
        Secretary(world).await_mail(len(DIRECTORS))

    backup_file, _ = world.backup
    recovery.replace_installation(world, backup_file, ())
    if has_ended:
        client = world.installation.client
        wait_until(lambda: client.get_election(name).held, "the decision is held")
        assert client.publish_results(name)
    else:  # the result was not due at the restore, so it still comes
        mailer = Mailer(world.installation.folder)
        wait_until(lambda: not mailer.reminders(name), "the reminder is dropped")
        world.installation.run("election", "restored", "--done", "--yes")  # or it would be held
        world.clock.shift(timedelta(hours=2))
        for _, mail in Secretary(world).await_mail(len(DIRECTORS)):
            assert mail["Subject"].startswith("Result")
    assert_no_more_mail(world)


def test_election_form_takes_a_set_and_keeps_it_in_a_draft_and_a_copy(world):
    browser = world.installation.browser
    set_id = Secretary(world).open_board()
    form = form_at(world, "/draft/new", "/draft/write", set=set_id)
    entered = {"title": "Boat", "q0.text": "Buy it?", "roll_call": "yes"}
    draft = browser.post("/draft/write", data=form.filled(entered) | {"do": "save"})
    summary = " ".join(DeskPage(draft.text).text.split())
    assert "3 members" in summary
    assert "One vote each." in summary
    assert "each name stands beside its vote" in summary
    assert form_at(world, "/draft/edit", "/draft/write", name="boat").fields["voters"] == [set_id]

    announcement = form_at(world, "/draft", "/draft/announce", name="boat")
    browser.post("/draft/announce", data=announcement.filled({"sure": "yes"}))
    browser.post("/roll/set/remove", data={"set": set_id, "member": "Cleo Cruz"})
    copy = form_at(world, "/draft/new", "/draft/write", copy="boat")
    assert copy.fields["roll_call"] == ["yes"]
    draft = browser.post("/draft/write", data=copy.filled({}) | {"do": "save"})
    assert "Cleo Cruz" in draft.text
    assert not has_waiting_mail(world.installation.folder)


def test_search_for_a_director_keeps_the_ticks_and_the_form_explains_only_for(world):
    browser = world.installation.browser
    created = browser.post("/roll/set/create", data={"name": "Auditors"})
    query = {"set": created.url.params["set"], "q": "Cleo", "member": ["Ada Aalto", "Nobody"]}
    form = form_at(world, "/roll/set", "/roll/set/add", **query)
    assert form.fields["member"] == ["Ada Aalto", "Cleo Cruz"]
    assert "2 members" in browser.post("/roll/set/add", data=form.filled({})).text

    hint = "All members are in one group"
    assert hint not in browser.get("/draft/new?template=person&options=all").text
    for login in ("Cleo Cruz", "Dina Dahl"):
        world.installation.run("roll", "remove", login)
    assert hint in browser.get("/draft/new?template=person&options=all").text


def test_first_decision_has_no_rule_until_the_officer_chooses_one(world):
    assert not form_at(world, "/decision/new", "/decision/check").fields.get("rule")
    with pytest.raises(RefusedError, match="Choose the rule"):
        Secretary(world).propose(WORDING)
    assert not world.installation.client.list_elections()
