"""The supervisor with fake processes: restarts, new nodes, web servers and shutdown."""

import asyncio
import json
import os
import shutil
import signal
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

import pytest
import tomli_w

from quorate_cli.main import main
from quorate_client.errors import LocalError, NotDone
from quorate_client.profile import Node, Profile
from quorate_operations.cluster_folder import BOOTSTRAP_MARKER
from quorate_operations.processes.process_table import WebServer, running_web_servers, web_servers
from quorate_operations.processes.tasks import running as running_tasks
from quorate_operations.provision import plan_cluster, provision
from quorate_operations.supervisor import new_nodes, run
from quorate_operations.supervisor.events import (
    Died,
    Event,
    Left,
    Restarting,
    Started,
    Stopped,
    Unfit,
)
from quorate_operations.supervisor.run import Backoff, Supervisor
from quorate_operations.supervisor.services import supervise_web_servers
from support.nodes.cluster import eventually
from support.processes.fake_processes import SLEEPS, sleeper

PROFILE = Profile((Node("n1", "127.0.0.1:1"), Node("n2", "127.0.0.1:2")), lab=True, cluster_id="ab")
THREE = Profile((*PROFILE.nodes, Node("n3", "127.0.0.1:3")), lab=True, cluster_id="ab")
NODE_SLEEPS = "import time; time.sleep(600)"
WIPED = "import sys; sys.stderr.write('error: wiped; see --replace\\n'); sys.exit(6)"
DIES_ONCE = """
import pathlib, sys, time
mark = pathlib.Path(sys.argv[1])
if mark.exists(): time.sleep(600)
mark.touch()
sys.exit('out of luck')
"""


class NoPause(Backoff):
    def delay_s(self, uptime_s: float) -> float:
        super().delay_s(uptime_s)
        return 0.0


class Events(list[Event]):
    """The reported events, and a way to wait for one."""

    def __init__(self) -> None:
        super().__init__()
        self._news = asyncio.Event()

    def __call__(self, event: Event) -> None:
        self.append(event)
        self._news.set()

    async def wait_for(self, wanted: Callable[[Event], bool], times: int = 1) -> Event:
        while len(found := [event for event in self if wanted(event)]) < times:
            self._news.clear()
            await self._news.wait()
        return found[-1]

    def pids(self) -> list[int]:
        return [event.pid for event in self if isinstance(event, Started)]


def supervisor(
    folder: Path,
    events: Events,
    code: str,
    *arguments: str,
    restart: bool = False,
    grace_s: float = 10.0,
) -> Supervisor:
    def command(node: Node) -> Sequence[str]:
        return [
            sys.executable,
            "-c",
            code if node.name == "n1" else NODE_SLEEPS,
            *arguments,
        ]

    return Supervisor(
        folder, PROFILE, events, restart=restart, command=command, backoff=NoPause, grace_s=grace_s
    )


def run_pids(folder: Path) -> list[int | None]:
    return [node["pid"] for node in json.loads((folder / "run.json").read_text())["nodes"]]


def gone(pids: Sequence[int]) -> bool:
    return not any(Path(f"/proc/{pid}").exists() for pid in pids)


def died(event: Event) -> bool:
    return isinstance(event, Died)


def started(event: Event) -> bool:
    return isinstance(event, Started)


def unfit(event: Event) -> bool:
    return isinstance(event, Unfit)


async def test_no_node_outlives_the_supervisor(tmp_path: Path) -> None:
    events = Events()
    async with supervisor(tmp_path, events, NODE_SLEEPS) as running:
        assert run_pids(tmp_path) == events.pids()
        assert running.running("n1")
    assert gone(events.pids())
    assert not (tmp_path / "run.json").exists()
    assert [type(event) for event in events] == [Started, Started, Stopped]


async def test_no_node_outlives_an_error_in_the_supervisors_block(tmp_path: Path) -> None:
    events = Events()
    with pytest.raises(ZeroDivisionError):
        async with supervisor(tmp_path, events, NODE_SLEEPS):
            raise ZeroDivisionError
    assert gone(events.pids())
    assert not (tmp_path / "run.json").exists()


