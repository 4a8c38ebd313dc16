"""Tests in a real browser. A package, so that its files share one (see conftest.py)."""
