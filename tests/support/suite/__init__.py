"""Plugins and helpers that decide how the test suite itself runs."""
