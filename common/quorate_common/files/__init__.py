"""File handling that every package shares. It uses only the standard library.

- `reading`: reads with a size limit.
- `parsing`: TOML and JSON with a nesting limit.
- `writing`: atomic writes.
- `staging`: atomic replacement of several files or a folder.
- `locking`: locks between processes.
- `pinning`: checks that a path still names the file in use.
- `cache`: the user's cache.

Only these modules know how files differ on Linux, macOS and Windows. docs/reference/limits.md lists
the limits.
"""
