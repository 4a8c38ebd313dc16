"""Members vote in WebKit, the engine of every browser on an iPhone."""

from functools import partial
from urllib.parse import urlencode

import pytest

from quorate_office.meetings import secret
from support.browsers import webdriver
from support.browsers.tweetnacl import needs_library
from support.clubs.districts import KINDS as SET_KINDS
from support.clubs.districts import Union
from support.nodes.cluster import eventually
from support.pages.ballots import Poll
from support.pages.congress import Congress
from support.pages.council import KINDS, Council
from support.pages.https import LOCALHOST
from support.pages.meeting import Assembly
from support.sealed.on_nodes import finish

pytestmark = [pytest.mark.cluster, pytest.mark.long, needs_library]
extended = pytest.mark.extended
both_kinds = pytest.mark.parametrize("is_secret", [False, True], ids=["ordinary", "secret"])
CHAIR = KINDS[0]


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with Council(tmp_path_factory.mktemp("site"), 12, hosts=LOCALHOST) as council:
        yield council


def choose_and_reload(phone, choice):
    phone.press(choice)
    phone.move("reload")
    phone.find("label:has(:checked)", choice)


def vote(phone, choice):
    choose_and_reload(phone, choice)
    phone.press("Check my ballot")
    phone.press("Cast my ballot")


@both_kinds
def test_a_member_from_webmail_reloads_the_ballot_and_casts_it(
    site, webkit, webmail, tmp_path, is_secret
):
    poll = Poll(site, [CHAIR], is_secret=is_secret)
    webkit.follow(poll.link(site.someone()), webmail)
    vote(webkit, "Ben Bold")
    webkit.sees("Your ballot is cast" if is_secret else "Your ballot is counted")
    [result] = poll.count(tmp_path)
    assert result.counts == (0, 1)


@extended
def test_an_older_iphone_without_the_curves_casts_and_audits_a_secret_ballot(
    site, webmail, tmp_path
):
    poll = Poll(site, [CHAIR], is_secret=True)
    with webdriver.webkit(tmp_path, webdriver.WITHOUT_CURVES) as phone:
        phone.follow(poll.link(site.someone()), webmail)
        vote(phone, "Ann Archer")
        phone.sees("Your ballot is cast")
        makes_key = """return crypto.subtle.generateKey("Ed25519", false, ["sign"])
            .then(() => true, () => false)"""
        assert phone.run(makes_key) is False
        audit(phone, poll, tmp_path)


@extended
def test_a_member_finds_their_vote_in_the_count_and_audits_it(site, webkit, webmail, tmp_path):
    poll = Poll(site, [CHAIR], is_secret=True)
    webkit.follow(poll.link(site.someone()), webmail)
    vote(webkit, "Ann Archer")
    webkit.sees("Your ballot is cast")
    audit(webkit, poll, tmp_path)


def audit(phone, poll, folder):
    poll.council.office(partial(finish, poll.held, folder))
    phone.move("reload")
    phone.press("See the result")
    phone.sees("Your vote is in the count")
    phone.press("Download and check")
    phone.press("Verify this election")
    phone.sees("The result is verified")


@extended
@both_kinds
def test_a_meetings_answers_survive_a_reload(site, webkit, webmail, tmp_path, is_secret):
    meeting = Assembly(site)
    member = site.someone()
    fields = {"code": member.code}
    if is_secret:
        charter = site.office(lambda client: secret.prepare(client, tmp_path, meeting.name))
        fields["m"] = charter.fingerprint.replace("-", "")
    meeting.admit(member, site.someone(), site.someone())
    query = urlencode({"link": 1, "meeting": meeting.name})
    webkit.follow(f"{member.site_url}/?{query}#{urlencode(fields)}", webmail)
    webkit.sees("You are checked in")
    if is_secret:
        name = meeting.prepare(secret=True)
        site.office(lambda client: secret.open_secret_vote(client, tmp_path, meeting.name, name))
    else:
        name = meeting.open()
    choose_and_reload(webkit, "No")
    webkit.press("Cast my ballot")
    webkit.sees("The secret ballot is cast." if is_secret else "The ballot is counted.")
    webkit.wait_for("return !sessionStorage.getItem('quorate-answers')")
    assert eventually(lambda: site.cast(name), "the ballot is counted") == 1


@pytest.fixture(scope="module")
def union_site(tmp_path_factory):
    with Council(tmp_path_factory.mktemp("union"), 1, hosts=LOCALHOST) as council:
        folder = tmp_path_factory.mktemp("office")
        union = council.office(lambda client: Union(client, folder))
        council.office(lambda _: union.enroll())
        yield council, union


@extended
@pytest.mark.parametrize("kind", SET_KINDS.values(), ids=SET_KINDS)
def test_each_ballot_of_a_set_survives_a_reload(union_site, webkit, webmail, kind):
    council, union = union_site
    congress = Congress(council, union, kind)
    webkit.follow(council.site_urls[0] + congress.link("Ada"), webmail)
    vote(webkit, "Ann")
    webkit.press("Go on to ballot 2 of 2")
    webkit.sees("Who shall be the North's delegate?")
    assert not webkit.run("return document.querySelector('.question :checked')")
    vote(webkit, "Ned")
    webkit.sees("All your ballots are cast")
    assert congress.cast_counts() == [1, 1, 0]
