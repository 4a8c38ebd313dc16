"""The check before opening, against a real voting site and a real mail server, both with TLS."""

import html
import re
import socket
import ssl
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from threading import Thread

import pytest
import uvicorn
from aiosmtpd.smtp import AuthResult
from starlette.responses import PlainTextResponse, RedirectResponse
from starlette.testclient import TestClient

from quorate_client import NotDone
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_office.accounts.portal import RUNNING_FILE
from quorate_office.checks.before_opening import checks, runs
from quorate_office.checks.before_opening.checks import check_backup, check_mail, check_site
from quorate_office.checks.before_opening.findings import Finding, Verdict
from quorate_office.checks.cluster_header import CLUSTER_HEADER
from quorate_office.checks.connections import UNCHECKED_DOMAINS
from quorate_office.elections import practice
from quorate_office.mail import Mailer
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation, change_settings
from quorate_proto.v1.cluster_pb2 import NodeStatus
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from quorate_web.server import tweetnacl
from quorate_web.server.settings import Settings
from quorate_web.server.static_files import library_file, warn_of_missing_library
from quorate_web.site.app import make_app
from support.browsers.tweetnacl import needs_library
from support.fakes.fake_admin_cluster import OfficeStandIn
from support.fakes.fake_voter_cluster import StandIn
from support.nodes.cluster import free_ports
from support.pages.https import write_certificate
from support.services.mail_server import MailServer

pytestmark = pytest.mark.filterwarnings("ignore:Session.login_data is deprecated")

HERE, HOST, LAN_HOST = "http://127.0.0.1", "vote.club.test", "laptop.local"
NOON = datetime(2030, 1, 1, 12, tzinfo=UTC)
LUNCH = Definition("Lunch", (Question("q1", "What?", ("a", "b"), "plurality"),), ("full",), 2**51)


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    folder = tmp_path_factory.mktemp("keys")
    write_certificate(folder, [HOST, LAN_HOST])
    return folder / "web.pem", folder / "web.key"


@pytest.fixture(autouse=True)
def network(monkeypatch, keys):
    """Trust the certificate, and let three names lead to this machine. No other is found."""
    resolve = socket.getaddrinfo

    def only_ours(host, *arguments, **options):
        if host not in {HOST, LAN_HOST, f"other.{HOST}", "127.0.0.1"}:
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return resolve("127.0.0.1", *arguments, **options)

    monkeypatch.setattr(socket, "getaddrinfo", only_ours)
    monkeypatch.setenv("SSL_CERT_FILE", str(keys[0]))
    monkeypatch.delenv(UNCHECKED_DOMAINS)


@pytest.fixture
def cluster():
    cluster = OfficeStandIn()
    cluster.drafts["lunch"] = LUNCH
    return cluster


@pytest.fixture
def connect(cluster, tmp_path):
    return cluster.office(tmp_path).connect


@contextmanager
def desk_of(site):
    key = DeskSecret()
    with TestClient(make_desk(site, key), HERE) as browser:
        browser.headers["Origin"] = HERE
        browser.post("/open", data={"secret": key.secret}, follow_redirects=False)
        yield browser


@pytest.fixture
def desk(cluster, tmp_path):
    with desk_of(cluster.office(tmp_path)) as browser:
        yield browser


@contextmanager
def serving(app, certificate=None, key=None):
    options = {"ws": "none", "lifespan": "off", "log_config": None, "interface": "asgi3"}
    server = uvicorn.Server(
        uvicorn.Config(app, ssl_certfile=certificate, ssl_keyfile=key, **options)
    )
    with socket.create_server(("127.0.0.1", 0)) as listener:
        thread = Thread(target=server.run, args=([listener],))
        thread.start()
        try:
            yield listener.getsockname()[1]
        finally:
            server.should_exit = True
            thread.join()


def voting_site(nodes=None, names=(HOST, LAN_HOST)):
    urls = [f"https://{name}" for name in names]
    settings = Settings(cluster=Path("cluster.toml"), site_urls=urls, behind_proxy=True)
    return make_app(settings, (nodes or StandIn(("a", "b"), "?")).client)


