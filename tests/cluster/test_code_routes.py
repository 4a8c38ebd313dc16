"""No route of a hosted desk or its portal gives out or redirects a code without recording it.

The test walks the real route tables, so it also tries the routes that are added later. Each gets
every field that the desk's forms use to name an election or a member, and to redirect a code. The
test itself decides whether a code has left: it searches the answer and the mail, and compares the
addresses, accounts and settings. A route with a new kind of field needs that field in `_fields`.
"""

import json
import re
from itertools import count

import pytest
from starlette.responses import PlainTextResponse
from starlette.routing import Mount, Route
from starlette.testclient import TestClient

from quorate_office import sharing
from quorate_office.accounts.disclosures import ANY_ELECTION, LASTING
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.electorates.announced import open_electorates
from quorate_office.roll.electorates.secret import derive_code, require_secret
from quorate_office.roll.electorates.sets import find_electorate
from quorate_office.sign_in.settings import read_settings
from quorate_web.desk.portal.app import make_site_portal
from quorate_web.desk.request import desk_page
from support.nodes.cluster import LocalCluster, eventually
from support.pages.counting_desk import PROVIDER, SITE, HostedOffice
from support.services.mail_server import text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MEMBER = "Ann"
LETTERS_FOLDER = "letters-20300101-120000"
HANDOVER = "/settings/sharing/handover"
MAX_REPLACEMENTS = 15
ENDINGS = re.compile("close|annul|delete|strike|erase|/end$|off$|sharing|shut-out")
"""These routes end what the others need, or slow them down. So they come last."""
WAYS_OUT = {
    "GET /letters/print",
    "GET /letters/table",
    "GET /mail/outbox",
    "POST /election/replace",
    "POST /meeting/code",
    "POST /meeting/codes",
    "POST /roll/attempt/link",
    "POST /settings",
    "POST /settings/mail",
    "POST /settings/sharing/handover",
    "POST /settings/sign-in",
    "POST /voter/save",
}
"""The walk must get codes at least here, or its fields have stopped working."""


class Walk:
    """Sends requests, and notes those that give codes away."""

    def __init__(self, office):
        self.office = office
        self.ways_out = set()
        self.unrecorded = set()
        self._serial = count()
        self._followed = set()
        self._batch = office.prepare_letters("boat")
        self._practice = office.ada.post("/practice/begin").url.params["name"]
        for name in ("boat", "agm", self._practice):
            form = {"election": name, "kind": "invitation", "do": "send", "sure": "yes"}
            office.ada.post("/mail/write", data=form).raise_for_status()
        eventually(lambda: len(office.mail_server.mails) >= 4, "the invitations are out")
        (office.folder / LETTERS_FOLDER).mkdir()
        (office.folder / LETTERS_FOLDER / "letters.html").write_text(office.codes[MEMBER].code)
        self._codes = office.codes
        self._store = self._codes.store
        self._owners = self._derive_codes()
        self._number = self._codes[MEMBER].number

    def _fields(self):
        """Yield the fields of a request, once for each meaning of `name` and `member`."""
        for name, election, member, more in (
            ("boat", "boat", MEMBER, {"batch": self._batch, "do": "test"}),
            ("agm", "agm", self._number, {"folder": LETTERS_FOLDER, "do": "replace"}),
            (MEMBER, self._practice, MEMBER, {"account": f"ada{next(self._serial)}"}),
        ):
            own = f"ada{next(self._serial)}"
            yield {
                **PROVIDER,
                **more,
                **dict.fromkeys(("email", "sender", "test"), f"{own}@example.org"),
                **dict.fromkeys(("login", "only", "misdirected", "display_name", "q"), MEMBER),
                "name": name,
                "election": election,
                "member": member,
                "group": "members",
                "weight": "1",
                "organisation": "Club",
                "entrances": SITE,
                "site": f"https://{own}.example.org",
                "language": "en",
                "client_id": own,
                "server": self.office.mail_server.url,
                "sure": "yes",
            }

    def visit(self, browser, method, path):
        for fields in self._fields():
            if "attempt" in path:
                fields["attempt"] = self.office.refuse_sign_in(fields["client_id"])
            if path == HANDOVER:
                sharing.share(self.office.folder, self.office.desk.settings.cluster)
                fields.update(self.office.confirmed(path))
            self._try(browser, method, path, fields)

    def _try(self, browser, method, path, fields):
        if self._store.query("SELECT 1 FROM disclosures"):
            self._store.query("DELETE FROM disclosures")
        mails = self.office.mail_server.mails
        mails.clear()
        before = self._destinations()
        texts = self._request(browser, method, path, fields)
        on_file = {letter.email for letter in self._codes}
        for address in {address for address, _ in mails} - on_file:
            texts += map(text_of, self.office.mail_server.to(address))

        for letter in self._codes:
            self._owners[letter.code] = (LASTING, letter.number)
        text = "".join(texts).replace("-", "").replace(" ", "").upper()
        given = {owner for code, owner in self._owners.items() if code in text}
        given |= {(ANY_ELECTION, number) for number, _ in self._destinations() - before}
        if sharing.is_shared(self.office.folder):
            office_key = sharing.handover(self.office.folder).decode()
            if office_key in texts[0]:
                given.add((ANY_ELECTION, None))
        if given:
            self.ways_out.add(f"{method} {path}")
        if not all(self._is_recorded(*owner) for owner in given):
            self.unrecorded.add(f"{method} {path}")

    def _request(self, browser, method, path, fields):
        """Return the answer, and the pages that it leads to unless they were seen before."""
        arguments = {"params": fields} if method == "GET" else {"data": fields}
        response = browser.request(method, path, follow_redirects=False, **arguments)
        texts = [response.text]
        location = response.headers.get("location", "")
        if location.startswith("/") and location not in self._followed:
            self._followed.add(location)
            texts += [location, browser.get(location).text]
        return texts

    def _derive_codes(self):
        """Return each election code, also of later replacements, with its electorate and member."""
        owners = {}
        for electorate in open_electorates(self.office.client, self._codes):
            secret = require_secret(self._codes, electorate.id)
            for entry in electorate.entries():
                owner = (electorate.id, self._codes[entry.name].number)
                for version in range(1, MAX_REPLACEMENTS):
                    owners[derive_code(secret, entry.salt, version)] = owner
        return owners

    def _destinations(self):
        """Return where the codes of the first member, and of everybody (None), go now."""
        organisation = Organisation.load(self.office.folder)
        mail = organisation.mail
        provider = read_settings(self._store)
        for_everybody = (organisation.site, (mail.server, mail.user, mail.sender), provider)
        sql = """SELECT number, email FROM codes WHERE login = ?1
            UNION SELECT number, account FROM member_accounts JOIN codes USING (login)
            UNION SELECT number, subject FROM sign_in_pins JOIN codes USING (login)"""
        rows = [*self._store.query(sql, (MEMBER,)), *((None, value) for value in for_everybody)]
        return {(number, value) for number, value in rows if value}

    def _is_recorded(self, electorate_id, number):
        sql = "SELECT members FROM disclosures WHERE electorate IN (?, ?) AND officer = 'Ada'"
        for (members,) in self._store.query(sql, (electorate_id, ANY_ELECTION)):
            numbers = json.loads(members)
            if numbers is None or number in numbers:
                return True
        return False


