"""The commands of docs/operations/, as written: three bare machines become a public cluster.

Ansible reaches them over SSH, and Pebble stands in for Let's Encrypt. The tests run in order on one
cluster. Members vote through the first of them.
"""

import csv
import json
import re
import shutil
import time
from collections import Counter
from collections.abc import Generator
from contextlib import ExitStack
from threading import Event

import pytest

from support.hosts.machines import network
from support.hosts.servers import (
    DESK,
    DESK_NODES,
    PATIENCE_S,
    PORTAL,
    SITE,
    HostedOfficer,
    Servers,
    Voters,
    ask_for_link,
    commands,
    why_not,
)
from support.nodes.cluster import eventually
from support.services import public_ca
from support.services.mail_server import MailServer, text_of

WHY_NOT = why_not()
pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.timeout(1200),  # the first one waits for the installation
    pytest.mark.skipif(bool(WHY_NOT), reason=f"no servers can be made here: {WHY_NOT}"),
]

PLAYBOOK = "ansible-playbook -i hosts.yml deploy/ansible/"
CURL = f"curl -fsS --cacert {public_ca.ROOTS}"
ACME_ACCOUNT = "/var/lib/caddy/.local/share/caddy/acme/*/users/*/*.json"
BACKUPS = "var/lib/quorate-backup/backups"
FILES = "var/lib/quorate-desk/files"
AT_DESK = "cd /var/lib/quorate-desk; runuser -u quorate-office -- quorate --cluster cluster"
MEMBERS = {f"Member {number:03}": f"member{number}@club.example" for number in range(120)}
AWAIT_DESK = (
    f"curl -fsS --retry {PATIENCE_S} --retry-delay 1 --retry-connrefused 127.0.0.1:7850/ready"
)
CHAIR, SMTP_PORT = "/meeting?name=agm", 2525
SENDER = "vote@club.example"  # also gets the desk's alerts


@pytest.fixture(scope="module")
def servers() -> Generator[Servers]:
    with network() as connected:
        installed = Servers(connected)
        installed.install()
        yield installed


@pytest.fixture(scope="module")
def held(servers: Servers) -> str:
    """The guide's first election, in which Ada has voted. Its result is the last command."""
    assert "leader" in servers.follow("Check the cluster")
    *election, result = commands("Hold a test election").replace(" 5m", " 40s").splitlines()
    election[-1] += " --choice-from - <<<Barbara"
    servers.type("\n".join(election))
    return result


@pytest.fixture(scope="module")
def codes(servers: Servers) -> list[str]:
    """The codes of the members, who are imported at the first desk."""
    rows = "".join(f"{name},{address}\n" for name, address in MEMBERS.items())
    (servers["n1"].files / "run/members.csv").write_text(f"name,email\n{rows}")
    servers["n1"].run(
        f"{AT_DESK} roll import /run/members.csv --group members --codes files/letters.csv"
    )
    with (servers["n1"].files / FILES / "letters.csv").open(encoding="utf-8-sig") as file:
        return [row["code"] for row in csv.DictReader(file)]


@pytest.fixture(scope="module")
def officer(servers: Servers, codes: list[str]) -> Generator[HostedOfficer]:
    """She has a passkey and a mail account, and has prepared a meeting."""
    del codes
    link = servers["n2"].output(f"{AT_DESK} desk invite --first --folder files")
    olga = HostedOfficer(servers)
    with olga.browser:
        olga.enrol(link.rpartition("#")[2])
        account = {"provider": "other", "server": f"smtp://127.0.0.1:{SMTP_PORT}", "rate": "0"}
        saved = olga.browser.post("/settings/mail", data=account | {"sender": SENDER})
        assert saved.status_code == 200, saved.text
        olga.open("/meetings")
        olga.follow("New meeting")
        olga.press("Create the meeting", {"title": "AGM"})
        yield olga


@pytest.fixture(scope="module")
def invited() -> list[str]:
    """The members' codes for the meeting. The test of the mailing reads them from the mails."""
    return []


@pytest.fixture(scope="module")
def voters(servers: Servers, codes: list[str]) -> Voters:
    del codes  # an import would take the numbers behind theirs
    return Voters(servers)


