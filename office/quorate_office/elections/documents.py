"""Where two modules still import these from."""

from quorate_office.votes.documents import follow_draft, forget_draft

__all__ = ["follow_draft", "forget_draft"]
