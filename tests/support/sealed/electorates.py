"""Validly signed records of elections with an electorate, for tests of the auditors.

`HONEST` lists records that keep the rules, and `WRONG` records that each break one. They are built
with `forge`: see `insiders` for steps and deviations.
"""

from dataclasses import replace
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ec import ECDSA
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from quorate_counting import Headcount
from quorate_counting.rules import Presence
from quorate_office.roll.electorates.secret import derive_code
from quorate_proto.signing.codes import derive_seeds
from quorate_proto.signing.electorate import MEMBER, OWN_KEYS, electorate_message, hash_read_token
from quorate_proto.signing.encoding import digest, to_base64
from quorate_proto.signing.roll import (
    EMPTY_HASH,
    Act,
    Add,
    Change,
    NewKeys,
    Reissue,
    Remove,
    batch_row,
    hash_name,
    keys_row,
    signer_of,
)
from quorate_record.audit import officers as certificates
from quorate_record.formats import archive
from quorate_record.formats.charter import Charter, sign_as_chair
from quorate_record.formats.definition import WeightClass, weight_classes
from quorate_record.formats.meeting_vote import MeetingVote
from quorate_record.formats.signed_messages import Head
from quorate_record.meetings import EntitledSet, MeetingTerms, Proxy, card_group, card_name
from support.forgery.forging import act, lines
from support.sealed.insiders import (
    ANNULS,
    STEPS,
    Deviation,
    Forgery,
    Insiders,
    counts,
    forge,
    misses_ballot,
    sets,
    signs,
    unsigned,
)
from support.sealed.memory_cluster import CLUSTER, ELECTION_ID, ENDS
from support.sealed.people import authority, officer, public, seed, signing_key
from support.sealed.secret_vote import MEETING_ID, MOTION

SECRET = seed("electorate")
READ_TOKEN = HKDF(SHA256(), 32, b"", b"quorate/election-read-token/1\0").derive(SECRET)
NOTICE = "Candidate Cyn is spelt Cynthia Müller."
CARDS = {"hal": 98, "ivy": 99}


def salt_of(name: str) -> bytes:
    return seed("salt", name)[:16]


class WithElectorate(Insiders):
    """Insiders with an electorate, numbered from 1 for Ada to 9 for Ivy.

    Gil has his own keys, and Ada does not vote. The step "draft" plans the first `batches`, and
    "definition" signs them.
    """

    steps = ("draft", "definition", *STEPS)
    electorate_id = ELECTION_ID

    def prepare(self) -> None:
        self.log: list[bytes] = []
        self.entries: list[bytes] = []
        self.written = {}

    def files(self) -> dict[str, bytes]:
        return super().files() | {archive.ELECTORATE: lines(self.entries)}

    def _key(self, name: str, kind: str) -> Ed25519PrivateKey:
        code = derive_code(SECRET, salt_of(name), self.versions[name])
        seeds = derive_seeds(code, CLUSTER, name)
        return Ed25519PrivateKey.from_private_bytes(getattr(seeds, kind))

    def ballot_key(self, name: str) -> Ed25519PrivateKey:
        return self._key(name, "ballot")

    def login_key(self, name: str) -> Ed25519PrivateKey:
        return self._key(name, "login")

    def add(self, name: str, group: str = "") -> Add:
        hidden = hash_name(name, self.numbers[name], salt_of(name))
        kind = group or (OWN_KEYS if name == "gil" else MEMBER)
        return super().add(name, kind)._replace(name=hidden)

    def newcomer(self, name: str, number: int, weight: int = 1, kind: str = "") -> Add:
        self.voters[name] = weight
        self.numbers[name] = number
        self.versions[name] = 1
        return self.add(name, kind)

    def rekey(self, name: str) -> Reissue:
        self.versions[name] += 1
        keys = public(self.login_key(name)), public(self.ballot_key(name))
        return Reissue(self.numbers[name], self.versions[name], *keys)

    def append(self, *changes: Act) -> None:
        """Sign a batch of changes, and append it to the electorate's log."""
        key, certificate = officer()
        acts = [change.write() for change in changes]
        seq = len(self.entries) + 1
        before = self.before if self.entries else EMPTY_HASH
        message = electorate_message(CLUSTER, self.electorate_id, seq, before, acts)
        signature = key.sign(message, ECDSA(SHA256(), deterministic_signing=True))
        self.entries.append(batch_row(acts, signer_of(certificate), seq, signature))
        self.before = digest(message)

    def settings(self) -> dict[str, Any]:
        return {
            "audience": hash_read_token(READ_TOKEN),
            "classes": weight_classes(self.voters.values()),
            "codes": "election",
            "latecomers": 2,
        }

    def _draft(self) -> None:
        adds: list[Act] = list(map(self.add, self.voters))
        self.batches = [adds[:5], adds[5:]]
        self.more_rows: list[bytes] = []

    def _definition(self) -> None:
        for batch in self.batches:
            self.append(*batch)
        self.entries += self.more_rows
        self.roll = Head.of(self.entries)
        self.changes = {"late_roll": False, "reissues": 0} | self.settings() | self.changes
        self.define()
        self.written[archive.DEFINITION] = self.definition.written
        self.written[archive.CERTIFICATES] = certificates.write(authority()[1], [officer()[1]])


