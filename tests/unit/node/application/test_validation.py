"""Names that people would misread or confuse are refused."""

import pytest

from quorate_common import sample_members
from quorate_node.application import validation
from quorate_node.application.validation import ConfusableChecker, NewVoter
from quorate_node.auth.audience import ANYBODY, INSIDER
from quorate_node.errors import Refusal
from quorate_replication.state import limits
from support.fakes.lone_node import TIMEOUT_S, LoneReplica, hidden_board
from support.state.state_commands import KEY, OTHER_KEY, Machine, register, unregister

COMPOSED = "Zo\N{LATIN SMALL LETTER E WITH DIAERESIS}"
DECOMPOSED = "Zoe\N{COMBINING DIAERESIS}"


@pytest.mark.parametrize(
    ("groups", "choices", "message"),
    [
        (["staff "], ["yes"], "the group 'staff ' begins or ends with a space"),
        (["staff"], ["yes "], "the choice 'yes ' begins or ends with a space"),
        (["staff"], [COMPOSED, DECOMPOSED], "look the same"),
        (["staff", sample_members.GROUP], ["yes"], "sample members cannot vote with real ones"),
    ],
)
async def test_election_that_people_would_misread_is_refused(groups, choices, message):
    checker = ConfusableChecker(LoneReplica(Machine()))
    with pytest.raises(Refusal, match=message):
        await checker.check_election("lunch", groups, choices, TIMEOUT_S)


async def test_election_for_sample_members_alone_is_accepted():
    checker = ConfusableChecker(LoneReplica(Machine()))
    await checker.check_election("lunch", [sample_members.GROUP], ["yes"], TIMEOUT_S)


async def test_confusable_name_does_not_reveal_a_hidden_election():
    checker = ConfusableChecker(LoneReplica(hidden_board()))
    name = "board\N{VARIATION SELECTOR-1}"
    await checker.check_election(name, ["staff"], ["yes"], TIMEOUT_S, ANYBODY)
    with pytest.raises(Refusal, match="looks the same as that of the election 'board'"):
        await checker.check_election(name, ["staff"], ["yes"], TIMEOUT_S, INSIDER)


async def test_voter_with_a_confusable_name_is_refused_while_the_other_is_registered():
    machine = Machine()
    machine.given(register(COMPOSED))
    checker = ConfusableChecker(LoneReplica(machine))
    voter = NewVoter(DECOMPOSED, "staff", OTHER_KEY, same_key=False)
    with pytest.raises(Refusal, match="the name looks the same as that of the voter"):
        await checker.check_voter(voter, TIMEOUT_S)
    machine.given(unregister(COMPOSED))
    await checker.check_voter(voter, TIMEOUT_S)


async def test_key_of_another_voter_is_accepted_on_request_or_after_their_removal():
    machine = Machine()
    machine.given(register("ann", key=KEY))
    checker = ConfusableChecker(LoneReplica(machine))
    await checker.check_voter(NewVoter("bob", "staff", KEY, same_key=True), TIMEOUT_S)
    machine.given(unregister("ann"))
    await checker.check_voter(NewVoter("bob", "staff", KEY, same_key=False), TIMEOUT_S)


def test_oversized_reason_is_replaced_by_an_empty_one():
    longest = "x" * limits.MAX_REASON_BYTES
    assert validation.reason(longest) == longest
    assert validation.reason(longest + "x") == ""
