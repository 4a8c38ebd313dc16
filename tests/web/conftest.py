from support.pages.fixtures import council

__all__ = ["council"]  # a fixture
