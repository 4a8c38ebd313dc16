"""The voting site. `app.py` has the routes, `views/` the pages, and `server.py` the process."""
