"""Requests for a proxy and their instructions: under mishaps, and in the corners."""

import re
from contextlib import closing

import pytest

from lifecycle.installation import RefusedError, until
from lifecycle.officers.desk import Desk
from lifecycle.steps.absence import Absentee
from lifecycle.steps.sign_in import portal_of
from lifecycle.story import Story, parse_steps, play
from quorate_office.meetings.proxy_requests import read_requests
from support.mail_server import text_of
from support.pages.scriptless_officer import Officer

pytestmark = pytest.mark.long
ACCEPT = "Accept the ticked"


@pytest.mark.extended
@pytest.mark.parametrize(
    ("club", "mishap"),
    [(100001, "killed"), (200011, "killed"), (100003, "repeated"), (100004, "raced")],
)
def test_instructions_survive_mishaps(club, mishap):
    steps = f"send_apologies:{club}:{mishap} follow_instructions:{club}:{mishap} end_meeting:1"
    failure = play(
        parse_steps(f"found:{club}:none call_for_proxies:1:none {steps} erase:1")
    ).failure
    assert not failure, failure.report()


class Planned:
    """A meeting that has not begun. `member` has the form open, and `desk` is an officer."""

    def __init__(self, world, portal):
        self.world, self.here, self.name = world, world.installation, world.club.meeting.name
        people = [each for each in world.club.members if each.email and not each.language]
        self.person, self.holder, self.other, *_ = people
        self.member, self.desk = Absentee(world, portal, self.person), Officer(self.here.browser)
        self.portal = portal

    def run(self, command, *words):
        return self.here.run("meeting", command, self.name, *words)

    def requests(self):
        return self.desk.open(f"/meeting/requests?name={self.name}")

    def accept(self):
        Desk(self.world).accept_request(self.world.club.meeting, self.person, self.holder)

    @property
    def meeting(self):
        return self.here.client.get_meeting(self.name, numbers=True)

    @property
    def stored(self):
        return [*read_requests(self.here.folder, self.meeting).values()]


@pytest.fixture
def planned():
    with closing(Story()) as story:
        assert not story.play(parse_steps("found:100001:none call_for_proxies:1:none"))
        with portal_of(story.world.installation) as portal:
            yield Planned(story.world, portal)


def test_nobody_decides_on_what_they_have_not_seen(planned):
    member, desk, holder = planned.member, planned.desk, planned.holder.name
    assert holder not in member.post()
    planned.run("reword", 1, "Sell the boat?")
    assert "The agenda has changed" in member.send(holder, 0, 1, 2)
    assert not planned.stored
    member.send(holder)
    [first] = planned.stored
    assert [each.answers for each in first.instructions.values()] == [[[1]], [[2]]]
    member.send(holder)
    assert planned.stored[0].at_us == first.at_us

    planned.requests()
    member.send(planned.other.name)
    assert "has changed since you saw it" in desk.press(ACCEPT)
    assert not planned.meeting.proxies
    planned.accept()
    assert "is accepted" in member.send(planned.other.name, 1)
    assert "yet to accept" in member.send("")
    assert not planned.meeting.proxies

    desk.follow("Type in a paper form")
    paper = {"member": planned.person.number, "holder": "<b>Tom</b>"}
    assert "has a request already" in desk.press("Save the form", paper)
    assert "<b>Tom</b>" in desk.press("Save the form")
    desk.follow(f"Change or refuse: {planned.person.name}")
    desk.press("Refuse the request", {"reason": "Not signed."}, times=2)
    assert "refused. Not signed. Nobody holds" in member.post()
    server, address = planned.world.post.server, planned.person.email
    until(lambda: any("Not signed." in text_of(it) for it in server.to(address)), "it is mailed")

    planned.run("begin")
    assert "This form is closed" in member.send(holder)
    assert planned.stored[0].state == "refused"


@pytest.mark.extended
def test_instructions_go_with_the_proxy_and_end_with_their_vote(planned):
    planned.member.send(planned.holder.name, 0, 1, 2)
    planned.accept()
    planned.run("reword", 3, "--secret", "--one-vote-each")
    assert len(planned.stored[0].instructions) == 2
    planned.run("revoke-proxy", planned.person.number)
    assert "Proxy has ended" in planned.requests()
    planned.run("proxy", planned.person.number, f"--to={planned.other.number}")
    meeting = planned.world.club.meeting
    former, new = (planned.world.post.voter(it, meeting) for it in (planned.holder, planned.other))
    assert not former.instructions(planned.portal, meeting)
    assert [*map(len, new.instructions(planned.portal, meeting).values())] == [2]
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
    planned.here.client.close_election(meeting.agenda[1].name)
    until(lambda: not planned.stored[0].instructions, "the desk deletes them")
    counts = re.findall(r"(\w+) with instructions: (\d)", planned.run("minutes"))
    assert counts == [("members", "1"), ("ballots", "0")]
    planned.run("end", "--yes")
    assert not planned.stored


@pytest.mark.extended
def test_a_request_goes_with_its_code_its_member_and_its_meeting(planned):
    world, member = planned.world, planned.member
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
    assert not read_requests(planned.here.folder, meeting)
