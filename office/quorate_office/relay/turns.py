"""Whose turn it is among the trustees, from the setup's step or the state of the opening."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple

from quorate_client import Client, SealedElection
from quorate_office.sealed.actions import Loss, read_loss
from quorate_office.sealed.setup_folder import SetupStatus, Step
from quorate_proto.signing.encoding import FieldReader, from_base64
from quorate_proto.v1.relay_pb2 import RelayedFile
from quorate_record.audit.actions import KeyLoss
from quorate_record.formats import audit_log
from quorate_record.formats.definition import Definition
from quorate_record.trustees.files import LossNotice, LossObjection, RecoveryShares, Takeover
from quorate_record.trustees.relay import is_help_for


class Task(StrEnum):
    """What a trustee is asked to do."""

    KEYS = "keys"
    ACCEPT = "accept"
    CHECK = "check"
    LOOK = "look"
    """Open the page now, because a wait begins only when the trustee has seen the record."""
    OPEN = "open"
    STAND_IN = "stand_in"
    OBJECT = "object"
    """Object if the key that was declared lost is not."""
    HELP = "help"
    DESTROY = "destroy"


class Turn(NamedTuple):
    """A trustee's task. `owner` has lost their key. `occasion` tells repeated tasks apart."""

    trustee: str
    task: Task
    owner: str = ""
    occasion: str = ""

    @property
    def key(self) -> str:
        """What identifies it among one trustee's turns."""
        return f"{self.task} {self.owner} {self.occasion}".strip()


_SETUP_TASKS = {Step.KEYS: Task.KEYS, Step.ACCEPT: Task.ACCEPT, Step.CHECK: Task.CHECK}


def setup_turns(status: SetupStatus) -> list[Turn]:
    """Return the turns before the announcement."""
    return [Turn(name, _SETUP_TASKS[status.step]) for name in status.missing]


class DeclaredLoss(NamedTuple):
    """A row `lost` of the audit log. It is `active` unless the key's owner has objected."""

    loss: KeyLoss
    at_us: int
    active: bool


def read_losses(client: Client, definition: Definition) -> list[DeclaredLoss]:
    """Return an election's declared losses, oldest first (registrar)."""
    rows = (audit_log.read(each.row) for each in client.list_actions(page_size=1000))
    own = [row for row in rows if row.is_about(definition.e)]
    refuted = {from_base64(row.payload["lost"]) for row in own if row.what == "here"}
    found = list[DeclaredLoss]()
    for row in own:
        if row.what == "lost":
            fields = FieldReader(dict(row.payload))
            message = row.message(definition.cluster)
            loss = KeyLoss(fields.integer("layer"), fields.integer("by"), row.id, message)
            found.append(DeclaredLoss(loss, row.at_us, row.id not in refuted))
    return found


@dataclass(frozen=True, slots=True)
class OpeningState:
    """An election whose ballots are being opened, with its relay's files and its losses."""

    election: SealedElection
    files: Sequence[RelayedFile]
    losses: Sequence[DeclaredLoss]
    now_us: int

    def reported_lost(self) -> list[str]:
        """Return the trustees who say that a needed key is lost, which is not declared yet."""
        sent = (LossNotice.read(it.content) for it in self.files if it.name == LossNotice.NAME)
        reported = {each.trustee for each in sent if not each.found}
        reported -= self._senders(LossObjection.NAME)
        return [self._name(each) for each in sorted(reported) if self._needs_substitute(each)]

    def offers(self) -> list[Loss]:
        """Return the offers to stand in that wait for the officer."""
        definition = self.election.definition
        declared = {each.loss.id for each in self.losses}
        sent = (each for each in self.files if each.name.startswith(f"{Takeover.NAME}-"))
        offers = (read_loss(definition, each.content) for each in sent)
        needed = {self._name(each) for each in self._numbers() if self._needs_substitute(each)}
        return [
            each for each in offers if each.owner in needed and each.takes.action_id not in declared
        ]

    def turns(self) -> Iterator[Turn]:
        """Yield what each trustee has to do now."""
        layer = self.election.response.layer
        standing = self._standing()
        reported = self.reported_lost()
        offered = {each.owner for each in self.offers()}
        for owner, declared in standing.items():
            if owner >= layer:
                yield Turn(self._name(owner), Task.OBJECT, occasion=declared.loss.id.hex())
        if self.election.definition.helpers:
            able = [name for name in map(self._name, self._able()) if name not in reported]
            for name in reported:
                if name not in offered:
                    yield from (Turn(each, Task.STAND_IN, name) for each in able)
        if layer in standing:
            yield from self._recovery_turns(standing[layer])
        elif self._name(layer) not in reported:
            is_due = self.now_us >= self.election.response.may_open_us
            yield Turn(self._name(layer), Task.OPEN if is_due else Task.LOOK)

    def _recovery_turns(self, declared: DeclaredLoss) -> Iterator[Turn]:
        definition = self.election.definition
        loss = declared.loss
        owner = self._name(loss.layer)
        occasion = loss.id.hex()
        wait_ends_us = declared.at_us + definition.wait_last_s * 1_000_000
        is_due = self.now_us >= max(wait_ends_us, self.election.response.may_open_us)
        helped = {
            each.trustee
            for each in self.files
            if each.name == f"{RecoveryShares.NAME}-{loss.layer}"
            and is_help_for(definition, loss, RecoveryShares.read(each.content))
        }
        if not is_due:
            task = Task.LOOK
            numbers = list(self._able())
        elif len(helped) >= definition.helpers - 1:
            task = Task.OPEN
            numbers = [loss.by]
        else:
            task = Task.HELP
            numbers = [n for n in self._able() if n not in {loss.by, *helped}]
        return (Turn(self._name(number), task, owner, occasion) for number in numbers)

    def _standing(self) -> Mapping[int, DeclaredLoss]:
        """Return each layer's loss whose substitute still has a key."""
        active = [each for each in self.losses if each.active]
        lost = {each.loss.layer for each in active}
        return {each.loss.layer: each for each in active if each.loss.by not in lost}

    def _needs_substitute(self, trustee: int) -> bool:
        layer = self.election.response.layer
        standing = self._standing()
        stands_in = any(each.loss.by == trustee for at, each in standing.items() if at >= layer)
        return trustee not in standing and (trustee >= layer or stands_in)

    def _able(self) -> Iterable[int]:
        lost = {each.loss.layer for each in self.losses if each.active}
        return (number for number in self._numbers() if number not in lost)

    def _senders(self, name: str) -> set[int]:
        return {each.trustee for each in self.files if each.name == name}

    def _numbers(self) -> range:
        return range(1, len(self.election.definition.trustees) + 1)

    def _name(self, number: int) -> str:
        return self.election.definition.trustees[number - 1].name
