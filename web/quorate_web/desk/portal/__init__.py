"""The portal: a hosted desk's public pages for members, such as "Send my link again".

Rule 1. It has its own listener, application and origin. None of the desk's routes is in it.
Rule 2. It sets no cookie and reads none, and runs no script.
Rule 3. It shows nothing that depends on a member or an election.
"""
