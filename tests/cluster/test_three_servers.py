"""three-servers.md, as written: one server grows during an election, and loses machines.

The tests run in order, on one installation.
"""

import re

import pytest

from quorate_operations.server.recovery_file import Recovery, parse
from support.hosts.machines import network
from support.hosts.rented import (
    AT_DESK,
    DESK,
    NAMES,
    RECOVERY,
    TOOLS,
    Rented,
    days_left,
    invitation_in,
)
from support.hosts.servers import PATIENCE_S, SITE, HostedOfficer, commands, why_not
from support.nodes.cluster import eventually

WHY_NOT = why_not(*TOOLS)
pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.real_hashing,
    pytest.mark.timeout(1200),
    pytest.mark.skipif(bool(WHY_NOT), reason=f"no servers can be made here: {WHY_NOT}"),
]

CA_KEY = "var/lib/quorate-server/ca.key"


@pytest.fixture(scope="module")
def club():
    with network() as connected:
        club = Rented(connected)
        club.clone(club.rent("n1"))
        club.clone(connected.desk)
        for name in (*NAMES, f"n1.{SITE}"):
            club.point(name, "n1")
        club.installation = club.console(f"cd quorate; {commands('Install the server')}")
        club.announce()
        club.vote("plain", 0)
        club.vote("secret", 0)
        yield club


@pytest.fixture(scope="module")
def officer(club):
    olga = HostedOfficer(club, DESK)
    with olga.browser:
        olga.enrol(invitation_in(club.installation))
        club.save_recovery(olga)
        olga.open("/meetings")
        olga.follow("New meeting")
        olga.press("Create the meeting", {"title": "AGM"})
        olga.open("/meeting/secret?name=agm")
        olga.press("Set up secret votes")
        [(_, form, _)] = [each for each in olga.page.buttons if each[0] == "Save the spare"]
        olga.confirm(form.action, form.filled({})).raise_for_status()
        yield olga


def keys_on_servers(club):
    keys = Recovery.unlock(parse(club.recovery), club.words)
    patterns = f"-e '{keys.ca_key.splitlines()[2]}' -e {keys.backup_key.split()[-1]}"
    places = "/var/lib/quorate* /dev/shm /run/q* /root/.ansible /root/.cache/quorate* /home"
    found = (club[node].output(f"grep -rlsF {patterns} {places} || true") for node in club.hosts)
    return "".join(found)


def signs_in(officer):
    officer.browser.cookies.clear()
    officer.sign_in()
    return "Member 03" in officer.open("/roll")


@pytest.mark.usefixtures("officer")
def test_a_closed_port_is_named_while_the_server_has_its_keys(club):
    club.rent_member("n2", "b")
    club.rent_member("n3", "c")
    rule = "{ type filter hook input priority 0; iif eth0 tcp dport 7601 reject; }"
    for node in ("n3", "n1"):
        club[node].run(f"nft add table inet test; nft 'add chain inet test input {rule}'")
        told = club.with_recovery(f"! {commands('Add two servers')}")
        assert f"cannot reach {node}.{SITE}: open TCP 7601" in told
        club[node].run("nft delete table inet test")
    assert "would make 2 servers" in club.with_recovery(
        f"! {commands('Add two servers')}".replace("you@c", "")
    )
    assert CA_KEY in keys_on_servers(club)
    assert list(club.nodes()) == ["n1"]


def test_one_server_becomes_three_also_after_an_interruption(club, officer):
    club.with_recovery(f"""add() {{
setsid {commands("Add two servers").strip()} >/root/add.log 2>&1 <&0 &
until grep -qs 'Setting up' /root/add.log; do
    kill -0 $! || {{ cat /root/add.log; false; }}; sleep 0.1
done 2>/dev/null
kill -KILL -- -$!; }}; add""")
    club.vote("plain", 1)
    told = club.with_recovery(commands("Add two servers"))
    assert "the secret ballot 'secret' still depends on n1" in told
    assert "the meeting 'AGM' still depends on n1" in told
    assert "receipt key of n1 is backed up on n2" in told
    assert re.search(rf" {SITE} +A +10\.0\.0\.3", told)
    for name in NAMES:
        club.point(name, *club.hosts)
    club.await_sites()
    assert not keys_on_servers(club)
    assert [days_left(node) for node in club.nodes().values() if node["ready"]] == [3649] * 3
    club.vote("secret", 1, at="n2")
    officer.way.node = "n3"
    assert signs_in(officer)
    for node in club.hosts:
        assert not list(club[node].files.glob("root/.ssh/id_*"))
        assert "problem" not in club.console("quorate doctor", club[node])


