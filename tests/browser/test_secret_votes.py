"""A meeting's secret votes on a real node: a phone's script, tellers' pages, and a take-over."""

from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest

from quorate_client import Client, LocalError, Profile, SealedStage
from quorate_counting.rules import Majority
from quorate_office.meetings import secret, votes
from quorate_office.meetings.audit import audit_meeting
from quorate_office.sealed import actions
from quorate_proto.signing.encoding import to_base64
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_record.formats.signed_messages import Signer
from quorate_record.meetings import Proxy
from support import second_reader
from support.browsers.web_app import web_app
from support.nodes.cluster import LocalCluster, eventually
from support.pages.trustee import BrowserTrustee
from support.sealed.hall import CODES, NUMBERS, Hall, enroll
from support.sealed.people import public, signing_key

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MOTION = votes.motion("Buy the boat?", Majority(of="present"))
PHONE = """async ([vote, method, ...given]) => {
  const { openSecretVote } = await import("/booth/meeting/secret_vote.js");
  return openSecretVote(vote).then((it) => it[method](...given)).catch(({ code }) => ({ code }));
}"""
CHECK = """async ([vote, code]) => {
  const { openSecretVote } = await import("/booth/meeting/secret_vote.js");
  const { download } = await import("/booth/api/http.js");
  const { checkRecord } = await import("/booth/audit/record.js");
  const { summaryOf } = await import("/booth/views/verdict.js");
  const ballots = await (await openSecretVote(vote)).ballots(code);
  const record = await download("/sealed/record", { e: vote.e });
  return Promise.all(ballots.map((each) => checkRecord(record, each, each.number).then(summaryOf)));
}"""


@pytest.fixture(scope="module")
def run():
    """Call a function in another thread: the browser's library has this one's event loop."""
    with ThreadPoolExecutor(1) as pool:
        yield lambda function, *arguments: pool.submit(function, *arguments).result()


@pytest.fixture(scope="module")
def served(run, tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("hall") / "cluster", nodes=1) as cluster:
        client = Client(cluster.folder)
        run(enroll, client)
        with web_app(Profile.load(cluster.folder)) as site:
            yield client, site
        run(client.close)


@pytest.fixture
def hall(run, served, tmp_path, request):
    settings = getattr(request, "param", {})
    hall = run(lambda: Hall(served[0], tmp_path, request.node.name[:20], **settings))
    run(hall.arrive, "ada", "bob", "cyd", "flo")
    return hall


def audited(hall, record, charter):
    """Return the counts of a record that both readers accept."""
    report, read = audit(archive.read(record), e=charter.hash[:20])
    assert (report.findings, report.is_anchored, second_reader.wrong(record)) == ([], True, "")
    assert audit_meeting(hall.client, hall.name) == []
    return read.outcome.questions[0]["counts"]


def close(hall, vote):
    opened = hall.client.get_meeting(hall.name).vote(vote)
    votes.close_vote(hall.client, opened, accepts=lambda _: True)


def test_phones_vote_and_another_machine_takes_over(chromium, run, served, hall, tmp_path):
    client, site = served
    charter = run(secret.prepare, client, hall.folder, hall.name)
    terms, card = run(lambda: hall.terms), run(hall.give_proxy, "dan", "ada")
    backup, words = secret.key_backup(hall.folder, terms)
    vote = run(hall.prepare, MOTION)
    named = {"e": to_base64(run(hall.open, vote)), "fingerprint": charter.fingerprint}
    run(hall.arrive, "dan")  # too late for this vote, in which Ada keeps his ballot

    with chromium.new_page() as page:
        page.goto(f"{site}/booth/")

        def phone(method, name, *answers, card=0, **other):
            member = {"name": name, "code": CODES[name], "number": NUMBERS[name], "card": card}
            return page.evaluate(PHONE, [named | other, method, member, answers])

        assert phone("cast", "ada", [0], fingerprint="A" * 32) == {"code": "meeting-other"}
        assert phone("cast", "ada", [0]) == phone("cast", "ada", [0]) == {"outcome": "COUNTED"}
        assert phone("cast", "ada", [1]) == {"outcome": "ALREADY_CAST"}
        assert phone("cast", "ada", [1], card=card) == {"outcome": "COUNTED"}
        assert phone("cast", "bob", [1], card=card) == {"outcome": "KEY_REPLACED"}
        assert phone("cast", "dan", [0]) == {"outcome": "NOT_ENTITLED"}
        assert phone("cast", "flo", [0]) == {"outcome": "COUNTED"}
        assert page.evaluate(CHECK, [named, CODES["flo"]]) == ["found.so-far"]
        run(close, hall, vote)
        assert phone("cast", "bob", [0]) == {"outcome": "ELECTION_CLOSED"}

        first, hall.folder = hall.folder, tmp_path / "second"
        hall.folder.mkdir()
        with pytest.raises(LocalError, match="restore it from its backup"):
            run(hall.count, vote)
        with pytest.raises(LocalError, match="wrong passphrase"):
            secret.restore_key(hall.folder, terms, backup, "")
        secret.restore_key(hall.folder, terms, backup, words)
        record = run(hall.count, vote)
        assert run(audited, hall, record, charter) == [2, 1, 0]
        address = f"{site}/sealed/record?e={named['e']}"
        eventually(lambda: page.request.get(address).body() == record, "the site has the record")
        assert page.evaluate(CHECK, [named, CODES["ada"]]) == ["found.all"] * 2
        assert page.evaluate(CHECK, [named, CODES["flo"]]) == ["found.all"]

        page.goto(f"{site}/booth/?verify={named['e']}")
        page.get_by_text("in person or by proxy, never both").wait_for()

    empty = run(hall.prepare, MOTION)
    run(hall.open, empty)
    run(close, hall, empty)
    assert run(audited, hall, run(hall.count, empty), charter) == [0, 0, 0]
    assert run(client.end_meeting, hall.name)
    for folder in (first, hall.folder):
        assert run(secret.finish, client, folder, hall.name) == []
        assert not list((folder / "keys").iterdir())
    assert run(client.get_sealed_election, vote).stage is SealedStage.FINAL


