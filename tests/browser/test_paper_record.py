"""A record with paper that a real node made, before every reader, and a trustee's view of paper."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from playwright.sync_api import expect

from quorate_client import Client, Profile, RollChange, VoterKey
from quorate_counting.answers import SPOILT
from quorate_office.meetings import secret
from quorate_proto.signing.codes import make_code
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.roll import Add, hash_name
from quorate_proto.v1.roll_pb2 import VoterDetails
from quorate_record.audit.audit import audit
from quorate_record.audit.report import PaperReport
from quorate_record.crypto.onion import seal_ballot
from quorate_record.formats import archive, signed_messages
from quorate_record.meetings import VoteDraft, guest_name
from quorate_record.voters.ballot_file import BallotFile
from support import second_reader
from support.browsers.web_app import web_app
from support.nodes.cluster import LocalCluster
from support.pages.accessibility import barriers
from support.pages.trustee import PASSWORD, MemoryRelay, backup_file
from support.sealed.hall import NUMBERS, Hall, enroll
from support.sealed.memory_cluster import ELECTION_ID
from support.sealed.paper import LIFT, ROOF, at_the_board, mark_key
from support.sealed.people import public, seed
from support.trust.versions import FOLDER

pytestmark = pytest.mark.long

GUEST_NUMBER, GUEST_CODE = 5 * 10**12, make_code(bytes(16))
VERDICT = """async ([record, number]) => {
  const modules = ["audit/record", "ui/i18n", "views/verdict"].map((m) => import(`/booth/${m}.js`));
  const t = Object.assign({}, ...(await Promise.all(modules)));
  await t.loadCatalogues();
  const verdict = await t.checkRecord(Uint8Array.from(record), null, number);
  return t.renderVerdict({ definition: {} }, verdict).textContent;
}"""


def admit_guest(hall: Hall, member: str) -> int:
    """Give a member's proxy to a guest who is present, and return the card's number."""
    name, client = guest_name(GUEST_NUMBER), hall.client
    keys = VoterKey.from_code(name, GUEST_CODE, hall.cluster).public_pair
    add = Add(GUEST_NUMBER, GUEST, 1, *keys, hash_name(name, GUEST_NUMBER, bytes(16)))
    entry = RollChange(add, name), VoterDetails(number=GUEST_NUMBER, salt=bytes(16))
    assert client.change_electorate(hall.terms.meeting_id, [entry])
    assert client.set_attendance(hall.name, GUEST_NUMBER)
    given = client.give_proxy(hall.name, NUMBERS[member], GUEST_NUMBER, holder_code=GUEST_CODE)
    assert given
    return given.card


def cast(hall: Hall, ballot: BallotFile) -> bool:
    file = hall.folder / f"{ballot.key.hex()}.ballot"
    file.write_bytes(ballot.written)
    return hall.client.cast_sealed(file).is_cast


def hold_vote(hall: Hall) -> tuple[bytes, bytes]:
    """Flo (weight 3) outvotes two others online. Return the vote's hash and its record.

    The guest's card has a paper with a spoilt answer. Eve is marked late, and returns none.
    """
    client = hall.client
    secret.prepare(client, hall.folder, hall.name)
    hall.arrive("ada", "bob", "eve", "flo")
    card = admit_guest(hall, "dan")
    draft = VoteDraft("House", (ROOF, LIFT), secret=True, weighted=True, count_every_ballot=True)
    vote = client.put_vote(hall.name, draft).name
    e = hall.open(vote)
    definition = client.get_sealed_election(vote, e=e).definition

    def sealed(number, key, *answers):
        weight, own = definition.meeting.weight_of(number), seed("ballot", number)
        ballot = seal_ballot(definition, weight, public(key), answers, own).cast
        signature = key.sign(signed_messages.ballot(e, public(key), ballot))
        return BallotFile(definition, number, weight, public(key), answers, own, signature)

    assert client.mark_paper(vote, card, key=public(mark_key("card")))
    for name, choice in {"ada": 1, "bob": 1, "flo": 0}.items():
        key = hall.voter(name).ballot_key
        assert cast(hall, sealed(NUMBERS[name], key, [choice], [0]))
    assert client.close_election(vote)
    assert client.mark_paper(vote, NUMBERS["eve"], key=public(mark_key("eve")))
    assert cast(hall, sealed(card, mark_key("card"), [2], SPOILT))
    assert client.record_dispute(vote, NUMBERS["eve"])
    assert client.finish_paper(vote, marks=2, papers=1)
    return e, hall.count(vote)


@pytest.mark.cluster
def test_every_reader_accepts_a_real_vote_with_paper(chromium, tmp_path):
    def in_the_hall():
        with Client(cluster.folder) as client:
            enroll(client)
            settings = {"codes": "election", "paper": True, "weight_unit": "0.01"}
            return hold_vote(Hall(client, tmp_path, "agm", **settings))

    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster, ThreadPoolExecutor(1) as pool:
        e, record = pool.submit(in_the_hall).result()  # Playwright has this thread's event loop
        report, read = audit(archive.read(record), e=e)
        assert (report.findings, second_reader.wrong(record)) == ([], "")
        assert report.paper == PaperReport(marks=2, late_marks=1, ballots=1, missing=1, exposed=2)
        assert (report.corrections.disputed, report.corrections.disputed_weight) == (1, 1)
        roof, lift = read.outcome.questions
        assert (roof["counts"], roof["heads"]["counts"]) == ([3, 2, 1], [1, 2, 1])
        assert (roof["decision"], lift["counts"], lift["void"]) == ("rejected", [5, 0, 0], 1)

        with web_app(Profile.load(cluster.folder)) as site, chromium.new_page() as page:
            page.goto(f"{site}/booth/?verify={to_base64(e)}")
            page.get_by_role("heading", name="The record is in order, but not recounted").wait_for()
            expect(page.locator("main")).to_contain_text("Marks without a paper: 1.")
            expect(page.locator("tr").nth(1).locator("td")).to_have_text(["0.03", "1"])
            assert barriers(page, "booth/verify-paper", "phone") == []
            verdict = page.evaluate(VERDICT, [list(record), NUMBERS["eve"]])
            assert verdict.startswith("You are marked for paper. Not all papers were entered")
            expect(page.locator("main")).to_contain_text("Marks for paper among them: 1.")
            expect(page.locator(".answer").first).to_contain_text("tellers report as missing: 1.")

            uncounted = (FOLDER / "version-4-paper-casting-vote.qrecord").read_bytes()
            page.route("**/sealed/record?*", lambda route: route.fulfill(body=uncounted))
            other, _ = audit(archive.read(uncounted))
            page.goto(f"{site}/booth/?verify={to_base64(other.e)}")
            roof = page.locator(".answer").first
            expect(roof).to_contain_text("No decision: uncounted paper ballots could change")
            expect(roof).to_contain_text("The chair's casting vote decides nothing.")


def test_a_trustee_sees_the_paper_and_the_warning_before_opening(chromium):
    election, record = at_the_board()
    relay = MemoryRelay.of(election)
    relay.record = record
    trustee = relay.trustee(chromium, 1)
    trustee.visit("Your key is not in this browser")
    trustee.enter_backup(backup_file(election.trustees[0].seed, ELECTION_ID), PASSWORD)
    trustee.press("Restore my key", "Have you begun to open before?")
    trustee.press("I have never opened", "It is your turn")
    trustee.reads("Voters marked for paper: 3. Marked after online voting had ended: 2.")
    trustee.reads("Online ballots at risk: 4.")
    assert barriers(trustee.page, "trustee/open-paper", "phone") == []
