"""Signing in at the portal: one more way in which members get their codes."""

import re
from contextlib import contextmanager

from starlette.testclient import TestClient

from quorate_client import Profile
from quorate_client.pool import POOL
from quorate_office.sign_in import save_provider
from quorate_web.desk.portal.app import close_portal, make_portal
from quorate_web.desk.state import DeskSite
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings
from support.services.sign_in_stand_in import StandIn

PORTAL = "https://members.club.test"


def offer_sign_in(world, _choose):
    """From now on, everybody tries to sign in before the invitations go out."""
    world.provider = world.enter_context(StandIn())
    save_provider(world.installation.folder, world.provider.provider())


def sign_in_to(world, occasion):
    """Let everybody try, also those who have left. An account has its person's address."""
    people = [person for person in world.club.people if person.email and not person.is_erased]
    outcomes = []
    with portal_of(world.installation) as browser:
        for person in people:
            answer = _sign_in(world.provider, browser, person, occasion)
            is_marked = person in getattr(occasion, "marks", ())  # a meeting has none
            link = answer.headers.get("Location")
            if link:
                assert not is_marked, f"{person} votes on paper, and is given a code"
                world.post.hand_over(person, occasion, link)
                outcomes.append("link")
                continue
            outcomes += re.findall('data-outcome="([^"]+)"', answer.text)
            others = [other for other in people if other is not person]
            shares_address = any(other.email == person.email for other in others)
            assert is_marked or shares_address or not occasion.rights(person), (
                f"{person} may vote in {occasion}, and is told {outcomes[-1]!r}"
            )
    world.log(f"sign-ins to {occasion}: {', '.join(sorted(set(outcomes)))}")


def _sign_in(provider, browser, person, occasion):
    """Go to the provider and come back. Return the portal's answer."""
    provider.user = {
        "sub": person.id,
        "name": person.name,
        "preferred_username": person.id,
        "email": person.email,
        "email_verified": True,
    }
    started = browser.get("/sign-in/start", params={"to": occasion.name})
    parameters = dict(started.next_request.url.params)
    return_address = provider.answer("/authorize", parameters, "")[1]
    return browser.get(return_address)


@contextmanager
def portal_of(installation):
    """Yield a browser at a portal for members. The story's local desk has none of its own."""
    profile = Profile.load(installation.cluster)
    settings = Settings(cluster=installation.cluster)
    desk = DeskSite(
        settings=settings,
        client=ClusterClient(profile),
        renderer=Renderer(settings),
        folder=installation.folder,
        connect=lambda: POOL.client(profile),
    )
    with TestClient(make_portal(desk, PORTAL), PORTAL, follow_redirects=False) as browser:
        try:
            yield browser
        finally:
            browser.portal.call(close_portal, browser.app)
            browser.portal.call(desk.client.close)
