"""The manual's screenshots, taken from the real product with Chromium: `make screenshots`."""
