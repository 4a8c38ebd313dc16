"""Jinja rendering, with one environment for each language. All values are escaped.

`{{ macro | once(a, b) }}` renders an imported macro once for these arguments. That is safe, since
such a macro sees only its arguments, the language and the settings, and other settings make a new
`Renderer`. Pass it nothing of one voter: `| fill(value)` puts that in the place of a `{}`.

The voting site's templates lose their indentation when they are read, so that it costs voters no
bytes. Their line ends are sent, unless a block tag or a `-` in a tag trims them.
"""

import re
from collections.abc import Callable, Hashable, Iterator, Mapping, MutableMapping, Sequence
from datetime import UTC, datetime
from functools import cache, lru_cache, partial
from hashlib import sha256
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import jinja2
from jinja2.bccache import Bucket
from jinja2.ext import Extension
from jinja2.lexer import Token, TokenStream
from markupsafe import Markup, escape

from quorate_client.validation import from_microseconds
from quorate_common.files.cache import load_cached, save_cached
from quorate_counting.publishing.export import TEMPLATES
from quorate_counting.publishing.markup import FILTERS
from quorate_counting.publishing.percentages import percentage
from quorate_counting.publishing.rule_wording import describe_rules
from quorate_counting.publishing.sentences import Translate, display_names
from quorate_counting.questions import YES_NO_GRADES, Question
from quorate_office.i18n import (
    DESK_LANGUAGES,
    LANGUAGES,
    Edge,
    catalogue_source,
    date_pattern,
    midnight_pattern,
    minute_after,
    number_sample,
    translate_markup,
)
from quorate_office.i18n.regions import regional_locale
from quorate_office.i18n.shares_word import VARIANTS
from quorate_record.anonymity import fewest_to_open
from quorate_record.formats.definition import format_fingerprint
from quorate_web.server.i18n import End, Text
from quorate_web.server.i18n.errors import error_text, warning_texts
from quorate_web.server.i18n.locales import LANGUAGE_NAMES, Localizer
from quorate_web.server.middleware.security import content_security_policy
from quorate_web.server.settings import Language, Settings
from quorate_web.server.static_files import add_versions, inline_styles, logo_version, static_files

MAX_CACHED_TEXTS = 128
"""Times and descriptions, as formatted for a page: every voter sees the same few."""
MAX_CACHED_PARTS = 256
"""Results of `once`, for each language."""
_PACKAGE = Path(__file__).parents[1]
_INDENTATION = re.compile(r"^ +", re.MULTILINE)
_CONSTANT_CALL = ["lparen", "string", "rparen"]
"""The types of the tokens that follow `_` in `_("text")`."""


class Renderer:
    """Renders templates in each language. Messages show files in `hidden` folders by name only."""

    def __init__(
        self, settings: Settings, hidden: Sequence[Path] = (), *, logo: bytes = b""
    ) -> None:
        self.hidden = hidden
        self.logo_query = f"v={logo_version(settings.logo, logo)}"
        self.inline_styles = Markup(inline_styles(settings.colour))  # noqa: S704 - our own file
        styles = f"<style>{self.inline_styles}</style>"
        self.inline_policy = content_security_policy(settings.urls, styles).encode()
        """The security policy of a page that has `inline_styles`."""
        zone = ZoneInfo(settings.time_zone)
        self.localizers: Mapping[Language, Localizer] = {
            language: Localizer(language, zone, settings.conventions) for language in LANGUAGES
        }
        self._settings = settings
        self._environments: dict[Language, jinja2.Environment] = {}

    def render(self, template: str, language: Language, variables: Mapping[str, object]) -> str:
        """Render a template with these variables."""
        return self.environment(language).get_template(template).render(variables)

    def environment(self, language: Language) -> jinja2.Environment:
        """Return the environment of a language. The first call makes it."""
        if language not in self._environments:
            environment = _environment(self.localizers[language], self._settings, self.hidden)
            environment.globals["logo_url"] = f"/looks/logo?{self.logo_query}"
            self._environments[language] = environment
        return self._environments[language]


class _Environment(jinja2.Environment):
    def make_globals(self, d: MutableMapping[str, Any] | None) -> MutableMapping[str, Any]:
        """Return a dict: Jinja's ChainMap is slow, and each page and import goes through it."""
        return {**self.globals, **(d or {})}


class _VersionedFiles(Extension):
    """Adds its version to the address of each script and style, so that browsers can keep it."""

    def preprocess(self, source: str, name: str | None, filename: str | None = None) -> str:
        del name, filename
        template_globals: Any = self.environment.globals
        return add_versions(source, template_globals["site"].colour)


