"""The minutes as members get them.

`Mailer` is in a lower layer and cannot import this module, so its caller passes the function in.
"""

from quorate_client import Client
from quorate_office.meetings.minutes import read_minutes
from quorate_office.meetings.minutes_page import Document, write_minutes
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import CodeList


def minutes_for_members(
    client: Client, codes: CodeList, organisation: Organisation, meeting: str
) -> bytes:
    """Return the page, in the organisation's language. Raises NotFound and LocalError."""
    language = organisation.language
    minutes = read_minutes(
        client, codes.path.parent, codes, meeting, language=language, region=organisation.region
    )
    return write_minutes(
        minutes,
        document=Document.FOR_MEMBERS,
        organisation=organisation.name,
        language=language,
        zone=organisation.zone,
        conventions=organisation.conventions,
    )
