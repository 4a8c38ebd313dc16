"""The voters' pages on real nodes, and their visitors: people whose browsers have no script."""

from support.pages.council import KINDS, Council
from support.pages.scriptless_voter import CAST, CHECK, Shown, Visitor

__all__ = ["CAST", "CHECK", "KINDS", "Council", "Shown", "Visitor"]
