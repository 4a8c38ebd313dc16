"""An election's TOML file: parsing, formatting and an example.

Its keys are those of `quorate_counting.definition`, with readable times and defaults, plus the
election's name and the settings of a sealed election. Errors give the line, the value and the
limit, before anything is sent.

Every file must say whether ballots are sealed. There is no default, because it decides who can find
out how people voted.
"""

from quorate_client import SealedTerms, WrittenElection
from quorate_office.election_toml.ambiguities import (
    Ambiguity,
    find_ambiguities,
    require_true_candidates,
    require_unambiguous,
)
from quorate_office.election_toml.details import read_attachment, write_attachments
from quorate_office.election_toml.errors import ElectionFileError, Table, describe_error
from quorate_office.election_toml.formatting import (
    common_quorum,
    format_election_file,
    question_settings,
)
from quorate_office.election_toml.keys import (
    ACCESS_FIELDS,
    ANSWER_FIELDS,
    SEALED_FIELDS,
    TERMS,
    check_keys,
)
from quorate_office.election_toml.lines import line_of
from quorate_office.election_toml.named_answers import (
    names_answers,
    with_listed_answers,
)
from quorate_office.election_toml.parsing import (
    USUAL_PAPER_DAYS,
    parse_draft_table,
    parse_election_table,
    read_draft_file,
    read_election_file,
    read_time,
    read_toml_file,
)
from quorate_office.election_toml.sample import example
from quorate_office.election_toml.sealed_terms import (
    read_sealed_terms,
    sealed_table,
    usual_complaints,
    with_usual_complaints,
)

__all__ = [
    "ACCESS_FIELDS",
    "ANSWER_FIELDS",
    "SEALED_FIELDS",
    "TERMS",
    "USUAL_PAPER_DAYS",
    "Ambiguity",
    "ElectionFileError",
    "SealedTerms",
    "Table",
    "WrittenElection",
    "check_keys",
    "common_quorum",
    "describe_error",
    "example",
    "find_ambiguities",
    "format_election_file",
    "line_of",
    "names_answers",
    "parse_draft_table",
    "parse_election_table",
    "question_settings",
    "read_attachment",
    "read_draft_file",
    "read_election_file",
    "read_sealed_terms",
    "read_time",
    "read_toml_file",
    "require_true_candidates",
    "require_unambiguous",
    "sealed_table",
    "usual_complaints",
    "with_listed_answers",
    "with_usual_complaints",
    "write_attachments",
]
