"""People at the voting site, with nothing but what their mail or letter gave them."""

import json
import re
import secrets
from base64 import b32encode
from urllib.parse import unquote_plus

from quorate_client import VoterKey
from quorate_proto.signing.codes import derive_card_code
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.sealed_pb2 import CAST_SEALED_BALLOT_OUTCOME_ACCEPTED
from quorate_record.crypto.onion import seal_ballot
from quorate_record.formats import signed_messages
from quorate_record.formats.charter import Charter
from quorate_record.meetings import card_name
from support.pages.parsing import Reader
from support.pages.scriptless_voter import CAST, CHECK


class Voter:
    """A browser with one code. `owner` and `issue` are the model's `Person.id` and code.

    `links` has what the link for each election or meeting said.
    """

    def __init__(self, world, code, owner, issue):
        self._world = world
        self._code = code
        self.owner = owner.id
        self.issue = issue
        self.links = {}
        self._cookies = {}
        self._seen = None

    def _log_in(self):
        if self._seen != (self._world.installation, self._world.now.date()):
            assert self.offered() is not None, "a valid code does not log in"

    def _request(self, path, form=None, **headers):
        return self._world.installation.site.request(path, form, self._cookies, headers)

    def _press(self, page, button, given):
        [form] = [each for each in Reader(page).forms if button in each.buttons]
        return self._request(form.buttons[button], form.filled(given))

    def offered(self):
        """Log in if need be. Return the elections with a button "Vote", or None if refused."""
        status, page = self._request("/elections") if self._cookies else (403, "")
        if "<h1>My elections" not in page:
            self._cookies.clear()
            status, page = self._request("/login", {"code": self._code})
        if status == 403:
            return None
        assert "<h1>My elections" in page, Reader(page).text
        self._seen = self._world.installation, self._world.now.date()
        names = re.findall(r'class="button" href="/(?:ballot|booth/)\?name=([^"]+)"', page)
        return set(map(unquote_plus, names))

    def meeting_ballots(self, meeting):
        """Return the forms of the ballots that the meeting's page has."""
        self._log_in()
        _, page = self._request(f"/meeting?name={meeting.name}")
        forms = Reader(page).forms if "/meeting/cast" in page else ()
        ballots = (each for each in forms if each.action == "/meeting/cast")
        return [each for each in ballots if len(each.fields["card"]) == 1]  # not the one for all

    def instructions(self, portal, meeting):
        self._log_in()
        form = {"meeting": meeting.name, "session": self._cookies["quorate"]}
        return portal.post("/proxy/instructions", data=form).json()

    def cast_as_instructed(self, portal, vote):
        """Do what the page's script does, and return how many ballots it has cast."""
        known = self.instructions(portal, vote.meeting)
        cast = 0
        for form in self.meeting_ballots(vote.meeting):
            if fields := known.get(form.fields["card"][0], {}).get(vote.name, {}).get("fields"):
                cast += self._outcome("/meeting/cast", form.filled(fields)) == "COUNTED"
        return cast

    def check_in(self, meeting, *, present):
        """Return whether it was acknowledged."""
        self._log_in()
        form = {"meeting": meeting.name, "present": int(present)}
        return self._outcome("/meeting/attendance", form) == "DONE"

    def _outcome(self, path, form):
        return json.loads(self._request(path, form, Accept="application/json")[1])["outcome"]

    def notices(self, election):
        """Return the notices that an open ballot's script would fetch."""
        path = f"/time-left?name={election.name}"
        if election.is_sealed:
            path = f"/sealed/now?e={to_base64(self._world.definition(election).e)}"
        return json.loads(self._request(path, **self._world.authorization(election))[1])["notices"]

    def sees_withdrawal(self, election):
        """Return whether a newly loaded ballot has one."""
        if not election.is_sealed:
            return "has withdrawn" in self._request(f"/ballot?name={election.name}")[1]
        path = f"/sealed/now?e={to_base64(self._world.definition(election).e)}"
        _, status = self._request(path, **self._world.authorization(election))
        return bool(json.loads(status)["withdrawn"])

    def fill_in(self, election, choice):
        """Return a function for each ballot at hand, which casts it and says if it was counted."""
        self._log_in()
        at = election.choices.index(choice)
        if election.meeting:
            forms = self.meeting_ballots(election.meeting)
            if election.is_sealed:
                return [self._seal(election, at, int(each.fields["card"][0])) for each in forms]
            filled = [each.filled({"q0": str(at)}) for each in forms]
            return [lambda it=it: self._outcome("/meeting/cast", it) == "COUNTED" for it in filled]
        if election.is_sealed:
            return [self._seal(election, at)]
        _, page = self._request(f"/ballot?name={election.name}")
        if CHECK not in page:
            return []
        _, review = self._press(page, CHECK, {"q0": str(at)})
        counted = re.compile("Your ballot is counted(?! without)")
        return [lambda: bool(counted.search(self._press(review, CAST, {})[1]))]

    def _seal(self, election, choice, card=0):
        """Do what the booth's script does, but without asking whether one may vote."""
        definition = self._world.definition(election)
        mine = json.loads(self._request("/sealed/mine")[1])
        for each in mine["elections"]:
            mine |= (each["name"] == election.name and each.get("entry")) or {}
        if link := self.links.get(election.name):
            assert b32encode(definition.e).decode().startswith(link["e"]), "a wrong fingerprint"
            assert link["number"] == str(mine["number"]), "the link has another's number"
        elif election.meeting:
            terms = self._world.installation.client.get_meeting(election.meeting.name).terms
            fingerprint = Charter.read(terms.charter).fingerprint.replace("-", "")
            link = self.links.get(election.meeting.name)
            assert not link or link["m"] == fingerprint, "a wrong fingerprint"
        name = next(iter(self.links.values()))["name"]
        code = self._code
        number = card or mine["number"]
        if card:
            name = card_name(card)
            code = derive_card_code(code, card)
        weight = definition.ballot_weight(number, mine["weight"])
        keys = VoterKey.from_code(name, code, definition.cluster)
        key = keys.public_pair[1]
        seed = secrets.token_bytes(32)
        ballot = seal_ballot(definition, weight, key, [[choice]], seed).cast
        signature = keys.ballot_key.sign(signed_messages.ballot(definition.e, key, ballot))
        fields = {"election": definition.e, "key": key, "ballot": ballot, "signature": signature}
        form = {name: to_base64(value) for name, value in fields.items()} | {"number": number}
        form["seen"] = len(election.notices) + len(election.withdrawn)
        headers = self._world.authorization(election)

        def cast():
            answers = json.loads(self._request("/sealed/cast", form, **headers)[1])["answers"]
            if not answers:  # the ballot has changed
                return False
            [outcome] = {each["outcome"] for each in answers}  # one for each node that was asked
            return outcome == CAST_SEALED_BALLOT_OUTCOME_ACCEPTED

        return cast