class InMeeting(WithElectorate):
    """Ada holds the proxies of Hal and Ivy, and the terms allow two. Eve has left the club.

    The step "draft" also plans the `terms`, each of which replaces the one before.
    """

    electorate_id = MEETING_ID

    def _draft(self) -> None:
        super()._draft()
        self.batches.append([Remove(5), Change(6, MEMBER, 3), self.rekey("dan")])
        group = card_group(MEETING_ID)
        cards = [
            self.newcomer(card_name(card), card, self.voters[name], group)
            for name, card in CARDS.items()
        ]
        self.batches.append(cards)
        self.terms: list[dict[str, Any]] = [{"max_proxies": 1}, {"max_proxies": 2}]
        self.before_opening: list[tuple[str, dict[str, Any]]] = []

    def settings(self) -> dict[str, Any]:
        proxies = tuple(Proxy(self.numbers[name], 1, card) for name, card in CARDS.items())
        totals = [(8, 14), (6, 10), (2, 4), (0, 0), (8, 14)]
        presence = Presence(*(Headcount(*total) for total in totals))
        weights = {6: 3, 7: 3, 8: 3}
        entitled = EntitledSet(MEETING_ID, 8, (1, 2, 3, 4, 6, 7), proxies, (), presence, weights)
        return super().settings() | {
            "classes": (WeightClass(1, 5), WeightClass(3, 3)),
            "latecomers": 0,
            "meeting": MeetingVote(public(signing_key("chair")), entitled),
            "min_cast": 3,
            "questions": (MOTION,),
            "title": "boat",
        }

    def _definition(self) -> None:
        del self.changes["questions"]
        super()._definition()
        self.definition = sign_as_chair(self.definition, signing_key("chair"))
        self.written[archive.DEFINITION] = self.definition.written
        base_terms = MeetingTerms(
            MEETING_ID,
            "AGM",
            ("members",),
            charter=Charter.of(self.definition).written,
            codes="election",
            audience="members",
        )
        replaces = ""
        for changes in self.terms:
            terms = replace(base_terms, **changes)
            terms_hash = to_base64(terms.digest)
            self.log.append(act(self, "meeting", name="agm", replaces=replaces, terms=terms_hash))
            self.written[archive.TERMS] = terms.written
            replaces = terms_hash
        for proxy in self.definition.meeting.entitled.proxies:
            self.on_meeting("meeting-proxy", **proxy._asdict())
        for what, fields in self.before_opening:
            self.on_meeting(what, **fields)
        self.open_vote("boat")

    def on_meeting(self, what: str, **fields: object) -> None:
        named = {"meeting": to_base64(MEETING_ID), "name": "agm"}
        self.log.append(act(self, what, **named | fields))

    def open_vote(self, vote: str) -> None:
        entitled = self.definition.meeting.entitled
        hashes = {"draft": to_base64(seed("draft")), "entitled": to_base64(entitled.digest)}
        more = {"definition": "", "ends": ENDS, "revision": entitled.revision}
        self.on_meeting("meeting-open", vote=vote, **hashes, **more)

    def ballot_of(self, name: str, *answers: object) -> Any:
        """Return a ballot. By default, Bob and Flo vote no, and the others yes."""
        choice = 1 if name in ("bob", "flo") else 0
        return super().ballot_of(name, *(answers or [[choice]]))

    def _setup(self) -> None:
        self.accepts = []
        self.checked = []
        entitled = self.definition.meeting.entitled.voters
        voters = [name for name, number in self.numbers.items() if number in entitled]
        self.board_rows = list(map(self.ballot_of, voters[1:]))


