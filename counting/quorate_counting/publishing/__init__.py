"""Publishing results as sentences, JSON, CSV and HTML.

- `publication.py` holds the data: an election's definition and its results.
- `rule_wording.py` puts a question's rules into words before the vote, and `verdict.py` its
  outcome afterwards. Both build on `sentences.py`.
- `corrections.py` describes what officers have changed.
- `headline.py` has the outcome as pages show it, and `pictures.py` chooses the charts below it.
- `sections.py` collects the words, charts and tables of each question.
- `report.py` gives a whole result its shape, over the `parts.py` of a vote. `conduct.py` words how
  the vote was run, and `certificate.py` adds the lines to sign.
- `export.py` writes HTML, and `data_export.py` JSON and CSV.

A parameter `words` is a `sentences.CountWording`: one question with its result, and the means to
format its names and figures. A parameter `gettext` translates an English text.

Nothing depends on a clock, an address or the locale, so equal results give equal bytes.
"""
