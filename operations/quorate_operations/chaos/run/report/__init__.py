"""The report of a run, as JSON, as tables for a terminal, and as an HTML page.

All three show the same figures. They only present the record and the verdict: whether a guarantee
was broken is decided by the checker alone.
"""
