"""The record of a sealed election, and its verification without trusting the cluster.

A sealed election uses a decryption mix net, as in sElect. Voters encrypt their ballots in one layer
for each trustee, and nodes publish them on a bulletin board. Each trustee in turn decrypts one
layer and sorts the output. Voters find their own ballot at every step.

- `formats/`: the documents of a record, and the messages that are signed.
- `crypto/`: ballot encryption, trustees' keys and key shares.
- `audit/`: universal verification, by anybody.
- `voters/`: individual verification, by a voter.
- `evidence/`: proofs of misbehaviour.
- `trustees/`: a trustee's offline work.
- `audit_request.py`: a complete audit, of several copies and with evidence.
- `anonymity.py`: the people among whom a ballot hides.
- `action_types.py`: the table of actions in the audit log.

E, or `e`, is the election hash: the hash of the definition. A *step* is the board or a complete
layer, named by its hash. An attribute `written` is a document's encoded bytes.

The package uses no network. It needs `cryptography`, `rfc8785`, `quorate_counting`,
`quorate_proto.signing` and `quorate_common`.
"""

from quorate_common.compat import install_old_paths

install_old_paths()
