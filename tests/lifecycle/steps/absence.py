"""Members who cannot come: their requests at the portal, and the instructions that holders cast."""

import re
from datetime import timedelta
from itertools import cycle

from lifecycle.model import Meeting
from lifecycle.officers.command_line import CommandLine
from lifecycle.officers.desk import Desk
from lifecycle.results import read_minutes
from lifecycle.steps.changes import tell_of_changes
from lifecycle.steps.elections import bring_to_result, draft
from lifecycle.steps.mail import catch_up, invite
from lifecycle.steps.sign_in import PORTAL, portal_of
from lifecycle.voters import answer_fields
from quorate_office.letters.wording import Wording
from quorate_office.meetings.proxy_requests import read_requests
from support.pages.parsing import Reader


def call_for_proxies(world, choose):
    """Plan a meeting with three votes, for everybody."""
    groups = tuple(sorted({member.group for member in world.club.members}))
    meeting = Meeting(f"agm{choose.key:0>5}", groups, world.club.has_weights(groups))
    CommandLine(world).plan_meeting(meeting)
    world.club.meeting = meeting
    terms = {"groups": groups, "weighted": meeting.weighted, "ends": world.now + timedelta(days=1)}
    for position in range(3):
        vote = draft(world, choose.about(position), "plain", meeting=meeting, **terms)
        vote.id = f"item{position}of{choose.key}"
        world.officer.add_vote(vote, None)
        vote.name = world.installation.client.get_meeting(meeting.name).votes[-1].name
        meeting.agenda.append(vote)
    if choose.chance("a report", 0.3):
        world.log("the agenda begins with a report")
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
        """Send these fields, and return the words of the answer. `sent` keeps the whole form."""
        self.sent = {"code": self._code, "seen": self._seen, **fields}
        response = self._portal.post(self._path, data=self.sent, headers={"Origin": PORTAL})
        self.page = Reader(response.text)
        forms = self.page.forms
        self._seen = list(forms[0].fields.get("seen", ())) if forms else []
        return " ".join(self.page.text.split())

    def send(self, holder, *choices):
        """Name a holder, or "" for the chair, and give instructions for the first items.

        Each of the `choices` is the index of a choice, an answer under a rule, or "none".
        """
        form = self.page.forms[0]
        fields = {}
        for item, choice in zip(form.fields["item"], choices, strict=False):
            # Under a rule, empty fields are no instruction.
            if choice != "none" or f"{item}q0" in form.offered:
                fields |= answer_fields(f"{item}q0", choice)
        fields["holder"] = holder
        fields["chair"] = [] if holder else "yes"
        return self.post(**form.filled(fields))


def send_apologies(world, choose):
    """Seven members ask. Once the officer has decided, two of them lose their proxy again."""
    meeting = world.club.meeting
    members = choose.shuffled("who", world.club.members)
    holders = members[:3]
    absentees = members[3:10]
    with portal_of(world.installation) as portal:
        for member, holder in zip(absentees, cycle(holders)):
            _request_proxy(world, choose.about(member.id), portal, member, holder)
        withdrawing, recoded, *_ = choose.shuffled("second thoughts", meeting.proxies)
        world.log(f"{withdrawing} withdraws, and the code of {recoded} is replaced")
        assert "withdrawn" in Absentee(world, portal, withdrawing).post(withdraw="yes")
    CommandLine(world).replace_code(meeting, recoded)
    world.club.replace_code(meeting, recoded)
    del meeting.proxies[withdrawing]
    del meeting.proxies[recoded]
    # This page ends the lapsed proxy at once, ahead of the desk's periodic job.
    world.installation.browser.get(f"/meeting/requests?name={meeting.name}")
    catch_up(world, choose)


def _instructions_for(vote):
    return vote.answers if vote.rule else range(len(vote.choices))


def _request_proxy(world, choose, portal, member, holder):
    """A member names a holder and gives instructions. The officer tries to accept that."""
    meeting = world.club.meeting
    choices = {
        vote.name: choose.pick(vote.id, [*_instructions_for(vote), "none"])
        for vote in meeting.agenda
    }
    world.log(f"{member} names {holder}: {list(choices.values())}")
    answer = Absentee(world, portal, member).send(holder.name, *choices.values())
    assert "We have your" in answer
    allowed = meeting.allows_proxy(member, holder)
    if world.attempt(Desk(world).accept_request, meeting, member, holder, allowed=allowed):
        meeting.proxies[member] = holder
        meeting.instructions[member] = {
            vote_name: choice for vote_name, choice in choices.items() if choice != "none"
        }


