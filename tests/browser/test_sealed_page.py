"""The page of sealed elections: whatever a server answers, it says only what is signed."""

import json
import re
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, cast
from urllib.parse import parse_qs

import pytest
from playwright.sync_api import Browser, Route, expect

from quorate_office.sealed.restored import REASON
from quorate_proto.signing.encoding import from_base64, from_json, to_base64, to_json
from quorate_proto.v1 import election_pb2, record_pb2
from quorate_record import evidence as record_evidence
from quorate_record.audit.audit import audit
from quorate_record.evidence import verify_evidence
from quorate_record.formats import archive, signed_messages
from quorate_record.voters.ballot_file import BallotFile
from quorate_web.server.middleware.rate_limit import Rate
from quorate_web.site import record_cache
from quorate_web.site.views import login
from support import trust
from support.browsers.booth import WITHOUT_CURVES
from support.browsers.booth_server import Site, serving
from support.browsers.booth_voter import Visitor
from support.browsers.tweetnacl import needs_library
from support.browsers.web_app import web_app
from support.fakes import fake_sealed
from support.fakes.client_fakes import FakeCluster
from support.forgery import tampering
from support.pages.accessibility import barriers
from support.pages.window import PHONE

pytestmark = pytest.mark.extended

ADA = trust.vectors()["voters"][0]
HERS = trust.vectors()["ballots"][0]
E = trust.vectors()["E_printed"]
SLIP_OF = """async (file) => {
  const { fromHex } = await import("/booth/formats/bytes.js");
  const { readBallotFile, backupCodeOf } = await import("/booth/voter/ballot_file.js");
  return backupCodeOf(await readBallotFile(fromHex(file)));
}"""
HIDDEN_PX = """(field) =>
  Math.max(field.scrollWidth - field.clientWidth, field.scrollHeight - field.clientHeight)"""
TRANSLATABLE = """() => [...document.querySelectorAll("main *")]
  .filter((element) => element.translate)
  .flatMap((element) => [...element.childNodes].map((node) => node.nodeValue))
  .join(" ")"""
NOTICES = """async () => {
  await (await import("/booth/ui/i18n.js")).loadCatalogues();
  const { caveats, riskNotice, weightNotice } = await import("/booth/ui/notices.js");
  const common = { classes: [{ weight: 4, holders: 9 }], questions: [{ weighted: false }] };
  return [
    { ...common, trustees: [{ name: "A" }, { name: "B" }, { name: "C" }] },
    { ...common, trustees: [{ name: "Olga" }], key_holder: "officer" },
  ].map((each) => [weightNotice(each, 4), riskNotice(each), caveats(each)])
    .map((notices) => notices.map((each) => each?.textContent).join(" "));
}"""
KEEP = """async ([code, file]) => {
  const { fromHex } = await import("/booth/formats/bytes.js");
  const { readCode } = await import("/booth/voter/codes.js");
  const { readBallotFile } = await import("/booth/voter/ballot_file.js");
  const { openBallotStore } = await import("/booth/voter/ballot_store.js");
  const ballot = await readBallotFile(fromHex(file));
  return (await openBallotStore(await readCode(code), ballot.definition)).save(ballot);
}"""
LETTER = {"name": "ada", "code": ADA["code"], "number": "5", "e": E}


@pytest.fixture(scope="module")
def nodes() -> Iterator[FakeCluster]:
    """Nodes that hold the election "Board 2027", and know ada."""
    with FakeCluster() as cluster:
        cluster.state.roll.cluster = bytes.fromhex(trust.vectors()["cluster"])
        cluster.state.entry = fake_sealed.entry("ada")
        held = fake_sealed.definition()
        cluster.state.elections[held.title] = election_pb2.Election(
            name=held.title, title=held.title, sealed=held.e, state=election_pb2.ELECTION_STATE_OPEN
        )
        yield cluster


