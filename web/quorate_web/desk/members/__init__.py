"""The desk's pages for the member list: single members, imports and erasure."""
