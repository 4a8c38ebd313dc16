"""The desk's pages for the organisation's settings and the audit log."""
