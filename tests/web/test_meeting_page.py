"""A member's page of a meeting, without scripts and as its script uses it."""

import signal
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from threading import Event
from urllib.parse import urlencode

import pytest

from quorate_client import Client, Profile, Unknown, VoteDraft
from quorate_office.meetings.votes import annul_vote, draft_of, motion
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.live_meetings import MAX_PHONES
from quorate_web.server.session import decode_session, decode_value
from support.browsers.web_app import web_app
from support.nodes.cluster import eventually
from support.pages import CAST, Council
from support.pages.council import KINDS
from support.pages.meeting import ROOF, Assembly, Stream

pytestmark = [pytest.mark.cluster, pytest.mark.long]

ID = "5a" * 16
CAST_THREE = "Cast 3 ballots"


def test_a_holder_without_scripts_checks_in_and_votes_twice_by_reloading(council: Council) -> None:
    meeting, holder, away = Assembly(council), council.someone(), council.someone()
    card = meeting.give_proxy(away, holder)
    page = holder.follow(holder.log_in(), "Go to the meeting: General meeting")
    session = decode_session(decode_value(holder.cookies["quorate"]))
    assert session.ends.timestamp() > time.time() + 6 * 3600
    page = holder.press(page, "Check in")
    assert "You are checked in" in page.text
    assert f"You hold proxies for: {away.name}" in page.text
    assert "Present: 1 of 50. Represented by proxy: 1." in page.text

    vote = meeting.open()
    assert holder.get(f"/ballot?{urlencode({'name': vote})}").title == "General meeting"
    page = holder.follow(page, "Update this page")
    empty = holder.press(page, "Cast 2 ballots")
    assert (empty.status, council.cast(vote)) == (422, 0)
    assert empty.text.count("Choose your answer first.") == 2
    for _ in range(2):
        counted = holder.press(page, "Cast 2 ballots", {"c0-q0": "0", f"c{card}-q0": "0"})
        assert counted.text.count("The ballot is counted.") == 2
    changed = holder.press(page, "Cast 2 ballots", {"c0-q0": "1", f"c{card}-q0": "1"})
    assert changed.status == 409
    assert "A ballot was cast already" in changed.text

    arrived = away.press(meeting.enter(away), "Check in")
    assert "the holder of your proxy casts your ballot" in arrived.text
    council.close(vote)
    assert council.results(vote)[0].counts[:2] == (2, 0)
    eventually(lambda: "Adopted" in holder.get(meeting.page).text, "the outcome shows")


def test_a_holder_without_scripts_elects_the_same_candidate_for_all_but_one(
    council: Council,
) -> None:
    meeting, holder, members = holder_of_three(council)
    _, apart, _ = members
    vote = meeting.open(KINDS[1])
    page = meeting.enter(holder)
    for _ in range(2):
        done = holder.press(page, CAST_THREE, {"all-q0": "0", f"c{apart}-q0": "1"})
        assert (done.status, done.text.count("The ballot is counted.")) == (200, 3)
    assert KINDS[1].text in done.text.partition("Agenda")[0]
    council.close(vote)
    assert council.results(vote)[0].counts[:2] == (2, 1)


def test_a_card_says_which_ballots_are_done_and_can_be_sent_again(
    council: Council, monkeypatch: pytest.MonkeyPatch
) -> None:
    meeting, holder, members = holder_of_three(council)
    vote, cast_vote = meeting.open(), ClusterClient.cast_vote
    answers = {f"c{card}-q0": "1" for card in members}

    async def lose_cards(client, *args, card, **options):
        if card:
            raise Unknown("lost", b"")
        return await cast_vote(client, *args, card=card, **options)

    with web_app(Profile.load(council.cluster.folder)) as holder.site_url:
        with monkeypatch.context() as broken:
            broken.setattr(ClusterClient, "cast_vote", lose_cards)
            partly = holder.press(meeting.enter(holder), CAST_THREE, answers)
        assert (partly.status, partly.text.count("The ballot is counted.")) == (503, 1)
        assert "Not every ballot is confirmed" in partly.text
        assert holder.press(partly, "Cast 2 ballots").text.count("The ballot is counted.") == 3
    council.close(vote)
    assert council.results(vote)[0].counts[:2] == (0, 3)


