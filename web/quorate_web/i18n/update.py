"""Update the translation catalogues from the source, and generate the scripts' texts from them.

    python -m quorate_web.i18n.update        # update every language
    python -m quorate_web.i18n.update sv     # also start the voters' catalogue for Swedish

An empty `sv.po` beside `de.po` is filled with the desk's texts.

New texts get an empty translation, and texts that the source no longer has are dropped.

Python and templates mark their texts in place; `pgettext` tells two meanings of one word apart.
Letters, the booth and the trustee's page have *keyed* texts instead: a table of English texts, each
under a key.
"""

import argparse
import json
import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from importlib import resources
from io import BytesIO
from pathlib import Path

from babel import Locale, localedata
from babel.messages.catalog import Catalog, Message
from babel.messages.extract import extract
from babel.messages.pofile import write_po
from jinja2.ext import babel_extract

from quorate_office.i18n import (
    CATALOGUE_FOLDER,
    DESK_LANGUAGES,
    LANGUAGES,
    SOURCE_LANGUAGE,
    VOTERS_FOLDER,
    keyed_form,
    page_form,
    read_catalogue,
)
from quorate_office.i18n.plurals import lacks_form
from quorate_office.i18n.regions import number_texts
from quorate_office.i18n.shares_word import VARIANTS, fit_variant
from quorate_office.letters.wording import TEXTS as LETTER_TEXTS
from quorate_web.i18n.messages import source_messages
from quorate_web.server.i18n.errors import DESK_TEXTS, EXTRACTED_FILE
from quorate_web.server.i18n.locales import language_name

WEB = Path(__file__).parents[1]
BOOTH = WEB / "booth"
TRUSTEE = WEB / "trustee"
OFFICE = Path(str(resources.files("quorate_office")))
OTHER_SOURCES = (
    Path(str(resources.files("quorate_record") / "action_types.py")),
    Path(str(resources.files("quorate_counting") / "registry.py")),
    *sorted(Path(str(resources.files("quorate_counting") / "publishing")).glob("*.py")),
    *sorted(OFFICE.rglob("*.py")),
    *sorted(OFFICE.rglob("*.html")),
)
"""Modules of other packages whose texts the pages show."""
_FOR_VOTERS = re.compile(
    r"booth|counting/|letter:(?!trustee$|officer$)"
    r"|office/(i18n/(?!desk_)|jobs/(prox|committees)|letters|mail|meetings|paper|publishing)"
    r"|office/(results|nominating/(letters|notices)|committees/register)\b"
    r"|web/(site|server/(?!i18n/errors)|desk/portal/(?!templates/tested))"
    r"|web/desk/meetings/templates/(projector|macros)"
)
"""The places whose texts members read."""
KEYWORDS = {"_": None, "gettext": None, "ngettext": (1, 2), "lazy": None, "translate": None}
_KEYWORD_CALL = re.compile(rf"\b({'|'.join(KEYWORDS)})\(")
_BOOTH_ERROR = re.compile(r'^  "([a-z-]+)":\s*"(.*)",$', re.MULTILINE)
"""A line of errors.js, with a code and its text."""
_MARKED_IN_SCRIPT = re.compile(r'\b_\(\s*"([^"]+)"')
_BOOTH_LANGUAGES = re.compile(
    r"(?<=^export const LANGUAGES = Object\.freeze\().*(?=\);$)", re.MULTILINE
)
"""The list of languages in ui/i18n.js, which this module rewrites."""
_FRENCH_SPACE = re.compile(r" (?=[:;?!»])|(?<=«) ")
_ABOUT = {
    VOTERS_FOLDER: "Texts for voters, translated by a model. See docs/internals/translations.md.",
    CATALOGUE_FOLDER: "Texts for officers and trustees, translated by a model.",
}
_HEADER = """\
# {about}
# After changing this file or an English text, run: python -m quorate_web.i18n.update
msgid ""
msgstr ""
"Language: {language}\\n"
"Plural-Forms: {plural_forms}\\n"
"MIME-Version: 1.0\\n"
"Content-Type: text/plain; charset=utf-8\\n"
"Content-Transfer-Encoding: 8bit\\n"

"""


