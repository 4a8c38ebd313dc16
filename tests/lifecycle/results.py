"""Reads a result in each of its forms, and compares it with the model's count."""

import csv
import html
import io
import json
import re
from collections import Counter, defaultdict
from difflib import ndiff
from operator import eq

from lifecycle.model import MOTION
from lifecycle.notation import as_weights
from support.services.mail_server import text_of

_OUTCOME = re.compile(
    r"(Adopted|Rejected|No decision)\b|([A-Z]\w+|nobody) is elected|[Cc]hosen: ([A-Z]\w+)"
)
_REMARK = re.compile(r"\((?:[^()]|\([^()]*\))*\)")
_PAPERS = re.compile(r"(\d+) ballots? (?:was|were) on paper|Papers entered: (\d+)")
_WORD = re.compile(r"\w+")
_HIDDEN = re.compile(r"<(head|style|script)\b.*?</\1>|<[^>]+>|[\u2068\u2069]", re.DOTALL)


def words_of(page):
    return " ".join(html.unescape(_HIDDEN.sub(" ", page)).split())


def check_text(election, text, form, *, has_votes=True):
    """Check the outcome that a text announces, and the number beside each choice."""
    text = as_weights(text, election.style)
    found = _OUTCOME.findall(re.sub("[Nn]o winner", "nobody is elected", text))
    said = {"".join(each).capitalize() for each in found}
    votes, _ = election.count()
    expected = election.announced.get("outcome") or election.outcomes()
    assert said in [{each} for each in expected], (
        f"{form} announces {said} for {election}, and not {expected}: {text}"
    )
    election.announced["outcome"] = said
    for yes, no in re.findall(r"(\d+) yes, (\d+) no", text):
        assert [int(yes), int(no)] == [*votes.values()][:2], (
            f"{form} counts {yes} to {no} in {election}, and not {votes}"
        )
    for choice in votes if has_votes else ():
        shown = re.findall(rf"\b{choice} (?:elected |chosen )?(\d+)\b", text)
        assert shown[:1] == [str(votes[choice])], (
            f"{form} counts {shown} for {choice} in {election}, and not {votes}: {text}"
        )


def _check_json(election, text, form):
    document = json.loads(text)
    votes, [question] = election.count()[0], document["result"]["questions"]
    counts = {each["choice"]: each["count"] for each in document["counts"]}
    assert counts == votes, f"{form} counts {counts} in {election}, and not {votes}"
    assert question["counts"] == [*votes.values()], f"{form} has another signed count"
    assert bool(document.get("undecided")) == ("No decision" in election.outcomes()), (
        f"{form} has `undecided` wrong"
    )
    for each in document.get("outcomes", ()):  # the simplest elections have none
        check_text(election, each["sentence"], form, has_votes=False)
    assert document["voted"] == election.voted, f"{form} has {document['voted']} ballots"
    found = document["result"].get("paper"), question.get("void", 0)
    void = election.void + election.count()[1] * (election.choices == MOTION)
    due = election.paper if election.paper_days else None, void
    assert found == due, f"{form} has the papers and void votes {found} in {election}, not {due}"
    if election.has_electorate and not election.meeting:
        check_corrections(election, document.get("corrections", {}), form)


def check_corrections(election, stated, form):
    """After a kill, the officer may have replaced a code twice."""
    notices = [each["text"] for each in stated.get("notices", ())]
    found = stated.get("added", 0), stated.get("disputed", 0), notices
    due = election.added, len(election.disputed), election.notices
    assert found == due, f"{form} states the corrections {found} for {election}, and not {due}"
    assert stated.get("rekeyed", 0) >= election.rekeyed, f"{form} lacks a replaced code"


def _check_csv(election, text, form):
    rows = csv.DictReader(io.StringIO(text))
    check_text(
        election, " ".join(f"{it['what']} {it['choice']} {it['amount']}" for it in rows), form
    )


def _check_way(election, text, form):
    """Check what a text says of paper ballots and of a show of hands."""
    papers = {int("".join(each)) for each in _PAPERS.findall(text)}
    due = {election.paper["ballots"]}
    assert papers == due if election.marks else papers <= due, f"{form} has {papers} papers: {text}"
    assert not election.is_by_hands or "show of hands" in text.lower(), f"{form} hides the hands"


def _check_page(election, page, form):
    check_text(election, text := words_of(page), form)
    _check_way(election, text, form)
    for voted in re.findall(r"(\d+) of \d+ voters voted", text):
        assert int(voted) == len(election.ballots), f"{form} has {voted} ballots in {election}"


