"""The manual's commands, pasted into one server from its first start to its loss.

It runs on localhost, gets a new CA, an upgrade and a domain, and is restored from its backups. All
that happens while the tour's election is open, so nobody waits for its end.
"""

import json
import re
import shutil
import socket
import ssl
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from textwrap import dedent
from urllib.parse import parse_qs, urlsplit
from urllib.request import urlopen

import pytest
from playwright.sync_api import expect, sync_playwright

from compose.engine import ROOT, can_wait, compose_command, docker, host_address, needs_engine, run
from compose.pebble import HOST, pebble
from compose.project import LABEL, TIMEOUT_S, WEB, Project
from quorate_client import Client
from quorate_office.accounts.store import AccountStore
from quorate_office.checks.backup_status import BackupStatus
from support.browsers.booth_voter import Visitor
from support.nodes.cluster import eventually
from support.pages.chromium import FULL_BROWSER, HEADLESS_SHELL, launch_options
from support.pages.hosted_desk import enrol
from support.pages.https import DOMAIN
from support.pages.secret_ballot import NODES_MS, links_of_letters, start_secret_ballot
from support.pages.web_server import vote_on_page
from support.pages.window import DESKTOP, TIMEOUT_MS, Window
from support.services.off_site import sftp_server

pytestmark = [*needs_engine, pytest.mark.extended]

RESULT, DOWN = "quorate election result", "docker compose down --volumes"
UP = "docker compose up --detach --wait\n"
SITE, DESK, PORTAL = f"https://{DOMAIN}", f"https://desk.{DOMAIN}", f"members.{DOMAIN}"
TITLE = "Treasurer"
MEMBERS = b"name,email\nZoe Adler,zoe@example.org\nTom Berg,tom@example.org\nMia Cole,\n"
SERVERS = (*WEB, "desk", "backups")
GUIDES = ("compose-server.md", "compose-maintenance.md", "compose-emergencies.md")

expect.set_options(timeout=TIMEOUT_MS)


def blocks(guide: str) -> list[str]:
    text = (ROOT / "docs/operations" / guide).read_text()
    return [dedent(each) for each in text.split("```")[1::2]]


def block(words: str) -> str:
    """Return the one block of commands that has these words."""
    [found] = [each for guide in GUIDES for each in blocks(guide) if words in each]
    return found


def tour() -> str:
    """Return the commands from "Start the containers" to "Take it down"."""
    every = "".join(blocks("docker-compose.md"))
    return every[: every.index(DOWN) + len(DOWN)]


def paste(project: Project, lines: str) -> str:
    """Run a document's commands with the Compose that is here; return what they print."""
    lines = lines.replace("git pull\n", "").replace("docker compose build\n", "")
    lines = lines.replace("docker tag quorate:local quorate:previous\n", "")
    lines = re.sub(r"ssh \S+ 'cd quorate && (.*)'", r"\1", lines)
    if not can_wait():
        lines = lines.replace("up --detach --wait", "up --detach")
    lines = lines.replace("docker compose", " ".join(compose_command()))
    return run(
        "bash", "-euc", f"cd {project.folder}\n{lines}", environment=project.environment
    ).stdout


def in_the_desk(project: Project) -> str:
    """Return a `quorate` for the shell that runs in the desk's container, at half the cost."""
    service = f"-f label={LABEL}.project={project.name} -f label={LABEL}.service=desk"
    return f'desk=$(docker ps -q {service})\nquorate() {{ docker exec $desk quorate "$@"; }}\n'


@pytest.fixture(scope="module")
def target(tmp_path_factory):
    """An off-site target that is dead until a test starts it. `setting` is its line in `.env`."""
    server = sftp_server(tmp_path_factory.mktemp("target"), host=host_address())
    server.setting = {"QUORATE_BACKUP_OFF_SITE": server.url.replace(server.host, HOST)}
    yield server
    if server.process is not None:
        server.stop()


