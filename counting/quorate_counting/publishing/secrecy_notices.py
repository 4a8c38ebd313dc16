"""The sentences in which a secret ballot says who could find out a vote.

The terminal and paper share them. The booth, its preview and the letters have the same.
"""

from quorate_counting.publishing.sentences import Translate, untranslated


def key_holder_notice(gettext: Translate = untranslated) -> str:
    """Return the sentence for a ballot whose key an officer or a meeting's chair holds."""
    return gettext(
        "Secret ballot, but an officer or whoever runs the servers could find out your vote."
    )


def shares_notice(gettext: Translate = untranslated, *, counts_by_weight: bool) -> str:
    """Return the sentences for ballots of unequal weights, which a quorum alone may need."""
    if not counts_by_weight:
        return gettext("The quorum counts by shares, so whoever recounts may see your vote.")
    return gettext(
        "Votes count by shares. The totals can give your vote away, and whoever recounts may see "
        "it."
    )


def write_in_notice(gettext: Translate = untranslated, *, has_secret_shares: bool) -> str:
    """Return what a written name gives away. `has_secret_shares`: secret, with unequal weights."""
    if has_secret_shares:
        return gettext("A name that few voters write can show your share, and so who you are.")
    return gettext("The election's record shows what you write, together with your other answers.")
