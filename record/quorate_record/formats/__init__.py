"""The documents and files of a sealed election's record."""
