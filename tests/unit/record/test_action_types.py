"""The table of actions: every action has a handler, and a wording in each language."""

import re
from importlib import resources

import pytest

from quorate_office.i18n import DESK_LANGUAGES, translations
from quorate_proto.signing.encoding import MemberError, to_json
from quorate_record.action_types import (
    ACTION_TYPES,
    MAX_OBJECT_BYTES,
    MAX_SEALED_OBJECT_BYTES,
    Annul,
    SealedAction,
    describe_action,
    parse_action,
)
from quorate_record.audit.actions import CLUSTER_ACTIONS
from quorate_record.formats.audit_log import UNSIGNED_ACTIONS
from quorate_replication.state.commands.officers import HANDLERS, SEALED_HANDLERS

COMMON = {"name": "board", "reason": "why", "ends": 0, "opening_days": 3}
COMMON |= {"layer": 1, "node": 1, "auditor": 1, "question": "fee", "withdrawn": "Ann"}
COMMON |= {"vote": "no", "member": 1, "holder": 2, "number": 3, "text": "Ann, not Anne"}
COMMON |= {"marks": 2, "papers": 1, "file": "Budget.pdf"}
COMMON |= {"change": "create", "committee": "Board", "former": "Council", "members": [1, 2]}
VARIANTS = [
    {},
    {"definition": "x", "to": "ada", "groups": ["staff"]},
    {"everyone": True},
    {"electorate": "x"},
    {"vote": "yes"},
    {"seconds": 90},
    {"seconds": 86_400},
    {"terms": "x", "draft": "x"},
    *({"change": change} for change in ("rename", "delete", "add", "remove", "leave")),
]


def test_every_action_has_a_handler():
    assert set(HANDLERS) == {name for name, kind in ACTION_TYPES.items() if kind.parse}
    assert set(SEALED_HANDLERS) == {name for name, kind in ACTION_TYPES.items() if kind.sealed}


def test_rows_that_nodes_write_are_in_the_table():
    assert CLUSTER_ACTIONS | UNSIGNED_ACTIONS | {"count"} <= set(ACTION_TYPES)


def test_the_browsers_audit_knows_every_row_of_a_sealed_election():
    """It refuses any other, and trustees in a browser could then not open the ballots."""
    script = (resources.files("quorate_web") / "booth/audit/actions.js").read_text("utf-8")
    [rules] = re.findall(r"(?ms)^const RULES = \{$(.*?)^\};$", script)
    assert set(re.findall(r'(?m)^  "?([\w-]+)"?:', rules)) == {*SEALED_HANDLERS, *CLUSTER_ACTIONS}
    for name, kinds in (("CLUSTER_ROWS", CLUSTER_ACTIONS), ("UNSIGNED_CALLS", UNSIGNED_ACTIONS)):
        [listed] = re.findall(rf"(?s)const {name} = \[(.*?)\];", script)
        assert set(re.findall(r'"([^"]+)"', listed)) == kinds


@pytest.mark.parametrize("language", DESK_LANGUAGES)
@pytest.mark.parametrize("name", ACTION_TYPES)
def test_every_action_has_a_wording(name, language):
    for variant in VARIANTS:
        template, values = describe_action(name, COMMON | variant)
        translated = translations(language).gettext(template)
        assert (translated == template) == (language == "en")
        assert " " in translated % values


def test_an_unknown_row_has_no_wording():
    assert describe_action("from-the-future", COMMON) is None
    assert describe_action("annul", {"name": "board"}) is None


def test_the_field_election_marks_an_action_as_sealed():
    assert parse_action("annul", to_json({"name": "a", "reason": "b"})) == Annul("a", "b")
    for name, fields in [
        ("annul", {"election": "AA", "reason": "b"}),
        ("lost", {"by": 1, "election": "AA"}),
        ("thaw", {"id": "AA"}),
    ]:
        assert parse_action(name, to_json(fields)) == SealedAction(fields)


@pytest.mark.parametrize("fields", [{"by": 1}, {"a": 1, "election": "AA"}])
def test_an_announcement_that_is_neither_kind_is_rejected(fields):
    with pytest.raises(MemberError):
        parse_action("announce", to_json(fields))


@pytest.mark.parametrize(
    ("name", "fields", "problem"),
    [
        ("draft", {"name": "a", "definition": "AA", "replaces": ""}, "32 bytes or none, not 1"),
        ("creators", {"everyone": False}, "everyone: must be true, or missing"),
        ("casting-vote", {"name": "a", "question": "q", "vote": "maybe"}, '"yes" or "no"'),
        ("count", {"name": "a"}, "what: must be one of"),
        ("close", {"name": "a" * MAX_OBJECT_BYTES}, f"{MAX_OBJECT_BYTES} are allowed"),
        ("annul", {"election": "a" * MAX_SEALED_OBJECT_BYTES}, f"{MAX_SEALED_OBJECT_BYTES} are"),
    ],
    ids=["hash", "flag", "vote", "nodes' row", "size", "sealed size"],
)
def test_invalid_action_is_rejected_with_its_field(name, fields, problem):
    with pytest.raises(MemberError, match=problem):
        parse_action(name, to_json(fields))
