"""Members who cannot come: their requests at the portal, and the instructions that holders cast."""

import re
from datetime import timedelta

from lifecycle.model import Meeting
from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk
from lifecycle.results import read_minutes
from lifecycle.steps.elections import bring_to_result, draft
from lifecycle.steps.mail import catch_up, invite
from lifecycle.steps.sign_in import PORTAL, portal_of
from quorate_office.meetings.proxy_requests import read_requests
from support.pages.parsing import Reader


def call_for_proxies(world, choose):
    """Plan a meeting with three votes, for everybody."""
    groups = tuple(sorted({each.group for each in world.club.members}))
    meeting = Meeting(f"agm{choose.key:0>5}", groups, world.club.has_weights(groups))
    CommandLine(world).plan_meeting(meeting)
    world.club.meeting = meeting
    terms = {"groups": groups, "weighted": meeting.weighted, "ends": world.now + timedelta(days=1)}
    for place in range(3):
        vote = draft(world, choose.about(place), "plain", meeting=meeting, **terms)
        vote.id = f"item{place}of{choose.key}"
        world.officer.add_vote(vote, None)
        vote.name = world.installation.client.get_meeting(meeting.name).votes[-1].name
        meeting.agenda.append(vote)
    if choose.chance("a report", 0.3):
        world.say("the agenda begins with a report")
        world.installation.run("meeting", "add", meeting.name, "News", "--no-vote", "--position=1")
    invite(world, choose, meeting)


class Absentee:
    """A member with the page "I cannot come" open."""

    def __init__(self, world, portal, person):
        meeting = world.club.meeting
        self._portal = portal
        self._path = f"/proxy?meeting={meeting.name}"
        self._code = world.post.voter(person, meeting).links[meeting.name]["code"]
        self._seen = []
        self.post()

    def post(self, **fields):
        """Return the words of the answer."""
        self.sent = form = {"code": self._code, "seen": self._seen, **fields}
        self.page = Reader(
            self._portal.post(self._path, data=form, headers={"Origin": PORTAL}).text
        )
        self._seen = [it for each in self.page.forms[:1] for it in each.fields.get("seen", ())]
        return " ".join(self.page.text.split())

    def send(self, holder, *choices):
        """Name a holder, with the number of a choice, or "none", for the first items."""
        form = self.page.forms[0]
        given = {f"{it}q0": str(n) for it, n in zip(form.fields["item"], choices, strict=False)}
        return self.post(
            **form.filled(given | {"holder": holder, "chair": [] if holder else "yes"})
        )


def send_apologies(world, choose):
    """Seven members ask. Once the officer has decided, two of them lose their proxy again."""
    meeting = world.club.meeting
    order = choose.shuffled("who", world.club.members)
    wanted = dict(zip(order[3:10], order[:3] * 3, strict=False))
    with portal_of(world.installation) as portal:
        for member, holder in wanted.items():
            own = choose.about(member.id)
            given = {it.name: own.one(it.id, [0, 1, 2, "none"]) for it in meeting.agenda}
            world.say(f"{member} names {holder}: {[*given.values()]}")
            assert "We have your" in Absentee(world, portal, member).send(
                holder.name, *given.values()
            )
            allowed = meeting.allows_proxy(member, holder)
            if world.attempt(Desk(world).accept_request, meeting, member, holder, allowed=allowed):
                meeting.proxies[member] = holder
                meeting.instructions[member] = {it: n for it, n in given.items() if n != "none"}
        leaving, robbed, *_ = choose.shuffled("second thoughts", meeting.proxies)
        world.say(f"{leaving} withdraws, and the code of {robbed} is replaced")
        assert "withdrawn" in Absentee(world, portal, leaving).post(withdraw="yes")
    CommandLine(world).replace_code(meeting, robbed)
    world.club.replace_code(meeting, robbed)
    del meeting.proxies[leaving], meeting.proxies[robbed]
    world.installation.browser.get(f"/meeting/requests?name={meeting.name}")  # ahead of its job
    catch_up(world, choose)


def follow_instructions(world, choose):
    """The second vote is amended. In the third a holder is excluded, and a member back."""
    meeting = world.club.meeting
    here = world.installation
    counts = []
    plain, amended, last = meeting.agenda
    here.run("meeting", "begin", meeting.name)
    _arrive(world, meeting, [each for each in world.club.members if each not in meeting.proxies])
    counts.append(_hold(world, choose, plain))
    amended.id += "b"
    here.run("meeting", "reword", meeting.name, amended.name, amended.id)
    counts.append(_hold(world, choose, amended, is_amended=True))
    _arrive(world, meeting, [choose.one("comes", meeting.proxies)])
    excluded = choose.one("excluded", meeting.proxies.values())
    here.run("meeting", "reword", meeting.name, last.name, f"--exclude={excluded.number}")
    counts.append(_hold(world, choose, last, excluded))
    world.say(f"ballots with instructions: {counts}")
    for minutes in read_minutes(world, meeting).values():
        stated = re.findall(r"ballots with instructions: ([1-9]\d*)", minutes)
        assert stated == [str(each) for each in counts if each], f"the minutes count {stated}"
    kept = read_requests(here.folder, here.client.get_meeting(meeting.name)).values()
    assert not any(each.instructions for each in kept), "instructions outlive their vote"


def _arrive(world, meeting, people):
    world.officer.check_in(meeting, people, present=True)
    for each in people:
        meeting.arrive(each)


def _hold(world, choose, vote, excluded=None, *, is_amended=False):
    meeting = vote.meeting
    vote.fixed = meeting.entitled(excluded)
    world.officer.open_vote(vote)
    world.club.elections.append(vote)
    world.settle()
    with portal_of(world.installation) as portal:
        for holder in dict.fromkeys(meeting.proxies.values()):
            due = {
                member: (vote.choices[meeting.instructions[member][vote.name]], weight)
                for member, weight in vote.uncast(holder).items()
                if member is not holder and vote.name in meeting.instructions[member]
                if not is_amended
            }
            cast = world.post.voter(holder, meeting).cast_as_instructed(portal, vote)
            assert cast == len(due), f"{holder} has {len(due)} instructions, and follows {cast}"
            vote.ballots |= due
    followed = len(vote.ballots)
    for holder in dict.fromkeys(meeting.proxies.values()):
        choice = choose.about(holder.id).one(vote.id, vote.choices)
        assert all(each() for each in world.post.voter(holder, meeting).fill_in(vote, choice))
        vote.ballots |= {of: (choice, weight) for of, weight in vote.uncast(holder).items()}
    bring_to_result(world, choose.about(vote.id), vote)
    return followed
