"""The rule that finds troubles, their timing, their settings and the probes."""

import json
import os
import ssl
from collections.abc import Generator
from contextlib import contextmanager, suppress
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Event, Thread

import pytest

from quorate_cli.main import main
from quorate_client import LocalError
from quorate_client.survey import merge_views
from quorate_office.checks.certificates import Validity, site_validity
from quorate_office.checks.continuous import heartbeat, planned
from quorate_office.checks.continuous.commands import commands_for
from quorate_office.checks.continuous.debounce import ROUNDS, Sightings
from quorate_office.checks.continuous.history import OWN_FILE, Entry, History
from quorate_office.checks.continuous.settings import AlertSettings, alerts_change, load_alerts
from quorate_office.checks.continuous.troubles import (
    CERTIFICATE_ALARM,
    CERTIFICATE_WARNING,
    LIMITS,
    Facts,
    Key,
    Kind,
    Trouble,
    find_troubles,
    is_disproved,
    is_visible,
)
from quorate_office.checks.continuous.wording import compose_alert, notices
from quorate_office.checks.disk_space import LOW_DISK_BYTES
from quorate_office.checks.dns_records import Record
from quorate_office.checks.growing_limits import WARNING_PERCENT
from quorate_office.organisation.mail_account import MailAccount, SettingError
from quorate_office.organisation.settings import FILE_NAME, Organisation
from quorate_proto.v1.cluster_pb2 import DiskSpace, LastBackup, NodeStatus
from support.fakes.views import view
from support.pages.https import write_certificate

NOW = datetime(2030, 1, 1, tzinfo=UTC)
DAY, HOUR, GB = timedelta(days=1), timedelta(hours=1), 10**9
DOWN, DISK = Key(Kind.NODE_DOWN, "n3"), Key(Kind.DESK_DISK)


def node(name: str, **fields: object) -> NodeStatus:
    return NodeStatus(**{"name": name, "reachable": True, "ready": True, "clock": NOW} | fields)


def disk(free: float, total: float = 100 * GB) -> DiskSpace:
    return DiskSpace(free_bytes=int(free), total_bytes=int(total))


def three(third: NodeStatus, **facts: object) -> Facts:
    return Facts(now=NOW, nodes=[node("n1"), node("n2"), third], **facts)


def backed_up(ago: timedelta = timedelta(), **fields: object) -> Facts:
    return three(node("n3", last_backup=LastBackup(time=NOW - ago, interval=HOUR, **fields)))