class _CompiledTemplates(jinja2.BytecodeCache):
    """Keeps compiled templates in the user's cache, for the next start.

    They also stay in memory, for the renderers that follow a change of settings.
    """

    def __init__(self, language: Language, shares_word: str, colour: str) -> None:
        self._compiled: dict[str, bytes] = {}
        self._settings = language, colour
        # Translations and the versions of static files are compiled into a template. Jinja itself
        # compares the template's source and Python's version.
        variants = (shares_word, VARIANTS)
        versions = [jinja2.__version__, *(file.version for file in static_files().values())]
        inputs = Path(__file__).read_bytes() + catalogue_source(language)
        inputs += repr((variants, versions)).encode()
        self._inputs = sha256(inputs).digest()

    def get_cache_key(self, name: str, filename: str | None = None) -> str:
        del filename
        return super().get_cache_key(repr((name, *self._settings)))

    def load_bytecode(self, bucket: Bucket) -> None:
        if bucket.key not in self._compiled:
            self._compiled[bucket.key] = load_cached(bucket.key, self._inputs) or b""
        bucket.bytecode_from_string(self._compiled[bucket.key])

    def dump_bytecode(self, bucket: Bucket) -> None:
        compiled = bucket.bytecode_to_string()
        self._compiled[bucket.key] = compiled
        save_cached(bucket.key, self._inputs, compiled)


_compiled_templates = cache(_CompiledTemplates)


class _ConstantTexts(Extension):
    """Translates each `_("text")` without values when the template is compiled."""

    def filter_stream(self, stream: TokenStream) -> Iterator[Token]:
        """Replace each `_("text")` by `("translation" | safe)`."""
        template_globals: Any = self.environment.globals
        gettext = template_globals["catalogue"].gettext
        tokens = list(stream)
        index = 0
        while index < len(tokens):
            call = tokens[index : index + 1 + len(_CONSTANT_CALL)]
            if not _is_constant_call(call):
                yield tokens[index]
                index += 1
                continue
            _, opening, text, closing = call
            translation = gettext(text.value) % {}  # Formatting turns `%%` into `%`.
            yield opening
            yield text._replace(value=translation)
            yield Token(text.lineno, "pipe", "|")
            yield Token(text.lineno, "name", "safe")
            yield closing
            index += len(call)


def _is_constant_call(tokens: Sequence[Token]) -> bool:
    name, *rest = tokens
    return name.test("name:_") and [token.type for token in rest] == _CONSTANT_CALL


def _read_template(name: str) -> str | None:
    """Read `desk/mail/write.html` from `desk/mail/templates/`. A bare name is the voting site's."""
    package, _, file = name.rpartition("/")
    path = _PACKAGE / (package or "site") / "templates" / file
    if not path.is_file():
        return None
    source = path.read_text("utf-8")
    return source if package else _INDENTATION.sub("", source)


def _environment(
    localizer: Localizer, settings: Settings, hidden: Sequence[Path]
) -> jinja2.Environment:
    environment = _Environment(
        loader=jinja2.ChoiceLoader([jinja2.FunctionLoader(_read_template), TEMPLATES]),
        autoescape=True,
        auto_reload=False,
        bytecode_cache=_compiled_templates(
            localizer.language, settings.shares_word, settings.colour
        ),
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        extensions=["jinja2.ext.i18n", _VersionedFiles, _ConstantTexts],
    )
    # The i18n extension adds this method.
    environment.install_gettext_translations(localizer.catalogue, newstyle=True)  # type: ignore[attr-defined]
    environment.filters.update(_filters(localizer, hidden))
    template_globals: Any = environment.globals
    template_globals.update(
        catalogue=localizer.catalogue,
        date_pattern=date_pattern(localizer.language, settings.region),
        desk_languages={tag: LANGUAGE_NAMES[tag] for tag in DESK_LANGUAGES},
        gettext=partial(translate_markup, localizer.catalogue),
        language=localizer.language,
        languages=LANGUAGE_NAMES,
        number_sample=number_sample(localizer.language, settings.region),
        site=settings,
        time_locale=regional_locale(localizer.language, settings.region),
    )
    return environment


