"""Reads a result in each of its forms, and compares it with the model's count.

A *form* is one place that shows a result, such as "the site's csv". Violations name it.
"""

import csv
import html
import io
import json
import re
from collections import Counter, defaultdict
from copy import deepcopy
from dataclasses import replace
from difflib import ndiff

from lifecycle.bylaws import MEANINGS
from lifecycle.model import CANDIDATES, MOTION, NEW_NAMES
from lifecycle.notation import as_weights
from quorate_office.results.desk_facts import read_desk_facts
from quorate_office.votes.lookup import look_up
from support.services.mail_server import text_of

_NAMES = *CANDIDATES, *NEW_NAMES
_SECOND = rf"(?:(?:,| and)? (?:{'|'.join(_NAMES)})\b)"
_OUTCOME = re.compile(
    r"(Adopted|Rejected|No decision)\b|([A-Z]\w+|nobody) is elected"
    rf"|([A-Z]\w+{_SECOND}) are elected"
    rf"|(?:[Cc]hosen:|Chosen|Elected:?) ([A-Z]\w+{_SECOND}?)"
)
"""A sentence or headline that announces an outcome. Exactly one group matches."""
_REMARK = re.compile(r"\((?:[^()]|\([^()]*\))*\)")
"""A remark in parentheses, which may have another inside."""
_MOVED = re.compile(r"(?:counted after the review|what the voters wrote): [^.]*\.")
"""The sentences with the write-in votes that each name has got, which are not their totals."""
_REVIEW_DETAILS = re.compile(
    r" (?:The review counted|They were declared|Declared|Above the limit|Duplicates)[^.]*\."
)
"""The sentences about a review whose figures come from the ballots."""
_PAPERS = re.compile(r"(\d+) ballots? (?:was|were) on paper|Papers entered: (\d+)")
_WORD = re.compile(r"\w+")
_HIDDEN = re.compile(r"<(head|style|script)\b.*?</\1>|<[^>]+>|[\u2068\u2069]", re.DOTALL)
"""The parts of a page that a reader does not see: head, scripts, tags and direction marks."""


def words_of(page):
    """Return the visible words of a page, with one space between them."""
    return " ".join(html.unescape(_HIDDEN.sub(" ", page)).split())


def _outcome_of(words):
    """Return an outcome as the model writes it, with two winners in alphabetical order."""
    winners = sorted(name for name in _NAMES if name in words)
    return " and ".join(winners) or words.capitalize()


def check_text(election, text, form, *, has_votes=True):
    """Check the outcome that a text announces, and the number beside each choice."""
    assert not any(spelling in text for spelling in MEANINGS), f"{form} shows a spelling: {text}"
    text = _MOVED.sub("", as_weights(text, election.style))
    matches = _OUTCOME.findall(re.sub("[Nn]o winner", "nobody is elected", text))
    announced = {_outcome_of("".join(groups)) for groups in matches}
    votes, _ = election.count()
    # Once a text has announced the winner of a lot, all others must announce the same.
    expected = election.announced.get("outcome") or election.outcomes()
    assert announced in [{outcome} for outcome in expected], (
        f"{form} announces {announced} for {election}, and not {expected}: {text}"
    )
    election.announced["outcome"] = announced
    for yes, no in re.findall(r"(\d+) yes, (\d+) no", text):
        assert (int(yes), int(no)) in election.yes_and_no, (
            f"{form} counts {yes} to {no} in {election}, and not {votes}"
        )
    if not has_votes:
        return
    for choice in votes:
        numbers = re.findall(rf"\b{choice} (?:elected |chosen )?(\d+)\b(?! of \d seats)", text)
        assert numbers[:1] == [str(votes[choice])], (
            f"{form} counts {numbers} for {choice} in {election}, and not {votes}: {text}"
        )


def _check_json(election, text, form):
    document = json.loads(text)
    votes, withheld = election.count()
    [question] = document["result"]["questions"]
    # Only a question where voters choose has this summary.
    if not election.rule or election.rule.method == "plurality":
        counts = {row["choice"]: row["count"] for row in document["counts"]}
        assert counts == votes, f"{form} counts {counts} in {election}, and not {votes}"
    signed = replace(election, is_reviewed=False)
    signed_votes, _ = signed.count()
    assert question["counts"] == list(signed_votes.values()), f"{form} has another signed count"
    _check_write_ins(election, document.get("write_ins", {}), form)
    assert bool(document.get("undecided")) == ("No decision" in election.outcomes()), (
        f"{form} has `undecided` wrong"
    )
    for outcome in document.get("outcomes", ()):  # the simplest elections have none
        check_text(election, outcome["sentence"], form, has_votes=False)
    assert document["voted"] == election.voted, f"{form} has {document['voted']} ballots"

    void = signed.void
    if election.choices == MOTION or (election.rule and election.rule.has_decision):
        void += withheld
    paper = election.paper if election.paper_days else None
    expected = paper, void
    stated = document["result"].get("paper"), question.get("void", 0)
    assert stated == expected, (
        f"{form} has the papers and void votes {stated} in {election}, not {expected}"
    )
    remarks = [remark["text"] for remark in document.get("corrections", {}).get("remarks", ())]
    assert remarks == election.remarks, f"{form} has the remarks {remarks} on {election}"
    if election.has_electorate and not election.meeting:
        check_corrections(election, document.get("corrections", {}), form)