def changes(output: str) -> int:
    """Return how many tasks of a playbook have changed something."""
    counts = re.findall(r" changed=(\d+)", output)
    assert counts, output
    return sum(map(int, counts))


def go_on(officer: HostedOfficer, since: float) -> None:
    """Wait until she has the chair's page again, and a form is taken."""
    eventually(lambda: officer.browser.get(CHAIR).status_code == 200, "a desk answers", PATIENCE_S)
    officer.sign_in()
    assert "AGM" in officer.open(CHAIR)
    report("the officer goes on", since)


def mailed_members(mail_server: MailServer) -> list[str]:
    """Return the recipients, except of alerts: either desk may report that mail works again."""
    return [address for address in mail_server.recipients if address != SENDER]


def codes_mailed(address: str, *mail_servers: MailServer) -> set[str]:
    mails = (mail for server in mail_servers for mail in server.to(address))
    return {re.findall(r"code=([\w-]+)", text_of(mail))[0] for mail in mails}


def report(what: str, since: float) -> None:
    print(f"{what} after {time.monotonic() - since:.1f} s")  # noqa: T201 - for `pytest -rP`


def test_five_commands_give_a_public_site_and_keep_the_keys_at_home(servers: Servers) -> None:
    assert f"https://{SITE}" in servers.installation
    assert f"https://{DESK}/invitation#" in servers.installation
    assert "warning" not in servers.installation.lower()
    cluster = servers.checkout / "cluster"
    assert (cluster / "nodes/n1/cluster.secret").read_text() not in servers.installation
    assert not [*cluster.glob("archives/*"), *cluster.glob("bundles")]
    at_home = [
        (cluster / file).read_text().splitlines()[-2]
        for file in ("ca.key", "officers/registrar.key")
    ]
    at_home += re.findall("AGE-SECRET-KEY.*", (cluster / "backup.key").read_text())
    patterns = " ".join(f"-e '{each}'" for each in at_home)
    for node, host in servers.hosts.items():
        at = servers.network.addresses[host]
        assert "Rowing Club" in servers.type(f"{CURL} --connect-to ::{at} -L http://{SITE}/")
        machine = servers[node]
        assert not machine.output(
            f"grep -rlsF {patterns} /var/lib/quorate* /etc/caddy /root/.ansible /run/q* || true"
        )
        assert "course_login = false" in machine.output(f"cat /var/lib/quorate/{node}/node.toml")
        listening = machine.output("ss --listening --tcp --numeric --no-header")
        public = re.findall(r" (?:\*|0\.0\.0\.0|\[::\]):(\d+) ", listening)
        assert set(public) == {"22", "80", "443", "7401", "7501", "7601"}


def test_two_desks_have_one_key_and_every_server_leads_to_the_first(
    servers: Servers, officer: HostedOfficer
) -> None:
    assert "It runs on n1 and n2" in servers.installation
    assert "holds the registrar's powers" in servers.installation
    files = [servers[node].files / FILES / "office.key" for node in DESK_NODES]
    [key] = {re.findall("[0-9a-f]{64}", file.read_text())[0] for file in files}
    assert key not in servers.installation
    for node, machine in ((node, servers[node]) for node in servers.hosts):
        found = machine.output(
            f"grep -rlsF {key} /var/lib/quorate* /var/log /etc/caddy /root/.ansible /run"
            " | xargs -r stat -c '%n %U %a'"
        )
        assert found == (f"/{FILES}/office.key quorate-office 600" if node in DESK_NODES else "")
        officer.way.node = node
        officer.browser.cookies.clear()
        officer.sign_in()
        assert officer.desk == "n1"


def test_no_renewal_relies_on_the_account_url_that_caddy_stored_first(servers: Servers) -> None:
    for node in servers.hosts:
        account = json.loads(servers[node].output(f"cat {ACME_ACCOUNT}"))
        assert (account["status"], account["location"]) == ("", "")


def test_the_packaged_desk_serves_its_guides(officer: HostedOfficer) -> None:
    assert "Hold your first election" in officer.open("/help/guides/first-election.md")


def test_the_package_has_its_own_copy_of_tweetnacl(servers: Servers) -> None:
    packaged = servers["n1"].output("cat /opt/quorate/share/nodejs/tweetnacl/nacl-fast.js")
    served = servers.type(f"{CURL} https://{SITE}/booth/vendor/nacl-fast.js")
    assert "crypto_scalarmult" in packaged
    assert packaged in served


