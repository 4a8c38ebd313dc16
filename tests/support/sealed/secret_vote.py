"""A meeting's secret vote in memory, and the records of nodes that cheat in it."""

from dataclasses import replace
from unittest.mock import patch

from quorate_client.sealed.definition import VoteFacts, build_secret_vote
from quorate_counting import Headcount, Question
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_record.audit import officers as certificates
from quorate_record.formats.charter import Charter, sign_as_chair
from quorate_record.formats.signed_messages import Head, Signer
from quorate_record.meetings import MeetingTerms, Proxy, VoteDraft, card_group, card_name
from quorate_replication.state.commands import meetings, sealed
from support.forgery.forging import record
from support.sealed.election import SealedElection
from support.sealed.memory_cluster import CLUSTER
from support.sealed.people import authority, public, seed, signing_key
from support.state.state_commands import HOUR

MEETING_ID = bytes(range(32, 48))
CARD = 99
MOTION = Question.from_json(
    {
        "id": "q",
        "text": "Buy the boat?",
        "method": "motion",
        "majority": {"more_than": "1/2", "of": "present"},
        "quorum": {"at_least": "1/2", "by": "both", "counts": "represented"},
    }
)
VOTES = {"ada": 0, "bob": 1, "flo": 0, "gil": 1, card_name(CARD): 0}


class SecretVote(SealedElection):
    """Of eight members, five are present. Ada represents Hal (weight 3), and Cyd is excluded."""

    settings = ()
    """Further fields of the meeting's terms, as pairs of name and value. Subclasses set them."""

    def __init__(self, *, excluded=(3,), **options) -> None:
        super().__init__()
        self.accepts = []
        self.checked = []
        self.chair = signing_key("chair")
        self.draft = VoteDraft("Boat", (MOTION,), secret=True, excluded=excluded, **options)
        self.charter = Charter(
            ca=certificates.read(certificates.write(authority()[1], [])).authority,
            chair=public(self.chair),
            cluster=CLUSTER,
            meeting_id=MEETING_ID,
            nodes=tuple(
                Signer(f"n{number}", public(key)) for number, key in enumerate(self.nodes, 1)
            ),
            trustees=tuple(
                keys.public(f"t{number}") for number, keys in enumerate(self.trustees, 1)
            ),
        )
        self.terms = MeetingTerms(
            MEETING_ID, "AGM", ("members",), max_proxies=2, charter=self.charter.written
        )
        self.terms = replace(self.terms, **dict(self.settings))
        self.wait(self.now_us)
        self.enroll()
        terms = to_base64(self.terms.digest)
        draft = to_base64(self.draft.digest)
        self.give(self.act("meeting", self.terms.written, name="agm", terms=terms, replaces=""))
        self.on_meeting("meeting-begin")
        place = {"replaces": "", "position": 0}
        self.on_meeting("meeting-vote", self.draft.written, vote="boat", draft=draft, **place)
        self.arrive("ada", "bob", "cyd", "flo", "gil")
        self.give_proxy("hal", "ada", CARD)

    def on_meeting(self, what, attachment=b"", **fields) -> None:
        self.give(self.act(what, attachment, meeting=to_base64(MEETING_ID), name="agm", **fields))

    def arrive(self, *names) -> None:
        for name in names:
            request = {"request_id": seed(name)[:16], "member": self.numbers[name]}
            self.give(pb.Command(check_in=pb.CheckIn(meeting="agm", present=True, **request)))

    def give_proxy(self, member, holder, card) -> None:
        name = card_name(card)
        self.voters[name] = self.voters[member]
        self.numbers[name] = card
        self.versions[name] = 1
        self.give(self.roll_batch(self.add(name, card_group(MEETING_ID)), names=[name]))
        self.taken()
        link = {"member": self.numbers[member], "holder": self.numbers[holder], "card": card}
        self.on_meeting("meeting-proxy", **link)

    def open_vote(self, name):
        """Open a vote, and return the set of entitled members that this fixes."""
        meeting = self.state.meetings.get("agm")
        entitled = meetings.entitled_set(self.state, meeting, self.draft.excluded)
        hashes = {"draft": to_base64(self.draft.digest), "entitled": to_base64(entitled.digest)}
        more = {"definition": "", "ends": self.now_us + HOUR, "revision": entitled.revision}
        self.on_meeting("meeting-open", vote=name, **hashes, **more)
        return entitled

    def define(self, *, count_every_ballot=False) -> None:
        """Open the vote, and let the chair sign the definition."""
        entitled = self.open_vote("boat")
        log = self.signed.log
        plain_definition = self.draft.definition(self.terms, 0)
        facts = VoteFacts(Head(len(log.rows), log.root), self.now_us)
        unsigned = build_secret_vote(
            self.charter,
            "boat",
            plain_definition,
            entitled,
            facts,
            count_every_ballot=count_every_ballot or self.draft.count_every_ballot,
        )
        self.definition = sign_as_chair(unsigned, self.chair)

    def try_to_announce(self):
        command = self.act("announce", self.announcement(), election=to_base64(self.definition.e))
        return self.do(command, at_us=self.now_us)

    def begin(self) -> None:
        self.define()
        self.announce()
        self.attest(pb.Attest.KIND_ANNOUNCED)

    def close(self) -> None:
        self.give(self.about("close-early"))
        super().close()

    def vote(self, votes=VOTES) -> None:
        for name, choice in votes.items():
            assert self.cast(name, [choice]).is_acceptance
        self.close()

    def finish(self) -> bytes:
        """Open and count the ballots, and return the record."""
        for layer in (1, 2, 3):
            self.open(layer)
        self.count()
        return record(self.files(), self)