def _check_write_ins(election, by_question, form):
    """Check the write-in votes that a result states, and how many of them a review has voided."""
    written = election.spellings.total()
    voided = None
    if election.is_reviewed:
        before, _ = replace(election, is_reviewed=False).count()
        after, _ = election.count()
        voided = written - sum(after.values()) + sum(before.values())
    stated = [(question["votes"], question.get("void")) for question in by_question.values()]
    expected = [(written, voided)] if written else []
    assert stated == expected, f"{form} has the write-ins {stated} in {election}, not {expected}"


def check_corrections(election, corrections, form):
    """Check the latecomers, disputes, notices and replaced codes that a result states."""
    notices = [notice["text"] for notice in corrections.get("notices", ())]
    stated = corrections.get("added", 0), corrections.get("disputed", 0), notices
    expected = election.added, len(election.disputed), election.notices
    assert stated == expected, (
        f"{form} states the corrections {stated} for {election}, and not {expected}"
    )
    # After a kill, the officer may have replaced a code twice.
    assert corrections.get("rekeyed", 0) >= election.rekeyed, f"{form} lacks a replaced code"


def _check_csv(election, text, form):
    rows = csv.DictReader(io.StringIO(text))
    words = " ".join(f"{row['what']} {row['choice']} {row['amount']}" for row in rows)
    check_text(election, words, form)


def _check_papers_and_hands(election, text, form):
    """Check what a text says of paper ballots and of a show of hands."""
    papers = {int("".join(groups)) for groups in _PAPERS.findall(text)}
    expected = {election.paper["ballots"]}
    is_right = papers == expected if election.marks else papers <= expected
    assert is_right, f"{form} has {papers} papers: {text}"
    if election.is_by_hands:
        assert "show of hands" in text.lower(), f"{form} hides the hands"


def _check_page(election, page, form):
    text = words_of(page)
    check_text(election, text, form)
    _check_papers_and_hands(election, text, form)
    if form != "the projector":
        for remark in election.remarks:
            assert remark in html.unescape(page), f"{form} lacks a remark: {text}"
    for voted in re.findall(r"(\d+) of \d+ voters voted", text):
        assert int(voted) == len(election.ballots), f"{form} has {voted} ballots in {election}"


def _check_code_count(world, election, certificate):
    """Check that a certificate has the number of codes that were taken, or says why it has none."""
    counts = re.findall(r"showed or redirected (\d+) code", certificate)
    taken = world.taken_codes.get(election.id)
    if taken is None:
        assert counts in ([], ["0"]), f"nobody took a code of {election}, and not {counts}"
    elif "a restore from a backup may have cut" in certificate:
        assert not counts, f"the certificate of {election} has a number that it doubts"
        world.log(f"the certificate has no count in {election}")
    else:
        assert counts == [str(len(taken))], f"{taken} were taken in {election}, and not {counts}"
        world.log(f"the certificate counts {len(taken)} in {election}")


def _check_invitations(world, election):
    """Check that the desk's figures, if it has any, cover each entitled member once."""
    installation = world.installation
    vote = look_up(installation.client, election.name, as_officer=True)
    invitations = read_desk_facts(installation.client, installation.folder, vote).invitations
    if invitations is not None and not vote.meeting:
        assert invitations.members == vote.turnout.eligible, f"{invitations} in {election}"


def check_every_form(world, election):
    """Check a result at the command line, at the voting site and at the desk."""
    installation = world.installation
    name = election.name
    site_checks = {"json": _check_json, "csv": _check_csv, "html": _check_page}
    command_checks = site_checks | {"table": _check_page}
    for form, check in command_checks.items():
        printed = installation.run("election", "result", name, f"--format={form}")
        check(election, printed, f"the command's {form}")
    certificate = installation.run("election", "certificate", name)
    _check_page(election, certificate, "the command's certificate")
    _check_code_count(world, election, words_of(certificate))
    _check_invitations(world, election)
    for form, check in site_checks.items():
        served = world.read_site(f"/result.{form}?name={name}", election)
        check(election, served.decode(), f"the site's {form}")
    for path in ("/result", "/certificate"):
        served = world.read_site(f"{path}?name={name}", election)
        _check_page(election, served.decode(), f"the site's {path}")
        _check_page(
            election, installation.browser.get(f"{path}?name={name}").text, f"the desk's {path}"
        )
    if _is_on_projector(world.club, election):
        page = installation.browser.get(f"/meeting/projector?name={election.meeting.name}").text
        _check_page(election, page, "the projector")


