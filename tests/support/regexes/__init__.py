"""Tools that find slow regular expressions in the source."""
