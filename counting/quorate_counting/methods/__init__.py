"""The counters. Each module has a function `count(question, profile, lot)` that never raises.

The profile has at least one answer, no blanks and no weight of 0. `registry.py` declares which
method uses which counter.
"""
