"""Certificates that change under a cluster that runs: only who was revoked is interrupted."""

import datetime as dt
import re
import shlex
import shutil
import threading
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Self

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    CastBallotOutcome,
    Client,
    LocalError,
    PermissionDenied,
    Profile,
    QuorateError,
    VoterKey,
)
from quorate_client.transport import diagnosis
from quorate_node.commands import health
from quorate_operations.deploy import bundle
from quorate_operations.doctor import run_checks
from quorate_operations.doctor.model import Level
from quorate_operations.pki.ca_rotation import rotate_ca
from quorate_operations.pki.due import renew_due
from quorate_operations.pki.inventory import list_certificates
from quorate_operations.pki.issue import issue_officer, renew
from quorate_operations.pki.revoke import revoke
from quorate_operations.pki.store import CertificateStore
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.pages.web_server import WebServer, vote_on_page
from support.processes import programs
from support.services.monitoring import get

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

KEY = Ed25519PrivateKey.generate()
LEAF_LIFE = dt.timedelta(days=825)
GUIDES = Path(__file__).parents[2] / "docs/operations/experts"


def now() -> dt.datetime:
    return dt.datetime.now(dt.UTC)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    with LocalCluster(tmp_path_factory.mktemp("certificates") / "cluster") as running:
        yield running


class Voters:
    """New voters' programs, one after the other: each connects, logs in and votes."""

    def __init__(self, profile: Path) -> None:
        self.profile = Profile.load(profile)
        self.outcomes: list[CastBallotOutcome] = []
        self._done = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._done.set()
        self._thread.join()

    def _run(self) -> None:
        while not self._done.wait(0.1):
            with Client(self.profile) as client:
                voter = VoterKey("ann", KEY)
                self.outcomes.append(client.cast_ballot("tea", "green", by=voter).outcome)

    def go_on(self) -> None:
        """Return once two more have voted, the second of whom began after this call."""
        count = len(self.outcomes)
        eventually(lambda: len(self.outcomes) >= count + 2, "they go on")


