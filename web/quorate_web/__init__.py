"""The voters' web server, a client of the whole cluster, and the officers' desk.

`app.py` has the routes, `views/` the voters' pages, `middleware/` the CSRF check, rate limits and
security headers, `i18n/` the localization, and `desk/` the officers' pages. `booth/` is the static
page for sealed elections, whose files anybody can compare with a hash.

The server keeps no session state, so any web server of a site can answer any request.
"""
