"""A ballot with many statements is saved so that it can be read, and so that the nodes take it."""

from dataclasses import replace
from datetime import UTC, datetime
from unittest.mock import Mock

import pytest

from quorate_client import LocalError, NotFound, validation
from quorate_counting.definition import MAX_DEFINITION_BYTES
from quorate_counting.details import ChoiceDetails
from quorate_office import terms
from quorate_office.election_toml import ElectionFileError, parse_draft_table
from quorate_office.elections import drafting
from quorate_office.nominating import ballots
from quorate_office.nominations.offices import keyed_questions
from quorate_office.nominations.records import Source, SourceKind
from quorate_office.sealed import election_files
from quorate_office.store.database import Store
from quorate_proto.signing.encoding import to_json

STATEMENTS = {f"Nominee {number}": f"I am number {number}. {'x' * 980}" for number in range(70)}
SECRET = {"key_holder": "officer"}
ORDINARY = {"sealed": False, "title": "Congress"}


def congress(kind, statements=STATEMENTS):
    details = {name: {"statement": statement} for name, statement in statements.items()}
    question = {"text": "Who?", "choices": list(STATEMENTS), "details": details}
    settings = {"name": "Congress", "groups": ["staff"], "ends": "2040-01-01T00:00:00Z"}
    return settings | kind | {"questions": [question]}


def statements_of(written):
    [question] = written.definition.questions
    return [
        details.statement or written.attachments[details.statement_file].decode()
        for details in question.details
    ]


@pytest.fixture
def client():
    client = Mock()
    client.cluster_clock.return_value = datetime(2030, 1, 1, tzinfo=UTC)
    client.get_election_details.side_effect = NotFound("no such election")
    client.get_draft.side_effect = NotFound("no such draft")
    client.find_set.return_value = None
    return client


@pytest.mark.parametrize("kind", [SECRET, ORDINARY])
def test_only_the_statements_that_do_not_fit_become_attachments(kind):
    written = parse_draft_table(congress(kind))
    assert len(to_json(written.definition.as_json())) < MAX_DEFINITION_BYTES
    assert 0 < len(written.attachments) < len(STATEMENTS) / 2
    assert statements_of(written) == list(STATEMENTS.values())


def test_draft_that_has_grown_since_it_was_parsed_is_saved_with_attachments(
    client, tmp_path, monkeypatch
):
    monkeypatch.setattr(terms, "settle", lambda _client, _folder, written: written)
    written = parse_draft_table(congress(ORDINARY, statements={}))
    details = tuple(ChoiceDetails(statement) for statement in STATEMENTS.values())
    question = replace(written.definition.questions[0], details=details)
    grown = replace(written, definition=replace(written.definition, questions=(question,)))
    drafting.save_draft(client, tmp_path, grown)
    _, definition = client.put_draft.call_args.args
    validation.ballot_size(to_json(definition.as_json()))
    assert client.put_attachment.call_count == len(definition.questions[0].attachments)


@pytest.mark.long
def test_long_file_is_read_and_keeps_its_statements_when_a_nominee_changes_theirs(client, tmp_path):
    file = election_files.save_election(tmp_path, "Congress", congress(SECRET)).name
    setup, written = election_files.load_setup(tmp_path, file)
    assert setup.file_hash()
    [(key, question)] = keyed_questions(written.definition.questions).items()
    changed = replace(question, details=(ChoiceDetails("Changed."), *question.details[1:]))
    with Store(tmp_path) as store:
        directory = Mock(client=client, store=store)
        ballot = ballots.read_ballot(directory, Source(SourceKind.FILE, file))
        ballot.save({key: changed}, {})
    assert statements_of(setup.written()) == ["Changed.", *list(STATEMENTS.values())[1:]]


def test_file_that_could_not_be_read_is_not_saved(tmp_path, monkeypatch):
    monkeypatch.setattr(election_files, "MAX_ELECTION_FILE_BYTES", 1000)
    with pytest.raises(LocalError, match="shorten its statements"):
        election_files.save_election(tmp_path, "Congress", congress(SECRET))
    assert not list(tmp_path.glob("*.toml"))


@pytest.mark.parametrize("kind", [SECRET, ORDINARY])
def test_ballot_that_is_too_long_without_statements_is_refused(kind):
    motion = {"text": "Agreed?", "method": "motion", "description": "x" * 4000}
    with pytest.raises(ElectionFileError, match="ask fewer questions"):
        parse_draft_table(congress(kind) | {"questions": [motion] * 33})
