"""Counts a sheet from elsewhere whose question the user has declared, for `quorate count`.

The cells are read by `paper.sheet_reader`, as those of paper ballots are. `columns` first finds the
question among a form's other columns, and `ballots` applies the options of the count afterwards.
"""
