"""Requests for a proxy and their instructions: under mishaps, and in the corners."""

import re
import subprocess
from contextlib import closing
from copy import copy
from unittest.mock import Mock

import pytest

from lifecycle.installation import RefusedError, wait_until
from lifecycle.officers.desk import Desk
from lifecycle.script import ELECTORATES, OFFLINE_VOTES, Step, found
from lifecycle.steps.absence import Absentee
from lifecycle.steps.recovery import back_up
from lifecycle.steps.sign_in import portal_of
from lifecycle.story import Story, play
from quorate_office.jobs import proxies, proxy_holders
from quorate_office.mail import Mailer, State
from quorate_office.mail.singles import read_single_mail
from quorate_office.meetings.proxy_requests import change_requests, read_requests, settle
from support.pages.parsing import Reader
from support.pages.scriptless_officer import Officer
from support.services.mail_server import text_of

pytestmark = pytest.mark.long
ACCEPT = "Accept: "
STEPS = [
    found(seed=1, setting=ELECTORATES, mishap="none"),
    Step("call_for_proxies", seed=1, mishap="none"),
    Step("send_apologies", seed=1, mishap="none"),
    Step("move_meeting", seed=1, mishap="none"),
    Step("follow_instructions", seed=1, mishap="none"),
]


def test_instructions_are_given_and_followed():
    failure = play(STEPS).failure
    assert not failure, failure.report()


@pytest.mark.extended
def test_instructions_are_followed_behind_an_item_without_a_vote():
    steps = [
        found(seed=1, setting=ELECTORATES, mishap="none"),
        Step("call_for_proxies", seed=4, mishap="none"),
        Step("send_apologies", seed=1, mishap="none"),
        Step("follow_instructions", seed=1, mishap="none"),
        Step("end_meeting", seed=1, mishap="none"),
    ]
    story = play(steps)
    assert not story.failure, story.failure.report()
    assert any("begins with a report" in line for line in story.lines)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("setting", "seed", "mishap"),
    [
        (ELECTORATES, 1, "killed"),
        (OFFLINE_VOTES, 11, "killed"),
        (ELECTORATES, 3, "repeated"),
        (ELECTORATES, 4, "raced"),
    ],
)
def test_instructions_survive_mishaps(setting, seed, mishap):
    steps = [
        found(seed=seed, setting=setting, mishap="none"),
        Step("call_for_proxies", seed=1, mishap="none"),
        Step("send_apologies", seed=setting + seed, mishap=mishap),
        Step("move_meeting", seed=setting + seed, mishap=mishap),
        Step("follow_instructions", seed=setting + seed, mishap=mishap),
        Step("end_meeting", seed=1),
        Step("erase", seed=1),
    ]
    failure = play(steps).failure
    assert not failure, failure.report()


class Planned:
    """A meeting that has not begun, and three of its members: `person`, `holder` and `other`.

    `member` is `person` at the portal, with the form open. `desk` is an officer at the desk.
    """

    def __init__(self, world, portal):
        self.world = world
        self.installation = world.installation
        self.name = world.club.meeting.name
        self.portal = portal
        people = [member for member in world.club.members if member.email and not member.language]
        self.person, self.holder, self.other, *_ = people
        self.member = Absentee(world, portal, self.person)
        self.desk = Officer(self.installation.browser)

    def run(self, command, *words):
        """Run a `quorate meeting` command on this meeting."""
        return self.installation.run("meeting", command, self.name, *words)

    def requests(self):
        """Open the desk's list of requests, and return its text."""
        return self.desk.open(f"/meeting/proxies?name={self.name}")

    def accept(self):
        """Accept the request of `person`, with `holder` as the holder."""
        Desk(self.world).accept_request(self.world.club.meeting, self.person, self.holder)

    def give(self, member, holder):
        self.run("proxy", member.number, f"--to={holder.number}")

    def instructions(self, holder):
        """Return the number of instructions that a holder is shown."""
        meeting = self.world.club.meeting
        by_giver = self.world.post.voter(holder, meeting).instructions(self.portal, meeting)
        return sum(map(len, by_giver.values()))

    def await_mail(self, text, person=None):
        server = self.world.post.server
        address = (person or self.person).email
        wait_until(
            lambda: any(text in text_of(mail) for mail in server.to(address)), "it is mailed"
        )

    @property
    def meeting(self):
        return self.installation.client.get_meeting(self.name, numbers=True)

    @property
    def stored(self):
        """The requests in the office's store."""
        return [*read_requests(self.installation.folder, self.meeting).values()]


