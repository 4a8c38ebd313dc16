"""The things that people do with a vote, in the order in which one vote goes through them.

Each verb lets the officer act, and checks what the officer and the members then get.
"""

import csv
import io
import re
from datetime import timedelta
from functools import partial
from hashlib import sha256

from lifecycle.crossing import figures
from lifecycle.crossing.pages import site_client
from lifecycle.crossing.votes import (
    EARLY_VOTERS,
    LATECOMER,
    MISDIRECTED,
    ON_PAPER,
    READER,
    in_meeting,
)
from lifecycle.installation import quorate
from lifecycle.model import ANNULMENT_REASON, MOTION
from lifecycle.post import parameters_of
from lifecycle.results import words_of
from support.samples.documents import pdf

DOCUMENT = "Comptes & budget.pdf"
REMARK = "The count was read out in the boathouse."


def _check_ballot(text, parts, source):
    for part in parts:
        candidates = () if part.choices == MOTION else part.choices
        for words in (part.question, *candidates):
            assert words in text, f"{source} lacks {words!r}: {text}"


def preview(year, vote):
    _check_ballot(year.officer.preview(vote), vote.parts, "the preview")


def invite(year, vote):
    year.open_and_invite(vote)
    codes = {voter.code for voter in vote.voters.values()}
    assert len(codes) == len(vote.fixed), "two members have the same code"


def attach_document(year, vote):
    """A member gets the document that replaces a withdrawn one, and a stranger gets neither."""
    file = year.world.scratch / DOCUMENT
    file.write_bytes(pdf("wrong"))
    year.officer.attach_document(vote.name, file)
    year.officer.withdraw_document(vote.name, DOCUMENT, sha256(pdf("wrong")).hexdigest())
    file.write_bytes(pdf(DOCUMENT))
    year.officer.attach_document(vote.name, file)

    page = year.reader.open(vote, "/documents")
    assert page.text.count(DOCUMENT) >= 2, f"the withdrawn document is not listed: {page.text}"
    [link] = page.links_to("/documents/file")
    assert page.browser.follow(link.address).content == pdf(DOCUMENT)
    with site_client(year.world, READER) as stranger:
        assert stranger.get(link.address).status_code == 404, "a stranger gets the document"


def admit(year, vote):
    year.officer.add(LATECOMER, is_namesake=False)
    year.members.append(LATECOMER)
    year.look_up_members()
    year.officer.admit(vote, LATECOMER)
    year.read_invitations(vote, [LATECOMER])
    vote.entitle(LATECOMER)
    assert vote.voters[LATECOMER].offered() is not None, "the latecomer's code does not log in"


def replace_code(year, vote):
    stranger = vote.voters[MISDIRECTED]
    year.officer.replace_code(vote, MISDIRECTED)
    year.read_invitations(vote, [MISDIRECTED])
    assert stranger.offered() is None, "the old code still logs in"
    assert vote.voters[MISDIRECTED].offered() is not None, "the new code does not log in"


def letter(year, vote):
    """A letter has the same link as the last invitation, here with a replaced code."""
    table, pages = year.officer.print_letter(vote, MISDIRECTED)
    [row] = csv.DictReader(io.StringIO(table.removeprefix("\ufeff")))
    voter = vote.voters[MISDIRECTED]
    assert parameters_of(row["link"]) == voter.link, "the letter has another link than the mail"
    assert voter.code in re.sub(r"[-\s]", "", words_of(pages)), "the letter lacks the code"


def remind(year, vote):
    year.let_vote(vote, EARLY_VOTERS)
    year.officer.mail(vote.occasion, "reminder")
    due = list(vote.fixed)
    if vote.officers_see_voters and not vote.meeting:
        due = [member for member in due if member not in EARLY_VOTERS]
    for member, mail in year.mailbox.read("reminder", due).items():
        code = vote.voters[member].code
        assert code in mail.link_with("code"), f"{member} is reminded of another code"


def extend(year, vote):
    ends = vote.ends + timedelta(days=2)
    year.officer.extend(vote, ends)
    if not vote.meeting:  # its members are in the hall
        year.mailbox.read("extension", vote.fixed)
    for part in vote.parts:
        election = year.world.installation.client.get_election(part.name)
        assert election.end_time.seconds == ends.timestamp(), f"{part} has another end"


