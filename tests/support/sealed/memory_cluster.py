"""A state machine with officers, voters, nodes and trustees who all have real keys."""

from collections.abc import Mapping, Sequence
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ec import ECDSA
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from quorate_counting import Question
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.actions import action_message
from quorate_proto.signing.electorate import MEMBER, electorate_message
from quorate_proto.signing.encoding import digest, from_json, to_base64, to_json
from quorate_proto.signing.roll import Act, Add, batch_message, hash_name, signer_of
from quorate_record.audit import officers as certificates
from quorate_record.crypto import trustee_keys
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats import signed_messages
from quorate_record.formats.ballots import head_json
from quorate_record.formats.definition import Definition, WeightClass
from quorate_record.formats.setup import Accept, encode_accepts
from quorate_record.formats.signed_messages import Head, Signed, Signer, signatures_json
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.roll.signed import SignedRoll
from support.clubs.registrar import SALT
from support.sealed.people import authority, officer, public, seed, signing_key
from support.state.state_commands import HOUR, NOON, Machine

CLUSTER = bytes(range(16))
ELECTION_ID = bytes(range(16, 32))
CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben", "Cyn"), "plurality")
VOTERS = {"ada": 1, "bob": 1, "cyd": 1, "dan": 1, "eve": 1, "flo": 3, "gil": 3, "hal": 3}
OPENS = NOON + HOUR
ENDS = NOON + 2 * HOUR