def source_texts() -> Catalog:
    """Return every English text, with the places that use it."""
    source = Catalog()
    for file in (*WEB.rglob("*.py"), *OTHER_SOURCES, *WEB.glob("**/templates/**/*.html")):
        place = file.as_posix().rpartition("/quorate_")[2]  # such as `web/site/app.py`
        for context, forms in _extract(file):
            message_id = forms[0] if len(forms) == 1 else (forms[0], forms[1])
            source.add(message_id, locations=[(place, 0)], context=context)
    for text in shared_booth_texts():
        source.add(text, locations=[("booth", 0)])
    for text in message_texts().values():
        source.add(text)
    _add_keyed_texts(source)
    return source


def _add_keyed_texts(source: Catalog) -> None:
    """Add the texts of letters and scripts.

    Each has its key as the context, unless it shares an entry with an equal text. A single word
    never shares one, since it may have two meanings.
    """
    keyed = {"letter": LETTER_TEXTS, "booth": booth_texts(), "trustee": trustee_texts()}
    uses = Counter[str]()
    for texts in keyed.values():
        uses.update(texts.values())
    for part, texts in keyed.items():
        for key, text in texts.items():
            section, _, _ = key.partition(".")
            locations = [(f"{part}:{section}", 0)]
            existing = source.get(page_form(text))
            has_equal = not existing.pluralizable if existing else uses[text] > 1
            if has_equal and " " in text:
                source.add(page_form(text), locations=locations)
            else:
                source.add(text, locations=locations, context=f"{part}:{key}")


def is_for_voters(message: Message) -> bool:
    """Return whether a text of `source_texts` belongs in the voters' catalogue."""
    return any(_FOR_VOTERS.match(place) for place, _ in message.locations)


def message_texts() -> dict[str, str]:
    """Return the text of each coded message that the desk does not word itself."""
    return {
        message.code: message.text
        for message in source_messages()
        if message.text and message.code not in DESK_TEXTS
    }


def booth_texts() -> dict[str, str]:
    """Return the booth's English texts by key, including the errors of its verifier."""
    texts: dict[str, str] = json.loads((BOOTH / "locales/en.json").read_text("utf-8"))
    errors = _BOOTH_ERROR.findall((BOOTH / "errors.js").read_text("utf-8"))
    return texts | {f"error.{code}": text for code, text in errors}


def trustee_texts() -> dict[str, str]:
    """Return the English texts of the trustee's page by key."""
    # The file assigns one object, which is JSON but for a comma after its last field.
    _, _, literal = (TRUSTEE / "locales/en.js").read_text("utf-8").partition(" = ")
    texts: dict[str, str] = json.loads(literal.rstrip(",};\n") + "}")
    return texts


def shared_booth_texts() -> list[str]:
    """Return the texts that the booth marks with `_`, whose translations the pages share."""
    texts = set[str]()
    for folder in ("form", "ui", "views"):
        for script in BOOTH.glob(f"{folder}/*.js"):
            texts.update(_MARKED_IN_SCRIPT.findall(script.read_text("utf-8")))
    return sorted(texts)


def updated_catalogue(language: str, source: Catalog) -> Catalog:
    """Return a catalogue of exactly the texts that a language needs, with its translations."""
    known = read_catalogue(language) if language in LANGUAGES else Catalog(locale=language)
    by_text = {
        page_form(message.id): str(message.string)
        for message in known
        if isinstance(message.id, str) and message.string
    }
    formats = _cldr_formats(language)
    updated = Catalog(locale=language)
    for message in source:
        is_needed = language in DESK_LANGUAGES or is_for_voters(message)
        if not message.id or not is_needed:  # The entry without an id is the header.
            continue
        old = known.get(message.id, message.context)
        translation = old.string if old and old.id == message.id else None
        translation = (
            translation or _translation_of_equal(message, by_text) or formats.get(str(message.id))
        )
        if language == "fr" and translation:
            translation = _with_french_spaces(translation)
        updated.add(message.id, translation, message.locations, context=message.context)
    return updated