def follow_instructions(world, choose):
    """Hold the three votes. Each is reworded after the forms have come in.

    The first is only corrected. The second is amended in the hall. The third gets a new meaning
    ahead of the meeting, and one member instructs again. Before it, an absentee arrives, and a
    holder is excluded. The minutes must count the instructions, and note the correction.
    """
    meeting = world.club.meeting
    installation = world.installation
    counts = []
    first, amended, last = meeting.agenda
    uncorrected = first.id
    _reword(world, first, same_meaning=True)
    lapsing = [member for member in meeting.proxies if last.name in meeting.instructions[member]]
    _reword(world, last, same_meaning=False)
    texts = tell_of_changes(world, meeting, first.id, last.id)
    for member in meeting.proxies:
        request = Wording(member.language or "en").plain("lapsed.heading")
        assert (request in texts[member]) == (member in lapsing), f"{member} reads {texts[member]}"
    _instruct_again(world, choose, last)
    installation.run("meeting", "begin", meeting.name, "--yes")
    _arrive(
        world, meeting, [member for member in world.club.members if member not in meeting.proxies]
    )
    counts.append(_hold(world, choose, first))
    amended.id += "b"
    installation.run("meeting", "reword", meeting.name, amended.name, amended.id, "--new-meaning")
    counts.append(_hold(world, choose, amended, is_amended=True))
    _arrive(world, meeting, [choose.pick("comes", meeting.proxies)])
    excluded = choose.pick("excluded", meeting.proxies.values())
    installation.run("meeting", "reword", meeting.name, last.name, f"--exclude={excluded.number}")
    counts.append(_hold(world, choose, last, excluded))
    world.log(f"ballots with instructions: {counts}")
    for minutes in read_minutes(world, meeting).values():
        corrected = re.findall(r"without a change of meaning\. It read ?: (\w+)", minutes)
        assert corrected == [uncorrected], f"the minutes note corrections of {corrected}"
        stated = re.findall(r"came with instructions: (\d+)", minutes)
        assert stated == [str(count) for count in counts if count], f"the minutes count {stated}"
    requests = read_requests(
        installation.folder, installation.client.get_meeting(meeting.name)
    ).values()
    assert not any(request.instructions for request in requests), "instructions outlive their vote"


def _reword(world, vote, *, same_meaning):
    """Reword a vote. The desk asks about its meaning only if it has instructions."""
    instructions = vote.meeting.instructions
    is_instructed = any(vote.name in instructions[member] for member in vote.meeting.proxies)
    officer = world.officer if is_instructed else CommandLine(world)
    world.log(f"{vote.id} gets {'the same' if same_meaning else 'a new'} meaning in other words")
    vote.id += "r"
    officer.reword_vote(vote, same_meaning=same_meaning)
    if not same_meaning:
        for choices in instructions.values():
            choices.pop(vote.name, None)


def _instruct_again(world, choose, vote):
    """One represented member answers the new wording. Their other instructions stay."""
    meeting = vote.meeting
    member = choose.pick("instructs again", meeting.proxies)
    choice = choose.pick("anew", _instructions_for(vote))
    with portal_of(world.installation) as portal:
        absentee = Absentee(world, portal, member)
        form = absentee.page.forms[0]
        item = form.fields["item"][meeting.agenda.index(vote)]
        assert "is accepted" in absentee.post(**form.filled(answer_fields(f"{item}q0", choice)))
    meeting.instructions[member][vote.name] = choice


def _arrive(world, meeting, people):
    world.officer.check_in(meeting, people, present=True)
    for person in people:
        meeting.arrive(person)


def _hold(world, choose, vote, excluded=None, *, is_amended=False):
    """Hold a vote. Return the number of ballots that were cast as instructed."""
    meeting = vote.meeting
    vote.fixed = meeting.entitled(excluded)
    world.officer.open_vote(vote)
    world.club.elections.append(vote)
    world.settle()
    holders = list(dict.fromkeys(meeting.proxies.values()))  # each once, in a fixed order
    with portal_of(world.installation) as portal:
        for holder in holders:
            instructed = {} if is_amended else _instructed_ballots(vote, holder)
            cast = world.post.voter(holder, meeting).cast_as_instructed(portal, vote)
            assert cast == len(instructed), (
                f"{holder} has {len(instructed)} instructions, and follows {cast}"
            )
            vote.ballots |= instructed
    followed = len(vote.ballots)
    for holder in holders:
        choice = choose.about(holder.id).pick(vote.id, vote.answers)
        ballots = world.post.voter(holder, meeting).fill_in(vote, choice)
        assert all(cast_ballot() for cast_ballot in ballots)
        for member, weight in vote.uncast(holder).items():
            vote.ballots[member] = choice, weight
    bring_to_result(world, choose.about(vote.id), vote)
    return followed


def _instructed_ballots(vote, holder):
    """Return the choice and the weight of each ballot for which a holder has an instruction."""
    ballots = {}
    for member, weight in vote.uncast(holder).items():
        if member is holder:
            continue
        instructions = vote.meeting.instructions[member]
        if vote.name in instructions:
            choice = instructions[vote.name]
            ballots[member] = choice if vote.rule else vote.choices[choice], weight
    return ballots