@pytest.fixture(scope="module")
def project(new_project, target):
    """The tour's server, in place of the shared one. Both have voted, and the election is open."""
    assert tour().count("quorate vote ") == 2
    with new_project() as project:
        project.environment |= target.setting
        mine = tour()[: tour().index(RESULT)]
        mine = mine.replace("PROJECT_NAME=quorate\n", f"PROJECT_NAME={project.name}\n")
        # Nobody waits five minutes. Four commands must fit in: as long as the five before took on
        # this machine, with whatever else it does, and a margin.
        first = "quorate status --wait\n"
        mine = mine.replace(first, f"{first}{in_the_desk(project)}SECONDS=0\n")
        mine = mine.replace("--for 5m", '--for "$((SECONDS + 60))s"')
        for voter, choice in (("ada", "Barbara"), ("grace", "Radia (again)")):  # nobody is asked
            mine = mine.replace(f'"New chair" --as {voter}', f'"New chair" "{choice}" --as {voter}')
        paste(project, mine.replace(f"{UP}quorate status\n", f"{UP.strip()} n1\nquorate status\n"))
        yield project


def published(project: Project) -> dict[str, set[str]]:
    """Return the addresses on the host of each service that has some."""
    found: dict[str, set[str]] = {}
    for known in json.loads(docker("inspect", *project.containers())):
        service = known["Config"]["Labels"][f"{LABEL}.service"]
        for bindings in (known["HostConfig"]["PortBindings"] or {}).values():
            found.setdefault(service, set()).update(each["HostIp"] for each in bindings)
    return found


def assert_hardened(project: Project, service: str) -> None:
    known = project.inspect(service)
    host = known["HostConfig"]
    assert (known["Config"]["User"], host["ReadonlyRootfs"]) == ("10001:10001", True)
    assert (host["CapDrop"], host["CapAdd"]) == (["ALL"], None)
    assert "no-new-privileges:true" in host["SecurityOpt"]
    assert min(host["Memory"], host["PidsLimit"]) > 0
    assert f"{project.name}_vault" not in {each.get("Name") for each in known["Mounts"]}


def test_without_a_domain_the_pages_and_the_desk_are_for_this_machine(project: Project) -> None:
    project.wait_healthy(*WEB, "desk")
    assert published(project) == {name: {"127.0.0.1"} for name in (*project.names, *WEB, "desk")}
    for address in (f"127.0.0.1:{project.pages[0]}", f"localhost:{project.desk_port}"):
        with urlopen(f"http://{address}/ready", timeout=10) as answer:
            assert answer.status == 200
    eventually(lambda: ".zip.age" in " ".join(project.files("backups", "/backups")), "a backup")
    desk = json.loads(
        project.compose("run", "--rm", "-T", "cli", "desk", "status", "--json").stdout
    )
    assert (desk["state"], desk["recoverable"]) == ("current", True)


def test_a_dead_target_lets_up_succeed_and_the_desk_sees_it(project: Project, target) -> None:
    def off_site():
        with Client(project.profile) as client:
            return BackupStatus.of(client.cluster_status().nodes).off_site

    eventually(lambda: (seen := off_site()) and seen.problem, "the nodes know", TIMEOUT_S)
    project.wait_healthy("backups", "renew")
    target.start()


def test_each_server_has_only_what_it_needs(project: Project) -> None:
    for service in (*SERVERS, "first-link"):
        assert_hardened(project, service)
    script = "ls cluster/officers; cat /proc/net/route"
    seen = docker("exec", project.container("desk"), "sh", "-c", script)
    assert re.findall(r"\w+\.key", seen) == ["registrar.key"]
    [gateway] = re.findall(r"^\w+\s+0{8}\s+(\w{8})", seen, re.MULTILINE)
    access = project.inspect("desk")["NetworkSettings"]["Networks"][f"{project.name}_access"]
    assert socket.inet_ntoa(int(gateway, 16).to_bytes(4, sys.byteorder)) == access["Gateway"]