WELL, DEAD = three(node("n3")), three(NodeStatus(name="n3"))
CASES = [
    (WELL, []),
    (Facts(now=NOW, nodes=[node("n1")]), []),
    (DEAD, [Kind.NODE_DOWN]),
    (three(node("n3", ready=False)), [Kind.NODE_NOT_READY]),
    (three(node("n3", ready=False, learner=True)), []),
    (Facts(now=NOW), [Kind.NO_VOTING]),
    (
        Facts(now=NOW, nodes=[node("n1", ready=False), NodeStatus(name="n2")]),
        [Kind.NO_VOTING, Kind.NODE_DOWN],
    ),
    (Facts(now=NOW, nodes=[NodeStatus(name="n2")], site_takes_ballots=True), [Kind.CUT_OFF]),
    (three(node("n3", disk=disk(0.9 * GB))), [Kind.NODE_DISK]),
    (three(NodeStatus(name="n3", disk=disk(0))), [Kind.NODE_DISK, Kind.NODE_DOWN]),
    (replace(WELL, site_problem="refused"), [Kind.SITE_DOWN]),
    (Facts(now=NOW, site_problem="503"), [Kind.NO_VOTING]),
    (replace(WELL, disk=disk(1.1 * GB)), []),
    (replace(WELL, disk=disk(0)), [Kind.DESK_DISK]),
    (replace(WELL, disk=disk(0.2 * GB, 0.3 * GB)), []),
    (backed_up(2 * HOUR), []),
    (backed_up(3 * HOUR), [Kind.BACKUPS]),
    (replace(WELL, expects_backups=True), [Kind.NO_BACKUP]),
    (backed_up(problem="no space"), [Kind.BACKUPS]),
    (backed_up(disk=disk(0)), [Kind.BACKUP_DISK]),
    (backed_up(off_site={}), []),
    (backed_up(off_site={"problem": "refused"}), [Kind.OFF_SITE]),
    (backed_up(off_site={"time": NOW - DAY, "interval": HOUR}), [Kind.OFF_SITE]),
    (three(node("n3", clock_wait={"leap": 2 * HOUR})), [Kind.CLOCK_LEAP]),
    (three(node("n3", clock_wait={"leap": 2 * DAY, "at_start": True})), []),
    (three(node("n3", clock_wait={"leap": 30 * DAY, "at_start": True})), [Kind.CLOCK_LEAP]),
    (replace(WELL, mail_problem="refused"), [Kind.MAIL]),
    (three(node("n3", used_percent={"store": 79, "of a newer node": 99})), []),
    *[(three(node("n3", used_percent={name: 80})), [kind]) for name, kind in LIMITS.items()],
    (three(node("n3", certificates={"end": NOW + 29 * DAY})), [Kind.NODE_CERTIFICATE]),
    (replace(WELL, ca_end=NOW + 29 * DAY, desk_end=NOW + 31 * DAY), [Kind.CA_CERTIFICATE]),
    (Facts(now=NOW, desk_end=NOW - DAY), [Kind.DESK_CERTIFICATE]),
    (replace(WELL, site=Validity(NOW - 65 * DAY, NOW + 25 * DAY)), []),
    (replace(WELL, site=Validity(NOW - 4 * DAY, NOW + 2 * DAY)), []),
    (replace(WELL, site=Validity(NOW - 80 * DAY, NOW + 10 * DAY)), [Kind.SITE_CERTIFICATE]),
]


@pytest.mark.parametrize(("facts", "kinds"), CASES)
def test_each_fault_gives_its_trouble_and_no_other(facts, kinds):
    assert [each.key.kind for each in find_troubles(facts)] == kinds


def test_the_thresholds_are_those_of_the_prometheus_rules():
    rules = (Path(__file__).parents[3] / "deploy/prometheus/quorate.rules.yml").read_text()
    assert float(rules.partition("quorate_disk_free_bytes < ")[2].split()[0]) == LOW_DISK_BYTES
    assert f"(quorate_limit_used_ratio) >= {WARNING_PERCENT / 100}\n" in rules
    for left in (CERTIFICATE_WARNING, CERTIFICATE_ALARM):
        assert f"time() < {left.days} * 86400" in rules


def test_notice_of_a_limit_has_the_figure_of_the_node_that_is_furthest():
    ahead = node("n1", applied_index=9, used_percent={"store": 85})
    behind = node("n2", applied_index=8, used_percent={"store": 99})
    [notice] = notices(find_troubles(Facts(now=NOW, nodes=[ahead, behind])), "en", UTC)
    assert (notice.facts, notice.is_urgent) == (["In use: 85%."], False)
    assert "Pack the e-mail records" in notice.cure


def test_notice_of_a_stopped_node_names_its_full_disk():
    for free, is_named in ((0, True), (0.5 * GB, False)):
        found = notices(find_troubles(three(NodeStatus(name="n3", disk=disk(free)))), "en", UTC)
        assert ("Its disk was full" in found[-1].facts[0]) == is_named


def test_every_kind_of_trouble_has_a_notice_that_keeps_names_as_text():
    troubles = [Trouble(Key(kind, "<n1>"), time=NOW) for kind in Kind]
    assert all(each.title and each.meaning and each.cure for each in notices(troubles, "en", UTC))
    ended = {each.key: Entry(1, NOW) for each in troubles}
    mail = compose_alert(Organisation("Club", site="https://vote.example.org"), troubles, ended, [])
    assert mail.subject.startswith("Club: Voting has stopped; This desk is cut off")
    assert "https://vote.example.org" in mail.text
    assert ("<n1>" in mail.text, "<n1>" in mail.html) == (True, False)


