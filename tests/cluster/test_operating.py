"""The commands of docs/operations/, as written: three bare machines become a cluster."""

import re
import shutil
import subprocess
import sys
from collections.abc import Generator
from pathlib import Path

import pytest

from support.cluster import eventually
from support.machines import Place, machines, why_not

WHY_NOT = why_not()
pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.timeout(900),  # the first one waits for the installation
    pytest.mark.skipif(bool(WHY_NOT), reason=f"no machines can be made here: {WHY_NOT}"),
]

ROOT = Path(__file__).parents[2]
GUIDES = ROOT / "docs" / "operations"
HOSTS = {f"n{number}": f"vote{number}.example.org" for number in (1, 2, 3)}
NOT_COPIED = shutil.ignore_patterns(".*", "__pycache__")
BEGIN = "cd quorate\n. .venv/bin/activate\n"
SOFTWARE = re.compile(r"^(apt-get|python3 -m venv|/opt/quorate/bin/pip) .*\n", re.MULTILINE)

# Nobody listens for ssh on the machines: what is copied there is put into their files at once.
SCP = """\
#!/bin/bash -e
if [[ $# == 3 && $2 == root@* ]]; then
    from=${2#root@}
    exec cp -r "/machines/${from%%:*}${from#*:}" "$3"
fi
to=${*: -1}
host=${to#root@}
folder=${to#*:}
cp -r "${@:1:$#-1}" "/machines/${host%%:*}${folder:-/root/}"
"""

# What the guide has put on a machine is gone, as if it were another one.
BARE = """\
systemctl disable quorate-node@n3
systemctl stop 'quorate-node@*'
rm -r /opt/quorate /var/lib/quorate /etc/systemd/system/quorate-node@.service
systemctl daemon-reload
userdel quorate
"""

# Plain HTTP, since no public CA certifies these machines.
WEB_TOML = 'cluster = "cluster.toml"\nlisten = "0.0.0.0:7800"\nbehind_proxy = true\n'

Cluster = tuple[Place, dict[str, Place]]


def commands(heading: str) -> str:
    """Return the commands below a heading, which must occur once in the operations guides."""
    text = "".join(page.read_text() for page in GUIDES.glob("*.md"))
    sections = re.split(r"^#+ ", text, flags=re.MULTILINE)
    [section] = [each for each in sections if each.startswith(f"{heading}\n")]
    blocks: list[str] = re.findall(r"^```\n(.*?)^```$", section, re.MULTILINE | re.DOTALL)
    assert blocks, heading
    return "".join(blocks)


@pytest.fixture(scope="module")
def cluster() -> Generator[Cluster]:
    """The desk of who has followed the guide, and the three machines by their nodes' names."""
    with machines(*HOSTS.values()) as (desk, hosts):
        shutil.copytree(ROOT, desk.files / "root/quorate", ignore=NOT_COPIED, symlinks=True)
        _can_copy(desk, hosts)
        desk.run(f"cd quorate\n{_with_venv(desk)}", internet=True)
        nodes = {name: hosts[host] for name, host in HOSTS.items()}
        for name, machine in nodes.items():
            _install(name, nodes)
            machine.run(commands("Set up a firewall"))
        yield desk, nodes


def _with_venv(desk: Place) -> str:
    """Return the first commands, which take the tests' own environment if it can be seen there.

    `make venv` would take half of the time, and has been done already.
    """
    given = commands("Prepare the cluster")
    assert given.startswith("make venv\n. .venv/bin/activate\n")
    same_python = f"{sys.version_info.major}.{sys.version_info.minor}." in desk.run("python3 -V")
    if same_python and (desk.files / sys.prefix[1:] / "bin/activate").exists():
        return given.replace("make venv", f"ln -s '{sys.prefix}' .venv", 1)
    return given


def _can_copy(desk: Place, hosts: dict[str, Place]) -> None:
    scp = desk.files / "usr/local/bin/scp"
    scp.write_text(SCP)
    scp.chmod(0o755)
    (desk.files / "machines").mkdir()
    for name, host in hosts.items():
        (desk.files / "machines" / name).symlink_to(host.files)


