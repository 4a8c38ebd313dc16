"""The desk's pages for mail and letters."""
