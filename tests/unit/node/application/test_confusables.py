"""Which requests are refused for confusable names or duplicate keys."""

from collections.abc import Callable
from typing import Any, TypeVar, cast

import pytest

from quorate_node.application.validation import ConfusableChecker, NewVoter
from quorate_node.errors import Refusal
from quorate_replication import Elections, Replica
from support.state.state_commands import KEY, OTHER_KEY, Machine, create, register

T = TypeVar("T")


class Current:
    """A replica that is always current."""

    def __init__(self) -> None:
        self.machine = Machine()

    async def read_latest(self, look: Callable[[Elections], T], timeout_s: float) -> T:
        del timeout_s
        return look(self.machine.state)


@pytest.fixture
def current() -> Current:
    return Current()


@pytest.fixture
def same(current: Current) -> ConfusableChecker:
    return ConfusableChecker(cast(Replica, cast(Any, current)))


async def test_a_repeated_creation_is_not_refused_for_a_later_confusable_name(
    current: Current, same: ConfusableChecker
) -> None:
    current.machine.given(register("ann"))
    current.machine.given(create("ann", "lunch"))
    current.machine.given(create("ann", "lunch "))  # as by the course's calls, which take any name
    await same.check_election("lunch", ["staff"], ["yes"], 1)
    with pytest.raises(Refusal, match="looks the same"):
        await same.check_election("lunch\N{VARIATION SELECTOR-1}", ["staff"], ["yes"], 1)


async def test_a_registered_voter_can_get_a_new_key_despite_a_confusable_name(
    current: Current, same: ConfusableChecker
) -> None:
    for name in ("ann", "ann "):
        current.machine.given(register(name, "staff "))
        await same.check_voter(NewVoter(name, "staff ", OTHER_KEY, same_key=False), 1)
    with pytest.raises(Refusal, match="ends with a space"):
        await same.check_voter(NewVoter("bob ", "staff", OTHER_KEY, same_key=False), 1)
    with pytest.raises(Refusal, match="the group 'board ' begins or ends with a space"):
        await same.check_voter(NewVoter("ann", "board ", OTHER_KEY, same_key=False), 1)


async def test_a_registration_that_is_repeated_is_not_refused_for_its_key(
    current: Current, same: ConfusableChecker
) -> None:
    current.machine.given(register("ann", key=KEY))
    current.machine.given(register("bob", key=KEY))
    await same.check_voter(NewVoter("ann", "staff", KEY, same_key=False), 1)
    with pytest.raises(Refusal, match="the key of the voter"):
        await same.check_voter(NewVoter("eve", "staff", KEY, same_key=False), 1)
