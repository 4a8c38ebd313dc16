"""A state machine with the meeting "agm", and its commands. Member 1 is named "m1", and so on."""

import json
from dataclasses import replace
from hashlib import sha256
from itertools import count

from quorate_counting.questions import Question
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_record.meetings import MAX_VOTE_US, MeetingTerms, VoteDraft, card_group, card_name
from quorate_replication.state.commands.meetings import entitled_set, member_weight
from support.clubs.registrar import Registrar, add, enter_signer
from support.state import actions
from support.state.state_commands import NOON, Machine, fresh_id

MOTION = Question("q", "Raise the fee?", ("Yes", "No", "Abstain"), "motion")
YES = 0
NO = 1
ABSTAIN = 2
TERMS = MeetingTerms(b"m" * 16, "General meeting", ("staff",), max_proxies=2)


def motion(excluded=(), *, secret=False, weighted=False, **rules):
    """Return the draft of a vote on `MOTION`. `rules` replace fields of the question."""
    questions = (replace(MOTION, **rules),)
    return VoteDraft("Fee", questions, secret, tuple(excluded), weighted=weighted)


def put_meeting(terms, replaces=None, name="agm"):
    """Return the action that sets a meeting's terms, or drops the meeting if `terms` is None."""
    old_hash = to_base64(replaces.digest) if replaces else ""
    new_hash = to_base64(terms.digest) if terms else ""
    written = terms.written if terms else b""
    return actions.act("meeting", written, name=name, replaces=old_hash, terms=new_hash)


def check_in(number, *, present=True, at_door=False, request_id=None, version=1):
    """Return a check-in or check-out, by the member or, if `at_door`, by an officer."""
    command = pb.CheckIn(request_id=request_id or fresh_id(), meeting="agm", present=present)
    if at_door:
        command.member = number
    else:
        command.bearer.voter_name = f"m{number}"
        command.bearer.key_version = version
    return pb.Command(check_in=command)


def ballot(voter, vote, choice=YES, *, card=0, request_id=None):
    """Return a ballot in the vote named `vote`. `voter` is a name or a member's number."""
    name = voter if isinstance(voter, str) else f"m{voter}"
    command = actions.vote(name, [choice], election=vote, request_id=request_id)
    command.cast_ballot.card = card
    return command


class Hall(Machine):
    """Members 1 to `members` of the meeting "agm", and the guest 999."""

    def __init__(self, members=6, *, weights=None, begun=True, **terms):
        super().__init__()
        self.terms = replace(TERMS, **terms)
        self.registrar = Registrar()
        self._cards = count(1001)
        self.given(enter_signer())
        weights = weights or {}
        names = {number: f"m{number}" for number in range(1, members + 1)}
        added = [add(name, number, weight=weights.get(number, 1)) for number, name in names.items()]
        self.sign(*added, add("m999", 999, "guests"), names=[*names.values(), "m999"])
        self.given(put_meeting(self.terms))
        if begun:
            self.given(self.act("meeting-begin"))

    @property
    def meeting(self):
        return self.state.meetings.get("agm")

    @property
    def now(self):
        """The members who are entitled to vote now."""
        return entitled_set(self.state, self.meeting)

    def sign(self, *changes, names=()):
        """Apply a signed batch of changes to the roll."""
        self.given(self.registrar.batch(*changes, names=names))
        self.registrar.taken()

    def act(self, what, attachment=b"", **fields):
        """Return an action on this meeting."""
        named = {"meeting": to_base64(self.terms.meeting_id), "name": "agm"}
        return actions.act(what, attachment, **named | fields)

    def arrive(self, *numbers):
        self.given(*map(check_in, numbers))

    def leave(self, *numbers):
        self.given(*(check_in(number, present=False) for number in numbers))

    def new_card(self, weight=1, group=None):
        """Put a new proxy card on the roll, and return its number."""
        card = next(self._cards)
        entry = add(card_name(card), card, group or card_group(self.terms.meeting_id), weight)
        self.sign(entry, names=[card_name(card)])
        return card

    def proxy(self, member, holder, card=None):
        """Let `holder` vote for `member`, with a new card by default. Return the outcome."""
        card = card or self.new_card(member_weight(self.state, self.meeting, member) or 1)
        return self.do(self.act("meeting-proxy", member=member, holder=holder, card=card))

    def card_of(self, member):
        return self.meeting.attendance.proxies[member].card

    def put_vote(self, name, draft, replaces=None, position=0):
        return self.act(
            "meeting-vote",
            draft.written if draft else b"",
            vote=name,
            draft=to_base64(draft.digest) if draft else "",
            replaces=to_base64(replaces.digest) if replaces else "",
            position=position,
        )

    def opening(self, name, **changed):
        """Return the action that opens a vote now. `changed` replaces its fields."""
        draft = VoteDraft.read(self.meeting.vote(name).draft)
        ends_us = NOON + MAX_VOTE_US
        entitled = entitled_set(self.state, self.meeting, draft.excluded)
        definition = actions.written(draft.definition(self.meeting.terms, ends_us))
        fields = {
            "definition": "" if draft.secret else to_base64(sha256(definition).digest()),
            "draft": to_base64(draft.digest),
            "ends": ends_us,
            "entitled": to_base64(entitled.digest),
            "revision": entitled.revision,
        }
        return self.act("meeting-open", vote=name, **fields | changed)

    def open(self, name, draft=None):
        self.given(self.put_vote(name, draft or motion()))
        self.given(self.opening(name))

    def close(self, name):
        """Close a vote, and return the result of its question, counted after a restart."""
        self.given(actions.act("close", name=name))
        self.restart()
        return json.loads(actions.result_in(self.state, name))["questions"][0]
