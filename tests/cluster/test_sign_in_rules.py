"""Who gets which ballot by signing in: two desks of one office, on a real node."""

import asyncio
from contextlib import ExitStack, closing
from datetime import UTC, datetime, timedelta
from functools import partial
from urllib.parse import parse_qsl, urlsplit

import httpx2
import pytest

from quorate_client import ActionOutcome, AsyncClient, Client, Unauthenticated, VoterKey
from quorate_office import folder_backup, sharing, sign_in
from quorate_office.elections import manage
from quorate_office.elections.uninvited import count_uninvited
from quorate_office.erasure.stores import StoredPeople
from quorate_office.letters.describing import election_from_cluster
from quorate_office.letters.mailing import Mailing
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import Poll, marking
from quorate_office.results.desk_facts import read_desk_facts
from quorate_office.roll import members
from quorate_office.roll.accounts import set_account
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.announced import Electorate, Replaced
from quorate_office.roll.electorates.writing import Rules, write
from quorate_office.sign_in import Reason, attempts, pins
from quorate_office.sign_in.delivery import Deliverer, NoLink
from quorate_office.sign_in.identity import Identity
from quorate_office.votes.lookup import look_up
from quorate_proto.signing.codes import RANDOM_BYTES, make_code
from quorate_record.meetings import MeetingTerms
from quorate_web.desk.portal.app import close_portal, make_portal
from quorate_web.desk.state import DeskSite
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings
from support.clubs.electorates import (
    HELD,
    PLAIN,
    USUAL,
    announce_file,
    import_members,
    write_election,
)
from support.nodes.cluster import LocalCluster, eventually
from support.services.sign_in_stand_in import StandIn

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SITE, PORTAL = "https://vote.example.org/", "https://members.example.org"
NAMES = "Ada Ben Cyn Dee Eli Fay Gus Hal Ida Jo Kim Lea Max Ned Oda Pia Quin Ray Sue".split()  # noqa: SIM905


class Office:
    def __init__(self, root, stack):
        self.uni = stack.enter_context(StandIn())
        self.cluster = stack.enter_context(LocalCluster(root / "cluster", nodes=1)).folder
        self.client, self.folder = stack.enter_context(Client(self.cluster)), root / "first"
        self.folder.mkdir()
        Organisation("Uni", site=SITE, contact="Grace").save(self.folder)
        self.codes = import_members(self.client, self.folder, NAMES)
        sign_in.save_provider(self.folder, self.uni.provider())
        sharing.share(self.folder, self.cluster)
        self.announce("council", settings=f"{USUAL}\npaper = true")
        self.folders = self.folder, root / "second"
        sharing.join(self.folders[1], self.cluster, sharing.handover(self.folder))
        connect = partial(Client, self.cluster)
        self.desks = [stack.enter_context(closing(Deliverer(it, connect))) for it in self.folders]

    def announce(self, name, kind=PLAIN, settings=USUAL):
        announce_file(self.client, write_election(self.folder, name, kind, settings))

    def identity(self, subject, address="", account=""):
        address = f"{address or subject}@example.org"
        return Identity(self.uni.url, subject, (account or subject,), (address,), True)

    def gets(self, *who, to="council", desk=0):
        """Return the login id for which the delivered code works, or else the refusal."""
        identity = who[0] if isinstance(who[0], Identity) else self.identity(*who)
        [(link, refusal)] = self.desks[desk].deliver([identity], to)
        self.code = dict(parse_qsl(urlsplit(link).fragment)).get("code")
        return refusal or self.client.voter_by_code(code=self.code).name

    def attempt(self, subject):
        self.codes.store.catch_up()
        return sign_in.get_attempt(self.codes, self.identity(subject).id)

    def is_void(self, code):
        try:
            return not self.client.voter_by_code(code=code)
        except Unauthenticated:
            return True


@pytest.fixture(scope="module")
def office(tmp_path_factory):
    with ExitStack() as stack:
        yield Office(tmp_path_factory.mktemp("sign-in"), stack)


def test_an_address_that_changes_hands_takes_no_ballot_along(office):
    unverified = office.identity("ada")._replace(is_verified=False)
    assert office.gets(unverified) == Reason.UNLISTED
    assert office.gets("ada", "ADA") == "Ada"
    assert office.gets("ada", "married-name", desk=1) == "Ada"
    assert office.gets("successor", "ada", desk=1) == Reason.TAKEN
    assert office.gets("ada", "ben") == "Ada", "and she does not get Ben's"
    assert office.attempt("successor").login == "Ada"


