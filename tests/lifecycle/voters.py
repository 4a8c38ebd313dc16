"""People at the voting site, with nothing but what their mail or letter gave them.

In a meeting, a *card* is the right to cast one member's ballot. A proxy's holder has several.
"""

import json
import re
import secrets
from base64 import b32encode
from collections import Counter
from functools import partial
from itertools import chain
from urllib.parse import unquote_plus

from lifecycle.bylaws import Spread, WriteIns
from lifecycle.model import CANDIDATES
from quorate_client import VoterKey
from quorate_proto.signing.codes import derive_card_code
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_proto.signing.login import login_message
from quorate_proto.v1.sealed_pb2 import CAST_SEALED_BALLOT_OUTCOME_ACCEPTED
from quorate_record.crypto.onion import seal_ballot
from quorate_record.formats import signed_messages
from quorate_record.formats.charter import Charter
from quorate_record.meetings import card_name
from support.pages.parsing import Form, Reader
from support.pages.scriptless_voter import CAST, CHECK

_COUNTED = re.compile(
    r"Your ballot is counted(?! without)|Ballot \d of \d is cast|All your ballots are cast"
)


def _numbered(answer):
    """Return the indexes of the candidates in an answer with write-ins, and its spellings."""
    chosen, spellings = WriteIns().split(answer)
    return list(map(CANDIDATES.index, chosen)), spellings


def _spread_votes(answer):
    """Return the votes of each candidate in a `Spread`, and each spelling with its votes."""
    _, spellings = WriteIns().split(answer)
    return list(map(answer.count, CANDIDATES)), sorted(Counter(spellings).items())


def _as_cast(rule, answer):
    """Return an answer under a rule as a ballot has it."""
    if isinstance(answer, Spread):
        return list(chain(*_spread_votes(answer)))
    return list(chain(*_numbered(answer)) if rule.has_write_ins else answer)


def answer_fields(name, answer):
    """Return a form's fields for the index of a choice, or for an answer under a rule."""
    if isinstance(answer, Spread):
        listed, written = _spread_votes(answer)
        return answer_fields(name, tuple(listed)) | {
            f"{name}.w": [spelling for spelling, _ in written],
            f"{name}.wv": [str(votes) for _, votes in written],
        }
    if isinstance(answer, tuple) and isinstance(answer[0], str):
        indexes, spellings = _numbered(answer)
        return {name: list(map(str, indexes)), f"{name}.w": spellings}
    if isinstance(answer, tuple):
        return {f"{name}.{index}": str(number) for index, number in enumerate(answer)}
    return {name: str(answer)}


def _row_of(form, card):
    """Return a row of a holder's card as a form of its own."""

    def of_row(fields):
        others = re.compile(rf"cards$|all-|c(?!{card}-)\d+-")
        kept = {name: values for name, values in fields.items() if not others.match(name)}
        return {name.removeprefix(f"c{card}-"): values for name, values in kept.items()}

    return Form("/meeting/cast", of_row(form.fields) | {"card": [card]}, of_row(form.offered))


