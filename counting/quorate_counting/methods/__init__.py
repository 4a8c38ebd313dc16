"""The counters. Each module has a function `count(question, profile, lot)` that never raises.

The profile maps each packed answer to its weight; see `answers.py`. It has at least one answer, no
blanks and no weight of 0. So a counter returns `blank=0`, and `counter.count` fills that in. The
lot is the last tie-break; see `tie_break.py`. `registry.py` declares which method uses which
counter.
"""
