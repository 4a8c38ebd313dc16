"""Honest sealed elections with unusual events, and the commands that cause those."""

from dataclasses import replace

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import digest, to_base64, to_json
from quorate_proto.signing.roll import signer_of
from quorate_record.formats import signed_messages
from support.forgery.forging import receipt_for
from support.sealed.election import SealedElection
from support.sealed.people import officer, seed, signing_key
from support.state.actions import FEE
from support.state.state_commands import set_creators


def eventful(**changes: int) -> SealedElection:
    """Return an election whose audit log has every kind of row that an honest one can have.

    Only one node had Ada's ballot when voting closed. It reported that, and the officers went on.
    A trustee's key was declared lost, and the trustee objected.
    """
    election = SealedElection(**changes)
    call = set_creators(request_id=b"creators")
    call.by = signer_of(officer()[1])
    election.begin()
    election.give(call)
    for name in list(election.voters)[1:]:
        election.cast(name, [election.numbers[name] % 3])
    lacking = differs(election, "ada")
    election.close()
    board = to_base64(election.held.step_hashes()[0])
    election.give(note(election, "restored", node=2), lacking)
    evidence = [to_base64(digest(lacking.put_note.object))]
    election.give(election.about("go-on", evidence=evidence, layer=1, step=board))
    _see(election)
    _miss_a_key(election)
    election.give(election.about("lengthen", opening_days=9))
    for layer in (1, 2, 3):
        election.open(layer)
    election.count()
    election.confirm()
    return election


def annulled() -> SealedElection:
    """Return an election that was annulled after one layer. One weight has too few ballots."""
    election = SealedElection(small="withhold", min_cast=4)
    election.begin()
    for name in election.voters:
        election.cast(name, [0])
    election.close()
    election.open(1)
    election.give(election.about("annul", reason="a fire"))
    election.attest(pb.Attest.KIND_FINAL)
    return election


def by_heads(*, late_roll: bool = False) -> SealedElection:
    """One vote each on a roll with rare weights: 5 yes, 4 no, and a latecomer's yes if allowed."""
    voters = {f"voter {index}": weight for index, weight in enumerate((40, 2, 2, 1, 1, 1, 1, 1, 1))}
    rules = {"small": "withhold", "min_cast": 3, "late_roll": late_roll}
    election = SealedElection(
        voters, by_heads=True, questions=(replace(FEE, weighted=False),), **rules
    )
    election.begin()
    for index, name in enumerate(voters):
        choice = 0 if index < 5 else 1
        election.cast(name, [choice])
    election.voters["kim"] = 7
    election.numbers["kim"] = 20
    election.versions["kim"] = 1
    election.give(election.roll_batch(election.add("kim"), names=["kim"]))
    election.taken()
    election.cast("kim", [0])
    election.close()
    for layer in (1, 2, 3):
        election.open(layer)
    election.count()
    election.confirm()
    return election


def note(election: SealedElection, what: str, number: int = 0, **fields: object) -> pb.Command:
    """Return the command for an audit log row that the cluster writes, and no officer signs."""
    fields["election"] = to_base64(election.definition.e)
    return pb.Command(put_note=pb.PutNote(what=what, object=to_json(fields), number=number))


def differs(election: SealedElection, name: str) -> pb.Command:
    """Return the note that only the third node had this voter's ballot."""
    ballot = election.seal(name, [1])
    receipt = receipt_for(election, name, ballot.cast, (3,))
    return note(
        election,
        "differs",
        election.numbers[name],
        ballot=to_base64(ballot.cast),
        key=to_base64(receipt.key),
        node=3,
        proof=receipt.proofs[0].as_json(),
        signature=to_base64(receipt.signature),
    )


def lost(election: SealedElection, layer: int, by: int) -> pb.Command:
    """Return the action that declares a layer's key lost. Trustee `by` opens it instead."""
    e = election.definition.e
    step = election.held.step_hashes()[-1]
    action_id = seed("lost")[:16]
    offer = election.trustees[by - 1].signing.sign(
        signed_messages.lost(e, layer, by, step, action_id)
    )
    fields = {
        "by": by,
        "election": to_base64(e),
        "layer": layer,
        "signature": to_base64(offer),
        "step": to_base64(step),
    }
    return election.act_under(action_id, "lost", fields)


def _see(election: SealedElection) -> None:
    """Let an auditor sign that they have seen the board."""
    step = election.held.step_hashes()[0]
    time_us = election.now_us
    signature = signing_key("auditor", 1).sign(
        signed_messages.seen(election.definition.e, step, time_us)
    )
    fields = {"signature": to_base64(signature), "step": to_base64(step), "time": time_us}
    election.give(note(election, "seen", 0, auditor=1, **fields))


def _miss_a_key(election: SealedElection) -> None:
    """Declare the second trustee's key lost, and let that trustee object."""
    declared = lost(election, 2, 3)
    election.give(declared)
    message = signed_messages.here(election.definition.e, 2, declared.act.id)
    signature = to_base64(election.trustees[1].signing.sign(message))
    action_id = to_base64(declared.act.id)
    election.give(note(election, "here", layer=2, lost=action_id, signature=signature))
