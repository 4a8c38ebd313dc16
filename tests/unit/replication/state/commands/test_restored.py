"""What officers may do with a sealed election after a restore."""

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_replication.state.commands.restored import awaits_statement
from quorate_replication.state.commands.sealed_audit import HELD
from quorate_replication.state.outcome import Outcome
from support.sealed import SealedElection
from support.state.state_commands import create, register
from unit.replication.state.rejections import rejection_of, why_refused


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


def with_board() -> SealedElection:
    town = SealedElection(trustees=2)
    town.begin()
    town.close()
    return town


def hold(town: SealedElection, **fields) -> pb.Command:
    return pb.Command(hold_election=pb.HoldElection(**{"election": town.definition.e} | fields))


def resume(town: SealedElection, record: bytes = b"") -> pb.Command:
    return town.act("resume", name=town.definition.title, record=to_base64(record))


def may_be_signed(town: SealedElection) -> bool:
    return town.held.may_be_signed(town.state.audit_log.freeze())


def test_only_a_sealed_election_is_held_and_only_a_held_one_is_resumed() -> None:
    town = with_board()
    town.give(register("ann"), create("ann"))
    assert rejection_of(town, hold(town, election=bytes(32))) is Outcome.ELECTION_NOT_FOUND
    for name in ("budget", "unknown"):
        command = town.act("resume", name=name, record="")
        assert rejection_of(town, command) is Outcome.ELECTION_NOT_FOUND
    assert "is not on hold" in why_refused(town, resume(town))
    town.give(hold(town), resume(town))
    assert "is not on hold" in why_refused(town, resume(town))


def test_held_election_with_a_board_takes_no_action_and_no_signature_until_it_is_resumed() -> None:
    town = with_board()
    registrar = town.about("page").act.by
    assert not awaits_statement(town.held)
    town.give(hold(town, registrar=registrar, can_sign=True))
    assert awaits_statement(town.held)
    assert not may_be_signed(town)
    assert why_refused(town, town.about("lengthen", opening_days=99)) == HELD
    assert why_refused(town, town.about("annul", reason="a fire")) == HELD

    town.give(resume(town))
    assert not awaits_statement(town.held)
    town.give(town.about("lengthen", opening_days=99))
    assert may_be_signed(town)


def test_held_election_without_a_board_can_be_annulled_and_then_adopts_no_record() -> None:
    town = SealedElection(trustees=2)
    town.begin()
    town.give(hold(town, registrar=town.about("page").act.by))
    assert not awaits_statement(town.held)
    town.give(town.about("annul", reason="a fire"))
    assert rejection_of(town, resume(town, bytes(32))) is Outcome.ELECTION_ANNULLED
    town.give(resume(town))
    assert not may_be_signed(town), "the receipt keys were not restored"


def test_resume_with_a_row_that_does_not_parse_is_malformed() -> None:
    town = with_board()
    town.give(hold(town))
    command = resume(town, bytes(32))
    command.act.adopted.rows.append(b"no row")
    assert rejection_of(town, command) is Outcome.MALFORMED


def test_only_the_former_registrar_acts_if_their_key_was_restored() -> None:
    town = with_board()
    town.give(hold(town, registrar=b"r" * 16, can_sign=True), resume(town))
    assert "former-registrar.key" in why_refused(town, town.about("annul", reason="a fire"))


def test_nodes_sign_nothing_after_a_new_registrar_acted_even_after_another_restore() -> None:
    town = with_board()
    town.give(hold(town, can_sign=True), resume(town))
    assert may_be_signed(town)
    town.give(town.about("annul", reason="a fire"))
    assert not may_be_signed(town)

    town.give(hold(town, registrar=town.about("page").act.by, can_sign=True))
    assert not awaits_statement(town.held), "it is final"
    town.give(resume(town))
    assert not town.held.restored.can_sign
    assert not may_be_signed(town)
