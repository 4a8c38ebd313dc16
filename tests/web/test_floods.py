"""Three web servers among strangers: what their logs tell, and what a flood at one of them does."""

import subprocess
import sys
from collections.abc import Generator
from contextlib import contextmanager

import pytest

from quorate_counting import Question
from support.pages import CAST, CHECK, Council

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SECRET = Question("bird", "Which bird?", ("canary-one", "canary-two"), "plurality")
FLOOD = """
import asyncio, itertools, sys
port = int(sys.argv[1])
numbers = itertools.count()

def form() -> bytes:
    body = b"name=%d&code=ABCD" % next(numbers)
    head = b"POST /login HTTP/1.1\\r\\nHost: localhost\\r\\nSec-Fetch-Site: same-origin\\r\\n"
    head += b"Content-Type: application/x-www-form-urlencoded\\r\\nContent-Length: %d\\r\\n\\r\\n"
    return head % len(body) + body

async def press() -> None:
    while True:
        try:
            reader, writer = await asyncio.open_connection("127.0.0.1", port)
            while True:
                writer.write(form() + b"GET /ready HTTP/1.1\\r\\nHost: localhost\\r\\n\\r\\n")
                if not await reader.read(1 << 16):
                    break
            writer.close()
        except OSError:
            await asyncio.sleep(0.01)

async def main() -> None:
    async with asyncio.TaskGroup() as group:
        for _ in range(200):
            group.create_task(press())
        await asyncio.sleep(0)
        print("on", flush=True)

asyncio.run(main())
"""


@contextmanager
def flooded(site_url: str) -> Generator[None]:
    """Let a stranger press all buttons of a web server at once, again and again."""
    command = [sys.executable, "-c", FLOOD, site_url.rpartition(":")[2]]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as stranger:
        assert stranger.stdout is not None
        try:
            assert stranger.stdout.readline() == b"on\n"
            yield
            assert stranger.poll() is None, "the flood has ended"
        finally:
            stranger.kill()


def test_logs_contain_no_voter_and_no_vote(council: Council) -> None:
    election = council.announce(SECRET)
    voter = council.someone()
    asked = voter.get("/")
    voter.press(asked, "See what I can vote on", {"name": voter.name, "code": "wrong-canary"})
    receipt = voter.press(voter.review(election, {"q0": "1"}), CAST)
    assert receipt.title == "Your ballot is counted"
    number = receipt.text.partition("Number of the ballot ")[2].partition(" Told")[0]
    check = {"election": election, "voter": voter.name, "ballot": number}
    voter.press(voter.get("/check"), "Check", check)
    voter.get(f"/nothing/{voter.code}?name=canary")
    log = council.log(council.site_urls[0]).read_text()
    assert "POST cast: 303" in log
    lines = [line for line in log.splitlines() if "pages at" not in line]
    for told in ("Zo", "nsal", voter.code, voter.code[:5], "canary", election, number[:4], "127."):
        assert not [line for line in lines if told in line], told


def test_flood_at_one_web_server_does_not_affect_the_others_or_the_nodes(council: Council) -> None:
    election = council.announce(SECRET)
    with flooded(council.site_urls[0]):
        for at in (1, 2):
            voter = council.someone(at)
            review = voter.press(voter.log_in(election), CHECK, {"q0": "0"})
            assert voter.press(review, CAST).title == "Your ballot is counted"
        assert all(map(council.cluster.is_ready, council.cluster.names))
    council.wait_open(council.site_urls[0])
    assert council.cast(election) == 2