@pytest.fixture
def mail_server(keys):
    """Takes the password "right". `logins` has those that were tried."""
    context, logins = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH), []
    context.load_cert_chain(*keys)

    def authenticate(*arguments):
        logins.append(arguments[-1].password.decode())
        return AuthResult(success=logins[-1] == "right", handled=False)

    with MailServer(tls_context=context, authenticator=authenticate) as server:
        server.logins = logins
        yield server


def set_up(folder, mail_port, password="right", site=""):  # noqa: S107
    account = MailAccount(f"smtp://{HOST}:{mail_port}", "ida", "vote@example.org")
    change_settings(folder, lambda _: Organisation(site=site, mail=account), password=password)


def rows(page):
    """Return the text of each test, with the addresses that it links to."""
    found = re.findall(r'<li id="preflight-(\w+)"[^>]*>(.*?)</li>', page.text, re.DOTALL)
    plain = {topic: re.sub(r'<a href="(.*?)">|<.*?>', r"\1", row) for topic, row in found}
    return {topic: html.unescape(row) for topic, row in plain.items()}


def result(desk, **fields):
    """Press the check's button, as a browser without scripts does."""
    return desk.post("/preflight", data={"page": "/draft?name=lunch", **fields})


def report_backup(cluster, copy_age=None, problem=None):
    node = NodeStatus(clock=NOON, last_backup={"time": NOON, "interval": timedelta(hours=1)})
    if problem is not None:
        node.last_backup.off_site.problem = problem
    if copy_age is not None:
        node.last_backup.off_site.time.FromDatetime(NOON - copy_age)
        node.last_backup.off_site.interval.FromTimedelta(timedelta(hours=1))
    cluster.nodes = [node]


def test_working_site_mail_and_backup_pass_without_a_mail_being_sent(
    desk, cluster, keys, mail_server, tmp_path
):
    report_backup(cluster, timedelta(minutes=5))
    with serving(voting_site(), *keys) as port:
        set_up(tmp_path, mail_server.port, site=f"https://{HOST}:{port}")
        page = result(desk)
    assert page.url.path == "/draft"
    working = [topic for topic, row in rows(page).items() if "Works" in row]
    assert working == ["site", "mail", "backup"]
    assert (mail_server.logins, mail_server.mails) == (["right"], [])
    assert "Try the address on a phone too" in page.text


def test_site_without_tweetnacl_sends_the_officer_to_the_operator_and_logs_the_cure(
    desk, keys, tmp_path, monkeypatch, caplog
):
    monkeypatch.setattr(tweetnacl, "PREFIXES", ())
    library_file.cache_clear()
    warn_of_missing_library.cache_clear()
    with serving(voting_site(), *keys) as port:
        change_settings(tmp_path, lambda _: Organisation(site=f"https://{HOST}:{port}"))
        found = rows(result(desk))
    assert "Works" in found["site"]
    assert "older phone or browser cannot cast secret ballots" in found["browsers"]
    assert "Tell the person who runs the voting site" in found["browsers"]
    assert "folder" not in found["browsers"]
    assert "Safari before 18.4 cannot cast secret ballots" in caplog.text
    assert "nacl-fast.js in the folder /usr/local/share/nodejs/tweetnacl" in caplog.text


@needs_library
def test_site_with_tweetnacl_gets_no_warning_about_browsers(connect, keys):
    with serving(voting_site(), *keys) as port:
        finding = check_site(f"https://{HOST}:{port}", connect)
    assert (finding.verdict, finding.browser_warning) == (Verdict.PASSED, "")


@pytest.mark.long
def test_each_failure_links_to_its_guide_and_the_election_still_opens(cluster, tmp_path):
    with desk_of(replace(cluster.office(tmp_path), served_site=f"{HERE}:7900")) as desk:
        page = result(desk)
        found = rows(page)
        assert "works on this computer only" in found["site"]
        assert "Printed letters work without" in found["mail"]
        cures = {"site": "/going-public", "mail": "/settings/mail", "backup": "/off-site-backups"}
        for topic, cure in cures.items():
            assert cure in found[topic]
            assert desk.get(cure).status_code == 200
        seen = html.unescape(re.findall(r'name="hash" value="(.*?)"', page.text)[0])
        desk.post("/draft/announce", data={"name": "lunch", "hash": seen, "sure": "yes"})
    assert "lunch" in cluster.elections


