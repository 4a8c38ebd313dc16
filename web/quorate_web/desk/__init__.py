"""The desk: the officers' pages, served on the officer's own machine or hosted.

`hosted/` serves the same pages on a server, with rules of its own in place of the first two.

Rule 1. It listens on loopback only, and uses the officer's existing certificate. Officers have no
        network login, and the desk can do nothing that the command line cannot.
Rule 2. Access needs the secret from the officer's terminal (`auth.py`).
Rule 3. Codes are written into the officer's folder. No page shows one.
Rule 4. Each form has an id from the moment it is shown, so submitting it is idempotent.
Rule 5. The response to a form has its own address (`DeskContext.render_page`), so reloading it or
        changing its language submits nothing.
"""
