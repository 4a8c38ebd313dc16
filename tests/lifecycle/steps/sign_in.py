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
    people = [each for each in world.club.people if each.email and not each.is_erased]
    told = []
    with portal_of(world.installation) as browser:
        for person in people:
            answer = _come_back(world.provider, browser, person, occasion)
            is_marked = person in getattr(occasion, "marks", ())
            is_shared = sum(each.email == person.email for each in people) > 1
            if link := answer.headers.get("Location"):
                assert not is_marked, f"{person} votes on paper, and is given a code"
                world.post.hand_over(person, occasion, link)
                told.append("link")
                continue
            told += re.findall('data-outcome="([^"]+)"', answer.text)
            assert is_marked or is_shared or not occasion.rights(person), (
                f"{person} may vote in {occasion}, and is told {told[-1]!r}"
            )
    world.say(f"sign-ins to {occasion}: {', '.join(sorted(set(told)))}")


def _come_back(provider, browser, person, occasion):
    provider.user = {"sub": person.id, "name": person.name, "preferred_username": person.id}
    provider.user |= {"email": person.email, "email_verified": True}
    started = browser.get("/sign-in/start", params={"to": occasion.name})
    asked = dict(started.next_request.url.params)
    return browser.get(provider.answer("/authorize", asked, "")[1])


@contextmanager
def portal_of(here):
    """The story's desk is a local one, so it has no portal of its own."""
    profile = Profile.load(here.cluster)
    settings = Settings(cluster=here.cluster)
    desk = DeskSite(
        settings=settings,
        client=ClusterClient(profile),
        renderer=Renderer(settings),
        folder=here.folder,
        connect=lambda: POOL.client(profile),
    )
    with TestClient(make_portal(desk, PORTAL), PORTAL, follow_redirects=False) as browser:
        try:
            yield browser
        finally:
            browser.portal.call(close_portal, browser.app)
            browser.portal.call(desk.client.close)
