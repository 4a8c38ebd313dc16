"""Browsers, their passkeys and cameras, and servers that give them a page."""