@pytest.fixture
def planned(monkeypatch):
    monkeypatch.setattr(proxy_holders, "POLL_S", 0.5)
    with closing(Story()) as story:
        steps = [
            found(seed=1, setting=ELECTORATES, mishap="none"),
            Step("call_for_proxies", seed=1, mishap="none"),
        ]
        assert not story.play(steps)
        with portal_of(story.world.installation) as portal:
            yield Planned(story.world, portal)


def test_request_or_decision_on_an_outdated_page_is_refused(planned):
    member = planned.member
    desk = planned.desk
    holder = planned.holder.name
    assert holder not in member.post()
    planned.run("reword", 1, "Sell the boat?", "--new-meaning")
    assert "The agenda has changed" in member.send(holder, 0, 1, 2)
    assert not planned.stored
    member.send(holder)
    [first] = planned.stored
    assert [instruction.answers for instruction in first.instructions.values()] == [[[1]], [[2]]]
    member.send(holder)
    assert planned.stored[0].at_us == first.at_us

    planned.requests()
    member.send(planned.other.name)
    assert "has changed since you saw it" in desk.press(ACCEPT)
    assert not planned.meeting.proxies
    planned.accept()
    answer = member.send(planned.other.name, 1)
    assert re.search(f"{holder} holds your proxy.*You named: {planned.other.name}", answer)
    assert "is accepted" not in answer
    assert "yet to accept" in member.send("")
    assert not planned.meeting.proxies

    desk.follow("Type in a paper form")
    paper = {"member": planned.person.number, "holder": "<b>Tom</b>", "guest": "yes"}
    assert "has a request already" in desk.press("Save the form", paper)
    assert "<b>Tom</b> holds the proxy" in desk.press("Save the form")
    desk.follow(f"Change: {planned.person.name}")
    desk.press("Refuse the request", {"reason": "Not signed."}, times=2)
    assert re.search("Nothing was saved.*was refused", member.post(**member.sent))
    assert "refused. Not signed. Nobody holds" in member.post()
    planned.await_mail("Not signed.")

    planned.run("begin")
    assert "This form is closed" in member.send(holder)
    assert planned.stored[0].state == "refused"


def mails_about_proxy(planned, person):
    """Return the texts of a member's mails about their proxy, once none is due."""
    wait_until(lambda: not any(request.mail_due for request in planned.stored), "all are queued")
    planned.await_mail("holds your proxy", person)
    mails = planned.world.post.server.to(person.email)
    return [text_of(mail) for mail in mails if mail["Subject"].startswith("Your proxy")]


def test_a_typed_form_is_accepted_with_one_mail_or_not_stored_at_all(planned):
    desk = planned.desk
    desk.open(f"/meeting/request?name={planned.name}")
    first_vote = next(form for form in desk.page.forms if "item" in form.fields).fields["item"][0]
    paper = {"member": planned.person.number, "holder": "Nobody Known", f"{first_vote}q0": "1"}
    assert "No member" in desk.press("Save the form", paper)
    assert "two different members" in desk.press("Save the form", {"holder": planned.person.name})
    assert (planned.stored, planned.meeting.proxies) == ([], ())

    saved = desk.press("Save the form", {"holder": planned.holder.number}, times=2)
    line = rf"{planned.person.name} →.*{planned.holder.name} · .* No Change"
    assert re.search(line, saved)
    assert "To decide" not in saved
    assert planned.instructions(planned.holder) == 1
    [mail] = mails_about_proxy(planned, planned.person)
    assert "Your request is accepted." in mail