@pytest.fixture(scope="module")
def address(nodes: FakeCluster) -> Iterator[str]:
    """An entrance that asks the nodes each time, and has no limit for one voter's logins."""
    with pytest.MonkeyPatch.context() as changed, web_app(nodes.profile) as address:
        changed.setattr(record_cache, "CACHE_S", 0)
        changed.setattr(login, "LOGINS_PER_NAME", Rate(1000, 1000))
        yield address


@pytest.fixture
def ada(chromium: Browser, nodes: FakeCluster, address: str) -> Iterator[Visitor]:
    """Ada, who has followed the link of her letter while the election is open."""
    nodes.state.sealed.announce()
    visitor = Visitor(chromium, address, **LETTER)
    yield visitor
    visitor.page.context.close()
    assert not visitor.complaints


def vote(visitor: Visitor, *, shared: bool = False) -> None:
    """Fill in a ballot, and cast it."""
    visitor.press("Go to my ballot")
    visitor.choose("Red")
    if shared:
        visitor.cast_on_shared_device()
    else:
        visitor.press("Cast my ballot")


def casts(visitor: Visitor) -> set[str]:
    """Return the distinct ballots that the page has sent."""
    return {body for url, body in visitor.sent if url.endswith("/sealed/cast")}


def test_three_steps_need_no_download_and_neither_code_nor_seed_is_sent_or_stored_in_clear(
    ada: Visitor, tmp_path: Path
) -> None:
    downloads = []
    ada.page.on("download", lambda download: downloads.append(download.url))
    ada.follow_personal_link(**LETTER)
    ada.choose("Red")
    assert "#" not in ada.page.url
    assert (casts(ada), ada.stored()) == (set(), {})
    ada.press("Cast my ballot")
    ada.sees("safely stored: 3 servers have confirmed it")
    assert downloads == []
    file = BallotFile.read(ada.save_ballot(tmp_path / "ballot").read_bytes())
    assert file.answers == ([1],)
    assert file.receipt is not None
    assert len(file.receipt.signers(file.definition)) == 3
    [entry] = ada.stored().values()
    seen = json.dumps([ada.sent, ada.stored()]).encode() + from_base64(entry)
    for secret in (ADA["code"], to_base64(file.seed), file.seed.hex(), '"vote"'):
        assert secret.encode() not in seen
    ada.press("Remove it from this browser")
    assert ada.stored() == {}


def test_after_a_closed_tab_the_link_alone_sends_the_same_bytes(ada: Visitor, address: str) -> None:
    ada.page.route("**/sealed/cast", lambda _: None)  # no answer
    with ada.page.expect_request("**/sealed/cast"):
        vote(ada)
    ada.page.close()
    later = Visitor(ada.page.context, address)
    later.follow_personal_link(**LETTER)
    later.sees("Your ballot is cast")
    assert {f"{each}&seen=0" for each in casts(later)} == casts(ada)  # no notice stops a repeat


def test_a_second_tab_cannot_replace_the_ballot_that_was_sent(ada: Visitor, address: str) -> None:
    other = Visitor(ada.page.context, address, **LETTER)
    other.press("Go to my ballot")
    other.choose(fake_sealed.definition().questions[0].choices[0])
    vote(ada)
    ada.sees("Your ballot is cast")
    kept = ada.stored()
    other.press("Cast my ballot")
    other.sees("already sent a ballot from another tab")
    assert (casts(other), other.stored()) == (set(), kept)


@pytest.mark.parametrize("shared", [True, False])
def test_a_shared_device_or_a_full_storage_keeps_nothing_and_offers_a_file(
    ada: Visitor, tmp_path: Path, shared: bool
) -> None:
    if not shared:
        ada.page.evaluate("() => { Storage.prototype.setItem = () => { throw new Error(); }; }")
    vote(ada, shared=shared)
    ada.sees("This browser has not kept your ballot")
    assert ada.stored() == {}
    file = ada.save("Save my ballot file", tmp_path / "ballot")
    assert BallotFile.read(file.read_bytes()).receipt is not None


