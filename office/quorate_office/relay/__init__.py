"""The relay, through which a sealed election's trustees and its officer exchange files.

Trustees hold the keys that open the ballots. Each gets a secret link to the voting site, and the
cluster keeps the files that they send there. `officer` and `trustee` are the two ends. `turns`
works out who has to act next, and `turn_mail` composes the mail that tells them.
"""