def check_first_round(world, election):
    """Check that a tied round names its run-off's winner, in the word that the officer chose."""
    installation = world.installation
    name = election.name
    pages = {
        "the command's table": installation.run("election", "result", name, "--format=table"),
        "the command's certificate": installation.run("election", "certificate", name),
    }
    for path in (f"/result?name={name}", f"/certificate?name={name}"):
        pages[f"the site's {path}"] = world.read_site(path, election).decode()
        pages[f"the desk's {path}"] = installation.browser.get(path).text
    runoff = election.runoff
    [winner] = runoff.outcomes()
    outcome = f"{winner} is elected" if election.elects_people else f"Chosen: {winner}"
    sentence = f"Result of the run-off “{runoff.name}”: {outcome}".replace(" ", "")
    for form, page in pages.items():
        text = words_of(page)
        # Names are isolated by tags or marks, which `words_of` turns into spaces.
        assert sentence in text.replace(" ", ""), f"{form} lacks {outcome!r} in {runoff}: {text}"


def _is_on_projector(club, election):
    """The projector shows the latest vote of the meeting in progress."""
    if not election.meeting or election.meeting is not club.meeting:
        return False
    votes = [vote for vote in club.elections if vote.meeting]
    return election is votes[-1]


def check_mail(world, election, delivered):
    """Check the outcome in the result's English mails, and that every voter gets a mail."""
    for person, mail in delivered:
        if person.language:
            continue
        for kind in ("plain", "html"):
            text = words_of(text_of(mail, kind))
            check_text(election, text, "the result's mail", has_votes=False)
    voters = [member for member in world.club.members if member in election.ballots]
    expected = {
        voter
        for voter in voters
        if (election.is_named or voter.group in election.groups) and world.post.reaches(voter)
    }
    missed = expected - {person for person, _ in delivered}
    assert not missed, f"{missed} get no mail with the result of {election}"


def _fetch_minutes(world, meeting):
    installation = world.installation
    return {
        "the command's minutes": installation.run("meeting", "minutes", meeting.name),
        "the desk's minutes": installation.browser.get(
            f"/meeting/minutes?name={meeting.name}"
        ).text,
    }


def read_minutes(world, meeting):
    """Return the words of a meeting's minutes, by form."""
    return {form: words_of(page) for form, page in _fetch_minutes(world, meeting).items()}


def check_same_minutes(earlier, current, erased, form):
    """Check that no word has changed, but for the details of people who were erased since."""
    if not erased:
        assert current == earlier, f"{form} have changed: {_changed_words(earlier, current)}"
    erased_words = set()
    for person in erased:
        details = " ".join((person.name, person.number, *person.former_details))
        erased_words.update(_WORD.findall(details))
    missing = Counter(_WORD.findall(earlier)) - Counter(_WORD.findall(current))
    lost = missing.keys() - erased_words
    assert not lost, f"{form} have lost {lost} with the erasure of {erased}"


def _changed_words(earlier, current):
    differences = ndiff(earlier.split(), current.split())
    return " ".join(word for word in differences if word.startswith(("+", "-")))


def check_minutes(world, meeting, votes):
    """Check the results and the attendance in the minutes of a meeting that has just ended."""
    world.installation.run("meeting", "audit", meeting.name)
    attending = {*meeting.present, *meeting.proxies}
    members = [person for person in attending if meeting.rights(person)]
    for page in _fetch_minutes(world, meeting).values():
        for vote in votes:
            section = words_of(_section_on(vote, page))
            check_text(vote, section, "the minutes")
            _check_papers_and_hands(vote, f"{section} {_conduct_of(section, page)}", "the minutes")
            if vote.amendment:
                _check_amended(vote, section)
            replaces_annulled_vote = vote.name.endswith("-hands")
            assert ("Annulled" in section) == replaces_annulled_vote, (
                f"the minutes say of {vote}: {section}"
            )
        text = words_of(page)
        for person in members + meeting.guests:
            assert person.name in text, f"the minutes lack {person}"
    check_roll_calls(world, meeting, votes, has_names=True)