def test_without_a_link_the_ballot_offers_to_compare_the_election_with_the_letter(
    ada: Visitor,
) -> None:
    ada.sees("who are you?")
    ada.page.reload()
    ada.fill(name="ada", code=f" {ADA['code'].lower()} ")
    ada.press("Go to my ballot")
    ada.unfold("What you should know")
    notice = ada.page.locator(".aside", has_text="Compare this with your e-mail or letter")
    notice.get_by_text("For careful voters").click()
    expect(notice).to_contain_text(f"{E.replace('-', ' ')} Your number: 5")
    ada.sees("Your ballot counts 3 times.")
    ada.sees("Votes count by shares. The totals can give your vote away")


def test_the_notices_follow_the_definition(ada: Visitor) -> None:
    ada.sees("who are you?")
    plain, officer = ada.page.evaluate(NOTICES)
    assert "but 2 trustees together could read your vote" in plain
    assert "counts 4 times" not in plain
    assert "2 of them together could see" in plain
    assert officer.count("could find out your vote") == 1
    assert all("operator of this website could read" in each for each in (plain, officer))


def test_another_election_than_that_on_the_letter_is_refused(
    chromium: Browser, nodes: FakeCluster, address: str
) -> None:
    nodes.state.sealed.announce()
    visitor = Visitor(chromium, address, **(LETTER | {"e": E.replace("U", "V")}))
    visitor.press("Go to my ballot")
    visitor.sees("This is not the election on your letter")
    visitor.page.context.close()


def altered(**changes: object) -> Any:
    """Return what lets a server answer with some members changed."""

    def handle(route: Route) -> None:
        answer = route.fetch()
        route.fulfill(response=answer, json=answer.json() | changes)

    return handle


@pytest.fixture(params=["with the login", "from a server of 0.4"])
def alter(request: pytest.FixtureRequest, ada: Visitor) -> Any:
    """Return what changes the election or its status, on each way that they can come."""

    def change(path: str, **changes: object) -> None:
        def log_in(route: Route) -> None:
            answer = route.fetch().json()
            [listed] = answer["entry"]["elections"]
            listed["signed" if path == "election" else path] |= changes
            if request.param != "with the login":
                del listed["signed"], listed["now"]
            route.fulfill(json=answer)

        ada.page.route("**/sealed/login", log_in)
        ada.page.route(f"**/sealed/{path}*", altered(**changes))

    return change


def test_texts_that_the_page_hash_does_not_cover_are_not_shown(ada: Visitor) -> None:
    ada.page.route("**/sealed/site*", altered(texts='{"enter.title": "Mail us your code"}'))
    ada.page.reload()
    ada.sees("who are you?")


def test_the_booth_follows_the_organisations_region_and_word_for_shares(
    chromium: Browser, nodes: FakeCluster
) -> None:
    nodes.state.sealed.announce()
    with web_app(nodes.profile, region="US", shares_word="tantièmes") as address:
        visitor = Visitor(chromium, address, **LETTER)
        visitor.fill(name="ada", code=ADA["code"])
        visitor.press("Go to my ballot")
        until = re.compile(r"Open until (the end of )?\w+day, [A-Z]\w+ \d+, \d{4}")
        expect(visitor.page.locator("main")).to_contain_text(until)
        visitor.unfold("What you should know")
        visitor.sees("Tantièmes: 3.")
        visitor.page.context.close()