class Town(Machine):
    """A cluster with a signed roll, and one election up to its announcement.

    Args:
        voters: The voters' weights by name. They are numbered from 1 in this order.
        trustees: The number of trustees.
        nodes: The number of nodes.
        changes: Fields that replace those of the default definition.
    """

    electorate_id = b""
    """If it is set, the voters are the entries of this electorate."""

    def __init__(
        self,
        voters: Mapping[str, int] = VOTERS,
        *,
        trustees: int = 3,
        nodes: int = 3,
        **changes: Any,
    ) -> None:
        super().__init__()
        self.voters = dict(voters)
        self.numbers = {name: number for number, name in enumerate(voters, 1)}
        self.versions = dict.fromkeys(voters, 1)
        self.trustees = [
            derive_keys(seed("trustee", number), ELECTION_ID) for number in range(1, trustees + 1)
        ]
        self.nodes = [signing_key("node", number) for number in range(1, nodes + 1)]
        self.changes = changes
        self.now_us = NOON
        # The position of the roll's next batch: its number, and the hash of the one before.
        self.seq = 1
        self.before = digest(b"")
        self._next = (self.seq, self.before)
        self._acts = 0
        self.give(self.enter_signer())

    # ------------------------------------------------------------------ the log

    def give(self, *commands: pb.Command) -> None:
        """Apply commands at the current time. Each must be accepted."""
        for command in commands:
            outcome = self.do(command, at_us=self.now_us)
            assert outcome.is_acceptance, outcome.name

    def wait(self, until_us: int) -> None:
        """Let time pass on every node."""
        self.now_us = until_us
        self.read(until_us)

    def enter_signer(self, name: str = "olga", role: str = "registrar") -> pb.Command:
        key, certificate = officer(name, role)
        point = key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
        signer = pb.EnterSigner(certificate=certificate, key=point, roles=[role])
        return pb.Command(enter_signer=signer)

    def act(self, what: str, attachment: bytes = b"", **fields: object) -> pb.Command:
        """Return an action that the officer has signed, under a new id."""
        self._acts += 1
        return self.act_under(seed("act", self._acts)[:16], what, fields, attachment)

    def act_under(
        self, action_id: bytes, what: str, said: Mapping[str, object], attachment: bytes = b""
    ) -> pb.Command:
        """Return a signed action with a given id. `said` has the fields of its object."""
        key, certificate = officer()
        written = to_json(said)
        officer_name = (
            "Zoë" if what in ("announce", "lost", "outcome") else ""
        )  # as at a hosted desk
        message = action_message(CLUSTER, action_id, what, written, officer_name)
        signature = key.sign(message, ECDSA(SHA256(), deterministic_signing=True))
        action = pb.Act(
            id=action_id,
            what=what,
            object=written,
            signature=signature,
            attachment=attachment,
            by=signer_of(certificate),
            officer=officer_name,
        )
        return pb.Command(act=action)

    def about(self, what: str, **fields: object) -> pb.Command:
        """Return a signed action that names the election."""
        fields["election"] = to_base64(self.definition.e)
        return self.act(what, b"", **fields)

    # ------------------------------------------------------------------ the roll

    @property
    def signed(self) -> SignedRoll:
        return self.state.roll_of(self.electorate_id)

    def ballot_key(self, name: str) -> Ed25519PrivateKey:
        return signing_key("ballot", name, self.versions[name])

    def login_key(self, name: str) -> Ed25519PrivateKey:
        return signing_key("login", name, self.versions[name])

    def roll_batch(self, *acts: Act, names: Sequence[str] = ()) -> pb.Command:
        """Return the registrar's next batch. Call `taken` once it is accepted."""
        key, certificate = officer()
        written = [act.write() for act in acts]
        if self.electorate_id:
            message = electorate_message(
                CLUSTER, self.electorate_id, self.seq, self.before, written
            )
        else:
            message = batch_message(CLUSTER, self.seq, self.before, written)
        batch = pb.PutRollBatch(
            cluster=CLUSTER,
            seq=self.seq,
            acts=written,
            names=names,
            electorate=self.electorate_id,
            by=signer_of(certificate),
            signature=key.sign(message, ECDSA(SHA256(), deterministic_signing=True)),
        )
        self._next = (self.seq + 1, digest(message))
        return pb.Command(put_roll_batch=batch)

    def taken(self) -> None:
        """Advance past the batch that `roll_batch` returned last."""
        self.seq, self.before = self._next

    def add(self, name: str, group: str = "") -> Add:
        group = group or (MEMBER if self.electorate_id else "members")
        number = self.numbers[name]
        login = public(self.login_key(name))
        hidden = hash_name(name, number, SALT)
        ballot = public(self.ballot_key(name))
        return Add(number, group, self.voters[name], login, ballot, hidden)

    def enroll(self) -> None:
        self.give(self.roll_batch(*map(self.add, self.voters), names=list(self.voters)))
        self.taken()

    # ------------------------------------------------------------------ before anybody votes

    def freeze(self) -> None:
        log = self.state.signed.log
        self.roll = Head(len(log.rows), log.root)
        roll = head_json(self.roll)
        self.give(self.act("freeze", id=to_base64(ELECTION_ID), roll=roll))

    def define(self) -> None:
        voters_by_weight = self.signed.roll.groups.weights(["members", MEMBER])
        if self.changes.get("by_heads"):
            voters_by_weight = {1: sum(voters_by_weight.values())}
        defaults: dict[str, Any] = {
            "auditors": (Signer("aude", public(signing_key("auditor", 1))),),
            "ca": certificates.read(certificates.write(authority()[1], [])).authority,
            "classes": tuple(
                WeightClass(weight, voters_by_weight[weight]) for weight in sorted(voters_by_weight)
            ),
            "cluster": CLUSTER,
            "complaints_s": 60,
            "election_id": ELECTION_ID,
            "ends_us": ENDS,
            "groups": ("members",),
            "late_roll": True,
            "min_cast": 2,
            "min_class": 1,
            "nodes": tuple(
                Signer(f"n{number}", public(key)) for number, key in enumerate(self.nodes, 1)
            ),
            "opening_days": 7,
            "opens_us": OPENS,
            "padded": 128,
            "page": b"",
            "questions": (CHAIR,),
            "reissues": 2,
            "roll": self.roll,
            "salt": bytes(16),
            "small": "accept",
            "title": "Board 2027",
            "trustees": tuple(
                keys.public(f"t{number}") for number, keys in enumerate(self.trustees, 1)
            ),
            "wait_board_s": 60,
            "wait_last_s": 60,
        }
        self.definition = Definition(**defaults | self.changes)

    def accept(self) -> None:
        """Let every trustee accept the definition, and then sign all acceptances."""
        definition = self.definition
        self.accepts: list[Accept] = []
        for number, keys in enumerate(self.trustees, 1):
            bare = Accept(number, b"", trustee_keys.make_deposit(definition, number, keys))
            signature = keys.signing.sign(bare.message(definition))
            self.accepts.append(Accept(number, signature, bare.deposit))
        everything = encode_accepts(self.accepts)
        self.checked = [
            Signed(
                number, keys.signing.sign(signed_messages.checked(definition.e, number, everything))
            )
            for number, keys in enumerate(self.trustees, 1)
        ]

    def announcement(self) -> bytes:
        """Return the attachment of the action that announces the election."""
        return to_json(
            {
                "accepts": [accept.as_json() for accept in self.accepts],
                "checked": signatures_json(self.checked, "trustee"),
                "definition": from_json(self.definition.written),
            }
        )

    def announce(self) -> None:
        e = to_base64(self.definition.e)
        self.give(self.act("announce", self.announcement(), election=e))

    def attest(self, kind: int, subject: bytes = b"", nodes: Sequence[int] = (1, 2)) -> None:
        """Let these nodes sign an attestation of this kind."""
        message = self.held.message(kind, subject)
        assert message is not None, "there is nothing to sign"
        for node in nodes:
            signature = self.nodes[node - 1].sign(message)
            attestation = pb.Attest(
                election=self.definition.e,
                kind=kind,  # type: ignore[arg-type]
                node=node,
                subject=subject,
                signature=signature,
            )
            self.give(pb.Command(attest=attestation))

    @property
    def held(self) -> SealedBox:
        """The election's `SealedBox`: its state apart from the ballots."""
        election = self.state.sealed(self.definition.e)
        assert election is not None
        return election.box
