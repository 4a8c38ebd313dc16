"""The portal: a desk's public pages, where members get their link, ask for a proxy or nominate.

Rule 1. It has its own listener and application. None of the desk's routes is in it.
Rule 2. It needs no script, and has no session. Its only cookies are those of sign-ins that are
        under way. Each serves once.
Rule 3. It shows nothing that depends on a member or an election, except to that member: at the end
        of their sign-in, or in answer to a posted code or to the token of a call for nominations.
Rule 4. A posted login gets the instructions of the proxies that the nodes say it holds.
Rule 5. Browsers reach it through the voting site (`site.views.portal`), or under a host name of its
        own. Only there can members sign in, because that hands out codes which no web server gets.
"""
