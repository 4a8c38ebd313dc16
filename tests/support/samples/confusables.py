"""Names as a keyboard or a clipboard gives them, and as the roll has them."""

TYPED_AND_ENROLLED = (
    ("Orla O\u2019Dowd", "Orla O'Dowd"),
    ("Niamh O'Hare", "Niamh O\u2019Hare"),
    ("Luc d\u00b4Arc", "Luc d\u2019Arc"),
    ("Ka'iulani Lee", "Ka\u02bbiulani Lee"),
    ("Anne\u2013Marie Roy", "Anne-Marie Roy"),
    ("Jean-Luc Roy", "Jean\u2011Luc Roy"),
    ("Mary-Jo O'Neil-Ash", "Mary-Jo O\u2019Neil\u2013Ash"),
    ('Robert "Bob" Ash', "Robert \u201cBob\u201d Ash"),
    ("Zoe\u0308\u00a0O\u2018Hara", "Zo\u00eb O'Hara"),
    ("\u2068Mia\u200b Moor\u2069", "Mia Moor"),
    ("So\ufb01a \uff2door", "Sofia Moor"),
    ("\u015etefan Pop", "\u0218tefan Pop"),
    ("\u0639\u0644\u064a \u0643\u0631\u064a\u0645", "\u0639\u0644\u06cc \u06a9\u0631\u06cc\u0645"),
)