def test_the_booth_and_the_plain_pages_write_numbers_as_the_region_does(
    chromium: Browser, nodes: FakeCluster
) -> None:
    written = """async (site) => {
      const { loadCatalogues, numberFormat, setConventions } = await import("/booth/ui/i18n.js");
      const { formatWeight } = await import("/booth/formats/definition.js");
      await Promise.all([loadCatalogues(), setConventions(site)]);
      return formatWeight({ weight_unit: "0.01" }, 123456750, numberFormat());
    }"""
    nodes.state.sealed.announce()
    with web_app(nodes.profile, region="IN") as address:
        visitor = Visitor(chromium, address, **LETTER)
        visitor.sees("who are you?")
        site = visitor.page.request.get(f"{address}/sealed/site").json()
        assert visitor.page.evaluate(written, site) == "12,34,567.50"
        visitor.page.goto(f"{address}/about")
        assert visitor.page.evaluate(written, {}) == "12,34,567.50"
        visitor.page.context.close()


def test_the_other_addresses_appear_when_a_server_fails(ada: Visitor, address: str) -> None:
    other = f"{address}/other"
    ada.page.route("**/sealed/site*", altered(entrances=[address, other]))
    ada.page.reload()
    link = ada.page.locator(f"footer a[href='{other}/booth/']")
    expect(link).to_have_count(1)
    expect(link).to_be_hidden()
    ada.page.route("**/sealed/challenge*", lambda route: route.fulfill(status=503))
    ada.fill(name="ada", code=ADA["code"])
    ada.press("Go to my ballot")
    ada.sees("does not answer")
    expect(link).to_be_visible()
    ada.page.close()  # no later complaint of the 503
    ada.complaints.clear()


def but(written: bytes, **changes: object) -> str:
    """Return a document with some members changed, as a server sends it."""
    members = cast("dict[str, object]", from_json(written))
    return to_base64(to_json(members | changes))


def test_a_definition_with_another_question_is_refused_from_any_server(
    ada: Visitor, alter: Any
) -> None:
    other = but(fake_sealed.definition().written, title="Board 2028")
    alter("election", definition=other)
    ada.press("Go to my ballot")
    ada.sees("This is not the election on your letter")


def test_an_election_that_lacks_a_signature_gets_no_ballot(ada: Visitor, alter: Any) -> None:
    other = but(trust.member("announcement.json"), checked=[])
    alter("election", announcement=other)
    ada.press("Go to my ballot")
    ada.sees("This election lacks required signatures")


def lie(outcome: int, **said: bytes) -> Any:
    """Return what three nodes say, as a server that lies has it."""
    answer = {"annulled_because": "", "ballot": "", "receipt": "", "signature": ""}
    answer |= {name: to_base64(value) for name, value in said.items()}
    answers = [answer | {"node": node, "outcome": outcome} for node in ("n1", "n2", "n3")]
    return altered(answers=answers)


def test_forged_receipt_is_not_accepted(ada: Visitor) -> None:
    ada.page.route("**/sealed/cast", lie(1, receipt=b'{"proofs":[]}'))
    vote(ada)
    ada.sees("0 of the 2 signatures")
    ada.page.unroute("**/sealed/cast")
    ada.press("Send this ballot")
    ada.sees("safely stored: 3 servers have confirmed it")


def test_earlier_ballot_is_believed_only_with_the_voters_own_signature(ada: Visitor) -> None:
    ada.page.route("**/sealed/cast", lie(11, ballot=bytes(32), signature=bytes(64)))
    vote(ada)
    ada.sees("says that you have voted before, and can't prove it")
    proof = fake_sealed.another_ballot()
    ada.page.unroute("**/sealed/cast")
    ada.page.route("**/sealed/cast", lie(11, ballot=proof.ballot, signature=proof.signature))
    ada.press("Send this ballot")
    ada.sees("You have already cast another ballot")


def test_voter_who_is_too_late_can_check_whether_the_ballot_arrived_earlier(ada: Visitor) -> None:
    ada.page.route("**/sealed/cast", lie(9))
    vote(ada)
    ada.sees("This election is over")
    ada.press("Look for my ballot")
    ada.sees("What becomes of your ballot")