def test_a_voter_votes_on_the_page_after_a_new_ca_and_an_upgrade(project: Project) -> None:
    paste(project, block("--ca --stopped"))
    upgrade = block("git pull").replace("n2 n3 w1 w2 w3", "w1")
    paste(project, upgrade.removesuffix(UP))  # the domain's `up` follows
    project.forget_profile()
    project.wait_ready()
    vote_on_page(f"http://127.0.0.1:{project.pages[0]}", project.profile)


@pytest.fixture(scope="module")
def link(project: Project, tmp_path_factory):
    """The server has got a domain. This is the link to its desk."""
    with pebble(tmp_path_factory.mktemp("pebble")) as settings:
        project.environment |= settings | {
            "QUORATE_DOMAIN": DOMAIN,
            "QUORATE_PORTAL_DOMAIN": PORTAL,
        }
        commands = block("QUORATE_DOMAIN=").split(">> .env\n")[1]
        [printed] = re.findall(rf"{DESK}/\S+", paste(project, commands))
        project.wait_ready()
        for name in (DOMAIN, f"desk.{DOMAIN}", PORTAL):
            eventually(lambda name=name: is_certified(project, name), f"{name}: HTTPS", TIMEOUT_S)
        yield printed


def https_port(project: Project) -> int:
    return int(project.environment["QUORATE_HTTPS_PORT"].rpartition(":")[2])


def is_certified(project: Project, name: str) -> bool:
    context = ssl.create_default_context(cafile=project.environment["QUORATE_ACME_ROOT"])
    with (
        suppress(OSError),
        socket.create_connection(("127.0.0.1", https_port(project)), 10) as plain,
        context.wrap_socket(plain, server_hostname=name),
    ):
        return True
    return False


def test_a_domain_brings_https_and_restarts_the_nodes_without_the_course_login(project, link):
    assert_hardened(project, "caddy")
    assert any(name.endswith(".crt") for name in project.files("caddy", "/certificates"))
    for name in project.names:
        settings = project.files(name, "/var/lib/quorate/node/node.toml")[""]
        assert b"course_login = false" in settings
        assert project.inspect(name)["Created"] > project.inspect("init")["Created"]
    assert project.inspect("first-link")["HostConfig"]["LogConfig"]["Type"] == "none"
    assert link.rpartition("#")[2] not in project.log("desk") + project.log("caddy")
    docker("exec", project.container("desk"), "quorate", "page", "check", SITE)


@pytest.fixture
def chromium(project, link):
    """A browser for which port 443 of both names is Caddy's."""
    del link
    options = launch_options(HEADLESS_SHELL or FULL_BROWSER)
    options["args"].append(f"--host-resolver-rules=MAP *.test 127.0.0.1:{https_port(project)}")
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(**options)


def ask(project: Project, call):
    """Make a call as an officer, in another thread: Playwright has an event loop in this one."""

    def with_client():
        with Client(project.profile) as client:
            return call(client)

    with ThreadPoolExecutor() as thread:
        return thread.submit(with_client).result()


def test_from_the_link_to_the_result_while_web_servers_and_the_leader_die(
    project, link, chromium, tmp_path
):
    desk = Window(chromium, DESK, viewport=DESKTOP)
    enrol(desk.page, link, "Ada Lovelace")
    page = desk.open("/roll/import")
    page.set_input_files("#file", {"name": "list.csv", "mimeType": "text/csv", "buffer": MEMBERS})
    desk.press("form[action='/roll/upload'] button")
    desk.open("/roll/columns")
    desk.press("#columns button")
    for question in page.locator("[name=new-people], [name=absent][value=keep]").all():
        question.check()
    desk.press("form[action='/roll/begin'] button")
    page.wait_for_selector("main a[href='/roll']")
    start_secret_ballot(desk, TITLE, tmp_path / "backup.secret")
    election = page.url

    letters = links_of_letters(desk, TITLE)  # also for the tour's voters, who have key files
    links = [letters[name] for name in ("Zoe Adler", "Tom Berg", "Mia Cole")]
    for personal, victim in zip(links, ("w1", project.leader(), "w2"), strict=True):
        voter = Visitor(chromium, SITE)
        voter.page.goto(personal)
        voter.choose("Ann")
        docker("kill", project.container(victim))
        voter.press("Cast my ballot")
        expect(voter.page.locator("main")).to_contain_text("Your ballot is cast", timeout=NODES_MS)
        voter.page.context.close()

    page.goto(election)
    page.click("summary:has-text('End voting now')")
    page.check("form[action='/election/close'] [name=sure]")
    desk.press("form[action='/election/close'] button")
    expect(page.locator("#next-step")).to_have_text("Count the votes", timeout=NODES_MS)
    desk.press("form[action='/secret/open'] button")
    expect(page.locator(".card.result")).to_contain_text("Ann")
    desk.context.close()
    result = ask(project, lambda client: client.get_results(TITLE))
    assert [each.count for each in result.counts] == [3, 0]

    again = docker("start", "--attach", project.container("first-link"))  # as a second `up` does
    assert again == DESK
    codes = [parse_qs(urlsplit(each).fragment)["code"][0] for each in links]
    assert not any(code in project.log("caddy") for code in codes)


