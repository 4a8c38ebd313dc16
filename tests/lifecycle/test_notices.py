"""Each notice stops the ballots that are open, and gets its own mail."""

from contextlib import closing

import pytest

from lifecycle.choices import Choices
from lifecycle.officers.desk import Desk
from lifecycle.steps.corrections import post_notice
from lifecycle.steps.mail import invite
from lifecycle.test_interfaces import CHOOSE, Scene
from lifecycle.world import World


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize("kind", ["plain", "secret"])
def test_the_desk_offers_a_mail_after_each_notice(kind):
    with closing(World()) as world:
        world.start(lambda _: None)
        world.officer = Desk(world)
        scene = Scene(world)
        scene.club.has_electorates = True
        invite(world, CHOOSE, election := scene.announce("board", kind))
        for each in scene.people[:2]:
            world.shown.clear()
            post_notice(world, Choices(each.name))
            assert "The ballot has changed. Tell the members" in " ".join(
                " ".join(world.shown).split()
            )
            after = world.installation.browser.get("/election", params={"name": election.name})
            assert "The ballot has changed" not in after.text
            scene.vote(election, [each])
        scene.check()