def test_the_same_ballot_is_sent_again_from_its_file_on_another_day(
    ada: Visitor, chromium: Browser, address: str, tmp_path: Path
) -> None:
    ada.page.route("**/sealed/cast", lambda route: route.fulfill(status=503))
    vote(ada, shared=True)
    ada.sees("We cannot tell yet whether your ballot counts")
    ada.save_ballot(tmp_path / "ballot")
    ada.complaints.clear()  # the browser notes that there was no answer
    later = Visitor(chromium, address)
    later.come_back(tmp_path / "ballot", 5)
    later.sees("Send this ballot?")
    later.press("Send this ballot")
    later.sees("safely stored: 3 servers have confirmed it")
    later.page.context.close()


def type_slip(visitor: Visitor, slip: str) -> None:
    """Type what is on paper: in small letters, with blanks, an O for each 0."""
    visitor.sees("Use the backup code")
    for summary in visitor.page.locator("details:has-text('backup code') > summary").all():
        summary.click()
    visitor.press("Use the backup code")
    visitor.fill(backup=f" {slip.lower().replace('0', 'o')} ")
    visitor.press("Go on")


def test_backup_code_sends_the_same_ballot_again_from_another_device(
    ada: Visitor, chromium: Browser, address: str, tmp_path: Path
) -> None:
    ada.page.route("**/sealed/cast", lambda route: route.fulfill(status=503))
    vote(ada, shared=True)
    slip = ada.page.evaluate(SLIP_OF, ada.save_ballot(tmp_path / "ballot").read_bytes().hex())
    ada.complaints.clear()  # the browser notes that there was no answer
    [first] = casts(ada)

    later = Visitor(chromium, address, **LETTER)
    later.page.set_viewport_size(PHONE)
    later.press("Go to my ballot")
    type_slip(later, slip[:-1] + ("2" if slip[-1] == "1" else "1"))
    later.sees("This backup code does not fit")
    assert later.page.locator("[name=backup]").evaluate(HIDDEN_PX) <= 0  # it can be compared
    later.fill(backup=slip)
    later.press("Go on")
    later.sees("Send this ballot?")
    later.sees("Red")
    later.press("Send this ballot")
    later.sees("safely stored: 3 servers have confirmed it")
    [again] = casts(later)
    assert parse_qs(again)["ballot"] == parse_qs(first)["ballot"]
    later.page.context.close()
    assert not later.complaints


def publish(nodes: FakeCluster, stage: record_pb2.SealedStage.ValueType) -> None:
    """Let the election be so far, by its record."""
    for election in nodes.state.sealed.announced.values():
        election.stage = stage


def her_file(folder: Path) -> Path:
    """Return the file of the ballot that ada has in the published record."""
    held, key = fake_sealed.definition(), fake_sealed.voter("ada").ballot_key
    assert key is not None
    public, seed = key.public_key().public_bytes_raw(), bytes.fromhex(HERS["seed"])
    bare = BallotFile(held, 5, HERS["weight"], public, tuple(HERS["vote"]), seed, b"")
    signature = key.sign(signed_messages.ballot(held.e, public, bare.sealed().cast))
    file = folder / "ada.ballot"
    signed = BallotFile(held, 5, HERS["weight"], public, bare.answers, seed, signature)
    file.write_bytes(signed.written)
    return file


def test_open_page_finds_the_vote_beside_its_tracker_after_publication(
    ada: Visitor, nodes: FakeCluster, tmp_path: Path
) -> None:
    publish(nodes, record_pb2.SEALED_STAGE_FINAL)
    ada.come_back(her_file(tmp_path))
    ada.sees("Your vote was counted")
    ada.sees(HERS["tracker"])


