"""With an own word for shares, no page or mail of a weighted vote says "weight"."""

import re
from contextlib import closing
from functools import partial

import pytest

from lifecycle.crossing.at_desk import AtDesk
from lifecycle.crossing.cells import play_cells
from lifecycle.crossing.year import Year
from lifecycle.world import World
from quorate_web.server.settings import Settings

ABOUT_WEIGHTS = re.compile(
    r".{0,80}(?:\b[Ww]eights?\b|Number of votes|counts \d+ times|Gewicht\b).{0,80}"
)


class WatchedYear(Year):
    """Keeps the words of every page and mail."""

    def __init__(self, world):
        self.texts = set()
        super().__init__(world, AtDesk)
        self.texts.clear()  # the list's heading is "weight"
        read_mail = self.mailbox.read

        def read_and_keep(kind, members):
            mails = read_mail(kind, members)
            self.texts.update(mail.text for mail in mails.values())
            return mails

        self.mailbox.read = read_and_keep

    def look_at(self, page):
        self.texts.add(page.text)


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize("kind", ["ordinary", "secret", "meeting"])
def test_weighted_vote_uses_only_the_own_word(kind, monkeypatch):
    # This site does not follow the desk's settings.
    monkeypatch.setattr("lifecycle.servers.Settings", partial(Settings, shares_word="units"))
    with closing(World()) as world:
        world.start(lambda _: None)
        year = WatchedYear(world)
        world.installation.run("organisation", "set", "--shares-word=units")
        assert not play_cells(year, kind)
    assert any("units" in text for text in year.texts)
    assert {words for text in year.texts for words in ABOUT_WEIGHTS.findall(text)} == set()
