"""The arguments of a membership change."""

import pytest


async def test_unknown_purpose_of_a_membership_change_is_refused(scripted):
    with pytest.raises(ValueError, match="one of add, move, replace, not 'remove'"):
        await scripted.client.put_member("n4", "remove")
