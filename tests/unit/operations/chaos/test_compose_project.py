"""The Compose project of a chaos run shares nothing with the user's own."""

import json
from pathlib import Path

import pytest

from quorate_client import LocalError
from quorate_operations.chaos.run.cluster import compose_project
from quorate_operations.chaos.run.cluster.compose_project import BUILT_IMAGE, ComposeProject
from quorate_operations.chaos.run.tools import ToolError


class FakeDocker:
    """Answers the project's commands, and records them with their environments."""

    def __init__(self, project: ComposeProject) -> None:
        self.calls: list[tuple[tuple[str, ...], dict[str, str]]] = []
        self.versions = {"docker": "2.29.1"}
        service = {
            "image": project.image,
            "networks": {"cluster": None},
            "volumes": [
                {"type": "volume", "source": "data"},
                {"type": "bind", "source": "/dev/null"},
            ],
        }
        self.config = {
            "services": {name: dict(service) for name in ("init", "n1", "n2", "n3")},
            "networks": {"cluster": {"name": f"{project.name}_cluster"}},
            "volumes": {"data": {"name": f"{project.name}_data"}},
        }

    async def run(self, *command: str, environment=None) -> str:
        self.calls.append((command, environment))
        if "--short" in command:
            if command[0] not in self.versions:
                raise ToolError("not found")
            return self.versions[command[0]]
        return json.dumps(self.config) if "config" in command else ""


@pytest.fixture
def project(tmp_path: Path) -> ComposeProject:
    return ComposeProject(Path("docker-compose.yml"), tmp_path, ("n1", "n2", "n3"), image=None)


@pytest.fixture
def docker(project: ComposeProject, monkeypatch: pytest.MonkeyPatch) -> FakeDocker:
    fake = FakeDocker(project)
    monkeypatch.setattr(compose_project, "run_tool", fake.run)
    return fake


async def test_compose_gets_none_of_the_users_settings(project, docker, monkeypatch) -> None:
    for name in ("COMPOSE_PROJECT_NAME", "COMPOSE_FILE", "QUORATE_DOMAIN", "QUORATE_IMAGE"):
        monkeypatch.setenv(name, "real")
    monkeypatch.setenv("QUORATE_LAB", "1")
    monkeypatch.setenv("BASE_IMAGE", "mine")
    await project.configure()
    await project.start()

    [(command, environment)] = [call for call in docker.calls if "up" in call[0]]
    assert "real" not in environment.values()
    assert environment["QUORATE_IMAGE"] == BUILT_IMAGE
    assert environment["QUORATE_LAB"] == ""
    assert environment["BASE_IMAGE"] == "mine"
    assert f"--project-name={project.name}" in command
    assert "--no-build" in command
    [env_file] = [word.partition("=")[2] for word in command if word.startswith("--env-file=")]
    assert Path(env_file).read_text() == ""  # noqa: ASYNC240


@pytest.mark.parametrize(
    ("settings", "problem"),
    [
        ({"image": "quorate:local"}, "n2 does not take its image from QUORATE_IMAGE alone"),
        ({"build": {"tags": ["quorate:local"]}}, "n2 does not take its image from"),
        ({"depends_on": {"desk": {}}}, "n2 depends on desk"),
        ({"container_name": "n2"}, "n2 has the setting container_name"),
        ({"volumes_from": ["container:real"]}, "n2 has the setting volumes_from"),
        ({"network_mode": "host"}, "n2 has the network_mode host"),
        ({"volumes": [{"type": "bind", "source": "/srv/n2"}]}, "n2 mounts /srv/n2 from this"),
    ],
)
async def test_service_that_reaches_beyond_the_project_is_refused(
    project, docker, settings, problem
) -> None:
    docker.config["services"]["n2"] |= settings
    with pytest.raises(LocalError, match=f"not safe for a chaos run: {problem}"):
        await project.configure()


@pytest.mark.parametrize(
    ("section", "name", "settings"),
    [
        ("volumes", "data", {"name": "quorate_data"}),
        ("volumes", "data", {"external": True}),
        ("volumes", "data", {"driver_opts": {"device": "/srv/n1"}}),
        ("networks", "cluster", {"name": "quorate_cluster"}),
        ("networks", "cluster", {"external": True}),
    ],
)
async def test_shared_volume_or_network_is_refused(
    project, docker, section, name, settings
) -> None:
    docker.config[section][name] |= settings
    with pytest.raises(LocalError, match=f"{name}, which other projects may share"):
        await project.configure()


async def test_file_of_another_product_is_refused(project, docker) -> None:
    del docker.config["services"]["init"]
    with pytest.raises(LocalError, match="it has no service init"):
        await project.configure()


@pytest.mark.parametrize("versions", [{}, {"docker-compose": "1.29.2"}])
async def test_missing_or_old_compose_is_refused(project, docker, versions) -> None:
    docker.versions = versions
    with pytest.raises(LocalError, match="needs Docker with Compose 2 or newer"):
        await project.configure()


async def test_removal_looks_only_for_the_projects_label(project, docker) -> None:
    await project.remove()
    label = f"--filter=label=com.docker.compose.project={project.name}"
    assert [label in command for command, _ in docker.calls] == [True, True, True]
