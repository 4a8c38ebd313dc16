"""The desk's pages for paper ballots. `quorate_office.paper` has the rules."""