def holder_of_three(council: Council):
    """Return a meeting, a holder, and the members by card. The holder's own card is 0."""
    meeting = Assembly(council)
    holder = council.someone()
    meeting.admit(holder)
    members = {0: holder}
    for _ in range(2):
        member = council.someone()
        members[meeting.give_proxy(member, holder)] = member
    return meeting, holder, members


def test_a_card_with_an_unanswered_row_casts_nothing_and_keeps_its_answers(
    council: Council,
) -> None:
    meeting, holder, members = holder_of_three(council)
    _, second, third = members
    vote = meeting.open()
    page = meeting.enter(holder)
    assert "The same answer for all" not in page.text
    refused = holder.press(page, CAST_THREE, {"c0-q0": "0", f"c{second}-q0": "1"})
    assert (refused.status, council.cast(vote)) == (422, 0)
    assert "No ballot was cast." in refused.text
    assert f"For {members[third].name} Choose your answer first." in refused.text

    done = holder.press(refused, CAST_THREE, {f"c{third}-q0": "2"})
    assert (done.status, done.text.count("The ballot is counted.")) == (200, 3)
    council.close(vote)
    assert council.results(vote)[0].counts == (1, 1, 1)


def test_a_holder_who_casts_only_the_answered_ballots_reads_what_became_of_each(
    council: Council,
) -> None:
    meeting, holder, members = holder_of_three(council)
    _, taken, skipped = members
    vote = meeting.open()
    page = meeting.enter(holder)
    with Stream(meeting, holder) as other_device:
        other_device.post("/meeting/cast", vote=vote, card=taken, id=ID, q0=0)
    page.form("/meeting/cast-each").fields["partly"] = ["yes"]  # the name of its second button
    answers = {"c0-q0": "1", f"c{taken}-q0": "1"}
    partly = holder.press(page, "Cast only the answered ballots", answers)
    assert partly.status == 409
    assert f"Counted: Your own ballot. Not counted: {members[taken].name}. A ballot" in partly.text
    assert f"Still to cast: {members[skipped].name}" in partly.text
    assert "Cast 1 ballot" in partly.form("/meeting/cast-each").buttons
    council.close(vote)
    assert council.results(vote)[0].counts == (1, 1, 0)


def test_a_card_keeps_the_proxies_of_the_votes_opening_and_names_a_later_one(
    council: Council,
) -> None:
    meeting, holder, members = holder_of_three(council)
    _, revoked, _ = members
    vote = meeting.open()
    number = meeting.number(members[revoked])
    assert council.office(lambda client: client.revoke_proxy(meeting.name, number))
    late = council.someone()
    meeting.give_proxy(late, holder)
    page = meeting.enter(holder)
    assert f"These proxies do not count in this vote: {late.name}" in page.text
    holder.press(page, CAST_THREE, {f"c{card}-q0": "0" for card in members})
    assert council.cast(vote) == 3


def test_a_program_casts_for_several_cards_and_gets_the_outcome_of_each(council: Council) -> None:
    meeting, holder, members = holder_of_three(council)
    own, second, third = members
    vote = meeting.open()
    meeting.enter(holder)
    with Stream(meeting, holder) as stream:
        form = {"vote": vote, "cards": list(members), "id": ID, "c0-q0": 0}
        invalid = stream.post("/meeting/cast-each", **form, **{f"c{second}-q0": 7})
        assert (list(invalid["ballots"]), council.cast(vote)) == ([str(second)], 0)
        some = stream.post("/meeting/cast-each", **form)
        assert (some["outcome"], council.cast(vote)) == ("INVALID_ANSWER", 1)
        assert some["ballots"][str(own)]["outcome"] == "COUNTED"
        rest = stream.post("/meeting/cast-all", vote=vote, card=[second, third], id=ID, q0=1)
        assert (rest["outcome"], council.cast(vote)) == ("COUNTED", 3)


