"""Builds officers' actions as state machine commands, and election definitions with defaults."""

import zlib
from collections.abc import Sequence
from hashlib import sha256
from itertools import count
from typing import Any

from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_node.counting.child import result_of
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_proto.signing.erasure import SALT_BYTES, hash_voter
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.election import holds
from quorate_replication.state.machine import Elections
from support.state.state_commands import END, KEY, fresh_id

BY = b"b" * 16
SIGNATURE = b"s" * 70
CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben", "Cyn"), "plurality")
ORDER = Question("order", "In which order?", ("roof", "garden", "bell"), "irv", max=3)
FEE = Question("fee", "Raise the fee?", ("Yes", "No", "Abstain"), "motion", casting_vote=True)

_serial = count(1)


def define(*questions: Question, **more: Any) -> Definition:
    """Return a definition for the group "staff" that is open until `END`."""
    fields: dict[str, Any] = {"groups": ("staff",), "ends_us": END, "title": "Board"} | more
    return Definition(questions=questions or (CHAIR, ORDER), **fields)


def written(definition: Definition) -> bytes:
    """Return a definition as canonical JSON."""
    return to_json(definition.as_json())


def hash_of(definition: Definition | None) -> str:
    """Return a definition's hash as actions name it, or "" for None."""
    return "" if definition is None else to_base64(sha256(written(definition)).digest())


def act(
    what: str, attachment: bytes = b"", *, action_id: bytes | None = None, **members: object
) -> pb.Command:
    """Return the action `what`. The keyword arguments are the fields of its JSON object."""
    action = pb.Act(
        id=action_id or next(_serial).to_bytes(16),
        what=what,
        object=to_json(members),
        signature=SIGNATURE,
        attachment=attachment,
        by=BY,
    )
    return pb.Command(act=action)


def draft(
    definition: Definition,
    name: str = "board",
    *,
    replaces: Definition | None = None,
    action_id: bytes | None = None,
) -> pb.Command:
    return act(
        "draft",
        written(definition),
        action_id=action_id,
        definition=hash_of(definition),
        name=name,
        replaces=hash_of(replaces),
    )


def announce(
    definition: Definition, name: str = "board", *, action_id: bytes | None = None
) -> pb.Command:
    return act("announce", action_id=action_id, definition=hash_of(definition), name=name)


def erase(voter: str, key: bytes = KEY, *, action_id: bytes | None = None) -> pb.Command:
    """Return the action that erases the voter who has this login key."""
    attachment = bytes(SALT_BYTES) + key
    return act(
        "erase", attachment, action_id=action_id, voter=to_base64(hash_voter(voter, attachment))
    )


def vote(
    voter: str,
    *answers: Sequence[object],
    election: str = "board",
    version: int = 1,
    request_id: bytes | None = None,
    packed: bytes | None = None,
) -> pb.Command:
    """Return a ballot with these answers. `packed` replaces them with raw bytes."""
    return pb.Command(
        cast_ballot=pb.CastBallot(
            request_id=request_id or fresh_id(),
            bearer=pb.Bearer(voter_name=voter, key_version=version),
            election_name=election,
            vote=to_json(list(answers)) if packed is None else packed,
        )
    )


def record_result(state: Elections, name: str = "board") -> pb.Command:
    """Return the command with which a node commits the hash of a closed election's result."""
    digest = sha256(result_in(state, name)).digest()
    return pb.Command(record_result=pb.RecordResult(name=name, digest=digest))


def delete(state: Elections, name: str = "board", *, action_id: bytes | None = None) -> pb.Command:
    """Return the action that deletes an election's ballots, with the result that a node adds."""
    command = act("delete", action_id=action_id, name=name)
    command.act.kept.result = zlib.compress(result_in(state, name))
    return command


def expire(state: Elections, name: str = "board") -> pb.Command:
    """Return the deletion that a node proposes after the retention period."""
    kept = delete(state, name).act.kept
    return pb.Command(expire_election=pb.ExpireElection(name=name, kept=kept))


def result_in(state: Elections, name: str = "board") -> bytes:
    """Return a closed election's result as a node counts it, or b"" if there is none."""
    election = state.elections.get(name)
    if not holds(election, ContestBox) or not election.box.closed:
        return b""
    if election.deletion is not None:
        compressed = election.deletion.result
        return zlib.decompress(compressed) if compressed else b""
    box = election.box
    profiles = [_with_byte_keys(profile) for profile in box.profiles]
    return result_of(box.definition, box.terms, profiles, state.count_facts(election))


def _with_byte_keys(profile) -> dict[bytes, int]:
    return {answer.encode("latin-1"): total for answer, total in profile.in_order()}