def _check_amended(motion, section):
    """Check that the minutes have a motion as moved, its amendment, and the wording as put."""
    history = (
        f"Moved as: {re.escape(motion.moved_as)} "
        rf"Amendment \w+ was adopted: {re.escape(motion.amendment.id)} "
        f"Put to the vote as amended: {re.escape(motion.id)}"
    )
    assert re.search(history, section), f"the minutes hide how {motion} was amended: {section}"


def _conduct_of(section, minutes):
    """Return the lines of "How the vote was run" that hold for the item of this section."""
    number = section.partition(". ")[0].split()[-1]
    [conduct] = re.findall(r'<ul class="conduct">(.*?)</ul>', minutes, re.DOTALL)
    lines = [words_of(line) for line in conduct.split("</li>")]
    is_own = re.compile(rf"(Item \w+; )*Item {number}[;:]|(?!Item )").match
    return " ".join(filter(is_own, lines))


def _section_on(vote, minutes):
    """Return the HTML that the minutes have about one vote."""
    parts = re.split(r'(?=<li><bdi>|<h3 id="vote-|<h2 )', minutes)
    title = f"<bdi>{vote.id}</bdi>"
    # Below its heading, a motion also quotes its amendments.
    return "".join(part for part in parts if title in part.partition("</h3>")[0])


def check_roll_calls(world, meeting, votes, *, has_names):
    """Check that exactly the roll calls that are not deleted list everybody under their answer.

    Names are compared as the meeting ends. Afterwards `check_same_minutes` guards them.
    """
    if not votes or not world.club.has_offline_votes:
        return
    for page in _fetch_minutes(world, meeting).values():
        for vote in votes:
            _check_roll_call(vote, page, has_names=has_names)


def _check_roll_call(vote, minutes, *, has_names):
    listed = _names_by_answer(_section_on(vote, minutes))
    if vote.rule and vote.rule.has_write_ins:
        listed = _by_candidates(listed)
    expected = _members_by_answer(vote)
    listed_sizes = {answer: len(names) for answer, names in listed.items()}
    expected_sizes = {answer: len(members) for answer, members in expected.items()}
    assert listed_sizes == expected_sizes, (
        f"the minutes of {vote} list {listed}, and not {expected}"
    )
    if not has_names:
        return
    for answer, members in expected.items():
        lacking = {member.name for member in members if member.code} - set(listed[answer])
        assert not lacking, f"the minutes of {vote} lack {lacking} under {answer}: {listed}"


def _names_by_answer(section):
    """Read the lines of a roll call, such as "Yes: Ada Aalto, Bert Brook"."""
    listed = {}
    for line in re.findall(r'<p class="answers">(.*?)</p>', section):
        answer, _, names = words_of(line).partition(":")
        listed[answer.strip()] = [name.strip() for name in _REMARK.sub("", names).split(",")]
    return listed


def _by_candidates(listed):
    """Join the lines of a roll call that count for the same candidates."""
    joined = defaultdict(list)
    for answer, names in listed.items():
        candidates = " and ".join(sorted(name for name in _NAMES if name in answer))
        joined[candidates or ("Write-in" if "Write-in" in answer else answer)] += names
    return joined


def _listed_as(vote, choice):
    """Return an answer as a roll call's line has it."""
    if not choice or not vote.rule:
        return choice or "Spoilt"
    votes, _ = vote.count()
    return vote.counting_rule.in_words(list(votes), choice)


def _members_by_answer(vote):
    """Return whom the minutes must list under each answer of a vote."""
    if not vote.is_roll_call or vote.is_deleted:
        return {}
    members = defaultdict(list)
    for member in vote.fixed:
        if member in vote.ballots:
            choice, _ = vote.ballots[member]
            members[_listed_as(vote, choice)].append(member)
        else:
            members["Did not vote"].append(member)
    return dict(members)


def check_unlike_bounds(published, current):
    """Check that the warning about unlike spellings outlives the ballots, as upper bounds."""
    for question, write_ins in current["write_ins"].items():
        exact, bounds = (
            {row["choice"]: row["count"] for row in each.get("unlike", ())}
            for each in (published["write_ins"][question], write_ins)
        )
        if write_ins.get("unlike_at_most"):
            assert all(bounds.get(name, 0) >= votes for name, votes in exact.items()), bounds
        else:
            assert bounds == exact, f"the unlike votes have changed from {exact} to {bounds}"


def without_review_details(result):
    """Return a result's JSON without the figures about a review that only the ballots give."""
    result = deepcopy(result)
    for write_ins in result["write_ins"].values():
        write_ins.pop("unlike", None)
        write_ins.pop("unlike_at_most", None)
    for outcome in result["outcomes"]:
        outcome["sentence"] = _REVIEW_DETAILS.sub("", outcome["sentence"])
    return result
