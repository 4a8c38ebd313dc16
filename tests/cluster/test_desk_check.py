"""The desk starts with a damaged store, and its page repairs that."""

import re
from functools import partial

import httpx2
import pytest

from quorate_client import Client
from quorate_office.checks.on_demand import check_folder
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.members import add_member
from support.nodes.cluster import LocalCluster, free_ports
from support.pages.officer import open_desk
from support.processes import programs

pytestmark = [pytest.mark.cluster, pytest.mark.long]


def test_the_desk_repairs_an_empty_store_and_makes_missing_codes(tmp_path):
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster, Client(cluster.folder) as client:
        for name, folder in {"Ann": tmp_path, "Ben": tmp_path / "elsewhere"}.items():
            folder.mkdir(exist_ok=True)
            add_member(client, letters := CodeList(folder / "letters.csv"), name)
            letters.store.close()
        (tmp_path / "office.sqlite").write_bytes(b"")
        with open_desk(tmp_path) as link:
            here, _, secret = link.partition("/#")
            with httpx2.Client(
                base_url=here, headers={"Origin": here}, follow_redirects=True, timeout=60
            ) as desk:
                assert desk.post("/open", data={"secret": secret}).status_code == 200
                page = desk.get("/roll")
                assert page.url.path == "/settings/check"
                assert "is damaged" in page.text
                repaired = desk.post("/settings/check").text
                assert "may reach members twice" in repaired
                assert "no valid code for 1 member" in repaired
                form = {"members": re.findall(r'name="members" value="(\w+)"', repaired)[0]}
                assert "no valid code" in desk.post("/settings/check", data=form).text
                renewed = desk.post("/settings/check", data=form | {"sure": "yes"}).text
                assert "1 member has a new code" in renewed
                assert desk.get("/roll").url.path == "/roll"
        letters = CodeList(tmp_path / "letters.csv")
        assert [client.voter_by_code(code=each.code).name for each in letters] == ["Ann", "Ben"]


def test_a_hosted_desk_starts_with_an_empty_store_and_serves_after_the_repair(tmp_path):
    (tmp_path / "office.sqlite").touch()
    port = free_ports(1)
    url = f"http://localhost:{port}"
    words = ["--public-url", url, "--listen", f"127.0.0.1:{port}"]
    with (
        LocalCluster(tmp_path / "cluster", nodes=1),
        programs.desk(*words, cwd=tmp_path) as (_, line),
    ):
        assert "listens on" in line
        assert httpx2.get(f"{url}/ready", timeout=60).status_code == 200
        assert check_folder(tmp_path, partial(Client, tmp_path / "cluster"), repair=True).repaired
        assert "passkey" in httpx2.get(url, timeout=60).text
