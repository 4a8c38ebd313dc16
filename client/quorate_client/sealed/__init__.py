"""The client's part in sealed elections, whose ballots are encrypted. It trusts no single node."""
