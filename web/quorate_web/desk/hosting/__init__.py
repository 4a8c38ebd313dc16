"""The check before opening, and the pages that explain hosting and off-site backups."""