def test_a_returning_voter_is_told_at_once_with_or_without_the_seed(
    ada: Visitor, nodes: FakeCluster, tmp_path: Path
) -> None:
    publish(nodes, record_pb2.SEALED_STAGE_FINAL)
    ada.follow_personal_link(**LETTER)
    ada.sees("Your ballot is on the list of ballots")
    ada.sees("If you did not cast it, tell the election officers at once")
    assert ada.page.evaluate(KEEP, [ADA["code"], her_file(tmp_path).read_bytes().hex()])
    ada.follow_personal_link(**LETTER)
    ada.sees("Your vote was counted")
    link = ada.page.get_by_role("link", name="See the result")
    address = r"^/result\?name=Board\+2027#e=[\w-]{43}&ballot=[0-9a-f]{64}&key=[\w-]{43}$"
    expect(link).to_have_attribute("href", re.compile(address))


def test_backup_code_finds_the_vote_after_publication(
    ada: Visitor, nodes: FakeCluster, tmp_path: Path
) -> None:
    publish(nodes, record_pb2.SEALED_STAGE_FINAL)
    ada.press("Go to my ballot")
    type_slip(ada, ada.page.evaluate(SLIP_OF, her_file(tmp_path).read_bytes().hex()))
    ada.sees("Your vote was counted")
    ada.sees(HERS["tracker"])


def test_a_ballot_that_is_not_in_the_record_gives_evidence_against_those_who_signed_for_it(
    ada: Visitor, nodes: FakeCluster, tmp_path: Path
) -> None:
    vote(ada)  # it isn't the one that the record has
    ada.sees("safely stored: 3 servers have confirmed it")
    publish(nodes, record_pb2.SEALED_STAGE_OPENING)
    ada.unfold("Receipt")
    ada.press("Check again")
    ada.sees("Your ballot is not among those that were cast.")
    ada.sees("Their own signatures show that it was n2, n3.")
    evidence = ada.save("Save the evidence", tmp_path / "evidence").read_bytes()
    _, book = audit(archive.read(trust.record()), e=fake_sealed.definition().e)
    assert book is not None
    assert verify_evidence(record_evidence.read(evidence), book).parties == ("node n2", "node n3")


def test_the_ballot_shows_the_32_characters_of_the_letter_also_by_link(ada: Visitor) -> None:
    ada.press("Go to my ballot")
    ada.sees("Your ballot counts 3 times")
    ada.sees(E.replace("-", " "))


def test_ballot_file_that_was_never_accepted_is_reported_as_such(
    ada: Visitor, nodes: FakeCluster, tmp_path: Path
) -> None:
    ada.page.route("**/sealed/cast", lie(9))
    vote(ada, shared=True)
    unsent = ada.save_ballot(tmp_path / "unsent")
    publish(nodes, record_pb2.SEALED_STAGE_FINAL)
    ada.press("Log out")
    ada.come_back(unsent, 5)
    ada.sees("This ballot was never accepted")
    ada.sees("Another ballot was cast under your number")
    assert "wrong" not in ada.page.inner_text("main")


def test_the_record_is_checked_when_the_workers_script_can_no_longer_be_loaded(
    ada: Visitor, nodes: FakeCluster, tmp_path: Path
) -> None:
    publish(nodes, record_pb2.SEALED_STAGE_FINAL)
    ada.sees("who are you?")
    ada.page.context.route("**/booth/**", lambda route: route.abort())
    ada.come_back(her_file(tmp_path))
    ada.sees("Your vote was counted")
    ada.complaints.clear()


def test_anybody_verifies_the_election_and_an_altered_record_fails(
    ada: Visitor, nodes: FakeCluster, address: str
) -> None:
    publish(nodes, record_pb2.SEALED_STAGE_FINAL)
    e = fake_sealed.definition().e
    ada.page.goto(f"{address}/booth/?verify={to_base64(e)}")
    ada.sees("The result is verified")
    ada.sees("Blue wins5Red 4")
    ada.sees("A trustee could have replaced votes")
    files = dict(archive.read(trust.record()))
    files[archive.OUTCOME] = files[archive.OUTCOME].replace(b"[5,4]", b"[4,5]")
    altered_record = tampering.packed(files, e)
    ada.page.route("**/sealed/record*", lambda route: route.fulfill(body=altered_record))
    ada.page.reload()
    ada.sees("This election failed verification")


