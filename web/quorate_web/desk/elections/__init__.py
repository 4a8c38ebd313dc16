"""The desk's pages for elections: drafts, secret ballots, the running election and its result."""