def mails(*looks: Facts) -> list[tuple[set[Key], set[Key]]]:
    """Return what begins and ends in each mail."""
    sightings, begun, sent = Sightings(), set[Key](), []
    for facts in looks:
        found = find_troubles(facts, {*begun, *sightings.seen})
        sightings = sightings.after(NOW, found, begun, lambda key: is_visible(key, facts))  # noqa: B023
        new, ended = sightings.changes(begun)
        if new or ended:
            sent.append(({each.trouble.key for each in new}, set(ended)))
            begun = (begun | sent[-1][0]) - sent[-1][1]
    return sent


def test_a_rolling_restart_sends_nothing():
    def without(down: str) -> Facts:
        names = ("n1", "n2", "n3")
        return Facts(now=NOW, nodes=[node(name, reachable=name != down) for name in names])

    restart = [
        each for name in ("n1", "n2", "n3") for each in [Facts(now=NOW), *[without(name)] * 5]
    ]
    assert mails(*(restart + [WELL] * ROUNDS) * 3) == []


JOINING = Facts(now=NOW, nodes=[node("n1"), NodeStatus(name="n3", learner=True)])
UPGRADING = replace(DEAD, planned_node="n3")


@pytest.mark.parametrize("work", [JOINING, UPGRADING], ids=["add", "upgrade"])
def test_planned_work_on_a_server_is_mailed_only_if_it_gets_stuck(work):
    assert mails(*[work] * 20 * ROUNDS, *[WELL] * ROUNDS) == []
    assert mails(*[work] * 31 * ROUNDS) == [({DOWN}, set())]


def test_a_failure_during_an_upgrade_is_mailed():
    second_failure = replace(UPGRADING, nodes=[node("n1"), NodeStatus(name="n2"), DEAD.nodes[2]])
    [(begun, _)] = mails(*[UPGRADING] * ROUNDS, *[second_failure] * (ROUNDS + 2))
    assert begun == {Key(Kind.NO_VOTING), Key(Kind.NODE_DOWN, "n2")}
    assert mails(*[UPGRADING] * ROUNDS, *[DEAD] * ROUNDS) == [({DOWN}, set())]


def test_the_file_of_an_interrupted_upgrade_expires(tmp_path, monkeypatch):
    monkeypatch.setattr(planned, "FILE", tmp_path / "planned")
    assert planned.planned_node() == ""
    planned.FILE.write_text("n3\n")
    assert planned.planned_node() == "n3"
    os.utime(planned.FILE, (0, 0))
    assert planned.planned_node() == ""


def test_only_nodes_that_were_ready_all_the_time_disprove_a_trouble():
    steady = [node(name, ready_for=DAY) for name in ("n1", "n2")]
    facts = Facts(now=NOW, nodes=[*steady, node("n3", ready_for=timedelta(minutes=1))])
    assert is_disproved(Key(Kind.NO_VOTING), NOW - HOUR, facts)
    assert is_disproved(Key(Kind.NODE_DOWN, "n2"), NOW - HOUR, facts)
    assert not is_disproved(DOWN, NOW - HOUR, facts)
    assert not is_disproved(Key(Kind.NO_VOTING), NOW - 2 * DAY, facts)
    assert not is_disproved(Key(Kind.NO_VOTING), NOW - HOUR, WELL), "older nodes do not say"


def test_alerts_name_the_dns_record_first_and_again_at_the_end():
    record = Record("vote.example.org", "192.0.2.3")
    troubles = find_troubles(replace(DEAD, dead_records={"n3": [record]}))
    text = compose_alert(Organisation(), troubles, {}, [], commands_for("server")).text
    assert text.index("works again: vote.example.org A 192.0.2.3\n") < text.index("Find the cause")
    ended = {DOWN: Entry(2, NOW)}
    text = compose_alert(Organisation(), [], ended, [], lacking_records=[record]).text
    assert "put this DNS record back now: vote.example.org A 192.0.2.3\n" in text


def test_a_node_that_keeps_crashing_begins_and_ends_once():
    assert mails(*[DEAD, WELL, WELL] * 30, *[WELL] * ROUNDS) == [({DOWN}, set()), (set(), {DOWN})]


