"""A club's year: its officer, its members and their votes, and the steps that verbs share."""

import csv
import json
from datetime import timedelta

from lifecycle.crossing.links import LinkChecker
from lifecycle.crossing.mailbox import Mailbox
from lifecycle.crossing.members import InvitedVoter
from lifecycle.crossing.reader import Reader
from lifecycle.crossing.votes import MEMBERS, READER
from lifecycle.installation import quorate, wait_until
from lifecycle.model import Paper
from quorate_client import ElectionState
from quorate_proto.signing.encoding import from_base64


class Year:
    """What the verbs act on.

    Attributes:
        members: those on the member list now.
        erased: the members who have been erased.
        votes: all votes so far, with run-offs and copies.
        subject: the vote that goes through all verbs.
        broken_links: a line for each link that did not keep its promise.
    """

    def __init__(self, world, officer_class, members=MEMBERS):
        self.world = world
        self.officer = officer_class(world, self.look_at)
        self.mailbox = Mailbox(world.post.server)
        self.reader = Reader(world, self.look_at)
        self._links = LinkChecker(self)
        self.members = list(members)
        self.votes = []
        self.subject = None
        self.erased = []
        self.broken_links = []
        self._client = world.installation.client
        world.club.has_electorates = True
        world.is_shared = False
        self._import_members()

    def _import_members(self):
        file = self.world.scratch / "members.csv"
        with file.open("w", newline="") as table:
            writer = csv.writer(table)
            writer.writerow(["name", "email", "member number", "group", "weight", "Language"])
            writer.writerows([*member.row, member.language] for member in self.members)
        self.officer.import_list(file, self.members, remove=False, replace_codes=False)
        self.look_up_members()

    def look_up_members(self):
        """Note the login ids and numbers by which the officers' forms name the members."""
        for entry in self.world.read_roll():
            self.world.entries[entry["display_name"]] = entry

    def find(self, name):
        """Return the vote or part of this name, the first vote of such a meeting, or None."""
        for vote in self.votes:
            for candidate in (vote, *vote.parts):
                if name in {candidate.name, candidate.occasion.name}:
                    return candidate
        return None

    def vote_of(self, link):
        """Return the vote or part that a link is about, or None."""
        if "e" not in link.query:
            return self.find(link.query.get("name") or link.query.get("election"))
        election_hash = from_base64(link.query["e"])
        for vote in self.votes:
            if vote.is_sealed and vote.stage != "draft":
                for part in vote.parts:
                    if self.hash_of(part) == election_hash:
                        return part
        return None

    def whole_of(self, part):
        [whole] = [vote for vote in self.votes if part in {vote, *vote.parts}]
        return whole

    def hash_of(self, part):
        """Return the hash of a secret ballot's definition."""
        return self.world.definition(part).e

    def in_days(self, days):
        return (self.world.now + timedelta(days=days)).replace(second=0, microsecond=0)

    def look_at(self, page):
        self.broken_links += self._links.faults_of(page)

    def move_on(self, vote, stage):
        for moved in (vote, *vote.parts):
            moved.stage = stage

    def await_state(self, vote, state):
        """Wait for what the nodes do by themselves: signing, closing and counting."""

        def states():
            elections = [self._client.get_election(part.name) for part in vote.parts]
            return {ElectionState(election.state).name for election in elections}

        wait_until(lambda: states() == {state}, lambda: f"{vote} goes from {states()} to {state}")

    def _await_stage(self, vote, stage):
        """Wait for a stage that only secret ballots have."""

        def stages():
            return {self.world.sealed_stage(part) for part in vote.parts}

        wait_until(lambda: stages() == {stage}, lambda: f"{vote} goes from {stages()} to {stage}")

    # From the draft to the ballots

    def draft(self, vote):
        self.votes.append(vote)
        self.officer.draft(vote)

    def open_and_invite(self, vote):
        self.officer.open(vote)
        if not vote.meeting:
            self.await_state(vote, "OPEN")
            self.move_on(vote, "open")
        self.officer.invite(vote)
        self.read_invitations(vote, vote.fixed)
        if vote.left_out:
            self.mailbox.read("left-out", vote.left_out)

    def read_invitations(self, vote, members):
        for member, mail in self.mailbox.read("invitation", members).items():
            link = mail.link_with("code")
            on_page = self.look_at if member is READER else None
            voter = InvitedVoter(self.world, member, vote.occasion, link, on_page)
            vote.voters[member] = voter
            if vote.is_sealed:
                fingerprint = voter.link["m" if vote.meeting else "e"]
                vote.fingerprint = vote.fingerprint or fingerprint
                assert fingerprint == vote.fingerprint, f"{member} has another fingerprint"

    def start_voting(self, vote):
        """Begin the meeting and open its vote, if that is still to do."""
        if vote.stage != "draft":
            return
        self.officer.begin_meeting(vote.meeting)
        for voter in vote.voters.values():
            assert voter.check_in(vote.meeting, present=True)
        self.officer.open_vote(vote)
        self.await_state(vote, "OPEN")
        self.move_on(vote, "open")

    def let_vote(self, vote, members):
        """Let these members cast each ballot that they have left and have an answer for."""
        self.start_voting(vote)
        for member in members:
            for part in vote.parts_of(member):
                if member in part.intentions and part.uncast(member):
                    choice = part.choice_of(member)
                    is_counted = vote.voters[member].can_cast(part, choice)
                    assert is_counted, f"{member} cannot vote in {part}"
                    part.ballots[member] = choice, member.weight

    # From the ballots to the result

    def close(self, vote):
        self.let_vote(vote, vote.fixed)
        if vote.meeting:
            self.officer.close_vote(vote)
        else:
            self.officer.close(vote)
        self.move_on(vote, "closed")

    def count(self, vote):
        self._count_papers(vote)
        if vote.meeting or vote.is_in_advance:
            self.officer.count_in_meeting(vote)
        elif vote.is_sealed:
            self._await_stage(vote, "OPENING")
            if vote.kind == "trustees":
                self.officer.carry_to_trustees(vote)
                self._await_stage(vote, "COUNTED")
                self.officer.publish(vote)
            else:
                self.officer.open_ballots(vote)
        self.await_state(vote, "PUBLISHED")
        self.move_on(vote, "published")

    def _count_papers(self, vote):
        for part in vote.parts:
            papers = []
            for member, weight in part.marks.items():
                choice = part.choice_of(member)
                papers.append(Paper(member, choice, part.counted_weight(weight)))
                part.ballots[member] = choice, weight
            if papers:
                self.officer.count_papers(part, papers, as_totals=False)
        is_waiting = vote.paper_days and not vote.meeting
        if is_waiting and not all(part.marks for part in vote.parts):
            self.officer.finish_without_papers(vote)

    def hold(self, vote):
        """Take a draft to its result, without any mishap."""
        if vote.stage == "draft":  # a meeting's run-off is open already
            self.open_and_invite(vote)
        self.close(vote)
        self.count(vote)

    def make_final(self, vote):
        """End the meeting, or confirm a secret ballot's result, unless that is done."""
        if vote.stage == "final":
            return
        if vote.meeting:
            self.officer.end_meeting(vote.meeting)
        elif vote.is_sealed or vote.is_in_advance:
            self.officer.confirm(vote)
        if vote.is_sealed:
            self._await_stage(vote, "FINAL")
        self.move_on(vote, "final")

    def prepare_runoff(self, vote, name, *, is_tied=False):
        """Return the run-off of a vote's tied part. If none is tied, ask for one all the same."""
        tied = [part for part in vote.parts if len(part.leaders) > 1]
        [first] = tied or vote.parts
        runoff = first.next_round(name, self.in_days(3), self.members, is_tied=is_tied)
        self.officer.hold_runoff(first, runoff)
        return self._add_further_vote(runoff, vote)

    def prepare_new_vote(self, won):
        """Return the new vote on the seat that was won in the last run-off of the first vote."""
        parts = self.votes[0].parts
        [first] = [part for part in parts if part.question == won.question]
        [winner] = won.leaders
        name = f"{first.name}-refill-1"
        if won.is_sealed and not won.meeting:
            name = f"{first.name}: new vote on seat 1"
        new_vote = won.copy(name, self.in_days(3), self.members)
        new_vote.choices = tuple(choice for choice in first.choices if choice != winner)
        self.officer.fill_seat(won, winner, new_vote)
        return self._add_further_vote(new_vote, won)

    def _add_further_vote(self, further, before):
        self.votes.append(further)
        if further.meeting:
            further.voters = before.voters
            self.await_state(further, "OPEN")
            self.move_on(further, "open")
        return further

    # After the result

    def tell_result(self, vote):
        """Mail the result, and return the mails by member."""
        self.officer.mail(vote.occasion, "results")
        return self.mailbox.read("results", vote.readers)

    def audit(self, record, fingerprint):
        """Audit a record in its own folder, and return the report."""
        printed = quorate(record.parent, "audit", record, f"--fingerprint={fingerprint}", "--json")
        return json.loads(printed)