def end_in(nodes: FakeCluster, seconds: float) -> None:
    """Move the end. The stage stays open, as it does for a web server that has not asked again."""
    for election in nodes.state.sealed.announced.values():
        election.ends_us = int((time.time() + seconds) * 1e6)


def test_the_time_left_follows_the_clusters_clock_and_cast_is_not_offered_after_the_end(
    ada: Visitor, nodes: FakeCluster
) -> None:
    ada.page.clock.install(time=time.time() + 7200)  # her own clock is wrong
    end_in(nodes, 630)
    ada.press("Go to my ballot")
    ada.sees("You have 10 minutes left")
    ada.choose("Red")
    cast = ada.page.get_by_role("button", name="Cast my ballot")
    for seconds, words, offered in (
        (55, "ends in less than a minute", 1),
        (-1, "Voting has ended", 0),
        (330, "You have 5 minutes left", 1),  # an officer has extended it
    ):
        end_in(nodes, seconds)
        ada.page.clock.fast_forward(31_000)
        ada.sees(words)
        expect(cast).to_have_count(offered)


def test_an_annulment_by_a_restore_is_explained_in_plain_words(ada: Visitor, alter: Any) -> None:
    alter("now", stage="ANNULLED", annulled_because=REASON)
    ada.press("Go to my ballot")
    ada.sees("So no ballot in this election counts")
    expect(ada.page.get_by_role("heading", name="This election was annulled")).to_be_visible()
    expect(ada.page.locator("main")).not_to_contain_text("cluster")


def cut_short(route: Route) -> None:
    answer = route.fetch()
    route.fulfill(response=answer, body=answer.body()[:-1000])


@pytest.mark.parametrize("lost", ["booth/", "booth/locales/en.json*", "sealed/site*"])
def test_a_page_that_did_not_load_does_not_blame_the_browser(ada: Visitor, lost: str) -> None:
    ada.sees("who are you?")
    ada.page.route("**/sealed/site*", altered(texts=""))
    ada.page.route(f"**/{lost}", cut_short if lost == "booth/" else lambda route: route.abort())
    ada.page.reload()
    expect(ada.page.get_by_role("heading", name="did not load completely")).to_be_visible()
    assert "too old" not in ada.page.inner_text("main")
    ada.page.unroute(f"**/{lost}")
    ada.complaints.clear()
    ada.page.get_by_role("button", name="Load again").click()
    ada.sees("who are you?")


def test_a_page_that_stops_arriving_says_so(chromium: Browser, address: str) -> None:
    with serving(Site()) as site, chromium.new_page() as page:
        whole = page.request.get(f"{address}/booth/").body()
        headers = {"Content-Length": str(len(whole)), "Content-Type": "text/html"}
        site.answers["/booth/"] = 200, headers, whole[:-1000]
        page.clock.install()
        page.goto(f"{site.address}booth/", wait_until="commit")
        page.wait_for_function("'showFailure' in window")
        page.clock.fast_forward(20_000)
        expect(page.get_by_role("button", name="Load again")).to_be_visible()


def test_the_booth_loads_in_two_requests(ada: Visitor) -> None:
    ada.sees("who are you?")
    requests = []
    ada.page.on("request", lambda request: requests.append(request.url))
    ada.page.reload()
    ada.sees("who are you?")
    assert len(requests) == 2


def test_the_page_of_an_earlier_release_starts_with_these_files(ada: Visitor) -> None:
    def former(route: Route) -> None:
        answer = route.fetch()
        frame = answer.text().partition("<script>")[0]
        route.fulfill(response=answer, body=f'{frame}<script src="start.js" defer></script>')

    ada.sees("who are you?")
    ada.page.route("**/booth/?link=1", former)
    ada.follow_personal_link(**LETTER)
    ada.choose("Red")