def honest_record(**options) -> bytes:
    """Return the record of a vote in which Dan is present too, and does not vote."""
    vote = SecretVote(**options)
    vote.arrive("dan")
    vote.begin()
    vote.vote()
    return vote.finish()


def _totals(entitled, **changes):
    return replace(entitled, presence=entitled.presence._replace(**changes))


FALSE_SETS = {
    "not a member": lambda entitled: replace(
        entitled, present=(*entitled.present, CARD), proxies=()
    ),
    "not a voting card": lambda entitled: replace(entitled, proxies=(Proxy(8, 1, 4),)),
    "for member 8 alone": lambda entitled: replace(entitled, proxies=(Proxy(8, 2, CARD),)),
    "other weights": lambda entitled: replace(entitled, weights={**entitled.weights, 1: 3}),
    "totals": lambda entitled: _totals(entitled, members=Headcount(6, 12)),
}
"""False entitled sets that nodes and an officer sign. The key is a part of the audit's finding."""
CHEATS = (*FALSE_SETS, "not in the entitled set", "no officer has opened", "chair's key")


def cheated_record(cheat: str) -> bytes:
    """Return a record up to the board, signed by nodes that do not enforce one of the rules."""
    vote = SecretVote()
    honest = meetings.entitled_set
    votes = {"ada": 0, "bob": 1, "flo": 0}
    if cheat in FALSE_SETS:

        def false_set(*arguments):
            return FALSE_SETS[cheat](honest(*arguments))

        with patch.object(meetings, "entitled_set", false_set):
            vote.begin()
    elif cheat == "chair's key":
        vote.chair = signing_key("somebody else")
        with patch.object(sealed, "trustee_gaps", return_value=[]):
            vote.begin()
    elif cheat == "no officer has opened":
        vote.define()
        meeting = vote.definition.meeting
        other = replace(meeting, entitled=replace(meeting.entitled, revision=0))
        vote.definition = sign_as_chair(replace(vote.definition, meeting=other), vote.chair)
        with patch.object(sealed, "_check_setting", return_value=sealed.Outcome.ACCEPTED):
            vote.announce()
        vote.attest(pb.Attest.KIND_ANNOUNCED)
    else:
        vote.begin()
        votes["dan"] = 0
    with patch.object(meetings, "may_cast", return_value=True):
        vote.vote(votes)
    return record(vote.files(), vote)