def requests_of(app):
    """Return every method and path of an application."""
    requests = []
    for route in app.routes:
        path = f"{route.path}/x" if isinstance(route, Mount) else route.path
        methods = (getattr(route, "methods", None) or {"GET"}) - {"HEAD"}
        requests += [(method, re.sub("{.*}", "csv", path)) for method in sorted(methods)]
    return sorted(requests, key=lambda request: (bool(ENDINGS.search(request[1])), request[0]))


@desk_page
async def forgetful_view(ctx):
    """A route as somebody might add it later."""

    def read_code(client):
        electorate = find_electorate(client, ctx.desk.codes(), "boat")
        return electorate.letters([ctx.query("only")])[0].code

    return PlainTextResponse(await ctx.desk.run(read_code))


@pytest.mark.parametrize(
    "is_set", [False, pytest.param(True, marks=pytest.mark.extended)], ids=["election", "set"]
)
def test_every_route_that_gives_out_a_code_records_it(tmp_path, is_set):
    cluster = tmp_path / "cluster"
    folder = tmp_path / "desk"
    folder.mkdir()
    with LocalCluster(cluster, nodes=1), HostedOffice(cluster, folder) as office:
        members = ("Ann,ann@club.example,members,ann", "Ben,ben@club.example,members,ben")
        if is_set:
            office.import_list(*members, "Gus,gus@club.example,guests,gus")
            office.announce_set("boat", "members", "guests")
        else:
            office.import_list(*members)
            office.announce("boat", "members")
        office.begin_meeting("agm", "members")
        office.ada.post("/settings/sign-in", data=PROVIDER).raise_for_status()
        office.app.routes.append(Route("/added-later", forgetful_view))
        walk = Walk(office)

        portal = TestClient(make_site_portal(office.desk))
        portal.portal = office.ada.portal
        for method, path in requests_of(portal.app):
            walk.visit(portal, method, path)
        requests = requests_of(office.app)
        requests.sort(key=lambda request: request[1] == "/sign-out")
        for method, path in requests:
            walk.visit(office.ada, method, path)
            assert path == "/sign-out" or office.ada.is_signed_in, path

    assert walk.unrecorded == {"GET /added-later"}
    assert WAYS_OUT - walk.ways_out == set()
