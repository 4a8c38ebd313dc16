"""Keeps a definition within the size that the nodes take.

Rule 1. A statement stands in the definition while there is room, so that it comes with the ballot.
        Otherwise the longest ones become attachments.
Rule 2. A ballot that is too long even then is refused before anything is saved or sent.
"""

from dataclasses import replace
from hashlib import sha256

from quorate_client import WrittenElection, validation
from quorate_counting.definition import MAX_DEFINITION_BYTES
from quorate_proto.signing.encoding import to_json

_RESERVED_BYTES = 2048
"""For what is added later, such as the settled terms, a unit of shares and a part's title."""
_REFERENCE_BYTES = 64 + len("_file")
"""What a statement's hash and its longer key take."""
_MAX_SEALED_BYTES = 128 << 10
"""An announcement may have 160 KiB. The rest is for the keys and the signatures."""


def fit_statements(written: WrittenElection) -> WrittenElection:
    """Return one election or part with as many attached statements as it needs (rule 1)."""
    definition = written.definition
    excess = len(to_json(definition.as_json())) + _RESERVED_BYTES - MAX_DEFINITION_BYTES
    if excess <= 0:
        return written
    statements = list[bytes]()
    for question in definition.questions:
        statements += [details.statement.encode() for details in question.details]
    digests = dict[str, str]()
    attachments = dict(written.attachments)
    for statement in sorted(statements, key=len, reverse=True):
        if excess <= 0 or len(statement) <= _REFERENCE_BYTES:
            break
        excess -= len(statement) - _REFERENCE_BYTES
        digest = sha256(statement).hexdigest()
        digests[statement.decode()] = digest
        attachments[digest] = statement

    questions = list(definition.questions)
    for index, question in enumerate(questions):
        all_details = [
            replace(details, statement="", statement_file=digests[details.statement])
            if details.statement in digests
            else details
            for details in question.details
        ]
        questions[index] = replace(question, details=tuple(all_details))
    fitted = replace(definition, questions=tuple(questions))
    return replace(written, definition=fitted, attachments=attachments)


def require_room(written: WrittenElection) -> None:
    """Raise LocalError if an election, or any of its parts, is too long (rule 2)."""
    limit = MAX_DEFINITION_BYTES if written.sealed is None else _MAX_SEALED_BYTES
    for part in written.parts or [written]:
        validation.ballot_size(to_json(part.definition.as_json()), limit)