def test_a_stream_sends_only_the_items_of_the_agenda_that_change(council: Council) -> None:
    meeting, member = Assembly(council), council.someone()
    meeting.admit(member)
    meeting.prepare(KINDS[1])
    vote = meeting.prepare()
    assert ROOF.text in meeting.enter(member).text
    with Stream(meeting, member) as stream:
        stream.next("agenda", items=2)
        assert council.office(lambda client: client.show_vote(meeting.name, vote))
        assert "Being debated" in stream.next("view", debated=vote, ballots=[])["html"]
        assert council.office(lambda client: client.open_vote(meeting.name, vote))
        stream.next("view", debated="", state="open")
        council.close(vote)
        item = stream.next("item")
        assert (item["at"], "Rejected" in item["html"]) == (1, True)


def test_an_old_tab_never_casts_for_the_next_user_of_the_browser(council: Council) -> None:
    meeting, first, second = Assembly(council), council.someone(), council.someone()
    meeting.admit(first, second)
    vote = meeting.open()
    old_tab = meeting.enter(first)
    second.cookies = first.cookies
    own = meeting.enter(second)
    assert second.press(old_tab, CAST, {"q0": "0"}).status == 409
    assert council.cast(vote) == 0
    assert "The ballot is counted." in second.press(own, CAST, {"q0": "0"}).text
    assert "Receipt of your last ballot" not in meeting.enter(first).text


def test_a_form_does_not_count_for_a_vote_that_was_reworded(
    council: Council, tmp_path: Path
) -> None:
    meeting, member = Assembly(council), council.someone()
    meeting.admit(member)
    vote = meeting.open()
    old_page = meeting.enter(member)
    new = draft_of(motion("Shall we sell the house?"))

    def reword(client: Client) -> None:
        annul_vote(client, tmp_path, vote, "a mistake")
        old = client.get_meeting(meeting.name).vote(vote).draft.digest
        assert client.put_vote(meeting.name, new, name=vote, replaces=old)
        assert client.open_vote(meeting.name, vote)

    council.office(reword)
    eventually(lambda: new.title in member.get(meeting.page).text, "the new words show")
    refused = member.press(old_page, CAST, {"q0": "0"})
    assert (refused.status, council.cast(vote)) == (409, 0)
    assert "q0" not in refused.form("/meeting/cast").fields
    assert "The ballot is counted." in member.press(refused, CAST, {"q0": "1"}).text


def test_a_stream_follows_the_door_the_proxies_and_the_vote(council: Council) -> None:
    meeting = Assembly(council, self_check_in=False)
    holder, away, excluded = (council.someone() for _ in range(3))
    assert "Check in and out at the door" in meeting.enter(holder).text
    with Stream(meeting, holder) as stream:
        assert f"door-code?number={meeting.number(holder)}" in stream.next("view")["html"]
        assert stream.post("/meeting/attendance", present=1)["outcome"] == "AT_DOOR_ONLY"
        meeting.admit(holder, excluded)
        stream.next("view", present=True)
        card = meeting.give_proxy(away, holder)
        assert away.name in stream.next("view")["html"]
        vote = meeting.open(excluded=(meeting.number(excluded),))
        ballots = [{"card": 0, "voted": False}, {"card": card, "voted": False}]
        assert ROOF.text in stream.next("view", vote=vote, ballots=ballots)["html"]
        assert "You are excluded from this vote." in meeting.enter(excluded).text

        cast = stream.post("/meeting/cast", vote=vote, card=card, id=ID, q0=1)
        with Stream(meeting, holder, at=1, session=stream.session) as elsewhere:
            ballots[1]["voted"] = True
            elsewhere.next("view", ballots=ballots)
            assert elsewhere.post("/meeting/cast", vote=vote, card=card, id=ID, q0=1) == cast
        receipt = {"voter": cast["voter"], "ballot_id": bytes.fromhex(cast["ballot"])}
        checked = council.office(lambda client: client.check_ballot(vote, **receipt))
        assert checked.outcome.name == "COUNTED"
        with Stream(meeting, excluded) as other:
            stolen = other.post("/meeting/cast", vote=vote, card=card, id="6b" * 16, q0=0)
            assert stolen["outcome"] == "NOT_ENTITLED"

        council.close(vote)
        assert "Rejected" in stream.next("view", state="result")["html"]
        late = stream.post("/meeting/cast", vote=vote, card=0, id=ID, q0=0)
        assert (late["outcome"], council.cast(vote)) == ("ELECTION_CLOSED", 1)
        assert council.office(lambda client: client.end_meeting(meeting.name))
        stream.next("view", state="ended")