def admits(*weights: int, kind: str = "") -> Deviation:
    """Add latecomers, in descending order of their numbers. The first one votes."""

    def deviate(election: WithElectorate) -> None:
        for index, weight in enumerate(weights):
            election.append(election.newcomer(f"late{index}", 50 - index, weight, kind))
        if not election.definition.meeting:
            election.board_rows.append(election.ballot_of("late0"))

    return deviate


def rekeys(name: str, *, votes: bool = True) -> Deviation:
    """Replace an entry's keys. With `votes`, the board has a ballot under the new key."""

    def deviate(election: WithElectorate) -> None:
        election.append(election.rekey(name))
        if votes:
            others = [row for row in election.board_rows if row.number != election.numbers[name]]
            election.board_rows = [*others, election.ballot_of(name)]

    return deviate


def each_of(*deviations: Deviation) -> Deviation:
    """Combine deviations into one that applies them in order."""

    def deviate_all(election: Insiders) -> None:
        for deviate in deviations:
            deviate(election)

    return deviate_all


def appends(*changes: Act) -> Deviation:
    """Append a signed batch to the electorate now."""
    return lambda election: election.append(*changes)


def plans(change: Any) -> Deviation:
    """Add a batch before the definition's head. `change` may be a function of the election."""
    return lambda election: election.batches.append(
        [change(election) if callable(change) else change]
    )


def logs(what: str, **fields: object) -> Deviation:
    """Log an officer's action, without naming the election in it."""
    return lambda election: election.log.append(act(election, what, **fields))


def has_file(name: str, content: bytes = b"") -> Deviation:
    return lambda election: election.written.update({name: content})


def changes_terms(**changes: object) -> Deviation:
    return lambda election: election.terms[-1].update(changes)


def replaces_own_keys(election: WithElectorate) -> None:
    """Add a row in which Ada replaces her own keys, which only the roll allows."""
    old = election.ballot_key("ada")
    reissue = election.rekey("ada")
    keys = NewKeys(*reissue)
    signers = old, election.login_key("ada"), election.ballot_key("ada")
    election.more_rows.append(
        keys_row(keys, [signer.sign(keys.message(CLUSTER)) for signer in signers])
    )


def misses_ballot_of_former_key(election: WithElectorate) -> None:
    election.versions["ada"] -= 1
    misses_ballot(election)


def notices(count: int, text: str = NOTICE) -> Deviation:
    return each_of(*[signs("notice", text=text)] * count)


def freezes_roll(election: WithElectorate) -> None:
    roll = {"count": election.roll.count, "root": to_base64(election.roll.root)}
    logs("freeze", id=to_base64(ELECTION_ID), roll=roll)(election)