def untranslated(catalogue: Catalog) -> list[Message]:
    """Return the entries that lack their translation, or one of its plural forms."""
    locale = Locale.parse(catalogue.locale)
    entries = list[Message]()
    for message in catalogue:
        if not message.id:
            continue
        translation = message.string or ""
        forms = [translation] if isinstance(translation, str) else translation
        needed = catalogue.num_plurals if message.pluralizable else 1
        whole_forms = [form for form in forms if form and not lacks_form(form, locale)]
        if len(whole_forms) < needed:
            entries.append(message)
    return entries


def _with_french_spaces(translation: str | Sequence[str]) -> str | tuple[str, ...]:
    """Return a text, or its plural forms, with the no-break spaces that keyboards lack."""
    if isinstance(translation, str):
        return _FRENCH_SPACE.sub("\N{NO-BREAK SPACE}", translation)
    return tuple(_FRENCH_SPACE.sub("\N{NO-BREAK SPACE}", form) for form in translation)


def _translation_of_equal(message: Message, by_text: Mapping[str, str]) -> str:
    """Return the translation that the same text has under another context, or "".

    So a text keeps its translation when it begins or ceases to share an entry.
    """
    if not isinstance(message.id, str) or " " not in message.id:
        return ""
    translation = by_text.get(page_form(message.id), "")
    return page_form(translation) if "%(" in message.id else keyed_form(translation)


def _cldr_formats(language: str) -> dict[str, str]:
    """Return the entries that say how a language writes dates and numbers."""
    date_pattern = Locale(language).date_formats["full"].pattern
    return {
        "en_GB": language,
        "EEEE, d MMMM yyyy": re.sub(r"\by\b", "yyyy", date_pattern),
        **number_texts(language),
    }


def booth_files(catalogues: Mapping[str, Catalog]) -> dict[Path, str]:
    """Return the booth's generated content: each language's texts, and the list of languages."""
    files: dict[Path, str] = {}
    for language, catalogue in catalogues.items():
        texts = _translated(catalogue, "booth", booth_texts())
        for english in shared_booth_texts():
            message = catalogue.get(english)
            if message and message.string:
                texts[f"={english}"] = message.string  # The booth's `_` looks a text up so.
        content = json.dumps(texts, ensure_ascii=False, indent=1)
        files[BOOTH / f"locales/{language}.json"] = f"{content}\n"
    files[BOOTH / "shares_texts.json"] = _shares_texts(catalogues)
    script = BOOTH / "ui/i18n.js"
    language_names = _language_names(catalogues)
    files[script] = _BOOTH_LANGUAGES.sub(lambda _: language_names, script.read_text("utf-8"))
    return files


def _shares_texts(catalogues: Mapping[str, Catalog]) -> str:
    """Return the file with the booth's variants for an own word for shares, by language and key."""
    english_texts = booth_texts() | {f"={text}": text for text in shared_booth_texts()}
    by_language: dict[str, dict[str, str]] = {}
    for language, catalogue in {SOURCE_LANGUAGE: Catalog(), **catalogues}.items():
        texts = by_language.setdefault(language, {})
        for key, english in english_texts.items():
            variant = VARIANTS.get(english) or VARIANTS.get(page_form(english))
            if variant:
                message = catalogue.get(variant)
                translation = str(message.string) if message and message.string else variant
                texts[key] = fit_variant(english, translation)
    return json.dumps(by_language, ensure_ascii=False, indent=1, sort_keys=True) + "\n"


def trustee_files(catalogues: Mapping[str, Catalog]) -> dict[Path, str]:
    """Return the generated module of the trustee's page, which has the desk's languages."""
    catalogues = {tag: catalogue for tag, catalogue in catalogues.items() if tag in DESK_LANGUAGES}
    english = trustee_texts()
    texts = {tag: _translated(catalogues[tag], "trustee", english) for tag in sorted(catalogues)}
    content = (
        "/** Generated from the catalogues by `python -m quorate_web.i18n.update`. */\n\n"
        f"export const NAMES = {_language_names(catalogues)};\n"
        f"export const TRANSLATIONS = {json.dumps(texts, ensure_ascii=False, indent=1)};\n"
    )
    return {TRUSTEE / "locales/translations.js": content}