class Voter:
    """A browser with one code.

    Attributes:
        owner: the `Person.id` of the person who got the code.
        issue: the serial number that stands for the code in the model.
        links: by the name of an election or a meeting, the parameters of the link to it.
    """

    def __init__(self, world, code, owner, issue):
        self._world = world
        self._code = code
        self.owner = owner.id
        self.issue = issue
        self.links = {}
        self._cookies = {}
        self._last_login = None

    def _log_in(self):
        """Log in again after a restore, or on another day."""
        if self._last_login != (self._world.installation, self._world.now.date()):
            assert self.offered() is not None, "a valid code does not log in"

    def _request(self, path, form=None, **headers):
        return self._world.installation.site.request(path, form, self._cookies, headers)

    def _press(self, page, button, fields):
        [form] = [form for form in Reader(page).forms if button in form.buttons]
        return self._request(form.buttons[button], form.filled(fields))

    def offered(self):
        """Log in if need be. Return the elections with a button "Vote", or None if refused."""
        page = ""
        status = 403
        if self._cookies:
            status, page = self._request("/elections")
        if "<h1>My elections" not in page:
            self._cookies.clear()
            status, page = self._request("/login", {"code": self._code})
        if status == 403:
            return None
        assert "<h1>My elections" in page, Reader(page).text
        self._last_login = self._world.installation, self._world.now.date()
        names = re.findall(r'class="button" href="/(?:ballot|booth/)\?name=([^"]+)"', page)
        return set(map(unquote_plus, names))

    def follow_link(self, election):
        """Return the page that the link to an election leads to, in a new browser."""
        form = {"code": self._code, "next": election.name}
        _, page = self._world.installation.site.request("/login", form, {}, {})
        return page

    def meeting_ballots(self, meeting):
        """Return a form for each ballot on the meeting's page, as if it were the only one."""
        self._log_in()
        _, page = self._request(f"/meeting?name={meeting.name}")
        if "/meeting/cast" not in page:
            return []
        [form] = [form for form in Reader(page).forms if form.action.startswith("/meeting/cast")]
        if "cards" not in form.fields:
            return [form]
        return [_row_of(form, card) for card in form.fields["cards"]]

    def instructions(self, portal, meeting):
        """Return the instructions for this holder's proxies, by card and then by vote."""
        self._log_in()
        form = {"meeting": meeting.name, "session": self._cookies["quorate"]}
        return portal.post("/proxy/instructions", data=form).json()

    def cast_as_instructed(self, portal, vote):
        """Do what the page's script does, and return how many ballots it has cast."""
        instructions = self.instructions(portal, vote.meeting)
        cast = 0
        for form in self.meeting_ballots(vote.meeting):
            [card] = form.fields["card"]
            instruction = instructions.get(card, {}).get(vote.name, {})
            fields = instruction.get("fields")
            if fields and self._cast_in_meeting(form.filled(fields)):
                cast += 1
        return cast

    def check_in(self, meeting, *, present):
        """Check in or out on the phone. Return whether that was acknowledged."""
        self._log_in()
        form = {"meeting": meeting.name, "present": int(present)}
        return self._outcome("/meeting/attendance", form) == "DONE"

    def _outcome(self, path, form):
        _, answer = self._request(path, form, Accept="application/json")
        return json.loads(answer)["outcome"]

    def _cast_in_meeting(self, fields):
        return self._outcome("/meeting/cast", fields) == "COUNTED"

    def _status(self, election):
        """Return what the script of an open ballot polls for."""
        if election.is_sealed:
            path = f"/sealed/now?e={to_base64(self._world.definition(election).e)}"
        else:
            path = f"/time-left?name={election.name}"
        _, status = self._request(path, **self._world.authorization(election))
        return json.loads(status)

    def notices(self, election):
        """Return the notices that an open ballot's script would fetch."""
        return self._status(election)["notices"]

    def sees_withdrawal(self, election):
        """Return whether a newly loaded ballot shows that a candidate has withdrawn."""
        if election.is_sealed:
            return bool(self._status(election)["withdrawn"])
        _, page = self._request(f"/ballot?name={election.name}")
        return "has withdrawn" in page

    def fill_in(self, election, choice):
        """Return a function for each ballot at hand, which casts it and says if it was counted."""
        self._log_in()
        if election.rule:
            fields = answer_fields("q0", choice)
            answer = _as_cast(election.rule, choice)
        else:
            answer = [election.choices.index(choice)]
            fields = answer_fields("q0", *answer)
        if election.meeting:
            forms = self.meeting_ballots(election.meeting)
            if election.is_sealed:
                cards = [int(form.fields["card"][0]) for form in forms]
                return [self._seal(election, answer, card) for card in cards]
            return [partial(self._cast_in_meeting, form.filled(fields)) for form in forms]
        if election.is_sealed:
            return [self._seal(election, answer)]
        _, page = self._request(f"/ballot?name={election.name}")
        if "data-answer" in page:  # each answer is a button that leads to the review
            [form] = [form for form in Reader(page).forms if form.action == "/review"]
            _, review_page = self._request(form.action, form.fields | fields)
        elif CHECK in page:
            _, review_page = self._press(page, CHECK, fields)
        else:
            return []
        return [partial(self._cast_reviewed, review_page)]

    def can_cast(self, election, choice):
        """Try to cast a ballot that the site may refuse, and return whether it is counted."""
        return any(cast() for cast in self.fill_in(election, choice))

    def _cast_reviewed(self, review_page):
        if CAST not in review_page:
            return False
        _, page = self._press(review_page, CAST, {})
        return bool(_COUNTED.search(page))

    def _seal(self, election, answer, card=0):
        """Do what the booth's script does, but without asking whether one may vote.

        Return the function that casts the sealed ballot.
        """
        definition = self._world.definition(election)
        entry = self._entry_in(election)
        self._check_link(election, definition, entry)
        if card:
            number = card
            login = card_name(card)
            code = derive_card_code(self._code, card)
        else:
            number = entry["number"]
            first_link = next(iter(self.links.values()))
            login = first_link["name"]
            code = self._code_in(election)
        weight = definition.ballot_weight(number, entry["weight"])
        keys = VoterKey.from_code(login, code, definition.cluster)
        key = keys.public_pair[1]
        seed = secrets.token_bytes(32)
        ballot = seal_ballot(definition, weight, key, [answer], seed).cast
        signature = keys.ballot_key.sign(signed_messages.ballot(definition.e, key, ballot))
        form = {
            "election": to_base64(definition.e),
            "key": to_base64(key),
            "ballot": to_base64(ballot),
            "signature": to_base64(signature),
            "number": number,
            "seen": len(election.notices) + len(election.withdrawn),
        }
        return partial(self._cast_sealed, form, self._world.authorization(election))

    def _entry_in(self, election):
        """Return the voter's number and weight: those in this election, or else on the roll."""
        entry = self._log_in_as_booth(election)
        for listing in entry["elections"]:
            if listing["name"] == election.name and listing.get("entry"):
                entry |= listing["entry"]
        return entry

    def _code_in(self, _election):
        """Return the code from which the voter's keys in an election follow."""
        return self._code

    def _challenge(self, _election):
        _, answer = self._request("/sealed/challenge", {"code": self._code})
        return json.loads(answer)

    def _log_in_as_booth(self, election):
        """Sign a challenge as the booth's script does, and return the entry that comes with it."""
        given = self._challenge(election)
        code = self._code_in(election)
        keys = VoterKey.from_code(given["name"], code, from_base64(given["cluster"]))
        authority = from_base64(given["authority"]) or None
        message = login_message(authority, given["name"], from_base64(given["challenge"]))
        form = {
            name: given.get(name, "") for name in ("name", "authority", "challenge", "electorate")
        }
        form["signature"] = to_base64(keys.key.sign(message))
        _, answer = self._request("/sealed/login", form)
        return json.loads(answer)["entry"]

    def _check_link(self, election, definition, entry):
        """Check the fingerprint in the voter's link, if they have one to this occasion."""
        link = self.links.get(election.name)
        if link:
            assert b32encode(definition.e).decode().startswith(link["e"]), "a wrong fingerprint"
            assert link["number"] == str(entry["number"]), "the link has another's number"
        elif election.meeting:
            terms = self._world.installation.client.get_meeting(election.meeting.name).terms
            fingerprint = Charter.read(terms.charter).fingerprint.replace("-", "")
            link = self.links.get(election.meeting.name)
            assert not link or link["m"] == fingerprint, "a wrong fingerprint"

    def _cast_sealed(self, form, headers):
        _, response = self._request("/sealed/cast", form, **headers)
        answers = json.loads(response)["answers"]  # one for each node that was asked
        if not answers:  # the ballot has changed
            return False
        [outcome] = {answer["outcome"] for answer in answers}
        return outcome == CAST_SEALED_BALLOT_OUTCOME_ACCEPTED