def check_every_form(world, election):
    here = world.installation
    name = election.name
    readers = {"json": _check_json, "csv": _check_csv, "html": _check_page}
    for form, check in (readers | {"table": _check_page}).items():
        check(
            election,
            here.run("election", "result", name, f"--format={form}"),
            f"the command's {form}",
        )
    _check_page(election, here.run("election", "certificate", name), "the command's certificate")
    for form, check in readers.items():
        served = world.read_site(f"/result.{form}?name={name}", election)
        check(election, served.decode(), f"the site's {form}")
    for path in ("/result", "/certificate"):
        served = world.read_site(f"{path}?name={name}", election)
        _check_page(election, served.decode(), f"the site's {path}")
        _check_page(election, here.browser.get(f"{path}?name={name}").text, f"the desk's {path}")
    if (
        election.meeting
        and election is [it for it in world.club.elections if it.meeting][-1]
        and election.meeting is world.club.meeting
    ):
        page = here.browser.get(f"/meeting/projector?name={election.meeting.name}").text
        _check_page(election, page, "the projector")


def check_mail(world, election, delivered):
    for mail in (mail for person, mail in delivered if not person.language):  # read in English
        for kind in ("plain", "html"):
            check_text(
                election, words_of(text_of(mail, kind)), "the result's mail", has_votes=False
            )
    due = {
        it
        for it in world.club.members
        if it in election.ballots and it.group in election.groups and world.post.reaches(it)
    }
    missed = due - {person for person, _ in delivered}
    assert not missed, f"{missed} get no mail with the result of {election}"


def _minutes(world, meeting):
    here = world.installation
    return {
        "the command's minutes": here.run("meeting", "minutes", meeting.name),
        "the desk's minutes": here.browser.get(f"/meeting/minutes?name={meeting.name}").text,
    }


def read_minutes(world, meeting):
    return {form: words_of(page) for form, page in _minutes(world, meeting).items()}


def check_same_minutes(first, now, erased, form):
    """Check that no word has changed, but for the details of people who were erased since."""
    if not erased:
        changes = (it for it in ndiff(first.split(), now.split()) if it[0] in "+-")
        assert now == first, f"{form} have changed: {' '.join(changes)}"
    details = " ".join(" ".join((it.name, it.number, *it.former_details)) for it in erased)
    lost = Counter(_WORD.findall(first)) - Counter(_WORD.findall(now))
    lost = lost.keys() - _WORD.findall(details)
    assert not lost, f"{form} have lost {lost} with the erasure of {erased}"


def check_minutes(world, meeting, votes):
    world.installation.run("meeting", "audit", meeting.name)
    for page in _minutes(world, meeting).values():
        text = words_of(page)
        for vote in votes:
            check_text(vote, own := words_of(_part_on(vote, page)), "the minutes")
            _check_way(vote, own, "the minutes")
            is_copy = vote.name.endswith("-hands")
            assert ("Annulled" in own) == is_copy, f"the minutes say of {vote}: {own}"
        for each in [
            *filter(meeting.rights, {*meeting.present, *meeting.proxies}),
            *meeting.guests,
        ]:
            assert each.name in text, f"the minutes lack {each}"
    check_roll_calls(world, meeting, votes, has_names=True)


def _part_on(vote, minutes):
    body = minutes.partition('<section class="auditors"')[0]
    parts = re.split(r'(?=<li><bdi>|<h3 id="vote-)', body)
    return "".join(each for each in parts if f"<bdi>{vote.id}</bdi>" in each)


def check_roll_calls(world, meeting, votes, *, has_names):
    """Check that exactly the roll calls that are kept list everybody under their answer.

    Names are compared as the meeting ends. Afterwards `check_same_minutes` guards them.
    """
    for page in _minutes(world, meeting).values() if votes and world.club.has_offline_votes else ():
        for vote in votes:
            lines = re.findall(r'<p class="answers">(.*?)</p>', _part_on(vote, page))
            pairs = (_REMARK.sub("", words_of(it)).partition(":") for it in lines)
            listed = {
                answer.strip(): [each.strip() for each in names.split(",")]
                for answer, _, names in pairs
            }
            due = defaultdict(list)
            for of in vote.fixed if vote.is_roll_call and not vote.is_deleted else ():
                due[vote.ballots.get(of, ["Did not vote"])[0] or "Spoilt"].append(of)
            sizes = ({key: len(it) for key, it in each.items()} for each in (listed, due))
            assert eq(*sizes), f"the minutes of {vote} list {listed}, and not {dict(due)}"
            for answer, people in due.items() if has_names else ():
                lacking = {it.name for it in people if it.code} - set(listed[answer])
                assert not lacking, f"the minutes of {vote} lack {lacking} under {answer}: {listed}"