def test_a_desk_without_the_portal_says_how_to_switch_it_on(cluster, tmp_path):
    with desk_of(replace(cluster.office(tmp_path), served_site="https://unknown.test")) as desk:
        row = rows(result(desk))["portal"]
        assert "The portal is switched off" in row
        assert "/members-portal" in row
        assert f"start {tmp_path} --portal" in desk.get("/members-portal").text


def test_a_portal_that_does_not_answer_is_named(cluster, tmp_path):
    with desk_of(replace(cluster.office(tmp_path), portal_url="https://unknown.test")) as desk:
        row = rows(result(desk))["portal"]
        assert "https://unknown.test does not answer" in row
        assert "/members-portal" in row
        assert "Does the name point to your server?" in desk.get("/members-portal").text


def test_a_portal_that_answers_still_needs_a_mail_account(desk, keys, tmp_path):
    (tmp_path / RUNNING_FILE).touch()
    with serving(PlainTextResponse("alive\n"), *keys) as port:
        site = f"https://{HOST}:{port}"
        change_settings(tmp_path, lambda _: Organisation(site=site))
        row = rows(result(desk))["portal"]
        assert "No mail account is connected" in row
        assert "/settings/mail" in row
        set_up(tmp_path, free_ports(1), site=site)
        assert f"The portal answers at {site}/portal" in rows(result(desk))["portal"]


def test_a_meeting_without_proxies_is_told_so_once_the_portal_works():
    def code_of(finding):
        return checks.with_portal_needs(finding, has_mail=True, forbids_proxies=True).message.code

    assert code_of(Finding(Verdict.PASSED, "")) == "check-portal-no-proxies"
    assert code_of(checks.check_portal("")) == "check-portal-off"


def test_a_practice_has_no_check(desk, cluster):
    cluster.drafts["lunch"] = replace(LUNCH, groups=(practice.GROUP,))
    assert rows(desk.get("/draft?name=lunch")) == {}


def test_the_form_returns_only_to_pages_of_the_check(desk):
    assert result(desk, page="//elsewhere.example/draft?path=x").url.path == "/preflight"


@pytest.mark.long
def test_reloading_repeats_no_refused_login(desk, mail_server, tmp_path, monkeypatch):
    monkeypatch.setattr(runs, "MAX_AGE_S", dict.fromkeys(runs.MAX_AGE_S, 0))
    set_up(tmp_path, mail_server.port, "wrong")
    for _ in range(3):
        assert "Check the user and password" in rows(result(desk))["mail"]
    assert mail_server.logins == ["wrong"]
    result(desk, again="yes")
    assert mail_server.logins == ["wrong"] * 2


@pytest.mark.long
def test_a_new_password_is_tested_at_once(desk, mail_server, tmp_path):
    set_up(tmp_path, mail_server.port, "wrong")
    result(desk)
    set_up(tmp_path, mail_server.port)
    assert "Works" in rows(result(desk))["mail"]
    assert mail_server.logins == ["wrong", "right"]


