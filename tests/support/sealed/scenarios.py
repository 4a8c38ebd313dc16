"""Honest elections in which more happens than has to."""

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
    """An election with a row of every kind that an honest one can have.

    One node alone had a ballot when voting closed, and said so; officers let it go. Somebody took a
    trustee's key for lost, and she had it.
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
    """An election that ended when one layer was off. Few had one of the weights."""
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
    voters = {f"voter {at}": weight for at, weight in enumerate((40, 2, 2, 1, 1, 1, 1, 1, 1))}
    rules = {"small": "withhold", "min_cast": 3, "late_roll": late_roll}
    election = SealedElection(
        voters, by_heads=True, questions=(replace(FEE, weighted=False),), **rules
    )
    election.begin()
    for at, name in enumerate(voters):
        election.cast(name, [int(at >= 5)])
    election.voters["kim"], election.numbers["kim"], election.versions["kim"] = 7, 20, 1
    election.give(election.roll_batch(election.add("kim"), names=["kim"]))
    election.taken()
    election.cast("kim", [0])
    election.close()
    for layer in (1, 2, 3):
        election.open(layer)
    election.count()
    election.confirm()
    return election


def note(election: SealedElection, what: str, number: int = 0, **said: object) -> pb.Command:
    """Return a row of the cluster's own on its way into the log."""
    said["election"] = to_base64(election.definition.e)
    return pb.Command(put_note=pb.PutNote(what=what, object=to_json(said), number=number))


def differs(election: SealedElection, name: str) -> pb.Command:
    """Return what says that the third node alone had somebody's ballot."""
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
    """Return an officer's act: a trustee has lost her key, and another one opens for her."""
    e = election.definition.e
    step = election.held.step_hashes()[-1]
    act_id = seed("lost")[:16]
    takes = election.trustees[by - 1].signing.sign(signed_messages.lost(e, layer, by, step, act_id))
    said = {
        "by": by,
        "election": to_base64(e),
        "layer": layer,
        "signature": to_base64(takes),
        "step": to_base64(step),
    }
    return election.act_under(act_id, "lost", said)


def _see(election: SealedElection) -> None:
    step = election.held.step_hashes()[0]
    time_us = election.now_us
    signature = signing_key("auditor", 1).sign(
        signed_messages.seen(election.definition.e, step, time_us)
    )
    said = {"signature": to_base64(signature), "step": to_base64(step), "time": time_us}
    election.give(note(election, "seen", 0, auditor=1, **said))


def _miss_a_key(election: SealedElection) -> None:
    """Declare a key lost that its trustee has."""
    declared = lost(election, 2, 3)
    election.give(declared)
    message = signed_messages.here(election.definition.e, 2, declared.act.id)
    signature = to_base64(election.trustees[1].signing.sign(message))
    act_id = to_base64(declared.act.id)
    election.give(note(election, "here", layer=2, lost=act_id, signature=signature))