@pytest.mark.parametrize(
    ("member", "name", "is_shown"),
    [("Una Ulm", "Udo Ulm", True), ("Vera Voss", "VOSS, Vera M.", False), ("Wim Witt", "", False)],
)
def test_the_officer_sees_a_first_sign_in_under_another_name(office, member, name, is_shown):
    members.add_member(office.client, office.codes, member, email=f"{member[:3]}@example.org")
    successor = office.identity(f"holder of {member}", member[:3])._replace(name=name)

    def pin():
        with office.codes.store.transaction():
            assert pins.put_pin(office.codes, successor, member, lasting=False)

    pin()
    shown = [(it.login, it.account, it.other_name) for it in sign_in.list_other_names(office.codes)]
    assert shown == [(member, successor.shown, name)] * is_shown
    sign_in.accept_name(office.codes, member)
    pin()
    assert sign_in.count_other_names(office.codes) == 0


def test_both_desks_know_that_members_sign_in_and_so_need_no_invitation(office):
    office.announce("open-door")
    vote = look_up(office.client, "open-door", as_officer=True)
    assert not read_desk_facts(office.client, office.folder, vote).invitations.has_sign_in
    assert office.gets("ada", to="open-door") == "Ada"
    for folder in office.folders:
        invitations = read_desk_facts(office.client, folder, vote).invitations
        assert (invitations.neither, invitations.has_sign_in) == (vote.turnout.eligible, True)
    without_address = count_uninvited(office.client, office.folder, vote)
    assert without_address < len(NAMES)
    members.edit_member(office.client, office.codes, "Sue", email="")
    try:
        assert count_uninvited(office.client, office.folder, vote) == without_address + 1
    finally:
        members.edit_member(office.client, office.codes, "Sue", email="sue@example.org")
        manage.annul(office.client, office.folder, vote, "The test is over")


def test_account_with_hidden_addresses_is_not_reported_as_unlisted(office):
    hidden = office.identity("shy")._replace(addresses=(), hides_addresses=True)
    assert office.gets(hidden) == office.attempt("shy").reason == Reason.NO_ADDRESSES
    sign_in.dismiss_attempts(office.codes, [hidden.id])


def test_listed_account_takes_precedence_over_the_address(office):
    set_account(office.codes, "Ben", "BB1")
    assert office.gets("ben") == Reason.UNLISTED
    for similar in ("@bb1", "\N{FULLWIDTH LATIN SMALL LETTER B}b1"):
        assert office.gets("other", "", similar) == Reason.UNLISTED
    assert office.gets("wrong", "", "bb1") == "Ben"
    misdirected = office.code
    set_account(office.codes, "Ben", "bb2")
    assert office.gets("wrong", "", "bb1", desk=1) == Reason.UNLISTED
    assert office.gets("ben", "", "bb2") == "Ben"
    assert office.is_void(misdirected)


def test_a_corrected_address_shuts_out_its_former_holder(office):
    assert office.gets("cyn", desk=1) == "Cyn"
    members.correct_member(office.client, office.codes, "Cyn", email="cynthia@example.org")
    assert office.gets("cyn", desk=1) == Reason.UNLISTED
    assert office.gets("cynthia") == "Cyn"


def test_the_officer_links_one_of_those_who_share_an_address(office):
    client, codes = office.client, office.codes
    members.edit_member(client, codes, "Eli", email="dee@example.org")
    assert office.gets("dee") == Reason.SHARED
    attempt = office.attempt("dee")
    suggested = sign_in.suggestions(Directory(client, codes), attempt)
    assert [each.login_id for each in suggested] == ["Dee", "Eli"]
    assert sign_in.link_attempt(client, codes, attempt.id, "Eli") == []
    assert office.gets("dee", desk=1) == "Eli"
    former = office.code
    assert sign_in.unpin(client, codes, "Eli") == [("council", "Eli", Replaced.REPLACED, "")]
    assert office.gets("dee", desk=1) == Reason.SHARED, "though its copy had the pin"
    assert office.is_void(former)


@pytest.mark.parametrize(
    ("first", "second", "outcome"),
    [(("fay",), ("rival", "fay"), Reason.TAKEN), (("gus",), ("gus", "hal"), "Gus")],
)
def test_only_one_of_two_racing_desks_pins_an_account(office, monkeypatch, first, second, outcome):
    def overtaken(*arguments, **options):
        monkeypatch.undo()
        assert office.gets(*first) == first[0].title()
        return pins.put_pin(*arguments, **options)

    monkeypatch.setattr(pins, "put_pin", overtaken)
    assert office.gets(*second, desk=1) == outcome
    assert sign_in.pin_of(office.codes, "Hal") is None


