"""A member who reads results on the voting site, in German."""

from lifecycle.crossing.pages import Browser, site_client
from lifecycle.crossing.votes import READER

_PUBLIC_ADDRESS = "https://vote.club.test"


class Reader:
    """Keeps one browser for each vote. `on_page` gets each page that she sees."""

    def __init__(self, world, on_page):
        self._world = world
        self._on_page = on_page
        self._browsers = {}

    def open(self, vote, path):
        """Return a page about a vote. Until a mail has led her to it, she logs in with her code."""
        if vote not in self._browsers:
            login = {"code": vote.voters[READER].code}
            self._new_browser(vote).client.post("/login", data=login)
        browser = self._browsers[vote]
        return self._see(browser, browser.client.get(path, params={"name": vote.name}))

    def follow_mail(self, vote, mail):
        """Return the page that a mail's link to a vote leads to, in a new browser."""
        link = mail.link_with("name", vote.name)
        address = link.replace(_PUBLIC_ADDRESS, self._world.installation.site.address)
        browser = self._new_browser(vote)
        return self._see(browser, browser.follow(address))

    def result_pages(self, vote):
        """Return the page of a result, and those of its parts."""
        page = self.open(vote, "/result")
        pages = [page]
        part_names = {part.name for part in vote.district_ballots}
        for link in page.links_to("/result"):
            if link.query["name"] in part_names:
                response = page.browser.follow(link.address)
                pages.append(self._see(page.browser, response))
        return pages

    def _new_browser(self, vote):
        client = self._world.enter_context(site_client(self._world, READER))
        self._browsers[vote] = Browser(client)
        return self._browsers[vote]

    def _see(self, browser, response):
        status = response.status_code
        assert status == 200, f"the site's {response.url.path} answers {status}"
        page = browser.show(response)
        self._on_page(page)
        return page