async def test_started_nodes_are_stopped_when_a_later_one_cannot_start(tmp_path: Path) -> None:
    events = Events()

    def command(node: Node) -> Sequence[str]:
        program = sys.executable if node.name == "n1" else str(tmp_path / "missing")
        return [program, "-c", NODE_SLEEPS]

    with pytest.raises(LocalError, match="missing"):
        async with Supervisor(tmp_path, PROFILE, events, restart=True, command=command):
            raise AssertionError
    assert len(events.pids()) == 1
    assert gone(events.pids())
    assert not (tmp_path / "run.json").exists()


async def test_a_death_is_reported_with_the_last_log_line(tmp_path: Path) -> None:
    events = Events()
    async with supervisor(tmp_path, events, "raise SystemExit('out of [red]luck')"):
        event = await events.wait_for(died)
        assert event == Died("n1", "exit status 1", "out of [red]luck", None)
        assert run_pids(tmp_path) == [None, events.pids()[1]]


async def test_dead_nodes_are_restarted_on_request(tmp_path: Path) -> None:
    events = Events()
    mark = str(tmp_path / "mark")
    async with supervisor(tmp_path, events, DIES_ONCE, mark, restart=True) as running:
        await events.wait_for(started, times=3)
        assert events[2] == Died("n1", "exit status 1", "out of luck", 0.0)
        assert run_pids(tmp_path) == [events.pids()[2], events.pids()[1]]
        assert running.running("n1")
    assert gone(events.pids())


async def test_a_node_that_is_held_stays_down_until_released(tmp_path: Path) -> None:
    events = Events()
    async with supervisor(tmp_path, events, NODE_SLEEPS, restart=True) as running:
        running.kill("n1")
        assert await events.wait_for(died) == Died("n1", "SIGKILL", "", None)
        os.kill(events.pids()[1], signal.SIGKILL)  # another one, by hand: it comes back
        await events.wait_for(lambda event: isinstance(event, Started) and event.name == "n2", 2)
        assert not running.running("n1")
        running.release("n1")
        await events.wait_for(lambda event: isinstance(event, Started) and event.name == "n1", 2)


async def test_a_bad_configuration_is_not_tried_again(tmp_path: Path) -> None:
    events = Events()
    code = "import sys; sys.stderr.write('error: port 1 is taken\\n'); sys.exit(6)"
    with pytest.raises(LocalError, match=r"^n1 did not start: port 1 is taken$"):
        async with supervisor(tmp_path, events, code, restart=True) as running:
            await running.failed()
    assert gone(events.pids())


def unfit_by_its_disk(folder: Path, name: str) -> Unfit:
    to_do = f"then stop this and run: quorate up {folder} --replace {name}"
    return Unfit(name, "wiped; see --replace", to_do)


def three(folder: Path, events: Events, *unfit: str, needed: int | None = None) -> Supervisor:
    """A supervisor of three nodes, some of which can't run."""

    def command(node: Node) -> Sequence[str]:
        return [sys.executable, "-c", WIPED if node.name in unfit else NODE_SLEEPS]

    return Supervisor(
        folder, THREE, events, restart=True, needed=needed, command=command, backoff=NoPause
    )


async def test_a_node_that_is_unfit_stays_down_with_its_reason_and_the_others_go_on(
    tmp_path: Path,
) -> None:
    events = Events()
    async with three(tmp_path, events, "n2") as running:
        assert await events.wait_for(unfit) == unfit_by_its_disk(tmp_path, "n2")
        assert [running.running(name) for name in ("n1", "n2", "n3")] == [True, False, True]
        assert run_pids(tmp_path)[1] is None
        os.kill(events.pids()[0], signal.SIGKILL)  # the others are still looked after
        again = await events.wait_for(started, times=4)
        assert isinstance(again, Started)
        assert again.name == "n1"
    assert [event.name for event in events if isinstance(event, Started)].count("n2") == 1


async def test_node_that_is_unfit_for_another_reason_gets_no_hint_to_replace_it(
    tmp_path: Path,
) -> None:
    events = Events()
    code = "import sys; sys.stderr.write('error: port 1 is taken\\n'); sys.exit(6)"

    def command(node: Node) -> Sequence[str]:
        return [sys.executable, "-c", code if node.name == "n1" else NODE_SLEEPS]

    async with Supervisor(tmp_path, THREE, events, restart=True, command=command):
        assert await events.wait_for(unfit) == Unfit("n1", "port 1 is taken", "")


