"""The doctor warns of a limit that is nearly reached, and its advice ends the warning."""

import json
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_office import sharing
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from support.nodes.cluster import LocalCluster, eventually
from support.services.mail_server import MailServer

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]
MEMBERS = 50
WITH_LOW_LIMITS = """
import runpy, sys
from quorate_proto import store_limits
store_limits.MAX_STORE_BYTES = 100_000
from quorate_replication.state import limits
limits.MAX_ENTRIES = 60
sys.argv = sys.argv[3:]  # what follows `python -m`
runpy.run_module("quorate_node", run_name="__main__")
"""


def quorate(*words):
    assert main([*words, "--cluster=cluster"]) == 0


def test_advice_for_the_store_and_the_electorates_works(tmp_path, monkeypatch, capsys):
    def advice():
        capsys.readouterr()
        main(["doctor", "cluster", "--json"])
        findings = json.loads(capsys.readouterr().out)["findings"]
        return {
            found["where"]: found["todo"] for found in findings if found["code"] == "limit-near"
        }

    monkeypatch.chdir(tmp_path)
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster, MailServer() as server:
        cluster.stop("n1")
        cluster.start("n1", prefix=(sys.executable, "-c", WITH_LOW_LIMITS))
        cluster.wait_ready()
        rows = "".join(f"Member {number},m{number}@example.org\n" for number in range(MEMBERS))
        Path("members.csv").write_text(f"name,email\n{rows}")
        quorate("roll", "import", "members.csv", "--codes=letters.csv")
        account = MailAccount(server.url, sender="vote@example.org")
        Organisation("Club", site="https://vote.example.org", mail=account).save(tmp_path)
        sharing.share(tmp_path, cluster.folder)
        assert advice() == {}

        ends = (datetime.now(UTC) + timedelta(days=1)).isoformat(timespec="seconds")
        Path("board.toml").write_text(
            f'name = "board"\ntitle = "Board"\ngroups = ["members"]\nends = {ends}\n'
            'sealed = false\ncodes = "election"\nclose_by_hand = true\n'
            '[[questions]]\ntext = "Who?"\nchoices = ["Ann", "Ben"]\n'
        )
        quorate("election", "draft", "board.toml")
        quorate("election", "announce", "board", "--yes")
        quorate("mail", "invite", "board", "--yes")
        quorate("election", "close", "board", "--yes")
        eventually(lambda: advice().keys() == {"store", "electorates"}, "both limits are near")
        assert "`quorate mail pack ELECTION`" in advice()["store"]
        assert "`quorate election delete NAME`" in advice()["electorates"]

        quorate("mail", "pack", "board")
        eventually(lambda: advice().keys() == {"electorates"}, "the store has room")
        quorate("election", "delete", "board", "--yes")
        eventually(lambda: advice() == {}, "the electorates have room")
