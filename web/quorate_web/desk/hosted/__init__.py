"""The hosted desk: the desk's pages on a server, for officers who sign in with passkeys.

Rule 1. It runs behind a proxy that terminates TLS, under a host name of its own (`__main__.py`).
Rule 2. Every route needs a session, unless `sign_in.py` lists it as public (`gate.py`).
Rule 3. A POST must come from the desk's own origin, and a GET that another origin starts has no
        session. The voting site is usually the same *site*, so SameSite cookies would not do.
Rule 4. A session belongs to one passkey, and ends when that is revoked. It is valid at every desk
        that shares the store (`sessions.py`).
Rule 5. Granting or revoking access needs the passkey again (`officers.py`).
Rule 6. An unauthenticated client takes no memory but a rate limit's bucket, and cannot
        use up an officer's attempts (`passkeys.py`, `sign_in.py`).

The accounts and their rules are in `quorate_office.accounts`.
"""