def test_a_disk_at_its_threshold_does_not_flap():
    under, over = (replace(WELL, disk=disk(free * GB)) for free in (0.99, 1.01))
    assert mails(*([under] * 20 + [over] * 20) * 3) == [({DISK}, set())]


def test_troubles_that_begin_together_share_one_mail():
    full, both = replace(WELL, disk=disk(0)), replace(DEAD, disk=disk(0))
    sent = mails(*[full] * 6, *[both] * 20, *[DEAD] * 6, *[WELL] * 20)
    assert sent == [({DISK, DOWN}, set()), (set(), {DISK, DOWN})]


def test_a_trouble_that_cannot_be_seen_has_not_ended():
    full = three(node("n3", disk=disk(0)))
    sent = mails(*[full] * 20, *[DEAD] * 20, *[Facts(now=NOW)] * 20)
    assert [ended for _, ended in sent] == [set()] * 3


@pytest.mark.parametrize("installation", ["server", "compose"])
def test_each_trouble_but_mail_has_a_command_on_a_server(installation):
    assert [kind for kind, it in commands_for(installation).items() if not it] == [Kind.MAIL]


@pytest.mark.parametrize(
    ("installation", "key", "command"),
    [
        ("server", DOWN, "quorate server replace n3 you@NEW-SERVER"),
        ("server", Key(Kind.CA_CERTIFICATE), "sudo quorate server renew"),
        ("compose", Key(Kind.BACKUPS), "docker compose logs backups"),
        ("start", Key(Kind.OFF_SITE), "quorate start 'my club' --off-site ask"),
        ("playbooks", DOWN, "quorate doctor"),
    ],
)
def test_an_alert_names_the_installations_command(installation, key, command):
    commands = commands_for(installation, cluster=Path("my club"))
    assert f"{command}\n" in compose_alert(Organisation(), [Trouble(key)], {}, [], commands).text


def test_a_repeated_mail_is_noted_in_the_released_format(tmp_path):
    released = [[DOWN, [2, "2030-01-01T00:00:00Z", ""]]]
    (file := tmp_path / OWN_FILE).write_text(json.dumps(released))
    history = History(tmp_path)
    assert history.ongoing[DOWN].mailed == NOW
    history.note_mail([DOWN], [], NOW + 7 * DAY)
    history.save()
    assert History(tmp_path).ongoing[DOWN].mailed == NOW + 7 * DAY
    [[_, [step, since, reason]]] = json.loads(file.read_text())
    assert (step, since, type(reason)) == (2, "2030-01-01T00:00:00Z", str)


def test_a_damaged_history_counts_as_none(tmp_path):
    (tmp_path / OWN_FILE).write_bytes(b'[[["no_voting", ""], [2, "20')
    assert History(tmp_path).ongoing == {}


def test_alerts_go_to_the_contact_or_else_to_the_sender():
    club = Organisation(contact="Ada, 0123 456", mail=MailAccount(sender="vote@example.org"))
    assert AlertSettings().recipients(club) == ("vote@example.org",)
    club = replace(club, contact="Ada (ada@example.org).")
    assert AlertSettings().recipients(club) == ("ada@example.org",)
    assert AlertSettings(("ben@example.org",)).recipients(club) == ("ben@example.org",)


def test_alert_settings_stay_out_of_the_file_that_earlier_releases_read(tmp_path):
    Organisation("Club").save(tmp_path)
    before = (tmp_path / FILE_NAME).read_bytes()
    alerts_change("a@example.org; b@example.org", "https://ping.example.org/secret")(tmp_path)
    alerts_change("c@example.org", None)(tmp_path)
    saved = load_alerts(tmp_path)
    assert saved == AlertSettings(("c@example.org",), "https://ping.example.org/secret")
    assert "secret" not in repr(saved)
    assert (tmp_path / FILE_NAME).read_bytes() == before


def test_command_refuses_to_set_and_remove_the_heartbeat_at_once(tmp_path, capsys):
    url = tmp_path / "url"
    url.write_text("https://other.example.org/secret\n")
    alerts_change(None, "https://ping.example.org/secret")(tmp_path)
    words = ["organisation", "set", "--folder", str(tmp_path)]
    assert main([*words, "--heartbeat-from", str(url), "--no-heartbeat"]) == 2
    assert "not both" in capsys.readouterr().err
    assert load_alerts(tmp_path).heartbeat_host == "ping.example.org"


