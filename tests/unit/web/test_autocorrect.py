"""A phone corrects prose only: no name, code or passphrase."""

import re
from pathlib import Path

PACKAGE = Path(__file__).parents[3] / "web/quorate_web"
INPUT = re.compile(r"<input\b(?:\{\{.*?\}\}|\{%.*?%\}|[^>])*>", re.DOTALL)
TAKES_NO_WORDS = re.compile(r'type="(hidden|radio|checkbox|file|number|\{\{ "radio")')
FOLDERS = ("site/templates", "desk/portal/templates")


def test_no_line_that_a_member_types_is_corrected():
    templates = [path for folder in FOLDERS for path in (PACKAGE / folder).glob("*.html")]
    templates.append(PACKAGE / "desk/templates/key.html")
    fields = [field for path in templates for field in INPUT.findall(path.read_text("utf-8"))]
    for_words = [field for field in fields if not TAKES_NO_WORDS.search(field)]
    assert len(for_words) >= 12
    assert [field for field in for_words if 'autocorrect="off"' not in field] == []


def test_a_nominees_statement_is_corrected():
    template = PACKAGE / "desk/portal/templates/nominate_answer.html"
    assert "autocorrect" not in template.read_text("utf-8")