def test_signing_in_adds_no_voter_and_undoes_no_paper_mark(office):
    client, codes = office.client, office.codes
    members.add_member(client, codes, "Zoe", email="zoe@example.org", group="members")
    assert office.gets("zoe") == office.gets("zoe", to="unknown") == Reason.NOT_ENTITLED
    assert office.attempt("zoe").election == "council"
    Electorate.of(client, codes, "council").admit(["Zoe"])
    assert office.gets("zoe") == "Zoe"
    assert "zoe" not in [each.account for each in sign_in.list_attempts(codes)]
    poll = Poll.of(client, codes, "council")
    marking.mark(poll, marking.by_login(poll, "Zoe"), attempt=b"1")
    assert (office.gets("zoe"), office.gets("ida")) == (NoLink.ON_PAPER, "Ida")
    crowd = ("quin",), ("zoe",), ("nobody",), ("twin", "quin"), ("ray",), ("ray", "sue")
    together = office.desks[0].deliver([office.identity(*each) for each in crowd], "council")
    assert [
        it.refusal or dict(parse_qsl(urlsplit(it.link).fragment))["name"] for it in together
    ] == [*("Quin", NoLink.ON_PAPER, Reason.UNLISTED, Reason.TAKEN, "Ray", "Ray")]


def test_every_kind_of_ballot_gets_its_mailed_link(office):
    client, codes = office.client, office.codes
    office.announce("secret", HELD)
    office.announce("lasting", settings='codes = "lasting"')
    office.announce("roll", settings="")
    terms = MeetingTerms(b"h" * 16, "Hall", ("members",), codes="election")
    rules = Rules(groups=terms.groups, kind="election", is_meeting=True)
    write(client, codes, terms.meeting_id, rules, rules.candidates(client, codes))
    assert client.put_meeting("hall", terms)
    names, mailed, delivered = ("council", "secret", "lasting", "roll", "hall"), {}, []
    for name in names:
        electorate = Electorate.of(client, codes, name)
        letter = electorate.letters(["Jo"])[0] if electorate else codes["Jo"]
        mailing = Mailing(
            "Uni",
            "",
            (SITE,),
            ballot=election_from_cluster(client, look_up(client, name, meetings=True))[0],
        )
        own, *also = office.desks[1].deliver([office.identity("jo")], name)[0].link.split("&also=")
        assert own == mailing.link(letter)
        mailed[name] = letter.code
        delivered.append({each.split(".")[-1]: each.split(".")[0] for each in also})
    assert delivered == [mailed] * len(names)
    lasting = codes["Jo"].code
    sign_in.unpin(client, codes, "Jo")
    assert office.is_void(lasting)
    assert office.gets("jo", to="lasting") == "Jo"
    sign_in.unpin(client, codes, "Jo")
    lasting = codes["Jo"].code
    assert office.gets("jo", to="council") == "Jo"
    sign_in.unpin(client, codes, "Jo")
    assert office.is_void(lasting), "it came with another election's link"


def test_link_depends_on_own_keys_and_on_the_elections_stage(office):
    client = office.client
    old = client.voter_by_code(code=office.codes["Sue"].code)
    own = VoterKey.from_code("Sue", make_code(bytes(RANDOM_BYTES)), client.get_roll_head().cluster)
    client.replace_my_keys(by=old, new=own)
    opens = (datetime.now(UTC) + timedelta(hours=1)).replace(microsecond=0).isoformat()
    office.announce("later", settings=f"{USUAL}\nopens = {opens}")
    office.announce("brief")
    assert office.gets("sue", to="brief") == NoLink.OWN_KEYS
    assert office.gets("ida", to="later") == "Ida"
    Electorate.of(client, office.codes, "brief").replace_code("Ida")
    assert office.gets("ida", to="brief") == "Ida"
    client.close_election("brief")
    assert office.gets("ida", to="brief") == "Ida", "for the receipt and the result"
    eventually(lambda: client.delete_election("brief").outcome == ActionOutcome.DONE, "deleted")
    assert office.gets("ida", to="brief", desk=1) == NoLink.OVER