def test_the_guides_election_is_counted(servers: Servers, held: str) -> None:
    assert re.search(r"^Barbara +1\b", servers.type(held), re.MULTILINE)


def test_a_second_run_changes_and_restarts_nothing(servers: Servers, voters: Voters) -> None:
    before = servers.processes()
    with voters.undisturbed():
        assert changes(servers.type(f"{PLAYBOOK}install.yml")) == 0
    assert servers.processes() == before


def test_renewal_restarts_nothing(servers: Servers, voters: Voters) -> None:
    before, ends = servers.processes(), servers.status()
    with voters.undisturbed():
        servers.follow("Renew certificates")
    assert servers.processes() == before
    for node, status in servers.status().items():
        assert status["certificates"]["end"] > ends[node]["certificates"]["end"]


def test_voters_are_passed_on_when_a_web_server_stops(servers: Servers, voters: Voters) -> None:
    servers["n2"].run("systemctl stop quorate-web")
    with voters.undisturbed():
        voters.await_ballots()
    servers["n2"].run("systemctl start quorate-web")


def test_every_server_leads_to_the_portal_on_the_voting_site(servers: Servers) -> None:
    for address in servers.addresses:
        curl = f"{CURL} --connect-to ::{address} --retry 20 --retry-delay 1"
        assert 'name="email"' in servers.type(f"{curl} https://{SITE}/portal/")
        form = f"-H 'Origin: https://{SITE}' -d code=wrong"
        page = servers.type(f"{curl} --no-fail {form} 'https://{SITE}/portal/proxy?meeting=agm'")
        assert 'action="/portal/proxy?meeting=agm' in page


def test_the_portal_is_added_while_members_vote(servers: Servers, voters: Voters) -> None:
    """Voters may have to reload a page: a reload of Caddy can fail a TLS handshake."""
    # Caddy may have stored a URL that is not that of its key's account.
    wrong_account = {"status": "valid", "location": f"{public_ca.DIRECTORY}/another-account"}
    servers["n2"].run(f"echo '{json.dumps(wrong_account)}' | tee {ACME_ACCOUNT}")
    servers.type(f"echo '    quorate_portal_domain: {PORTAL}' >>hosts.yml")
    assert f"https://{PORTAL}" in servers.type(f"{PLAYBOOK}install.yml")
    voters.await_ballots()
    for at in servers.addresses:
        curl = f"{CURL} --connect-to ::{at} -L"
        assert f"https://{PORTAL}/" in servers.type(f"{curl} https://{SITE}/")
        assert 'name="email"' in servers.type(f"{curl} http://{PORTAL}/")


@pytest.fixture(scope="module")
def receipt_key(servers: Servers) -> str:
    """That of n1, before it is lost."""
    return servers.status()["n1"]["receipt_key"]


@pytest.mark.usefixtures("receipt_key")
def test_a_mailing_goes_on_when_the_desks_server_dies(
    servers: Servers, officer: HostedOfficer, invited: list[str]
) -> None:
    """Either desk may have the jobs, so the second is stopped until the first one sends."""
    midway, dead = Event(), Event()
    with ExitStack() as stack:
        with servers["n1"].networking():
            first = stack.enter_context(MailServer(SMTP_PORT))
        with servers["n2"].networking():
            second = stack.enter_context(MailServer(SMTP_PORT))
        stack.callback(dead.set)
        first.script["MAIL", ""] += [None] * 50 + [lambda: midway.set() or (dead.wait() and None)]
        servers["n2"].run("systemctl stop quorate-desk")
        officer.way.node = "n3"
        officer.browser.post("/mail/write", data={"election": "agm", "do": "send", "sure": "yes"})
        assert midway.wait(PATIENCE_S)
        servers["n2"].run(f"systemctl start quorate-desk; {AWAIT_DESK}")
        assert (officer.desk, mailed_members(second)) == ("n1", [])

        servers.network.destroy(servers.hosts["n1"])
        since = time.monotonic()
        dead.set()
        go_on(officer, since)
        eventually(lambda: mailed_members(second), "the second desk sends", PATIENCE_S)
        report("mail goes on", since)
        eventually(
            lambda: "The invitations are sent" in officer.open("/mail?election=agm"),
            "all is sent",
            PATIENCE_S,
        )
        sent = Counter(mailed_members(first) + mailed_members(second))
        lost = next(iter(sent))
        assert "Look in your inbox" in ask_for_link(servers, lost)
        eventually(lambda: second.to(lost), "the link is sent again", PATIENCE_S)
    for address in MEMBERS.values():
        [code] = codes_mailed(address, first, second)
        invited.append(code)
    assert sent.keys() == set(MEMBERS.values())
    assert not any("code=" in text_of(mail) for mail in (*first.to(SENDER), *second.to(SENDER)))
    assert sent.total() - len(sent) <= 20
    assert officer.desk == "n2"


