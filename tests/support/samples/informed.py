"""A ballot with every kind of question, statements and photos, and Markdown samples."""

from hashlib import sha256

from quorate_counting import Question
from support.samples.photos import portrait

PHOTO = portrait("teal")
LONG = b"## My plan\n\n" + b"Mend the **jetty**. " * 60
PHOTO_HASH = sha256(PHOTO).hexdigest()
LONG_HASH = sha256(LONG).hexdigest()
FILES = {PHOTO_HASH: PHOTO, LONG_HASH: LONG}
DESCRIPTION = "The *annual* meeting. Read [the report](https://example.org/report) first."
PEOPLE = ["Ann", "Ben", "Cyn", "Dan"]
DETAILS = {
    "Ann": {"photo": PHOTO_HASH, "statement_file": LONG_HASH, "link": "https://example.org/ann"},
    "Ben": {"statement": "I want:\n\n- new boats\n- <script>alert(1)</script>"},
}
_FIELDS: list[dict[str, object]] = [
    {
        "id": "fee",
        "text": "Raise the fee to 75 euros?",
        "method": "motion",
        "majority": {"at_least": "2/3"},
        "quorum": {"at_least": "1/3"},
        "description": "It has been **60 euros** since 2019.",
    },
    {
        "id": "chair",
        "text": "Chair",
        "method": "plurality",
        "choices": PEOPLE,
        "details": DETAILS,
        "shuffle": True,
        "none_of_the_above": True,
        "majority": {"more_than": "1/2"},
    },
    {
        "id": "board",
        "text": "Board",
        "method": "meek",
        "choices": PEOPLE,
        "details": DETAILS,
        "seats": 2,
        "min": 4,
    },
    {
        "id": "audit",
        "text": "Auditors",
        "method": "yes-no-abstain",
        "choices": PEOPLE[:2],
        "seats": 3,
        "details": DETAILS,
    },
    {
        "id": "lists",
        "text": "Council",
        "method": "dhondt",
        "choices": ["Red", "Blue"],
        "seats": 7,
        "threshold": {"at_least": "5/100"},
    },
    {
        "id": "rules",
        "text": "Statutes",
        "method": "schulze",
        "choices": ["A", "B"],
        "default_option": "Keep",
        "ratios": {"A": "3:1"},
        "no_opinion": True,
        "option_quorum": 4,
    },
    {"id": "trip", "text": "Trip", "method": "star/2", "choices": ["Lake", "Sea"]},
]
QUESTIONS = tuple(map(Question.from_json, _FIELDS))

HOSTILE = (
    "<script>alert(1)</script>",
    '<img src=x onerror="alert(1)">',
    "<!-- a --><style>*{}</style><iframe src=//example.org>",
    "![tracker](https://example.org/pixel.png)",
    "![a][b]\n\n[b]: https://example.org/pixel.png",
    "[a](javascript:alert(1)) [b](JaVaScRiPt:alert(1)) [c](java&#115;cript:alert(1))",
    "[a](data:text/html,x) [b](vbscript:x) [c](file:///etc/passwd) [d](blob:x)",
    "[a](/logout) [b](//example.org) [c](#x) [d]() [e](https:example.org)",
    "[a](https://bank.example@evil.example) [b](https://\\\\evil.example) [c](http\u017f://a.b)",
    '[a](https://example.org/"onmouseover="alert(1)) [b](<https://example.org/a b>)',
    '[a](https://example.org "x\\" onclick=\\"alert(1)") [b](https://example.org/&#10;x)',
    "<javascript:alert(1)> <https://example.org/?a=1&b=2> <ann@example.org>",
    "&lt;script&gt; &#60;b&#62; `<b>` \\<b\\> {0} {1} %s",
    "\x1b[2J\x1b]8;;https://evil.example\x07x &#27;[31m \x9b \u202eabc &#x202e;",
    "```html\n<b>\n```\n\n    <i>",
    "> " * 200 + "deep",
    "[" * 500 + "*a" * 500,
    "*" * 1999 + "a" + "*" * 1999,
    "*a _b " * 300 + "c" + " b_ a*" * 300,
)
"""Texts that try to inject markup, links or terminal escapes, or to overload the parser."""
VERBATIM = (
    "Replace:\n\n3. Fees\n7. Dogs\n   a) on a lead\n12) Boats\n007. Keys",
    "1. Mai: Ansegeln\n1. Oktober: Absegeln\n2027.",
    "2*40 Euro statt 3*20, 2**3 und 2**4, 2 *40 statt 3* 20, (a)*(b)*(c)",
    "Trainer*innen und Helfer*innen, Gäst_innen und Nutzer_innen",
    "+ 5 Euro\n- 3 Euro\n* from May\n> 50 Euro\n>= 18\n> as before\n# 4\n# of boats\n-\n---",
    "Fee (*) and levy (*), signed ____ on __.__.____, geht`s und gibt`s",
    "\\\\server\\_files\\*.pdf\\\nR&D &copy; &#49; [1](2) <5>",
)
"""Wordings that CommonMark would change."""
ORDINARY = (
    "# Title\n\nOne *two* **three**\nfour  \nfive\\\nsix",
    "- a\n- b\n  - c\n\n3. x\n4. y\n\n> quoted\n\n0) zero",
    "[Ann's **page**](https://example.org/ä?x=1#y) and [mail](mailto:ann@example.org)",
    "snake_case_name, 2 * 3 * 4, a\tb, &euro;5",
    "***Both***, (**2*40**), „_so_“, **a *b* c**, `*x*`\r\n[w](https://example.org/a_(b))",
    *VERBATIM,
)
