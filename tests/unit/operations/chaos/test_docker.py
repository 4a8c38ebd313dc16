"""Fault injection for containers, with a fake `docker` command.

The tests in tests/compose use real containers.
"""

import json
import os
import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from quorate_client.errors import LocalError, NotDone
from quorate_operations.chaos.docker import ComposeTarget, Project
from quorate_operations.chaos.model import Repair

pytestmark = pytest.mark.long

DOCKER = """\
import json, pathlib, sys
words = sys.argv[1:]
answers = json.loads((pathlib.Path(__file__).parent / "answers.json").read_text())
with (pathlib.Path(__file__).parent / "asked").open("a") as asked:
    asked.write(json.dumps(words) + "\\n")
key = next((key for key in answers if " ".join(words).startswith(key)), None)
if key is None:
    sys.exit("Error: no such thing")
lines = answers[key].splitlines(keepends=True)
if key == "inspect":
    lines = [line for line in lines if "id-{2}{1}".format(*line.split()) in words]
if key == "ps" and "--quiet" in words:
    lines = [line.split()[0] + "\\n" for line in lines]
sys.stdout.writelines(lines)
"""
NETWORK = "p_cluster"


@dataclass
class Engine:
    """A `docker` command that knows the containers of a project."""

    folder: Path
    lines: dict[str, str] = field(default_factory=dict[str, str])
    started_in: dict[str, Path] = field(default_factory=dict[str, Path])

    def container(  # noqa: PLR0913  one argument per thing that is told of it
        self,
        service: str,
        status: str = "running",
        exit_code: int = 0,
        *,
        networks: tuple[str, ...] = (NETWORK,),
        project: str = "p",
        address: str = "172.30.0.2",
        started_in: str = ".",
    ) -> None:
        inside = "".join(f"{network}={address} " for network in networks)
        fields = (f"id-{service}", project, service, status, str(exit_code), inside, "")
        self.lines[service + project] = "\t".join(fields)
        self.started_in[service + project] = self.folder / started_in
        self._tell()

    def asked(self, *verbs: str) -> list[list[str]]:
        """Return the commands with these first words."""
        lines = (self.folder / "asked").read_text().splitlines()
        commands = [[str(word) for word in json.loads(line)] for line in lines]
        return [command for command in commands if command[0] in verbs]

    def _tell(self) -> None:
        answers = {
            "ps": "".join(f"id-{key}\t{folder}\n" for key, folder in self.started_in.items()),
            "inspect": "\n".join(self.lines.values()) + "\n",
            "network ls": f"0123456789abcdef\t{NETWORK}\tcluster\n8888\tp_more\tmore\n",
            "network inspect": "\n",
        }
        answers |= dict.fromkeys(
            ("kill", "pause", "unpause", "start", "network connect", "network disconnect"), ""
        )
        (self.folder / "answers.json").write_text(json.dumps(answers))


@pytest.fixture
def engine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Engine:
    (tmp_path / "stand_in.py").write_text(DOCKER)
    command = tmp_path / "docker"
    command.write_text(f'#!/bin/sh\nexec {sys.executable} {tmp_path}/stand_in.py "$@"\n')
    command.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}{os.pathsep}{os.environ['PATH']}")
    for variable in ("COMPOSE_PROJECT_NAME", "COMPOSE_FILE"):
        monkeypatch.delenv(variable, raising=False)
    monkeypatch.setattr("quorate_operations.chaos.docker.has_iptables", lambda: False)
    monkeypatch.chdir(tmp_path)
    return Engine(tmp_path)


def compose(project: Project | None = None) -> ComposeTarget:
    return ComposeTarget(project or Project("p"), "mend it")


@pytest.mark.long
def test_start_takes_the_killed_containers_or_the_named_ones(engine: Engine) -> None:
    engine.container("n1")
    engine.container("n2", "exited", 137)
    engine.container("n3", "exited", 0)
    assert compose().start().started == ("n2",)
    assert compose().start("n1", "n3").started == ("n3",)
    assert engine.asked("start") == [["start", "id-n2"], ["start", "id-n3"]]


def test_only_node_services_are_listed_as_nodes(engine: Engine) -> None:
    for service in ("n2", "init", "n1", "cli", "n10", "nginx"):
        engine.container(service)
    assert compose().names == ["n1", "n2"]


@pytest.mark.parametrize(
    ("project", "variable", "name"),
    [
        (Project("mine"), "", "mine"),
        (Project("mine", Path("elsewhere/my.yml")), "other", "mine"),
        (Project(), "other", "other"),
    ],
)
def test_a_project_is_selected_by_name(
    engine: Engine, monkeypatch: pytest.MonkeyPatch, project: Project, variable: str, name: str
) -> None:
    monkeypatch.setenv("COMPOSE_PROJECT_NAME", variable)
    engine.container("n1")
    assert compose(project).names == ["n1"]
    assert f"label=com.docker.compose.project={name}" in engine.asked("ps")[0]
    assert "label=com.docker.compose.oneoff=False" in engine.asked("ps")[0]