def test_a_new_ca_cuts_off_nobody_who_has_the_old_one_the_new_one_or_both(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    for name in ("cluster.toml", "ca.pem"):
        shutil.copy2(cluster.folder / name, tmp_path)
    with Client(cluster.folder) as client:
        client.register_voter("ann", group="g", key=KEY.public_key())
        end = now() + dt.timedelta(hours=1)
        voter = VoterKey("ann", KEY)
        client.create_election(
            "tea", groups=["g"], choices=["green", "black"], end_time=end, by=voter
        )
    with Voters(tmp_path) as old, Voters(cluster.folder) as new:
        for number in (1, 2):
            assert rotate_ca(cluster.folder, now()).number == number
            new.profile = Profile.load(cluster.folder)
            for voters in (old, new):
                voters.go_on()
        cluster.kill("n1")  # it finds its way back with what is there now
        cluster.start("n1")
        cluster.wait_ready("n1")
    assert rotate_ca(cluster.folder, now()).number == 3
    with Voters(cluster.folder) as last:
        last.go_on()
    told = {*old.outcomes, *new.outcomes, *last.outcomes}
    assert told <= {CastBallotOutcome.COUNTED, CastBallotOutcome.ALREADY_CAST}

    def is_forgotten() -> bool:
        with suppress(LocalError), Client(tmp_path) as client:
            client.get_election("tea")
            return False
        return True

    eventually(is_forgotten, "the old CA leads nowhere")


def test_a_web_server_that_missed_a_new_ca_says_so_and_takes_it_without_a_restart(
    cluster: LocalCluster, tmp_path: Path
) -> None:
    web = WebServer(tmp_path / "web", cluster.folder)
    for _ in range(3):
        rotate_ca(cluster.folder, now())
    with web:
        eventually(lambda: "no node answers" in web.log.read_text(), "it says why")
        assert re.search(r"no node answers: .*certificate", web.log.read_text())
        (web.folder / "ca.pem").write_bytes((cluster.folder / "ca.pem").read_bytes()[:100])
        eventually(lambda: "former files stay in use" in web.log.read_text(), "half is refused")
        web.copy_files(cluster.folder)
        vote_on_page(web.address, cluster.folder)


def test_running_nodes_and_a_plain_desk_take_up_an_unattended_renewal(
    cluster: LocalCluster,
) -> None:
    def desk_works() -> bool:
        return officer.browser.get("/log").is_success

    def has_taken_up(name: str) -> bool:
        own = next(each for each in client.cluster_status().nodes if each.name == name).certificates
        return bool(own.revoked) and own.end.ToDatetime(dt.UTC) > later

    later = now() + dt.timedelta(days=3640)
    with officer_at_desk(cluster.folder.parent) as officer, Client(cluster.folder) as client:
        assert desk_works()
        assert renew_due(cluster.folder, later)
        revoke(cluster.folder, ["registrar"], now(), replaced_only=True)  # as if it had expired
        for name in cluster.names:
            eventually(partial(has_taken_up, name), f"{name} has its new files")
        eventually(desk_works, "the desk uses its new certificate")


def is_cut_off(cluster: LocalCluster, name: str) -> bool:
    status = cluster.status(name)
    return status is not None and not status.leader_name


def test_who_was_revoked_is_refused_by_nodes_that_run(cluster: LocalCluster) -> None:
    folder = issue_officer(cluster.folder, "operator", "Ada Lovelace", now())
    with Client(folder) as hers, Client(cluster.folder) as client:
        client.register_voter("grace", group="staff", key=Ed25519PrivateKey.generate().public_key())
        assert hers.cluster_status().nodes[0].version
        assert hers.list_voters()
        revoke(cluster.folder, ["Ada Lovelace"], now())

        def is_refused() -> bool:
            with suppress(PermissionDenied):
                hers.list_voters()
                return False
            return True

        eventually(is_refused, "her certificate is refused")  # on a connection that there was
        victim = next(name for name in cluster.names if name != cluster.leader())
        revoke(cluster.folder, [victim], now())
        eventually(partial(is_cut_off, cluster, victim), "the others hang up on it")
        assert client.list_voters()
        assert "this node's certificate was revoked" in cluster.log(victim).read_text()
        renew(cluster.folder, [victim], now())
        cluster.wait_ready(victim)


def test_an_officer_who_missed_a_new_ca_is_told_so_and_not_that_all_nodes_are_down(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster:
        folder = issue_officer(cluster.folder, "operator", "Ada", now())
        rotate_ca(cluster.folder, now())
        hers = Path(shutil.copytree(folder, tmp_path / "ada"))  # she trusts both
        for _ in range(2):
            rotate_ca(cluster.folder, now())

        def is_told() -> bool:
            try:
                with Client(hers, timeout_s=5) as client:
                    client.list_members()
            except QuorateError as error:
                return "if the CA has changed since" in str(error)
            return False

        eventually(is_told, "she is told")
        [finding] = [each for each in run_checks(hers).findings if each.level == Level.PROBLEM]
        assert "if the CA has changed since" in finding.what

        rejects = diagnosis._rejects_certificate  # noqa: SLF001

        async def time_out_once(*_):
            monkeypatch.setattr(diagnosis, "_rejects_certificate", rejects)
            raise TimeoutError

        monkeypatch.setattr(diagnosis, "_rejects_certificate", time_out_once)
        assert [it for it in run_checks(hers).findings if it.level == Level.PROBLEM] == [finding]


def test_a_new_ca_comes_by_any_remaining_officer(cluster: LocalCluster) -> None:
    """The guide has everybody named, and those without a name revoked."""
    folder = issue_officer(cluster.folder, "operator", "Grace Hopper", now())
    revoke(cluster.folder, ["operator", "registrar"], now())
    steps = [rotate_ca(cluster.folder, now()).number for _ in range(3)]
    assert steps == [1, 2, 3]
    with Client(folder) as hers:
        assert len(hers.list_members()) == len(cluster.names)
    unnamed = [
        each for each in list_certificates(CertificateStore.of(cluster.folder)) if each.revoked
    ]
    assert {"operator", "registrar"} <= {each.name for each in unnamed}


def test_a_certificate_that_has_expired_is_said_to_have_and_is_renewed_without_a_restart(
    tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    cluster = LocalCluster(tmp_path / "cluster")
    life = dt.timedelta(seconds=25)
    renew(cluster.folder, cluster.names, now() - LEAF_LIFE + life)
    end = now() + life
    with cluster:
        with Client(cluster.folder) as client:
            [warning] = {node.certificates.warning for node in client.cluster_status().nodes}
        assert "this node's certificate ends on" in warning

        def complaint() -> str | None:
            try:
                with Client(cluster.folder, timeout_s=5) as client:
                    client.list_elections()
            except QuorateError as error:
                return str(error)
            return None

        said = eventually(complaint, "nobody can connect any more", timeout_s=60)
        assert f"its certificate has expired, on {end:%Y-%m-%d}" in said
        assert "quorate certificate renew" in said
        eventually(lambda: get(cluster, "n1", "/readyz")[0] == 503, "it is not ready")
        assert "its certificate has expired" in get(cluster, "n1", "/readyz")[1]
        eventually(lambda: "has expired" in cluster.log("n1").read_text(), "its log says so")
        assert health.main(["--config", str(cluster.folder / "nodes/n1/node.toml")]) == 1
        assert "its certificate has expired" in capfd.readouterr().out
        renew(cluster.folder, cluster.names, now())
        eventually(lambda: not complaint(), "they are renewed")
        cluster.wait_ready()


def chapter() -> list[str]:
    """Return the commands of the guide, with those for a stolen key before the change of CA."""
    before, after = (GUIDES / "certificates.md").read_text().split("\n## Replace the CA\n")
    _, stolen_key = (GUIDES / "emergencies.md").read_text().split("\n## Replace a node's key\n")
    text = before + stolen_key.partition("\n## ")[0] + after
    blocks: list[str] = re.findall(r"^ *```\n(.*?)^ *```$", text, re.MULTILINE | re.DOTALL)
    return [line.strip() for line in "".join(blocks).splitlines()]


def type_line(line: str, folder: Path) -> None:
    done = programs.run(*shlex.split(line, comments=True), cwd=folder)
    assert (done.returncode, done.stderr) == (0, ""), line


def deliver(cluster: Path, root: Path) -> list[Path]:
    """Do what the playbooks do with the cluster's files, and return those that changed."""
    changed = []
    for name in ("n1", "n2", "n3"):
        bundle.pack(cluster, name, root / "bundle")
        changed += bundle.unpack(root / "bundle", root)
    return changed


def has_reloaded(web: WebServer, before: int) -> bool:
    return web.log.read_text().count("reloaded") > before


def test_the_guides_chapter_works_line_by_line(tmp_path: Path) -> None:
    """The nodes run from folders of their own, which get what the playbooks bring them."""
    machines = LocalCluster(tmp_path / "machines")
    desk, root = tmp_path / "desk", tmp_path / "lib"
    shutil.copytree(machines.folder, desk / "cluster")
    (root / bundle.BACKUP).mkdir(parents=True)
    (root / bundle.NODE).symlink_to(machines.folder / "nodes")
    web = WebServer(root / bundle.WEB, desk / "cluster")
    deliver(desk / "cluster", root)
    lines = chapter()
    assert len(lines) > 15
    with machines, web:
        for line in (*lines, "quorate status --wait"):
            if "renew.yml" in line:
                type_line("quorate certificate renew cluster", desk)
            if not line.startswith("ansible-playbook"):
                type_line(line, desk)
                continue
            reloads = web.log.read_text().count("reloaded")
            if web.folder / "ca.pem" in deliver(desk / "cluster", root):
                eventually(partial(has_reloaded, web, reloads), "the web server has the new file")
                vote_on_page(web.address, desk / "cluster")
        assert (web.folder / "ca.pem").read_bytes() == (desk / "cluster/ca.pem").read_bytes()
    assert "no node answers" not in web.log.read_text()
    assert "stay in use" not in machines.log("n1").read_text()