def paper(year, vote):
    year.officer.mark(vote, ON_PAPER)
    for part in vote.parts_of(ON_PAPER):
        part.marks[ON_PAPER] = ON_PAPER.weight
        is_counted = vote.voters[ON_PAPER].can_cast(part, part.choice_of(ON_PAPER))
        assert not is_counted, f"a member who is marked for paper votes online in {part}"
    _check_ballot(year.officer.print_papers(vote), vote.parts, "the ballot paper")


def close(year, vote):
    year.close(vote)
    for member, voter in vote.voters.items():
        for part in vote.parts_of(member):
            if member not in part.intentions:
                assert not voter.can_cast(part, part.choices[0]), f"{part} still takes ballots"


def count(year, vote):
    year.count(vote)
    _check_result(year, vote)


def _check_result(year, vote):
    """Check the figures that the officer and a member read, and return both texts."""
    for_officer = year.officer.read_result(vote)
    figures.check_text(for_officer, vote.parts, "the officer's result")
    for_member = year.reader.open(vote, "/result").text
    figures.check_text(for_member, vote.parts, "the site's result")
    return for_officer, for_member


def read_result(year, vote):
    """Members follow the link in the result's mail. A meeting's members have its page."""
    if vote.meeting:
        page = year.reader.open(vote, "/result")
    else:
        mails = year.tell_result(vote)
        page = year.reader.follow_mail(vote, mails[READER])
    figures.check_text(page.text, vote.parts, "the page that the member is led to")
    assert '<html lang="de"' in page.html, "the member cannot read the page"


def export(suffix, year, vote):
    """The files of one source may be one for a whole set, or one for each part."""
    from_site = {}
    for page in year.reader.result_pages(vote):
        for link in page.links_to(f"/result.{suffix}"):
            from_site[link.query["name"]] = page.browser.follow(link.address).content
    sources = {"the site's": from_site, "the officer's": year.officer.export(vote, suffix)}
    for source, files in sources.items():
        covered = []
        for name, content in files.items():
            parts = year.find(name).parts
            figures.CHECKS[suffix](content, parts, f"{source} {suffix} of {name}")
            covered += parts
        assert set(covered) == set(vote.parts), f"{source} {suffix} has only {covered}"


def list_voters(year, vote):
    for text in year.officer.list_voters(vote):
        listed = {member for member in year.members if member.name in text}
        assert listed == vote.fixed.keys(), f"the voters are {listed}: {text}"


def export_record(year, vote):
    """The officer and a member each save the records. `LinkChecker` recounts every download."""
    year.officer.save_records(vote, _folder(year, "officer"))
    for page in year.reader.result_pages(vote):
        page.save_records(_folder(year, "member"))
    for owner in ("officer", "member"):
        records = list(_folder(year, owner).glob("*.qrecord"))
        assert len(records) == len(vote.parts), f"the {owner} saves {records}"


def _folder(year, owner):
    folder = year.world.scratch / f"records of the {owner}"
    folder.mkdir(exist_ok=True)
    return folder


def certificate(year, vote):
    text, on_site = _certificates(year, vote)
    figures.check_text(text, vote.parts, "the officer's certificate")
    figures.check_text(on_site, vote.parts, "the site's certificate")
    if not vote.meeting:  # its corrections were made before the vote opened
        for correction in ("members? (?:was|were) added", "codes? (?:was|were) replaced"):
            numbers = re.findall(rf"(\d+) {correction}", text)
            expected = set() if vote.left_out and "added" in correction else {"1"}
            assert set(numbers) == expected, f"the certificate has {numbers} {correction}: {text}"
    assert (f"Elected unopposed {vote.unopposed}" in text) == bool(vote.unopposed), text
    if vote.is_roll_call:
        for member in {*vote.ballots, *vote.left_out} - set(year.erased):
            assert (member.name in text) != vote.is_deleted, f"{member} in the roll call: {text}"


def _certificates(year, vote):
    """Return the words of the officer's certificate, and those of the site's."""
    return year.officer.certificate(vote), year.reader.open(vote, "/certificate").text


def audit(year, vote):
    """An auditor has the fingerprint from an invitation, and the records from each source."""
    cluster = f"--cluster={year.world.installation.cluster}"
    options = [f"--fingerprint={vote.fingerprint}"] if vote.fingerprint else []
    quorate(_folder(year, "auditor"), cluster, "record", "fetch", vote.name, *options)
    for owner in ("auditor", "officer", "member"):
        results = []
        for record in _folder(year, owner).glob("*.qrecord"):
            report = year.audit(record, vote.fingerprint)
            assert report["good"], report["findings"]
            results += report["results"]
        figures.check_text(" ".join(results), vote.parts, f"the audit of the {owner}'s records")


