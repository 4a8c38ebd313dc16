"""The record of a sealed election, and the blobs outside the Raft log that it is built from.

A record is the archive that lets anybody audit an election. Its large parts are *blobs*: files that
each node stores under their hash, while the replicated state holds only the hashes. They are the
*board* of all ballots, the trustees' *openings* (one for each layer of encryption) and the outcome.
`record_store.RecordStore` is the entry point.
"""