def test_a_survivor_replaces_the_first_server_with_its_receipt_key(club, officer):
    receipt_key = club.nodes()["n1"]["receipt_key"]
    [file] = [
        it
        for it in club["n1"].files.glob("var/lib/quorate-desk/files/keys/*.secret")
        if b'"secret"' in it.read_bytes()
    ]
    saved, command = file.read_bytes(), commands("Replace a dead server")
    club.network.destroy(club.hosts["n1"])
    club.vote("plain", 2, at="n2")
    club.rent_member("n1", "d")
    for name in NAMES:
        club.point(name, "n2", "n3", "n1")
    club.clone(club["n2"])
    assert "warning" not in club.with_recovery(command, "n2")
    club.await_sites()
    assert club.nodes()["n1"]["receipt_key"] == receipt_key
    assert not keys_on_servers(club)
    assert (club["n3"].files / "var/lib/quorate/n3/revoked.pem").exists()
    club.vote("secret", 2)
    assert signs_in(officer)
    club["n1"].run(
        f"""cd /var/lib/quorate-desk/files; install -d -o quorate-office -m 700 keys
systemctl stop quorate-desk
install -o quorate-office -m 600 <(printf %s "$KEY") keys/{file.name}
for step in close 'open --never-opened' confirm; do {AT_DESK} election $step secret --yes; done
systemctl start quorate-desk""",
        KEY=saved.decode(),
    )
    assert club.votes_for_ann("secret") == 3


def test_the_shell_issues_and_revokes_an_officer(club):
    shell = f"quorate server shell --server you@b --recovery-file /{RECOVERY} -c"
    issue = "quorate certificate issue cluster --officer registrar --name Ada"
    club.with_recovery(f"{shell} '{issue} && cp -r cluster/officers/ada /root'")
    club.type("quorate --cluster ../ada roll list")
    club.with_recovery(f"{shell} 'quorate certificate revoke cluster Ada'")
    assert "revoked" in club.type("! quorate --cluster ../ada roll list")


def let_n3_lead(club):
    """A leader that stops hands over to a node that runs."""

    def leader():
        nodes = club.nodes().values()
        leaders = [node["name"] for node in nodes if node.get("role") == "leader"]
        return leaders[0] if leaders and all(node.get("ready") for node in nodes) else None

    while (former := eventually(leader, "all nodes are ready", PATIENCE_S)) != "n3":
        other = "n2" if former == "n1" else "n1"
        club[other].run(f"systemctl stop quorate-node@{other}")
        club[former].run(f"systemctl restart quorate-node@{former}")
        club[other].run(f"systemctl start quorate-node@{other}")


def test_one_command_shuts_out_all_former_keys(club, officer):
    command = f"{commands('Make a new CA').strip()} --yes --server you@b --without n3"
    assert "the meeting 'AGM' cannot go on" in club.with_recovery(f"! {command}")
    club["n1"].run(f"{AT_DESK} meeting delete agm --yes; cp -r ../cluster /root/stolen")
    former = club.words
    let_n3_lead(club)
    club.with_recovery(command)
    club["n1"].run(
        "cp /var/lib/quorate-web/ca.pem stolen; ! quorate --cluster stolen --timeout 5 roll list"
    )
    eventually(lambda: not club.nodes()["n3"]["reachable"], "n3 is shut out", PATIENCE_S)
    club.network.destroy(club.hosts.pop("n3"))
    officer.way.node = "n1"
    club.await_sites()
    club.vote("plain", 3)
    assert signs_in(officer)
    club.rent_member("n3", "e")
    for name in NAMES:
        club.point(name, *club.hosts)
    replace = commands("Replace a dead server").strip().replace("n1 you@d", "n3 you@e")
    assert "not the current one" in club.type(f"! {replace} <<<'{former}'")
    club.save_recovery(officer)
    club.with_recovery(replace)
    assert club.nodes()["n3"]["ready"]
    assert not keys_on_servers(club)


def test_the_last_server_goes_on_alone(club, officer):
    command = f"{commands('Go on with the last server').strip()} --yes"
    assert "answers" in club.with_recovery(f"! {command}", "n3")
    for node in ("n1", "n2"):
        club.network.destroy(club.hosts.pop(node))
    for name in NAMES:
        club.point(name, "n3")
    assert "may be lost" in club.with_recovery(command, "n3")
    officer.way.node = "n3"
    assert signs_in(officer)
    club.vote("plain", 4, at="n3")
    club["n3"].run(f"{AT_DESK} election restored --done --yes")
    club["n3"].run(f"{AT_DESK} election close plain --yes")
    assert club.votes_for_ann("plain", "n3") == 1 + 2 + 1 + 2 + 1