@pytest.mark.extended
def test_a_typed_form_for_the_chair_waits_without_a_mail_until_the_chair_is_named(planned):
    desk = planned.desk
    desk.open(f"/meeting/request?name={planned.name}")
    paper = {"member": planned.person.number, "chair": "yes"}
    assert "once you have entered who the chair is" in desk.press("Save the form", paper)
    assert [(request.state, request.mail_due) for request in planned.stored] == [("waiting", 0)]
    desk.press("Accept all", {"chair": planned.holder.number})
    assert len(mails_about_proxy(planned, planned.person)) == 1

    desk.follow("Type in a paper form")
    saved = desk.press("Save the form", {"member": planned.other.number, "chair": "yes"})
    assert f"{planned.holder.name} holds the proxy of {planned.other.name}" in saved


@pytest.mark.extended
def test_a_form_entered_by_command_is_accepted_with_one_mail(planned):
    words = "proxy", planned.person.number, f"--to={planned.holder.number}"
    for _ in range(2):
        planned.run(*words, "--instruct=1=No")
    assert planned.instructions(planned.holder) == 1
    assert len(mails_about_proxy(planned, planned.person)) == 1

    with pytest.raises(RefusedError, match="add --replace"):
        planned.run(*words, "--instruct=1=Yes")
    planned.run(*words, "--instruct=1=Yes", "--replace")
    [request] = planned.stored
    assert [given.answers for given in request.instructions.values()] == [[[0]]]


def test_officer_says_what_a_rewording_means_and_member_and_holder_are_told(planned):
    member = planned.member
    desk = planned.desk
    assert "and so may the chair" in member.send(planned.holder.name, 1)
    planned.accept()

    desk.open(f"/meeting/vote?name={planned.name}&vote=1")
    assert "Say whether its meaning changes" in desk.press("Save", {"q0.text": "Sell the boat?"})
    assert "Instructions that stay: 1." in desk.press("Save", {"meaning": "same"})
    assert "has changed" not in member.post()

    messages = []
    words = ["meeting", "reword", planned.name, "1", "Sell the yacht?", "--new-meaning"]
    planned.installation.run(*words, messages=messages)
    assert "no longer count: 1" in " ".join(messages)
    assert re.search("check your instructions.*Earlier wording: ", member.post())
    assert f"asks them again. {planned.person.name}" in planned.requests()
    member.send(planned.holder.name, 0)
    assert "asks them again" not in planned.requests()

    planned.await_mail(f"you vote by proxy for {planned.person.name}", planned.holder)
    member.post(withdraw="yes")
    planned.await_mail(f"You no longer vote for {planned.person.name}", planned.holder)


@pytest.mark.extended
def test_instructions_go_with_the_proxy_and_end_with_their_vote(planned):
    planned.member.send(planned.holder.name, 0, 1, 2)
    planned.accept()
    *_, last = planned.stored[0].instructions.values()
    planned.run("reword", 3, "--secret", "--one-vote-each", "--new-meaning")
    # Another process reads the files, since closing one here would release our locks on it.
    grep = ["grep", "-l", last.wording, *planned.installation.folder.glob("office.sqlite*")]
    assert not subprocess.run(grep, capture_output=True, check=False).stdout
    assert len(planned.stored[0].instructions) == 2
    planned.run("revoke-proxy", planned.person.number)
    assert "Proxy has ended" in planned.requests()
    planned.await_mail("Nobody holds your proxy")
    planned.run("proxy", planned.person.number, f"--to={planned.other.number}")
    meeting = planned.world.club.meeting
    former = planned.world.post.voter(planned.holder, meeting)
    new = planned.world.post.voter(planned.other, meeting)
    assert not former.instructions(planned.portal, meeting)
    by_card = new.instructions(planned.portal, meeting)
    assert [len(instructions) for instructions in by_card.values()] == [2]
    assert planned.portal.post("/proxy/instructions", data={"session": "x"}).status_code == 403

    planned.run("begin")
    planned.run("check-in", planned.other.number)
    planned.run("open")
    planned.run("annul", 1, "--reason=Too early", "--yes")
    planned.run("open")
    assert new.cast_as_instructed(planned.portal, meeting.agenda[0]) == 1
    planned.run(
        "hands", 1, f"--total={meeting.agenda[0].choices[0]}={planned.other.weight}", "--yes"
    )
    planned.run("open")
    planned.installation.client.close_election(meeting.agenda[1].name)
    wait_until(lambda: not planned.stored[0].instructions, "the desk deletes them")
    counts = re.findall(r"([Pp]roxies) that came with instructions: (\d)", planned.run("minutes"))
    assert counts == [("Proxies", "1")]
    planned.run("end", "--yes")
    assert not planned.stored


