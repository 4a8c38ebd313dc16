"""Universal verification of a record: its signatures, trees, chains, rules and count.

Start with `audit.py`. `blame.py` decides who is accountable for a finding.
"""
