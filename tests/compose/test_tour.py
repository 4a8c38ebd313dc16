"""What the documents tell people to paste, pasted into one cluster.

The other guides are followed while the tour's election is open, so nobody waits for its end.
"""

import re
from urllib.request import urlopen

import pytest

from compose.engine import ROOT, V2, compose_command, docker, needs_engine, run
from compose.project import WEB, Project
from support.pages.web_server import vote_on_page

pytestmark = needs_engine

DOCUMENTS = ("README.md", "docs/operations/docker-compose.md")
RESULT = "quorate election result"


def tours() -> set[str]:
    """The commands of every section that has a whole election in containers."""
    sections = [
        section
        for document in DOCUMENTS
        for section in re.split(r"^#+ ", (ROOT / document).read_text(), flags=re.MULTILINE)
        if "docker compose up" in section and "quorate vote " in section
    ]
    blocks = re.compile(r"^```\n(.*?)^```$", re.MULTILINE | re.DOTALL)
    return {"".join(blocks.findall(section)) for section in sections}


def paste(project: Project, lines: str) -> str:
    """Run a document's commands with the Compose that is here; return what they print."""
    if compose_command() != V2:
        lines = lines.replace("up --detach --wait", "up --detach")
        lines = lines.replace("docker compose", " ".join(compose_command()))
    return run("bash", "-euc", lines, environment=project.environment).stdout


@pytest.fixture(scope="module")
def project(new_project):
    """The tour's cluster, in place of the shared one. Both have voted, and the election is open."""
    [tour] = tours()  # all documents say the same
    assert tour.count("quorate vote ") == 2
    with new_project() as project:
        mine = tour[: tour.index(RESULT)]
        mine = mine.replace("PROJECT_NAME=quorate\n", f"PROJECT_NAME={project.name}\n")
        # Nobody waits five minutes. Four commands must fit in: as long as the five before took on
        # this machine, with whatever else it does, and a margin.
        mine = mine.replace("quorate status --wait\n", "quorate status --wait\nSECONDS=0\n")
        mine = mine.replace("--for 5m", '--for "$((SECONDS + 60))s"')
        for voter, choice in (("ada", "Barbara"), ("grace", "Radia (again)")):  # nobody is asked
            mine = mine.replace(f'"New chair" --as {voter}', f'"New chair" "{choice}" --as {voter}')
        paste(project, mine)
        yield project


def test_the_pages_are_for_this_machine_and_may_as_little_as_nodes(project: Project) -> None:
    project.wait_healthy(*WEB)
    for name, port in zip(WEB, project.pages, strict=True):
        known = project.inspect(name)
        host = known["HostConfig"]
        assert (known["Config"]["User"], host["ReadonlyRootfs"]) == ("10001:10001", True)
        assert (host["CapDrop"], host["CapAdd"]) == (["ALL"], None)
        ports = known["NetworkSettings"]["Ports"]
        assert ports == {"7800/tcp": [{"HostIp": "127.0.0.1", "HostPort": str(port)}]}
        with urlopen(f"http://127.0.0.1:{port}/ready", timeout=10) as answer:
            assert answer.status == 200


@pytest.mark.parametrize(
    ("guide", "words"), [("docker-compose.md", "--ca --stopped"), ("upgrading.md", "--wait w1")]
)
def test_a_voter_votes_on_the_page_after_a_new_ca_and_after_an_update(
    project: Project, guide: str, words: str
) -> None:
    blocks = (ROOT / "docs/operations" / guide).read_text().split("```")[1::2]
    [lines] = [block for block in blocks if words in block]
    paste(project, lines.replace("git pull\ndocker compose build\n", ""))
    project.forget_profile()
    project.wait_ready()
    vote_on_page(f"http://127.0.0.1:{project.pages[0]}", project.profile)


def test_the_tour_ends_with_the_result_and_leaves_nothing(project: Project) -> None:
    [tour] = tours()
    [function] = re.findall(r"^quorate\(\) .*\n", tour, re.MULTILINE)
    printed = paste(project, function + tour[tour.index(RESULT) :])
    assert re.search(r"Barbara\s+1\b.*Radia \(again\)\s+1\b", printed, re.DOTALL), printed
    assert not project.containers()
    assert not docker("volume", "ls", "--quiet", "--filter", f"name={project.name}_")