@pytest.mark.extended
def test_request_lapses_with_its_code_and_is_deleted_with_its_member_or_meeting(planned):
    world = planned.world
    member = planned.member
    member.send(f"Dr {planned.holder.name}", 0)
    planned.accept()
    planned.run("revoke-proxy", planned.person.number)
    Desk(world).erase(planned.holder)
    assert planned.holder.name not in repr(planned.stored)
    Desk(world).new_code(planned.person)
    assert "This code does not work" in member.send("")
    assert "Lapsed" in planned.requests()
    with pytest.raises(RefusedError):
        planned.accept()
    Desk(world).erase(planned.person)
    assert not planned.stored
    Absentee(world, planned.portal, planned.other).send("", 0)
    Desk(world).remove(planned.other)
    assert planned.other.name not in planned.requests()
    assert not planned.stored[0].instructions
    meeting = planned.meeting
    planned.run("delete", "--yes")
    assert not read_requests(planned.installation.folder, meeting)


@pytest.mark.extended
def test_earlier_proxy_stays_until_a_new_request_is_accepted(planned):
    member = planned.member
    holder = planned.holder
    other = planned.other
    planned.give(planned.person, other)
    before = planned.meeting.proxies
    member.send("", 0)
    assert "Nothing was saved" not in member.post(**member.sent)
    assert not planned.instructions(other)
    assert "only once you accept" in planned.requests()
    member.post(withdraw="yes")
    assert "Nothing was saved" in member.post(**member.sent)
    assert planned.meeting.proxies == before

    member.send(holder.name, 0)
    planned.give(holder, other)
    with pytest.raises(RefusedError):
        planned.accept()
    assert before[0] in planned.meeting.proxies
    planned.run("revoke-proxy", holder.number)
    planned.accept()
    assert (planned.instructions(other), planned.instructions(holder)) == (0, 1)

    planned.run("revoke-proxy", planned.person.number)
    planned.give(planned.person, other)
    assert re.search(f"{other.name} holds your proxy.*You named: {holder.name}", member.post())
    edited = copy(planned.person)
    edited.email = "corrected@club.example"
    Desk(planned.world).edit(planned.person, edited, replace_code=False)
    assert "Lapsed" in planned.requests()
    assert not planned.meeting.proxies


@pytest.mark.extended
def test_list_of_requests_reflects_proxy_limit_chair_and_unsent_mail(planned, monkeypatch):
    monkeypatch.setattr(Mailer, "has_account", lambda *_: False)
    named = {planned.person, planned.holder, planned.other}
    second, third, *_ = (member for member in planned.world.club.members if member not in named)
    for member in (planned.person, second, third):
        Absentee(planned.world, planned.portal, member).send("", 0)
    assert re.search(r"With all waiting requests ?: 2 of", planned.requests())
    for member, holder, chair in (
        (planned.person, planned.holder, planned.holder.name),
        (second, planned.other, ""),
    ):
        planned.give(member, holder)
        page = Reader(
            planned.installation.browser.get(f"/meeting/proxies?name={planned.name}").text
        )
        assert [form.fields["chair"] for form in page.forms if "chair" in form.fields] == [[chair]]
        assert planned.instructions(holder) == 1
    planned.requests()
    planned.desk.follow(f"Change: {planned.person.name}")
    planned.desk.press("Refuse the request", {"reason": "Not signed."})
    assert len(planned.meeting.proxies) == 1
    wait_until(lambda: "Tell them yourself" in planned.requests(), "the mail is given up")
    messages = []
    planned.installation.run("meeting", "begin", planned.name, messages=messages)
    assert "request for a proxy waits: 1" in messages[0]