@pytest.mark.parametrize(
    ("started_in", "project", "variables"),
    [
        (".", Project(), {}),
        ("real", Project(file=Path("real/my.yml")), {}),
        (".", Project(file=Path("my.yml")), {"COMPOSE_PROJECT_NAME": "other"}),
        ("real", Project(), {"COMPOSE_FILE": os.pathsep.join(("real/one.yml", "other/two.yml"))}),
        ("link", Project(file=Path("real/my.yml")), {}),
        ("link", Project(file=Path("link/my.yml")), {}),
        ("real", Project(file=Path("link/my.yml")), {}),
        (".", Project(file=Path("linked.yml")), {}),
        ("real", Project(file=Path("linked.yml")), {}),
    ],
)
def test_a_project_without_a_name_is_found_by_its_real_folder(
    engine: Engine,
    monkeypatch: pytest.MonkeyPatch,
    started_in: str,
    project: Project,
    variables: dict[str, str],
) -> None:
    Path("real").mkdir()
    Path("link").symlink_to("real")
    Path("linked.yml").symlink_to("real/my.yml")
    for variable, value in variables.items():
        monkeypatch.setenv(variable, value)
    engine.container("n1", started_in=started_in)
    engine.container("n1", project="q", started_in="other")

    assert compose(project).names == ["n1"]
    assert engine.asked("inspect")[0][3:] == ["id-n1p"]
    assert "label=com.docker.compose.oneoff=False" in engine.asked("ps")[0]


def test_the_project_of_another_folder_is_not_taken(engine: Engine) -> None:
    engine.container("n1", started_in="other")
    with pytest.raises(LocalError, match=f"no nodes .*working_dir={engine.folder}"):
        compose(Project())


def test_of_two_projects_one_must_be_named(engine: Engine) -> None:
    engine.container("n1", project="p")
    engine.container("n1", project="q")
    with pytest.raises(LocalError, match=r"which project\? name one of p, q"):
        compose(Project())


def test_finding_no_node_reports_where_it_searched(engine: Engine) -> None:
    engine.container("init")
    with pytest.raises(LocalError, match=r"no nodes .*project=p"):
        compose()


def test_dockers_error_message_is_passed_on(engine: Engine) -> None:
    (engine.folder / "answers.json").write_text("{}")
    with pytest.raises(LocalError, match=r"`docker ps --all` failed: Error: no such thing"):
        compose()


def test_missing_docker_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "/nowhere")
    with pytest.raises(LocalError, match="the `docker` command, which is not found"):
        compose()


def test_killing_a_node_prints_the_command_that_starts_it(engine: Engine) -> None:
    engine.container("n1")
    broken = compose(Project("p", Path("a b.yml"))).kill("n1")
    assert "docker compose --file 'a b.yml' --project-name p start n1" in broken.follows
    assert engine.asked("kill") == [["kill", "id-n1"]]


@pytest.mark.parametrize("status", ["exited", "created", "restarting", "dead"])
def test_a_stopped_container_is_not_killed_paused_or_cut(engine: Engine, status: str) -> None:
    engine.container("n1", status)
    engine.container("n2")
    cluster = compose()
    kinds: list[Callable[[], object]] = [
        lambda: cluster.kill("n1"),
        lambda: cluster.pause("n1"),
        lambda: cluster.cut("n2", "n1"),
    ]
    for do in kinds:
        with pytest.raises(NotDone, match="n1 is down already"):
            do()
    assert engine.asked("kill", "pause") == []


def test_a_node_is_cut_off_by_taking_it_out_of_the_nodes_network(engine: Engine) -> None:
    engine.container("n1", networks=(NETWORK, "p_more"))
    compose().cut_off("n1")
    assert ["network", "disconnect", NETWORK, "id-n1"] in engine.asked("network")


def test_healing_undoes_all_that_was_done_and_nothing_else(engine: Engine) -> None:
    engine.container("n1", "paused")
    engine.container("n2", "exited", 137, networks=())
    engine.container("n3", "exited", 0)
    engine.container("n4")
    mended = compose().heal()
    assert mended == Repair(
        resumed=("n1",), started=("n2",), joined=(("n2", "all the others"),), unknown=None
    )
    changes = [each for each in engine.asked("unpause", "start", "network") if "id-n" in each[-1]]
    assert changes == [
        ["unpause", "id-n1"],
        ["network", "connect", "--alias", "n2", NETWORK, "id-n2"],
        ["start", "id-n2"],
    ]


def test_states_show_the_faults(engine: Engine) -> None:
    engine.container("n1", "paused")
    engine.container("n2", networks=("p_more",))
    engine.container("n3", "exited", 137)
    shown = [(state.name, state.state, state.cut_off_from) for state in compose().states()]
    assert shown == [
        ("n1", "paused", ("n2",)),
        ("n2", "running", ("n1", "n3")),
        ("n3", "down", ("n2",)),
    ]


def test_containers_on_an_invisible_bridge_cannot_be_partitioned(engine: Engine) -> None:
    engine.container("n1")
    engine.container("n2", address="172.30.0.3")
    with pytest.raises(LocalError, match=r"not on this machine.*`partition NODE`"):
        compose().cut("n1", "n2")
