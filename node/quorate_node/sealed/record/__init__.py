"""The record of a sealed election, and the blobs outside the Raft log that it is built from."""