def _install(name: str, nodes: dict[str, Place]) -> None:
    """Install a node. pip is slow and the same everywhere, so the others copy what n1 has got."""
    given = commands("Install each node")
    if name != "n1":
        there, here = (nodes[each].files / "opt" for each in ("n1", name))
        subprocess.run(["cp", "-a", there / "quorate", here], check=True)
        given, left_out = SOFTWARE.subn("", given)
        assert left_out == 3
    _do_there(name, nodes[name], given)


def _do_there(name: str, machine: Place, given: str) -> None:
    """Type what begins with the name of the node on its machine."""
    assert given.startswith("NODE=n1\n")
    machine.run(given.replace("NODE=n1", f"NODE={name}", 1))


@pytest.fixture(scope="module")
def held(cluster: Cluster) -> str:
    """What the guide's first election printed, to its result. Tests that need one ask for this."""
    desk, _ = cluster
    assert "leader" in desk.run(BEGIN + commands("Check the cluster"))
    election = commands("Hold a test election").replace("--for 5m", "--for 30s")
    vote, chosen = r"^(quorate .* vote .*)$", r"\1 --choice-from - <<<Barbara"
    return desk.run(BEGIN + re.sub(vote, chosen, election, flags=re.MULTILINE))


def _block(guide: str, words: str) -> str:
    """Return the first commands with these words in a guide."""
    text = (GUIDES / guide).read_text()
    return next(each for each in text.split("```")[1::2] if words in each)


@pytest.fixture(scope="module")
def web(cluster: Cluster, held: str) -> Place:
    """The machine of n2, which runs a web server by the guide. The others have its folder."""
    assert held
    desk, nodes = cluster
    for machine in nodes.values():
        machine.run(_block("web-server.md", "useradd"))
    desk.run(BEGIN + commands("Update the web servers"))
    machine = nodes["n2"]
    (machine.files / "var/lib/quorate-web/web.toml").write_text(WEB_TOML)
    shutil.copy(ROOT / "deploy/quorate-web.service", machine.files / "root")
    machine.run(_block("web-server.md", "enable --now quorate-web"))
    return machine


def _vote_on_page(desk: Place) -> None:
    vote = f"python -m support.pages.web_server http://{HOSTS['n2']}:7800 cluster"
    desk.run(BEGIN + vote, PYTHONPATH="tests")


def test_a_voter_votes_on_the_page_after_its_restart_for_an_update(
    cluster: Cluster, web: Place
) -> None:
    web.run(_block("upgrading.md", "restart quorate-web"))
    _vote_on_page(cluster[0])
    web.run("runuser -u quorate-web -- test -w /var/cache/quorate-web")


def test_three_bare_machines_hold_an_election_by_the_guide_alone(held: str) -> None:
    assert re.search(r"^Barbara +1\b", held, re.MULTILINE), held


def test_the_doctor_finds_no_problem_on_the_desk_nor_on_a_machine(cluster: Cluster) -> None:
    desk, nodes = cluster
    told = [
        desk.run(BEGIN + commands("Run the doctor")),
        nodes["n1"].run(commands("Run the doctor on a node")),
    ]
    for each in told:
        assert re.search(r"^fine: .*\bcluster\b", each, re.MULTILINE), each
        assert "problem" not in each, each


def test_a_new_secret_comes_to_all_machines_without_a_restart(cluster: Cluster) -> None:
    desk, nodes = cluster
    told = desk.run(BEGIN + commands("Rotate the secret on separate machines"))
    assert "n1, n2, n3 run elsewhere" in told
    for name, machine in nodes.items():
        file = machine.files / "var/lib/quorate" / name / "cluster.secret"
        assert len(file.read_text().splitlines()) == 2
        assert (file.stat().st_uid, file.stat().st_mode & 0o777) == (
            file.parent.stat().st_uid,
            0o600,
        )
    _all_are_ready(desk)


