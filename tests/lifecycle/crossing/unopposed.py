"""Declares a draft's lone candidate elected. No command does that, so this calls the office."""

from lifecycle.crossing.votes import UNOPPOSED_QUESTION
from quorate_office.nominating import calls, declaring
from quorate_office.nominations.records import Source, SourceKind
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.directory import Directory
from quorate_office.votes.lookup import look_up


def declare_unopposed(year, vote):
    """Call for nominations for the vote's last question, close at once, and declare it."""
    installation = year.world.installation
    year.officer.preview(vote)  # the command line sends its draft only now
    draft = look_up(installation.client, vote.name, drafts_in=installation.folder)
    source = Source(SourceKind.DRAFT, vote.name)
    if draft.file:
        source = Source(SourceKind.FILE, draft.file.name)
    directory = Directory(installation.client, codes_in(installation.folder))
    questions = calls.require_ballot(directory, source).questions
    keys = [key for key, question in questions.items() if question.text == UNOPPOSED_QUESTION]
    calls.make_call(directory, source, keys, year.in_days(1), portal="https://members.club.test")
    calls.close_call(calls.LiveCall.read(directory, source))
    seen = declaring.digest_slate([vote.unopposed])
    declaring.declare(calls.LiveCall.read(directory, source), 0, seen, "en")
