"""The voting site's templates lose their indentation, which must change nothing that is shown."""

import re
from pathlib import Path

import quorate_web
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings

SITE_TEMPLATES = Path(quorate_web.__file__).parent / "site/templates"


def test_value_keeps_its_indentation_in_a_site_template():
    environment = Renderer(Settings.model_construct()).environment("en")
    macros = environment.get_template("macros.html").module
    text = "  first\n    second"
    assert text in macros.verbatim(text)


def test_no_site_template_has_an_element_whose_indentation_is_shown():
    templates = list(SITE_TEMPLATES.glob("*.html"))
    assert templates
    for template in templates:
        assert not re.search(r"<(pre|textarea)\b", template.read_text("utf-8")), template.name