def test_the_chair_learns_that_the_charters_nodes_are_gone(run, hall, monkeypatch):
    real, gone = hall.client.make_charter, (Signer("old", public(signing_key("old"))),)
    monkeypatch.setattr(hall.client, "make_charter", lambda *of: replace(real(*of), nodes=gone))
    monkeypatch.setattr(actions, "SIGNATURE_TIMEOUT_S", 0)
    run(secret.prepare, hall.client, hall.folder, hall.name)
    vote = run(hall.prepare, MOTION)
    with pytest.raises(LocalError, match="annul it and vote openly"):
        run(hall.open, vote)
    run(votes.annul_vote, hall.client, hall.folder, vote, "The servers were replaced")
    assert run(hall.client.end_meeting, hall.name)


def test_the_audit_finds_a_plain_vote_whose_card_stands_for_another_member(run, hall, monkeypatch):
    client, card = hall.client, run(hall.give_proxy, "dan", "ada")
    vote = run(client.put_vote, hall.name, votes.draft_of(MOTION)).name
    entitled = run(client.open_vote, hall.name, vote).entitled
    assert run(audit_meeting, client, hall.name) == []
    false = replace(entitled, proxies=(Proxy(NUMBERS["eve"], NUMBERS["ada"], card),))
    monkeypatch.setattr(client, "get_entitled", lambda *_: false)
    findings = run(audit_meeting, client, hall.name)
    assert findings == [f"{vote}: no officer has opened the vote with this entitled set"]


@pytest.mark.extended
@pytest.mark.parametrize("hall", [{"codes": "lasting", "audience": "members"}], indirect=True)
def test_tellers_open_each_vote_with_one_click(chromium, run, served, hall):
    client, site = served
    invited = run(secret.invite_tellers, client, hall.folder, hall.name, ["Tess", "Tom"], site)
    tess, tom = tellers = [BrowserTrustee(chromium, each.link) for each in invited]
    tess.make_key()
    with pytest.raises(LocalError, match=r"not made their keys yet: Tom$"):
        run(secret.prepare, client, hall.folder, hall.name)
    backup = tom.make_key()
    charter = run(secret.prepare, client, hall.folder, hall.name)

    def accept(teller):
        teller.sees("Accept the meeting")
        assert teller.code() == charter.fingerprint
        teller.press("I accept", "No ballots are waiting")

    for teller in tellers:
        accept(teller)
    run(hall.give_proxy, "dan", "ada")
    for choice in (0, 1):
        vote = run(hall.prepare, MOTION)
        run(hall.open, vote)
        for name in ("ada", "bob", "flo"):
            assert run(hall.cast, vote, name, choice).is_cast
        assert run(client.record_dispute, vote, NUMBERS["bob"])
        run(close, hall, vote)
        tom.sees("It is the turn of Tess")
        assert run(hall.advance, vote) == (False, "teller", "Tess")
        tess.reads("Ballots to open: 3. Members who could vote: 5.")
        tess.reads("voters added 0, codes replaced 0, ballots disputed 1")
        tess.press("Open the ballots", "It is the turn of Tom")
        if choice:  # Tom's laptop has died
            tom.context.close()
            tom = BrowserTrustee(chromium, tom.link)
            tom.visit("Your key is not in this browser")
            tom.enter_backup(*backup)
            tom.press("Restore", "Accept the meeting")
            tom.press("I accept")
        tom.press("Open the ballots", "No ballots are waiting")
        assert run(audited, hall, run(hall.count, vote), charter)[choice] == 3
    assert run(client.end_meeting, hall.name)
    assert run(secret.finish, client, hall.folder, hall.name) == []
    for teller in (tess, tom):
        teller.sees("The meeting has ended")
        assert teller.errors == []
        teller.context.close()
