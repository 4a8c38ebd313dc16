"""A member at the voting site, who has only the link in their invitation."""

from base64 import b32encode

from lifecycle.crossing.pages import Browser, Page, site_client
from lifecycle.post import parameters_of
from lifecycle.voters import Voter
from quorate_proto.signing.codes import derive_part_code
from quorate_proto.signing.encoding import digest, from_base64, tag


class InvitedVoter(Voter):
    """The lifecycle's voter, who also does what the booth's script does for a secret set."""

    def __init__(self, world, member, occasion, link, on_page=None):
        """`on_page` gets each page that the member sees."""
        self._member = member
        self._on_page = on_page
        self.link = parameters_of(link)
        self.code = self.link["code"]
        super().__init__(world, self.code, member, issue=None)
        self.links[occasion.name] = self.link

    def _request(self, path, form=None, **headers):
        status, text = super()._request(path, form, **headers)
        if self._on_page and text.startswith("<!doctype html>"):
            # Links open in a copy of the browser, so that they leave the voter where they are.
            with site_client(self._world, self._member) as client:
                client.cookies.update(self._cookies)
                self._on_page(Page(Browser(client), str(client.base_url.join(path)), text))
        return status, text

    def _challenge(self, election):
        given = super()._challenge(election)
        if election.label:
            parts = given["set"]["parts"]
            electorates = {part["name"]: part["electorate"] for part in parts}
            given["electorate"] = electorates[election.name]
        return given

    def _code_in(self, election):
        if not election.label:
            return self.code
        electorate = self._challenge(election)["electorate"]
        return derive_part_code(self.code, from_base64(electorate))

    def _check_link(self, election, definition, entry):
        if not election.label:
            super()._check_link(election, definition, entry)
            return
        hashes = [from_base64(text) for text in self._challenge(election)["set"]["hashes"]]
        assert definition.e in hashes, f"{election} is not in the set"
        set_hash = digest(tag("election-set") + b"".join(hashes))
        fingerprint = b32encode(set_hash).decode()
        assert fingerprint.startswith(self.link["e"]), "a wrong fingerprint"