def test_a_dead_server_is_replaced_with_its_receipt_key_and_its_desk(
    servers: Servers, voters: Voters, receipt_key: str, codes: list[str]
) -> None:
    voters.await_ballots()

    # Meanwhile n3 needs a certificate. Its challenge reaches n2, and must get past the dead n1.
    public_ca.direct(servers.network, SITE, servers.hosts["n2"])
    servers["n3"].run(f"""
systemctl stop caddy
rm -r /var/lib/caddy/.local/share/caddy/certificates
systemctl start caddy
curl -fsSk --retry {PATIENCE_S} --retry-delay 1 --retry-all-errors --connect-to ::127.0.0.1 https://{SITE}/ready
""")
    voters.await_ballots()

    servers.replace("n1")
    with voters.undisturbed():
        status = servers.status()["n1"]
        voters.await_ballots(1)
    assert (status["ready"], status["receipt_key"]) == (True, receipt_key)
    assert codes[-1] in (servers["n1"].files / FILES / "letters.csv").read_text()
    servers.type(f"{CURL} https://{DESK}/ready")
    eventually(
        lambda: any(servers["n1"].files.glob(f"{BACKUPS}/*.age")), "it makes backups", PATIENCE_S
    )
    for file in ("quorate-web/cluster.toml", "quorate-backup/cluster/cluster.toml"):
        assert "vote4" in servers["n2"].output(f"cat /var/lib/{file}")


def test_every_acknowledged_ballot_is_counted_once(voters: Voters) -> None:
    assert voters.finish() == len(voters.lines("acknowledged")) > 0


def test_a_secret_vote_is_counted_when_the_desks_server_dies(
    servers: Servers, officer: HostedOfficer, codes: list[str], invited: list[str]
) -> None:
    """She has stayed at n2, although n1 is back. Her browser is connected to n2 as well."""
    officer.way.node = "n2"
    officer.open("/meeting/secret?name=agm")
    officer.press("Set up secret votes")
    [(_, form, _)] = [each for each in officer.page.buttons if each[0] == "Save the spare"]
    spare = officer.confirm(form.action, form.filled({})).content
    officer.open(CHAIR)
    officer.press("Begin the meeting")
    for name in list(MEMBERS)[:5]:
        officer.open("/meeting/door?name=agm")
        officer.press(f"Check in: {name}")
    officer.open(CHAIR)
    officer.follow("Add a motion")
    officer.press("Save and open", {"q0.text": "Buy the boat?", "secret": "yes"})
    assert officer.desk == "n2"
    [motion] = set(re.findall(r"agm-\w+", servers.type("quorate meeting show agm")))
    shown = servers.type(f"quorate election show {motion}")
    fingerprint = re.findall(r"(?:[A-Z2-7]{4}-){7}[A-Z2-7]{4}", shown)[0]

    def vote(*own: str) -> None:
        command = f"quorate vote {motion} Yes --fingerprint {fingerprint} --code-from -"
        servers.type("".join(f"{command} <<<{code}\nrm {motion}.ballot\n" for code in own))

    vote(*invited[:3])
    servers.network.destroy(servers.hosts["n2"])
    go_on(officer, since := time.monotonic())
    vote(*invited[3:5])
    officer.open(CHAIR)
    officer.close_vote()
    restored = officer.browser.post(
        "/meeting/secret/restore",
        data={"name": "agm"},
        files={"backup": ("agm.secret", spare)},
    )
    assert "can now hold secret votes" in restored.text
    eventually(lambda: "Adopted" in officer.open(CHAIR), "n1 counts", PATIENCE_S)
    report("the vote is counted", since)
    assert "5 yes, 0 no" in officer.text

    officer.open("/draft/new?template=person")  # and an election opens on the two that are left
    fields = {"title": "Chair", "q0.text": "Who?", "q0.choices": "Ann\nBen", "groups": "members"}
    officer.press("Save and check", fields)
    [(_, form, _)] = [each for each in officer.page.buttons if each[0].startswith("Save the spare")]
    officer.confirm(form.action, form.filled({})).raise_for_status()
    officer.open(officer.url)
    officer.press("Open the election")
    eventually(lambda: "Invite the members" in officer.open(officer.url), "it opens", PATIENCE_S)
    servers.replace("n2")
    assert codes[-1] in (servers["n2"].files / FILES / "letters.csv").read_text()


