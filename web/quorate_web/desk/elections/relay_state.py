"""The state of the trustees' relay, for the desk's pages.

Trustees who have links do their steps in a browser. The relay carries their files between those
pages and the officer's folder.
"""

from functools import cache

from quorate_client import SealedElection
from quorate_office.checks.page_check import installed_trustee_page
from quorate_office.jobs import relay as relay_job
from quorate_office.relay.officer import Progress, TrusteeRelay
from quorate_proto.signing.encoding import digest
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.state import DeskSite


async def progress_of(desk: DeskSite, relay: TrusteeRelay | None) -> Progress | None:
    """Return the trustees' progress, or None if they have no links."""
    if relay is None or not relay.is_used:
        return None
    return await desk.run(relay.progress)


@cache
def trustee_page_hash() -> str:
    """Return the hash of the trustee's page, as `quorate page trustee` prints it."""
    return digest(installed_trustee_page()).hex()


def relay_of(desk: DeskSite, election: SealedElection | None) -> TrusteeRelay | None:
    """Return the relay of an announced election, if it was set up in this desk's folder."""
    return None if election is None else TrusteeRelay.of(desk.folder, election)


def schedule(desk: DeskSite) -> None:
    """Fetch the trustees' files and mail them in their turn, while the desk runs."""
    relay_job.schedule(desk.state.jobs, desk.folder, desk.connect, lambda: mailer_for(desk))
