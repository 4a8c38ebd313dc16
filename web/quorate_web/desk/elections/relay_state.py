"""The trustees' progress for the desk's pages, and the thread that keeps their relays moving."""

from functools import cache

from quorate_client import QuorateError, SealedElection
from quorate_common.logs import once_a_minute
from quorate_office.page_check import installed_trustee_page
from quorate_office.relay.officer import POLL_S, Progress, TrusteeRelay
from quorate_proto.signing.encoding import digest
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.state import DeskSite


async def progress_of(desk: DeskSite, relay: TrusteeRelay | None) -> Progress | None:
    """Return the trustees' progress, or None if they have no links."""
    return await desk.run(relay.progress) if relay is not None and relay.is_used else None


@cache
def trustee_page_hash() -> str:
    """Return the hash of the trustee's page, as `quorate page trustee` prints it."""
    return digest(installed_trustee_page()).hex()


def relay_of(desk: DeskSite, election: SealedElection | None) -> TrusteeRelay | None:
    """Return the relay of an announced election, if it was set up in this desk's folder."""
    if election is None:
        return None
    wanted = election.definition.election_id.hex()
    relays = TrusteeRelay.all_in(desk.folder)
    return next((each for each in relays if each.contacts().election_id == wanted), None)


def schedule(desk: DeskSite) -> None:
    """Fetch the trustees' files and mail them in their turn, while the desk runs."""
    warnings = once_a_minute(__name__)

    def poll() -> None:
        for relay in TrusteeRelay.all_in(desk.folder):
            try:
                _advance(desk, relay)
            except QuorateError as error:
                warnings.warning(f"the trustees' files were not exchanged: {error}")

    desk.state.jobs.every("trustees", POLL_S, poll)


def _advance(desk: DeskSite, relay: TrusteeRelay) -> None:
    if not relay.contacts().finished:
        mailer = mailer_for(desk)
        can_mail = mailer.organisation.mail.is_set_up
        with desk.connect() as client:
            relay.advance(client, mailer if can_mail else None, polling=True)
