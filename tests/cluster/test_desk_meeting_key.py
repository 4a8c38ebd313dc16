"""The desk's page for secret votes: setup, backup, and the take-over by a second desk."""

import re
import shutil

import pytest

from quorate_client import Client
from quorate_office.meetings import votes
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.sealed.hall import Hall, enroll

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

PAGE, CHAIR = "/meeting/secret?name=agm", "/meeting?name=agm"


def test_a_second_desk_counts_the_vote_that_the_first_one_opened(tmp_path):
    first, second = tmp_path / "first", tmp_path / "second"
    first.mkdir()
    with LocalCluster(first / "cluster", nodes=1), Client(first / "cluster") as client:
        enroll(client)
        hall = Hall(client, tmp_path, "agm")
        hall.arrive("ada", "bob", "cyd", "dan")
        vote = hall.prepare(votes.motion("Buy the boat?"))
        with officer_at_desk(first) as desk:
            desk.open(PAGE)
            tellers = {"tellers": "A\nB\nC\nD", "site": "https://vote.example.org"}
            assert "up to 3 different names" in desk.press("Make their links", tellers)
            shown = desk.press("Make their links", tellers | {"tellers": "Tess"})
            assert "Tess No key yet https://vote.example.org/trustee/#" in shown
            desk.press("Save", {"tellers": ""})
            assert re.search(r"(\w{4}-){7}\w{4}", desk.press("Set up secret votes", times=2))
            [(_, form, _)] = [each for each in desk.page.buttons if each[0] == "Save the backup"]
            fields = form.filled({})
            [words] = fields["words"]
            assert words in desk.open(PAGE)
            assert "Save the backup first" in desk.follow("Continue")
            backup = desk.browser.post(form.action, data=fields).content
            assert words not in desk.follow("Continue")
            assert "not the passphrase" in desk.press("Test my", {"passphrase": "other words"})
            assert "passphrase is right" in desk.press("Test my", {"passphrase": words})
            assert desk.browser.post(form.action, data={"name": "agm"}).content == backup
            assert words not in desk.press("Make a new passphrase")
            assert "Write this passphrase on paper" in desk.text
            desk.open(CHAIR)
            desk.press("Open the vote")
        for name in ("ada", "bob", "cyd"):
            assert hall.cast(vote, name, 0).is_cast

        shutil.copytree(first / "cluster", second / "cluster", ignore=shutil.ignore_patterns("n1"))
        with officer_at_desk(second) as desk:

            def restore(words):
                data, files = {"name": "agm", "passphrase": words}, {"backup": ("a.secret", backup)}
                return desk.browser.post("/meeting/secret/restore", data=data, files=files).text

            assert "does not have the key" in desk.open(CHAIR)
            desk.close_vote()
            eventually(lambda: hall.client.get_sealed_election(vote).response.waits_for, "a board")
            stuck = desk.open(f"/election?name={vote}")
            assert "There is evidence of a problem" in stuck
            assert "Restore the key" not in stuck
            assert "not the passphrase" in restore("six other words")
            assert "can now hold secret votes" in restore(fields["words"])
            eventually(lambda: "Adopted" in desk.open(CHAIR), "the second desk publishes", 90)
            assert client.end_meeting("agm")
            desk.open(PAGE)
            assert "Buy the boat?" in desk.follow("Buy the boat?")
            eventually(lambda: "The key is not at this desk" in desk.open(PAGE), "it is deleted")
            assert "Make the secret" not in desk.press("Make the secret", {"sure": "yes"})