@pytest.mark.long
async def test_a_node_is_told_to_replace_its_disk_at_its_first_start_only(tmp_path: Path) -> None:
    events = Events()
    code = f"""
import pathlib, sys, time
with pathlib.Path({str(tmp_path)!r}, sys.argv[1]).open("a") as told: print(sys.argv[2:], file=told)
time.sleep(600 if sys.argv[1] != "n1" else 0)
sys.exit(3)
"""

    def command(node: Node) -> Sequence[str]:
        return [sys.executable, "-c", code, node.name]

    async with Supervisor(
        tmp_path, THREE, events, restart=True, replace=["n1"], command=command, backoff=NoPause
    ):
        await events.wait_for(lambda event: isinstance(event, Died), times=3)
        while not (tmp_path / "n2").exists():  # noqa: ASYNC110  a file has no event
            await asyncio.sleep(0.01)
    reported = (tmp_path / "n1").read_text().splitlines()
    assert reported[:3] == ["['--replace']", "[]", "[]"]
    assert (tmp_path / "n2").read_text().startswith("[]")


async def test_the_supervisor_fails_when_no_majority_can_run(tmp_path: Path) -> None:
    events = Events()
    with pytest.raises(LocalError, match=r"^n[12] did not start: wiped; see --replace$"):
        async with three(tmp_path, events, "n1", "n2") as running:
            await running.failed()
    assert gone(events.pids())


async def test_joining_node_does_not_count_towards_the_majority(tmp_path: Path) -> None:
    for name in ("n2", "n3"):
        (tmp_path / "nodes" / name / "data").mkdir(parents=True)
        (tmp_path / "nodes" / name / "data/newborn.json").write_text('{"joining": true}')
    events = Events()
    async with three(tmp_path, events, "n2", "n3") as running:
        await events.wait_for(unfit, times=2)
        assert running.running("n1")


async def test_supervisor_fails_at_one_unfit_node_if_all_are_needed(tmp_path: Path) -> None:
    events = Events()
    with pytest.raises(LocalError, match=r"^n3 did not start"):
        async with three(tmp_path, events, "n3", needed=3) as running:
            await running.failed()
    assert gone(events.pids())


async def test_a_node_that_becomes_unfit_later_is_not_started_again_either(tmp_path: Path) -> None:
    events = Events()
    code = f"""
import os, pathlib, signal
mark = pathlib.Path({str(tmp_path / "mark")!r})
if not mark.exists():
    mark.touch()
    os.kill(os.getpid(), signal.SIGKILL)
{WIPED}
"""

    def command(node: Node) -> Sequence[str]:
        return [sys.executable, "-c", code if node.name == "n1" else NODE_SLEEPS]

    async with Supervisor(
        tmp_path, THREE, events, restart=True, command=command, backoff=NoPause
    ) as running:
        assert await events.wait_for(unfit) == unfit_by_its_disk(tmp_path, "n1")
        assert not running.running("n1")
    assert [event.how for event in events if isinstance(event, Died)] == ["SIGKILL"]


async def test_a_removed_node_is_neither_restarted_nor_counted(
    tmp_path: Path,
) -> None:
    events = Events()

    def command(node: Node) -> Sequence[str]:
        code = NODE_SLEEPS if node.name == "n1" else "import sys; sys.exit(72)"
        return [sys.executable, "-c", code]

    async with Supervisor(tmp_path, THREE, events, restart=True, command=command, backoff=NoPause):
        await events.wait_for(lambda event: isinstance(event, Left), times=2)  # n1 is enough now
        assert run_pids(tmp_path) == [events.pids()[0]]
    assert len(events.pids()) == len(THREE.nodes)


async def test_node_that_joins_is_supervised_like_the_others(tmp_path: Path) -> None:
    events = Events()
    async with supervisor(tmp_path, events, NODE_SLEEPS, restart=True) as running:
        assert not running.supervises("n3")
        await running.join(THREE.nodes[2])
        assert running.supervises("n3")
        assert run_pids(tmp_path) == events.pids()
        os.kill(events.pids()[2], signal.SIGKILL)
        await events.wait_for(lambda event: isinstance(event, Started) and event.name == "n3", 2)
    assert gone(events.pids())