CORRECTS = each_of(admits(1, 3), rekeys("bob"), notices(1), signs("disputed", number=6))
OWN = {"by": WithElectorate}
MEETING = {"by": InMeeting}
ZERO = to_base64(bytes(32))
FOREIGN = logs("draft", definition=ZERO, name="Expel X", replaces="")
HONEST: dict[str, tuple[dict[str | int, Deviation], dict[str, Any]]] = {
    "corrections": ({"announcement": CORRECTS}, OWN),
    "many rekeys": ({"announcement": each_of(*[rekeys("bob")] * 6)}, OWN),
    "the most notices": ({"announcement": notices(20, "ä" * 250)}, OWN),
    "a dispute after the count": ({"publish": signs("disputed", number=2)}, OWN),
    "a dispute before the board": (
        {"announcement": signs("disputed", number=50)},
        OWN | {"until": "announcement"},
    ),
    "a receipt of a former key": (
        {"announcement": rekeys("ada", votes=False), "board": misses_ballot_of_former_key},
        OWN | {"until": "board"},
    ),
    "a meeting": ({}, MEETING),
    "corrections in a meeting": (
        {"announcement": each_of(admits(7), rekeys("bob"), rekeys(card_name(98)), notices(1))},
        MEETING,
    ),
    "a member returns to a meeting": (
        {"draft": each_of(plans(Remove(6)), plans(Change(6, MEMBER, 3)))},
        MEETING,
    ),
    "a revocation after the opening": (
        {"definition": lambda election: election.on_meeting("meeting-revoke", card=98, member=8)},
        MEETING,
    ),
}
"""The arguments of `forge` for records that keep the rules."""
WRONG = {
    "batches of another electorate": Forgery(
        "not signed by a registrar", "roll-wrong", {"draft": sets(electorate_id=bytes(16))}, OWN
    ),
    "a batch skips the one before": Forgery(
        "not signed by a registrar",
        "roll-wrong",
        {"announcement": each_of(sets(before=EMPTY_HASH), admits(1))},
        OWN,
    ),
    "numbers descend": Forgery(
        "ascending order", "roll-wrong", {"draft": lambda election: election.batches.reverse()}, OWN
    ),
    "a group as the kind": Forgery(
        "unknown kind", "roll-wrong", {"announcement": admits(1, kind="members")}, OWN
    ),
    "a card outside a meeting": Forgery(
        "unknown kind", "roll-wrong", {"announcement": admits(1, kind=card_group(ELECTION_ID))}, OWN
    ),
    "a rekey before the announcement": Forgery(
        "not just added",
        "roll-wrong",
        {"draft": plans(lambda election: election.rekey("bob"))},
        OWN,
    ),
    "a voter's own row": Forgery("not a batch", "roll-wrong", {"draft": replaces_own_keys}, OWN),
    "classes of others": Forgery(
        "do not match", "file-other", {}, OWN | {"classes": (WeightClass(1, 7), WeightClass(3, 3))}
    ),
    "three latecomers": Forgery(
        "more than 2", "roll-wrong", {"announcement": admits(1, 1, 1)}, OWN
    ),
    "a latecomer's new weight": Forgery(
        "nobody else has", "roll-wrong", {"announcement": admits(1, 2)}, OWN
    ),
    "a second entry for a number": Forgery(
        "assigned twice",
        "roll-wrong",
        {"announcement": lambda election: election.append(election.newcomer("joe", 1))},
        OWN,
    ),
    "a latecomer before the board": Forgery(
        "no board yet", "file-other", {"announcement": admits(1)}, OWN | {"until": "announcement"}
    ),
    "latecomers are not in the base": Forgery(
        "electorate",
        "outcome-wrong",
        {"announcement": admits(1), "count": counts(lambda _: {"electorate": Headcount(9, 15)})},
        OWN,
    ),
    "an entry is struck": Forgery(
        "after the announcement", "roll-wrong", {"announcement": appends(Remove(1))}, OWN
    ),
    "an entry's weight changes": Forgery(
        "after the announcement", "roll-wrong", {"announcement": appends(Change(1, MEMBER, 3))}, OWN
    ),
    "own keys are replaced": Forgery(
        "own keys", "roll-wrong", {"announcement": rekeys("gil")}, OWN
    ),
    "a key version is skipped": Forgery(
        "must have version",
        "roll-wrong",
        {"announcement": each_of(lambda election: election.rekey("bob"), rekeys("bob"))},
        OWN,
    ),
    "a ballot under a former key": Forgery(
        "not the current key", "ballot-invalid", {"announcement": rekeys("bob", votes=False)}, OWN
    ),
    "a lost ballot of a former key": Forgery(
        "missing from the board",
        "ballots-lost",
        {"announcement": rekeys("ada", votes=False), "board": misses_ballot_of_former_key},
        OWN,
    ),
    "a receipt of nobody's key": Forgery(
        "no voter's",
        "action-wrong",
        {"board": each_of(lambda election: election.rekey("ada"), misses_ballot)},
        OWN | {"until": "board"},
    ),
    "a dispute without a ballot": Forgery(
        "has no ballot", "action-wrong", {"announcement": signs("disputed", number=1)}, OWN
    ),
    "a second dispute": Forgery(
        "second dispute", "action-wrong", {1: each_of(*[signs("disputed", number=2)] * 2)}, OWN
    ),
    "a dispute after the annulment": Forgery(
        "or annulled",
        "action-wrong",
        {"board": each_of(ANNULS, signs("disputed", number=2))},
        OWN | {"until": "board"},
    ),
    "nodes dispute a ballot": Forgery(
        "must be signed", "action-wrong", {1: unsigned("disputed", number=2)}, OWN
    ),
    "21 notices": Forgery("more than 20", "action-wrong", {"announcement": notices(21)}, OWN),
    "a long notice": Forgery("text", "action-wrong", {"announcement": notices(1, "ä" * 251)}, OWN),
    "a late notice": Forgery("has ended", "action-wrong", {"board": notices(1)}, OWN),
    "an early notice": Forgery(
        "before the announcement", "action-wrong", {"setup": notices(1)}, OWN
    ),
    "a foreign row first": Forgery("does not belong", "action-wrong", {"setup": FOREIGN}, OWN),
    "a foreign row later": Forgery("does not belong", "action-wrong", {2: FOREIGN}, OWN),
    "a freeze": Forgery("freezes the roll", "action-wrong", {"announcement": freezes_roll}, OWN),
    "an empty log": Forgery("lacks the announcement", "file-other", {}, OWN | {"until": "setup"}),
    "a roll too": Forgery("does not belong", "file-stray", {"final": has_file(archive.ROLL)}, OWN),
    "an electorate too": Forgery(
        "does not belong", "file-stray", {"final": has_file(archive.ELECTORATE)}
    ),
    "terms without a meeting": Forgery(
        "does not belong", "file-stray", {"final": has_file(archive.TERMS, b"{}")}, OWN
    ),
    "too many proxies": Forgery(
        "holds 2 proxies",
        "entitled-wrong",
        {"draft": lambda election: election.terms.reverse()},
        MEETING,
    ),
    "no proxies allowed": Forgery(
        "allow 0", "entitled-wrong", {"draft": changes_terms(max_proxies=0)}, MEETING
    ),
    **{
        f"terms with other {name}": Forgery(
            f"field {name}", "entitled-wrong", {"draft": changes_terms(**change)}, MEETING
        )
        for name, change in {
            "audience": {"audience": "public"},
            "charter": {"charter": b"{}"},
            "codes": {"codes": ""},
            "groups": {"groups": ("board",)},
            "id": {"meeting_id": bytes(16)},
            "officers_see_voters": {"officers_see_voters": True},
        }.items()
    },
    "terms that nobody signed": Forgery(
        "signed last", "entitled-wrong", {"final": has_file(archive.TERMS, b"{}")}, MEETING
    ),
    "a gap in the terms": Forgery(
        "signed last", "entitled-wrong", {"setup": lambda election: election.log.pop(0)}, MEETING
    ),
    "no terms": Forgery(
        "is missing",
        "file-missing",
        {"final": lambda election: election.written.pop(archive.TERMS)},
        MEETING,
    ),
    "a revoked proxy": Forgery(
        "was revoked",
        "entitled-wrong",
        {"draft": sets(before_opening=[("meeting-revoke", {"card": 98, "member": 8})])},
        MEETING,
    ),
    "another vote's opening": Forgery(
        "does not belong",
        "action-wrong",
        {"setup": lambda election: election.open_vote("fee")},
        MEETING,
    ),
    "another meeting's proxy": Forgery(
        "does not belong",
        "action-wrong",
        {
            "setup": lambda election: election.on_meeting(
                "meeting-proxy", meeting=to_base64(bytes(16))
            )
        },
        MEETING,
    ),
    "a meeting's row after the announcement": Forgery(
        "does not belong",
        "action-wrong",
        {1: lambda election: election.on_meeting("meeting-revoke", card=98, member=8)},
        MEETING,
    ),
    "own keys become a code's": Forgery(
        "changes its kind", "roll-wrong", {"draft": plans(Change(7, MEMBER, 3))}, MEETING
    ),
    "a card returns": Forgery(
        "not on the roll",
        "roll-wrong",
        {"draft": each_of(plans(Remove(99)), plans(Change(99, card_group(MEETING_ID), 1)))},
        MEETING,
    ),
    "a struck member gets new keys": Forgery(
        "not on the roll",
        "roll-wrong",
        {"draft": plans(lambda election: election.rekey("eve"))},
        MEETING,
    ),
    "a member returns during the vote": Forgery(
        "after the announcement",
        "roll-wrong",
        {"announcement": appends(Change(5, MEMBER, 1))},
        MEETING,
    ),
    "another meeting's card": Forgery(
        "unknown kind",
        "roll-wrong",
        {"draft": plans(lambda election: election.newcomer("joe", 70, 1, card_group(bytes(16))))},
        MEETING,
    ),
    "a member is left out of the totals": Forgery(
        "totals",
        "entitled-wrong",
        {"draft": plans(lambda election: election.newcomer("joe", 70))},
        MEETING,
    ),
    "a member is struck during the vote": Forgery(
        "after the announcement", "roll-wrong", {"announcement": appends(Remove(1))}, MEETING
    ),
    "a new member votes": Forgery(
        "not in the entitled set",
        "ballot-invalid",
        {
            "announcement": each_of(
                admits(1), lambda election: election.board_rows.append(election.ballot_of("late0"))
            )
        },
        MEETING | {"until": "board"},
    ),
}


def honest_record(name: str) -> bytes:
    after, options = HONEST[name]
    return forge(after, **options)