@pytest.mark.extended
def test_an_absent_members_request_waits_again_once_its_proxy_has_ended(planned):
    def warned():
        """Return the set of answers whether the command and each of three pages warn."""
        messages = []
        planned.installation.run("meeting", "begin", planned.name, messages=messages)
        paths = "/meeting", "/meeting/door", "/meeting/proxies"
        messages += [planned.desk.open(f"{path}?name={planned.name}") for path in paths]
        return {
            bool(re.search("for a proxy (that wait|waits): 1|To decide", message))
            for message in messages
        }

    planned.member.send(planned.holder.name, 0)
    planned.accept()
    for _ in range(2):
        assert warned() == {False}
        planned.run("check-in", planned.person.number)
        assert warned() == {False}
        planned.run("check-out", planned.person.number)
        assert warned() == {True}
        planned.accept()
    planned.run("revoke-proxy", planned.person.number)
    assert warned() == {True}
    planned.requests()
    planned.desk.follow(f"Change: {planned.person.name}")
    planned.desk.press("Withdraw the request")
    assert warned() == {False}


@pytest.mark.extended
def test_the_chair_and_the_sheet_report_instructions_for_an_earlier_wording(planned):
    desk = planned.desk
    chair = f"/meeting?name={planned.name}"
    planned.member.send(planned.holder.name, 0, 1)
    planned.accept()
    Absentee(planned.world, planned.portal, planned.other).send("", 0)
    planned.run("begin")
    planned.run("check-in", planned.holder.number)
    assert "earlier wording" not in desk.open(chair)
    planned.run("reword", 1, "Sell the boat?", "--new-meaning")
    assert desk.open(f"/meeting/instructions?name={planned.name}").count("wording has changed") == 1
    assert "earlier wording: 1." in desk.open(chair)
    planned.run("open", "--yes")
    planned.run("check-in", planned.person.number)  # the holder keeps this ballot
    assert "earlier wording: 1." in desk.open(chair)


@pytest.mark.extended
@pytest.mark.parametrize("then", ["nothing", "withdraws", "asks again"])
def test_a_restored_proxy_does_not_accept_a_newer_request(planned, then, tmp_path):
    world = planned.world
    member = planned.member
    member.send(planned.holder.name, 0)
    planned.accept()
    back_up(world, None)
    member.send(planned.other.name, 1)
    Desk(world).accept_request(world.club.meeting, planned.person, planned.other)
    if then != "nothing":
        member.post(withdraw="yes")
    if then == "asks again":
        member.send("", 2)
    [before] = planned.stored
    folder = tmp_path  # the club's store is shared, and would go back too
    copied = {before.member: lambda _: before}
    change_requests(
        planned.installation.client, folder, planned.meeting, copied, login=before.login
    )
    planned.installation.close()
    restored = world.new_installation()
    world.installation = restored
    restored.folder.mkdir()
    restored.start(
        "restore", f"--key={planned.installation.cluster / 'backup.key'}", world.backup[0]
    )
    [old] = restored.client.get_meeting(planned.name, numbers=True).proxies
    meeting, requests = settle(restored.client, folder, planned.name)
    assert not meeting.proxies
    assert requests[old.member].state == ("withdrawn" if then == "withdraws" else "waiting")
    assert requests[old.member].instructions == before.instructions
    assert restored.client.give_proxy(planned.name, old.member, old.holder)
    assert settle(restored.client, folder, planned.name)[0].proxies