@pytest.mark.parametrize(("status", "words"), [(74, "disk refused to write"), (70, "be wrong")])
async def test_a_node_that_stopped_itself_restarts_with_backoff(
    tmp_path: Path, status: int, words: str
) -> None:
    events = Events()
    pauses: list[float] = []

    class Noted(Backoff):
        def delay_s(self, uptime_s: float) -> float:
            pauses.append(super().delay_s(uptime_s))
            return 0.0

    code = f"import sys; sys.stderr.write('CRITICAL the disk is full\\n'); sys.exit({status})"

    def command(node: Node) -> Sequence[str]:
        return [sys.executable, "-c", code if node.name == "n1" else NODE_SLEEPS]

    async with Supervisor(tmp_path, PROFILE, events, restart=True, command=command, backoff=Noted):
        event = await events.wait_for(died, times=4)
    assert isinstance(event, Died)
    assert event.how.startswith(f"exit status {status} (")
    assert words in event.line
    assert "the disk is full" in event.line
    assert pauses[:4] == [1, 2, 4, 8]


NOT_YET = "import sys; sys.stderr.write('error: the clock is not set\\n'); sys.exit(75)"


async def test_a_node_that_can_not_start_yet_is_tried_again(tmp_path: Path) -> None:
    events = Events()
    mark = tmp_path / "mark"
    code = f"import pathlib\nif pathlib.Path({str(mark)!r}).exists():\n {NODE_SLEEPS}\n{NOT_YET}"
    async with supervisor(tmp_path, events, code, restart=True) as running:
        again = await events.wait_for(died, times=3)
        assert isinstance(again, Died)
        assert again.last_line == "error: the clock is not set"
        mark.touch()
        while not running.running("n1"):  # noqa: ASYNC110  it may die once more
            await asyncio.sleep(0.01)


async def test_a_temporary_failure_without_restart_suggests_restart(tmp_path: Path) -> None:
    events = Events()

    def command(node: Node) -> Sequence[str]:
        return [sys.executable, "-c", NOT_YET if node.name == "n1" else NODE_SLEEPS]

    async with Supervisor(tmp_path, THREE, events, restart=False, command=command):
        event = await events.wait_for(unfit)
    assert event == Unfit("n1", "the clock is not set", "with --restart it is tried again")


async def test_too_many_nodes_that_cannot_start_yet_raise_not_done(
    tmp_path: Path,
) -> None:
    with pytest.raises(NotDone, match=r"^n1 did not start: the clock is not set; with --restart"):
        async with supervisor(tmp_path, Events(), NOT_YET) as running:
            await running.failed()


async def test_a_failed_restart_stops_no_other_node(tmp_path: Path) -> None:
    """As when the machine is out of processes, or the program is just being replaced."""
    events = Events()
    program = tmp_path / "python"
    program.symlink_to(sys.executable)

    def command(node: Node) -> Sequence[str]:
        return [
            str(program) if node.name == "n1" else sys.executable,
            "-c",
            NODE_SLEEPS,
        ]

    async with Supervisor(
        tmp_path, PROFILE, events, restart=True, command=command, backoff=NoPause
    ) as running:
        program.unlink()
        os.kill(events.pids()[0], signal.SIGKILL)
        event = await events.wait_for(died, times=3)
        assert isinstance(event, Died)
        assert event.how == f"{program}: No such file or directory"
        assert running.running("n2")
        program.symlink_to(sys.executable)
        await events.wait_for(started, times=3)


async def test_held_node_does_not_count_as_permanently_down(tmp_path: Path) -> None:
    events = Events()
    async with supervisor(tmp_path, events, "raise SystemExit(1)") as running:
        running.kill("n2")
        waiting = asyncio.create_task(running.failed())
        await events.wait_for(died, times=2)
        assert not waiting.done()  # n2 is only held
        waiting.cancel()
    assert gone(events.pids())


async def test_node_that_ignores_sigterm_is_killed_when_hurried(tmp_path: Path) -> None:
    events = Events()
    code = "import signal, time; signal.signal(15, 1); print('up', flush=True); time.sleep(600)"
    log = tmp_path / "logs" / "n1.log"
    running = supervisor(tmp_path, events, code, grace_s=600)
    async with running:
        while not log.exists() or "up" not in log.read_text():  # noqa: ASYNC110  a file
            await asyncio.sleep(0.01)
        running.hurry()
    assert gone(events.pids())


