"""Rebuilds a node's state by replaying the record of the sample election in `support.trust`.

The commands are those that nodes would have proposed, and the signatures come from the record.
"""

import json
from collections.abc import Callable, Iterator
from typing import Any

from quorate_common.data_format import LATEST_FORMAT
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import digest, from_base64, to_json
from quorate_record.audit import officers
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.definition import Definition
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from support import trust

Step = tuple[str, Callable[[], pb.Command]]
LAYERS = 3


class Replay:
    """Replays the election. `state` is a node's state so far, and `now_us` the cluster's time."""

    def __init__(self) -> None:
        self.state = Elections()
        self.definition = Definition.read(trust.member(archive.DEFINITION))
        self.e = self.definition.e
        self.now_us = 1
        self._layer = 0
        self._do(pb.Command(set_members=pb.SetMembers(members=["n1"])))
        self._enter_officers()

    def all(self) -> Elections:
        """Replay the whole election, and return the final state."""
        for _ in self.stages():
            pass
        return self.state

    def stages(self) -> Iterator[str]:
        """Replay the election, and yield the name of each stage once it is reached."""
        roll = trust.lines(archive.ROLL)
        actions = list(map(json.loads, trust.lines(archive.ACTIONS)))
        for row in roll[: self.definition.roll.count]:
            self._do(_of_roll(self.definition.cluster, row))
        announcement = json.loads(trust.member(archive.ANNOUNCEMENT))
        self._act(actions.pop(0))
        self._act(actions.pop(0), _attachment(announcement, self.definition))
        yield "announced"
        self._attest(pb.Attest.KIND_ANNOUNCED, b"", announcement["nodes"])
        for row in roll[self.definition.roll.count :]:
            self._do(_of_roll(self.definition.cluster, row))
        yield "ready"
        self.now_us = self.definition.opens_us
        for row in map(json.loads, trust.lines(archive.BOARD_ROWS)):
            self._do(_cast(self.e, row))
        yield "open"
        self.now_us = actions.pop(0)["at"]
        self._do()
        yield "closed"
        board = json.loads(trust.member(archive.BOARD))
        rows = board["ballots"]["count"].to_bytes(8) + from_base64(board["ballots"]["root"])
        self._attest(pb.Attest.KIND_BOARD, rows, board["signatures"])
        yield "board"
        # The record does not order actions against decryption steps. So try the next action, and
        # put a step whenever the action is still refused.
        while actions[0]["what"] != "outcome":
            if self._act(actions[0], b"", refused=True):
                actions.pop(0)
            else:
                self._put_step()
                yield f"layer {self._layer}"
        while self._layer < LAYERS:
            self._put_step()
            yield f"layer {self._layer}"
        signed = json.loads(trust.member(archive.OUTCOME_SIGNED))["nodes"]
        self._attest(pb.Attest.KIND_OUTCOME, digest(trust.member(archive.OUTCOME)), signed)
        yield "counted"
        self._act(actions.pop(0))
        yield "provisional"
        self._act(actions.pop(0))
        final = json.loads(trust.member(archive.FINAL))["nodes"]
        self._attest(pb.Attest.KIND_FINAL, b"", final)
        yield "final"

    def propose(self, command: pb.Command) -> Outcome:
        """Apply a command at the current time, and return its outcome."""
        batch = pb.Batch(
            version=LATEST_FORMAT, proposer="n1", clock_us=self.now_us, commands=[command]
        )
        return self.state.apply(batch)[0]

    def _do(self, *commands: pb.Command) -> list[Outcome]:
        batch = pb.Batch(
            version=LATEST_FORMAT, proposer="n1", clock_us=self.now_us, commands=commands
        )
        outcomes = self.state.apply(batch)
        assert all(outcome.is_acceptance for outcome in outcomes), outcomes
        return outcomes

    def _enter_officers(self) -> None:
        written = trust.member(archive.CERTIFICATES)
        known = officers.read(written).known
        for der in map(from_base64, json.loads(written)["officers"]):
            officer = known[digest(der)[:16]]
            signer = pb.EnterSigner(certificate=der, key=officer.key, roles=sorted(officer.roles))
            self._do(pb.Command(enter_signer=signer))

    def _act(self, row: dict[str, Any], attachment: bytes = b"", *, refused: bool = False) -> bool:
        """Apply a row of the audit log: an officer's action, or the cluster's note.

        Return whether it was accepted. A rejection fails the test unless `refused` allows it.
        """
        self.now_us = row["at"]
        action_object = to_json(row["object"])
        what = row["what"]
        if row["by"]:
            act = pb.Act(
                id=from_base64(row["id"]),
                what=what,
                object=action_object,
                signature=from_base64(row["signature"]),
                by=from_base64(row["by"]),
                attachment=attachment,
            )
            command = pb.Command(act=act)
        else:
            command = pb.Command(put_note=pb.PutNote(what=what, object=action_object))
        try:
            self._do(command)
        except AssertionError:
            if not refused:
                raise
            return False
        return True

    def _attest(self, kind: int, subject: bytes, signatures: list[dict[str, Any]]) -> None:
        for signature in signatures:
            attest = pb.Attest(
                election=self.e,
                kind=kind,  # type: ignore[arg-type]
                node=signature["node"],
                subject=subject,
                signature=from_base64(signature["signature"]),
            )
            self._do(pb.Command(attest=attest))

    def _put_step(self) -> None:
        self._layer += 1
        weights = [1, 3]
        files = list[pb.StepFile]()
        accounts = list[bytes]()
        for weight in weights:
            entries = trust.member(archive.list_name(self._layer, weight))
            account = trust.member(archive.account_name(self._layer, weight))
            accounts.append(account)
            files.append(
                pb.StepFile(
                    weight=weight,
                    list=digest(entries),
                    list_size=len(entries),
                    account=digest(account),
                    account_size=len(account),
                )
            )
        election = self.state.sealed(self.e)
        assert election is not None
        step = signed_messages.next_step(election.box.step_hashes()[-1], accounts)
        put = pb.PutStep(election=self.e, layer=self._layer, files=files, step=step)
        self._do(pb.Command(put_step=put))


def _attachment(announcement: dict[str, Any], definition: Definition) -> bytes:
    parts = {part: announcement[part] for part in ("accepts", "checked")}
    return to_json(parts | {"definition": json.loads(definition.written)})


def _of_roll(cluster: bytes, written: bytes) -> pb.Command:
    """Return the command that wrote a row of the roll: a batch, or a voter's change of keys."""
    row = json.loads(written)
    if "acts" not in row:
        keys = {name: from_base64(row[name]) for name in ("login_key", "ballot_key")}
        replacement = pb.ReplaceKeys(
            number=row["number"],
            version=row["version"],
            signatures=map(from_base64, row["signatures"]),
            **keys,
        )
        return pb.Command(replace_keys=replacement)
    added = [f"voter {act['number']}" for act in row["acts"] if act["act"] == "add"]
    batch = pb.PutRollBatch(
        cluster=cluster,
        seq=row["seq"],
        acts=map(to_json, row["acts"]),
        names=added,
        by=from_base64(row["by"]),
        signature=from_base64(row["signature"]),
    )
    return pb.Command(put_roll_batch=batch)


def _cast(e: bytes, row: dict[str, Any]) -> pb.Command:
    parts = {part: from_base64(row[part]) for part in ("ballot", "key", "signature")}
    return pb.Command(cast_sealed=pb.CastSealed(election=e, number=row["number"], **parts))
