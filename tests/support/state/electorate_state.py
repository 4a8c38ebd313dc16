"""State machines with an electorate, which is the separate roll of one election or meeting.

`Club` has a plain election, `OwnElection` a sealed one, and `OwnVote` a meeting's secret vote.
"""

from dataclasses import replace

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.electorate import MEMBER, hash_read_token
from quorate_proto.signing.encoding import digest, to_base64
from quorate_proto.signing.roll import Add, Reissue
from quorate_record.formats.ballots import head_json
from quorate_record.formats.charter import sign_as_chair
from quorate_replication.state.snapshot import digest as digest_of
from support.clubs.registrar import SALT, Registrar, add, enter_signer, keys
from support.sealed import SealedElection
from support.sealed.memory_cluster import ELECTION_ID
from support.sealed.people import public
from support.sealed.secret_vote import MEETING_ID, SecretVote
from support.state import actions
from support.state.state_commands import NOON, Machine

ID = b"e" * 16
READ_TOKEN = b"t" * 32
PEOPLE = {"ada": 1, "bob": 2, "cyd": 3}


def entry(name: str, number: int, kind: str = MEMBER, weight: int = 1, code: str = "") -> Add:
    """Return an entry with the keys of one election's code."""
    login_key, ballot_key = keys(f"{name} {code or 'entry'}")
    return add(name, number, kind, weight)._replace(login_key=login_key, ballot_key=ballot_key)


def rekey(name: str, number: int, version: int = 2) -> Reissue:
    """Return the change that gives an entry the keys of a new code."""
    return Reissue(number, version, *keys(f"{name} entry", version))


def lookup_of(name: str, version: int = 1) -> bytes:
    """Return a stand-in for the hash by which a voter's code is looked up."""
    return digest(f"{name} {version}".encode())[:16]


def with_login(command: pb.Command, electorate: bytes = ID) -> pb.Command:
    """Return a voter's command as it is after a login to an electorate."""
    getattr(command, command.WhichOneof("kind")).bearer.electorate = electorate
    return command


def announcing(definition, head, name="board", electorate=ID, action_id=None) -> pb.Command:
    """Return the action that announces an election for the electorate with this log head."""
    electorate_field = head_json(head) | {"id": to_base64(electorate)}
    fields = {
        "definition": actions.hash_of(definition),
        "electorate": electorate_field,
        "name": name,
    }
    command = actions.act("announce", action_id=action_id, **fields)
    command.act.read_token = READ_TOKEN
    return command


class Club(Machine):
    """Ada, Bob and Cyd are on the roll, and in an electorate. Cyd's entry has her lasting keys."""

    def __init__(self, weight_of_bob: int = 1) -> None:
        super().__init__()
        self.roll = Registrar()
        self.registrar = Registrar(electorate=ID)
        members = (add(name, 100 + number) for name, number in PEOPLE.items())
        self.given(enter_signer(), self.roll.batch(*members, names=PEOPLE))
        self.roll.taken()
        entries = entry("ada", 1), entry("bob", 2, weight=weight_of_bob), add("cyd", 3, MEMBER)
        assert self.change(*entries, names=PEOPLE).is_acceptance

    def batch_of(self, *changes, names=()) -> pb.Command:
        """Return a batch of changes to the electorate, with details for each added entry."""
        command = self.registrar.batch(*changes, names=names)
        added = (change for change in changes if isinstance(change, Add))
        for name, change in zip(names, added, strict=True):
            details = {"display_name": name.upper(), "code_lookup": lookup_of(name), "salt": SALT}
            command.put_roll_batch.details.add(number=change.number, key_pairs=1, **details)
        return command

    def change(self, *changes, names=(), at_us=NOON):
        """Apply changes to the electorate, and return the outcome."""
        outcome = self.do(self.batch_of(*changes, names=names), at_us=at_us)
        if outcome.is_acceptance:
            self.registrar.taken()
        return outcome

    def announce(self, **settings) -> None:
        terms = actions.define(actions.CHAIR, **{"codes": "election"} | settings)
        self.given(actions.draft(terms), announcing(terms, self.state.roll_of(ID).log.head))

    def vote(self, name: str, choice: int = 0, version: int = 1):
        return self.do(with_login(actions.vote(name, [choice], version=version)))

    def refuses(self, command: pb.Command):
        """Return the outcome of a command that must change nothing."""
        self.read(NOON, "n1")
        before = digest_of(self.state)
        outcome = self.do(command)
        assert digest_of(self.state) == before
        return outcome


class _Corrections:
    """A mixin for sealed elections whose electorate a test corrects after the announcement."""

    def change(self, *changes, names=()):
        outcome = self.do(self.roll_batch(*changes, names=names), at_us=self.now_us)
        if outcome.is_acceptance:
            self.taken()
        return outcome

    def admit(self, name: str, number: int, weight: int = 1):
        self.voters[name] = weight
        self.numbers[name] = number
        self.versions[name] = 1
        return self.change(self.add(name), names=[name])

    def rekey(self, name: str):
        self.versions[name] += 1
        new_keys = public(self.login_key(name)), public(self.ballot_key(name))
        outcome = self.change(Reissue(self.numbers[name], self.versions[name], *new_keys))
        if not outcome.is_acceptance:
            self.versions[name] -= 1
        return outcome

    def act(self, what, attachment=b"", **fields):
        command = super().act(what, attachment, **fields)
        command.act.read_token = READ_TOKEN
        return command

    def tries(self, what, **fields):
        return self.do(self.about(what, **fields), at_us=self.now_us)


_SETTINGS = {
    "audience": hash_read_token(READ_TOKEN),
    "codes": "election",
    "late_roll": False,
    "reissues": 0,
}


class OwnElection(_Corrections, SealedElection):
    """A sealed election for members only, with room for two latecomers."""

    electorate_id = ELECTION_ID

    def __init__(self, **changes) -> None:
        super().__init__(**_SETTINGS | {"latecomers": 2} | changes)

    def freeze(self) -> None:
        self.roll = self.signed.log.head


class OwnVote(_Corrections, SecretVote):
    """A secret vote of a meeting for members only."""

    electorate_id = MEETING_ID
    settings = (("codes", "election"), ("audience", "members"))

    def define(self, **changes) -> None:
        super().define()
        changed = replace(self.definition, **_SETTINGS | changes)
        self.definition = sign_as_chair(changed, self.chair)
