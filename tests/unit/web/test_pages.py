"""Each `Page` class and its template agree on the variables, in every branch."""

import dataclasses
import importlib
import pkgutil
from functools import cache

from jinja2 import meta, nodes

import quorate_web
from quorate_web.server.page import Page
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings

LAYOUT_VARIABLES = {
    *("asked_for", "is_form", "others", "owner", "path", "posted", "session", "shown"),
    *("assumed_zone", "practising", "hosted", "may", "officer", "sharing", "shows_all"),
    *("sign_in_with", "served_site", "lan_url", "local_site", "invited_site", "section"),
    *("guide", "id", "again", "root", "voting_site", "styles", "inline_styles", "movable_login"),
    "operator_sites",
}
"""The request contexts add these to every page."""
READ_BY_THE_CONTEXT = {"is_secret"}
SET_BY_TEMPLATES = {"language_route"}
"""The layout reads these only where a template has set them."""


def page_classes(base=Page):
    for subclass in base.__subclasses__():
        if hasattr(subclass, "template"):
            yield subclass
        yield from page_classes(subclass)


@cache
def all_pages():
    for module in pkgutil.walk_packages(quorate_web.__path__, "quorate_web."):
        importlib.import_module(module.name)
    return list(page_classes())


@cache
def environment():
    return Renderer(Settings.model_construct()).environment("en")


@cache
def syntax_tree(template):
    source, _, _ = environment().loader.get_source(environment(), template)
    return environment().parse(source)


@cache
def templates_of(template):
    """Return a template, and those that see its variables: its layouts and its parts."""
    templates = {template}
    kinds = (nodes.Extends, nodes.Include, nodes.Import, nodes.FromImport)
    for node in syntax_tree(template).find_all(kinds):
        if getattr(node, "with_context", True):
            for name in [node.template, *node.template.find_all(nodes.Const)]:
                if isinstance(name, nodes.Const) and str(name.value).endswith(".html"):
                    templates |= templates_of(name.value)
    return templates


@cache
def read_by(template):
    return meta.find_undeclared_variables(syntax_tree(template))


@cache
def not_required_by(template):
    """Return the names that a template defines itself, or can do without."""
    tree = syntax_tree(template)
    names = {node.name for node in tree.find_all(nodes.Name) if node.ctx != "load"}
    names |= {node.name for node in tree.find_all(nodes.Macro)}
    names |= {node.target for node in tree.find_all(nodes.Import)}
    for node in tree.find_all(nodes.FromImport):
        names |= {name if isinstance(name, str) else name[1] for name in node.names}
    for node in tree.find_all((nodes.Test, nodes.Filter)):
        if node.name in {"defined", "undefined", "default"} and isinstance(node.node, nodes.Name):
            names.add(node.node.name)
    return names


def fields_of(page):
    return {field.name for field in dataclasses.fields(page)}


def test_template_reads_only_fields_of_its_page():
    assert all_pages()
    missing = {}
    for page in all_pages():
        templates = templates_of(page.template)
        required = set().union(*map(read_by, templates))
        required -= set().union(*map(not_required_by, templates))
        if names := required - fields_of(page) - LAYOUT_VARIABLES - SET_BY_TEMPLATES:
            missing[page] = names
    assert missing == {}


def test_page_has_no_field_that_its_template_ignores():
    unused = {}
    for page in all_pages():
        read = set().union(*map(read_by, templates_of(page.template)))
        if names := fields_of(page) - read - READ_BY_THE_CONTEXT:
            unused[page] = names
    assert unused == {}
