"""What officers may do with a sealed election after a restore."""

from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state.outcome import Outcome
from support.sealed import SealedElection


def test_a_new_registrar_cannot_make_the_ballots_uncountable() -> None:
    town = SealedElection()
    town.begin()
    town.cast("ada", [0])
    town.close()
    town.give(pb.Command(hold_election=pb.HoldElection(election=town.definition.e, can_sign=True)))
    town.restart()
    town.give(town.act("resume", name=town.definition.title, record=""))
    longer = town.about("lengthen", opening_days=99)
    assert town.do(longer, at_us=town.now_us) is Outcome.ACT_REFUSED
    assert town.held.may_be_signed(town.state.audit_log.freeze())
    for layer in (1, 2, 3):
        town.open(layer)
    town.count()
