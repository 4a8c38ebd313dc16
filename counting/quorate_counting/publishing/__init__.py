"""Publishing results as sentences, JSON, CSV and HTML.

`publication.py` holds the data. `rules.py` words a question's rules before the vote, and
`verdict.py` its outcome, both with `sentences.py`. `corrections.py` words what officers changed.
`sections.py` and `certificate.py` collect the words, charts and tables for the templates, and
`export.py` has the writers. Nothing depends on a clock, an address or the locale, so equal results
give equal bytes.
"""
