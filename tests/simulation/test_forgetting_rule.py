"""The rule of forgetting finds an erased name. A mutation shows that it finds ballots."""

from simulation.forgetting import remembered
from simulation.leavers import erasure_id, erasure_of
from simulation.platter import Platter
from simulation.rng import seeded_rng
from support.state.actions import act
from support.state.state_commands import Machine, register

NAME = "leaver-000007"


def test_an_erased_name_is_found_unless_its_entry_is_not_applied_yet():
    machine, platter = Machine(), Platter(seeded_rng("1"))
    machine.given(register(NAME, key=bytes(32)))
    platter.put_back({"any": NAME.encode()})
    assert list(remembered(platter, machine.state, [])) == []
    attachment, voter = erasure_of(NAME)
    machine.given(act("erase", attachment, action_id=erasure_id(NAME), voter=voter))
    assert len(list(remembered(platter, machine.state, []))) == 1
    assert list(remembered(platter, machine.state, [NAME.encode()])) == []