def test_no_nodes_folder_has_a_code_or_an_address(
    servers: Servers, codes: list[str], invited: list[str]
) -> None:
    every = [*codes, *invited]
    secrets = [*every, *(code.replace("-", "") for code in every), "club.example"]
    for node in servers.hosts:
        files = [it for it in (servers[node].files / "var/lib/quorate").rglob("*") if it.is_file()]
        content = b"".join(file.read_bytes() for file in files)
        assert b"Member 007" in content
        assert [each for each in secrets if each.encode() in content] == []


def test_the_doctor_finds_no_problem_behind_the_guides_firewall(servers: Servers) -> None:
    rule = commands("Set up a firewall").replace(
        "10.0.0.1, 10.0.0.2, 10.0.0.3", ", ".join(servers.addresses)
    )
    for node in servers.hosts:
        servers[node].run(rule)
    told = [
        servers.follow("Run the doctor"),
        servers["n1"].run(commands("Run the doctor on a node")),
    ]
    for each in told:
        assert re.search(r"^fine: .*\bcluster\b", each, re.MULTILINE), each
        assert "problem" not in each, each


def test_voters_may_come_by_ipv6_and_nodes_have_a_network_of_their_own(servers: Servers) -> None:
    """And a machine may run a node of another cluster beside its first, unpacked by hand."""
    servers.type("ip address add fd00::fe/64 dev bridge nodad")  # and none in the nodes' network
    names = {f"m{node[1]}": servers[node] for node in servers.hosts}
    given = [f"--node {name}=[fd00::{name[1]}],peer=10.9.0.{name[1]}" for name in names]
    servers.type(f"quorate init second --client-port 8401 {' '.join(given)}")
    for name, machine in names.items():
        shutil.copy(servers.checkout / f"second/archives/{name}.tar.gz", machine.files / "root")
        machine.run(f"""
ip address add fd00::{name[1]}/64 dev eth0 nodad
ip address add 10.9.0.{name[1]}/24 dev eth0
runuser -u quorate -- tar -xz -C /var/lib/quorate <{name}.tar.gz
systemctl start quorate-node@{name}
""")
    assert "leader: m" in servers.type("quorate --cluster second status --wait")
    listening = names["m1"].run("ss --listening --tcp --numeric --no-header")
    heard = set(re.findall(r"(\S+):8[456]01\b", listening))
    assert heard == {"[fd00::1]", "10.9.0.1"}
    for name, machine in names.items():
        machine.run(f"systemctl stop quorate-node@{name}")


@pytest.mark.usefixtures("held")
def test_a_backup_is_tried_beside_the_cluster_that_runs(servers: Servers) -> None:
    assert "monday.backup is intact" in servers.follow("Make a backup")
    restored, asked = commands("Practise a restore").split("\n", 1)
    assert "the old cluster has no ballot, election or voter that came after" in servers.type(
        restored
    )
    # A web server of the old cluster is given the files of the new one while it runs.
    told = servers.type(
        f"""mkdir pages
cp cluster/cluster.toml cluster/ca.pem pages
echo 'cluster = "cluster.toml"' >pages/web.toml
quorate-web --config pages/web.toml >web.log 2>&1 &
trap "kill $!; quorate down trial" EXIT
quorate up trial >up.log 2>&1 &
{asked}
timeout 60 sh -c 'until grep -q "pages at" web.log; do sleep 0.1; done'
cp trial/cluster.toml trial/ca.pem pages
timeout 60 sh -c 'until grep -q reloaded web.log; do sleep 0.1; done'
python -m support.pages.web_server http://127.0.0.1:7800 trial
"""
    )
    assert "New chair" in told