def test_backoff_doubles_to_30_s_and_resets_after_a_long_uptime() -> None:
    backoff = Backoff()
    assert [backoff.delay_s(0.1) for _ in range(7)] == [1, 2, 4, 8, 16, 30, 30]
    assert [backoff.delay_s(3600), backoff.delay_s(1)] == [1, 2]


FIRST = Node("n1", "127.0.0.1:1")
UNFIT = "import sys; sys.exit(6)"


def lay_out(folder: Path, *names: str) -> None:
    """Write a profile, and a folder as it is before a node's first start."""
    for name in names:
        data = folder / "nodes" / name / "data"
        if not data.exists():
            data.mkdir(parents=True)
            (data / BOOTSTRAP_MARKER).touch()
    nodes = [
        {"name": name, "client": f"127.0.0.1:{number}"} for number, name in enumerate(names, 1)
    ]
    (folder / "cluster.toml").write_text(
        tomli_w.dumps({"cluster_id": "ab", "lab": True, "nodes": nodes})
    )


async def test_a_node_whose_folder_is_new_is_started_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(new_nodes, "NEW_NODE_POLL_S", 0.01)
    events: list[Event] = []

    def command(node: Node) -> Sequence[str]:
        return [sys.executable, "-c", UNFIT if node.name == "n2" else NODE_SLEEPS]

    def started() -> list[str]:
        return [event.name for event in events if isinstance(event, Started)]

    lay_out(tmp_path, "n1")
    async with Supervisor(
        tmp_path,
        Profile((FIRST,), lab=True, cluster_id="ab"),
        events.append,
        restart=False,
        needed=1,
        command=command,
    ) as running:
        looking = asyncio.create_task(new_nodes.start_new_nodes(tmp_path, running, events.append))
        await asyncio.sleep(0)  # it notes what is there already
        lay_out(tmp_path, "n1", "n2")
        while running.supervises("n2") or "n2" not in started():  # noqa: ASYNC110  it ends by itself
            await asyncio.sleep(0.01)
        lay_out(tmp_path, "n1", "n2", "n3")
        while "n3" not in started():  # noqa: ASYNC110  a folder has no event
            await asyncio.sleep(0.01)
        looking.cancel()
    assert started() == ["n1", "n2", "n3"]


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    provision(tmp_path / "c", plan_cluster(nodes=2, client_port=1, lab=True))
    return tmp_path / "c"


class StandIn(WebServer):
    """What runs `code`, and looks like an entrance in the process table."""

    code = SLEEPS

    @property
    def command(self) -> list[str]:
        """Its command line."""
        return [sys.executable, "-c", self.code, *super().command[3:]]


