"""Local files: reading and writing with clear errors, ballot files and backups."""
