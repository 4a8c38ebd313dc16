"""Publishing results as sentences, JSON, CSV and HTML.

- `publication.py` holds the data: an election's definition and its results.
- `rule_wording.py` puts a question's rules into words before the vote, and `verdict.py` its
  outcome afterwards. Both build on `sentences.py`.
- `corrections.py` describes what officers have changed.
- `sections.py` and `certificate.py` collect the words, charts and tables for the templates.
- `export.py` writes JSON, CSV and HTML.

Nothing depends on a clock, an address or the locale, so equal results give equal bytes.
"""
