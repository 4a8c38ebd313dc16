"""An organisation's own word for weights and shares, such as "tantièmes".

The sources word a text for weights or, with a `WeightUnit`, for shares. With an own word, the
catalogue gives one variant in place of both, so no page or letter has to know about it.

Rule 1. A variant works with any noun: `{shares}` takes no article, adjective, verb or case ending,
        in any language.
Rule 2. `{0}`, `{1}` and so on stand for the placeholders of the replaced text, in their order.
Rule 3. Translations are trusted as markup and as format strings. So the word has no character
        that means anything in those, in a mail's header or in a spreadsheet.
"""

import re
import unicodedata

from quorate_office.i18n import desk_shares_texts, shares_texts

MAX_WORD_CHARS = 30
_PUNCTUATION = " -./()\N{RIGHT SINGLE QUOTATION MARK}"
_PLACEHOLDER = re.compile(r"%\(\w+\)s|\{\w*\}")
_PAGE_PLACEHOLDER = re.compile(r"%\((\w+)\)s")
_POSITION = re.compile(r"\{(\d)\}")
_WORD_AFTER_SENTENCE = re.compile(r"(?<=\. )\{shares\}")
_LONGEST_SYMBOL = 2
"""A word of up to this length, such as m², keeps its case."""
_REPLACED_TEXTS = shares_texts.REPLACED_TEXTS | desk_shares_texts.REPLACED_TEXTS
VARIANTS = {text: variant for variant, texts in _REPLACED_TEXTS.items() for text in texts}
"""The variant of each English text that has one."""


def tidy_word(typed: str) -> str:
    """Return a word as it is stored: with single spaces, and a typographic apostrophe."""
    word = " ".join(unicodedata.normalize("NFC", typed).split())
    return word.replace("'", "\N{RIGHT SINGLE QUOTATION MARK}")


def is_word(word: str) -> bool:
    """Return whether this can be the word for shares (rule 3)."""
    if len(word) > MAX_WORD_CHARS or not word[:1].isalnum():
        return False
    return all(unicodedata.category(char)[0] in "LMN" or char in _PUNCTUATION for char in word)


def fit_variant(english: str, variant: str) -> str:
    """Give a translated variant the placeholders of the text that it replaces (rule 2).

    `{shares}` becomes `{Shares}` where the word begins a sentence or a heading.
    """
    placeholders = _PLACEHOLDER.findall(english)
    if placeholders.count("{}") <= 1:  # several `{}` stay numbered, which `format` understands
        variant = _POSITION.sub(lambda match: placeholders[int(match[1])], variant)
    for name in set(_PAGE_PLACEHOLDER.findall(english)) - {"shares"}:  # a booth's text on a page
        variant = variant.replace(f"{{{name}}}", f"%({name})s")
    begins_sentence = english[0].isupper() or english.endswith(".")
    if begins_sentence and variant.startswith("{shares}"):
        variant = variant.replace("{shares}", "{Shares}", 1)
    return _WORD_AFTER_SENTENCE.sub("{Shares}", variant)


def with_word(text: str, word: str) -> str:
    """Put the word into a fitted variant. `booth/ui/i18n.js` does the same."""
    capitalised = word if len(word) <= _LONGEST_SYMBOL else word[0].upper() + word[1:]
    return text.replace("{Shares}", capitalised).replace("{shares}", word)
