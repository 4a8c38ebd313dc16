"""Follows every link of the pages on a user's way."""

from lifecycle.crossing import figures
from lifecycle.crossing.downloads import check_download
from lifecycle.installation import RefusedError
from lifecycle.results import words_of

_FORWARDING = {"/sealed": {"/sealed", "/secret", "/districts"}}
"""The paths that lead on to the page for a draft's kind."""


class LinkChecker:
    """Follows each link once. One about the year's subject is followed again in each stage."""

    def __init__(self, year):
        self._year = year
        self._followed = set()

    def faults_of(self, page, *, only_downloads=False):
        """Follow a page's links, and the downloads of the pages behind them. Return the faults."""
        faults = []
        for link in page.links:
            if only_downloads and not link.is_download:
                continue
            if not page.browser.serves(link.address) or not self._is_new(link):
                continue
            try:
                next_page = self._follow(page, link)
            except (AssertionError, RefusedError) as error:
                faults.append(f"{link}: {error}")
                continue
            if next_page:
                faults += self.faults_of(next_page, only_downloads=True)
        return faults

    def _is_new(self, link):
        vote = self._year.vote_of(link)
        is_subject = vote and self._year.whole_of(vote) is self._year.subject
        key = link.address, link.is_download, vote.milestone if is_subject else None
        is_new = key not in self._followed
        self._followed.add(key)
        return is_new

    def _follow(self, page, link):
        """Check what a link leads to. Return it if it is another page, and otherwise None."""
        if link.address.startswith(f"{page.address}#"):
            assert link.fragment in page.ids, "its page has no such place"
            return None
        response = page.browser.follow(link.address)
        status = response.status_code
        assert status == 200, f"it answers {status}: {words_of(response.text)}"
        arrivals = _FORWARDING.get(link.path, {link.path})
        assert response.url.path in arrivals, f"it leads to {response.url}"
        for member in self._year.erased:
            assert member.name not in response.text, f"it names {member}, who is erased"
        if link.is_download:
            check_download(self._year, link, response)
            return None
        next_page = page.browser.show(response)
        self._check_page(link, next_page)
        return next_page

    def _check_page(self, link, page):
        assert "<h1" in page.html, "it leads to no page"
        vote = self._year.vote_of(link)
        if link.path in {"/result", "/certificate"} and vote and vote.has_result:
            figures.check_text(page.text, vote.parts, "it")
