"""What happens to three nodes between two steps. The model knows nothing of it."""

from lifecycle.installation import wait_until
from lifecycle.nodes import NAMES
from quorate_client.purging import wait_for_purge


def disturb(world, choose):
    """Let an outage begin, go on or end. A majority is ready afterwards."""
    installation = world.installation
    nodes = installation.nodes
    if nodes.absent and choose.chance("it lasts", 0.6):
        if choose.chance("a reboot", 0.2):
            world.log(f"the others are restarted without {nodes.absent}")
            nodes.restart(*(name for name in NAMES if name != nodes.absent))
            wait_until(installation.is_ready, "the majority is ready")
        return
    if nodes.absent:
        world.log(f"{nodes.absent} is back")
        nodes.bring_back()
        wait_until(installation.is_ready, "all nodes are ready")
        assert not wait_for_purge(installation.client), "it keeps what was erased meanwhile"
    name = choose.pick("node", NAMES)
    outages = {"dead": nodes.kill, "frozen": nodes.freeze, "restarted": nodes.restart}
    outage = choose.pick("outage", outages)
    world.log(f"{name} is {outage}")
    outages[outage](name)
    wait_until(installation.is_ready, "the majority is ready")