def test_a_former_member_keeps_only_a_vote_that_they_had(office):
    client, codes = office.client, office.codes
    assert office.gets("kim") == "Kim"
    members.remove_member(client, "Kim")
    assert office.gets("kim") == "Kim"
    members.add_member(client, codes, "Yan", email="yan@example.org", group="guests")
    assert office.gets("yan") == Reason.NOT_ENTITLED
    members.remove_member(client, "Yan")
    assert office.gets("yan") == Reason.UNLISTED
    details = {"email": "yan@example.org", "group": "members", "namesake": True}
    new = members.add_member(client, codes, "Yan Yu", **details)
    Electorate.of(client, codes, "council").admit([new.login_id])
    assert office.gets("yan") == new.login_id


def test_attempts_are_bounded_and_erasure_takes_them_with_the_pin(office, monkeypatch):
    monkeypatch.setattr(attempts, "MAX_ATTEMPTS", 3)
    for subject in "s1 s2 s3 s4 s4".split():  # noqa: SIM905
        assert office.gets(subject) == Reason.UNLISTED
    assert [each.account for each in sign_in.list_attempts(office.codes)] == ["s4", "s3", "s2"]
    sign_in.dismiss_attempts(office.codes, [office.attempt("s3").id])
    assert sign_in.count_attempts(office.codes) == 2
    assert office.gets("lea-account", "lea") == "Lea"
    saved = b"".join(content for _, content in folder_backup.backup_files(office.folder))
    assert (b"lea-account" in saved, b"s4@example.org" in saved) == (True, False)
    StoredPeople(office.folder, ["letters.csv"], ()).erase("Lea")
    assert (sign_in.pin_of(office.codes, "Lea"), sign_in.count_attempts(office.codes)) == (None, 0)


def test_an_unsigned_secret_ballot_is_only_left_out(office, monkeypatch):
    office.announce("unsigned", HELD)
    gaps = "quorate_client.sealed.verify_election.announcement_gaps"
    monkeypatch.setattr(gaps, lambda *_: ["n1 has not signed"])
    [(link, _)] = office.desks[0].deliver([office.identity("ada")], "council")
    assert "next=council" in link
    assert "unsigned" not in link


def test_sign_in_begun_at_one_portal_can_be_finished_once_at_another(office):
    asyncio.run(use_two_portals(office))


async def use_two_portals(office):
    settings, uni = Settings(cluster=office.cluster), office.uni
    async with AsyncClient(office.cluster) as client, httpx2.AsyncClient() as provider:
        site = partial(DeskSite, settings=settings, client=client, renderer=Renderer(settings))
        connect = partial(Client, office.cluster)
        apps = [make_portal(site(folder=it, connect=connect), PORTAL) for it in office.folders]
        first, second = (
            httpx2.AsyncClient(transport=httpx2.ASGITransport(it), base_url=PORTAL) for it in apps
        )

        async def begin(user, link="/sign-in/start?to=council"):
            uni.user = {"sub": user, "email": f"{user}@example.org", "email_verified": True}
            started = await first.get(link)
            cookie = {"Cookie": started.headers["Set-Cookie"].partition(";")[0]}
            return (await provider.get(started.headers["Location"])).headers["Location"], cookie

        async def finish(back, cookie):
            return await second.get(back, headers=cookie)

        try:
            pages = [
                await first.get(sign_in.public_link(PORTAL, it)) for it in ("council", "other")
            ]
            assert pages[0].text.replace("council", "other") == pages[1].text
            tabs = [await begin("max"), await begin("ned")]
            assert 'data-outcome="expired"' in (await finish(tabs[0][0], tabs[1][1])).text
            answers = await asyncio.gather(*(finish(*tab) for tab in tabs))
            for tab, done, name in zip(tabs, answers, ("Max", "Ned"), strict=True):
                assert f"#name={name}&code=" in done.headers["Location"]
                assert "Max-Age=0" in done.headers["Set-Cookie"]
                assert (await finish(*tab)).status_code == 400
                assert (await first.get(tab[0], headers=tab[1])).status_code == 400
            stranger = await finish(*await begin("<b>eve"))
            for text in ("not on the member list", "&lt;b&gt;eve@example.org", "Grace"):
                assert text in stranger.text
            test = await finish(*await begin("oda", sign_in.test_link(office.folder, PORTAL)))
            assert ("You would vote as" in test.text, "code=" in test.text) == (True, False)
            assert sign_in.last_test(office.folder)[1:] == ("", "oda@example.org", "Oda")
            assert sign_in.pin_of(office.codes, "Oda") is None
            assert (await first.get("/sign-in/start?test=guess")).status_code == 400
            tab = await begin("pia")
            uni.is_down = True
            down = await finish(*tab)
            assert (down.status_code, "works without an account" in down.text) == (503, True)
        finally:
            await asyncio.gather(*map(close_portal, apps))