async def test_web_servers_restart_unless_misconfigured_and_none_is_left(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(run, "MIN_BACKOFF_S", 0.0)
    unfit = type("Unfit", (StandIn,), {"code": "raise SystemExit(6)"})
    dying = type("Dying", (StandIn,), {"code": "raise SystemExit(1)"})
    first, second = web_servers(folder, 2)
    both = [unfit(folder, first.listen), dying(folder, second.listen), StandIn(folder, "[::1]:9")]
    events = list[Event]()
    enough = asyncio.Event()

    def report(event: Event) -> None:
        events.append(event)
        if sum(isinstance(each, Died) for each in events) > 1 and Unfit in map(type, events):
            enough.set()

    task = asyncio.create_task(supervise_web_servers(both, report, restart=True))
    await enough.wait()
    # The dying one is restarted all the time, so it may or may not be running.
    assert running_web_servers(folder).keys() - {second.listen} == {"[::1]:9"}
    task.cancel()
    with suppress(asyncio.CancelledError):
        await task
    assert running_web_servers(folder) == {}
    unfits = [each.name for each in events if isinstance(each, Started | Unfit)]
    assert unfits.count(both[0].name) == 2, "it was started once"


def test_leftover_web_servers_are_stopped_and_reported(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    [entrance] = web_servers(folder, 1)
    with sleeper(StandIn(folder, entrance.listen).command) as process:
        eventually(
            lambda: running_web_servers(folder) == {"127.0.0.1:401": process.pid}, "it is found"
        )
        assert main(["down", str(folder)]) == 0
        assert running_web_servers(folder) == {}
    output = f"the web server at 127.0.0.1:401 has stopped (pid {process.pid})\n"
    assert capsys.readouterr().out == output


def test_a_missing_web_toml_is_explained(folder: Path) -> None:
    (folder / "web.toml").unlink()
    with pytest.raises(LocalError, match=r'create it with the line: cluster = "cluster.toml"'):
        web_servers(folder, 1)


STUCK_ONCE = DIES_ONCE.replace("'out of luck'", "76")


async def test_a_stuck_node_is_restarted_without_the_restart_option(tmp_path: Path) -> None:
    events = Events()
    async with supervisor(tmp_path, events, STUCK_ONCE, str(tmp_path / "mark")) as running:
        event = await events.wait_for(died)
        assert "it was stuck for a minute, and ended itself); back in" in event.line
        await events.wait_for(started, times=3)
        assert running.running("n1")


async def test_a_stuck_web_server_is_restarted_without_the_restart_option(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(run, "MIN_BACKOFF_S", 0.0)
    command = [sys.executable, "-c", STUCK_ONCE, str(tmp_path / "mark")]
    monkeypatch.setattr(WebServer, "command", command)
    events = Events()
    servers = [WebServer(tmp_path, "127.0.0.1:1")]
    async with running_tasks([supervise_web_servers(servers, events, restart=False)]):
        event = await events.wait_for(died)
        assert "it was stuck for a minute, and ended itself); back in" in event.line
        await events.wait_for(started, times=2)


async def test_a_restart_request_restarts_only_the_process_that_it_names(tmp_path: Path) -> None:
    (tmp_path / "nodes/n1").mkdir(parents=True)
    events = Events()
    async with supervisor(tmp_path, events, NODE_SLEEPS):
        first_pid = events.pids()[0]
        request = run.restart_request(tmp_path, "n1", first_pid)
        request.touch()
        os.kill(first_pid, signal.SIGTERM)
        await events.wait_for(started, times=3)
        assert events[2] == Restarting("n1")
        assert not request.exists()

        request.touch()
        os.kill(events.pids()[2], signal.SIGTERM)
        assert await events.wait_for(died) == Died("n1", "SIGTERM", "", None)


def move_away(folder: Path) -> None:
    folder.rename(folder.with_name("moved"))


def make_empty(folder: Path) -> None:
    shutil.rmtree(folder)
    folder.mkdir()


def replace_by_copy(folder: Path) -> None:
    move_away(folder)
    (folder / "nodes").mkdir(parents=True)


@pytest.mark.parametrize("has_died", [False, True])
@pytest.mark.parametrize("displace", [move_away, shutil.rmtree, make_empty, replace_by_copy])
async def test_the_supervisor_fails_and_creates_nothing_when_its_folder_is_displaced(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    displace: Callable[[Path], None],
    *,
    has_died: bool,
) -> None:
    monkeypatch.setattr(run, "FOLDER_POLL_S", 0.01)
    folder = tmp_path / "cluster"
    (folder / "nodes").mkdir(parents=True)
    events = Events()
    async with supervisor(folder, events, NODE_SLEEPS, restart=True) as running:
        displace(folder)
        left = list(folder.glob("*"))
        if has_died:
            os.kill(events.pids()[0], signal.SIGKILL)
            await asyncio.to_thread(eventually, lambda: not running.supervises("n1"), "it ends")
        assert list(folder.glob("*")) == left
        with pytest.raises(LocalError, match=r"nodes was .* start Quorate again in its new place"):
            await running.failed()
    assert len(events.pids()) == 2
    assert gone(events.pids())


async def test_a_node_that_stops_itself_is_not_said_to_have_failed_to_start(tmp_path: Path) -> None:
    stops = "print('2027-01-01 12:00:00 CRITICAL raft: this node stops: data was moved'); exit(6)"
    async with supervisor(tmp_path, Events(), stops) as running:
        with pytest.raises(LocalError, match=r"^n1 has stopped: data was moved$"):
            await running.failed()