def run_off(year, vote):
    # A second run-off has the ballot of the first, so only its name links the two.
    is_runoff = vote is not year.votes[0]
    runoff = year.prepare_runoff(vote, f"{vote.name} run-off" if is_runoff else "Deuxième tour")
    year.hold(runoff)
    _check_result(year, runoff)
    if not runoff.meeting:
        year.make_final(runoff)


def fill_seat(year, vote):
    """The run-off's winner declines. Its result names the new vote, and keeps its figures."""
    won = year.votes[-1]
    if not vote.meeting:
        year.make_final(vote)
    new_vote = year.prepare_new_vote(won)
    year.hold(new_vote)
    for text in _check_result(year, won):
        assert "new vote on seat 1" in text, f"the remark is missing: {text}"
    if not vote.meeting:
        year.make_final(new_vote)


def remark(year, vote):
    year.make_final(vote)
    year.officer.add_remark(vote, REMARK)
    texts = [*_check_result(year, vote), *_certificates(year, vote)]
    mail = year.tell_result(vote)[READER]
    texts.append(mail.text)
    if not vote.meeting:  # its mail has no link
        texts.append(year.reader.follow_mail(vote, mail).text)
    for text in texts:
        assert REMARK in " ".join(text.split()), f"the remark is missing: {text}"


def copy(year, vote):
    """The copy opens with the same ballots, for those who are members by then."""
    copied = vote.copy("Année suivante", year.in_days(7), year.members)
    if vote.meeting:
        in_meeting(copied, "next-assembly")
    year.officer.copy(vote, copied)
    year.votes.append(copied)
    vote.copied = copied
    preview(year, copied)
    year.open_and_invite(copied)
    year.let_vote(copied, EARLY_VOTERS)


def annul(year, vote):
    """The copy is annulled, since the vote itself is needed for the verbs that follow."""
    copied = vote.copied
    year.officer.annul(copied)
    year.await_state(copied, "ANNULLED")
    year.move_on(copied, "annulled")
    assert ANNULMENT_REASON in year.reader.open(copied, "/result").text
    if copied.meeting:
        year.officer.end_meeting(copied.meeting)
        return
    year.officer.mail(copied, "cancellation")
    for mail in year.mailbox.read("cancellation", copied.fixed).values():
        assert ANNULMENT_REASON in mail.text


def erase(year, vote):
    """The member who voted on paper is erased, and her ballot stays counted."""
    year.officer.erase(ON_PAPER)
    year.members.remove(ON_PAPER)
    year.erased.append(ON_PAPER)
    for affected in (vote, *vote.parts):
        affected.has_erased_voter = True
    texts = [*_check_result(year, vote), *_certificates(year, vote)]
    for text in texts:
        assert ON_PAPER.name not in text, f"an erased name remains: {text}"


def delete(year, vote):
    """The ballots go, and the result stays with its files and its certificate."""
    year.officer.delete(vote)
    vote.is_deleted = True
    for part in vote.parts:
        part.is_deleted = True
        election = year.world.installation.client.get_election(part.name)
        assert election.HasField("delete_time"), f"{part} still has its ballots"
        assert not election.documents, f"{part} still has its documents"
    _check_result(year, vote)
    certificate(year, vote)


def read_log(year, vote):
    """The audit log of a vote has what officers did with it, also after the ballots are gone."""
    text = year.officer.read_log(vote)
    for words in (REMARK, DOCUMENT, "deleted the ballots"):
        assert words in text, f"the audit log lacks {words!r}: {text}"


VERBS = {
    "preview": preview,
    "invite": invite,
    "document": attach_document,
    "admit": admit,
    "replace-code": replace_code,
    "letter": letter,
    "remind": remind,
    "extend": extend,
    "paper": paper,
    "close": close,
    "count": count,
    "result": read_result,
    "csv": partial(export, "csv"),
    "html": partial(export, "html"),
    "json": partial(export, "json"),
    "voters": list_voters,
    "record": export_record,
    "certificate": certificate,
    "audit": audit,
    "run-off": run_off,
    "fill-seat": fill_seat,
    "remark": remark,
    "copy": copy,
    "annul": annul,
    "erase": erase,
    "delete": delete,
    "log": read_log,
}
