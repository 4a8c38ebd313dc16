"""A set of elections in a `Council`, and the links to it."""

from itertools import count
from urllib.parse import urlencode

from quorate_office.elections import manage
from quorate_office.sealed import key_holder
from quorate_office.votes.lookup import look_up
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats.definition import format_fingerprint
from support.clubs.districts import PASSPHRASE, USUAL, part_names
from support.clubs.electorates import HELD, PLAIN

_serials = count()


class Congress:
    """An announced set. The union's client lives in the council's thread."""

    def __init__(self, council, union, kind, settings=USUAL):
        self.council = council
        self.union = union
        self.kind = kind
        self.name = f"Congress {next(_serials)}"
        self.common, self.north, self.south = part_names(self.name)
        self.do(union.announce, self.name, kind, settings)

    def do(self, step, *arguments, **options):
        return self.council.office(lambda _: step(*arguments, **options))

    def code(self, member):
        return self.do(self.union.code_of, self.name, member)

    def link(self, member):
        fields = {"name": member, "code": self.code(member)}
        if self.kind == PLAIN:
            return f"/?link=1&{urlencode({'next': self.name})}#{urlencode(fields)}"
        terms = self.do(self.union.client.find_set, self.name).terms
        return f"/booth/?link=1#{urlencode(fields | {'e': format_fingerprint(terms.hash)})}"

    def look_up(self, name):
        return self.do(look_up, self.union.client, name)

    def annul(self, part):
        union = self.union
        self.do(manage.annul, union.client, union.folder, self.look_up(part), "A name was missing.")

    def count(self):
        client = self.union.client
        self.do(manage.close, client, self.look_up(self.name))
        if self.kind == HELD:
            arguments = (client, self.union.folder, self.look_up(self.name), PASSPHRASE)
            self.do(key_holder.open_and_publish, *arguments, never_opened=False)

    def page_link(self, path):
        """Return the address of a page for members, with its token."""
        token = to_base64(self.do(self.union.client.get_read_token, self.name))
        return f"{path}?{urlencode({'name': self.name})}#t={token}"

    def cast_counts(self):
        election_set = self.do(self.union.client.find_set, self.name, as_officer=True)
        return [part.turnout.voted for part in election_set.parts]