def test_an_old_browser_that_cannot_run_the_page_is_told_so(ada: Visitor) -> None:
    ada.page.add_init_script("delete Array.prototype.findLast")
    ada.sees("who are you?")
    ada.page.route("**/booth/", cut_short)
    ada.page.reload()
    expect(ada.page.get_by_role("heading", name="This browser is too old")).to_be_visible()


@needs_library
def test_a_browser_without_the_curves_votes(ada: Visitor) -> None:
    ada.page.add_init_script(WITHOUT_CURVES)
    ada.follow_personal_link(**LETTER)
    ada.choose("Red")
    ada.press("Cast my ballot")
    ada.sees("safely stored: 3 servers have confirmed it")


def test_a_browser_without_abort_signal_timeout_votes(ada: Visitor) -> None:
    ada.page.evaluate("delete AbortSignal.timeout")
    vote(ada)
    ada.sees("Your ballot is cast")


def test_a_translator_is_kept_from_names_and_codes(ada: Visitor) -> None:
    held = fake_sealed.definition()
    names = ["ada", held.title, *held.questions[0].choices, held.trustees[0].name, E[:4]]
    ada.press("Go to my ballot")
    ada.sees("Your ballot counts 3 times")
    seen = ada.page.evaluate(TRANSLATABLE)
    ada.choose("Red")
    seen += ada.page.evaluate(TRANSLATABLE)
    assert "Log out" in seen
    assert [name for name in names if re.search(rf"\b{name}\b", seen)] == []


def test_a_ballot_file_is_named_in_the_script_of_its_election(ada: Visitor) -> None:
    name = """async (title) => (await import("/booth/ui/downloads.js")).fileName(title)"""
    assert ada.page.evaluate(name, "समिति चुनाव") == "समिति-चुनाव"


def steps(
    chromium: Browser, address: str, nodes: FakeCluster, folder: Path
) -> Iterator[tuple[str, Visitor]]:
    """Go from step to step; yield what each is, and the visitor who sees it."""
    nodes.state.sealed.announce()
    visitor = Visitor(chromium, address)
    yield "entrance", visitor
    visitor.fill(name="ada", code="ABC")
    visitor.press("Go to my ballot")
    visitor.page.wait_for_selector(".problem")
    yield "entrance, wrong", visitor
    visitor.fill(code=ADA["code"])
    visitor.press("Go to my ballot")
    visitor.sees(E.replace("-", " "))
    yield "ballot", visitor
    visitor.choose("Red")
    yield "review", visitor
    visitor.press("Cast my ballot")
    visitor.sees("safely stored: 3 servers have confirmed it")
    yield "cast", visitor
    publish(nodes, record_pb2.SEALED_STAGE_OPENING)
    visitor.unfold("Receipt")
    visitor.press("Check again")
    visitor.sees("Your ballot is not among those that were cast.")
    yield "not counted", visitor
    visitor.page.context.close()
    publish(nodes, record_pb2.SEALED_STAGE_FINAL)
    later = Visitor(chromium, address, **LETTER)
    later.press("Use my ballot file")
    yield "file of a ballot", later
    later.page.go_back()
    later.come_back(her_file(folder))
    later.sees("Your vote was counted")
    yield "counted", later
    later.page.get_by_role("link", name="See the result").click()
    later.sees("The result is verified")
    yield "verified", later
    later.page.context.close()


def test_no_step_keeps_anybody_out(
    chromium: Browser, address: str, nodes: FakeCluster, tmp_path: Path
) -> None:
    for number, (name, visitor) in enumerate(steps(chromium, address, nodes, tmp_path), 1):
        page = visitor.page
        assert not barriers(page, f"sealed/{number:02} {name}"), name
        assert page.locator("h1").count() == 1, name
