"""Works out what each trustee has to do now, from the setup's step or the state of the opening.

The ballots are encrypted in layers, one for each trustee. Trustees are numbered from 1, and open
their layers in that order, so a trustee's number is also that of their layer. If a key is lost,
another trustee offers to stand in, and the officer declares the loss. Unless the key's owner
objects, the substitute then opens that layer with the help of others.
"""

from collections.abc import Iterator, Mapping, Sequence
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
    """The tasks of a trustee. The values are part of the keys of mail texts."""

    KEYS = "keys"
    ACCEPT = "accept"
    CHECK = "check"
    LOOK = "look"
    """Open the page now, because a wait begins only when the trustee has seen the record."""
    OPEN = "open"
    STAND_IN = "stand_in"
    OBJECT = "object"
    """Object to the declaration that their key is lost, if they still have it."""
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
        """A text that identifies it among one trustee's turns."""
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
    """Return an election's declared losses, oldest first. It needs a registrar's client."""
    # Most clusters never have one, and a desk's client has read the log already.
    if not any(action.what == "lost" for action in client.read_audit_log().actions):
        return []
    all_rows = (audit_log.read(action.row) for action in client.list_actions(page_size=1000))
    rows = [row for row in all_rows if row.is_about(definition.e)]
    # A row "here" is the objection of a key's owner, and names the row that it refutes.
    refuted = {from_base64(row.payload["lost"]) for row in rows if row.what == "here"}
    losses = list[DeclaredLoss]()
    for row in rows:
        if row.what == "lost":
            fields = FieldReader(dict(row.payload))
            message = row.message(definition.cluster)
            loss = KeyLoss(fields.integer("layer"), fields.integer("by"), row.id, message)
            losses.append(DeclaredLoss(loss, row.at_us, active=row.id not in refuted))
    return losses


@dataclass(frozen=True, slots=True)
class OpeningState:
    """An election whose ballots are being opened, with its relay's files and its losses."""

    election: SealedElection
    files: Sequence[RelayedFile]
    losses: Sequence[DeclaredLoss]
    now_us: int

    def reported_lost(self) -> list[str]:
        """Return the trustees who say that a needed key is lost, which is not declared yet."""
        notices = [LossNotice.read(file.content) for file in self._files_named(LossNotice.NAME)]
        reported = {notice.trustee for notice in notices if not notice.found}
        reported -= {file.trustee for file in self._files_named(LossObjection.NAME)}
        return [self._name(number) for number in sorted(reported) if self._needs_substitute(number)]

    def offers(self) -> list[Loss]:
        """Return the offers to stand in that wait for the officer."""
        declared_ids = {declared.loss.id for declared in self.losses}
        needed = {
            self._name(number) for number in self._numbers() if self._needs_substitute(number)
        }
        offers = list[Loss]()
        for file in self.files:
            if file.name.startswith(f"{Takeover.NAME}-"):
                offer = read_loss(self.election.definition, file.content)
                if offer.owner in needed and offer.takes.action_id not in declared_ids:
                    offers.append(offer)
        return offers

    def turns(self) -> Iterator[Turn]:
        """Yield each trustee's current tasks."""
        current_layer = self.election.response.layer
        covered = self._covered_losses()
        reported = self.reported_lost()
        with_offer = {offer.owner for offer in self.offers()}
        for layer, declared in covered.items():
            if layer >= current_layer:
                yield Turn(self._name(layer), Task.OBJECT, occasion=declared.loss.id.hex())
        if self.election.definition.helpers:
            key_holders = [self._name(number) for number in self._numbers_with_key()]
            candidates = [name for name in key_holders if name not in reported]
            for owner in reported:
                if owner not in with_offer:
                    yield from (Turn(name, Task.STAND_IN, owner) for name in candidates)
        if current_layer in covered:
            yield from self._recovery_turns(covered[current_layer])
        elif self._name(current_layer) not in reported:
            is_due = self.now_us >= self.election.response.may_open_us
            yield Turn(self._name(current_layer), Task.OPEN if is_due else Task.LOOK)

    def _recovery_turns(self, declared: DeclaredLoss) -> list[Turn]:
        """Return the turns for a layer whose key is lost: all wait, then help, then one opens."""
        definition = self.election.definition
        loss = declared.loss
        substitute = loss.by
        wait_ends_us = declared.at_us + definition.wait_last_s * 1_000_000
        is_due = self.now_us >= max(wait_ends_us, self.election.response.may_open_us)
        have_helped = {
            file.trustee
            for file in self._files_named(f"{RecoveryShares.NAME}-{loss.layer}")
            if is_help_for(definition, loss, RecoveryShares.read(file.content))
        }
        if not is_due:
            task = Task.LOOK
            numbers = self._numbers_with_key()
        elif len(have_helped) >= definition.helpers - 1:  # the substitute is a helper too
            task = Task.OPEN
            numbers = [substitute]
        else:
            task = Task.HELP
            not_needed = {substitute, *have_helped}
            numbers = [number for number in self._numbers_with_key() if number not in not_needed]
        owner = self._name(loss.layer)
        return [Turn(self._name(number), task, owner, loss.id.hex()) for number in numbers]

    def _covered_losses(self) -> Mapping[int, DeclaredLoss]:
        """Return the active losses whose substitute still has a key, by layer."""
        lost_layers = self._lost_layers()
        return {
            declared.loss.layer: declared
            for declared in self.losses
            if declared.active and declared.loss.by not in lost_layers
        }

    def _needs_substitute(self, trustee: int) -> bool:
        """Return whether a trustee's key is still needed, and nobody stands in for it yet."""
        current_layer = self.election.response.layer
        covered = self._covered_losses()
        if trustee in covered:
            return False
        busy = {declared.loss.by for layer, declared in covered.items() if layer >= current_layer}
        return trustee >= current_layer or trustee in busy

    def _lost_layers(self) -> set[int]:
        return {declared.loss.layer for declared in self.losses if declared.active}

    def _numbers_with_key(self) -> list[int]:
        lost_layers = self._lost_layers()
        return [number for number in self._numbers() if number not in lost_layers]

    def _files_named(self, name: str) -> list[RelayedFile]:
        return [file for file in self.files if file.name == name]

    def _numbers(self) -> range:
        return range(1, len(self.election.definition.trustees) + 1)

    def _name(self, number: int) -> str:
        return self.election.definition.trustees[number - 1].name