def test_servers_that_hang_hold_up_no_page(desk, tmp_path, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        port = silent.getsockname()[1]
        set_up(tmp_path, port, site=f"https://{HOST}:{port}")
        monkeypatch.setattr(checks, "TIMEOUT_S", 600)
        monkeypatch.setattr(runs, "DEADLINE_S", 600)
        page = desk.get("/draft?name=lunch")
        assert ["Checking…" in rows(page)[topic] for topic in ("site", "mail")] == [True] * 2
        assert ">Refresh<" in page.text
        silent.settimeout(60)
        with silent.accept()[0], silent.accept()[0]:  # both are under way at once
            monkeypatch.setattr(runs, "DEADLINE_S", 0)
            assert "timed out" in rows(desk.get("/draft?name=lunch"))["mail"]


@pytest.mark.parametrize(
    ("answer", "code"),
    [
        (PlainTextResponse("This domain is for sale"), "check-site-foreign"),
        (PlainTextResponse("ready\n"), "check-site-foreign"),  # as a hosted desk does
        (RedirectResponse("https://parked.example"), "check-site-foreign"),
        (
            PlainTextResponse("ready\n", 200, {CLUSTER_HEADER: "ab" * 16}),
            "check-site-other-cluster",
        ),
        (PlainTextResponse("Bad gateway", 502), "check-site-down"),
        (voting_site(names=["elsewhere.example"]), "check-site-misdirected"),
    ],
)
def test_only_this_clusters_site_passes(answer, code, keys, connect):
    with serving(answer, *keys) as port:
        assert check_site(f"https://{HOST}:{port}/", connect).message.code == code


def test_a_site_without_nodes_fails(keys, connect):
    nodes = StandIn(("a", "b"), "?")
    nodes.error = NotDone("no majority")
    with serving(voting_site(nodes), *keys) as port:
        assert check_site(f"https://{HOST}:{port}", connect).message.code == "check-site-down"


def test_a_local_network_is_named_and_needs_https_for_a_secret_ballot(keys, connect):
    with serving(voting_site()) as plain, serving(voting_site(), *keys) as secure:
        assert [
            check_site(url, connect, is_secret=is_secret).verdict
            for url in (f"http://{LAN_HOST}:{plain}", f"https://{LAN_HOST}:{secure}")
            for is_secret in (False, True)
        ] == [Verdict.LAN_ONLY, Verdict.FAILED, Verdict.LAN_ONLY, Verdict.LAN_ONLY]


@pytest.mark.long
def test_a_failed_connection_names_its_cause(keys, connect, mail_server, tmp_path, monkeypatch):
    def causes(host, site_port, mail_port):
        account = MailAccount(f"smtp://{host}:{mail_port}", sender="vote@example.org")
        mail = check_mail(Mailer(tmp_path, Organisation(mail=account)))
        return {mail.message.code, check_site(f"https://{host}:{site_port}", connect).message.code}

    with ExitStack() as stack:
        ports = stack.enter_context(serving(voting_site(), *keys)), mail_server.port
        silent = stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        assert causes("typo.club.test", *ports) == {"check-no-name"}
        assert causes(HOST, *[free_ports(1)] * 2) == {"check-refused"}
        assert causes(f"other.{HOST}", *ports) == {"check-other-name"}
        monkeypatch.delenv("SSL_CERT_FILE")
        assert causes(HOST, *ports) == {"check-untrusted"}
        monkeypatch.setattr(checks, "TIMEOUT_S", 0.05)
        assert causes(HOST, silent, silent) == {"check-timeout"}
        monkeypatch.setenv(UNCHECKED_DOMAINS, "example.org, club.test")
        assert causes(HOST, silent, silent) == {"check-skipped"}


@pytest.mark.parametrize(
    ("copy_age", "problem", "code"),
    [
        (None, None, "check-backup-no-target"),
        (None, "", "check-backup-not-arrived"),
        (None, "connection refused", "check-backup-failing"),
        (timedelta(minutes=5), "no space", "check-backup-failing"),
        (timedelta(days=1), "", "check-backup-stale"),
        (timedelta(minutes=5), "", "check-backup-ok"),
    ],
)
def test_each_state_of_the_backups_has_its_sentence(copy_age, problem, code, cluster, connect):
    assert check_backup(connect).message.code == "check-backup-none"
    report_backup(cluster, copy_age, problem)
    assert check_backup(connect).message.code == code


@pytest.mark.parametrize(
    ("hosted", "variable", "hosting", "backups"),
    [
        (False, "", " move you@server --domain", "--off-site"),
        (True, "QUORATE_DESK_PORT", "QUORATE_DOMAIN=", "QUORATE_BACKUP_OFF_SITE="),
        (True, "", "Ask the person who runs your server", "quorate_backup_off_site:"),
    ],
)
def test_guides_show_the_commands_of_the_installation(  # noqa: PLR0913, PLR0917
    hosted, variable, hosting, backups, tmp_path, monkeypatch
):
    if variable:
        monkeypatch.setenv(variable, "7800")
    site = replace(OfficeStandIn().office(tmp_path), served_site=f"{HERE}:7900", hosted=hosted)
    with desk_of(site) as desk:
        assert hosting in desk.get("/going-public").text
        assert backups in desk.get("/off-site-backups").text


def test_a_packaged_server_sets_its_off_site_target_itself(tmp_path, monkeypatch):
    monkeypatch.setattr("quorate_operations.packaged.ROOT", tmp_path)
    (tmp_path / "quorate-server").mkdir()
    with desk_of(replace(OfficeStandIn().office(tmp_path), hosted=True)) as desk:
        page = desk.get("/off-site-backups").text
    assert "sudo quorate server configure --off-site ask" in page
    assert not any(word in page for word in ("ansible", "quorate move", "backup.key"))
