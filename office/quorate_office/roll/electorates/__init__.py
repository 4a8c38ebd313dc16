"""The signed lists of voters of single elections and meetings, which follow the member list."""
