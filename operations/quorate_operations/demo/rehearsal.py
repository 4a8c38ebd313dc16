"""The rehearsal: a cluster and sample files, for people to try a secret ballot with.

They type the commands of officers, trustees and voters in a second terminal. All waiting periods
are set to zero.
"""

import asyncio
from datetime import datetime, timedelta
from pathlib import Path

from quorate_client import (
    Profile,
)
from quorate_operations.demo.common import (
    NODES,
    Display,
    plan_on_free_ports,
)
from quorate_operations.processes.tasks import wait_first
from quorate_operations.provision import provision
from quorate_operations.supervisor.events import Event
from quorate_operations.supervisor.leader import wait_until_ready
from quorate_operations.supervisor.run import Supervisor

OPEN_MINUTES = 20
MEMBERS = ("Dee Dunn", "Eli East", "Fay Fox", "Gus Gold", "Hal Hill", "Ida Ives", "Jon Jay")
_BOARD = """\
name = "board"
groups = ["members"]
trustees = ["Ada", "Bea", "Cyn"]       # play each in turn, or ask two friends
ends = {ends}     # change it before `freeze`, if you need longer

min_class = 1                          # a real election has none of these lines
min_cast = 1
wait_board = 0
wait_last = 0
complaints = 0

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann Archer", "Ben Bold"]
"""


class Rehearsed:
    """The result of a rehearsal, which has no checks."""

    passed = True


async def rehearse(directory: Path, display: Display) -> Rehearsed:
    """Run a new cluster in `directory`, with sample files beside it, until cancelled."""
    provision(directory, plan_on_free_ports(NODES))
    profile = Profile.load(directory)

    def note(event: Event) -> None:
        display.show(event.line, style=event.style)

    async with Supervisor(directory, profile, note, restart=True, needed=NODES) as supervisor:
        await wait_first(_prepare_rehearsal(profile, directory, display), supervisor.failed())
    return Rehearsed()


async def _prepare_rehearsal(profile: Profile, directory: Path, display: Display) -> None:
    await wait_until_ready(profile, lambda _: None)
    office = directory.parent / "office"
    office.mkdir()
    ends = datetime.now().astimezone().replace(microsecond=0) + timedelta(minutes=OPEN_MINUTES)
    (office / "board.toml").write_text(_BOARD.format(ends=ends.isoformat()))
    rows = "".join(f"{name},members\n" for name in MEMBERS)
    (office / "members.csv").write_text(f"name,group\n{rows}")
    for name in ("ada", "bea", "cyn"):
        (directory.parent / name).mkdir()
    display.show("")
    display.show("The cluster runs until you press Ctrl-C. In a second terminal:", style="bold")
    for line in (
        f"cd {office}",
        f"export QUORATE_CLUSTER={directory}",
        "quorate roll import members.csv --codes letters.csv",
        "quorate election draft board.toml",
    ):
        display.show(f"  {line}")
    display.show("Each command says what comes next, as does quorate election status board.toml")
    display.show("The trustees have folders of their own: ../ada, ../bea and ../cyn.")
    await asyncio.Event().wait()