def test_malformed_requests_to_the_meeting_page_are_refused(council: Council) -> None:
    meeting, member = Assembly(council), council.someone()
    meeting.admit(member)
    vote = meeting.open(KINDS[1])
    assert member.get(meeting.page).title == "Who are you?"
    with Stream(meeting, member, session="nonsense") as refused:
        assert refused.response.status == 403
    meeting.enter(member)
    assert "Who are you?" in member.get("/meeting?name=other").title  # as if for members only
    with Stream(meeting, member) as stream:
        good = {"vote": vote, "card": 0, "id": ID}
        for bad in ({"card": "-1"}, {"card": "9" * 30}, {"card": range(102)}, {"id": "xyz"}):
            assert stream.post("/meeting/cast", **good | bad)["status"] == 400
        assert stream.post("/meeting/attendance", present="maybe")["status"] == 400
        for answer in ({}, {"q0": 7}, {"q0": ["1", ""]}):
            assert stream.post("/meeting/cast", **good | answer)["outcome"] == "INVALID_ANSWER"
        assert council.cast(vote) == 0
        assert stream.post("/meeting/cast", **good, q0="")["outcome"] == "COUNTED"


def test_a_further_stream_of_one_member_ends_the_oldest(council: Council) -> None:
    meeting, member = Assembly(council), council.someone()
    meeting.enter(member)
    with ExitStack() as stack:
        oldest, *others = [
            stack.enter_context(Stream(meeting, member)) for _ in range(MAX_PHONES + 1)
        ]
        meeting.admit(member)
        with pytest.raises(EOFError):
            oldest.next("view", present=True)
        for stream in others:
            stream.next("view", present=True)


def test_phones_are_told_when_no_node_answers_and_when_the_server_stops(council: Council) -> None:
    meeting, member = Assembly(council), council.someone(at=2)
    meeting.enter(member)
    with Stream(meeting, member, at=2) as stream:
        stream.next("view")
        for name in council.cluster.names:
            council.cluster.signal(name, signal.SIGSTOP)
        try:
            stream.next("stale")
        finally:
            for name in council.cluster.names:
                council.cluster.signal(name, signal.SIGCONT)
        stream.next("view", state="waiting")
        council.signal(council.site_urls[2], signal.SIGTERM)
        with pytest.raises(EOFError):  # a stream that is cut off raises IncompleteRead
            stream.next("view", state="open")


def test_the_agenda_lists_an_item_without_a_vote(council: Council) -> None:
    meeting = Assembly(council)
    assert council.office(lambda client: client.put_vote(meeting.name, VoteDraft("Report", ())))
    meeting.prepare()
    assert f"Report Without a vote {ROOF.text}" in meeting.enter(council.someone()).text


@pytest.mark.extended
def test_beats_say_busy_while_the_server_answers_many_ballots(council: Council) -> None:
    meeting, member = Assembly(council), council.someone()
    meeting.admit(member)
    meeting.enter(member)
    vote = meeting.open()
    has_heard = Event()

    def repeat_ballot() -> None:
        while not has_heard.is_set():
            stream.post("/meeting/cast", vote=vote, card=0, id=ID, q0=0)

    with Stream(meeting, member) as stream, ThreadPoolExecutor() as pool:
        assert stream.next("beat") == {}
        for _ in range(8):
            pool.submit(repeat_ballot)
        try:
            assert stream.next("beat", busy=True) == {"busy": True}
        finally:
            has_heard.set()