def _filters(localizer: Localizer, hidden: Sequence[Path]) -> dict[str, Any]:
    """Return the templates' filters for one language, by their name in a template."""
    gettext = localizer.catalogue.gettext
    return {
        **FILTERS,
        "brief": localizer.format_short,
        "brief_end": partial(localizer.format_short, edge=Edge.ENDED),
        "error_text": error_text,
        "warning_texts": warning_texts,
        "ballot_label": partial(_choice_label, gettext=gettext),
        "ballot_grade": partial(_grade_label, gettext=gettext),
        "ballot_rules": partial(_ballot_rules, gettext=gettext),
        "once": lru_cache(MAX_CACHED_PARTS, typed=True)(_call_macro),
        "fill": _fill,
        "mark_names": _mark_names,
        "moment": lru_cache(MAX_CACHED_TEXTS)(localizer.format_timestamp),
        "until": lru_cache(MAX_CACHED_TEXTS)(localizer.format_end),
        "ended": partial(localizer.format_timestamp, edge=Edge.ENDED),
        "number": localizer.format_number,
        "fewest_to_open": fewest_to_open,
        "part_of": partial(percentage, gettext=gettext),
        "share": localizer.format_weight,
        "typed_share": localizer.format_typed_weight,
        "printed": format_fingerprint,
        "localize": partial(_render_text, localizer, hidden=hidden),
        "localize_with_times": partial(_render_text_with_times, localizer),
        "time_element": lru_cache(MAX_CACHED_TEXTS)(partial(_time_element, localizer)),
        "until_element": lru_cache(MAX_CACHED_TEXTS)(
            partial(_time_element, localizer, edge=Edge.UNTIL)
        ),
        "ended_element": partial(_time_element, localizer, edge=Edge.ENDED),
        "since": from_microseconds,
        "span": localizer.format_duration,
        "utc": _utc,
        "minute_after": minute_after,
    }


def _call_macro(macro: Callable[..., Markup], *arguments: Hashable) -> Markup:
    return macro(*arguments)


def _fill(markup: Markup, value: str) -> Markup:
    """Put a value, escaped, in the place of each `{}`. The markup must have no users' text."""
    return markup.replace("{}", value)


def _render_text(localizer: Localizer, message: Text, hidden: Sequence[Path] = ()) -> str:
    """Translate a text. An untranslated one is marked as English for screen readers."""
    text = localizer.render(message)
    for folder in hidden:  # Leave only the name of a file in it.
        text = re.sub(rf"(?<![\w/]){re.escape(str(folder))}/", "", text)
    if message.untranslated:
        return Markup('<span lang="en" dir="auto">{}</span>').format(text)
    return text


def _time_element(localizer: Localizer, timestamp: datetime, edge: Edge = Edge.START) -> Markup:
    """Mark up a time, so that times.js can show it in the voter's own zone."""
    instant = timestamp.astimezone(UTC).isoformat(timespec="seconds")
    attribute = "data-start" if edge is Edge.START else "data-end"
    midnight = midnight_pattern(localizer.language, edge)
    return Markup('<time datetime="{}" {}="{}">{}</time>').format(
        instant, attribute, midnight, localizer.format_timestamp(timestamp, edge)
    )


def _render_text_with_times(localizer: Localizer, message: Text) -> Markup:
    """Translate a text, with a `time` element for each time in it."""
    text = escape(_render_text(localizer, message))
    # Two times in the same minute have one text, which must be replaced only once.
    elements: dict[str, Markup] = {}
    for value in message.values.values():
        if isinstance(value, End):
            elements[localizer.format_end(value.at)] = _time_element(
                localizer, value.at, Edge.UNTIL
            )
        elif isinstance(value, datetime):
            elements[localizer.format_timestamp(value)] = _time_element(localizer, value)
    for formatted, element in elements.items():
        text = text.replace(formatted, element)
    return text


def _choice_label(name: str, question: Question, gettext: Translate) -> str:
    """Translate a choice's name if it is a built-in one."""
    return display_names(question, gettext)[question.choices.index(name)]


def _grade_label(name: str, question: Question, gettext: Translate) -> str:
    """Translate a grade's name if it is a built-in one."""
    return gettext(name) if question.grades == YES_NO_GRADES else name


def _ballot_rules(question: Question, weight_unit: str = "", *, gettext: Translate) -> list[str]:
    """Word a question's rules. Weights are mentioned only where the question sets them."""
    names = display_names(question, gettext)
    return describe_rules(
        question,
        weighted=bool(question.weighted),
        gettext=gettext,
        names=names,
        weight_unit=weight_unit,
    )


def _mark_names(text: str) -> Markup:
    """Mark the names in a message, so that a browser's translator leaves them alone.

    `isolated` has put each name between the Unicode isolates U+2068 and U+2069.
    """
    return (
        escape(text)
        .replace("\u2068", Markup('<bdi translate="no">'))
        .replace("\u2069", Markup("</bdi>"))
    )


def _utc(timestamp: datetime) -> datetime:
    """Mark a naive datetime from protobuf as UTC."""
    return timestamp.replace(tzinfo=UTC)