@pytest.mark.extended
def test_an_edited_request_lapses_with_its_code_and_a_paper_in_its_place_does_not(planned):
    desk = planned.desk
    for person in (planned.person, planned.other):
        Absentee(planned.world, planned.portal, person).send("Tim", 0)
    planned.requests()
    desk.follow(f"Change: {planned.person.name}")
    assert "Either choose the chair" in desk.press("Save the form", {"holder": ""})
    assert "The form is saved" in desk.press("Save the form", {"holder": "Tom", "guest": "yes"})
    desk.follow("Type in a paper form")
    desk.press("Save the form", {"member": planned.other.number, "holder": planned.holder.name})
    desk.press("Save the form")
    for person in (planned.person, planned.other):
        Desk(planned.world).new_code(person)
    planned.requests()
    assert [(request.state, request.holder) for request in planned.stored] == [
        ("lapsed", ""),
        ("accepted", planned.holder.name),
    ]


def save_agenda(planned, *items, options=()):
    """Replace the agenda by a file. An item is a motion's text, and then any further keys."""
    file = planned.world.scratch / "meeting.toml"
    text, _, _ = file.read_text().partition("\n[[questions]]")
    for item in items:
        title, _, keys = item.partition(", ")
        text += f'\n[[questions]]\ntext = "{title}"\n{keys}'
        if keys != "vote = false":
            text += '\nmethod = "motion"'
    file.write_text(text)
    planned.installation.run("meeting", "create", file, "--replace", *options)


@pytest.mark.extended
def test_a_file_may_amend_a_vote_with_instructions_but_not_shift_it(planned):
    save_agenda(planned, "A", "B", "C")
    planned.member.post()
    planned.member.send("", 0)
    before = planned.meeting.agenda, planned.stored[0].instructions
    # In a string, each letter is one item.
    for items in ("XABC", "BC", "BAC", "XYBC", ["X, vote = false"], ["X", "A, description = 'Y'"]):
        with pytest.raises(RefusedError, match=f"{planned.name}-1, for which.*at the desk"):
            save_agenda(planned, *items)
        assert (planned.meeting.agenda, planned.stored[0].instructions) == before
    for items in ("ACB", "YCBD"):
        save_agenda(planned, *items, options=["--new-meaning"])
        assert [item.draft.title for item in planned.meeting.agenda] == [*items]
        assert planned.stored[0].instructions == before[1]


@pytest.mark.extended
def test_a_file_keeps_instructions_only_if_the_officer_calls_it_a_correction(planned):
    save_agenda(planned, "Sell the boat")
    planned.member.post()
    planned.member.send("", 0)
    save_agenda(planned, "Sell the boat?", options=["--same-meaning"])
    assert not planned.stored[0].outdated_votes(planned.meeting)
    with pytest.raises(RefusedError, match="--same-meaning to keep them, or --new-meaning"):
        save_agenda(planned, "Sell the yacht?")
    save_agenda(planned, "Sell the yacht?", options=["--new-meaning"])
    assert planned.stored[0].outdated_votes(planned.meeting)


@pytest.mark.extended
def test_a_file_that_makes_a_vote_secret_deletes_its_instructions(planned, monkeypatch):
    monkeypatch.setattr(proxies, "proxy_requests", Mock(meetings_with_requests=lambda _: []))
    planned.member.send("", 0, 1)
    save_agenda(planned, "A, secret = true", options=["--new-meaning"])
    assert [*planned.stored[0].instructions] == [f"{planned.name}-2"]


@pytest.mark.extended
def test_a_holder_whose_mail_waits_hears_once_of_all_that_has_changed(planned):
    server = planned.world.post.server
    address = planned.holder.email
    planned.give(planned.person, planned.holder)
    planned.await_mail("you vote by proxy", planned.holder)
    mails_before = len(server.to(address))

    def waiting():
        mails = read_single_mail(planned.installation.folder, planned.name)
        return [mail.batch.counts[State.DEFERRED] for mail in mails] == [1]

    server.script["RCPT", address] = ["451 4.3.0 Later"]
    planned.run("revoke-proxy", planned.person.number)
    wait_until(waiting, "the mail is deferred")
    planned.give(planned.other, planned.holder)
    planned.await_mail(f"you vote by proxy for {planned.other.name}", planned.holder)
    [mail] = server.to(address)[mails_before:]
    assert f"You no longer vote for {planned.person.name}" in text_of(mail)