def _translated(catalogue: Catalog, part: str, texts: Mapping[str, str]) -> dict[str, object]:
    """Return each key's translation, or its English text if it has none."""
    translated: dict[str, object] = {}
    for key, english in texts.items():
        message = catalogue.get(english, f"{part}:{key}") or catalogue.get(page_form(english))
        translated[key] = keyed_form(str(message.string)) if message and message.string else english
    return translated


def _language_names(catalogues: Mapping[str, Catalog]) -> str:
    names = {tag: language_name(tag) for tag in (SOURCE_LANGUAGE, *sorted(catalogues))}
    return json.dumps(names, ensure_ascii=False)


def _extract(file: Path) -> Iterator[tuple[str | None, list[str]]]:
    """Yield each marked text of a module or template: its context, and its singular and plural."""
    if file.suffix == ".py" and not _KEYWORD_CALL.search(file.read_text("utf-8")):
        return  # Most modules mark nothing, and tokenizing them would take seconds.
    calls: list[tuple[str, str | tuple[str | None, ...] | None]]  # a function, and its arguments
    with file.open("rb") as source:
        if file.suffix == ".py":
            calls = [("_", text) for _, text, _, _ in extract("python", source, KEYWORDS)]
        else:
            options = {"trim_blocks": "true", "lstrip_blocks": "true"}
            marked = babel_extract(source, [*KEYWORDS, "pgettext"], (), options)
            calls = [(function, text) for _, function, text, _ in marked]
    for function, text in calls:
        if isinstance(text, str):
            yield None, [text]
            continue
        forms = [form for form in text or () if form]  # An argument that is no string is None.
        if function == "pgettext":
            yield forms[0], forms[1:]
        elif forms:
            yield None, forms


def _save(language: str, catalogue: Catalog) -> None:
    """Write a language's catalogue as two files: the voters' texts, and the others."""
    parts = defaultdict[Path, Catalog](lambda: Catalog(locale=language))
    for message in catalogue:
        if message.id:
            folder = VOTERS_FOLDER if is_for_voters(message) else CATALOGUE_FOLDER
            parts[folder][message.id] = message
    for folder, part in parts.items():
        body = BytesIO()
        write_po(body, part, width=0, no_location=True, omit_header=True, sort_output=True)
        header = _HEADER.format(
            about=_ABOUT[folder], language=language, plural_forms=catalogue.plural_forms
        )
        (folder / f"{language}.po").write_bytes(header.encode() + body.getvalue().rstrip() + b"\n")


def main() -> None:
    """Write the catalogues and the scripts' texts, and report what is still untranslated."""
    parser = argparse.ArgumentParser(description="Update the translation catalogues.")
    parser.add_argument("new", nargs="*", metavar="LANGUAGE", help="a language to add, such as sv")
    new: list[str] = parser.parse_args().new
    for tag in new:
        if not (tag.isalpha() and tag.islower() and localedata.exists(tag)):
            parser.error(f"{tag!r} is not a language code such as sv")
    source = source_texts()
    languages = sorted({*LANGUAGES, *new} - {SOURCE_LANGUAGE})
    catalogues = {language: updated_catalogue(language, source) for language in languages}
    for language, catalogue in catalogues.items():
        _save(language, catalogue)
        missing = len(untranslated(catalogue))
        print(f"{language}.po: {missing} of {len(catalogue)} texts are untranslated")  # noqa: T201
    for path, content in (booth_files(catalogues) | trustee_files(catalogues)).items():
        path.write_text(content, "utf-8")
    extracted = json.dumps(message_texts(), ensure_ascii=False, indent=1, sort_keys=True)
    EXTRACTED_FILE.write_text(f"{extracted}\n", "utf-8")


if __name__ == "__main__":
    main()