def test_voters_may_come_by_ipv6_and_nodes_have_a_network_of_their_own(cluster: Cluster) -> None:
    """And a machine may run a node of another cluster beside its first."""
    desk, nodes = cluster
    desk.run("ip address add fd00::fe/64 dev bridge nodad")  # and none in the nodes' network
    names = {f"m{number}": machine for number, machine in enumerate(nodes.values(), 1)}
    given = [f"--node {name}=[fd00::{name[1]}],peer=10.9.0.{name[1]}" for name in names]
    desk.run(f"{BEGIN}quorate init second --client-port 8401 {' '.join(given)}")
    for name, machine in names.items():
        archive = desk.files / "root/quorate/second/archives" / f"{name}.tar.gz"
        shutil.copy(archive, machine.files / "root")
        machine.run(f"""
ip address add fd00::{name[1]}/64 dev eth0 nodad
ip address add 10.9.0.{name[1]}/24 dev eth0
runuser -u quorate -- tar -xz -C /var/lib/quorate <{name}.tar.gz
systemctl start quorate-node@{name}
""")
    assert "leader: m" in desk.run(f"{BEGIN}quorate --cluster second status --wait")
    listening = names["m1"].run("ss --listening --tcp --numeric --no-header")
    heard = set(re.findall(r"(\S+):8[456]01\b", listening))
    assert heard == {"[fd00::1]", "10.9.0.1"}


@pytest.mark.usefixtures("held")
def test_a_backup_is_tried_beside_the_cluster_that_runs(cluster: Cluster) -> None:
    desk, _ = cluster
    told = desk.run(BEGIN + commands("Make a backup"))
    assert "monday.backup is intact" in told
    restored, asked = commands("Restore a backup").split("\n", 1)
    assert "the old cluster has no ballot, election or voter that came after" in desk.run(
        f"{BEGIN}{restored}"
    )
    # A web server of the old cluster is given the files of the new one while it runs.
    told = desk.run(
        f"""{BEGIN}mkdir pages
cp cluster/cluster.toml cluster/ca.pem pages
echo 'cluster = "cluster.toml"' >pages/web.toml
quorate-web --config pages/web.toml >web.log 2>&1 &
trap "kill $!; quorate down trial" EXIT
quorate up trial >up.log 2>&1 &
{asked}
timeout 60 sh -c 'until grep -q "pages at" web.log; do sleep 0.1; done'
cp trial/cluster.toml trial/ca.pem pages
timeout 60 sh -c 'until grep -q reloaded web.log; do sleep 0.1; done'
PYTHONPATH=tests python -m support.pages.web_server http://127.0.0.1:7800 trial
"""
    )
    assert "New chair" in told


@pytest.mark.usefixtures("web")
def test_a_cluster_that_lost_two_of_three_disks_goes_on(cluster: Cluster) -> None:
    """One of the lost ones is in a new machine, which knows nothing of Quorate."""
    desk, nodes = cluster
    for name, machine in nodes.items():
        machine.run(f"systemctl stop quorate-node@{name}")
    nodes["n1"].run("rm -r /var/lib/quorate/n1/data")
    nodes["n3"].run(BARE)
    assert "recovered as cluster" in desk.run(
        BEGIN + commands("Recover from the loss of most disks")
    )
    for name in ("n1", "n2"):
        _do_there(name, nodes[name], commands("Restart each remaining machine"))
    desk.run(BEGIN + commands("Set up a new machine"))
    _install("n3", nodes)
    _all_are_ready(desk)
    told = desk.run(f"{BEGIN}quorate election result 'New chair'")
    assert re.search(r"^Barbara +1\b", told, re.MULTILINE), told
    desk.run(BEGIN + commands("Update the web servers"))
    _vote_on_page(desk)


def test_systemd_starts_a_node_again_but_not_one_that_needs_an_operator(
    cluster: Cluster,
) -> None:
    desk, nodes = cluster
    _all_are_ready(desk)  # before that, it may still be starting
    unit = "quorate-node@n3"
    show = f"systemctl show --value --property=NRestarts,SubState,ExecMainStatus {unit}"
    nodes["n3"].run(f"systemctl kill --signal=KILL {unit}")
    eventually(lambda: _said(nodes["n3"], show) == ["0", "1", "running"], "it runs again")
    nodes["n3"].run(f"echo wrong >/var/lib/quorate/n3/node.toml; systemctl restart {unit}")
    eventually(lambda: "failed" in _said(nodes["n3"], show), "it stays down")
    assert "6" in _said(nodes["n3"], show)


def _all_are_ready(desk: Place) -> None:
    """Wait for the third as well: `--wait` is content with a majority after a while."""
    status = f"{BEGIN}quorate status --wait"
    eventually(lambda: desk.run(status).count(" yes ") == len(HOSTS), "all nodes are ready")


def _said(machine: Place, command: str) -> list[str]:
    return sorted(machine.run(f"{command} 2>/dev/null").split("\n", 1)[1].split())