def officers_in(project, service, path):
    (copy := project.folder / f"accounts-of-{service}").mkdir()
    for name, content in project.files(service, path).items():
        if name.startswith("office.sqlite"):
            (copy / name).write_bytes(content)
    return AccountStore(copy).current().officers


def test_the_site_leads_to_the_form_for_a_lost_link(project, chromium):
    page = Visitor(chromium, SITE).page
    page.goto(f"https://{PORTAL}")
    page.fill("[name=email]", "zoe@example.org")
    page.click("main form button")
    expect(page.locator("main")).to_contain_text("We cannot send e-mail")  # the tour sets up none
    assert "Send my link again" not in page.goto(SITE).text()
    account = "--smtp=smtp://127.0.0.1:2525", "--from=vote@example.org"
    docker("exec", project.container("desk"), "quorate", "organisation", "set", *account)
    eventually(lambda: "Send my link again" in page.goto(SITE).text(), "the site offers it")
    page.click("text=Send my link again")
    assert urlsplit(page.url).netloc == PORTAL


def test_the_tour_ends_and_its_backups_restore_it_on_five_nodes(project, new_project, target):
    ending = tour()[tour().index(RESULT) :].removesuffix(DOWN)
    printed = paste(project, in_the_desk(project) + ending)
    assert re.search(r"Barbara\s+1\b.*Radia \(again\)\s+1\b", printed, re.DOTALL), printed
    docker("exec", project.container("backups"), "quorate", "backups", "run", "/backups", "--once")
    paste(project, block("> backup.key") + block("> backups.tar"))
    officers = officers_in(project, "desk", "/home/quorate")
    paste(project, DOWN)
    assert not project.containers()
    assert not docker("volume", "ls", "--quiet", "--filter", f"name={project.name}_")

    with new_project() as from_copy:
        for name in ("backup.key", "backups.tar"):
            shutil.copy(project.folder / name, from_copy.folder)
        assert "restored: /backups/" in paste(from_copy, block("< backups.tar"))

    with new_project(nodes=5) as fresh:
        fresh.environment |= target.setting
        shutil.copy(project.folder / "backup.key", fresh.folder)
        assert "restored: off-site/" in paste(fresh, block("restore < backup.key").removesuffix(UP))
        fresh.start()
        assert officers_in(fresh, "init", "/officers") == officers != []
        docker("kill", *map(fresh.container, ("n1", "n5")))
        with Client(fresh.profile) as client:
            assert [each.count for each in client.get_results("New chair").counts] == [1, 1]
            client.set_creator_groups(["board"])
        fresh.start_again("n1", "n5")
        fresh.wait_same()
        search = ("--entrypoint", "grep", "init", "-rl", "Barbara", "/vault")
        assert fresh.compose("run", "--rm", "-T", *search, check=False).returncode == 1
        fresh.compose("rm", "--stop", "--force", "n2", "init", "renew")
        docker("volume", "rm", f"{fresh.name}_n2")
        replaced = fresh.compose("run", "--rm", "-T", "init", "--replace", "n2").stdout
        assert "n2 has a new disk" in replaced
