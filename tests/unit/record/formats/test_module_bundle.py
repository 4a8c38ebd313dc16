"""Joining JavaScript modules. The browser tests run the booth's own bundles."""

import pytest

from quorate_record.formats.module_bundle import bundle, with_bundles

FILES = {
    "start.js": b'import("./main.bundle.js");',
    "main.js": b'import { a as first } from "./in/a.js";\nawait first();\n',
    "in/a.js": b'import * as b from "./b.js";\n// About a.\nexport const a = () => b.b();\n',
    "in/b.js": b"""import { a } from "./a.js";
/** @type {import("./a.js").Type} */
export async function b() { import("../late.js"); new URL("./x", import.meta.url); }
""",
}


def test_modules_keep_their_text_and_run_after_their_imports():
    text = with_bundles(FILES)["main.bundle.js"].decode()
    expected = [
        '$define("in/b.js"',
        'let a; $whenDefined("in/a.js", ($module) => ({ a } = $module));',
        'import("./a.js").Type',
        'import("./late.js"); new URL("./x", new URL("./in/b.js", import.meta.url));',
        '$define("in/a.js"',
        'const b = $exports["in/b.js"];\n// About a.\nconst a = () => b.b();',
        'const { a: first } = $exports["in/a.js"];\nawait first();',
    ]
    places = [text.index(each) for each in expected]
    assert places == sorted(places)


def test_a_folder_that_names_no_bundle_or_has_it_keeps_its_files():
    earlier = FILES | {"start.js": b'import("./main.js");'}
    downloaded = FILES | {"main.bundle.js": b"as served"}
    assert with_bundles(earlier) == earlier
    assert with_bundles(downloaded) == downloaded


@pytest.mark.parametrize(
    ("source", "error"),
    [
        (b"export let x = 1;", "can't be bundled: export let"),
        (b"export default 1;", "can't be bundled: export default"),
        (b'import x from "./a.js";', "can't be bundled: import x"),
        (b'import { x } from "./a.js";', "in/a.js does not export x"),
        (b'import { x } from "./gone.js";', "in/gone.js: is imported, but is not there"),
        (b'import { x } from "../main.js";', "must not import the entry"),
    ],
)
def test_a_module_that_bundling_would_change_is_refused(source, error):
    with pytest.raises(ValueError, match=error):
        bundle("main.js", FILES | {"in/b.js": source})
