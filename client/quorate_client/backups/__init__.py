"""The format of a backup, which is an encrypted archive, and making a single backup by hand."""
