"""A node's part in sealed elections: receipts, attestations and the record.

In a sealed election the ballots are encrypted, so the nodes cannot read them. The nodes vouch for
each step with their signatures instead. `service` wires the modules together. They share these
terms:

- The definition has the election's questions and rules, and lists the nodes that sign for it.
- The election hash (`e`) is the hash of the definition, and identifies the election.
- A node's number is its place in the definition's list, from 1.
- A voter number identifies a voter's entry on the signed roll or in an electorate.
- The board is the public list of all encrypted ballots, which is fixed after the close.
- A layer is one trustee's encryption around the ballots. The trustees decrypt them in turn.
- The signed log is a node's own record, on its disk, of everything that it has signed.

`docs/security/sealed-elections.md` explains the protocol.
"""
