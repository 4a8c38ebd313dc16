"""Including files in the booth's page. The browser tests run the real one."""

import pytest

from quorate_record.formats.booth_page import compact, with_includes

PAGE = b"<!-- include main.js -->"
FILES = {
    "main.js": b'import "./a.js";\nimport "./b.js";\nawait last();\n',
    "a.js": b"first();\n",
    "b.js": b"second();\n",
}


def test_the_first_import_has_a_script_of_its_own_and_a_served_page_stays_as_it_is():
    page = with_includes(PAGE, FILES)
    early, late = page.split(b"</script><script>")
    assert b"first()" in early
    assert late.index(b"$run") < late.index(b"second()") < late.index(b"last()")
    assert with_includes(page, FILES) == page


def test_only_comments_that_begin_a_line_are_removed():
    text = '/**\n * A.\n */\n  // B.\r\n\n  a("//x", "/*");\n  /** C */ b(); /* D */\n'
    assert compact(text) == 'a("//x", "/*");\nb(); /* D */\n'


@pytest.mark.parametrize(
    ("files", "error"), [({}, "is not there"), (FILES | {"a.js": b'"</script>"'}, "cannot stand")]
)
def test_a_file_that_cannot_be_included_is_refused(files, error):
    with pytest.raises(ValueError, match=error):
        with_includes(PAGE, files)


def test_missing_style_or_icon_is_refused():
    for name in (b"style.css", b"icon.svg"):
        with pytest.raises(ValueError, match="is included, but is not there"):
            with_includes(b"<!-- include %b -->" % name, {})
