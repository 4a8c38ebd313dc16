"""Forty people vote while something dies under them: each ballot counts once, all nodes know it."""

import signal
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from http.client import HTTPException

import pytest

from quorate_client import CheckBallotOutcome, Client, Profile
from quorate_counting import Question
from support.nodes.cluster import eventually
from support.pages import CAST, Council, Shown, Visitor
from support.pages.faults import DEATHS
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]

VOTERS, BEFORE = 40, 10
SHORT_S, LONG_S = 4, 60  # as the script has it
CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality")
COUNTED = "Your ballot is counted"


@pytest.mark.parametrize("fault", first_in_gate(DEATHS, 2))
def test_every_ballot_counts_once_and_every_node_knows_it(council: Council, fault: str) -> None:
    election = council.announce(CHAIR)
    voters = [council.someone() for _ in range(VOTERS)]

    def fill_in(voter: Visitor) -> Shown:
        return voter.review(election, {"q0": "1"})

    with ThreadPoolExecutor(VOTERS) as crowd:
        reviews = list(crowd.map(fill_in, voters))
        receipts = [
            crowd.submit(cast_somewhere, council, voter, review)
            for voter, review in zip(voters, reviews, strict=True)
        ]
        eventually(lambda: sum(each.done() for each in receipts) >= BEFORE, "some have voted")
        with DEATHS[fault](council):
            numbers = [number_of(each.result()) for each in receipts]
    assert council.cast(election) == VOTERS
    council.cluster.wait_ready()
    profile = Profile.load(council.cluster.folder)
    for node in profile.nodes:
        with Client(replace(profile, nodes=(node,))) as client:
            for voter, number in zip(voters, numbers, strict=True):
                checked = client.check_ballot(election, voter=voter.name, ballot_id=number)
                assert checked.outcome == CheckBallotOutcome.COUNTED


def cast_somewhere(council: Council, voter: Visitor, review: Shown) -> Shown:
    """Press the button, and again at the next web server while none answers: as the script does."""
    for site_url in council.site_urls:
        voter.timeout_s = LONG_S if site_url == council.site_urls[-1] else SHORT_S
        try:
            shown = voter.press(review, CAST, at=site_url)
        except (OSError, HTTPException):
            continue
        return go_on(voter, shown)
    raise AssertionError("no web server answers")


def go_on(voter: Visitor, shown: Shown) -> Shown:
    """Try again until a node answers: to cast her ballot, or to see its receipt."""
    while shown.status == 503:
        again = voter.follow if "Try again" in shown.page.links else voter.press
        shown = again(shown, "Try again")
    return shown


def number_of(receipt: Shown) -> bytes:
    assert receipt.title == COUNTED, receipt.text
    written = receipt.text.partition("Number of the ballot ")[2].partition(" Confirmed")[0]
    return bytes.fromhex(written)


def test_without_a_script_the_voter_goes_on_at_another_web_server_and_is_told_the_truth(
    council: Council,
) -> None:
    election = council.announce(CHAIR)
    voted, waits = council.someone(), council.someone()
    assert voted.cast(election, {"q0": "0"}).title == COUNTED
    waits.review(election, {"q0": "0"})
    with DEATHS["this web server is killed"](council):
        for voter, title in ((voted, "You have voted"), (waits, "Fill in your ballot")):
            voter.site_url = council.site_urls[1]  # from the foot of the page, or from her letter
            shown = voter.get(f"/ballot?name={election.replace(' ', '+')}")
            assert shown.title.startswith(title)  # who she is, is known there as well


def test_while_no_node_answers_the_button_can_be_pressed_until_one_does(council: Council) -> None:
    election = council.announce(CHAIR)
    voter = council.someone()
    review = voter.review(election, {"q0": "0"})
    for name in council.cluster.names:
        council.cluster.signal(name, signal.SIGSTOP)
    try:
        shown = voter.press(review, CAST)
        assert (shown.status, "Try again" in shown.form("/cast").buttons) == (503, True)
    finally:
        for name in council.cluster.names:
            council.cluster.signal(name, signal.SIGCONT)
    assert go_on(voter, shown).title == COUNTED
    assert council.cast(election) == 1
