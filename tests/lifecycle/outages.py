"""What happens to three nodes between two steps. The model knows nothing of it."""

from lifecycle.installation import until
from lifecycle.nodes import NAMES
from quorate_client.purging import wait_for_purge


def disturb(world, choose):
    """Let an outage begin, go on or end. A majority is ready afterwards."""
    here = world.installation
    nodes = here.nodes
    if nodes.absent and choose.chance("it lasts", 0.6):
        if choose.chance("a reboot", 0.2):
            world.say(f"the others are restarted without {nodes.absent}")
            nodes.restart(*(each for each in NAMES if each != nodes.absent))
            until(here.is_ready, "the majority is ready")
        return
    if nodes.absent:
        world.say(f"{nodes.absent} is back")
        nodes.bring_back()
        until(here.is_ready, "all nodes are ready")
        assert not wait_for_purge(here.client), "it keeps what was erased meanwhile"
    name = choose.one("node", NAMES)
    outages = {"dead": nodes.kill, "frozen": nodes.freeze, "restarted": nodes.restart}
    outage = choose.one("outage", outages)
    world.say(f"{name} is {outage}")
    outages[outage](name)
    until(here.is_ready, "the majority is ready")