def test_a_cluster_that_lost_two_of_three_disks_goes_on(servers: Servers, held: str) -> None:
    """The playbook that installs it also delivers a new secret."""
    for node in servers.hosts:
        servers[node].run(f"systemctl stop quorate-node@{node}")
    servers["n1"].run("rm -r /var/lib/quorate/n1/data")
    servers["n3"].run("rm -r /var/lib/quorate/n3")
    assert "recovered as cluster" in servers.type(
        servers.with_hosts(commands("Recover from the loss of most disks"))
    )
    *prepare, install = commands("Give the servers their new folders").splitlines()
    rotate, deliver = commands("Rotate the secret on separate machines").splitlines()
    assert deliver == install
    servers.type("\n".join([*prepare, rotate, install]))
    assert re.search(r"^Barbara +1\b", servers.type(held), re.MULTILINE)
    for node in servers.hosts:
        file = servers[node].files / "var/lib/quorate" / node / "cluster.secret"
        assert len(file.read_text().splitlines()) == 2
        assert (file.stat().st_uid, file.stat().st_mode & 0o777) == (
            file.parent.stat().st_uid,
            0o600,
        )


def test_one_backup_and_its_key_bring_back_the_cluster_and_both_desks(
    servers: Servers, officer: HostedOfficer, codes: list[str]
) -> None:
    """The backup is that of n3, which has no desk."""
    servers["n3"].run(
        "cd /var/lib/quorate-backup; runuser -u quorate-office --"
        " quorate --cluster cluster backups run backups --once"
    )
    newest = max(servers["n3"].files.glob(f"{BACKUPS}/*.age"))
    shutil.copy(newest, servers.checkout / "newest.zip.age")
    servers.type("mv cluster/backup.key .; rm -rf cluster backups")
    for node in servers.hosts:
        servers[node].run(f"""
systemctl stop quorate-node@{node} quorate-web quorate-desk quorate-backup
rm -rf /var/lib/quorate{{,-web,-desk,-backup}}/* /etc/default/quorate-*
""")
    restore = commands("Restore three servers").replace(" off-site ", " newest.zip.age ")
    told = servers.type(servers.with_hosts(restore))
    assert "quorate desk resume" in told
    officer.sign_in()
    assert "The invitations are sent" in officer.open("/mail?election=agm")
    for node in DESK_NODES:
        assert codes[-1] in (servers[node].files / FILES / "letters.csv").read_text()
        assert '"restored"' in servers[node].output(f"{AT_DESK} desk status --folder files --json")


def test_the_servers_are_taken_over_even_without_the_workstations_keys(
    servers: Servers, officer: HostedOfficer
) -> None:
    told = servers.type("rm -r cluster; UV_OFFLINE=1 quorate server adopt hosts.yml")
    assert "quorate server new-ca" in told
    assert "the meeting 'AGM'" in servers.type(
        f"! quorate server new-ca --yes --server root@{servers.hosts['n1']}"
    )
    assert "Rowing Club" in servers["n3"].output("cat /var/lib/quorate-web/web.toml")
    officer.sign_in()


def test_systemd_starts_a_node_again_but_not_one_that_needs_an_operator(servers: Servers) -> None:
    machine, unit = servers["n3"], "quorate-node@n3"

    def state() -> list[str]:
        return sorted(
            machine.output(f"systemctl show -P NRestarts,SubState,ExecMainStatus {unit}").split()
        )

    machine.run(f"systemctl kill --signal=KILL {unit}")
    eventually(lambda: state() == ["0", "1", "running"], "it runs again")
    machine.run(f"echo wrong >/var/lib/quorate/n3/node.toml; systemctl restart {unit}")
    eventually(lambda: "failed" in state(), "it stays down")
    assert "6" in state()


def test_systemd_starts_caddy_again(servers: Servers) -> None:
    machine, state = servers["n1"], "systemctl show -P NRestarts,SubState caddy"
    machine.run("systemctl kill --signal=KILL caddy")
    eventually(lambda: sorted(machine.output(state).split()) == ["1", "running"], "it runs again")