@pytest.mark.long
def test_command_saves_alert_settings_and_never_shows_the_heartbeat(tmp_path, capsys):
    (url := tmp_path / "url").write_text("https://ping.example.org/secret\n")
    words = ["organisation", "set", "--folder", str(tmp_path)]
    assert main([*words, "--name", "Club", "--alerts-to", "nobody"]) == 2
    assert main([*words, "--heartbeat-from", "https://ping.example.org/secret"]) == 2
    assert Organisation.load(tmp_path).name == ""
    assert main([*words, "--alerts-to", "a@example.org", "--heartbeat-from", str(url)]) == 0
    shown = "".join(capsys.readouterr())
    assert ("a@example.org" in shown, "/secret" in shown) == (True, False)
    assert load_alerts(tmp_path).heartbeat_host == "ping.example.org"
    assert main([*words, "--no-heartbeat"]) == 0
    assert load_alerts(tmp_path) == AlertSettings(("a@example.org",))


@pytest.mark.parametrize(
    "url",
    [
        "example.org/secret",
        "ftp://example.org/secret",
        "https:///secret",
        "https://a:secret@example.org/",
        "https://example.org:secret/",
        "https://example.org/secret\r\nX: y",
        "https://example.org/secret" + "x" * 500,
    ],
)
def test_a_wrong_heartbeat_is_refused_without_being_quoted(url):
    with pytest.raises(SettingError) as refusal:
        alerts_change(None, url)
    assert "secret" not in str(refusal.value)


@contextmanager
def web_server(
    answer: bytes, tls: ssl.SSLContext | None = None
) -> Generator[tuple[int, list[str]]]:
    """Yield a port and the paths asked for. After `answer`, the server sends a byte at a time."""
    paths, stop = [], Event()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            paths.append(self.path)
            with suppress(OSError):
                self.wfile.write(answer)
                while not stop.wait(0.01):
                    self.wfile.write(b"x")

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server.server_port, paths
        finally:
            stop.set()
            server.shutdown()


def test_the_heartbeat_reads_no_body():
    with web_server(b"HTTP/1.0 200 OK\r\n\r\n") as (port, paths):
        heartbeat.call_heartbeat(f"http://127.0.0.1:{port}/secret?a=b")
    assert paths == ["/secret?a=b"]


@pytest.mark.parametrize(
    ("answer", "timeout_s", "reason"),
    [
        (b"HTTP/1.0 302 Found\r\nLocation: /other\r\n\r\n", 10, "HTTP 302"),
        (b"/secret\r\n\r\n", 10, "no valid HTTP"),
        (b"HTTP/1.0 200 OK\r\nEndless: ", 0.3, "takes longer|timed out"),
    ],
)
def test_a_heartbeat_fails_without_showing_its_path(answer, timeout_s, reason):
    with web_server(answer) as (port, paths), pytest.raises(LocalError, match=reason) as failure:
        heartbeat.call_heartbeat(f"http://127.0.0.1:{port}/secret", timeout_s)
    assert "/other" not in paths
    assert "secret" not in str(failure.value)


def test_the_sites_certificate_is_read_even_if_it_is_not_trusted(tmp_path):
    write_certificate(tmp_path, ["vote.example.org"])
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "web.pem", tmp_path / "web.key")
    with web_server(b"", tls) as (port, paths):
        start, end = site_validity(f"https://127.0.0.1:{port}")
    assert start < datetime.now(UTC) < end
    assert paths == []
    assert site_validity(f"https://127.0.0.1:{port}") is None
    assert find_troubles(replace(WELL, site=site_validity("http://127.0.0.1"))) == []


def test_node_that_is_cut_off_is_reported_as_running_and_voting_goes_on():
    survey = merge_views([view("n1", "?--"), view("n2", "-rr")], {})
    [trouble] = find_troubles(Facts(now=NOW, nodes=survey.nodes))
    assert trouble.key == Key(Kind.NODE_NOT_READY, "n1")
    assert "cut off" in trouble.reason
